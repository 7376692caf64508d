package io.sierra.cluster.routing;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Decodes the fields that {@link MessageWriter} wrote, in the same order. Malformed input causes
 * {@link IllegalArgumentException} or {@link java.nio.BufferUnderflowException}.
 */
public final class MessageReader {

    private final ByteBuffer buffer;

    public MessageReader(byte[] message) {
        this(ByteBuffer.wrap(message));
    }

    /** Creates a reader that starts at the buffer's position. */
    public MessageReader(ByteBuffer message) {
        buffer = message.slice().order(ByteOrder.LITTLE_ENDIAN);
    }

    public boolean hasMore() {
        return buffer.hasRemaining();
    }

    public int readTypeCode() {
        return Byte.toUnsignedInt(buffer.get());
    }

    public long readLong() {
        return buffer.getLong();
    }

    public long readVarLong() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = buffer.get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("malformed message: a number has more than 64 bits");
    }

    /** Reads a variable-length number that was written from an {@code int}. */
    public int readVarInt() {
        return (int) readVarLong();
    }

    /** Reads an item count, validating that at least that many bytes remain. */
    public int readCount() {
        long count = readVarLong();
        if (count < 0 || count > buffer.remaining()) {
            throw new IllegalArgumentException(
                    "malformed message: the declared length is %d, but only %d bytes follow"
                            .formatted(count, buffer.remaining()));
        }
        return (int) count;
    }

    /** Reads an item count, and then that many items. */
    public <T> List<T> readList(Supplier<T> reader) {
        int count = readCount();
        List<T> items =
                new ArrayList<>(); // grows as items are decoded, since the count may be corrupt
        for (int i = 0; i < count; i++) {
            items.add(reader.get());
        }
        return items;
    }

    public byte[] readBytes() {
        byte[] bytes = new byte[readCount()];
        buffer.get(bytes);
        return bytes;
    }

    /** Returns the unread bytes without copying them. */
    public ByteBuffer remainingBytes() {
        return buffer.slice().order(ByteOrder.LITTLE_ENDIAN);
    }

    public String readString() {
        return new String(readBytes(), StandardCharsets.UTF_8);
    }

    public EventId readEventId() {
        return new EventId(readLong(), readLong());
    }

    public PartitionKey readPartitionKey() {
        return new PartitionKey(readLong(), readLong());
    }

    public StreamId readStreamId() {
        return StreamId.ofUtf8(readBytes());
    }

    public ExpectedVersion readExpectedVersion() {
        int code = readTypeCode();
        return switch (code) {
            case MessageWriter.ANY -> new ExpectedVersion.Any();
            case MessageWriter.EXISTS -> new ExpectedVersion.Exists();
            case MessageWriter.EMPTY -> new ExpectedVersion.Empty();
            case MessageWriter.EXACTLY -> new ExpectedVersion.Exactly(readVarLong());
            default -> throw unknownCodeError("expected version", code);
        };
    }

    /** Returns the exception for an unknown type code, which may come from a newer release. */
    public static IllegalArgumentException unknownCodeError(String what, int code) {
        return new IllegalArgumentException("there is no " + what + " of code " + code);
    }
}
