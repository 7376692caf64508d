package io.sierra.cluster.routing;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * Encodes the fields of a message between nodes. Longs are little-endian, a <i>number</i> is an
 * unsigned LEB128 varint, and byte arrays and texts are prefixed with their length as a number.
 */
public final class MessageWriter {
    static final int ANY = 0;
    static final int EXISTS = 1;
    static final int EMPTY = 2;
    static final int EXACTLY = 3;

    private static final int MAX_NUMBER_BYTES = 10;

    private ByteBuffer buffer;

    /** Creates a writer with the given initial capacity, which grows as needed. */
    public MessageWriter(int expectedBytes) {
        buffer = allocate(expectedBytes);
    }

    private static ByteBuffer allocate(int lengthBytes) {
        return ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    public int lengthBytes() {
        return buffer.position();
    }

    public byte[] toBytes() {
        // A full buffer can be shared, because any further write replaces it.
        return buffer.hasRemaining()
                ? Arrays.copyOf(buffer.array(), buffer.position())
                : buffer.array();
    }

    /** Writes a one-byte type code. */
    public MessageWriter writeTypeCode(int code) {
        ensureCapacity(Byte.BYTES).put((byte) code);
        return this;
    }

    public MessageWriter writeLong(long value) {
        ensureCapacity(Long.BYTES).putLong(value);
        return this;
    }

    /** Writes a varint. Any value is allowed, but negative values take ten bytes. */
    public MessageWriter writeVarLong(long value) {
        ByteBuffer out = ensureCapacity(MAX_NUMBER_BYTES);
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        out.put((byte) rest);
        return this;
    }

    public MessageWriter writeBytes(byte[] bytes) {
        writeVarLong(bytes.length);
        ensureCapacity(bytes.length).put(bytes);
        return this;
    }

    /** Writes an item count, and then each item. */
    public <T> void writeList(Collection<T> items, Consumer<T> writer) {
        writeVarLong(items.size());
        items.forEach(writer);
    }

    public MessageWriter writeString(String text) {
        return writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public MessageWriter writeEventId(EventId id) {
        return writeLong(id.mostSignificantBits()).writeLong(id.leastSignificantBits());
    }

    public MessageWriter writePartitionKey(PartitionKey key) {
        return writeLong(key.mostSignificantBits()).writeLong(key.leastSignificantBits());
    }

    public MessageWriter writeStreamId(StreamId id) {
        return writeBytes(id.utf8());
    }

    public MessageWriter writeExpectedVersion(ExpectedVersion expected) {
        return switch (expected) {
            case ExpectedVersion.Any _ -> writeTypeCode(ANY);
            case ExpectedVersion.Exists _ -> writeTypeCode(EXISTS);
            case ExpectedVersion.Empty _ -> writeTypeCode(EMPTY);
            case ExpectedVersion.Exactly(long version) ->
                    writeTypeCode(EXACTLY).writeVarLong(version);
        };
    }

    /** Returns the buffer with at least {@code lengthBytes} free, for the caller to write to. */
    public ByteBuffer ensureCapacity(int lengthBytes) {
        if (buffer.remaining() < lengthBytes) {
            int needed = Math.addExact(buffer.position(), lengthBytes);
            int doubled = (int) Math.min(2L * buffer.capacity(), Integer.MAX_VALUE - 8);
            buffer = allocate(Math.max(needed, doubled)).put(buffer.flip());
        }
        return buffer;
    }
}
