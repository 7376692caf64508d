package io.sierra.client.internal.projection;

import io.sierra.client.Appended;
import io.sierra.client.ParkedEvents;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.resp.StoredEvent;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a processor has handled a given append, on this or another application instance.
 * One object serves one call of {@code awaitPast}, which lets a caller read its own write from a
 * read model.
 */
final class ReadYourWritesCheck {
    enum Result {
        WAITING,
        HANDLED,
        PARKED
    }

    private final ProcessorWorker<?> worker;
    private final CheckpointReadExecutor reader;
    private final Supplier<TrimmedEventReader> trimmed;
    private final Appended appended;
    private final long timeoutNanos;
    private final long startNanos = System.nanoTime();
    private AnchoredCheckpoint checkpoint = AnchoredCheckpoint.START;

    /**
     * The sequence of a selected event that the stored checkpoint has yet to pass; -1 if unknown.
     */
    private long selected = -1;

    ReadYourWritesCheck(
            ProcessorWorker<?> worker,
            CheckpointReadExecutor reader,
            Supplier<TrimmedEventReader> trimmed,
            Appended appended,
            long timeoutNanos) {
        this.worker = worker;
        this.reader = reader;
        this.trimmed = trimmed;
        this.appended = appended;
        this.timeoutNanos = timeoutNanos;
    }

    /** Returns the time until the timeout, which is negative afterwards. */
    long leftNanos() {
        return timeoutNanos - (System.nanoTime() - startNanos);
    }

    private <T> T read(Callable<T> read) throws Exception {
        return reader.read(read, leftNanos());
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
            checkpoint =
                    queue == null
                            ? read(() -> worker.checkpoint(partition))
                            : queue.handledCheckpoint();
            long position = checkpoint.position();
            if (queue == null && position > selected) {
                selected = firstSelected(position, end, selections);
                position = selected;
            }
            if (position < end) {
                return Result.WAITING;
            }
            selected = -1;
            Result result = Result.HANDLED;
            for (String stream : possiblyParkedStreams(queue)) {
                ParkedEvents.Entry first =
                        read(() -> worker.firstParked(partition, stream)).orElse(null);
                if (first != null && first.sequence() < end) {
                    if (first.reason() != null) {
                        return Result.PARKED;
                    }
                    result = Result.WAITING; // marked for retry
                }
            }
            return result;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Result.WAITING;
        } catch (Exception e) {
            return Result.WAITING; // the database or the store is unavailable
        }
    }

    /** A stored checkpoint may stay before events that the processor does not select. */
    private long firstSelected(long start, long end, SelectionRegistry selections)
            throws InterruptedException {
        int partition = appended.partition();
        long first = selections.firstSelected(worker.lookup, partition, start, end);
        boolean isAppendTrimmed =
                start < end
                        && first == end
                        && worker.lookup.at(ScanTarget.ofPartition(partition), end - 1) == null;
        if (!isAppendTrimmed) {
            return first;
        }
        return trimmed.get()
                .firstSelected(Map.of(partition, start), Map.of(partition, end), selections)
                .map(StoredEvent::sequence)
                .orElse(end);
    }

    /** An append names only its last stream, so a transaction's other streams are found by id. */
    private Set<String> possiblyParkedStreams(@Nullable PartitionQueue queue) throws Exception {
        // A closed queue adopts another instance's checkpoint without reading the parked streams.
        Set<String> known = queue == null || queue.isClosed() ? null : queue.parked;
        Set<String> streams = new HashSet<>();
        if (known == null || known.contains(appended.stream())) {
            streams.add(appended.stream());
        }
        if (appended.ids().size() > 1 && (known == null || !known.isEmpty())) {
            Set<UUID> ids = Set.copyOf(appended.ids());
            read(worker::parked).stream()
                    .filter(entry -> ids.contains(entry.id()))
                    .forEach(entry -> streams.add(entry.stream()));
        }
        return streams;
    }

    /** Returns the checkpoint on which the latest result is based. */
    AnchoredCheckpoint checkpoint() {
        return checkpoint;
    }
}
