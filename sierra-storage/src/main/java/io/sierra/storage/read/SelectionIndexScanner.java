package io.sierra.storage.read;

import static io.sierra.storage.read.EventFieldCopier.streamIdBytesOf;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexPrefetchBatch;
import io.sierra.storage.io.PagePreloader;
import io.sierra.storage.selection.CandidateSequences;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.selection.SelectionIndex;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Scans a partition for a filtered read, and uses the {@link SelectionIndex} to skip the events
 * whose name or stream category cannot match.
 */
final class SelectionIndexScanner extends PartitionScanner {
    private static final int MAX_PREFETCHED = 64;

    /** A scan that searches more chunks of the index moves off the shared threads. */
    private static final int MAX_SHARED_SEARCHES = 256;

    /** The most state records that the search for an earlier transaction passes. */
    private static final int MAX_STATE_RECORDS = 64;

    /** The most steps of that search. The scan skips nothing if the search fails. */
    private static final int MAX_STEPS_BACK = 256;

    /** The parts of a bucket that its indexed scans share. */
    record Context(
            SelectionIndex selections,
            TombstoneRangeCache tombstones,
            ArchivedFrameAvailability archived,
            Consumer<IndexPrefetchBatch> prefetcher) {}

    private final Context context;
    private final IndexQuery query;

    /** Null if the policy has no query, because a remote reader then expects only events. */
    private final ScanSkipPolicy.@Nullable Listener listener;

    /** The last sequence of the range, in scan direction. */
    private final long last;

    private final int step;
    private final int prefetchCount;
    private CandidateSequences candidates = new CandidateSequences(0, 0);

    /** The last sequence of the current run of candidates. */
    private long lastOfRun;

    private long lastPrefetched;
    private int searches;

    /** The last lookup of {@link #startOfTransaction}, which the scan usually needs next. */
    private long locatedSequence = END;

    private long locatedFrame;

    /** Creates a scanner with the range and the cursor of a scanner that has not started. */
    SelectionIndexScanner(
            PartitionScanner plain,
            Context context,
            IndexQuery query,
            long count,
            ScanSkipPolicy skips) {
        super(plain, plain.range, count);
        this.context = context;
        this.query = query;
        this.listener = skips.query().matchesAll() ? null : skips.listener();
        this.step = isBackwards() ? -1 : 1;
        this.last = isBackwards() ? range.first() : range.last();
        this.prefetchCount = Math.clamp(count, 1, MAX_PREFETCHED);
        this.lastOfRun = number() - step;
        this.lastPrefetched = lastOfRun;
    }

    private boolean isBeyond(long sequence, long bound) {
        return isBackwards() ? sequence < bound : sequence > bound;
    }

    @Override
    long skipUnselected(long wanted) throws IOException {
        long next = skipToCandidate(wanted);
        return next == wanted ? super.skipUnselected(wanted) : next;
    }

    private long skipToCandidate(long wanted) throws IOException {
        if (!isBeyond(wanted, lastOfRun)) {
            return wanted;
        }
        long next = nextCandidate(wanted);
        if (isBeyond(next, last)) {
            next = query.isOrderPreserved() ? last : last + step;
            lastOfRun = last;
        } else {
            lastOfRun = candidates.lastConsecutiveCandidate(next, isBackwards());
            prefetchFrom(next);
        }
        if (next != wanted && query.isOrderPreserved()) {
            next = startOfTransaction(wanted, next);
        }
        if (next != wanted && listener != null && !listener.onSkipped(wanted, next)) {
            stop();
        }
        return next;
    }

    private long nextCandidate(long from) throws IOException {
        long next = candidates.nextCandidate(from, isBackwards());
        while (!candidates.isInRange(next) && !isBeyond(next, last)) {
            if (++searches > MAX_SHARED_SEARCHES) {
                ReaderPoolGuard.requireDedicatedThread();
            }
            candidates =
                    context.selections.candidatesAt(
                            partitionId,
                            next,
                            isBackwards(),
                            query,
                            sequence -> context.tombstones.from(partitionId, sequence));
            next = candidates.nextCandidate(next, isBackwards());
        }
        return next;
    }

    /**
     * Returns where the candidate's transaction starts, but at least {@code first}. If the
     * candidate has expired, the last transaction before the candidate has the latest of the
     * skipped times.
     */
    private long startOfTransaction(long first, long candidate) throws IOException {
        PartitionScanner back =
                new PartitionScanner(
                        this, new ScanRange(first, candidate, /* isBackwards= */ true), 1) {
                    @Override
                    void setReadAhead(boolean isSequential) {
                        SelectionIndexScanner.this.setReadAhead(!candidates.isSparse());
                    }

                    @Override
                    void locate(long sequence, long[] found, int count) throws IOException {
                        super.locate(sequence, found, count);
                        locatedSequence = sequence;
                        locatedFrame = found[0];
                    }
                };
        int stateRecords = 0;
        for (int steps = 0; back.isInRange() && steps < MAX_STEPS_BACK; steps++) {
            if (back.moveToCurrent()) {
                if (steps == 0 || !isState() || ++stateRecords > MAX_STATE_RECORDS) {
                    return Math.max(first, cursor.frame().firstSequence());
                }
                back.advance();
            }
        }
        return first;
    }

    private boolean isState() {
        return SystemStreamKind.isState(streamIdBytesOf(cursor), cursor.streamIdLengthBytes());
    }

    /** Reads the frames of the next candidates from the disk concurrently. */
    private void prefetchFrom(long candidate) {
        if (!candidates.isSparse()
                || !isBeyond(candidate, lastPrefetched)
                || !PagePreloader.hasRecentMisses()) {
            return;
        }
        IndexPrefetchBatch wanted = new IndexPrefetchBatch(prefetchCount);
        for (long next = candidate;
                candidates.isInRange(next)
                        && !isBeyond(next, last)
                        && wanted.count() < prefetchCount;
                next = candidates.nextCandidate(next + step, isBackwards())) {
            wanted.addPartitionLookup(partitionId, next);
            lastPrefetched = next;
        }
        context.prefetcher.accept(wanted);
    }

    @Override
    long distanceToLast() {
        return Math.min(super.distanceToLast(), Math.abs(lastOfRun - number()));
    }

    @Override
    void locate(long first, long[] found, int count) throws IOException {
        if (count == 1 && first == locatedSequence) {
            found[0] = locatedFrame;
        } else {
            super.locate(first, found, count);
        }
        locatedSequence = END;
        int segment = FrameLocation.segmentNumber(found[0]);
        if (found[0] != FrameLocation.NONE
                && context.archived.isArchived(segment)
                && !query.equals(IndexQuery.SERVER_TIMES)) {
            context.selections.maintainer().onIndexFileNeeded(segment);
        }
    }

    @Override
    boolean isSequential(long[] batch, int count) {
        return (candidates.isSparse() || hasSparseSurvivors())
                ? count >= SEQUENTIAL_RUN
                : prefetchCount > 1;
    }
}
