package io.sierra.client.internal.projection;

import io.sierra.client.Appended;
import io.sierra.client.internal.history.Checkpoint;
import org.jspecify.annotations.Nullable;

/** Determines, for one call of {@code awaitPast}, whether any instance has handled an append. */
final class EventWait {
    enum Result {
        WAITING,
        HANDLED,
        PARKED
    }

    private final ProcessorWorker<?> worker;
    private final Appended appended;
    private Checkpoint checkpoint = Checkpoint.START;

    /**
     * The sequence of a selected event that the stored checkpoint has yet to pass; -1 if unknown.
     */
    private long selected = -1;

    EventWait(ProcessorWorker<?> worker, Appended appended) {
        this.worker = worker;
        this.appended = appended;
    }

    /**
     * Checks the progress once.
     *
     * @param queue null if another instance handles the partition
     */
    Result check(@Nullable PartitionQueue queue, SelectionRegistry selections) {
        int partition = appended.partition();
        long end = appended.lastSequence() + 1;
        try {
            checkpoint = queue == null ? worker.checkpoint(partition) : queue.handledCheckpoint();
            long position = checkpoint.position();
            if (queue == null && position > selected) {
                selected = worker.firstSelected(partition, position, end, selections);
                position = selected;
            }
            if (position < end) {
                return Result.WAITING;
            }
            selected = -1;
            if (queue != null && !queue.parked.contains(appended.stream())) {
                return Result.HANDLED;
            }
            return worker.firstParked(partition, appended.stream())
                    .filter(first -> first.sequence() < end)
                    .map(first -> first.reason() == null ? Result.WAITING : Result.PARKED)
                    .orElse(Result.HANDLED);
        } catch (Exception e) {
            return Result.WAITING; // the database or the store is unavailable
        }
    }

    /** Returns the checkpoint on which the latest result is based. */
    Checkpoint checkpoint() {
        return checkpoint;
    }
}
