package io.sierra.storage.selection;

import io.sierra.storage.segment.SequenceSet.Range;
import io.sierra.storage.selection.SelectionIndexFile.StoredChunk;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A secondary index (the <i>selection index</i> of the file format) that lists the events of a
 * bucket by name and by stream category, so that a filtered read can skip the events that cannot
 * match. The index may cover any part of the log: an event outside the index, or in an unreadable
 * file, is a candidate for every query.
 *
 * <p>Any thread may search. One background thread adds, retires and removes the files.
 */
public final class SelectionIndex {
    private static final int CACHED_RESULTS = 8;

    /** A read outside the index asks again after this many sequences, because the index grows. */
    private static final int UNINDEXED_SEQUENCES = 1 << 14;

    /** Visiting this many events is faster than reading the tombstones of all later days. */
    private static final int FEW_SURVIVORS = 256;

    private static final IndexQuery EXPIRED =
            new IndexQuery(Set.of(IndexTerms.EXPIRED), Set.of(), Set.of());

    private final Map<Integer, Partition> partitions = new ConcurrentHashMap<>();
    private final Maintainer maintainer;

    /** Supplies retired files, and receives what reads find out. Called on any thread. */
    public interface Maintainer {
        /** Returns the table of the retired file that covers a sequence, or null. */
        @Nullable SparseChunkTable retiredTableOf(int partitionId, long sequence)
                throws IOException;

        void onUnreadableFile(String path);

        /** A read would gain from a current file of a segment, which may be in cold storage. */
        void onIndexFileNeeded(int segment);
    }

    /**
     * Supplies the ranges of the tombstones from a sequence on, or null if these are not known yet.
     */
    public interface Tombstones {
        @Nullable TombstoneRanges rangesFrom(long sequence) throws IOException;
    }

    private static final class Partition {
        final IndexChunkLocator chunks;

        /** A reader asks again for each page. Races are benign, because results are immutable. */
        final @Nullable SoftReference<?>[] results = new SoftReference<?>[CACHED_RESULTS];

        int nextResult;

        Partition(IndexChunkLocator chunks) {
            this.chunks = chunks;
        }
    }

    private record Result(Search search, CandidateSequences candidates) {}

    public SelectionIndex(Maintainer maintainer) {
        this.maintainer = maintainer;
    }

    public Maintainer maintainer() {
        return maintainer;
    }

    public void add(SelectionIndexFile file) {
        file.chunks().forEach(stored -> chunksOf(stored).add(stored));
    }

    public void remove(SelectionIndexFile file) {
        file.chunks().forEach(stored -> chunksOf(stored).remove(stored));
    }

    /**
     * Records a file in the outlines, before the file is retired or after it has been replaced.
     * Returns the number of events that the file lists as expired.
     */
    public long recordFileSummary(SelectionIndexFile file) throws IOException {
        long expired = 0;
        Map<Integer, StoredChunk> firstChunks = new HashMap<>();
        for (StoredChunk stored : file.chunks().reversed()) {
            expired += chunksOf(stored).summarize(stored);
            firstChunks.put(stored.chunk().partitionId(), stored);
        }
        firstChunks.values().forEach(first -> chunksOf(first).summarizeBefore(first.chunk()));
        return expired;
    }

    private IndexChunkLocator chunksOf(StoredChunk stored) {
        return partition(stored.chunk().partitionId()).chunks;
    }

    private Partition partition(int id) {
        return partitions.computeIfAbsent(
                id, _ -> new Partition(new IndexChunkLocator(id, maintainer)));
    }

    /**
     * Returns the events that compaction may not have removed, in a range that spans a sequence.
     */
    public CandidateSequences survivingEventsAt(int partitionId, long sequence) throws IOException {
        return candidatesAt(
                partitionId,
                sequence,
                /* isBackwards= */ false,
                IndexQuery.SURVIVORS,
                _ -> TombstoneRanges.NONE);
    }

