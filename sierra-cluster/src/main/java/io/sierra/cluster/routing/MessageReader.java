package io.sierra.cluster.routing;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reads what {@link MessageWriter} has written, in the same order. Throws {@link
 * IllegalArgumentException} or {@link java.nio.BufferUnderflowException} if it is something else.
 */
public final class MessageReader {
    /** Text in the answer of a node whose version is too old to know a question. */
    public static final String UNKNOWN_QUESTION = "there is no question of code ";

    private final ByteBuffer buffer;

    public MessageReader(byte[] message) {
        this(ByteBuffer.wrap(message));
    }

    /** Reads from the position on. */
    public MessageReader(ByteBuffer message) {
        buffer = message.slice().order(ByteOrder.LITTLE_ENDIAN);
    }

    public boolean hasMore() {
        return buffer.hasRemaining();
    }

    public int code() {
        return Byte.toUnsignedInt(buffer.get());
    }

    public long int64() {
        return buffer.getLong();
    }

    public long number() {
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

    /** A number that was written from an int. */
    public int smallNumber() {
        return (int) number();
    }

    /** Number of items that follow, each of which takes a byte or more. */
    public int count() {
        long count = number();
        if (count < 0 || count > buffer.remaining()) {
            throw new IllegalArgumentException(
                    "malformed message: the declared length is %d, but only %d bytes follow"
                            .formatted(count, buffer.remaining()));
        }
        return (int) count;
    }

    public byte[] bytes() {
        byte[] bytes = new byte[count()];
        buffer.get(bytes);
        return bytes;
    }

    /** Everything that follows, in place. */
    public ByteBuffer rest() {
        return buffer.slice().order(ByteOrder.LITTLE_ENDIAN);
    }

    public String text() {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    public EventId eventId() {
        return new EventId(int64(), int64());
    }

    public PartitionKey partitionKey() {
        return new PartitionKey(int64(), int64());
    }

    public StreamId streamId() {
        return StreamId.ofUtf8(bytes());
    }

    public ExpectedVersion expectedVersion() {
        int code = code();
        return switch (code) {
            case MessageWriter.ANY -> new ExpectedVersion.Any();
            case MessageWriter.EXISTS -> new ExpectedVersion.Exists();
            case MessageWriter.EMPTY -> new ExpectedVersion.Empty();
            case MessageWriter.EXACTLY -> new ExpectedVersion.Exactly(number());
            default -> throw unknown("expected version", code);
        };
    }

    /** Exception for a code that only a newer version may know. */
    public static IllegalArgumentException unknown(String what, int code) {
        return new IllegalArgumentException("there is no " + what + " of code " + code);
    }
}
