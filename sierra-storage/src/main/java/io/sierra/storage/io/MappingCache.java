package io.sierra.storage.io;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of shared, read-only file mappings, which bounds address space and page tables
 * regardless of the number of files. Thread-safe.
 *
 * <p>A mapping has one reference for the cache and one per lease, and is unmapped as soon as the
 * last is released. A leased mapping is therefore never unmapped. The only lock is held briefly, to
 * choose an eviction victim.
 */
public final class MappingCache implements AutoCloseable {
    /** Number of scans for eviction candidates per complete turnover of the cache. */
    private static final int SEARCHES_PER_TURNOVER = 16;

    private final Device device;
    private final int maxMappings;
    private final ConcurrentMap<String, FileMapping> mappings = new ConcurrentHashMap<>();

    private final Object eviction = new Object();

    /** Eviction candidates, least recently used first. Guarded by {@link #eviction}. */
    private final Deque<EvictionCandidate> candidates = new ArrayDeque<>();

    @Published private volatile boolean closed;

    /**
     * The number of loads, which serves as the LRU clock. Only a load evicts, so uses between two
     * loads need no ordering and cause no writes.
     */
    private final AtomicLong loads = new AtomicLong();

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder evictions = new LongAdder();
    private final LongAdder mapped = new LongAdder();
    private final LongAdder mappedBytes = new LongAdder();

    /** Creates a cache of at most {@code maxMappings} (1 or more); only leases can exceed that. */
    public MappingCache(Device device, int maxMappings) {
        if (maxMappings < 1) throw new IllegalArgumentException("maxMappings " + maxMappings);
        this.device = device;
        this.maxMappings = maxMappings;
        // Initializes the class now: if that met a full heap, the class would stay unusable.
        PagePreloader.invalidateResidencyCache();
    }

    /**
     * Leases a mapping of a file. A cached mapping keeps the length from when it was created.
     *
     * @throws IOException if the file cannot be opened or mapped
     * @throws IllegalStateException if the cache is closed
     */
    public Lease acquire(String path) throws IOException {
        while (!closed) {
            FileMapping mapping = mappings.get(path);
            if (mapping == null) {
                FileMapping fresh = new FileMapping(path);
                if (mappings.putIfAbsent(path, fresh) == null) return toLease(fresh);
            } else if (mapping.tryRetain()) {
                return toLease(mapping);
            }
        }
        throw new IllegalStateException("the store is closed");
    }

    /** Returns a handle for a file that will be leased often. */
    public MappedFile file(String path) {
        return new MappedFile(path);
    }

    /** A thread-safe handle that remembers a file's mapping, to avoid the lookup by path. */
    public final class MappedFile {
        private final String path;
        @Published private volatile @Nullable FileMapping last;

        private MappedFile(String path) {
            this.path = path;
        }

        /** Leases the file's mapping, like {@link MappingCache#acquire}. */
        public Lease acquire() throws IOException {
            FileMapping mapping = last;
            if (mapping != null && mapping.tryRetain()) {
                if (!mapping.isEvicted()) return toLease(mapping);
                release(mapping);
            }
            Lease lease = MappingCache.this.acquire(path);
            last = lease.mapping;
            return lease;
        }
    }

    /** Makes the next {@link #acquire} map the file again. Existing leases stay valid. */
    public void invalidate(String path) {
        FileMapping mapping = mappings.get(path);
        if (mapping != null) {
            mapping.markOutdated();
            remove(mapping);
        }
    }

    /** Invalidates all files below a directory. */
    public void invalidateAll(String directory) {
        mappings.keySet().stream()
                .filter(path -> path.startsWith(directory + "/"))
                .forEach(this::invalidate);
    }

    public Counters counters() {
        return new Counters(
                hits.sum(), misses.sum(), mapped.sum(), mappedBytes.sum(), evictions.sum());
    }

    /** Unmaps all idle files. The others are unmapped when their last lease is closed. */
    @Override
    public void close() {
        closed = true;
        mappings.values().forEach(this::remove);
    }

    /** Turns the caller's reference into a lease, loading the mapping if necessary. */
    private Lease toLease(FileMapping mapping) throws IOException {
        if (mapping.isLoaded() || !load(mapping)) {
            hits.increment();
            return lease(mapping);
        }
        misses.increment();
        mapped.increment();
        mappedBytes.add(mapping.lengthBytes());
        Lease lease = lease(mapping);
        loads.incrementAndGet(); // advance the LRU clock
        evictExcess();
        return lease;
    }

    private boolean load(FileMapping mapping) throws IOException {
        try {
            return mapping.load(device);
        } catch (IOException | RuntimeException | Error e) {
            remove(mapping);
            release(mapping);
            misses.increment();
            throw e;
        }
    }

