package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Recorded;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.history.Checkpoint;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.sql.AdaptiveTimeout;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.resp.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Applies events to a database in batches. Each transaction ends with a conditional update of the
 * partition's checkpoint, and rolls back if another instance has moved the checkpoint.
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

    private final SqlCheckpointStore store;
    private final SqlCheckpointStore.Handler<E> handler;
    private final boolean isParallel;
    private final int isolation;

    /** The timeout of handler transactions, by partition. */
    private final Map<Integer, AdaptiveTimeout> limits = new ConcurrentHashMap<>();

    public SqlBatchWorker(
            SqlCheckpointStore store,
            KeyedExecutor executor,
            EventDecoder<E> decoder,
            EventSelection selection,
            EventLookup lookup,
            RetryPolicy retries,
            SqlCheckpointStore.Handler<E> handler,
            boolean isParallel,
            int isolation) {
        super(store, executor, decoder, selection, lookup, retries);
        this.store = store;
        this.handler = handler;
        this.isParallel = isParallel;
        this.isolation = isolation;
    }

    @Override
    void onEvent(PartitionQueue queue, StoredEvent event) {
        if (queue.schedule()) {
            executor.add(queue.partition, new BatchTask(queue));
        }
    }

    @Override
    Object executorKeyOf(int partition, String stream) {
        return partition;
    }

    /** Drains the queue of one partition. */
    private final class BatchTask implements KeyedExecutor.Task {
        /** The number of batches that run exclusively after a deadlock. */
        private static final int EXCLUSIVE_BATCHES = 20;

        private final PartitionQueue queue;
        private final FailureTracker failures = new FailureTracker();
        private int size = MAX_TRANSACTION_EVENTS;
        private int exclusiveBatches;

        /** True if the handler was called in the current transaction. */
        private boolean wasCalled;

        private BatchTask(PartitionQueue queue) {
            this.queue = queue;
        }

        @Override
        public long run() {
            List<StoredEvent> batch = queue.begin(size);
            if (batch.isEmpty()) {
                failures.end(queue);
                return KeyedExecutor.DONE;
            }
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
                size = Math.max(1, batch.size() / 2); // bisect to find the failing event
                exclusiveBatches = SqlDatabase.isConflict(e) ? EXCLUSIVE_BATCHES : exclusiveBatches;
                return onFailure(batch, e);
            } finally {
                queue.end();
            }
        }

        private void handle(List<StoredEvent> events) throws Exception {
            boolean hasParked =
                    events.stream().anyMatch(event -> queue.parked.contains(event.stream()));
            wasCalled = false;
            boolean isCommitted =
                    commit(
                            queue,
                            !isParallel || exclusiveBatches > 0,
                            hasParked,
                            changes -> {
                                long start = System.nanoTime();
                                // After an implicit commit, another call would run without a
                                // checkpoint.
                                boolean takesMore = changes.dialect().hasNoImplicitTransactionEnd();
                                int done = 0;
                                do {
                                    int end = Math.min(done + MAX_BATCH_EVENTS, events.size());
                                    handle(changes, events.subList(done, end));
                                    done = end;
                                } while (done < events.size()
                                        && System.nanoTime() - start < TRANSACTION_NANOS
                                        && takesMore);
                                return Checkpoint.after(events.get(done - 1));
                            });
            if (isCommitted && wasCalled) {
                onSuccess();
            }
        }

        private void handle(SqlCheckpointStore.SqlOperations changes, List<StoredEvent> batch)
                throws Exception {
            List<Recorded<E>> events = new ArrayList<>(batch.size());
            for (StoredEvent event : batch) {
                if (!parkIfStreamIsParked(queue, event, changes)) {
                    events.add(read(event));
                }
            }
            if (!events.isEmpty()) {
                changes.call(handler, events);
                wasCalled = true;
            }
        }

        /** Returns the delay in milliseconds before the next attempt. */
        private long onFailure(List<StoredEvent> batch, Throwable reason) {
            StoredEvent first = batch.get(0);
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
            return batch.size() > 1 ? 0 : failures.onFailure(queue, first, reason);
        }
    }

    /**
     * Commits a transaction together with its checkpoint.
     *
     * @param isExclusive whether to exclude all other transactions of the processor
     * @param isLocked whether to lock the checkpoint first, to prevent concurrent parking and
     *     retries
     * @param transaction returns the new checkpoint
     * @return false if another instance moved the checkpoint first
     */
    private boolean commit(
            PartitionQueue queue,
            boolean isExclusive,
            boolean isLocked,
            SqlCheckpointStore.SqlTransaction<Checkpoint> transaction)
            throws Exception {
        long from = queue.stored();
        try {
            queue.moveTo(
                    store.transact(
                            isolation,
                            limits.computeIfAbsent(queue.partition, partition -> store.newLimit()),
                            changes -> {
                                if (isExclusive) { // locks the one row that all instances share
                                    var unused = changes.lockSelections();
                                }
                                return moveAfter(transaction, queue, from, isLocked, changes);
                            }));
            return true;
        } catch (CheckpointMovedException e) {
            reopen(queue);
            return false;
        }
    }

    private static Checkpoint moveAfter(
            SqlCheckpointStore.SqlTransaction<Checkpoint> transaction,
            PartitionQueue queue,
            long from,
            boolean isLocked,
            SqlCheckpointStore.SqlOperations changes)
            throws Exception {
        if (isLocked
                ? changes.move(queue.partition, from, from)
                : changes.position(queue.partition) == from) {
            Checkpoint end = transaction.run(changes);
            // Update the checkpoint last, because a handler statement may have ended the
            // transaction: a failed one does in PostgreSQL, and CREATE TABLE in H2 and MySQL.
            if (move(queue, from, end, changes)) {
                return end;
            }
        }
        throw new CheckpointMovedException();
    }

    /** Rolls a transaction back because another instance has moved the checkpoint. */
    private static final class CheckpointMovedException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    @Override
    void park(PartitionQueue queue, StoredEvent event, String reason) throws Exception {
        commit(
                queue,
                /* isExclusive= */ false,
                /* isLocked= */ true,
                changes -> {
                    changes.park(ParkedEntryFactory.of(event, reason));
                    return Checkpoint.after(event);
                });
    }

    @Override
    void handleParked(PartitionQueue queue, ParkedEvents.Entry entry, Recorded<E> event)
            throws Exception {
        commit(
                queue,
                !isParallel,
                /* isLocked= */ true,
                changes -> {
                    if (changes.firstOf(queue.partition, entry.stream())
                            .equals(Optional.of(entry))) {
                        changes.call(handler, List.of(event));
                        // Unpark last, because a statement of the handler may have ended the
                        // transaction.
                        if (!changes.remove(entry)) {
                            throw new ConcurrentUpdateException();
                        }
                        changes.retryFirstOf(queue.partition, entry.stream());
                    }
                    return queue.storedCheckpoint(); // the checkpoint does not move
                });
    }
}
