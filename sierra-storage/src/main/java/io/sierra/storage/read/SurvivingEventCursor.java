package io.sierra.storage.read;

import io.sierra.storage.selection.CandidateSequences;
import io.sierra.storage.selection.SelectionIndex;
import java.io.IOException;

/**
 * Lets a partition scan jump over the expired events that compaction has removed, without reading
 * the segment files. It finds the remaining events (<i>survivors</i>) in the {@code
 * SelectionIndex}, which lists events by name and stream category. Ranges lost to corruption, and
 * events that the index does not cover, also count as survivors and are not skipped.
 */
final class SurvivingEventCursor {
    private final SelectionIndex selections;
    private final int partitionId;
    private final boolean isBackwards;
    private CandidateSequences survivors = new CandidateSequences(0, 0);

    SurvivingEventCursor(SelectionIndex selections, int partitionId, boolean isBackwards) {
        this.selections = selections;
        this.partitionId = partitionId;
        this.isBackwards = isBackwards;
    }

    /**
     * Returns the given sequence if its event may exist, and otherwise a later sequence at which to
     * ask again. Searches the index at most once.
     */
    long next(long sequence) throws IOException {
        if (!survivors.isInRange(sequence)) {
            survivors = selections.survivingEventsAt(partitionId, sequence);
        }
        return survivors.nextCandidate(sequence, isBackwards);
    }

    /** Reports a segment in which a supposed survivor had been removed. */
    void onMissed(int segment) {
        selections.maintainer().onIndexFileNeeded(segment);
    }

    /** Returns true if the current survivors are best read one by one. */
    boolean isSparse() {
        return survivors.isSparse();
    }

    /** Returns how many further survivors directly follow the result of {@link #next}. */
    long runAfter(long survivor) {
        return Math.abs(survivors.lastConsecutiveCandidate(survivor, isBackwards) - survivor);
    }
}
