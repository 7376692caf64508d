package io.sierra.cluster.replica;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.read.Watermark;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link PublishedTerm}s of all of this node's replicas. Commits do not change them, so a read
 * barrier on many partitions examines them once, and afterwards only reads the ends. Thread-safe.
 */
public final class PublishedTerms {
    private final long version;
    private final SortedMap<Integer, TermReport> reports = new TreeMap<>();
    private final Set<BucketStore> stores = new HashSet<>();

    /** The watermarks of the partitions that this node leads, in partition order. */
    private final Watermark[] led;

    PublishedTerms(long version, SortedMap<Integer, PublishedTerm> terms) {
        this.version = version;
        List<Watermark> watermarks = new ArrayList<>();
        terms.forEach((id, term) -> {
            TermReport report =
                    new TermReport(term.member(), term.term(), term.voters(), /* end= */ 0);
            reports.put(id, report);
            stores.add(term.store());
            if (report.isFromLeader()) {
                watermarks.add(term.store().watermark(id));
            }
        });
        this.led = watermarks.toArray(Watermark[]::new);
    }

    /** Returns a number that no other terms of this process have. */
    public long version() {
        return version;
    }

    /** Returns the reports by partition id, without their ends. */
    public SortedMap<Integer, TermReport> reports() {
        return Collections.unmodifiableSortedMap(reports);
    }

    /**
     * Returns the current ends of the leaders' reports, in partition order. Returns null if a store
     * has a failure, because an end may then no longer follow the commits.
     */
    public long @Nullable [] readEnds() {
        long[] ends = new long[led.length];
        for (int i = 0; i < ends.length; i++) {
            ends[i] = led[i].endSequence();
        }
        return stores.stream().allMatch(BucketStore::isIntact) ? ends : null;
    }
}
