package io.sierra.client.internal.projection;

import io.sierra.client.Appended;
import io.sierra.client.DivergedException;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.MissedEventsException;
import io.sierra.client.Positions;
import io.sierra.client.ProjectionException;
import io.sierra.client.SierraException;
import io.sierra.client.Subscription.State;
import io.sierra.client.Subscription.Status;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.CauseChain;
import io.sierra.client.internal.DaemonThreads;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import io.sierra.client.internal.history.CheckpointVerifier;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.GapPolicy;
import io.sierra.client.internal.subscription.SubscriptionFilter;
import io.sierra.client.internal.subscription.SubscriptionRunner;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.StoredEvent;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs a processor: subscribes to the partitions assigned to this instance and passes their events
 * to a worker. A dedicated thread renews the assignment once a second. That thread owns the state
 * of this class, and publishes a {@link PublishedState} for other threads.
 */
public final class ProcessorRunner extends SubscriptionTask {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long TICK_MILLIS = 1_000;
    private static final long IDLE_MILLIS = 10;

    /** How long to wait for running handlers in a partition that was reassigned. */
    private static final long HANDOVER_MILLIS = 1_000;

    /** The interval for polling the checkpoint of another instance. */
    private static final long POLL_MILLIS = 50;

    /** How long startup waits for this application's event selection to be registered. */
    private static final long REGISTER_MILLIS = 5_000;

    private final ClientContext context;
    private final SelectionRegistrar registration;
    private final PartitionAssignor assignor;
    private final ProcessorWorker<?> worker;
    private final GapPolicy gaps;
    private final SkippedGapCounter skipped;
    private final CheckpointVerifier verifier;
    private final CheckpointReadExecutor reader;
    private final ProcessorStallDetector progress;
    private final QueueMemoryLimiter memory = new QueueMemoryLimiter();
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final CountDownLatch closing = new CountDownLatch(1);

    /** The partitions assigned to this instance. Changed only by the processor's thread. */
    private final Map<Integer, PartitionQueue> partitions = new ConcurrentHashMap<>();

    @Published
    private volatile PublishedState view =
            new PublishedState(SelectionRegistry.NONE, null, "", 0, false);

    /** The number of parked events across all instances. Written by the processor's thread. */
    @Published private volatile int parked;

    private final AtomicLong ticks = new AtomicLong();

    /** The number of resets through this client, which outdate the published state at once. */
    private final AtomicInteger resets = new AtomicInteger();

    /** The id of the latest reset through any client. */
    private String latestReset = "";

    /** The end positions to reach after the start or a reset; null if not known. */
    private @Nullable Map<Integer, Long> catchUpEnds;

    /** The partitions in which only trimmed events can remain before those ends. */
    private final Set<Integer> scannedToEnd = new HashSet<>();

    /** The request for {@link #catchUpEnds}, which may take several ticks. */
    private @Nullable CompletableFuture<Positions> endsRequest;

    /** The server's time at the processor's first start or latest rebuild. */
    @Published private volatile long startMillis;

    private int failedTicks;

    /** True if, in time order, an event for another release stops all partitions. Receiver only. */
    private boolean isPaused;

    /**
     * The state that is visible to other threads.
     *
     * @param blockedReason why events are not being handled; empty if they are
     * @param resets the value of {@link #resets} before the selections were read
     */
    private record PublishedState(
            SelectionRegistry selections,
            @Nullable SubscriptionRunner runner,
            String blockedReason,
            int resets,
            boolean hasCaughtUp) {

        PublishedState withSelections(SelectionRegistry present) {
            return new PublishedState(present, runner, blockedReason, resets, hasCaughtUp);
        }

        PublishedState withRunner(@Nullable SubscriptionRunner current) {
            return new PublishedState(selections, current, blockedReason, resets, hasCaughtUp);
        }

        PublishedState withBlockedReason(String reason) {
            return new PublishedState(selections, runner, reason, resets, hasCaughtUp);
        }

        PublishedState withResets(int count) {
            return new PublishedState(selections, runner, blockedReason, count, hasCaughtUp);
        }

        PublishedState withCaughtUp(boolean isCaughtUp) {
            return new PublishedState(selections, runner, blockedReason, resets, isCaughtUp);
        }
    }

