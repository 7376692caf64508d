package io.sierra.client.internal.projection;

import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Recorded;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.Causes;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.request.Lookup;
import io.sierra.client.internal.sql.Database;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a processor's events and stores its checkpoints. Retries and then parks failed events.
 */
public abstract class Worker<E> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    final Lanes lanes;
    private final ProcessorStore store;
    private final EventDecoder<E> decoder;
    private final Selection selection;
    private final Lookup lookup;
    private final Retries retries;
    private final AtomicLong retried = new AtomicLong();

    /** The number of batches or events handled successfully. */
    private final AtomicLong successes = new AtomicLong();

    /** Updated by each task when it starts failing and when it recovers. */
    private final AtomicReference<Failing> failing = new AtomicReference<>(Failing.NONE);

    /** Names of events for another release that have already been logged. */
    private final Set<String> toldNames = ConcurrentHashMap.newKeySet();

    /** Why the retry of parked events is blocked; empty if it is not. */
    private final AtomicReference<String> retryObstacle = new AtomicReference<>("");

    /** The number of tasks whose last attempt failed, and the failure last reported (or empty). */
    private record Failing(int tasks, String told) {
        static final Failing NONE = new Failing(0, "");

        Failing plus(int more) {
            return tasks + more == 0 ? NONE : new Failing(tasks + more, told);
        }

        Failing telling(String failure) {
            return new Failing(tasks, failure);
        }
    }

    /** How often a failed event is retried. The pause doubles after each attempt. */
    public record Retries(int times, Duration firstPause) {
        private static final int MAX_DOUBLINGS = 12;

        private long pauseMillis(int failures) {
            return firstPause.toMillis() << Math.min(failures - 1, MAX_DOUBLINGS);
        }
    }

    public Worker(
            ProcessorStore store,
            Lanes lanes,
            EventDecoder<E> decoder,
            Selection selection,
            Lookup lookup,
            Retries retries) {
        this.store = store;
        this.lanes = lanes;
        this.decoder = decoder;
        this.selection = selection;
        this.lookup = lookup;
        this.retries = retries;
    }

    /** Schedules the handling of an event that was just queued. */
    abstract void onEvent(PartitionWork work, StoredEvent event);

    /** Returns the executor key under which a stream's events are handled. */
    abstract Object laneOf(int partition, String stream);

    /** Parks a queued event and advances past it. */
    abstract void park(PartitionWork work, StoredEvent event, String reason) throws Exception;

    /** Handles a parked event and unparks it, unless another instance already did. */
    abstract void handleParked(PartitionWork work, ParkedEvents.Entry entry, Recorded<E> event)
            throws Exception;

    Recorded<E> read(StoredEvent event) {
        return decoder.read().apply(event);
    }

    /** Returns true if this release handles the event. If only another release can, stops there. */
    boolean takes(PartitionWork work, StoredEvent event) {
        if (knows(event)) {
            return true;
        }
        if (!event.isErased()
                && work.selections.select(event)
                && work.stopBefore(event)
                && toldNames.add(event.name())) {
            LOG.log(Level.WARNING, "{0} is waiting for {1}", lanes.name, describeForeign(event));
        }
        return false;
    }

    /** Records a success, which shows that other failures are not due to a general outage. */
    final void onSuccess() {
        successes.incrementAndGet();
    }

    private boolean knows(StoredEvent event) {
        return selection.selects(event) && !decoder.isNewer().test(event);
    }

    private static String describeForeign(StoredEvent event) {
        return "a release of the application that can handle event %d of stream %s (%s)"
                .formatted(event.version(), event.stream(), event.name());
    }

    /** Returns why events are not being handled, or an empty string if they are. */
    String obstacle(Collection<PartitionWork> partitions) {
        String told = failing.get().told();
        String failure = told.isEmpty() ? retryObstacle.get() : told;
        return !failure.isEmpty()
                ? failure
                : partitions.stream()
                        .map(PartitionWork::foreign)
                        .filter(Objects::nonNull)
                        .map(Worker::describeForeign)
                        .findFirst()
                        .orElse("");
    }

    /** Opens a queue for each partition at its stored checkpoint. */
    public Map<Integer, PartitionWork> open(
            Set<Integer> partitions, Selections selections, MemoryBudget memory) throws Exception {
        return store.transact(changes -> {
            Map<Integer, PartitionWork> works = new TreeMap<>();
            Map<Integer, Long> positions = changes.positions();
            for (int partition : partitions) {
                Long position = positions.get(partition);
                if (position == null) {
                    changes.begin(partition);
                    position = 0L;
                }
                works.put(partition, new PartitionWork(partition, position, selections, memory));
            }
            readParked(changes, works);
            return works;
        });
    }

    /** Reloads a checkpoint that another instance or an operator has changed. */
    void reopen(PartitionWork work) throws Exception {
        long position =
                store.transact(changes -> {
                    long stored = changes.positions().getOrDefault(work.partition, 0L);
                    readParked(changes, Map.of(work.partition, work));
                    return stored;
                });
        work.moveTo(position);
    }

    /**
     * Loads the parked streams. Call this after reading the checkpoints, so that none is missed.
     * Unreadable events are retried, because this release may be newer than the one that parked
     * them.
     */
    private static void readParked(
            ProcessorStore.Changes changes, Map<Integer, PartitionWork> works) throws Exception {
        for (ParkedEvents.Entry entry : changes.parked()) {
            PartitionWork work = works.get(entry.partition());
            if (work != null
                    && work.parked.add(entry.stream())
                    && ParkedEntries.wasUnreadable(entry)) {
                changes.retryFirstOf(entry.partition(), entry.stream());
            }
        }
    }

    /** Parks an event if an earlier event of its stream is parked. Returns true if it is parked. */
    static boolean parkBehind(PartitionWork work, StoredEvent event, ProcessorStore.Changes changes)
            throws Exception {
        if (!work.parked.contains(event.stream())) {
            return false;
        }
        Optional<ParkedEvents.Entry> first = changes.firstOf(work.partition, event.stream());
        if (first.isEmpty()) {
            work.parked.remove(event.stream());
            return false;
        }
        if (first.get().sequence() < event.sequence()) {
            changes.park(ParkedEntries.of(event, ParkedEntries.BEHIND));
        }
        return first.get().sequence() <= event.sequence();
    }

    /**
     * Tracks the failures of one task. An event is parked if it keeps failing while others succeed,
     * which rules out a general cause such as a missing table or a service outage. If only one task
     * is failing, its event is parked without that proof, because the only other events may be
     * queued behind it, unless the database may be at fault.
     */
    final class Failures {
        private static final long TRANSIENT_PAUSE_MILLIS = 200;
        private static final long MAX_TRANSIENT_PAUSE_MILLIS = 2_000;
        private static final long MAX_PAUSE_MILLIS = 30_000;

        /** How long a task must fail before a warning is logged. */
        private static final long TOLD_NANOS = TimeUnit.SECONDS.toNanos(2);

        /** After this many transient failures (about ten minutes), the event may be at fault. */
        private static final int MANY = 350;

        private int transientCount;
        private int count;
        private @Nullable StoredEvent failed;

        /** The success count of all tasks when the event first failed. */
        private long successesBefore;

        private long startNanos = System.nanoTime();

        /** Records the start of an attempt. */
        void begin() {
            if (failed == null) {
                startNanos = System.nanoTime();
            }
        }

        /** Clears the failure, because the event was handled, parked or reassigned. */
        void end(PartitionWork work) {
            if (failed != null) {
                failed = null;
                Failing before = failing.getAndUpdate(all -> all.plus(-1));
                if (before.tasks() == 1 && !before.told().isEmpty()) {
                    LOG.log(Level.INFO, "{0} has resumed at {1}", lanes.name, work);
                }
            }
        }

        private void add(StoredEvent event) {
            if (!event.equals(failed)) {
                if (failed == null) {
                    failing.updateAndGet(all -> all.plus(1));
                }
                failed = event;
                count = 0;
                transientCount = 0;
                successesBefore = successes.get();
            }
        }

        /**
         * Records a transient failure, and returns the delay in milliseconds before the next
         * attempt.
         */
        long onTransient(PartitionWork work, StoredEvent event, Throwable reason) {
            add(event);
            transientCount++;
            return transientCount > MANY && successes.get() > successesBefore
                    ? on(work, event, reason)
                    : await(
                            work,
                            reason,
                            Math.min(
                                    MAX_TRANSIENT_PAUSE_MILLIS,
                                    TRANSIENT_PAUSE_MILLIS * (1 + transientCount / 10)));
        }

        private long await(PartitionWork work, Throwable reason, long pauseMillis) {
            boolean isNews =
                    System.nanoTime() - startNanos > TOLD_NANOS
                            && failing.getAndUpdate(all -> all.telling(work + ": " + reason))
                                    .told()
                                    .isEmpty();
            LOG.log(
                    isNews ? Level.WARNING : Level.DEBUG,
                    "{0} waits at {1}: {2}",
                    lanes.name,
                    work,
                    reason);
            return pauseMillis;
        }

        /** Records a failure, parks the event if its retries are used up, and returns the delay. */
        long on(PartitionWork work, StoredEvent event, Throwable reason) {
            add(event);
            count++;
            if (count <= retries.times()) {
                retried.incrementAndGet();
                return retries.pauseMillis(count);
            }
            if (successes.get() == successesBefore
                    && (failing.get().tasks() > 1 || Database.isUnclear(reason))) {
                long pause = Math.min(MAX_PAUSE_MILLIS, retries.pauseMillis(count));
                return await(work, reason, Math.max(TRANSIENT_PAUSE_MILLIS, pause));
            }
            try {
                work.parked.add(event.stream());
                park(work, event, ParkedEntries.reasonOf(reason));
                LOG.log(Level.ERROR, lanes.name + " has parked stream " + event.stream(), reason);
                end(work);
                return 0;
            } catch (Exception e) {
                return await(work, e, TRANSIENT_PAUSE_MILLIS);
            }
        }
    }

    /** Returns true if the failure is caused by a database or the event store, not by the event. */
    static boolean isTransient(Throwable failure) {
        for (Throwable cause : Causes.of(failure)) {
            if (cause instanceof UnavailableException
                    || cause instanceof OutcomeUnknownException
                    || cause instanceof OutdatedException) {
                return true;
            }
        }
        return Database.isTransient(failure);
    }

    /**
     * Stores checkpoints and retries parked events. Called about once a second.
     *
     * @param onParked receives the number of parked events across all instances
     */
    public void onTick(Map<Integer, PartitionWork> partitions, IntConsumer onParked)
            throws Exception {
        for (PartitionWork work : partitions.values()) {
            if (work.done() > work.stored() || work.foreign() != null) {
                lanes.addIfFree(work.partition, () -> saveIfOpen(work));
            }
        }
        List<ParkedEvents.Entry> toRetry =
                store.transact(changes -> {
                    onParked.accept(changes.countParked());
                    return changes.toRetry();
                });
        if (toRetry.stream().noneMatch(entry -> partitions.containsKey(entry.partition()))) {
            retryObstacle.set("");
        }
        for (ParkedEvents.Entry entry : toRetry) {
            PartitionWork work = partitions.get(entry.partition());
            if (work != null && work.retrying.add(entry.stream())) {
                lanes.add(
                        laneOf(entry.partition(), entry.stream()),
                        () -> retry(work, entry.stream()));
            }
        }
    }

    /** Flushes buffered checkpoints at shutdown. */
    public void end() throws Exception {
        store.flush();
    }

    long retries() {
        return retried.get();
    }

    /** Stores the checkpoint unless the queue is closed. Runs as the partition's task. */
    private long saveIfOpen(PartitionWork work) {
        if (work.begin()) { // makes the final checkpoint wait for this one, avoiding a conflict
            try {
                savePosition(work);
            } finally {
                work.end();
            }
        }
        return Lanes.DONE;
    }

    /**
     * Stores the checkpoint. Runs as the partition's task, or once the queue is closed and idle.
     */
    public void savePosition(PartitionWork work) {
        long from = work.stored();
        long done = work.done();
        try {
            if (done > from) {
                if (store.transact(changes -> move(work, from, done, changes))) {
                    work.moveTo(done);
                } else {
                    reopen(work);
                }
            } else if (work.foreign() != null && position(work.partition) != done) {
                reopen(work); // the other release has moved the checkpoint
            }
        } catch (Exception e) {
            LOG.log(Level.DEBUG, "{0} cannot store the position of {1}: {2}", lanes.name, work, e);
        }
    }

    /**
     * Compares and sets a checkpoint. Returns false if it is no longer {@code from}.
     *
     * @throws OutdatedException if the selections changed, so they may include skipped events
     */
    static boolean move(PartitionWork work, long from, long to, ProcessorStore.Changes changes)
            throws Exception {
        if (!changes.move(work.partition, from, to)) {
            return false;
        }
        // Checked after the update, whose lock makes a new release wait to read the checkpoints.
        if (!changes.latestSelections().equals(work.selections)) {
            work.close(); // the next tick reopens the partition
            throw new OutdatedException();
        }
        return true;
    }

    /** Rolls a transaction back because the selections or parked events changed concurrently. */
    static final class OutdatedException extends Exception {
        private static final long serialVersionUID = 1L;

        OutdatedException() {
            super("the event selections or the parked events were changed concurrently");
        }
    }

    /** Reads the stored checkpoint of a partition, which another instance may be handling. */
    long position(int partition) throws Exception {
        return store.transact(changes -> changes.positions().getOrDefault(partition, 0L));
    }

    /** Retries the first parked event of a stream. Runs as an executor task. */
    private long retry(PartitionWork work, String stream) {
        if (work.begin()) {
            try {
                if (retryFirst(work, stream)) {
                    return 0;
                }
            } catch (Throwable e) { // the next tick tries again
                onRetryWaits(stream, e.toString());
            } finally {
                work.end();
            }
        }
        work.retrying.remove(stream);
        return Lanes.DONE;
    }

    private void onRetryWaits(String stream, String reason) {
        String obstacle = "parked stream " + stream + ": " + reason;
        boolean isNews = retryObstacle.getAndSet(obstacle).isEmpty();
        LOG.log(isNews ? Level.WARNING : Level.DEBUG, "{0} waits at {1}", lanes.name, obstacle);
    }

    /** Unparks an event unless it already is, and marks the stream's next event for retry. */
    final void removeParked(ParkedEvents.Entry entry) throws Exception {
        store.transact(changes -> {
            if (changes.remove(entry)) {
                changes.retryFirstOf(entry.partition(), entry.stream());
            }
            return true;
        });
    }

    /** Returns true if the stream may have another parked event to retry. */
    private boolean retryFirst(PartitionWork work, String stream) throws Exception {
        ParkedEvents.Entry entry =
                store.transact(changes -> changes.firstOf(work.partition, stream)).orElse(null);
        if (entry == null || entry.reason() != null) {
            return false;
        }
        try {
            StoredEvent event = lookup.find(entry.id()).orElse(null);
            if (event == null && !lookup.hasExpired(stream, entry.partition(), entry.sequence())) {
                throw new IllegalStateException(
                        "the parked event was not found on any node, although it has not expired");
            }
            if (event == null || !decoder.isVisible().test(event)) {
                removeParked(entry);
            } else if (knows(event)) {
                handleParked(work, entry, read(event));
            } else {
                onRetryWaits(stream, describeForeign(event));
                return false;
            }
            return true;
        } catch (Throwable e) { // includes errors such as NoClassDefFoundError
            if (isTransient(e)) {
                throw e;
            }
            LOG.log(
                    Level.ERROR,
                    lanes.name + " failed to retry stream " + stream + ", which remains parked",
                    e);
            store.transact(changes -> {
                if (changes.remove(entry)) {
                    changes.park(ParkedEntries.withReason(entry, ParkedEntries.reasonOf(e)));
                }
                return true;
            });
            return false;
        }
    }
}
