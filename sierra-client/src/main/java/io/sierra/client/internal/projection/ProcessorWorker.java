package io.sierra.client.internal.projection;

import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Recorded;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles a processor's events, stores its checkpoints, and retries or parks failed events. */
public abstract class ProcessorWorker<E> {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** The last checkpoints are retried this often, unless the attempts take too long. */
    private static final int LAST_SAVE_ATTEMPTS = 3;

    private static final long LAST_SAVE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Checkpoints that have passed only filtered events are stored this often. After a crash, the
     * server would report those events as a gap if they have expired and their names are unknown.
     */
    private static final long SKIPS_SAVE_NANOS = TimeUnit.MINUTES.toNanos(1);

    final KeyedExecutor executor;
    private final CheckpointStore store;
    private final EventDecoder<E> decoder;
    final ProcessorSelection selection;
    final EventLookup lookup;
    private final RetryPolicy retries;
    private final AtomicLong retried = new AtomicLong();

    /** When the deferred checkpoints were last due. Only for the processor's thread. */
    private long skipsSavedNanos = System.nanoTime();

    /** The number of batches or events handled successfully. */
    private final AtomicLong successes = new AtomicLong();

    /** Updated by each task when it starts failing and when it recovers. */
    private final AtomicReference<FailureSummary> failing =
            new AtomicReference<>(FailureSummary.NONE);

    /** Event names already logged as needing another version of the application. */
    private final Set<String> loggedNames = ConcurrentHashMap.newKeySet();

    /** The queues whose task is storing a checkpoint. */
    private final Set<PartitionQueue> saving = ConcurrentHashMap.newKeySet();

    /** Why the retry of parked events is blocked; empty if it is not. */
    private final AtomicReference<String> retryBlockedReason = new AtomicReference<>("");

    /** The number of tasks whose last attempt failed, and the failure last reported (or empty). */
    private record FailureSummary(int tasks, String reported) {
        static final FailureSummary NONE = new FailureSummary(0, "");

        FailureSummary plus(int more) {
            return tasks + more == 0 ? NONE : new FailureSummary(tasks + more, reported);
        }

        FailureSummary withReported(String failure) {
            return new FailureSummary(tasks, failure);
        }
    }

    /** Reads parked events; see {@link TrimmedEventReader#readParked}. */
    interface EventSource {
        Optional<StoredEvent> read(ParkedEvents.Entry entry) throws InterruptedException;
    }

    /** How often a failed event is retried. The pause doubles after each attempt. */
    public record RetryPolicy(int times, Duration firstPause) {
        private static final int MAX_DOUBLINGS = 12;

        private long pauseMillis(int failures) {
            return firstPause.toMillis() << Math.min(failures - 1, MAX_DOUBLINGS);
        }
    }

    public ProcessorWorker(
            CheckpointStore store,
            KeyedExecutor executor,
            EventDecoder<E> decoder,
            ProcessorSelection selection,
            EventLookup lookup,
            RetryPolicy retries) {
        this.store = store;
        this.executor = executor;
        this.decoder = decoder;
        this.selection = selection;
        this.lookup = lookup;
        this.retries = retries;
    }

    /** Schedules the handling of an event that was just queued. */
    abstract void onEvent(PartitionQueue queue, StoredEvent event);

    /** Returns true if the events of all partitions must be received and handled in time order. */
    public boolean isInTimeOrder() {
        return false;
    }

    /** Returns true if handlers commit with their checkpoints, so that no event is repeated. */
    boolean isTransactional() {
        return false;
    }

    /** Returns what the processor does about erased events and tombstones. */
    DeletionPolicy deletions() {
        return DeletionPolicy.IGNORE;
    }

    /** Verifies that the processor may resume from its checkpoints, or create missing ones. */
    void prepare() throws Exception {}

    /** Returns the executor key under which a stream's events are handled. */
    abstract Object executorKeyOf(int partition, String stream);

    /** Parks a queued event and advances past it. */
    abstract void park(PartitionQueue queue, StoredEvent event, String reason) throws Exception;

    /** Handles a parked event and unparks it, unless another instance already did. */
    abstract void handleParked(PartitionQueue queue, ParkedEvents.Entry entry, StoredEvent event)
            throws Exception;

    Recorded<E> read(StoredEvent event) {
        return decoder.read().apply(event);
    }

