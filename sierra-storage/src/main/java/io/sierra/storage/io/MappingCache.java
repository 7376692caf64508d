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
 * Whole files mapped for reading and shared by all that read them, so that address space and page
 * tables stay bounded however many files a store has.
 *
 * <p>A mapping counts its references: one for being in the cache and one per lease. The thread that
 * takes it out of the map releases the cache's reference, and the thread that releases the last one
 * unmaps it at once. A leased mapping is never unmapped, and the only lock is a short one to choose
 * what to evict. All methods may be called from any thread.
 */
public final class MappingCache implements AutoCloseable {
    /** Number of searches through all mappings while all of them are replaced once. */
    private static final int SEARCHES_PER_TURNOVER = 16;

    private final Device device;
    private final int maxMappings;
    private final ConcurrentMap<String, FileMapping> mappings = new ConcurrentHashMap<>();

    private final Object eviction = new Object();

    /** Mappings that were not used for longest, oldest first; under the lock. */
    private final Deque<Candidate> candidates = new ArrayDeque<>();

    @Published private volatile boolean closed;

    /**
     * Number of loads: the clock that uses are noted by. Only a load evicts, so uses between two
     * loads need no order, and write nothing.
     */
    private final AtomicLong loads = new AtomicLong();

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder evictions = new LongAdder();
    private final LongAdder mapped = new LongAdder();
    private final LongAdder mappedBytes = new LongAdder();

    /**
     * Creates an empty cache.
     *
     * @param maxMappings mappings at a time, at least 1. Idle ones make room for those that are
     *     needed; only leases that are held at one time can exceed it
     */
    public MappingCache(Device device, int maxMappings) {
        if (maxMappings < 1) throw new IllegalArgumentException("maxMappings " + maxMappings);
        this.device = device;
        this.maxMappings = maxMappings;
    }

    /**
     * Maps a file at its present length, or shares an existing mapping, which has the file's length
     * of that time.
     *
     * @throws IOException if the file cannot be opened or mapped
     * @throws IllegalStateException if the cache is closed
     */
    public Lease acquire(String path) throws IOException {
        while (!closed) {
            FileMapping mapping = mappings.get(path);
            if (mapping == null) {
                FileMapping fresh = new FileMapping(path);
                if (mappings.putIfAbsent(path, fresh) == null) return share(fresh);
            } else if (mapping.tryRetain()) {
                return share(mapping);
            }
        }
        throw new IllegalStateException("the store is closed");
    }

    /** A file that is going to be mapped often. */
    public MappedFile file(String path) {
        return new MappedFile(path);
    }

    /** A file that knows its mapping without a search. May be used from any thread. */
    public final class MappedFile {
        private final String path;
        @Published private volatile @Nullable FileMapping last;

        private MappedFile(String path) {
            this.path = path;
        }

        /** As {@link MappingCache#acquire} of its path. */
        public Lease acquire() throws IOException {
            FileMapping mapping = last;
            if (mapping != null && mapping.tryRetain()) {
                if (!mapping.isForgotten()) return share(mapping);
                release(mapping);
            }
            Lease lease = MappingCache.this.acquire(path);
            last = lease.mapping;
            return lease;
        }
    }

    /**
     * Forgets a file, so that the next {@link #acquire} maps it anew. Leases stay valid; the old
     * mapping ends with the last of them.
     */
    public void invalidate(String path) {
        FileMapping mapping = mappings.get(path);
        if (mapping != null) {
            mapping.outdate();
            remove(mapping);
        }
    }

    /** Statistics of the cache, and its present contents. */
    public Counters counters() {
        return new Counters(
                hits.sum(), misses.sum(), mapped.sum(), mappedBytes.sum(), evictions.sum());
    }

    /** Unmaps all files that are not in use; the others end with their leases. */
    @Override
    public void close() {
        closed = true;
        mappings.values().forEach(this::remove);
    }

