package io.sierra.storage.io;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdDictDecompress;
import com.github.luben.zstd.ZstdException;
import io.sierra.storage.concurrent.RefCounted;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A segment's dictionary in native memory, which decompresses that segment's blocks. The number of
 * dictionaries and of idle zstd contexts is limited for the whole JVM. Thread-safe.
 */
public final class ZstdDictionary extends RefCounted {
    /** The result of {@link #decompress} if the caller must load the dictionary again. */
    public static final int EVICTED = -2;

    /** Each dictionary takes about 60 KB. */
    public static final int MAX_LOADED = 512;

    /** Holds one reference to each dictionary, oldest first. */
    private static final Queue<ZstdDictionary> LOADED = new LinkedBlockingQueue<>(MAX_LOADED);

    /** Each context takes about 100 KB. A thread-local context would outlive its thread. */
    private static final int MAX_IDLE_CONTEXTS = 64;

    /** Distance between the used elements of {@link #IDLE}, which must not share a cache line. */
    private static final int SPACING = 16;

    private static final AtomicReferenceArray<@Nullable Context> IDLE =
            new AtomicReferenceArray<>(MAX_IDLE_CONTEXTS * SPACING);

    private final ZstdDictDecompress dictionary;

    private ZstdDictionary(byte[] bytes) {
        super(1);
        // The library rejects an empty dictionary, and blocks ignore one that they do not use.
        dictionary = new ZstdDictDecompress(bytes.length == 0 ? new byte[Long.BYTES] : bytes);
    }

    /** Loads a verified dictionary, which may be empty, and evicts the oldest one if necessary. */
    public static ZstdDictionary load(byte[] bytes) {
        ZstdDictionary loaded = new ZstdDictionary(bytes);
        while (!LOADED.offer(loaded)) {
            ZstdDictionary oldest = LOADED.poll();
            if (oldest != null) {
                oldest.release();
            }
        }
        return loaded;
    }

    /** Frees the dictionary as soon as no context uses it. Idempotent. */
    public void evict() {
        if (LOADED.remove(this)) {
            release();
        }
    }

    private void release() {
        if (releaseReference()) {
            dictionary.close();
        }
    }

    /**
     * Like {@link CompressedFrameDecoder.Decompressor#decompress}, but may return {@link #EVICTED}.
     */
    public int decompress(byte[] block, int offset, int lengthBytes, byte[] target) {
        int slot = (int) (Thread.currentThread().threadId() % MAX_IDLE_CONTEXTS) * SPACING;
        Context context = Objects.requireNonNullElseGet(IDLE.getAndSet(slot, null), Context::new);
        try {
            return context.use(this)
                    ? context.decompress(block, offset, lengthBytes, target)
                    : EVICTED;
        } finally {
            // If two threads share a slot, the second context is closed.
            if (!IDLE.compareAndSet(slot, null, context)) {
                context.close();
            }
        }
    }

    /** A zstd context, which holds a reference to the dictionary that it used last. */
    private static final class Context {
        /** The header of a zstd frame with a 128 KiB window and no optional fields. */
        private static final long FRAME_HEADER = 0x3800_FD2F_B528L;

        private static final int RETAINED_INPUT_BYTES = 2_048;

        private final ByteBuffer input = CompressedLayout.allocateBuffer(RETAINED_INPUT_BYTES);
        private final ZstdDecompressCtx zstd = new ZstdDecompressCtx();
        private @Nullable ZstdDictionary current;

        boolean use(ZstdDictionary wanted) {
            if (wanted.equals(current)) {
                return true;
            }
            if (!wanted.tryRetain()) {
                return false;
            }
            zstd.loadDict(wanted.dictionary);
            replace(wanted);
            return true;
        }

        private void replace(@Nullable ZstdDictionary next) {
            ZstdDictionary previous = current;
            current = next;
            if (previous != null) {
                previous.release();
            }
        }

        int decompress(byte[] block, int offset, int lengthBytes, byte[] target) {
            int length = ZstdBlockCompressor.HEADER_BYTES + lengthBytes;
            ByteBuffer frame =
                    length <= input.capacity() ? input : CompressedLayout.allocateBuffer(length);
            frame.putLong(0, FRAME_HEADER)
                    .putInt(
                            ZstdBlockCompressor.BLOCK_HEADER_OFFSET,
                            (lengthBytes << 3) | ZstdBlockCompressor.LAST_COMPRESSED)
                    .put(ZstdBlockCompressor.HEADER_BYTES, block, offset, lengthBytes);
            try {
                return zstd.decompressByteArray(target, 0, target.length, frame.array(), 0, length);
            } catch (ZstdException _) {
                return -1; // the call allocates nothing, so only the block can be at fault
            }
        }

        void close() {
            zstd.close();
            replace(null);
        }
    }
}