    public ProcessorRunner(
            ClientContext context,
            SelectionRegistrar registration,
            PartitionAssignor assignor,
            ProcessorWorker<?> worker,
            GapPolicy gaps) {
        this.gaps = gaps;
        this.context = context;
        this.registration = registration;
        this.assignor = assignor;
        this.worker = worker;
        this.skipped = new SkippedGapCounter(worker.executor.name);
        this.verifier = new CheckpointVerifier(registration.history);
        this.reader = new CheckpointReadExecutor(worker.executor.name);
        this.progress =
                new ProcessorStallDetector(
                        partitions, worker::successes, ticks::get, this::latestEnds);
    }

    /**
     * Starts the processor and waits until its selection is registered. From then on, older
     * releases no longer skip its events, so the application may append them.
     *
     * @param canRegister false to return immediately, because the checkpoint store is unavailable
     */
    public ProcessorRunner begin(boolean canRegister) {
        context.subscriptions().add(this);
        DaemonThreads.start("sierra-" + name(), this::run);
        DaemonThreads.start("sierra-" + name() + "-monitor", this::logStalls);
        try {
            var unused =
                    firstAttempt.await(canRegister ? REGISTER_MILLIS : 0, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return this;
    }

    private void run() {
        RuntimeException failure = null;
        try {
            do {
                tickOrRewind();
                ticks.incrementAndGet();
            } while (!closing.await(nanosToNextTick(), TimeUnit.NANOSECONDS));
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, name() + " has stopped because of an error", e);
            failure = CauseChain.unchecked(e);
            if (e instanceof DivergedException diverged && closing.getCount() > 0) {
                context.divergences().put(this, diverged);
            }
        } catch (InterruptedException e) {
            // an interrupt stops the processor
        }
        closing.countDown();
        try {
            finish(failure instanceof DivergedException);
        } catch (RuntimeException e) {
            failure = failure == null ? e : failure;
        } finally {
            context.subscriptions().remove(this);
            end.complete(Optional.ofNullable(failure));
        }
    }

    /** Runs on its own thread, because each of the processor's other threads may be stuck. */
    private void logStalls() {
        try {
            while (!closing.await(ProcessorStallDetector.PERIOD_SECONDS, TimeUnit.SECONDS)) {
                if (progress.check()) {
                    LOG.log(Level.WARNING, "{0} is stalled: {1}", name(), state().reason());
                }
            }
        } catch (InterruptedException e) {
            // an interrupt stops the monitor
        }
    }

    /** All processors tick at the same time, so that they can share a database transaction. */
    private static long nanosToNextTick() {
        long period = TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS);
        return period - Math.floorMod(System.nanoTime(), period);
    }

    /** Survives a divergence if the server has moved the checkpoints back to the lost events. */
    private void tickOrRewind() throws InterruptedException {
        try {
            tick();
        } catch (DivergedException e) {
            try {
                if (!registration.awaitRewind(latestReset)) {
                    throw e;
                }
            } catch (UnavailableException unknown) {
                return; // the next tick finds the divergence again
            }
            SubscriptionRunner ended = view.runner();
            if (ended != null && ended.hasEnded()) {
                ended.close();
                view = view.withRunner(null);
            }
        }
    }