    /**
     * Returns true if this application version handles the event. If only another version can,
     * pauses the partition at the event.
     */
    boolean accepts(PartitionQueue queue, StoredEvent event) {
        if (knows(event)) {
            return true;
        }
        if (!event.isErased()
                && queue.selections.select(event)
                && queue.stopBefore(event)
                && loggedNames.add(event.name())) {
            LOG.log(
                    Level.WARNING,
                    "{0} is waiting for {1}",
                    executor.name,
                    describeUnsupported(event));
        }
        return false;
    }

    /** Records a success, which shows that other failures are not due to a general outage. */
    final void onSuccess() {
        successes.incrementAndGet();
    }

    final long successes() {
        return successes.get();
    }

    private boolean knows(StoredEvent event) {
        return deletions().handles(event, selection)
                || (selection.selects(event) && !decoder.isNewer().test(event));
    }

    private static String describeUnsupported(StoredEvent event) {
        return "a release of the application that can handle event %d of stream %s (%s)"
                .formatted(event.version(), event.stream(), event.name());
    }

    /** Returns why events are not being handled, or an empty string if they are. */
    String blockedReason(Collection<PartitionQueue> partitions) {
        String reported = failing.get().reported();
        String failure = reported.isEmpty() ? retryBlockedReason.get() : reported;
        return !failure.isEmpty()
                ? failure
                : partitions.stream()
                        .map(PartitionQueue::unsupported)
                        .filter(Objects::nonNull)
                        .map(ProcessorWorker::describeUnsupported)
                        .findFirst()
                        .orElse("");
    }

    boolean usesTablesOf(PollingQueryBatcher poll) {
        return store instanceof SqlCheckpointStore sql && sql.usesTablesOf(poll);
    }

    /** Opens a queue for each partition at its stored checkpoint. */
    Map<Integer, PartitionQueue> open(
            Set<Integer> partitions, SelectionRegistry selections, QueueMemoryLimiter memory)
            throws Exception {
        prepare();
        return store.transact(changes -> {
            Map<Integer, PartitionQueue> queues = new TreeMap<>();
            Map<Integer, AnchoredCheckpoint> anchors = new TreeMap<>();
            for (int partition :
                    partitions) { // first, so that no anchor is newer than its position
                AnchoredCheckpoint anchor = changes.anchor(partition);
                if (anchor == null) {
                    changes.createAnchor(partition);
                } else {
                    anchors.put(partition, anchor);
                }
            }
            Map<Integer, Long> positions = changes.positions();
            if (positions.isEmpty()) {
                LOG.log(
                        Level.INFO,
                        "{0} has no checkpoints and starts from the first event",
                        executor.name);
            }
            for (int partition : partitions) {
                Long position = positions.get(partition);
                if (position == null) {
                    changes.begin(partition);
                    position = 0L;
                }
                AnchoredCheckpoint start = checkpointOf(position, anchors.get(partition));
                queues.put(partition, new PartitionQueue(partition, start, selections, memory));
            }
            readParked(changes, queues);
            return queues;
        });
    }

    /** Combines a position with its anchor, unless the position was rewound before the anchor. */
    private static AnchoredCheckpoint checkpointOf(
            long position, @Nullable AnchoredCheckpoint anchor) {
        return anchor == null || anchor.position() > position
                ? AnchoredCheckpoint.at(position)
                : anchor.withPosition(position);
    }

    private static AnchoredCheckpoint readCheckpoint(
            CheckpointStore.Operations changes, int partition) throws Exception {
        AnchoredCheckpoint anchor = changes.anchor(partition);
        return checkpointOf(changes.positions().getOrDefault(partition, 0L), anchor);
    }

    /** Reloads a checkpoint that another instance or an operator has changed. */
    void reopen(PartitionQueue queue) throws Exception {
        Optional<AnchoredCheckpoint> position =
                store.transact(changes -> {
                    AnchoredCheckpoint stored = readCheckpoint(changes, queue.partition);
                    readParked(changes, Map.of(queue.partition, queue));
                    boolean isDeleted =
                            stored.position() == 0
                                    && !changes.positions().containsKey(queue.partition);
                    return isDeleted ? Optional.<AnchoredCheckpoint>empty() : Optional.of(stored);
                });
        position.ifPresentOrElse(queue::moveTo, queue::close); // the next tick starts over
    }

