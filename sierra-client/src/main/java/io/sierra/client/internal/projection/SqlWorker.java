package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.Recorded;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.internal.sql.Database;
import io.sierra.client.internal.sql.TimeLimit;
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
public final class SqlWorker<E> extends Worker<E> {
    /** The maximum number of events per handler call. */
    private static final int BATCH = 500;

    /** The maximum number of events per transaction. */
    private static final int TRANSACTION = 4 * BATCH;

    /**
     * A transaction takes more batches for this long, as a commit often costs more than a batch.
     */
    private static final long SHORT_NANOS = 50_000_000;

    private final SqlStore store;
    private final SqlHandler<E> handler;
    private final boolean isParallel;
    private final int isolation;

    /** The timeout of handler transactions, by partition. */
    private final Map<Integer, TimeLimit> limits = new ConcurrentHashMap<>();

    public SqlWorker(
            SqlStore store,
            Lanes lanes,
            EventDecoder<E> decoder,
            Selection selection,
            Lookup lookup,
            Retries retries,
            SqlHandler<E> handler,
            boolean isParallel,
            int isolation) {
        super(store, lanes, decoder, selection, lookup, retries);
        this.store = store;
        this.handler = handler;
        this.isParallel = isParallel;
        this.isolation = isolation;
    }

    @Override
    void onEvent(PartitionWork work, StoredEvent event) {
        if (work.schedule()) {
            lanes.add(work.partition, new Batches(work));
        }
    }

    @Override
    Object laneOf(int partition, String stream) {
        return partition;
    }

    /** Drains the queue of one partition. */
    private final class Batches implements Lanes.Task {
        /** The number of batches that run exclusively after a deadlock. */
        private static final int ALONE = 20;

        private final PartitionWork work;
        private final Failures failures = new Failures();
        private int size = TRANSACTION;
        private int alone;

        /** True if the handler was called in the current transaction. */
        private boolean wasCalled;

        private Batches(PartitionWork work) {
            this.work = work;
        }

        @Override
        public long run() {
            List<StoredEvent> batch = work.begin(size);
            if (batch.isEmpty()) {
                failures.end(work);
                return Lanes.DONE;
            }
            failures.begin();
            try {
                handle(batch);
                size = Math.min(TRANSACTION, 2 * size);
                alone = Math.max(0, alone - 1);
                failures.end(work);
                return 0;
            } catch (OutdatedException e) {
                return 0;
            } catch (Throwable e) { // includes errors such as NoClassDefFoundError
                size = Math.max(1, batch.size() / 2); // bisect to find the failing event
                alone = Database.isConflict(e) ? ALONE : alone;
                return onFailure(batch, e);
            } finally {
                work.end();
            }
        }

        private void handle(List<StoredEvent> events) throws Exception {
            boolean hasParked =
                    events.stream().anyMatch(event -> work.parked.contains(event.stream()));
            wasCalled = false;
            boolean isCommitted =
                    commit(
                            work,
                            !isParallel || alone > 0,
                            hasParked,
                            changes -> {
                                long start = System.nanoTime();
                                // After an implicit commit, another call would run without a
                                // checkpoint.
                                boolean takesMore = changes.dialect().keepsTransactions();
                                int done = 0;
                                do {
                                    int end = Math.min(done + BATCH, events.size());
                                    handle(changes, events.subList(done, end));
                                    done = end;
                                } while (done < events.size()
                                        && System.nanoTime() - start < SHORT_NANOS
                                        && takesMore);
                                return events.get(done - 1).sequence() + 1;
                            });
            if (isCommitted && wasCalled) {
                onSuccess();
            }
        }

        private void handle(SqlStore.Rows changes, List<StoredEvent> batch) throws Exception {
            List<Recorded<E>> events = new ArrayList<>(batch.size());
            for (StoredEvent event : batch) {
                if (!parkBehind(work, event, changes)) {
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
                if (position(work.partition) != work.stored()) { // another instance moved it
                    reopen(work);
                    return 0;
                }
            } catch (Exception away) {
                return failures.onTransient(work, first, away);
            }
            if (isTransient(reason)) {
                return failures.onTransient(work, first, reason);
            }
            return batch.size() > 1 ? 0 : failures.on(work, first, reason);
        }
    }

    /**
     * Commits a transaction together with its checkpoint.
     *
     * @param isAlone whether to exclude all other transactions of the processor
     * @param isLocked whether to lock the checkpoint first, to prevent concurrent parking and
     *     retries
     * @param transaction returns the new checkpoint
     * @return false if another instance moved the checkpoint first
     */
    private boolean commit(
            PartitionWork work,
            boolean isAlone,
            boolean isLocked,
            SqlStore.SqlTransaction<Long> transaction)
            throws Exception {
        long from = work.stored();
        try {
            work.moveTo(
                    store.transact(
                            isolation,
                            limits.computeIfAbsent(work.partition, partition -> store.newLimit()),
                            changes -> {
                                if (isAlone) { // locks the one row that all instances share
                                    var unused = changes.lockSelections();
                                }
                                return moveAfter(transaction, work, from, isLocked, changes);
                            }));
            return true;
        } catch (OvertakenException e) {
            reopen(work);
            return false;
        }
    }

    private static long moveAfter(
            SqlStore.SqlTransaction<Long> transaction,
            PartitionWork work,
            long from,
            boolean isLocked,
            SqlStore.Rows changes)
            throws Exception {
        if (isLocked
                ? changes.move(work.partition, from, from)
                : changes.position(work.partition) == from) {
            long end = transaction.run(changes);
            // Update the checkpoint last, because a handler statement may have ended the
            // transaction: a failed one does in PostgreSQL, and CREATE TABLE in H2 and MySQL.
            if (move(work, from, end, changes)) {
                return end;
            }
        }
        throw new OvertakenException();
    }

    /** Rolls a transaction back because another instance has moved the checkpoint. */
    private static final class OvertakenException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    @Override
    void park(PartitionWork work, StoredEvent event, String reason) throws Exception {
        commit(
                work,
                /* isAlone= */ false,
                /* isLocked= */ true,
                changes -> {
                    changes.park(ParkedEntries.of(event, reason));
                    return event.sequence() + 1;
                });
    }

    @Override
    void handleParked(PartitionWork work, ParkedEvents.Entry entry, Recorded<E> event)
            throws Exception {
        commit(
                work,
                !isParallel,
                /* isLocked= */ true,
                changes -> {
                    if (changes.firstOf(work.partition, entry.stream())
                            .equals(Optional.of(entry))) {
                        changes.call(handler, List.of(event));
                        // Removed last, for the same reason as in moveAfter.
                        if (!changes.remove(entry)) {
                            throw new OutdatedException();
                        }
                        changes.retryFirstOf(work.partition, entry.stream());
                    }
                    return work.stored(); // the checkpoint does not move
                });
    }
}
