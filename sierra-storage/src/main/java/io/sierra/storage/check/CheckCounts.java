package io.sierra.storage.check;

/**
 * Counts of a check.
 *
 * @param streams by partition: the same name in two partitions is two streams
 * @param bytes of files that were read
 * @param gone events that have expired; they are not among the others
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

    /** Counts without expired events. */
    public CheckCounts(
            long buckets, long segments, long frames, long events, long streams, long bytes) {
        this(buckets, segments, frames, events, streams, bytes, /* gone= */ 0);
    }

    /** Both together. */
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