    /**
     * Loads the parked streams. Call this after reading the checkpoints, so that none is missed.
     * Unreadable events are retried, because this release may be newer than the one that parked
     * them.
     */
    private static void readParked(
            CheckpointStore.Operations changes, Map<Integer, PartitionQueue> queues)
            throws Exception {
        for (ParkedEvents.Entry entry : changes.parked()) {
            PartitionQueue queue = queues.get(entry.partition());
            if (queue != null
                    && queue.parked.add(entry.stream())
                    && DeadLetterFactory.wasUnreadable(entry)) {
                changes.retryFirstOf(entry.partition(), entry.stream());
            }
        }
    }

    /** Parks an event if an earlier event of its stream is parked. Returns true if it is parked. */
    boolean parkIfStreamIsParked(
            PartitionQueue queue, StoredEvent event, CheckpointStore.Operations changes)
            throws Exception {
        for (String stream : parkedStreamsOf(queue, event)) {
            ParkedEvents.Entry first = changes.firstOf(queue.partition, stream).orElse(null);
            if (first == null) {
                queue.parked.remove(stream);
            } else if (first.sequence() <= event.sequence()) {
                if (first.sequence() < event.sequence()) {
                    changes.park(DeadLetterFactory.behind(stream, event));
                }
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the possibly parked streams that hold an event back. A trim waits for the trimmed
     * stream, whose retry would otherwise write rows after their deletion.
     */
    List<String> parkedStreamsOf(PartitionQueue queue, StoredEvent event) {
        if (queue.parked.isEmpty()) {
            return List.of();
        }
        return Stream.concat(deletions().trimmedStreamOf(event).stream(), Stream.of(event.stream()))
                .filter(queue.parked::contains)
                .toList();
    }

    /**
     * Tracks the failures of one task. An event is parked if it keeps failing while others succeed,
     * which rules out a general cause such as a missing table or a service outage. If only one task
     * is failing, its event is parked without that proof, because the only other events may be
     * queued behind it, unless the database may be at fault.
     */
    final class FailureTracker {
        private static final long TRANSIENT_PAUSE_MILLIS = 200;
        private static final long MAX_TRANSIENT_PAUSE_MILLIS = 2_000;
        private static final long MAX_PAUSE_MILLIS = 30_000;

        /** How long a task must fail before a warning is logged. */
        private static final long WARN_AFTER_NANOS = TimeUnit.SECONDS.toNanos(2);

        /** After this many transient failures (about ten minutes), the event may be at fault. */
        private static final int MAX_TRANSIENT_FAILURES = 350;

        private int transientCount;
        private int count;
        private @Nullable StoredEvent failed;

        /** The success count of all tasks when the event first failed. */
        private long successesBefore;

        private long startNanos = System.nanoTime();

        void begin() {
            if (failed == null) {
                startNanos = System.nanoTime();
            }
        }

        /** Clears the failure, because the event was handled, parked or reassigned. */
        void end(PartitionQueue queue) {
            if (failed != null) {
                failed = null;
                FailureSummary before = failing.getAndUpdate(all -> all.plus(-1));
                if (before.tasks() == 1 && !before.reported().isEmpty()) {
                    LOG.log(Level.INFO, "{0} has resumed at {1}", executor.name, queue);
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

        /** Records a transient failure, and returns the retry delay in milliseconds. */
        long onTransient(PartitionQueue queue, StoredEvent event, Throwable reason) {
            add(event);
            transientCount++;
            return transientCount > MAX_TRANSIENT_FAILURES && successes.get() > successesBefore
                    ? onFailure(queue, event, reason)
                    : await(
                            queue,
                            reason,
                            Math.min(
                                    MAX_TRANSIENT_PAUSE_MILLIS,
                                    TRANSIENT_PAUSE_MILLIS * (1 + transientCount / 10)));
        }

        private long await(PartitionQueue queue, Throwable reason, long pauseMillis) {
            boolean isFirstReport =
                    System.nanoTime() - startNanos > WARN_AFTER_NANOS
                            && failing.getAndUpdate(all -> all.withReported(queue + ": " + reason))
                                    .reported()
                                    .isEmpty();
            LOG.log(
                    isFirstReport ? Level.WARNING : Level.DEBUG,
                    "{0} is blocked at {1} and will retry: {2}",
                    executor.name,
                    queue,
                    reason);
            return pauseMillis;
        }

        /** Records a failure, parks the event if its retries are used up, and returns the delay. */
        long onFailure(PartitionQueue queue, StoredEvent event, Throwable reason) {
            add(event);
            count++;
            if (count <= retries.times()) {
                retried.incrementAndGet();
                return retries.pauseMillis(count);
            }
            if (successes.get() == successesBefore
                    && (failing.get().tasks() > 1 || SqlDatabase.isAmbiguous(reason))) {
                long pause = Math.min(MAX_PAUSE_MILLIS, retries.pauseMillis(count));
                return await(queue, reason, Math.max(TRANSIENT_PAUSE_MILLIS, pause));
            }
            try {
                queue.parked.add(event.stream());
                park(queue, event, DeadLetterFactory.reasonOf(reason));
                LOG.log(
                        Level.ERROR,
                        executor.name + " has parked stream " + event.stream(),
                        reason);
                end(queue);
                return 0;
            } catch (Exception e) {
                return await(queue, e, TRANSIENT_PAUSE_MILLIS);
            }
        }
    }

    /** Returns true if the failure is caused by a database or the event store, not by the event. */
    static boolean isTransient(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            if (cause instanceof UnavailableException
                    || cause instanceof OutcomeUnknownException
                    || cause instanceof ConcurrentUpdateException) {
                return true;
            }
        }
        return SqlDatabase.isTransient(failure);
    }

    /** Stores checkpoints and retries parked events. Called about once a second. */
    void onTick(
            Map<Integer, PartitionQueue> partitions,
            CheckpointStore.Summary stored,
            EventSource reader) {
        boolean areSkipsDue = System.nanoTime() - skipsSavedNanos >= SKIPS_SAVE_NANOS;
        if (areSkipsDue) {
            skipsSavedNanos = System.nanoTime();
        }
        boolean defersSkips = store.defersSkips() && !areSkipsDue;
        for (PartitionQueue queue : partitions.values()) {
            boolean isDue =
                    !queue.handledCheckpoint().equals(queue.storedCheckpoint())
                            && !(defersSkips && queue.hasOnlySkipped());
            boolean mayHaveMoved =
                    queue.unsupported() != null
                            || stored.positions().getOrDefault(queue.partition, 0L)
                                    < queue.stored();
            if (isDue || mayHaveMoved) {
                executor.addIfIdle(queue.partition, () -> saveIfOpen(queue, mayHaveMoved));
            }
        }
        List<ParkedEvents.Entry> toRetry = stored.toRetry();
        if (toRetry.stream().noneMatch(entry -> partitions.containsKey(entry.partition()))) {
            retryBlockedReason.set("");
        }
        for (ParkedEvents.Entry entry : toRetry) {
            PartitionQueue queue = partitions.get(entry.partition());
            if (queue != null && queue.retrying.add(entry.stream())) {
                executor.add(
                        executorKeyOf(entry.partition(), entry.stream()),
                        () -> retry(queue, entry.stream(), reader));
            }
        }
    }

    CheckpointStore.Summary poll() throws Exception {
        return store.poll();
    }

    List<ParkedEvents.Entry> parked() throws Exception {
        return store.transact(CheckpointStore.Operations::parked);
    }

    /** Returns the first parked event of a stream. */
    Optional<ParkedEvents.Entry> firstParked(int partition, String stream) throws Exception {
        return store.transact(changes -> changes.firstOf(partition, stream));
    }

    long retries() {
        return retried.get();
    }

    /** Stores the checkpoint unless the queue is closed. Runs as the partition's task. */
    private long saveIfOpen(PartitionQueue queue, boolean mayHaveMoved) {
        saving.add(queue);
        if (queue.begin()) { // makes the final checkpoint wait for this one, avoiding a conflict
            try {
                if (!save(List.of(queue))
                        || (mayHaveMoved && position(queue.partition) != queue.stored())) {
                    reopen(queue); // another instance or an operator has moved the checkpoint
                }
            } catch (Exception e) {
                LOG.log(
                        Level.DEBUG,
                        "{0} cannot store the checkpoint at {1}: {2}",
                        executor.name,
                        queue,
                        e);
            } finally {
                queue.end();
            }
        }
        saving.remove(queue);
        return KeyedExecutor.DONE;
    }

    /**
     * Durably stores the last checkpoints of closed queues, or logs why that is impossible.
     *
     * @param reset the id of the latest reset before the queues were opened
     */
    void saveLast(List<PartitionQueue> queues, String reset) {
        List<PartitionQueue> unlocked = // a running transaction may hold a checkpoint's lock
                queues.stream()
                        .filter(queue ->
                                queue.isIdle() || !(isTransactional() || saving.contains(queue)))
                        .toList();
        long start = System.nanoTime();
        for (int attempt = 1; ; attempt++) {
            try {
                List<PartitionQueue> valid =
                        attempt == 1 || isTransactional()
                                ? unlocked
                                : underLatestSelections(unlocked, reset);
                if (!save(valid)) {
                    for (PartitionQueue queue : valid) {
                        saveOverLower(queue);
                    }
                }
                store.flush();
                return;
            } catch (Exception e) {
                boolean isOutdated = e instanceof ConcurrentUpdateException;
                if ((isOutdated && isTransactional())
                        || attempt == LAST_SAVE_ATTEMPTS
                        || System.nanoTime() - start > LAST_SAVE_NANOS) {
                    boolean isHarmless =
                            isOutdated
                                    && (isTransactional()
                                            || queues.stream()
                                                    .allMatch(PartitionQueue::hasOnlySkipped));
                    LOG.log(
                            isHarmless ? Level.DEBUG : Level.WARNING,
                            "{0} cannot store its last checkpoints, so the events after the stored"
                                    + " checkpoints will be read again: {1}",
                            executor.name,
                            e);
                    return;
                }
            }
        }
    }

    /** Returns the progress that is valid under the latest selections; none after a reset. */
    private List<PartitionQueue> underLatestSelections(List<PartitionQueue> queues, String reset)
            throws Exception {
        SelectionRegistry latest = store.transact(CheckpointStore.Operations::selections);
        if (!store.transact(changes -> changes.note(ProjectionReset.NOTE)).equals(reset)) {
            return List.of();
        }
        return queues.stream().map(queue -> queue.progressUnder(latest, lookup)).toList();
    }

    /** Stores a checkpoint if another instance has advanced the stored one, but not as far. */
    private void saveOverLower(PartitionQueue queue) throws Exception {
        while (queue.handledPosition() > queue.stored()) {
            Optional<AnchoredCheckpoint> advanced =
                    store.transact(changes -> {
                        AnchoredCheckpoint anchor = changes.anchor(queue.partition);
                        long position = changes.positions().getOrDefault(queue.partition, 0L);
                        boolean isRewound =
                                position <= queue.stored()
                                        || (anchor != null && anchor.position() > position);
                        return isRewound
                                ? Optional.<AnchoredCheckpoint>empty()
                                : Optional.of(checkpointOf(position, anchor));
                    });
            if (advanced.isEmpty()) {
                return;
            }
            queue.moveTo(advanced.get());
            var unused = save(List.of(queue));
        }
    }

    /**
     * Compares and sets the checkpoints that have advanced, in one transaction.
     *
     * @return false if a checkpoint was left out, because its stored value has changed
     * @throws ConcurrentUpdateException if the selections changed, so they may include skipped
     *     events
     */
    private boolean save(List<PartitionQueue> queues) throws Exception {
        List<PartitionQueue> due =
                queues.stream()
                        .filter(queue ->
                                !queue.handledCheckpoint().equals(queue.storedCheckpoint()))
                        .toList();
        if (due.isEmpty()) {
            return true;
        }
        Map<PartitionQueue, AnchoredCheckpoint> saved =
                store.transact(changes -> {
                    Map<PartitionQueue, AnchoredCheckpoint> moved = new HashMap<>();
                    for (PartitionQueue queue : due) {
                        AnchoredCheckpoint done = queue.handledCheckpoint();
                        if (moveUnchecked(queue, queue.stored(), done, changes)) {
                            moved.put(queue, done);
                        }
                    }
                    requireSameSelections(due, changes);
                    return moved;
                });
        saved.forEach(PartitionQueue::moveTo);
        return saved.size() == due.size();
    }

    /** Compares and sets a checkpoint. The caller must then {@link #requireSameSelections}. */
    static boolean moveUnchecked(
            PartitionQueue queue,
            long from,
            AnchoredCheckpoint to,
            CheckpointStore.Operations changes)
            throws Exception {
        if (!changes.move(queue.partition, from, to.position())) {
            return false;
        }
        changes.setAnchor(queue.partition, to);
        return true;
    }

    /**
     * Call this after the updates, whose locks block a new application version's checkpoint read.
     */
    static void requireSameSelections(
            Collection<PartitionQueue> queues, CheckpointStore.Operations changes)
            throws Exception {
        SelectionRegistry latest = changes.latestSelections();
        if (!queues.stream().allMatch(queue -> latest.equals(queue.selections))) {
            queues.forEach(PartitionQueue::close); // the next tick reopens the partitions
            throw new ConcurrentUpdateException();
        }
    }

    /**
     * Rolls a transaction back because the selections, parked events or tables changed
     * concurrently.
     */
    static final class ConcurrentUpdateException extends Exception {
        private static final long serialVersionUID = 1L;

        ConcurrentUpdateException() {
            super(
                    "the event selections, the parked events or the tables were changed"
                            + " concurrently");
        }
    }

    /** Reads the stored checkpoint of a partition, which another instance may be handling. */
    AnchoredCheckpoint checkpoint(int partition) throws Exception {
        return store.transact(changes -> readCheckpoint(changes, partition));
    }

    /** Returns the stored positions of all partitions. */
    Map<Integer, Long> positions() throws Exception {
        return store.transact(CheckpointStore.Operations::positions);
    }

    long position(int partition) throws Exception {
        return store.transact(changes -> changes.positions().getOrDefault(partition, 0L));
    }

    /** Retries the first parked event of a stream. Runs as an executor task. */
    private long retry(PartitionQueue queue, String stream, EventSource reader) {
        if (queue.begin()) {
            try {
                if (retryFirst(queue, stream, reader)) {
                    return 0;
                }
            } catch (Throwable e) { // the next tick tries again
                onRetryWaits(stream, e.toString());
            } finally {
                queue.end();
            }
        }
        queue.retrying.remove(stream);
        return KeyedExecutor.DONE;
    }

    private void onRetryWaits(String stream, String reason) {
        String blockedReason = "parked stream " + stream + ": " + reason;
        boolean isFirstReport = retryBlockedReason.getAndSet(blockedReason).isEmpty();
        LOG.log(
                isFirstReport ? Level.WARNING : Level.DEBUG,
                "{0} is blocked and will retry {1}",
                executor.name,
                blockedReason);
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

    /** Returns true if the processor has yet to reach a parked event, as after a rewind. */
    private boolean wouldOvertake(PartitionQueue queue, ParkedEvents.Entry entry) {
        return entry.sequence() >= queue.stored() && (isTransactional() || !queue.hasPassed(entry));
    }

    /** Returns true if the stream may have another parked event to retry. */
    private boolean retryFirst(PartitionQueue queue, String stream, EventSource reader)
            throws Exception {
        ParkedEvents.Entry entry = firstParked(queue.partition, stream).orElse(null);
        if (entry == null || entry.reason() != null || wouldOvertake(queue, entry)) {
            // The tick does not clear the reason while any event is marked for retry.
            retryBlockedReason.updateAndGet(
                    reason -> reason.startsWith("parked stream " + stream + ":") ? "" : reason);
            return false;
        }

        try {
            StoredEvent event = reader.read(entry).orElse(null);
            if (event == null || !decoder.isVisible().test(event) || selection.skips(event)) {
                removeParked(entry);
            } else if (knows(event)) {
                handleParked(queue, entry, event);
            } else {
                onRetryWaits(stream, describeUnsupported(event));
                return false;
            }
            return true;
        } catch (Throwable e) { // includes errors such as NoClassDefFoundError
            if (isTransient(e)) {
                throw e;
            }
            LOG.log(
                    Level.ERROR,
                    executor.name + " failed to retry stream " + stream + ", which remains parked",
                    e);
            store.transact(changes -> {
                if (changes.remove(entry)) {
                    changes.park(
                            DeadLetterFactory.withReason(entry, DeadLetterFactory.reasonOf(e)));
                }
                return true;
            });
            return false;
        }
    }
}
