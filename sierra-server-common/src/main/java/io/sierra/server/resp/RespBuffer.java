package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A buffer of encoded RESP replies or push messages. It holds {@linkplain StreamedValue large
 * values} by reference instead of copying them, and streams them when it is sent. Not thread-safe.
 */
public final class RespBuffer {
    /** The memory charged for a large value, because it keeps a file mapped. */
    private static final int LONG_VALUE_BYTES = 4 << 10;

    /** Shared list for frames without long values; always empty. */
    private static final ArrayDeque<LongValueSlot> NONE = new ArrayDeque<>(0);

    private final ByteBuf bytes;
    private ArrayDeque<LongValueSlot> longValues = NONE;

    /** A large value, to be inserted before the byte at {@code index}. */
    private static final class LongValueSlot {
        final int index;
        final StreamedValue value;
        long remainingBytes;

        LongValueSlot(int index, StreamedValue value) {
            this.index = index;
            this.value = value;
            this.remainingBytes = value.lengthBytes();
        }
    }

    /** Wraps {@code bytes} and takes ownership of the buffer. */
    public RespBuffer(ByteBuf bytes) {
        this.bytes = bytes;
    }

    /** Returns the encoded bytes, excluding large values. */
    public ByteBuf bytes() {
        return bytes;
    }

    /** Returns true if the frames contain large values, and so must be sent in chunks. */
    public boolean hasStreamedValues() {
        return !longValues.isEmpty();
    }

    /** Returns the number of bytes to send, including large values. */
    public long lengthBytes() {
        long length = bytes.readableBytes();
        for (LongValueSlot slot : longValues) {
            length += slot.remainingBytes;
        }
        return length;
    }

    /** Returns the memory that the frames use until they are sent. */
    public int heldBytes() {
        long held = bytes.capacity();
        for (LongValueSlot slot : longValues) {
            held += (long) LONG_VALUE_BYTES + slot.value.heapBytes();
        }
        return (int) Math.min(held, Integer.MAX_VALUE);
    }

    /** Appends a large value and takes ownership of it. */
    public void add(StreamedValue value) {
        if (longValues.isEmpty()) {
            longValues = new ArrayDeque<>();
        }
        longValues.add(new LongValueSlot(bytes.writerIndex(), value));
    }

    /**
     * Moves the first {@code lengthBytes} bytes and their large values to {@code target}. This
     * includes a large value directly after those bytes, because no frame starts with one.
     */
    void moveTo(RespWriter target, int lengthBytes) {
        int end = bytes.readerIndex() + lengthBytes;
        LongValueSlot slot = longValues.peek();
        while (slot != null && slot.index <= end) {
            target.writeFrames(bytes.readSlice(slot.index - bytes.readerIndex()));
            longValues.remove();
            target.longValue(slot.value);
            slot = longValues.peek();
        }
        target.writeFrames(bytes.readSlice(end - bytes.readerIndex()));
    }

    /**
     * Moves about {@code wantedBytes} bytes to {@code out}, or fewer if the end is reached.
     *
     * @throws IOException if a large value cannot be read, which leaves the reply incomplete
     */
    public void writeNext(ByteBuf out, int wantedBytes) throws IOException {
        int end = out.writerIndex() + wantedBytes;
        while (out.writerIndex() < end && (bytes.isReadable() || hasStreamedValues())) {
            writeNext(longValues.peek(), out, end - out.writerIndex());
        }
    }

    /** Moves the bytes before the next large value or, if there are none, bytes of that value. */
    private void writeNext(@Nullable LongValueSlot next, ByteBuf out, int wantedBytes)
            throws IOException {
        int bytesBefore = next == null ? bytes.readableBytes() : next.index - bytes.readerIndex();
        if (next == null || bytesBefore > 0) {
            out.writeBytes(bytes, Math.min(bytesBefore, wantedBytes));
            return;
        }
        int start = out.writerIndex();
        next.value.writeNext(out, wantedBytes);
        next.remainingBytes -= out.writerIndex() - start;
        if (next.remainingBytes == 0) {
            longValues.remove();
            next.value.close();
        }
    }

    /** Discards everything after the first {@code lengthBytes} of {@link #bytes}. */
    public void truncate(int lengthBytes) {
        int end = bytes.readerIndex() + lengthBytes;
        while (hasStreamedValues() && longValues.getLast().index >= end) {
            longValues.removeLast().value.close();
        }
        bytes.writerIndex(end);
    }

    public void release() {
        truncate(0);
        bytes.release();
    }
}
