package io.sierra.storage.read;

import io.sierra.storage.selection.internal.Candidates;
import io.sierra.storage.selection.internal.SelectionIndex;
import java.io.IOException;

/**
 * Leads one scan of a partition past the events that compaction has removed, without reading their
 * frames. Lost ranges, and events that the index does not cover, count as survivors.
 */
final class SurvivorCursor {
    private final SelectionIndex selections;
    private final int partitionId;
    private final boolean isBackwards;
    private Candidates survivors = new Candidates(0, 0);

    SurvivorCursor(SelectionIndex selections, int partitionId, boolean isBackwards) {
        this.selections = selections;
        this.partitionId = partitionId;
        this.isBackwards = isBackwards;
    }

    /**
     * Returns the given sequence if its event may exist, and otherwise a later sequence at which to
     * ask again. Searches the index at most once.
     */
    long next(long sequence) throws IOException {
        if (!survivors.spans(sequence)) {
            survivors = selections.survivorsAt(partitionId, sequence);
        }
        return survivors.nextCandidate(sequence, isBackwards);
    }

    /** Reports a segment in which a supposed survivor had been removed. */
    void onMissed(int segment) {
        selections.maintainer().onNeeded(segment);
    }

    /** Returns true if the current survivors are best read one by one. */
    boolean isSparse() {
        return survivors.isSparse();
    }

    /** Returns how many further survivors directly follow the result of {@link #next}. */
    long runAfter(long survivor) {
        return Math.abs(survivors.lastOfRun(survivor, isBackwards) - survivor);
    }
}
