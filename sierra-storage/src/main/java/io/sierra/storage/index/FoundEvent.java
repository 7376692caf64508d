package io.sierra.storage.index;

/**
 * Output parameter for the details of the event that a lookup found. A lookup that finds nothing
 * leaves the fields unchanged. Not thread-safe.
 */
public final class FoundEvent {
    private long location = FrameLocation.NONE;
    private boolean hasDefaultPartitionKey;
    private boolean isSealed;
    private long firstInSegment;
    private long lastInSegment;

    /** Returns the location of the event's frame or loss marker, or {@link FrameLocation#NONE}. */
    public long location() {
        return location;
    }

    public boolean hasDefaultPartitionKey() {
        return hasDefaultPartitionKey;
    }

    /**
     * Returns true if the event is in a flushed index table. Such an event is below its partition's
     * watermark, because a segment is sealed only when all its events are visible.
     */
    public boolean isInFlushedIndex() {
        return isSealed;
    }

    /** Returns the first version or sequence of the event's gapless range in its segment. */
    public long firstNumberInSegment() {
        return firstInSegment;
    }

    /** Returns the last version or sequence of the event's gapless range in its segment. */
    public long lastNumberInSegment() {
        return lastInSegment;
    }

    void setNumbersInSegment(long first, int count) {
        firstInSegment = first;
        lastInSegment = first + count - 1;
    }

    public void set(long location, boolean hasDefaultPartitionKey, boolean isSealed) {
        this.location = location;
        this.hasDefaultPartitionKey = hasDefaultPartitionKey;
        this.isSealed = isSealed;
    }

    void clear() {
        set(FrameLocation.NONE, /* hasDefaultPartitionKey= */ false, /* isSealed= */ false);
    }
}
