package io.sierra.storage.selection;

import java.nio.ByteBuffer;

/**
 * The metadata of one <i>chunk</i> of the {@link SelectionIndex}. A chunk holds the posting lists
 * (events by name and stream category) for consecutive events of one partition. The times ignore
 * the server's own state records.
 *
 * @param firstNanos the earliest time in the first transaction; the minimum if there is none
 * @param lastNanos the latest time in the last transaction; the minimum if there is none
 * @param lastOffset the distance from {@code first} to the start of the last transaction
 * @param checksum the CRC-32C of the directory of terms, with which the postings start
 */
record SelectionIndexChunk(
        int partitionId,
        long first,
        int count,
        long firstNanos,
        long lastNanos,
        int lastOffset,
        int termCount,
        int lengthBytes,
        int checksum) {
    /** The most sequences in a chunk, which bounds a decoded posting list to 8 KB. */
    static final int MAX_COUNT = 1 << 16;

    static final int BYTES = 3 * Long.BYTES + 6 * Integer.BYTES;

    static SelectionIndexChunk read(ByteBuffer in) {
        return new SelectionIndexChunk(
                in.getInt(),
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getInt());
    }

    void write(ByteBuffer out) {
        out.putInt(partitionId).putLong(first).putInt(count).putLong(firstNanos).putLong(lastNanos);
        out.putInt(lastOffset).putInt(termCount).putInt(lengthBytes).putInt(checksum);
    }

    long end() {
        return first + count;
    }

    boolean covers(long sequence) {
        return first <= sequence && sequence < end();
    }

    /** Returns false if the chunk has only expired events and state records. */
    boolean hasTimes() {
        return lastNanos != Long.MIN_VALUE;
    }

    /** Returns the distance of a sequence from the first, limited to this chunk. */
    int offsetOf(long sequence) {
        return Math.clamp(sequence - first, 0, count);
    }
}
