package io.sierra.storage.io;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.RefCounted;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One mapped file of a {@link MappingCache}. It starts with two references, that of the cache and
 * that of the thread that loads it; without any it ends for good.
 */
final class FileMapping extends RefCounted {
    private final String path;
    private final Arena arena = Arena.ofShared();
    @Published private volatile @Nullable MemorySegment segment;

    /** Written before {@link #segment}. */
    private @Nullable PackedTable pieces;

    @Published private volatile @Nullable SlowPages slowPages;

    @Published private volatile boolean forgotten;
    @Published private volatile boolean outdated;
    @Published private volatile long lastUse;

    FileMapping(String path) {
        super(2);
        this.path = path;
    }

    String path() {
        return path;
    }

    /**
     * Maps the whole file and closes it again, since a mapping needs no descriptor. Others wait at
     * the monitor, which they get whatever befalls this thread, and then try by themselves.
     *
     * @return false if another thread has done it
     */
    synchronized boolean load(Device device) throws IOException {
        if (segment != null) {
            return false;
        }
        MemorySegment bytes;
        try (DeviceFile file = device.openForReading(path)) {
            bytes = file.mapAll(arena);
            pieces = file.piecesIn(bytes);
        }
        segment = bytes;
        return true;
    }

    /** The mapped bytes. To be asked after {@link #load}. */
    MemorySegment bytes() {
        return Objects.requireNonNull(segment);
    }

    /** Places of the pieces if the file is packed. To be asked after {@link #load}. */
    @Nullable PackedTable pieces() {
        return pieces;
    }

    /** Its pages, for a file on slow storage. To be asked after {@link #load}; may wait. */
    SlowPages slowPages() {
        SlowPages known = slowPages;
        if (known == null || known.isStale()) {
            known = new SlowPages(bytes());
            if (pieces != null) {
                pieces.fetch(known);
            }
            slowPages = known;
        }
        return known;
    }

    /** Gives a reference back; true if it was the last one. */
    boolean release() {
        return releaseReference();
    }

    /** Unmaps the file. Only for the thread that gave back the last reference. */
    void unmap() {
        arena.close();
    }

    boolean isLoaded() {
        return segment != null;
    }

    /** Length of what is mapped, 0 if nothing is. */
    long lengthBytes() {
        MemorySegment loaded = segment;
        return loaded == null ? 0 : loaded.byteSize();
    }

    /**
     * Marks it as given up by the cache: later users get another one. To be called before it leaves
     * the cache's map, or a user who misses it there could go on with it from elsewhere.
     */
    void forget() {
        forgotten = true;
    }

    boolean isForgotten() {
        return forgotten;
    }

    /** Marks it as that of a file that has changed since, or been replaced. */
    void outdate() {
        outdated = true;
    }

    boolean isOutdated() {
        return outdated;
    }

    /** Whether only the cache holds it. */
    boolean isIdle() {
        return references() == 1;
    }

    /** Notes a use; further uses before the clock moves on write nothing. */
    void usedAt(long clock) {
        if (lastUse != clock) {
            lastUse = clock;
        }
    }

    /** The cache's clock at the last use. */
    long lastUse() {
        return lastUse;
    }
}
