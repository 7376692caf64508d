package io.sierra.storage.read;

import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameDirectory;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the event offsets ({@code FrameDirectory}) within large transactions, so that
 * reading a few events does not cost as much as reading their whole transaction. Thread-safe.
 */
final class LargeFrameCache {
    /** The cache of all stores in this JVM, because its limit is a share of the heap. */
    static final LargeFrameCache SHARED =
            new LargeFrameCache(Share.LARGE_TRANSACTIONS.limitBytes());

    /** A smaller frame is verified in a few microseconds. */
    static final int MIN_FRAME_BYTES = 64 << 10;

    /**
     * A full cache admits a directory only once in this many misses. Building a directory costs
     * several times as much as verifying the frame, and is wasted if an eviction soon follows.
     */
    static final int MISSES_PER_ADMISSION = 32;

    private static final int ENTRY_OVERHEAD_BYTES = 256;

    /** Compaction and repair keep a frame's offset, but change its checksums. */
    private record Key(
            SegmentId segment,
            long fileOffset,
            int headerChecksum,
            int bodyChecksum,
            int eventCount) {
        long sizeBytes() {
            return ENTRY_OVERHEAD_BYTES + FrameDirectory.sizeBytes(eventCount);
        }
    }

    private final long maxBytes;
    private final LinkedHashMap<Key, FrameDirectory> directories =
            new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private long usedBytes;
    private long missesWhileFull;

    LargeFrameCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    static boolean isLarge(FrameReader frame) {
        return frame.lengthBytes() >= MIN_FRAME_BYTES && frame.eventCount() > 1;
    }

    /**
     * Returns the directory of a frame whose header is verified, or null if the frame is small or
     * the cache does not admit the directory.
     *
     * @throws CorruptSegmentException if the directory is not cached, and the frame is corrupt
     */
    @Nullable FrameDirectory directoryOf(FrameReader frame) throws IOException {
        if (!isLarge(frame)) {
            return null;
        }
        Key key =
                new Key(
                        frame.segment(),
                        frame.fileOffset(),
                        frame.storedHeaderChecksum(),
                        frame.storedBodyChecksum(),
                        frame.eventCount());
        FrameDirectory directory = get(key);
        if (directory == null && admits(key.sizeBytes())) {
            frame.verifyBody();
            directory = MappedPageGuard.read(() -> new FrameDirectory(frame));
            put(key, directory);
        }
        return directory;
    }

    private synchronized @Nullable FrameDirectory get(Key key) {
        return directories.get(key);
    }

    private synchronized boolean admits(long sizeBytes) {
        return usedBytes + sizeBytes <= maxBytes
                || (sizeBytes <= maxBytes && ++missesWhileFull % MISSES_PER_ADMISSION == 0);
    }

    private synchronized void put(Key key, FrameDirectory directory) {
        if (directories.put(key, directory) == null) {
            usedBytes += key.sizeBytes();
        }
        while (usedBytes > maxBytes) {
            usedBytes -= directories.pollFirstEntry().getKey().sizeBytes();
        }
    }
}
