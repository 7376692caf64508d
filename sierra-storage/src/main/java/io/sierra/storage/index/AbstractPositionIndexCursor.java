package io.sierra.storage.index;

/**
 * The base class of stream and partition index cursors that copy the fields of an entry when they
 * move to it. A subclass sets all fields in {@link #next}.
 */
abstract class AbstractPositionIndexCursor implements PositionIndexCursor {
    long keyHigh;
    long keyLow;
    long firstNumber;
    boolean hasDefaultPartitionKey;
    int count;
    int segmentNumber;

    @Override
    public final long keyHigh() {
        return keyHigh;
    }

    @Override
    public final long keyLow() {
        return keyLow;
    }

    @Override
    public final long firstVersionOrSequence() {
        return firstNumber;
    }

    @Override
    public final boolean hasDefaultPartitionKey() {
        return hasDefaultPartitionKey;
    }

    @Override
    public final int eventCount() {
        return count;
    }

    @Override
    public final int segmentNumber() {
        return segmentNumber;
    }
}
