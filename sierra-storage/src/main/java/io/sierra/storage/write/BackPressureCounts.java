package io.sierra.storage.write;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the appends that were rejected with {@code Failure.MailboxFull}, by cause. Thread-safe.
 */
public final class BackPressureCounts {
    private final Map<Cause, AtomicLong> counts = new EnumMap<>(Cause.class);

    /** Why an append was rejected. The names, in lower case, are the labels of a metric. */
    public enum Cause {
        /** The mailbox of the bucket's thread is full. */
        WRITER_QUEUE,
        /** In a cluster, too many appends to one partition await a reply from its leader. */
        ROUTER_QUEUE,
        /** Entries that await a quorum take up too much of a segment. */
        UNCOMMITTED,
        /** Too many indexes are waiting to be written to disk. */
        INDEXING,
        /** Too many tombstones await compaction. */
        TOMBSTONES
    }

    /** Creates counts of zero. */
    public BackPressureCounts() {
        for (Cause cause : Cause.values()) {
            counts.put(cause, new AtomicLong());
        }
    }

    public void increment(Cause cause) {
        counter(cause).incrementAndGet();
    }

    public long get(Cause cause) {
        return counter(cause).get();
    }

    public void add(BackPressureCounts other) {
        counts.forEach((cause, count) -> count.addAndGet(other.get(cause)));
    }

    private AtomicLong counter(Cause cause) {
        return Objects.requireNonNull(counts.get(cause));
    }
}
