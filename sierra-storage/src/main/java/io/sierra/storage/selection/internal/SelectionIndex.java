package io.sierra.storage.selection.internal;

import io.sierra.storage.selection.internal.SelectionFile.StoredChunk;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.BitSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists the events of a bucket by name and by stream category. The index may cover any part of the
 * log: an event outside the index, or in an unreadable file, is a candidate for every query.
 *
 * <p>Any thread may search. One background thread adds and removes the files.
 */
public final class SelectionIndex {
    private static final int CACHED_RESULTS = 8;

    private final Map<Integer, Partition> partitions = new ConcurrentHashMap<>();
    private final Maintainer maintainer;

    /** Receives what reads find out about the index. Called on any thread. */
    public interface Maintainer {
        void onUnreadable(SelectionFile file, IOException cause);

        /** A filtered read has reached a segment in cold storage. */
        void onColdRead(int segment);
    }

    /**
     * Supplies the ranges of the tombstones from a sequence on, or null if these are not known yet.
     */
    public interface Tombstones {
        @Nullable TombstoneRanges from(long sequence) throws IOException;
    }

    private static final class Partition {
        /** By first sequence. */
        final NavigableMap<Long, StoredChunk> chunks = new ConcurrentSkipListMap<>();

        /** A reader asks again for each page. Races are benign, because results are immutable. */
        final @Nullable SoftReference<?>[] results = new SoftReference<?>[CACHED_RESULTS];

        int nextResult;
    }

    private record Result(Search search, Candidates candidates) {}

    public SelectionIndex(Maintainer maintainer) {
        this.maintainer = maintainer;
    }

    public Maintainer maintainer() {
        return maintainer;
    }

    public void add(SelectionFile file) {
        file.chunks().forEach(stored -> chunksOf(stored).put(stored.chunk().first(), stored));
    }

    public void remove(SelectionFile file) {
        file.chunks().forEach(stored -> chunksOf(stored).remove(stored.chunk().first(), stored));
    }

    private Map<Long, StoredChunk> chunksOf(StoredChunk stored) {
        return partition(stored.chunk().partitionId()).chunks;
    }

    private Partition partition(int id) {
        return partitions.computeIfAbsent(id, _ -> new Partition());
    }

    /** Returns the candidates in a range that spans a sequence. */
    public Candidates candidatesAt(
            int partitionId, long sequence, IndexQuery query, Tombstones tombstones)
            throws IOException {
        Partition partition = partition(partitionId);
        Map.Entry<Long, StoredChunk> before = partition.chunks.floorEntry(sequence);
        long indexedEnd = before == null ? 0 : before.getValue().chunk().end();
        if (before == null || indexedEnd <= sequence) {
            return new Candidates(
                    indexedEnd,
                    Objects.requireNonNullElse(
                            partition.chunks.higherKey(sequence), Long.MAX_VALUE));
        }
        StoredChunk stored = before.getValue();
        Chunk chunk = stored.chunk();
        TombstoneRanges ranges =
                query.needsTombstones() ? tombstones.from(chunk.first()) : TombstoneRanges.NONE;
        if (ranges != null) {
            StoredChunk next = partition.chunks.get(chunk.end());
            boolean endsWithPeak =
                    chunk.lastNanos() > (next == null ? Long.MIN_VALUE : next.chunk().firstNanos());
            try {
                return cached(partition, new Search(stored, query, ranges, endsWithPeak));
            } catch (IOException e) {
                if (SelectionFile.needsRebuild(e)) {
                    maintainer.onUnreadable(stored.file(), e);
                }
            }
        }
        return new Candidates(chunk.first(), chunk.end());
    }

    private static Candidates cached(Partition partition, Search search) throws IOException {
        for (SoftReference<?> cached : partition.results) {
            if (cached != null
                    && cached.get() instanceof Result result
                    && result.search.equals(search)) {
                return result.candidates;
            }
        }
        Result result = new Result(search, search.run());
        partition.results[Math.floorMod(partition.nextResult++, CACHED_RESULTS)] =
                new SoftReference<>(result);
        return result.candidates;
    }

    /** All inputs of the search of one chunk. */
    private record Search(
            StoredChunk stored,
            IndexQuery query,
            TombstoneRanges tombstones,
            boolean endsWithPeak) {
        Candidates run() throws IOException {
            Chunk chunk = stored.chunk();
            BitSet named = allIfEmpty(query.names());
            BitSet categorized = allIfEmpty(query.categories());
            BitSet found = new BitSet();
            stored.decode(
                    term ->
                            query.names().contains(term)
                                    || query.categories().contains(term)
                                    || query.additional().contains(term),
                    (offsets, term) -> {
                        if (term == Terms.GAPS) { // keep only the gaps that no tombstone explains
                            offsets.clear(0, chunk.offsetOf(tombstones.lastExpired() + 1));
                        }
                        if (query.additional().contains(term)) {
                            found.or(offsets);
                        } else {
                            (query.names().contains(term) ? named : categorized).or(offsets);
                        }
                    });
            if (query.names().contains(Terms.ERASED)) {
                tombstones.erased().addTo(named, chunk);
            }
            named.and(categorized);
            found.or(named);
            if (query.additional().contains(Terms.GAPS)) {
                found.or(possiblyExpired());
            }
            if (query.isOrdered() && endsWithPeak) {
                found.set(chunk.lastOffset(), chunk.count());
            }
            return new Candidates(chunk, found);
        }

        private BitSet possiblyExpired() throws IOException {
            BitSet trimmed = new BitSet();
            tombstones.trimmed().addTo(trimmed, stored.chunk());
            if (!trimmed.isEmpty() && !tombstones.categories().contains(Terms.NONE)) {
                BitSet listed = new BitSet();
                stored.decode(
                        term -> term == Terms.GAPS || tombstones.categories().contains(term),
                        (offsets, _) -> listed.or(offsets));
                trimmed.and(listed);
            }
            return trimmed;
        }

        private BitSet allIfEmpty(Set<Integer> terms) {
            BitSet offsets = new BitSet();
            offsets.set(0, terms.isEmpty() ? stored.chunk().count() : 0);
            return offsets;
        }
    }
}
