package io.sierra.client.internal.projection;

import io.sierra.client.Deletion;
import io.sierra.client.ParkedEvents;
import io.sierra.client.ProjectionException;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.Transactions;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.projection.SqlCheckpointStore.Move;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.resp.StoredEvent;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies events to a database in batches. Each transaction ends with a conditional update of its
 * checkpoints, and rolls back if another instance has moved one of them. A batch has the events of
 * one partition, or of all partitions if they are handled in time order.
 *
 * <p>A handler may read the rows it updates, so by default only one transaction runs at a time
 * across all instances.
 */
public final class SqlBatchWorker<E> extends ProcessorWorker<E> {
    /** The maximum number of events per handler call. */
    private static final int MAX_BATCH_EVENTS = 500;

    private static final int MAX_TRANSACTION_EVENTS = 4 * MAX_BATCH_EVENTS;

    /** A transaction adds batches for this long, because commits often cost more than batches. */
    private static final long TRANSACTION_NANOS = 50_000_000;

    /** The executor key of the task that handles all partitions in time order. */
    private static final int ALL_PARTITIONS = -1;

    /** How transactions are scheduled. */
    public enum Mode {
        /** One transaction at a time, each for one partition. */
        SERIAL,
        /** Concurrent transactions for different partitions. */
        PARALLEL,
        /** One transaction at a time, in time order. Requires an executor with one thread. */
        TIME_ORDER
    }

    private final SqlCheckpointStore store;
    private final ReadModel<E> model;
    private final boolean isParallel;
    private final int isolation;

    /** The order of the events across partitions; null unless they are handled in time order. */
    private final @Nullable ArrivalOrderQueue arrivals;

    /** The timeout of handler transactions, by executor key. */
    private final Map<Integer, AdaptiveTimeout> limits = new ConcurrentHashMap<>();

    public SqlBatchWorker(
            SqlCheckpointStore store,
            KeyedExecutor executor,
            EventDecoder<E> decoder,
            ProcessorSelection selection,
            EventLookup lookup,
            RetryPolicy retries,
            ReadModel<E> model,
            Mode mode,
            int isolation) {
        super(store, executor, decoder, selection, lookup, retries);
        this.store = store;
        this.model = model;
        this.isParallel = mode == Mode.PARALLEL;
        this.arrivals = mode == Mode.TIME_ORDER ? new ArrivalOrderQueue() : null;
        this.isolation = isolation;
    }

    @Override
    void onEvent(PartitionQueue queue, StoredEvent event) {
        if (arrivals != null) {
            if (arrivals.add(queue, event)) {
                executor.add(ALL_PARTITIONS, new BatchTask(ALL_PARTITIONS, arrivals::begin, queue));
            }
        } else if (queue.schedule()) {
            Map<Integer, PartitionQueue> queues = Map.of(queue.partition, queue);
            executor.add(
                    queue.partition,
                    new BatchTask(
                            queue.partition,
                            limit -> new EventBatch(queue.begin(limit), queues),
                            queue));
        }
    }

    @Override
    public boolean isInTimeOrder() {
        return arrivals != null;
    }

    @Override
    boolean isTransactional() {
        return true;
    }

    @Override
    DeletionPolicy deletions() {
        return model.deletions();
    }

    @Override
    void prepare() throws Exception {
        store.transact(
                Transactions.DEFAULT_ISOLATION,
                store.newLimit(),
                changes -> {
                    model.tables().prepare(changes);
                    return true;
                });
        if (deletions() == DeletionPolicy.HANDLE) {
            requireReadableTombstones();
        }
    }

    /** A subscription silently omits the streams that its user cannot read. */
    private void requireReadableTombstones() {
        try {
            lookup.scanTombstones(/* partition= */ 0, Long.MAX_VALUE, tombstone -> {});
        } catch (RefusedException e) {
            throw new ProjectionException(
                    "%s cannot receive deletions (%s). Let the user read the stream $erased"
                            .formatted(executor.name, e.getMessage()));
        }
    }

    @Override
    Object executorKeyOf(int partition, String stream) {
        return partition;
    }

    /** Handles batches until there are no more events. */
    private final class BatchTask implements KeyedExecutor.Task {
        /** The number of batches that run exclusively after a deadlock. */
        private static final int EXCLUSIVE_BATCHES = 20;

        private final int key;
        private final IntFunction<EventBatch> batches;
        private final FailureTracker failures = new FailureTracker();
        private int size = MAX_TRANSACTION_EVENTS;
        private int exclusiveBatches;

        /** The queue of the latest batch's first event. */
        private PartitionQueue queue;

        /** True if the handler was called in the current transaction. */
        private boolean wasCalled;

        private BatchTask(int key, IntFunction<EventBatch> batches, PartitionQueue queue) {
            this.key = key;
            this.batches = batches;
            this.queue = queue;
        }

