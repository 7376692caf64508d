package io.sierra.consumers.feed;

import io.sierra.storage.read.EventView;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import org.jspecify.annotations.Nullable;

/**
 * Encodes small events for an {@code EFEED} reply as soon as they are read, which saves a second
 * read, and limits the heap that they take until the reply is complete. The subclass supplies the
 * format. Not thread-safe.
 */
public abstract class FeedEventEncoder {
    /** For a larger event, a second read costs little compared with sending the event. */
    private static final int MAX_EVENT_BYTES = 4 << 10;

    private static final long MIN_HEAP_BYTES = 2 << 20;

    /** A page takes few events from each of many partitions, which need more room to read ahead. */
    private static final long HEAP_BYTES_PER_PARTITION = 8 << 10;

    private final long heapBytes;
    private final int partitionCount;
    private long leftBytes;

    protected FeedEventEncoder(int partitionCount) {
        this.partitionCount = partitionCount;
        this.heapBytes = heapBytesFor(partitionCount);
        this.leftBytes = heapBytes;
    }

    /** Returns the most heap that the encoded events of a merge of partitions may take. */
    private static long heapBytesFor(int partitionCount) {
        return Math.min(
                Share.EVENTS_PER_FEED_PAGE.limitBytes(),
                Math.max(MIN_HEAP_BYTES, HEAP_BYTES_PER_PARTITION * partitionCount));
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Returns the heap that each partition can fill while the page still has room. */
    long readAheadBytes() {
        return heapBytes * 3 / 4 / partitionCount;
    }

    /** Returns the encoded event, or null if the event must be read again when it is chosen. */
    public byte @Nullable [] tryEncode(EventView event) {
        if (!hasRoom()
                || (long) event.metadataLengthBytes() + event.payloadLengthBytes()
                        > MAX_EVENT_BYTES) {
            skip(event);
            return null;
        }
        return encode(event);
    }

    protected abstract byte[] encode(EventView event);

    /** Determines the {@link #lastEscapeOverheadBytes} of an event without encoding it. */
    protected abstract void skip(EventView event);

    /** Returns how much the last event counts against a page's limit beyond its stored size. */
    public abstract long lastEscapeOverheadBytes();

    boolean hasRoom() {
        return leftBytes > 0;
    }

    /** Releases all heap that was charged. */
    void reset() {
        leftBytes = heapBytes;
    }

    /** Counts heap that buffered events take or, if negative, have released. */
    public void adjustBufferedBytes(long bytes) {
        leftBytes -= bytes;
    }
}
