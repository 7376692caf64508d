package io.sierra.consumers.groups.delivery;

import io.sierra.consumers.groups.state.StreamRetryProgress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How far a consumer group member has read and acknowledged one partition. Guarded by the lock of
 * the {@link InFlightTracker}.
 */
final class PartitionProgress {
    final int id;

    /** The next sequence to read. */
    long next;

    /** All sequences below this value are acknowledged, except those of failed streams. */
    long acknowledged;

    int inFlight;

    /** The stored state, plus the {@link #unstored} progress. */
    NormalDeliveryFilter redelivery = NormalDeliveryFilter.PLAIN;

    /** The progress of failed streams that the group has not stored yet, by stream id. */
    final Map<String, StreamRetryProgress> unstored = new LinkedHashMap<>();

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
    void advance(StreamRetryProgress progress) {
        apply(progress.next() >= next ? progress.withRejoin() : progress);
    }

    /** Adopts a newer stored state, and keeps the progress that this state lacks. */
    void rebase(NormalDeliveryFilter stored) {
        List<StreamRetryProgress> own = List.copyOf(unstored.values());
        unstored.clear();
        redelivery = stored;
        own.forEach(this::apply);
    }

    private void apply(StreamRetryProgress progress) {
        NormalDeliveryFilter advanced = redelivery.advanced(progress);
        if (!advanced.repeats(redelivery)) {
            redelivery = advanced;
            boolean hasRejoined = advanced.failed().find(progress.stream()) == null;
            unstored.put(
                    progress.stream(),
                    hasRejoined ? progress : progress.withFinalPosition(progress.next()));
        }
    }
}
