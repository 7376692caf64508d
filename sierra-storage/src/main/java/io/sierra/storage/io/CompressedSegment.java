package io.sierra.storage.io;

import com.github.luben.zstd.Zstd;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state that all readers of one compressed segment file share: the file's header and its
 * compression dictionary. Thread-safe.
 */
public final class CompressedSegment {
    /** Reads the physical file. */
    interface Source {
        /** Fills the buffer's remaining bytes; returns false if the file ends first. */
        boolean read(ByteBuffer target, long offset) throws IOException;
    }

    private final CompressedFileHeader head;
    @Published private volatile @Nullable ZstdDictionary dictionary;

    CompressedSegment(CompressedFileHeader head) {
        this.head = head;
    }

    /**
     * Loads the zstd library.
     *
     * @throws StorageUnavailableException if the library is missing, which must not count as
     *     corruption
     */
    public static void requireLibrary() throws StorageUnavailableException {
        try {
            var _ = Zstd.isError(0);
        } catch (LinkageError e) {
            throw new StorageUnavailableException(
                    "segment compression needs the library com.github.luben:zstd-jni and its native code for %s on %s, which cannot be loaded: %s"
                            .formatted(
                                    System.getProperty("os.name"),
                                    System.getProperty("os.arch"),
                                    Objects.requireNonNullElse(e.getCause(), e)
                                            .toString()
                                            .replace('\n', ' ')));
        }
    }

    CompressedFileHeader head() {
        return head;
    }

    /**
     * Fills a buffer from either copy of the metadata; returns false if both copies are corrupt.
     *
     * @throws IOException only if an I/O error leaves no valid copy
     */
    boolean readMetadata(Source file, long offset, ByteBuffer target, Predicate<ByteBuffer> isValid)
            throws IOException {
        IOException failure = null;
        for (int copy = 0; copy < 2; copy++) {
            try {
                long start = copy == 0 ? CompressedFileHeader.BYTES : head.copyOffset();
                if (file.read(target.clear(), start + offset) && isValid.test(target)) {
                    return true;
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return false;
    }

    /** Reads metadata that has a checksum in the head; returns null if both copies are corrupt. */
    byte @Nullable [] readMetadata(Source file, long offset, int lengthBytes, int checksum)
            throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
        return readMetadata(
                        file,
                        offset,
                        bytes,
                        read -> CompressedFileHeader.checksum(read, 0, lengthBytes) == checksum)
                ? bytes.array()
                : null;
    }

    /**
     * See {@link CompressedFrameDecoder.Decompressor#decompress}. Loads the dictionary if
     * necessary.
     */
    int decompress(Source file, byte[] block, int offset, int lengthBytes, byte[] target)
            throws IOException {
        while (true) {
            ZstdDictionary loaded = dictionary;
            int length =
                    loaded == null
                            ? ZstdDictionary.EVICTED
                            : loaded.decompress(block, offset, lengthBytes, target);
            if (length != ZstdDictionary.EVICTED) {
                return length;
            }
            requireLibrary();
            byte[] bytes =
                    readMetadata(
                            file,
                            CompressedFileHeader.SEGMENT_HEADER_BYTES,
                            head.dictionaryBytes(),
                            head.dictionaryChecksum());
            if (bytes == null) {
                return -1;
            }
            dictionary = ZstdDictionary.load(bytes); // the loser of a race is evicted eventually
        }
    }

    /** Returns true if both copies of the head and of the metadata are readable and equal. */
    public boolean areMetadataCopiesEqual(DeviceFile stored) throws StorageUnavailableException {
        long length = CompressedFileHeader.blockOffset(head.dictionaryBytes(), head.tableBlocks());
        try {
            return areEqual(stored, 0, head.copyOffset() + length, CompressedFileHeader.BYTES)
                    && areEqual(stored, CompressedFileHeader.BYTES, head.copyOffset(), length);
        } catch (StorageUnavailableException e) {
            throw e;
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean areEqual(DeviceFile file, long first, long second, long lengthBytes)
            throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            ByteBuffer original = arena.allocate(lengthBytes).asByteBuffer();
            ByteBuffer copy = arena.allocate(lengthBytes).asByteBuffer();
            file.read(original, first);
            file.read(copy, second);
            return original.flip().equals(copy.flip());
        }
    }

    /** Frees the dictionary, which a later read loads again. */
    void evictDictionary() {
        ZstdDictionary loaded = dictionary;
        if (loaded != null) {
            loaded.evict();
        }
    }
}
