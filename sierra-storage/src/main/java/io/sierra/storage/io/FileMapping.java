package io.sierra.storage.io;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.RefCounted;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A reference-counted file mapping in a {@link MappingCache}. It starts with two references, for
 * the cache and the loading thread, and cannot be revived once the count reaches zero.
 */
final class FileMapping extends RefCounted {
    private static final LongAdder TOTAL_BYTES = new LongAdder();

    private final String path;
    private final Arena arena = Arena.ofShared();
    @Published private volatile @Nullable MemorySegment segment;

    /** The extent table of a packed file; published by the later write to {@link #segment}. */
    private @Nullable ExtentTable pieces;

    /** Published like {@link #pieces}. */
    private @Nullable PagePreloader slowPages;

    /** Null unless the file is compressed. Published like {@link #pieces}. */
    private @Nullable CompressedSegment compression;

    @Published private volatile boolean evicted;
    @Published private volatile boolean outdated;
    @Published private volatile long lastUse;

    FileMapping(String path) {
        super(2);
        this.path = path;
    }

    /** Returns the length of all mappings in this JVM. */
    static long totalBytes() {
        return TOTAL_BYTES.sum();
    }

    String path() {
        return path;
    }

    /**
     * Maps the whole file and closes its descriptor; returns false if it is already mapped. If
     * loading fails, each thread that waits on the monitor makes its own attempt.
     */
    synchronized boolean load(Device device) throws IOException {
        if (segment != null) {
            return false;
        }
        MemorySegment bytes;
        try (DeviceFile file = device.openForReading(path)) {
            bytes = file.mapAll(arena);
            pieces = file.extentTableOf(bytes);
            compression = file.compressedSegment();
        }
        slowPages = new PagePreloader(bytes);
        segment = bytes;
        TOTAL_BYTES.add(bytes.byteSize());
        return true;
    }

    /** Returns the mapped bytes. Valid after {@link #load}. */
    MemorySegment bytes() {
        return Objects.requireNonNull(segment);
    }

    /** Returns the extent table if the file is packed, or null. Valid after {@link #load}. */
    @Nullable ExtentTable pieces() {
        return pieces;
    }

    @Nullable CompressedSegment compression() {
        return compression;
    }

    /** Returns the page loader. Valid after {@link #load}. */
    PagePreloader slowPages() {
        PagePreloader.invalidateResidencyCache();
        return Objects.requireNonNull(slowPages);
    }

    /** Drops a reference; returns true if it was the last. */
    boolean release() {
        return releaseReference();
    }

    /** Unmaps the file. Only the thread that released the last reference may call this. */
    void unmap() {
        TOTAL_BYTES.add(-lengthBytes());
        arena.close();
        if (compression != null) {
            compression.evictDictionary();
        }
    }

    boolean isLoaded() {
        return segment != null;
    }

    /** Returns the mapped length, or 0 if the file is not mapped yet. */
    long lengthBytes() {
        MemorySegment loaded = segment;
        return loaded == null ? 0 : loaded.byteSize();
    }

    /**
     * Marks this mapping as evicted. Must be called before removal from the cache's map, or a
     * reader with a direct reference could keep using the mapping after others have replaced it.
     */
    void markEvicted() {
        evicted = true;
    }

    boolean isEvicted() {
        return evicted;
    }

    /** Records that the file has been changed or replaced since it was mapped. */
    void markOutdated() {
        outdated = true;
    }

    boolean isOutdated() {
        return outdated;
    }

    /** Returns true if the cache holds the only reference. */
    boolean isIdle() {
        return references() == 1;
    }

    /** Records a use for LRU eviction, avoiding the write if the clock has not advanced. */
    void usedAt(long clock) {
        if (lastUse != clock) {
            lastUse = clock;
        }
    }

    long lastUse() {
        return lastUse;
    }
}