    private void tick() {
        SubscriptionRunner current = view.runner();
        if (current != null && current.hasEnded()) {
            current.join(); // rethrows the subscription's failure
        }
        try {
            if (!isAllowed() && !renewSelections()) {
                return;
            }
            CheckpointStore.Summary stored = worker.poll();
            if (!stored.selections().equals(view.selections()) && !renewSelections()) {
                return;
            }
            if (!stored.positions().keySet().containsAll(partitions.keySet())) {
                startOverIfDeleted();
            }
            if (renewPartitions()) {
                subscribe();
            }
            parked = stored.parked();
            worker.onTick(partitions, stored, trimmedEvents()::readParked);
            failedTicks = 0;
            view = view.withBlockedReason("");
            renewCaughtUp();
        } catch (MissedEventsException
                | DivergedException
                | ExpiredEventsException
                | ProjectionException e) {
            throw e;
        } catch (Exception e) {
            failedTicks++;
            view = view.withBlockedReason("positions: " + e);
            if (failedTicks == 2) { // one failure may be a race with another instance's startup
                boolean isKnown = e instanceof UnavailableException; // already logged
                LOG.log(
                        isKnown ? Level.DEBUG : Level.WARNING,
                        "{0} cannot load its checkpoints and will retry: {1}",
                        name(),
                        e);
            }
        }
    }

    private TrimmedEventReader trimmedEvents() {
        return new TrimmedEventReader(
                new EventSearch(context, registration.history, name(), gaps, startMillis), skipped);
    }

    /** Returns true once the event selection is registered and checked; false if closed first. */
    private boolean renewSelections() throws Exception {
        while (closing.getCount() > 0) {
            int knownResets = resets.get();
            SelectionRegistry present;
            try {
                present = registration.renew();
                startMillis = registration.startMillis();
                worker.prepare();
                registration.createStart();
            } finally {
                firstAttempt.countDown();
            }
            if (!present.equals(view.selections())) {
                adopt(present);
            }
            view = view.withResets(knownResets);
            if (present.allows(registration.own)) {
                return true;
            }
            view = view.withBlockedReason("the search for missed events");
            GapPolicy ofSearch = worker.isTransactional() ? gaps : GapPolicy.ALLOW_ALL;
            registration.check(present, worker.deletions(), ofSearch, closing);
        }
        return false;
    }

    /** Restarts from the stored checkpoints, as the new selections may include skipped events. */
    private void adopt(SelectionRegistry present) throws Exception {
        String reset = registration.latestReset();
        if (!reset.equals(latestReset)) {
            startOver();
        }
        unsubscribe();
        release(Set.copyOf(partitions.keySet()));
        latestReset = reset;
        if (present.supersedes(registration.own) && !isSuperseded()) {
            LOG.log(
                    Level.INFO,
                    "{0} is pausing: another release of the application handles more event types or"
                            + " versions and takes over",
                    name());
        }
        view = view.withSelections(present);
    }

    /** Reopens all partitions, as a restart would, if checkpoints have been deleted. */
    private void startOverIfDeleted() throws Exception {
        if (!worker.positions().keySet().containsAll(partitions.keySet())) {
            worker.prepare();
            registration.createStart();
            LOG.log(
                    Level.WARNING,
                    "{0} is starting over, because its checkpoints were deleted",
                    name());
            startOver();
            release(Set.copyOf(partitions.keySet()));
        }
    }

    /** Forgets the progress, because all events are replayed. */
    private void startOver() {
        catchUpEnds = null;
        endsRequest = null;
        scannedToEnd.clear();
        view = view.withCaughtUp(false);
        unsubscribe();
        skipped.clear();
    }

    /** Checks whether the instances have reached the ends that the partitions had at the start. */
    private void renewCaughtUp() throws Exception {
        if (view.hasCaughtUp()) {
            return;
        }
        Map<Integer, Long> ends = catchUpEnds;
        try {
            if (ends == null) {
                if (endsRequest == null || endsRequest.isCompletedExceptionally()) {
                    endsRequest = context.endPositions();
                }
                ends = new TreeMap<>(endsRequest.get(TICK_MILLIS, TimeUnit.MILLISECONDS).next());
                catchUpEnds = ends;
            }
            view = view.withCaughtUp(haveReached(ends));
        } catch (ExecutionException | TimeoutException | SierraException e) {
            LOG.log(Level.DEBUG, "{0} cannot determine whether it has caught up: {1}", name(), e);
        }
    }

