package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;
import org.jspecify.annotations.Nullable;

/** Buffers received bytes that have not been decoded. Usually empty, or holds a partial line. */
final class InputBuffer {
    /** A remainder up to this size is copied, so that its larger buffer can be released. */
    private static final int SMALL_REMAINDER_BYTES = 1024;

    private final ByteBufAllocator allocator;
    private @Nullable ByteBuf bytes;

    InputBuffer(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Appends {@code more} and takes ownership of it. */
    void add(ByteBuf more) {
        ByteBuf before = bytes;
        bytes =
                before == null
                        ? more
                        : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, before, more);
    }

    @Nullable ByteBuf bytes() {
        return bytes;
    }

    int lengthBytes() {
        ByteBuf remainder = bytes;
        return remainder == null ? 0 : remainder.readableBytes();
    }

    void trim() {
        ByteBuf remainder = bytes;
        if (remainder == null || remainder.readableBytes() > SMALL_REMAINDER_BYTES) {
            return;
        }
        if (!remainder.isReadable()) {
            bytes = null;
            remainder.release();
        } else if (remainder.capacity() > 2 * SMALL_REMAINDER_BYTES) {
            bytes = allocator.buffer(remainder.readableBytes()).writeBytes(remainder);
            remainder.release();
        }
    }

    void discard() {
        ByteBuf remainder = bytes;
        bytes = null;
        if (remainder != null) {
            remainder.release();
        }
    }
}