        @Override
        public long run() {
            EventBatch batch = batches.apply(size);
            if (batch.events().isEmpty()) {
                failures.end(queue);
                return KeyedExecutor.DONE;
            }
            queue = batch.queueOf(batch.events().get(0));
            failures.begin();
            try {
                handle(batch);
                size = Math.min(MAX_TRANSACTION_EVENTS, 2 * size);
                exclusiveBatches = Math.max(0, exclusiveBatches - 1);
                failures.end(queue);
                return 0;
            } catch (ConcurrentUpdateException e) {
                return 0;
            } catch (Throwable e) { // includes errors such as NoClassDefFoundError
                size = Math.max(1, batch.events().size() / 2); // bisect to find the failing event
                exclusiveBatches = SqlDatabase.isConflict(e) ? EXCLUSIVE_BATCHES : exclusiveBatches;
                return onFailure(batch, e);
            } finally {
                batch.queues().values().forEach(PartitionQueue::end);
            }
        }

        private void handle(EventBatch batch) throws Exception {
            List<StoredEvent> events = batch.events();
            boolean hasParked =
                    events.stream()
                            .anyMatch(event ->
                                    !parkedStreamsOf(batch.queueOf(event), event).isEmpty());
            wasCalled = false;
            boolean isCommitted =
                    commit(
                            key,
                            batch.queues().values(),
                            !isParallel || exclusiveBatches > 0,
                            hasParked,
                            changes -> {
                                long start = System.nanoTime();
                                // After an implicit commit, another call would run without a
                                // checkpoint.
                                boolean takesMore = changes.dialect().hasNoImplicitTransactionEnd();
                                int done = 0;
                                do {
                                    int end = endOfCall(events, done);
                                    handle(changes, batch, events.subList(done, end));
                                    done = end;
                                } while (done < events.size()
                                        && System.nanoTime() - start < TRANSACTION_NANOS
                                        && takesMore);
                                return checkpointsAfter(events.subList(0, done));
                            });
            if (isCommitted && wasCalled) {
                onSuccess();
            }
        }

        private void handle(
                SqlCheckpointStore.SqlOperations changes, EventBatch batch, List<StoredEvent> part)
                throws Exception {
            List<StoredEvent> events = new ArrayList<>(part.size());
            for (StoredEvent event : part) {
                if (!parkIfStreamIsParked(batch.queueOf(event), event, changes)) {
                    events.add(event);
                }
            }
            if (!events.isEmpty()) {
                call(changes, events);
                wasCalled = true;
            }
        }

        /** Returns the delay in milliseconds before the next attempt. */
        private long onFailure(EventBatch batch, Throwable reason) {
            StoredEvent first = batch.events().get(0);
            try {
                if (position(queue.partition) != queue.stored()) { // another instance moved it
                    reopen(queue);
                    return 0;
                }
            } catch (Exception unavailable) {
                return failures.onTransient(queue, first, unavailable);
            }
            if (isTransient(reason)) {
                return failures.onTransient(queue, first, reason);
            }
            return batch.events().size() > 1 ? 0 : failures.onFailure(queue, first, reason);
        }
    }

    /**
     * Returns the end of the events that one call handles: one deletion, or a run of other events.
     */
    private int endOfCall(List<StoredEvent> events, int start) {
        if (isDeletion(events.get(start))) {
            return start + 1;
        }
        int limit = Math.min(start + MAX_BATCH_EVENTS, events.size());
        int end = start + 1;
        while (end < limit && !isDeletion(events.get(end))) {
            end++;
        }
        return end;
    }

    private boolean isDeletion(StoredEvent event) {
        return deletions().handles(event, selection);
    }

    private void call(SqlCheckpointStore.SqlOperations changes, List<StoredEvent> events)
            throws Exception {
        if (isDeletion(events.get(0))) {
            Deletion deletion = DeletionPolicy.deletionOf(events.get(0));
            changes.call(() ->
                    Objects.requireNonNull(model.onDeletion())
                            .handle(changes.connection(), deletion));
            return;
        }
        List<Recorded<E>> decoded = new ArrayList<>(events.size());
        events.forEach(event -> decoded.add(read(event)));
        changes.call(() -> model.handler().handle(changes.connection(), decoded));
    }

    private static Map<Integer, AnchoredCheckpoint> checkpointsAfter(List<StoredEvent> events) {
        Map<Integer, AnchoredCheckpoint> checkpoints = new HashMap<>();
        for (int i = events.size() - 1; i >= 0; i--) {
            StoredEvent event = events.get(i);
            checkpoints.computeIfAbsent(
                    event.partition(), partition -> AnchoredCheckpoint.after(event));
        }
        return checkpoints;
    }

