package io.sierra.storage.selection;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import org.agrona.collections.Int2ObjectHashMap;

/**
 * Builds one {@link SelectionIndexChunk}: the lists of events by name and stream category (posting
 * lists) for consecutive events of one partition. The input is either events, or shorter chunks to
 * join.
 */
final class IndexChunkBuilder {
    /** The most names, and the most categories, that get their own posting lists. */
    private static final int MAX_TERMS = 256;

    private final int partitionId;
    private final long first;
    private final Int2ObjectHashMap<BitSet> postings = new Int2ObjectHashMap<>();

    /** The number of terms of each kind, by {@link IndexTerms#overflowOf}. */
    private final int[] termCounts = new int[IndexTerms.OTHER_CATEGORIES + 1];

    private int count;
    private long firstNanos = Long.MIN_VALUE;
    private long lastNanos = Long.MIN_VALUE;
    private int lastOffset;

    IndexChunkBuilder(int partitionId, long first) {
        this.partitionId = partitionId;
        this.first = first;
    }

    /** Returns true if these sequences follow this chunk directly, and fit into this chunk. */
    boolean accepts(long firstSequence, long sequences) {
        return firstSequence == first + count && count + sequences <= SelectionIndexChunk.MAX_COUNT;
    }

    /** Adds sequences without terms, and returns the offset of the first. */
    int extend(int sequences) {
        count += sequences;
        return count - sequences;
    }

    /** Lists the last transaction, which starts at an offset, under a term. */
    void add(int term, int offset) {
        BitSet offsets = offsetsOf(term);
        if (!offsets.get(offset)) {
            offsets.set(offset, count);
        }
    }

    /** Lists one event as expired. */
    void addExpired(long sequence) {
        offsetsOf(IndexTerms.EXPIRED).set((int) (sequence - first));
    }

    private BitSet offsetsOf(int term) {
        BitSet known = postings.get(term);
        if (known != null) {
            return known;
        }
        int overflow = IndexTerms.overflowOf(term);
        return postings.computeIfAbsent(
                termCounts[overflow]++ < MAX_TERMS ? term : overflow, _ -> new BitSet());
    }

    /** Records the range of times in the transaction that starts at an offset. */
    void addTimes(int offset, long earliestNanos, long latestNanos) {
        if (lastNanos == Long.MIN_VALUE) {
            firstNanos = earliestNanos;
        } else if (lastNanos > earliestNanos) {
            offsetsOf(IndexTerms.PEAKS).set(lastOffset, offset);
        }
        lastNanos = latestNanos;
        lastOffset = offset;
    }

    void append(EncodedIndexChunk encoded) throws IOException {
        SelectionIndexChunk chunk = encoded.chunk();
        int start = extend(chunk.count());
        PostingListCodec.decode(
                chunk,
                (offset, length) -> ByteBuffer.wrap(encoded.postings(), offset, length),
                _ -> true,
                (offsets, term) -> {
                    BitSet joined = offsetsOf(term);
                    for (int from = offsets.nextSetBit(0); from >= 0; ) {
                        int end = offsets.nextClearBit(from);
                        joined.set(start + from, start + end);
                        from = offsets.nextSetBit(end);
                    }
                });
        if (chunk.hasTimes()) {
            addTimes(start, chunk.firstNanos(), chunk.lastNanos());
            lastOffset += chunk.lastOffset();
        }
    }

    /**
     * Drops the lists of a kind of term if each query for that kind would scan the chunk anyway.
     */
    private void dropUselessLists(int overflow) {
        BitSet others = postings.get(overflow);
        if (others != null && others.cardinality() * CandidateSequences.SCAN_RATIO > count) {
            for (int term : List.copyOf(postings.keySet())) {
                if (term != overflow && IndexTerms.overflowOf(term) == overflow) {
                    postings.remove(term);
                }
            }
            others.set(0, count);
        }
    }

    EncodedIndexChunk build() {
        dropUselessLists(IndexTerms.OTHER_NAMES);
        dropUselessLists(IndexTerms.OTHER_CATEGORIES);
        byte[] encoded = PostingListCodec.encode(postings);
        int checksum = PostingListCodec.directoryChecksumOf(encoded, postings.size());
        return new EncodedIndexChunk(
                new SelectionIndexChunk(
                        partitionId,
                        first,
                        count,
                        firstNanos,
                        lastNanos,
                        lastOffset,
                        postings.size(),
                        encoded.length,
                        checksum),
                encoded);
    }
}
