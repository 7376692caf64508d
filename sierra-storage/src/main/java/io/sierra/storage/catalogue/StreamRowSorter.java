package io.sierra.storage.catalogue;

import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.Consumer;
import org.agrona.collections.IntArrayList;

/**
 * Sorts the stream catalogue's rows by stream name while they are being built. It buffers one
 * encoded row for each sequence of consecutive events of one stream. Names tend to differ soon
 * after a common prefix, so they are radix-sorted a few bytes at a time, packed into longs.
 */
final class StreamRowSorter {
    /** Low bits of a sort key, which hold the row index. The rest holds name bytes and a length. */
    private static final int INDEX_BITS = 21;

    private static final int KEY_BYTES = 5;
    private static final int LENGTH_BITS = 3;

    /** Maximum number of rows that can be sorted at once. */
    static final int MAX_ROWS = 1 << INDEX_BITS;

    private static final int VALUES_BYTES = CatalogueRowKind.STREAM.valueCount() * Long.BYTES;

    private ByteBuffer rows = ByteBuffer.allocate(0);
    private final IntArrayList offsets = new IntArrayList();

    /**
     * Adds an event to the last row if that is of its stream, as in most transactions, or else to a
     * new row.
     */
    void add(EventView event) {
        int nameLength = event.streamIdLengthBytes();
        int keyLength = CatalogueRow.HEAD_BYTES + nameLength + Long.BYTES;
        ensureCapacity(keyLength + VALUES_BYTES);
        int start = rows.position();
        rows.put((byte) CatalogueRowKind.STREAM.code()).put((byte) nameLength);
        event.copyStreamId(rows.array(), rows.position());
        rows.position(rows.position() + nameLength).putLong(event.partitionId());

        long weight = CatalogueRow.weightOf(event.streamVersion());
        int last = offsets.isEmpty() ? -1 : offsets.getInt(size() - 1);
        byte[] bytes = rows.array();
        if (last >= 0
                && Arrays.equals(bytes, last, last + keyLength, bytes, start, start + keyLength)) {
            weight = CatalogueRow.sumOfWeights(weight, rows.getLong(start - Long.BYTES));
            rows.position(last + keyLength);
        } else {
            offsets.addInt(start);
        }
        rows.putLong(event.partitionKeyMostSignificantBits());
        rows.putLong(event.partitionKeyLeastSignificantBits());
        rows.putLong(event.streamVersion()).putLong(event.timestampNanos()).putLong(weight);
    }

    private void ensureCapacity(int lengthBytes) {
        if (rows.remaining() >= lengthBytes) return;
        int capacity = 2 * rows.capacity() + lengthBytes;
        rows = ByteBuffer.allocate(capacity).order(ByteOrder.LITTLE_ENDIAN).put(rows.flip());
    }

    int size() {
        return offsets.size();
    }

    /** Emits one combined row per stream in ascending order, and clears the buffer. */
    void drainTo(Consumer<CatalogueRow> consumer) {
        long[] keys = new long[size()];
        Arrays.setAll(keys, i -> i);
        sort(keys, 0, keys.length, 0);
        CatalogueRow pending = null;
        for (long key : keys) {
            CatalogueRow row = CatalogueRow.at(rows.array(), offsetOf(key));
            if (pending != null && pending.hasKeyOf(row))
                CatalogueRowKind.STREAM.addOlder(row, pending);
            else if (pending != null) consumer.accept(pending);
            pending = row;
        }
        if (pending != null) consumer.accept(pending);
        rows.clear();
        offsets.clear();
    }

    /** Stably sorts a range of rows whose names are equal in their first {@code depth} bytes. */
    private void sort(long[] keys, int from, int to, int depth) {
        for (int i = from; i < to; i++) keys[i] = keyAt(keys[i], depth);
        Arrays.sort(keys, from, to);
        for (int first = from, end; first < to; first = end) {
            end = first + 1;
            while (end < to && keys[end] >>> INDEX_BITS == keys[first] >>> INDEX_BITS) end++;
            if (end - first > 1 && depth <= nameLength(offsetOf(keys[first]))) {
                sort(keys, first, end, depth + KEY_BYTES);
            }
        }
    }

    /** Returns a row's sort key for the name bytes at {@code depth}, or past them its partition. */
    private long keyAt(long key, int depth) {
        int offset = offsetOf(key);
        int name = offset + CatalogueRow.HEAD_BYTES;
        int left = nameLength(offset) - depth;
        long bytes = 0;
        if (left < 0) {
            bytes = rows.getLong(name + nameLength(offset));
        } else {
            for (int i = 0; i < KEY_BYTES; i++) {
                int next = i < left ? Byte.toUnsignedInt(rows.get(name + depth + i)) : 0;
                bytes = bytes << Byte.SIZE | next;
            }
            bytes = bytes << LENGTH_BITS | Math.min(left, KEY_BYTES);
        }
        return (bytes << INDEX_BITS | indexOf(key)) ^ Long.MIN_VALUE; // flip for unsigned order
    }

    private int nameLength(int offset) {
        return Byte.toUnsignedInt(rows.get(offset + 1));
    }

    private int offsetOf(long key) {
        return offsets.getInt(indexOf(key));
    }

    private static int indexOf(long key) {
        return (int) key & (MAX_ROWS - 1);
    }
}