    /**
     * Commits a transaction together with its checkpoints.
     *
     * @param key the executor key, which has its own timeout
     * @param isExclusive whether to exclude all other transactions of the processor
     * @param isLocked whether to lock the checkpoint first, to prevent concurrent parking and
     *     retries
     * @param transaction returns the new checkpoints by partition
     * @return false if another instance moved a checkpoint first
     */
    private boolean commit(
            int key,
            Collection<PartitionQueue> queues,
            boolean isExclusive,
            boolean isLocked,
            SqlCheckpointStore.SqlTransaction<Map<Integer, AnchoredCheckpoint>> transaction)
            throws Exception {
        try {
            Map<Integer, AnchoredCheckpoint> ends =
                    store.transact(
                            isolation,
                            limits.computeIfAbsent(key, unused -> store.newLimit()),
                            changes -> {
                                if (isExclusive) { // locks the one row that all instances share
                                    var unused = changes.lockSelections();
                                }
                                requireUnmoved(queues, isLocked, changes);
                                requireIntactTables(queues, changes);
                                Map<Integer, AnchoredCheckpoint> moved =
                                        moveAfter(transaction, queues, changes);
                                model.tables()
                                        .recordFilled(
                                                changes,
                                                /* isParallel= */ isParallel || !isExclusive);
                                return moved;
                            });
            queues.forEach(queue ->
                    queue.moveTo(ends.getOrDefault(queue.partition, queue.storedCheckpoint())));
            return true;
        } catch (CheckpointMovedException e) {
            for (PartitionQueue queue : queues) {
                reopen(queue);
            }
            return false;
        }
    }

    private void requireIntactTables(
            Collection<PartitionQueue> queues, SqlCheckpointStore.SqlOperations changes)
            throws Exception {
        if (!model.tables().areIntact(changes)) {
            queues.forEach(PartitionQueue::close); // the next tick reopens them, or fails
            throw new ConcurrentUpdateException();
        }
    }

    private static void requireUnmoved(
            Collection<PartitionQueue> queues,
            boolean isLocked,
            SqlCheckpointStore.SqlOperations changes)
            throws Exception {
        Map<Integer, Long> positions = isLocked || queues.size() == 1 ? null : changes.positions();
        for (PartitionQueue queue : queues) {
            long from = queue.stored();
            boolean isUnmoved;
            if (positions != null) {
                isUnmoved = positions.getOrDefault(queue.partition, -1L) == from;
            } else if (isLocked) {
                isUnmoved = changes.move(queue.partition, from, from);
            } else {
                isUnmoved = changes.position(queue.partition) == from;
            }
            if (!isUnmoved) {
                throw new CheckpointMovedException();
            }
        }
    }

    private static Map<Integer, AnchoredCheckpoint> moveAfter(
            SqlCheckpointStore.SqlTransaction<Map<Integer, AnchoredCheckpoint>> transaction,
            Collection<PartitionQueue> queues,
            SqlCheckpointStore.SqlOperations changes)
            throws Exception {
        Map<Integer, AnchoredCheckpoint> ends = transaction.run(changes);
        // Update the checkpoints last, because a handler statement may have ended the
        // transaction: a failed one does in PostgreSQL, and CREATE TABLE in H2 and MySQL.
        List<PartitionQueue> moved =
                queues.stream().filter(queue -> ends.containsKey(queue.partition)).toList();
        List<Move> moves = new ArrayList<>();
        for (PartitionQueue queue : moved) {
            AnchoredCheckpoint end = Objects.requireNonNull(ends.get(queue.partition));
            moves.add(new Move(queue.partition, queue.stored(), end));
        }
        if (!changes.moveAll(moves) || !knowParkedStreams(moved, changes)) {
            throw new CheckpointMovedException();
        }
        requireSameSelections(queues, changes);
        return ends;
    }

    /** After a rewind, a position can match although another instance has parked a stream. */
    private static boolean knowParkedStreams(
            List<PartitionQueue> queues, SqlCheckpointStore.SqlOperations changes)
            throws SQLException {
        IntSummaryStatistics partitions =
                queues.stream().mapToInt(queue -> queue.partition).summaryStatistics();
        Map<Integer, List<String>> parked =
                changes.parkedStreams(partitions.getMin(), partitions.getMax());
        return queues.stream()
                .allMatch(queue ->
                        queue.parked.containsAll(parked.getOrDefault(queue.partition, List.of())));
    }

    /** Rolls a transaction back because another instance has moved the checkpoint. */
    private static final class CheckpointMovedException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    @Override
    void park(PartitionQueue queue, StoredEvent event, String reason) throws Exception {
        commit(
                queue.partition,
                List.of(queue),
                /* isExclusive= */ false,
                /* isLocked= */ true,
                changes -> {
                    changes.park(DeadLetterFactory.of(event, reason));
                    return checkpointsAfter(List.of(event));
                });
    }

    @Override
    void handleParked(PartitionQueue queue, ParkedEvents.Entry entry, StoredEvent event)
            throws Exception {
        commit(
                queue.partition,
                List.of(queue),
                !isParallel,
                /* isLocked= */ true,
                changes -> {
                    if (changes.firstOf(queue.partition, entry.stream())
                            .equals(Optional.of(entry))) {
                        call(changes, List.of(event));
                        // Unpark last, because a statement of the handler may have ended the
                        // transaction.
                        if (!changes.remove(entry)) {
                            throw new ConcurrentUpdateException();
                        }
                        changes.retryFirstOf(queue.partition, entry.stream());
                    }
                    return Map.of(queue.partition, queue.storedCheckpoint()); // does not move
                });
    }
}
