package io.sierra.storage.check;

/**
 * The totals of a store check. {@code gone} counts the expired events, which {@code events}
 * excludes. A stream name that occurs in two partitions counts as two streams.
 */
public record StoreCheckTotals(
        long buckets,
        long segments,
        long frames,
        long events,
        long streams,
        long bytes,
        long gone) {
    public static final StoreCheckTotals NONE = new StoreCheckTotals(0, 0, 0, 0, 0, 0, 0);

    public StoreCheckTotals plus(StoreCheckTotals other) {
        return new StoreCheckTotals(
                buckets + other.buckets,
                segments + other.segments,
                frames + other.frames,
                events + other.events,
                streams + other.streams,
                bytes + other.bytes,
                gone + other.gone);
    }
}
