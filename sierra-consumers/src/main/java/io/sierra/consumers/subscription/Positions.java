package io.sierra.consumers.subscription;

/**
 * The checkpoint of a subscription: the next sequence of each partition, or the next version of
 * each stream (never both). Resuming from these positions neither skips nor repeats an event.
 */
public interface Positions {
    /** Number of partitions or streams. */
    int size();

    /** Visits the partitions; none if the subscription has streams. */
    void forEachPartition(PartitionVisitor visitor);

    /** Visits the streams; none if the subscription has partitions. */
    void forEachStream(StreamVisitor visitor);

    @FunctionalInterface
    interface PartitionVisitor {
        /** Visits a partition, whose events below {@code nextSequence} have been processed. */
        void onPartition(int partitionId, long nextSequence);
    }

    @FunctionalInterface
    interface StreamVisitor {
        /** Visits a stream, whose events below {@code nextVersion} have been processed. */
        void onStream(byte[] streamIdUtf8, long nextVersion);
    }
}
