package io.sierra.storage.catalogue;

import io.sierra.storage.read.EventCountAccumulator;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * One row of the stream catalogue, such as a stream with its event count: a key and its values.
 * Rows compare by key only: kind, name, then number, all unsigned. A row is a view of its stored
 * bytes, so a merge copies most rows without decoding them.
 */
final class CatalogueRow implements Comparable<CatalogueRow> {
    static final byte[] NO_NAME = {};

    /** Bytes before the name: the kind, and the length of the name. */
    static final int HEAD_BYTES = 2;

    /** Added to a day number to make it positive for every possible event timestamp. */
    private static final long DAY_BIAS = 1 << 20;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final CatalogueRowKind kind;
    private final byte[] bytes;
    private final int nameStart;

    /** Offset of the key's number, which the values follow. */
    private final int nameEnd;

    private CatalogueRow(CatalogueRowKind kind, byte[] bytes, int nameStart, int nameEnd) {
        this.kind = kind;
        this.bytes = bytes;
        this.nameStart = nameStart;
        this.nameEnd = nameEnd;
    }

    /**
     * Creates a row with its own byte array. Omitted values are 0.
     *
     * @param name in UTF-8; empty if the kind has none, and of any length in a search key
     * @param number its meaning depends on the {@link CatalogueRowKind}
     */
    static CatalogueRow of(CatalogueRowKind kind, byte[] name, long number, long... values) {
        byte[] bytes = Arrays.copyOf(name, name.length + (1 + kind.valueCount()) * Long.BYTES);
        LONG.set(bytes, name.length, number);
        CatalogueRow row = new CatalogueRow(kind, bytes, 0, name.length);
        for (int i = 0; i < values.length; i++) row.setValue(i, values[i]);
        return row;
    }

    /** Returns a view of the row at an offset. The bytes must not be modified afterwards. */
    static CatalogueRow at(byte[] bytes, int offset) {
        int nameStart = offset + HEAD_BYTES;
        int nameEnd = nameStart + Byte.toUnsignedInt(bytes[offset + 1]);
        return new CatalogueRow(CatalogueRowKind.of(bytes[offset]), bytes, nameStart, nameEnd);
    }

    /** Returns the smallest possible key of a kind. */
    static CatalogueRow firstOf(CatalogueRowKind kind) {
        return of(kind, NO_NAME, 0);
    }

    /**
     * Returns the key number of a {@link CatalogueRowKind#DAY} row: the UTC day, then the
     * partition.
     */
    static long day(long timestampNanos, int partitionId) {
        return (EventCountAccumulator.epochDayOf(timestampNanos) + DAY_BIAS) << Short.SIZE
                | partitionId;
    }

    CatalogueRowKind kind() {
        return kind;
    }

    byte[] name() {
        return Arrays.copyOfRange(bytes, nameStart, nameEnd);
    }

    long number() {
        return (long) LONG.get(bytes, nameEnd);
    }

    long value(int index) {
        return (long) LONG.get(bytes, nameEnd + (1 + index) * Long.BYTES);
    }

    /** Sets a value. Allowed only while the row is not shared. */
    void setValue(int index, long value) {
        LONG.set(bytes, nameEnd + (1 + index) * Long.BYTES, value);
    }

    int partitionId() {
        return Short.toUnsignedInt((short) number());
    }

    /**
     * Returns the day of a {@link CatalogueRowKind#DAY} row; see {@link
     * EventCountAccumulator#epochDayOf}.
     */
    long day() {
        return (number() >>> Short.SIZE) - DAY_BIAS;
    }

    /** Returns the {@link CatalogueRowKind#WEIGHT} of a single event. */
    static long weightOf(long streamVersion) {
        return streamVersion == 0 ? 2 + 1 : 2;
    }

    /** Returns the {@link CatalogueRowKind#WEIGHT} of two rows together. */
    static long sumOfWeights(long one, long other) {
        return (one + (other & ~1)) | (other & 1);
    }

    /** Returns 1 if this is the stream's first row in any file, and 0 otherwise. */
    long streams() {
        return value(CatalogueRowKind.WEIGHT) & 1;
    }

    long lastVersion() {
        return value(2);
    }

    /** Returns true if this is the first row of its stream in any file. */
    boolean begins() {
        return streams() == 1;
    }

    /** Sets a stream row's event count and start flag. Allowed only while the row is not shared. */
    void setWeight(long events, boolean begins) {
        setValue(CatalogueRowKind.WEIGHT, 2 * events + (begins ? 1 : 0));
    }

    long events() {
        return value(CatalogueRowKind.WEIGHT) >>> 1;
    }

    int lengthBytes() {
        return HEAD_BYTES + nameEnd - nameStart + (1 + kind.valueCount()) * Long.BYTES;
    }

    void putInto(ByteBuffer block) {
        block.put((byte) kind.code()).put((byte) (nameEnd - nameStart));
        block.put(bytes, nameStart, lengthBytes() - HEAD_BYTES);
    }

    /** Returns a copy with its own byte array, so that it does not retain a whole block. */
    CatalogueRow copy() {
        int end = nameStart + lengthBytes() - HEAD_BYTES;
        return new CatalogueRow(
                kind, Arrays.copyOfRange(bytes, nameStart, end), 0, nameEnd - nameStart);
    }

    /** Returns the combination of this row and a row of later events with the same key. */
    CatalogueRow with(CatalogueRow newer) {
        CatalogueRow combined = newer.copy();
        kind.addOlder(combined, this);
        return combined;
    }

    /** Returns the kind and the first 7 bytes of the name, as a word that sorts like the row. */
    long keyHigh() {
        return (long) kind.rank() << (Long.SIZE - Byte.SIZE) | nameWord(0) >>> Byte.SIZE;
    }

    /** Returns the 8 bytes of the name that follow those of {@link #keyHigh}. */
    long keyLow() {
        return nameWord(Long.BYTES - 1);
    }

    /** Returns 8 bytes of the name in big-endian order, padded with zeros. */
    private long nameWord(int offset) {
        int length = nameEnd - nameStart - offset;
        if (length <= 0) return 0;
        // The number follows the name, so the read stays within the row.
        long word = Long.reverseBytes((long) LONG.get(bytes, nameStart + offset));
        int paddingBits = Math.max(0, Long.BYTES - length) * Byte.SIZE;
        return word & (-1L << paddingBits);
    }

    boolean hasKeyOf(CatalogueRow other) {
        return compareTo(other) == 0;
    }

    @Override
    public int compareTo(CatalogueRow other) {
        if (kind != other.kind) return kind.compareTo(other.kind);
        int order =
                Arrays.compareUnsigned(
                        bytes, nameStart, nameEnd, other.bytes, other.nameStart, other.nameEnd);
        return order != 0 ? order : Long.compareUnsigned(number(), other.number());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CatalogueRow row && hasKeyOf(row);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(name()) + Long.hashCode(number() * 31 + kind.code());
    }
}