    /** Lease of a mapping for which the caller has a reference, and which may not be loaded yet. */
    private Lease share(FileMapping mapping) throws IOException {
        if (mapping.isLoaded() || !load(mapping)) {
            hits.increment();
            return lease(mapping);
        }
        misses.increment();
        mapped.increment();
        mappedBytes.add(mapping.lengthBytes());
        Lease lease = lease(mapping);
        loads.incrementAndGet(); // uses from now on count as later
        trim();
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

    /** Evicts the idle mappings that were not used for longest, down to the limit. */
    private void trim() {
        while (mappings.size() > limit()) {
            FileMapping victim;
            synchronized (eviction) {
                if (mappings.size() <= limit()) return;
                FileMapping oldest = leastRecentlyUsed();
                if (oldest == null) return;
                victim = oldest;
                victim.forget();
                if (!mappings.remove(victim.path(), victim)) continue;
            }
            evictions.increment();
            release(victim);
        }
    }

    /** The idle mapping that was not used for longest, null if none is idle. */
    private @Nullable FileMapping leastRecentlyUsed() {
        for (int searches = 0; searches < 2; searches++) {
            for (Candidate next; (next = candidates.poll()) != null; ) {
                if (next.isStillIdle()) return next.mapping();
            }
            findCandidates();
        }
        return null;
    }

    /** Searches all mappings, for so many candidates at once that this is seldom needed. */
    private void findCandidates() {
        mappings.values().stream()
                .filter(FileMapping::isIdle)
                .map(mapping -> new Candidate(mapping, mapping.lastUse()))
                .sorted(Comparator.comparingLong(Candidate::lastUse))
                .limit(maxMappings / SEARCHES_PER_TURNOVER + 1)
                .forEach(candidates::add);
    }

    /**
     * A mapping that may be evicted unless it was used after the clock moved on; uses between two
     * loads count as one.
     */
    private record Candidate(FileMapping mapping, long lastUse) {
        boolean isStillIdle() {
            return mapping.isIdle() && mapping.lastUse() == lastUse;
        }
    }

    private int limit() {
        return closed ? 0 : maxMappings;
    }

    /** Only the thread that takes a mapping out of the map gives up the cache's reference. */
    private void remove(FileMapping mapping) {
        mapping.forget();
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

    /** The right to read a mapping. Used by one thread at a time, closed by any. */
    public final class Lease implements AutoCloseable {
        private final FileMapping mapping;
        private final MemorySegment segment;
        private final AtomicBoolean returned = new AtomicBoolean();

        private Lease(FileMapping mapping, MemorySegment segment) {
            this.mapping = mapping;
            this.segment = segment;
        }

        /** The whole file, read-only; may not be touched after {@link #close}. */
        public MemorySegment segment() {
            assert !returned.get() : "lease of " + mapping.path() + " is closed";
            return segment;
        }

        /** Places of the file's pieces if it is {@linkplain PackedFile packed}, else null. */
        public @Nullable PackedTable pieces() {
            return mapping.pieces();
        }

        /** Its pages, to be fetched before they are read if the file is on slow storage. */
        public SlowPages slowPages() {
            return mapping.slowPages();
        }

        /** Whether the file was {@linkplain #invalidate forgotten} since, as it has changed. */
        public boolean isOutdated() {
            return mapping.isOutdated();
        }

        /** Another right to read the same mapping, which is closed by itself. */
        public Lease share() {
            if (returned.get() || !mapping.tryRetain()) {
                throw new IllegalStateException("lease of " + mapping.path() + " is closed");
            }
            return new Lease(mapping, segment);
        }

        /** Gives the mapping back; a second call does nothing. */
        @Override
        public void close() {
            if (returned.getAndSet(true)) return;
            release(mapping);
            trim();
        }
    }

    /**
     * Statistics of a cache, and its present contents.
     *
     * @param hits leases of a mapping that was there, since the start
     * @param misses leases that had to map a file, failures included, since the start
     * @param mappings files mapped now, leased ones included
     * @param mappedBytes length of these
     * @param evictions mappings given up because there were too many, since the start
     */
    public record Counters(
            long hits, long misses, long mappings, long mappedBytes, long evictions) {}

    /**
     * @deprecated Keep the value that was passed to the constructor.
     */
    @Deprecated
    public int maxMappings() {
        return maxMappings;
    }
}
