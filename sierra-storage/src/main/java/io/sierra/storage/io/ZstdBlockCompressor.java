package io.sierra.storage.io;

import com.github.luben.zstd.ZstdCompressCtx;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Compresses texts into single zstd blocks, without the headers of a zstd frame. */
final class ZstdBlockCompressor implements AutoCloseable {
    static final int LEVEL = 3;

    /** The magic number, two descriptors and the block header. */
    static final int HEADER_BYTES = 9;

    /** The lowest three bits of a block header: the block is compressed, and is the last one. */
    static final int LAST_COMPRESSED = 5;

    static final int BLOCK_HEADER_OFFSET = 6;

    private final ZstdCompressCtx context = new ZstdCompressCtx();
    private final byte[] output = new byte[CompressedLayout.MAX_RECORD_BYTES];

    ZstdBlockCompressor(byte[] dictionary) {
        context.setLevel(LEVEL).setDictID(false).setContentSize(false).loadDict(dictionary);
    }

    /** Returns the block, valid until the next call, or null if the text does not shrink. */
    @Nullable ByteBuffer compress(ByteBuffer text) {
        int length =
                context.compressByteArray(output, 0, output.length, text.array(), 0, text.limit());
        return (output[BLOCK_HEADER_OFFSET] & 7) == LAST_COMPRESSED
                ? ByteBuffer.wrap(output, HEADER_BYTES, length - HEADER_BYTES)
                : null;
    }

    @Override
    public void close() {
        context.close();
    }
}
