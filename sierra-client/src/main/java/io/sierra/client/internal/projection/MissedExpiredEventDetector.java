package io.sierra.client.internal.projection;

import io.sierra.client.internal.request.ExpiryTombstone;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a subscription has missed events in one partition because they expired. The server
 * omits expired and filtered events alike, so each gap in the sequences is compared with the
 * partition's tombstones (records of deletions). A tombstone has no event names, so only the stream
 * prefix decides whether it matters. Confined to the subscription's thread.
 */
public final class MissedExpiredEventDetector {
    /** The most tombstones that are kept apart. Further ones are merged. */
    private static final int MAX_AHEAD = 1_000;

    private final Tombstones tombstones;
    private final Predicate<ExpiryTombstone> isSelected;
    private final boolean selectsSnapshotStreams;

    /** The expired ranges that the subscription has not reached, by their first sequence. */
    private final NavigableMap<Long, Expiry> ahead = new TreeMap<>();

    /** The sequence from which on tombstones are not yet read. */
    private long unread;

    private long readBatch = -1;
    private long lastExpired = -1;

    /**
     * Expired events, which a subscription has missed if it skips a sequence up to {@code last}.
     *
     * @param events the least number of events
     * @param streams the streams, for messages
     */
    public record Expiry(long last, long events, String streams) {
        Expiry plus(Expiry other) {
            return new Expiry(Math.max(last, other.last), events + other.events, streams);
        }
    }

    /** The tombstones of the partition. */
    public interface Tombstones {
        /** Visits the tombstones from a sequence on. */
        void scan(long start, Consumer<StoredEvent> visitor)
                throws InterruptedException, ExecutionException, TimeoutException;
    }

    MissedExpiredEventDetector(Tombstones tombstones, StreamPrefixes prefixes, long start) {
        this(tombstones, prefixes, /* selectsSnapshotStreams= */ false, start);
    }

    public MissedExpiredEventDetector(
            Tombstones tombstones,
            StreamPrefixes prefixes,
            boolean selectsSnapshotStreams,
            long start) {
        this(tombstones, expiry -> expiry.mayCover(prefixes), selectsSnapshotStreams, start);
    }

    MissedExpiredEventDetector(
            Tombstones tombstones,
            Predicate<ExpiryTombstone> isSelected,
            boolean selectsSnapshotStreams,
            long start) {
        this.tombstones = tombstones;
        this.isSelected = isSelected;
        this.selectsSnapshotStreams = selectsSnapshotStreams;
        this.unread = start;
    }

    /**
     * Reads new tombstones, unless they were read after the arrival of this batch.
     *
     * @param position the first unpassed sequence
     */
    public void refresh(long position, long batch)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (batch == readBatch) {
            return;
        }
        NavigableMap<Long, Expiry> found = new TreeMap<>();
        long[] end = {unread};
        tombstones.scan(
                unread,
                tombstone -> {
                    end[0] = Math.max(end[0], tombstone.sequence() + 1);
                    read(tombstone, position, found);
                });
        readBatch = batch;
        unread = end[0];
        found.forEach((first, expiry) -> add(ahead, first, expiry));
    }

    private void read(StoredEvent tombstone, long position, NavigableMap<Long, Expiry> found) {
        ExpiryTombstone expiry = ExpiryTombstone.of(tombstone, selectsSnapshotStreams);
        if (expiry == null || !isSelected.test(expiry)) {
            return;
        }
        long first = expiry.firstSequence();
        long last = expiry.lastSequence();
        lastExpired = Math.max(lastExpired, last);
        if (last >= position) {
            long events = expiry.isTrim() && first >= position ? expiry.versions() : 1;
            // Other streams have events between those of a trim, so only its last event counts.
            long start = expiry.isTrim() ? last : first;
            add(found, start, new Expiry(last, events, expiry.describeStreams()));
        }
    }

    private static void add(NavigableMap<Long, Expiry> ranges, long first, Expiry expiry) {
        ranges.merge(first, expiry, Expiry::plus);
        if (ranges.size() > MAX_AHEAD) {
            Expiry farthest = ranges.pollLastEntry().getValue();
            ranges.merge(ranges.lastKey(), farthest, Expiry::plus);
        }
    }

    /** Returns the expired events that skipping from {@code start} to before {@code end} misses. */
    @Nullable Expiry skip(long start, long end) {
        return skipEach(start, end).stream().reduce(Expiry::plus).orElse(null);
    }

    /** Like {@link #skip}, but keeps the tombstones apart. */
    public List<Expiry> skipEach(long start, long end) {
        List<Expiry> missed = new ArrayList<>();
        while (!ahead.isEmpty() && ahead.firstKey() < end) {
            Expiry next = ahead.pollFirstEntry().getValue();
            if (next.last() >= start) {
                missed.add(next);
            }
        }
        return missed;
    }

    /** Returns the highest sequence at which a selected stream's event has expired, or -1. */
    long lastExpired() {
        return lastExpired;
    }
}