    private Lease lease(FileMapping mapping) {
        mapping.usedAt(loads.get());
        return new Lease(mapping, mapping.bytes());
    }

    /** Evicts the least recently used idle mappings until the cache is within its limit. */
    private void evictExcess() {
        while (mappings.size() > limit()) {
            FileMapping victim;
            synchronized (eviction) {
                if (mappings.size() <= limit()) return;
                FileMapping oldest = leastRecentlyUsed();
                if (oldest == null) return;
                victim = oldest;
                victim.markEvicted();
                if (!mappings.remove(victim.path(), victim)) continue;
            }
            evictions.increment();
            release(victim);
        }
    }

    /** Returns the least recently used idle mapping, or null if none is idle. */
    private @Nullable FileMapping leastRecentlyUsed() {
        for (int searches = 0; searches < 2; searches++) {
            for (EvictionCandidate next; (next = candidates.poll()) != null; ) {
                if (next.isStillIdle()) return next.mapping();
            }
            findCandidates();
        }
        return null;
    }

    /** Scans all mappings for a batch of eviction candidates, to amortize the scan. */
    private void findCandidates() {
        mappings.values().stream()
                .filter(FileMapping::isIdle)
                .map(mapping -> new EvictionCandidate(mapping, mapping.lastUse()))
                .sorted(Comparator.comparingLong(EvictionCandidate::lastUse))
                .limit(maxMappings / SEARCHES_PER_TURNOVER + 1)
                .forEach(candidates::add);
    }

    /** An eviction candidate, which is skipped if it has been used since {@code lastUse}. */
    private record EvictionCandidate(FileMapping mapping, long lastUse) {
        boolean isStillIdle() {
            return mapping.isIdle() && mapping.lastUse() == lastUse;
        }
    }

    private int limit() {
        return closed ? 0 : maxMappings;
    }

    /** Removes a mapping. Only the thread whose removal succeeds releases the cache's reference. */
    private void remove(FileMapping mapping) {
        mapping.markEvicted();
        if (mappings.remove(mapping.path(), mapping)) release(mapping);
    }

    private void release(FileMapping mapping) {
        if (!mapping.release()) return;
        if (mapping.isLoaded()) {
            mapped.decrement();
            mappedBytes.add(-mapping.lengthBytes());
        }
        mapping.unmap();
    }

    /** A reference that keeps a file mapped. For one thread at a time; any thread may close it. */
    public final class Lease implements AutoCloseable {
        private final FileMapping mapping;
        private final MemorySegment segment;
        private final AtomicBoolean released = new AtomicBoolean();

        private Lease(FileMapping mapping, MemorySegment segment) {
            this.mapping = mapping;
            this.segment = segment;
        }

        /** Returns the whole file, read-only. Must not be accessed after {@link #close}. */
        public MemorySegment segment() {
            assert !released.get() : "lease of " + mapping.path() + " is closed";
            return segment;
        }

        /**
         * Returns the extent table if the file is {@linkplain PackedSegmentFile packed}, or null.
         */
        public @Nullable ExtentTable extentTable() {
            return mapping.pieces();
        }

        /** Returns a new reader that fetches through {@code pages}; null if not compressed. */
        public @Nullable CompressedSegmentReader compressedReader(PagePreloader pages) {
            CompressedSegment compression = mapping.compression();
            return compression == null
                    ? null
                    : CompressedSegmentReader.of(compression, segment, pages);
        }

        /** Returns the loader through which pages must be fetched before use. */
        public PagePreloader pagePreloader() {
            return mapping.slowPages();
        }

        /** Returns true if the file was {@linkplain #invalidate invalidated} after being mapped. */
        public boolean isOutdated() {
            return mapping.isOutdated();
        }

        /** Returns another lease on the same mapping, which must be closed separately. */
        public Lease duplicate() {
            if (released.get() || !mapping.tryRetain()) {
                throw new IllegalStateException("lease of " + mapping.path() + " is closed");
            }
            return new Lease(mapping, segment);
        }

        /** Releases the lease. Idempotent. */
        @Override
        public void close() {
            if (released.getAndSet(true)) return;
            release(mapping);
            evictExcess();
        }
    }

    /**
     * Cache statistics. Hits, misses and evictions are cumulative.
     *
     * @param hits leases that found an existing mapping
     * @param misses leases that had to map a file, including failed attempts
     * @param mappings files currently mapped, including leased files
     * @param mappedBytes total length of the current mappings
     * @param evictions mappings dropped because the cache was full
     */
    public record Counters(
            long hits, long misses, long mappings, long mappedBytes, long evictions) {}
}
