package io.sierra.storage.selection;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.segment.SequenceSet.Range;
import io.sierra.storage.selection.SelectionIndexFile.StoredChunk;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the chunk (section) of the {@link SelectionIndex} that covers a given sequence of one
 * partition. The newest {@link SelectionIndexChunk}s are on the heap. Older chunks are evicted
 * (<i>retired</i>): only their {@link EvictedIndexChunkSummary} stays on the heap, and a lookup
 * reads their entry from the file.
 *
 * <p>Any thread may search. One background thread adds, retires and removes the chunks.
 */
final class IndexChunkLocator {
    /** The most chunks that a search for the next transaction passes. */
    private static final int MAX_UNTIMED_CHUNKS = 16;

    private static final IndexQuery TIMED =
            new IndexQuery(Set.of(IndexTerms.TIMED), Set.of(), Set.of());

    private final int partitionId;
    private final SelectionIndex.Maintainer maintainer;

    /** By first sequence. */
    private final NavigableMap<Long, StoredChunk> chunks = new ConcurrentSkipListMap<>();

    @Published private volatile EvictedIndexChunkSummary outline = EvictedIndexChunkSummary.EMPTY;

    /** The last retired chunk that was found. A scan asks for each chunk several times. */
    @Published private volatile @Nullable Found lastFound;

    private record Found(SparseChunkTable table, StoredChunk stored) {}

    IndexChunkLocator(int partitionId, SelectionIndex.Maintainer maintainer) {
        this.partitionId = partitionId;
        this.maintainer = maintainer;
    }

    void add(StoredChunk stored) {
        chunks.put(stored.chunk().first(), stored);
    }

    void remove(StoredChunk stored) {
        chunks.remove(stored.chunk().first(), stored);
    }

    EvictedIndexChunkSummary outline() {
        return outline;
    }

    /** Returns the chunk that covers a sequence, or null if there is none or it is unreadable. */
    @Nullable StoredChunk chunkAt(long sequence) throws IOException {
        Map.Entry<Long, StoredChunk> before = chunks.floorEntry(sequence);
        if (before != null && sequence < before.getValue().chunk().end()) {
            return before.getValue();
        }
        SparseChunkTable table = maintainer.retiredTableOf(partitionId, sequence);
        return table == null ? null : retiredChunkAt(table, sequence);
    }

    private @Nullable StoredChunk retiredChunkAt(SparseChunkTable table, long sequence) {
        Found last = lastFound;
        if (last != null && last.table.equals(table) && last.stored.chunk().covers(sequence)) {
            return last.stored;
        }
        try {
            StoredChunk stored = table.chunkAt(partitionId, sequence);
            lastFound = stored == null ? null : new Found(table, stored);
            return stored;
        } catch (IOException e) {
            if (SelectionIndexFile.needsRebuild(e)) {
                maintainer.onUnreadableFile(table.path());
            }
            return null;
        }
    }

    /** Narrows a range around a sequence that has no chunk, until no chunk on the heap overlaps. */
    Range uncoveredAt(long sequence, Range within) {
        Map.Entry<Long, StoredChunk> before = chunks.floorEntry(sequence);
        Long after = chunks.higherKey(sequence);
        long indexedEnd = before == null ? 0 : Math.min(sequence, before.getValue().chunk().end());
        return new Range(
                Math.max(within.first(), indexedEnd),
                after == null ? within.end() : Math.min(within.end(), after));
    }

    /** Returns true unless the next transaction is known to be as late as the chunk's last. */
    boolean endsWithPeak(SelectionIndexChunk chunk) throws IOException {
        if (!chunk.hasTimes()) {
            return false;
        }
        StoredChunk next = timedChunkFrom(chunk.end(), /* isBackwards= */ false);
        return next == null || chunk.lastNanos() > next.chunk().firstNanos();
    }

    private @Nullable StoredChunk timedChunkFrom(long start, boolean isBackwards)
            throws IOException {
        long sequence = start;
        for (int i = 0; i < MAX_UNTIMED_CHUNKS && sequence >= 0; i++) {
            Range untimed = outline.gapAt(sequence, TIMED);
            if (untimed == null) {
                StoredChunk stored = chunkAt(sequence);
                if (stored == null || stored.chunk().hasTimes()) {
                    return stored;
                }
                untimed = new Range(stored.chunk().first(), stored.chunk().end());
            }
            sequence = isBackwards ? untimed.first() - 1 : untimed.end();
        }
        return null;
    }

    /**
     * Records a chunk's current terms in the outline, and returns the number of its expired events.
     */
    int summarize(StoredChunk stored) throws IOException {
        SelectionIndexChunk chunk = stored.chunk();
        Set<Integer> terms = new HashSet<>();
        BitSet expired = new BitSet();
        stored.decode(
                term -> terms.add(term) && term == IndexTerms.EXPIRED,
                (offsets, _) -> expired.or(offsets));
        if (expired.cardinality() < chunk.count()) {
            terms.add(IndexTerms.SURVIVORS);
        }
        if (chunk.hasTimes()) {
            terms.add(IndexTerms.TIMED);
        }
        if (endsWithPeak(chunk)) {
            terms.add(IndexTerms.PEAKS);
        }
        outline = outline.with(chunk, terms);
        return expired.cardinality();
    }

    /** Updates the retired chunk before a changed chunk, which may no longer end with a peak. */
    void summarizeBefore(SelectionIndexChunk changed) {
        long sequence = changed.first() - 1;
        try {
            StoredChunk before =
                    sequence >= 0 && outline.includes(sequence)
                            ? timedChunkFrom(sequence, /* isBackwards= */ true)
                            : null;
            if (before != null) {
                var _ = summarize(before);
            }
        } catch (IOException _) {
            // The error concerns another file. A read of that file reports the error.
        }
    }
}
