package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.consumers.gaps.Verdict;
import io.sierra.consumers.subscription.ReadyCursorQueue.Entry;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanSkipBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers events from the log to a subscriber. It reads while the subscriber is ready, the window
 * is open and committed events remain, and is idle otherwise. It stores only positions, so a
 * lagging subscription uses no extra memory. History and live events are both read from the log, so
 * there is no switch-over at which an event could be lost or duplicated.
 *
 * <p>If no replica of a remote partition responds, the subscription retries that partition and
 * continues with the rest. It treats a corrupt or offline partition the same way if the subscriber
 * {@linkplain Subscriber#toleratesPartitionFailures requests it}.
 *
 * <p>Events never wait for a read barrier, but the report that it has caught up does. It ends if
 * its node is cut off. See {@link StalenessGuard}.
 *
 * <p>With a {@linkplain GapSettings#check gap check}, it stops before the first gap.
 *
 * <p>When it {@linkplain #changePartitions changes partitions}, cursors continue to count, and
 * events already sent can still be acknowledged.
 */
public final class Subscription implements SubscriptionController {
    private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

    /** Number of events to read before yielding the thread. */
    private static final int SLICE_EVENTS = 2048;

    /** Budget, in events, charged for reading a source even if it is empty. */
    private static final int SOURCE_COST = 8;

    /** Delay before an unreadable partition is retried. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Approximate memory use of a subscription, excluding its sources. */
    private static final int HELD_BYTES = 1 << 10;

    private final UUID id;
    private final WatcherRegistry tails;
    private final SubscriptionContext owner;
    private final EventFilter filter;
    private final StalenessGuard guard;
    private final Runnable resume = this::resume;
    private final Subscriber subscriber;
    private final boolean outlivesFailures;
    private final DeliveryWindow window;
    private final DeliveryPump pump;
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    private final AtomicBoolean ended = new AtomicBoolean();

    /** By partition id: why the last read failed. Written only by {@link DeliveryPump}. */
    private final Map<Integer, String> readProblems = new ConcurrentHashMap<>();

    /** Tasks that other threads have submitted to {@link DeliveryPump}. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** The streams or partitions being read. Replaced only by {@link DeliveryPump}. */
    @Published private volatile ReadyCursorQueue sources;

    /** Whether all sources are queued; reading earlier could falsely report being caught up. */
    @Published private volatile boolean started;

    /** Cursor of the next event to deliver. Written only by {@link DeliveryPump}. */
    @Published private volatile long nextCursor;

    /** Creates an unstarted subscription; {@code threads} picks an executor by partition ids. */
    Subscription(
            UUID id,
            List<? extends EventReadCursor> sources,
            SubscriptionSettings settings,
            Subscriber subscriber,
            SubscriptionContext owner,
            Function<int[], Executor> threads) {
        this.id = id;
        this.tails = owner.watcherRegistry();
        this.owner = owner;
        this.filter = settings.filter();
        this.guard = settings.guard();
        this.subscriber = subscriber;
        this.outlivesFailures = subscriber.toleratesPartitionFailures();
        this.window = new DeliveryWindow(settings.window());
        this.pump = new DeliveryPump(threads, settings, new SubscriptionPositionsView(sources));
        this.sources = new ReadyCursorQueue(sources, tails, pump);
    }

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public void start() {
        watch(sources);
        guard.addIsolationListener(resume);
        if (ended.get()) {
            guard.removeIsolationListener(resume);
        }
        started = true;
        pump.signal();
    }

    private void watch(ReadyCursorQueue fresh) {
        fresh.watch();
        for (Entry entry : fresh.all()) {
            fresh.queue(entry);
            Failure reason = owner.offlineReason(entry.source.partitionId());
            if (reason != null) {
                entry.onFailure(reason);
            }
        }
        if (ended.get()) {
            fresh.unwatch();
        }
    }

    /**
     * Runs a task between two reads, on the thread that calls the subscriber, followed by {@link
     * Subscriber#flush}. Tasks run in order after {@link #start}, even if the subscriber is not
     * ready; {@link #end} drops pending tasks. Thread-safe; never blocks.
     */
    public void execute(Runnable task) {
        tasks.add(task);
        pump.signal();
    }

    /**
     * Replaces the partitions of a partition subscription. With no partitions it sends nothing, not
     * even heartbeats. Call only from a task passed to {@link #execute}.
     *
     * @param starts next sequence to read, by partition id; the partitions must exist
     */
    public void changePartitions(SortedMap<Integer, Long> starts, GapSettings gaps) {
        List<EventReadCursor> partitions = new ArrayList<>();
        starts.forEach((partitionId, next) ->
                partitions.add(gaps.newCursor(partitionId, new Start.At(next), owner.reader())));
        pump.restart(new SubscriptionPositionsView(partitions), gaps.deliveryMillis());
        sources.unwatch();
        sources = new ReadyCursorQueue(partitions, tails, pump);
        owner.onSourcesChanged(this);
        watch(sources);
    }

    /** Returns true if the subscription has ended for any reason. Thread-safe. */
    public boolean hasEnded() {
        return ended.get();
    }

    @Override
    public void resume() {
        pump.signal();
    }

    @Override
    public void acknowledge(long cursor) {
        window.acknowledge(cursor, nextCursor);
        pump.signal();
    }

    @Override
    public void end() {
        if (ended.compareAndSet(false, true)) {
            owner.onEnded(this);
            sources.unwatch();
            guard.removeIsolationListener(resume);
            pump.cancelTimer();
        }
    }

    @Override
    public long heldBytes() {
        return HELD_BYTES + sources.heldBytes();
    }

    @Override
    public SubscriptionProgress progress() throws IOException {
        List<SubscriptionProgress.Position> found = new ArrayList<>();
        for (Entry watched : sources.all()) {
            found.add(watched.source.progress(owner.reader().withoutRetries()));
        }
        long acknowledged = window.acknowledgedEnd(); // read first, so it cannot exceed nextCursor
        return new SubscriptionProgress(
                nextCursor, acknowledged, window.width(), List.copyOf(found));
    }

    /** Returns why the last read of a partition failed, or null. Thread-safe. */
    public @Nullable String lastReadError(int partitionId) {
        return readProblems.get(partitionId);
    }

    int sourceCount() {
        return sources.size();
    }

    private EventReader readerSince(long deliveryMillis) {
        return owner.reader().withoutRetries().since(deliveryMillis);
    }

    private void fail(Failure reason) {
        if (failure.compareAndSet(null, reason)) {
            pump.signal();
        }
    }

    /** Reads the log and calls the subscriber, on one thread at a time. */
    private final class DeliveryPump extends CoalescingTask implements ReadyCursorQueue.Listener {
        private final boolean reportsCaughtUp;
        private final CaughtUpCheck caughtUp = new CaughtUpCheck(guard, owner, resume);
        private final HeartbeatTimer heartbeat;
        @Published private volatile @Nullable Future<?> timer;
        private SubscriptionPositionsView positions;
        private EventReader reader;

        /** Sources that could not be read, to be retried when {@link #isRetryDue}. */
        private final Set<Entry> unreadable = new LinkedHashSet<>();

        @Published private volatile boolean isRetryDue = true;

        /** Number of leading entries of {@link #sources} whose start position is resolved. */
        private int resolvedSources;

        /** Number of events that the current run may still read. */
        private int budget;

        /** The expired events that the current run may still skip. */
        private ScanSkipBudget skips = new ScanSkipBudget();

        /** Whether any position has changed since the sources were last read to their ends. */
        private boolean moved = true;

        /** Whether the subscriber has yet to be told that it has caught up. */
        private boolean owesCaughtUp;

        /** Whether the subscriber needs a flush before it accepts more events. */
        private boolean full;

        private final EventVisitor visitor = this::onEvent;
        private final EventVisitor redelivery = this::send;

        /** Whether a matching event was held back because the window is closed. */
        private boolean windowClosed;

        /** Whether the subscriber is receiving an event, so a failure leaves a partial message. */
        private boolean isDelivering;

        private @Nullable EventReadCursor current;

        private boolean isInTask;

        /** Whether a gap has permanently stopped the delivery. Tasks still run. */
        private boolean isAtGap;

        DeliveryPump(
                Function<int[], Executor> threads,
                SubscriptionSettings settings,
                SubscriptionPositionsView positions) {
            super(
                    task -> threads.apply(sources.partitionIds()).execute(task),
                    owner.archiveThreads());
            this.positions = positions;
            this.reader = readerSince(settings.deliveryMillis());
            this.reportsCaughtUp = settings.reportsCaughtUp();
            this.heartbeat =
                    new HeartbeatTimer(
                            TimeUnit.MILLISECONDS.toNanos(settings.heartbeatMillis()),
                            owner.connectivity().isolationTimeout().toNanos(),
                            owner::nanoTime);
        }

        @Override
        public void onCursorQueued() {
            signal();
        }

        @Override
        public void onFailure(Entry entry, Failure reason) {
            if (outlivesFailures) {
                entry.onEventsAvailable(); // the next run marks it unreadable
            } else {
                fail(reason);
            }
        }

        @Override
        protected void work() {
            if (ended.get() || !started) {
                return;
            }
            Failure cutOff = guard.isolationFailure();
            try {
                if (cutOff != null) {
                    fail(cutOff); // even old events may have been erased
                } else if (!tasks.isEmpty()) {
                    runTasks();
                } else if (sources.size() > 0 && !isAtGap) {
                    read(this::deliver);
                }
            } catch (CommandRejectedException e) {
                onRejected(e);
            } catch (IOException | RuntimeException | Error e) {
                failBecauseOf(e);
            }
            Failure reason = failure.get();
            if (reason != null && !ended.get()) {
                end();
                subscriber.onFailure(reason);
            }
            subscriber.flush();
        }

        private void onRejected(CommandRejectedException rejection) {
            if (Verdict.isGapError(rejection)) {
                isAtGap = true;
                subscriber.onGap(rejection.errorReply());
            } else {
                failBecauseOf(rejection);
            }
        }

        private void runTasks() {
            isInTask = true;
            while (!tasks.isEmpty() && !ended.get()) {
                tasks.remove().run();
            }
            isInTask = false;
            signal(); // new partitions may need a different executor
        }

        /** Resets all per-source state when the sources are replaced. */
        void restart(SubscriptionPositionsView newPositions, long deliveryMillis) {
            assert isInTask : "only a task of the subscription may change its partitions";
            positions = newPositions;
            reader = readerSince(deliveryMillis);
            unreadable.clear();
            readProblems.clear();
            resolvedSources = 0;
            moved = true;
            caughtUp.invalidate();
            heartbeat.restart();
        }

        /** Fails this subscription after an unexpected error; no shared state is affected. */
        private void failBecauseOf(Throwable problem) {
            LOG.warn("subscription {} was terminated by an error", id, problem);
            fail(new Failure.ReadFailed(String.valueOf(problem.getMessage())));
        }

        /** Tries to deliver an event that another thread read; returns true on success. */
        @Override
        public boolean offer(EventReadCursor source, EventView event) {
            if (!tryEnter()) {
                return false;
            }
            try {
                return isAtEnd() && source.isNext(event) && deliver(source, event);
            } finally {
                leave();
            }
        }

        private boolean isAtEnd() {
            return started
                    && resolvedSources == sources.size()
                    && !ended.get()
                    && failure.get() == null
                    && !sources.hasQueued()
                    && subscriber.isReady();
        }

        private boolean deliver(EventReadCursor source, EventView event) {
            try {
                current = source;
                windowClosed = false;
                onEvent(event);
                if (!windowClosed) {
                    full = false;
                    reportIfCaughtUp();
                    checkHeartbeat();
                }
            } catch (RuntimeException | Error e) {
                failBecauseOf(e);
            }
            subscriber.flush();
            return !windowClosed;
        }

        private void deliver() throws IOException {
            budget = SLICE_EVENTS;
            skips = new ScanSkipBudget();
            if (isRetryDue) {
                unreadable.forEach(sources::queue);
                unreadable.clear();
            }
            if (!begin()) {
                return;
            }
            boolean canContinue = true;
            while (canContinue
                    && budget > 0
                    && !skips.isExhausted()
                    && failure.get() == null
                    && tasks.isEmpty()) {
                canContinue = step();
                if (full) {
                    full = false;
                    subscriber.flush();
                }
            }
            checkHeartbeat();
            if (canContinue) {
                signal();
            }
        }

        /** Delivers from one source; returns false if nothing more can be delivered now. */
        private boolean step() throws IOException {
            if (!subscriber.isReady()) {
                caughtUp.invalidate(); // the socket can stay full for any time
                return false;
            }
            if (redeliver()) {
                return true;
            }
            if (reportIfCaughtUp()) {
                return false;
            }
            boolean isWindowOpen = readNext();
            if (!isWindowOpen) {
                caughtUp.invalidate(); // the acknowledgement can take any time
            }
            return isWindowOpen;
        }

        /**
         * Resolves the start positions, possibly over several runs; returns true when all are
         * resolved. Nothing is read before then, so one unreadable source delays all sources.
         */
        private boolean begin() throws IOException {
            if (outlivesFailures) {
                resolvedSources = sources.size(); // all positions are explicit
            }
            while (resolvedSources < sources.size() && budget > 0) {
                if (isNextLoading() || !isRetryDue) {
                    return false;
                }
                EventReadCursor source = sources.all().get(resolvedSources).source;
                Failure reason = owner.offlineReason(source.partitionId());
                if (reason != null) {
                    fail(reason); // it went offline while loading
                    return false;
                }
                try {
                    boolean hasBegun = source.begin(reader);
                    resolvedSources += hasBegun ? 1 : 0;
                    budget -= hasBegun ? SOURCE_COST : SLICE_EVENTS;
                } catch (PartitionUnreachableException _) {
                    retryLater();
                    checkHeartbeat();
                }
            }
            if (resolvedSources < sources.size()) {
                signal();
                return false;
            }
            return true;
        }

        private boolean redeliver() throws IOException {
            try {
                boolean hasProgressed =
                        window.isOpenFor(nextCursor)
                                && subscriber.redeliver(sources.hasQueued(), redelivery);
                budget -= hasProgressed ? SOURCE_COST : 0;
                return hasProgressed;
            } catch (IOException e) {
                if (isDelivering || e instanceof ReaderPoolGuard.InArchiveException) {
                    throw e;
                }
                return false; // the subscriber tries again later
            }
        }

        private boolean isNextLoading() {
            return owner.isLoading(sources.all().get(resolvedSources).source.partitionId());
        }

        private void retryLater() {
            if (isRetryDue) {
                isRetryDue = false;
                var _ =
                        owner.schedule(
                                RETRY_NANOS,
                                () -> {
                                    isRetryDue = true;
                                    signal();
                                });
            }
        }

        /** Returns true if no source is queued, and notifies the subscriber if it has caught up. */
        private boolean reportIfCaughtUp() {
            if (sources.hasQueued()) {
                return false;
            }
            if (!unreadable.isEmpty()) {
                return true; // not caught up, but nothing is readable now
            }
            if (moved) {
                moved = false;
                owesCaughtUp = reportsCaughtUp;
                subscriber.onReadToEnd(positions);
            }
            if (owesCaughtUp && caughtUp.tryConfirm(sources)) {
                owesCaughtUp = false;
                subscriber.onCaughtUp(positions);
                heartbeat.onSent();
            }
            return true;
        }

        /** Reads the next source; returns false if delivery must wait for an acknowledgement. */
        private boolean readNext() throws IOException {
            // With a filter, read even if the window is closed: skipped events do not consume it.
            boolean shouldRead = !EventFilter.ALL.equals(filter) || window.isOpenFor(nextCursor);
            Entry watched = shouldRead ? sources.poll() : null;
            if (watched == null) {
                return false;
            }
            budget -= SOURCE_COST;
            EventReadCursor source = watched.source;
            current = source;
            windowClosed = false;
            if (outlivesFailures && (unreadable.contains(watched) || !isServed(source))) {
                retrySourceLater(watched);
                return true;
            }
            boolean more;
            try {
                long before = source.position();
                more = source.readToEnd(reader, filter.query(), skips, visitor);
                moved |= source instanceof PartitionReadCursor && source.position() != before;
            } catch (ReaderPoolGuard.InArchiveException e) {
                sources.queue(watched);
                full = false; // the end of this run flushes
                throw e;
            } catch (IOException e) {
                if (isDelivering
                        || !(outlivesFailures || e instanceof PartitionUnreachableException)) {
                    throw e;
                }
                readProblems.put(source.partitionId(), String.valueOf(e.getMessage()));
                retrySourceLater(watched);
                return true;
            }
            readProblems.remove(source.partitionId());
            if (more || windowClosed) { // the held-back event may be the last one
                sources.queue(watched);
            }
            return !windowClosed;
        }

        private boolean isServed(EventReadCursor source) {
            return owner.offlineReason(source.partitionId()) == null
                    && !owner.isLoading(source.partitionId());
        }

        private void retrySourceLater(Entry watched) {
            unreadable.add(watched);
            retryLater();
        }

        private boolean onEvent(EventView event) {
            budget--;
            boolean wanted = filter.matches(event);
            windowClosed =
                    wanted && !(window.isOpenFor(nextCursor) && subscriber.hasWindowCapacity());
            if (windowClosed) {
                return false;
            }
            Objects.requireNonNull(current).advancePast(event);
            moved = true;
            return wanted ? send(event) : budget > 0;
        }

        private boolean send(EventView event) {
            long cursor = nextCursor;
            moved = true;
            nextCursor = cursor + 1;
            heartbeat.onSent();
            isDelivering = true;
            full = !subscriber.onEvent(cursor, event);
            isDelivering = false;
            return !full && budget > 0;
        }

        /** Sends a due heartbeat, unless the node is isolated and may be missing events. */
        private void checkHeartbeat() {
            if (!heartbeat.needsTimer()) {
                return;
            }
            int unheard = firstUnreachablePartition();
            boolean isIsolated = unheard != LeaderConnectivity.COMPLETE;
            if (heartbeat.isDue()) {
                if (!isIsolated && resolvedSources == sources.size() && subscriber.isReady()) {
                    subscriber.onHeartbeat(positions);
                }
                heartbeat.onSent();
            }
            boolean isAllSent = !sources.hasQueued() || resolvedSources < sources.size();
            if (heartbeat.hasTimedOut(isIsolated) && isAllSent) {
                fail(new Failure.NoLeader(unheard));
            }
            timer = owner.schedule(heartbeat.nextCheckNanos(), this::onTimer);
            if (ended.get()) {
                cancelTimer();
            }
        }

        private int firstUnreachablePartition() {
            LeaderConnectivity connectivity = owner.connectivity();
            return outlivesFailures && connectivity.isMajorityReachable()
                    ? LeaderConnectivity.COMPLETE
                    : connectivity.firstUnreachablePartition(sources.partitionIds());
        }

        /** Cancels the timer, which would otherwise keep an ended subscription in memory. */
        void cancelTimer() {
            Future<?> running = timer;
            if (running != null) {
                running.cancel(false);
            }
        }

        private void onTimer() {
            heartbeat.onTimer();
            signal();
        }
    }
}
