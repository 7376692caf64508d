package io.sierra.server.groups.internal.delivery;

import io.sierra.server.groups.internal.StreamProgress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A member's progress in one partition. Guarded by the lock of the {@link InFlightTracker}. */
final class PartitionProgress {
    final int id;

    /** The next sequence to read. */
    long next;

    /** All sequences below this value are acknowledged, except those of failed streams. */
    long acknowledged;

    int inFlight;

    /** The stored state, plus the {@link #unstored} progress. */
    RedeliveryFilter redelivery = RedeliveryFilter.PLAIN;

    /** The progress of failed streams that the group has not stored yet, by stream id. */
    final Map<String, StreamProgress> unstored = new LinkedHashMap<>();

    /**
     * The first cursor that was sent after the partition's reader last restarted. Acknowledging an
     * earlier cursor does not advance the partition.
     */
    long firstCursor;

    PartitionProgress(int id) {
        this.id = id;
    }

    boolean hasSuspects() {
        return acknowledged < redelivery.suspectsEnd();
    }

    /**
     * Moves a failed stream's cursor. If the cursor reaches the position of the partition's reader,
     * no withheld event remains. The stream then <i>rejoins</i>: the partition's reader delivers
     * its further events.
     */
    void advance(StreamProgress progress) {
        apply(progress.next() >= next ? progress.rejoining() : progress);
    }

    /** Adopts a newer stored state, and keeps the progress that this state lacks. */
    void rebase(RedeliveryFilter stored) {
        List<StreamProgress> own = List.copyOf(unstored.values());
        unstored.clear();
        redelivery = stored;
        own.forEach(this::apply);
    }

    private void apply(StreamProgress progress) {
        RedeliveryFilter advanced = redelivery.advanced(progress);
        if (!advanced.repeats(redelivery)) {
            redelivery = advanced;
            boolean hasRejoined = advanced.failed().find(progress.stream()) == null;
            unstored.put(
                    progress.stream(), hasRejoined ? progress : progress.endingAt(progress.next()));
        }
    }
}
