package io.sierra.storage.catalogue;

import io.sierra.storage.read.EventTally;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A line of the catalogue: a key and what is known of it. Rows are compared by their keys alone:
 * kind, then name, then number, both unsigned.
 *
 * <p>A row is a view of its bytes as a block has them, so a merge copies most rows unread.
 */
final class CatalogueRow implements Comparable<CatalogueRow> {
    static final byte[] NO_NAME = {};

    /** Bytes before the name: the kind, and the length of the name. */
    static final int HEAD_BYTES = 2;

    /** More than the days between now and any time that an event can have. */
    private static final long DAY_BIAS = 1 << 20;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final RowKind kind;
    private final byte[] bytes;
    private final int nameStart;

    /** Offset of the number, which the values follow. */
    private final int nameEnd;

    private CatalogueRow(RowKind kind, byte[] bytes, int nameStart, int nameEnd) {
        this.kind = kind;
        this.bytes = bytes;
        this.nameStart = nameStart;
        this.nameEnd = nameEnd;
    }

    /**
     * A row with bytes of its own.
     *
     * @param name in UTF-8; empty if the kind has none. Of any length in a row that is looked for
     * @param number see {@link RowKind}
     * @param values as many as the kind says, or fewer if the others are 0
     */
    static CatalogueRow of(RowKind kind, byte[] name, long number, long... values) {
        byte[] bytes = Arrays.copyOf(name, name.length + (1 + kind.valueCount()) * Long.BYTES);
        LONG.set(bytes, name.length, number);
        CatalogueRow row = new CatalogueRow(kind, bytes, 0, name.length);
        for (int i = 0; i < values.length; i++) row.setValue(i, values[i]);
        return row;
    }

    /** The row that begins here; the bytes must not change. */
    static CatalogueRow at(byte[] bytes, int offset) {
        int nameStart = offset + HEAD_BYTES;
        int nameEnd = nameStart + Byte.toUnsignedInt(bytes[offset + 1]);
        return new CatalogueRow(RowKind.of(bytes[offset]), bytes, nameStart, nameEnd);
    }

    /** The first row of a kind. */
    static CatalogueRow firstOf(RowKind kind) {
        return of(kind, NO_NAME, 0);
    }

    /** The number of a day's row: first the day (UTC), then the partition. */
    static long day(long timestampNanos, int partitionId) {
        return (EventTally.dayOf(timestampNanos) + DAY_BIAS) << Short.SIZE | partitionId;
    }

    RowKind kind() {
        return kind;
    }

    /** A copy of its name. */
    byte[] name() {
        return Arrays.copyOfRange(bytes, nameStart, nameEnd);
    }

    long number() {
        return (long) LONG.get(bytes, nameEnd);
    }

    long value(int index) {
        return (long) LONG.get(bytes, nameEnd + (1 + index) * Long.BYTES);
    }

    /** Changes a value of a row that nobody else has yet. */
    void setValue(int index, long value) {
        LONG.set(bytes, nameEnd + (1 + index) * Long.BYTES, value);
    }

    int partitionId() {
        return Short.toUnsignedInt((short) number());
    }

    /** Day of this row, see {@link EventTally#dayOf}. */
    long day() {
        return (number() >>> Short.SIZE) - DAY_BIAS;
    }

    /** The {@link RowKind#WEIGHT} of one event. */
    static long weightOf(long streamVersion) {
        return streamVersion == 0 ? 2 + 1 : 2;
    }

    /** Streams that begin in the row of a stream: 1 or 0. */
    long streams() {
        return value(RowKind.WEIGHT) & 1;
    }

    /** Last version in the row of a stream. */
    long lastVersion() {
        return value(2);
    }

    /** Whether the row of a stream is the first one of it. */
    boolean begins() {
        return streams() == 1;
    }

    /** Changes the row of a stream that nobody else has yet. */
    void setWeight(long events, boolean begins) {
        setValue(RowKind.WEIGHT, 2 * events + (begins ? 1 : 0));
    }

    /** Events that the row of a stream stands for. */
    long events() {
        return value(RowKind.WEIGHT) >>> 1;
    }

    /** Bytes that it takes in a block. */
    int lengthBytes() {
        return HEAD_BYTES + nameEnd - nameStart + (1 + kind.valueCount()) * Long.BYTES;
    }

    void putInto(ByteBuffer block) {
        block.put((byte) kind.code()).put((byte) (nameEnd - nameStart));
        block.put(bytes, nameStart, lengthBytes() - HEAD_BYTES);
    }

    /** The same row with bytes of its own: it does not keep a whole block on the heap. */
    CatalogueRow copy() {
        int end = nameStart + lengthBytes() - HEAD_BYTES;
        return new CatalogueRow(kind, Arrays.copyOfRange(bytes, nameStart, end), 0, nameEnd - nameStart);
    }

    /** What this row and one of the same key, of later events, say together. */
    CatalogueRow with(CatalogueRow newer) {
        CatalogueRow both = newer.copy();
        kind.addOlder(both, this);
        return both;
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
