package io.sierra.storage.check;

/**
 * The totals of a store check. {@code gone} counts the expired events, which {@code events}
 * excludes. A stream name that occurs in two partitions counts as two streams.
 */
public record CheckCounts(
        long buckets,
        long segments,
        long frames,
        long events,
        long streams,
        long bytes,
        long gone) {
    public static final CheckCounts NONE = new CheckCounts(0, 0, 0, 0, 0, 0);

    /** Creates totals without expired events. */
    public CheckCounts(
            long buckets, long segments, long frames, long events, long streams, long bytes) {
        this(buckets, segments, frames, events, streams, bytes, /* gone= */ 0);
    }

    public CheckCounts plus(CheckCounts other) {
        return new CheckCounts(
                buckets + other.buckets,
                segments + other.segments,
                frames + other.frames,
                events + other.events,
                streams + other.streams,
                bytes + other.bytes,
                gone + other.gone);
    }
}