    /** Returns the candidates in a range that spans a sequence, for a scan in either direction. */
    public CandidateSequences candidatesAt(
            int partitionId,
            long sequence,
            boolean isBackwards,
            IndexQuery query,
            Tombstones tombstones)
            throws IOException {
        Partition partition = partition(partitionId);
        Range gap = partition.chunks.outline().gapAt(sequence, query);
        if (gap != null && query.needsTombstones()) {
            // A forward scan must not pay for the tombstones before its start.
            Range ahead = isBackwards ? gap : new Range(sequence, gap.end());
            TombstoneRanges ranges = tombstones.rangesFrom(ahead.first());
            gap = ranges == null ? null : ranges.gapAt(sequence, query, ahead);
        }
        if (gap != null) {
            return CandidateSequences.none(gap.first(), gap.end());
        }
        StoredChunk stored = partition.chunks.chunkAt(sequence);
        if (stored == null) {
            Range near = new Range(sequence - UNINDEXED_SEQUENCES, sequence + UNINDEXED_SEQUENCES);
            Range unindexed = partition.chunks.uncoveredAt(sequence, near);
            return new CandidateSequences(unindexed.first(), unindexed.end());
        }
        SelectionIndexChunk chunk = stored.chunk();
        if (query.needsTombstones() && hasFewSurvivors(partition, chunk)) {
            return new CandidateSequences(chunk.first(), chunk.end());
        }
        TombstoneRanges ranges =
                query.needsTombstones()
                        ? tombstones.rangesFrom(chunk.first())
                        : TombstoneRanges.NONE;
        if (ranges != null) {
            boolean endsWithPeak = query.isOrderPreserved() && partition.chunks.endsWithPeak(chunk);
            try {
                return cached(partition, new Search(stored, query, ranges, endsWithPeak));
            } catch (IOException e) {
                if (SelectionIndexFile.needsRebuild(e)) {
                    maintainer.onUnreadableFile(stored.file().path());
                }
            }
        }
        return new CandidateSequences(chunk.first(), chunk.end());
    }

    /** Returns true if compaction has removed most events of a chunk, and left only a few. */
    private boolean hasFewSurvivors(Partition partition, SelectionIndexChunk chunk)
            throws IOException {
        EvictedIndexChunkSummary outline = partition.chunks.outline();
        if (!outline.includes(chunk.first()) || outline.gapAt(chunk.first(), EXPIRED) != null) {
            return false; // only retired chunks list expired events
        }
        long survivors = survivingEventsAt(chunk.partitionId(), chunk.first()).count();
        return survivors <= FEW_SURVIVORS && survivors < chunk.count() / 2;
    }

    private static CandidateSequences cached(Partition partition, Search search)
            throws IOException {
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
        CandidateSequences run() throws IOException {
            return query.equals(IndexQuery.SURVIVORS) ? survivors() : selected();
        }

        private CandidateSequences survivors() throws IOException {
            BitSet offsets = new BitSet();
            offsets.set(0, stored.chunk().count());
            stored.decode(
                    term -> term == IndexTerms.EXPIRED, (expired, _) -> offsets.andNot(expired));
            return CandidateSequences.exactly(stored.chunk(), offsets);
        }

        private CandidateSequences selected() throws IOException {
            SelectionIndexChunk chunk = stored.chunk();
            BitSet named = allIfEmpty(query.names());
            BitSet categorized = allIfEmpty(query.categories());
            BitSet found = new BitSet();
            stored.decode(
                    term ->
                            query.names().contains(term)
                                    || query.categories().contains(term)
                                    || query.additional().contains(term),
                    (offsets, term) -> {
                        if (term
                                == IndexTerms
                                        .GAPS) { // keep only the gaps that no tombstone explains
                            offsets.clear(0, chunk.offsetOf(tombstones.lastExpired() + 1));
                        }
                        if (query.additional().contains(term)) {
                            found.or(offsets);
                        } else {
                            (query.names().contains(term) ? named : categorized).or(offsets);
                        }
                    });
            if (query.names().contains(IndexTerms.ERASED)) {
                tombstones.erased().addTo(named, chunk);
            }
            named.and(categorized);
            found.or(named);
            if (query.additional().contains(IndexTerms.GAPS)) {
                found.or(possiblyExpired());
            }
            if (endsWithPeak) {
                found.set(chunk.lastOffset(), chunk.count());
            }
            return CandidateSequences.atLeast(chunk, found);
        }

        private BitSet possiblyExpired() throws IOException {
            BitSet trimmed = new BitSet();
            tombstones.trimmed().addTo(trimmed, stored.chunk());
            if (!trimmed.isEmpty() && !tombstones.categories().contains(IndexTerms.NONE)) {
                BitSet listed = new BitSet();
                stored.decode(
                        term -> term == IndexTerms.GAPS || tombstones.categories().contains(term),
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