    /** The checkpoints of other instances may stay before events that are not selected. */
    private boolean haveReached(Map<Integer, Long> ends) throws Exception {
        Map<Integer, Long> stored =
                partitions.keySet().containsAll(ends.keySet()) ? Map.of() : worker.positions();
        Map<Integer, Long> unreached = new TreeMap<>();
        for (int partition : ends.keySet()) {
            PartitionQueue queue = partitions.get(partition);
            long start =
                    queue == null ? stored.getOrDefault(partition, 0L) : queue.handledPosition();
            long end = ends.getOrDefault(partition, 0L);
            if (start < end) {
                if (queue != null || hasSelectedEvent(partition, start, end)) {
                    return false;
                }
                unreached.put(partition, end);
            }
        }
        return trimmedEvents().firstSelected(stored, unreached, view.selections()).isEmpty();
    }

    private boolean hasSelectedEvent(int partition, long start, long end) {
        if (!scannedToEnd.contains(partition)
                && view.selections().firstSelected(worker.lookup, partition, start, end) < end) {
            return true;
        }
        scannedToEnd.add(partition);
        return false;
    }

    @Override
    public boolean hasCaughtUp() {
        PublishedState seen = view;
        return seen.hasCaughtUp() && seen.resets() == resets.get() && closing.getCount() > 0;
    }

    /** Stops trusting the known progress until the checkpoints are reloaded after a reset. */
    public void onReset() {
        resets.incrementAndGet();
    }

    /** Returns true if this processor is running, and has found its tables in a poll's database. */
    public boolean usesTablesOf(PollingQueryBatcher poll) {
        return closing.getCount() > 0 && worker.usesTablesOf(poll);
    }

    private boolean isSuperseded() {
        return view.selections().supersedes(registration.own);
    }

    /** Renews the partition assignment; returns true if the processor must resubscribe. */
    private boolean renewPartitions() throws Exception {
        Set<Integer> own = assignor.renew(isSuperseded());
        Set<Integer> lost = new TreeSet<>();
        Set<Integer> added = new TreeSet<>(own);
        partitions.forEach((partition, queue) -> {
            if (own.contains(partition) && !queue.isClosed()) {
                added.remove(partition);
            } else {
                lost.add(partition);
            }
        });
        if (lost.isEmpty() && added.isEmpty()) {
            return view.runner() == null
                    || partitions.values().stream().anyMatch(PartitionQueue::needsResubscribe);
        }
        if (worker.isInTimeOrder()) { // or queued events would overtake those that are read again
            lost.addAll(partitions.keySet());
            added.addAll(own);
        }
        unsubscribe();
        release(lost);
        if (!added.isEmpty()) {
            partitions.putAll(worker.open(added, view.selections(), memory));
        }
        return true;
    }

    /** Gives up partitions, waiting briefly for their running handlers. */
    private void release(Set<Integer> lost) {
        List<PartitionQueue> queues = closeQueues(lost);
        var unused = awaitIdle(queues, HANDOVER_MILLIS);
        List<Long> saved;
        do { // a slow handler may return while the checkpoints are being stored
            saved = handledPositions(queues);
            worker.saveLast(queues, latestReset);
        } while (!saved.equals(handledPositions(queues)));
        queues.forEach(this::forget);
    }

    private static List<Long> handledPositions(List<PartitionQueue> queues) {
        return queues.stream().map(PartitionQueue::handledPosition).toList();
    }

    /** Returns the closed queues in the order in which transactions lock their checkpoints. */
    private List<PartitionQueue> closeQueues(Set<Integer> lost) {
        List<PartitionQueue> queues = lost.stream().sorted().map(partitions::get).toList();
        queues.forEach(PartitionQueue::close);
        return queues;
    }

    private void forget(PartitionQueue queue) {
        queue.clear();
        partitions.remove(queue.partition);
    }

