package io.sierra.storage.read;

/** An ascending scan of a partition, up to a watermark. */
public record PartitionScan(int partitionId, ScanRange range, long watermark) {
    /** Returns the unfiltered scan from a sequence to an exclusive end, which is its watermark. */
    public static PartitionScan of(int partitionId, long first, long end) {
        return new PartitionScan(partitionId, ScanRange.ascending(first, end - 1), end);
    }

    /** See {@link ScanRange#since}. */
    public PartitionScan since(long startMillis) {
        return new PartitionScan(partitionId, range.since(startMillis), watermark);
    }

    public PartitionScan startingAt(long next) {
        return new PartitionScan(partitionId, range.from(next), watermark);
    }
}