    /** Returns false if a handler is still running after the timeout. */
    private static boolean awaitIdle(List<PartitionQueue> queues, long timeoutMillis) {
        long start = System.nanoTime();
        try {
            while (!queues.stream().allMatch(PartitionQueue::isIdle)
                    && System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(timeoutMillis)) {
                TimeUnit.MILLISECONDS.sleep(IDLE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return queues.stream().allMatch(PartitionQueue::isIdle);
    }

    private void subscribe() {
        unsubscribe();
        isPaused = false;
        Map<Integer, AnchoredCheckpoint> start = new TreeMap<>();
        partitions.forEach((partition, queue) -> {
            var unused = queue.prepareResubscribe();
            start.put(partition, queue.receivedCheckpoint());
        });
        if (!start.isEmpty()) {
            SelectionRegistry selections = view.selections();
            SubscriptionRunner runner =
                    new SubscriptionRunner(
                                    /* name= */ "",
                                    context,
                                    registration.history,
                                    new SubscriptionFilter(
                                            null,
                                            0,
                                            worker.deletions().widen(selections.prefixes()),
                                            start.keySet()),
                                    worker.deletions().widen(selections.names()),
                                    new Positions(new AnchoredPositions(start, startMillis)),
                                    this::onEvent,
                                    caughtUp -> {})
                            .checking(name(), gaps, skipped::onSkipped);
            if (worker.isInTimeOrder()) {
                runner = runner.inTimeOrder(feedName());
            }
            view = view.withRunner(runner);
            var unused = runner.begin(this::onPosition);
        }
    }

    /** Returns the name in {@code ESUBS}: the client's name, if any, and the processor's. */
    private String feedName() {
        String client = context.connector().name();
        return (client.isEmpty() ? "" : client + "/") + name();
    }

    /** Ends the subscription, which makes this thread the receiver of all partitions. */
    private void unsubscribe() {
        SubscriptionRunner current = view.runner();
        if (current != null) {
            view = view.withRunner(null);
            memory.setUnlimited(true);
            current.closeAndJoin();
            memory.setUnlimited(false);
        }
    }

    private void onEvent(StoredEvent event) {
        PartitionQueue queue = partitions.get(event.partition());
        if (queue == null || isPaused || view.runner() == null) {
            return;
        }
        if (!worker.accepts(queue, event)) {
            isPaused = worker.isInTimeOrder() && queue.unsupported() != null;
        } else if (queue.add(event)) {
            worker.onEvent(queue, event);
            memory.await();
        }
    }

    /** Advances past events that the subscription filtered out. */
    private void onPosition(int partition, AnchoredCheckpoint next) {
        PartitionQueue queue = partitions.get(partition);
        if (queue != null && !isPaused && view.runner() != null) {
            queue.skipTo(next);
        }
    }

    /** Releases everything. Checkpoints of a replaced history must not overwrite restored ones. */
    private void finish(boolean hasDiverged) {
        try {
            unsubscribe();
        } finally {
            worker.executor.end();
            List<PartitionQueue> queues = closeQueues(partitions.keySet());
            if (!awaitIdle(queues, HANDOVER_MILLIS) && !hasDiverged) {
                // The application may exit before a slow handler returns.
                worker.saveLast(queues, latestReset);
            }
            var unused = awaitIdle(queues, Long.MAX_VALUE);
            if (!hasDiverged) {
                worker.saveLast(queues, latestReset);
            }
            queues.forEach(this::forget);
            try {
                registration.end();
                assignor.end();
            } catch (Exception e) {
                LOG.log(
                        Level.DEBUG,
                        "failed to release the processor lease; other instances take over when it"
                                + " expires",
                        e);
            }
        }
    }

    @Override
    public State state() {
        if (end.isDone()) {
            return ended(end.join().orElse(null));
        }
        PublishedState seen = view;
        SubscriptionRunner current = seen.runner();
        String reason =
                seen.blockedReason().isEmpty()
                        ? worker.blockedReason(partitions.values())
                        : seen.blockedReason();
        if (!reason.isEmpty()) {
            return waiting(reason);
        }
        State state = subscriptionState(current);
        String stall = progress.stall();
        return stall.isEmpty()
                ? state
                : waiting(state.reason().isEmpty() ? stall : state.reason() + "; " + stall);
    }

    private State subscriptionState(@Nullable SubscriptionRunner current) {
        if (current == null) {
            return waiting(
                    isSuperseded()
                            ? "another release of the application that handles more event types or"
                                    + " versions is running"
                            : "partitions");
        }
        State state = current.state();
        if (state.status() == Status.ENDED) { // the processor is resubscribing, or has yet to end
            return waiting("subscription: " + state.reason());
        }
        return skipped.count() > 0 && state.equals(RUNNING)
                ? new State(state.status(), "skipped expired events: at least " + skipped.count())
                : state;
    }

    @Override
    public Positions positions() {
        Map<Integer, AnchoredCheckpoint> positions = new TreeMap<>();
        partitions.forEach(
                (partition, queue) -> positions.put(partition, queue.handledCheckpoint()));
        positions.values().removeIf(checkpoint -> checkpoint.position() == 0);
        return new Positions(new AnchoredPositions(positions));
    }

    @Override
    public boolean awaitPast(Appended appended, Duration timeout) {
        ReadYourWritesCheck wait =
                new ReadYourWritesCheck(
                        worker, reader, this::trimmedEvents, appended, timeout.toNanos());
        while (true) {
            ReadYourWritesCheck.Result result =
                    isAllowed()
                            ? wait.check(partitions.get(appended.partition()), view.selections())
                            : ReadYourWritesCheck.Result.WAITING;
            long leftNanos = wait.leftNanos();
            if (result != ReadYourWritesCheck.Result.WAITING) {
                return result == ReadYourWritesCheck.Result.HANDLED
                        && verifier.isInStore(appended.partition(), wait.checkpoint(), leftNanos);
            }
            if (leftNanos < 0 || closing.getCount() == 0 || !awaitProgress(appended)) {
                return false;
            }
        }
    }

    /** Waits for progress or for one polling interval. Returns false if interrupted. */
    private boolean awaitProgress(Appended appended) {
        PartitionQueue queue = partitions.get(appended.partition());
        try {
            if (queue != null
                    && isAllowed()
                    && queue.handledPosition() <= appended.lastSequence()) {
                queue.awaitPast(
                        appended.lastSequence(), TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
            } else {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns false while any event may turn out to be a missed event, or to need a replay. */
    private boolean isAllowed() {
        PublishedState seen = view;
        return seen.selections().allows(registration.own) && seen.resets() == resets.get();
    }

    public String name() {
        return worker.executor.name;
    }

    /** Returns the number of unhandled events, or NaN if the leaders do not reply in a second. */
    public double lagEvents() {
        Map<Integer, Long> ends = latestEnds();
        return ends == null
                ? Double.NaN
                : new LagCounter(new EventLookup(context.dispatcher()))
                        .count(partitions.values(), ends);
    }

    /** Returns the end positions, cached for a second, or null if the leaders do not reply. */
    private @Nullable Map<Integer, Long> latestEnds() {
        return context.recentEnds().get(context::endPositions).map(Positions::next).orElse(null);
    }

    /** Returns the age of the oldest unhandled event, or NaN if the leaders do not reply. */
    public double lagMillis() {
        if (latestEnds() == null) {
            return Double.NaN;
        }
        long now = System.currentTimeMillis();
        return partitions.values().stream()
                .map(PartitionQueue::waitingSince)
                .filter(Objects::nonNull)
                .mapToLong(time -> Math.max(0, now - time))
                .max()
                .orElse(0);
    }

    public double retries() {
        return worker.retries();
    }

    public double expired() {
        return skipped.count();
    }

    public double parked() {
        return parked;
    }

    @Override
    public void awaitProgressStored(long timeoutNanos) {
        if (!endsWithin(timeoutNanos)) {
            LOG.log(
                    Level.WARNING,
                    "{0} has not stopped before its client closed, so its last checkpoints may not"
                            + " be stored",
                    name());
        }
    }

    @Override
    public void close() {
        closing.countDown();
        context.divergences().remove(this);
    }
}
