package io.sierra.cluster.subscription;

import io.sierra.cluster.subscription.WatchedSources.Entry;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.SharedThreads;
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
 * Delivers events of the log to a subscriber, from its positions on. It reads on while the
 * subscriber is ready, the window is open and there is something confirmed that it has not read;
 * otherwise it rests until one of the three changes. It holds no events, so one that lags costs
 * positions and nothing else, however far the end is.
 *
 * <p>A partition may be on other nodes, and none of them may answer. The subscription then goes on
 * with other partitions and tries that one again. It does the same with a partition that is damaged
 * or out of service if its subscriber {@linkplain Subscriber#outlivesFailedPartitions wants that}.
 *
 * <p>History and live events are read alike, from the log, so there is no point at which an event
 * could be lost or doubled between the two.
 *
 * <p>It can {@linkplain #changePartitions change its partitions} while it runs. Cursors count on,
 * and whatever was sent can still be acknowledged.
 */
public final class Subscription implements Feed {
    private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

    /** Number of events that are read before others get their turn. */
    private static final int SLICE_EVENTS = 2048;

    /** Cost of reading a stream or partition that may have nothing, as a number of events. */
    private static final int SOURCE_COST = 8;

    /** Pause before a partition is tried again that could not be read. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Approximate memory that it takes besides its sources. */
    private static final int HELD_BYTES = 1 << 10;

    private final UUID id;
    private final EventReader reader;
    private final Tails tails;
    private final SubscriptionOwner owner;
    private final EventFilter filter;
    private final Subscriber subscriber;
    private final boolean outlivesFailures;
    private final Window window;
    private final Pump pump;
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    private final AtomicBoolean ended = new AtomicBoolean();

    /** Reasons why the last read of a partition has failed, by its id. Written by the pump. */
    private final Map<Integer, String> readProblems = new ConcurrentHashMap<>();

    /** Tasks of other threads for the pump. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Streams or partitions that are read. Replaced by the pump. */
    @Published private volatile WatchedSources sources;

    /**
     * Whether every source is watched and queued. Nothing is read before, for otherwise the end
     * would seem to be reached when only some sources had been read.
     */
    @Published private volatile boolean started;

    /** Cursor of the next event. Written by the pump. */
    @Published private volatile long nextCursor;

    /**
     * Creates a subscription that has not started.
     *
     * @param threads chooses the executor for reading the partitions with these ids
     */
    Subscription(
            UUID id,
            List<? extends Source> sources,
            SubscriptionSettings settings,
            Subscriber subscriber,
            SubscriptionOwner owner,
            Function<int[], Executor> threads) {
        this.id = id;
        this.reader = owner.reader().withoutRetries();
        this.tails = owner.tails();
        this.owner = owner;
        this.filter = settings.filter();
        this.subscriber = subscriber;
        this.outlivesFailures = subscriber.outlivesFailedPartitions();
        this.window = new Window(settings.window(), settings.acknowledgedEnd());
        this.nextCursor = settings.firstCursor();
        this.pump = new Pump(threads, settings, new SourcePositions(sources));
        this.sources = new WatchedSources(sources, tails, pump);
    }

    @Override
    public UUID id() {
        return id;
    }

    @Override
    public void start() {
        watch(sources);
        started = true;
        pump.signal();
    }

    private void watch(WatchedSources fresh) {
        fresh.watch();
        for (Entry entry : fresh.all()) {
            fresh.queue(entry);
            Failure reason = owner.outOfService(entry.source.partitionId());
            if (reason != null) {
                entry.onFailure(reason);
            }
        }
        if (ended.get()) {
            fresh.unwatch();
        }
    }

    /**
     * Runs a task on the thread that calls the subscriber, between two reads; {@link
     * Subscriber#flush} follows. Tasks run in order, even if the subscriber is not ready. They wait
     * for {@link #start}, and those that still wait at {@link #end} are dropped. Any thread; never
     * blocks.
     */
    public void execute(Runnable task) {
        tasks.add(task);
        pump.signal();
    }

    /**
     * Reads these partitions from now on, and no others. Without any it tells nothing, not even
     * heartbeats. Only for a task of {@link #execute}, in a subscription to partitions.
     *
     * @param starts sequence to read next, by the id of an existing partition
     */
    public void changePartitions(SortedMap<Integer, Long> starts) {
        List<Source> partitions = new ArrayList<>();
        starts.forEach(
                (partitionId, next) -> partitions.add(new PartitionSource(partitionId, next)));
        pump.restart(new SourcePositions(partitions));
        sources.unwatch();
        sources = new WatchedSources(partitions, tails, pump);
        owner.onChanged(this);
        watch(sources);
    }

    /** Whether it has ended, for whatever reason. Any thread. */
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
            pump.cancelTimer();
        }
    }

    @Override
    public long heldBytes() {
        return HELD_BYTES + sources.heldBytes();
    }

    @Override
    public Progress progress() throws IOException {
        List<Progress.Position> found = new ArrayList<>();
        for (Entry watched : sources.all()) {
            found.add(watched.source.progress(reader));
        }
        long acknowledged = window.acknowledgedEnd(); // before what was sent, which is not less
        return new Progress(nextCursor, acknowledged, window.width(), List.copyOf(found));
    }

    /** Reason why the last read of a partition has failed; null if it has not. Any thread. */
    public @Nullable String readProblemOf(int partitionId) {
        return readProblems.get(partitionId);
    }

    /** Number of streams or partitions. */
    int sourceCount() {
        return sources.size();
    }

    private void fail(Failure reason) {
        if (failure.compareAndSet(null, reason)) {
            pump.signal();
        }
    }

    /** The thread of the subscription. */
    private final class Pump extends SerialTask implements WatchedSources.Listener {
        private final boolean tellsCaughtUp;
        private final Heartbeat heartbeat;
        @Published private volatile @Nullable Future<?> timer;
        private SourcePositions positions;

        /** Sources that could not be read; they are tried again when {@link #isRetryDue}. */
        private final Set<Entry> unreadable = new LinkedHashSet<>();

        @Published private volatile boolean isRetryDue = true;

        /** Number of sources that have begun, which are the first in {@link #sources}. */
        private int begun;

        /** Number of events that this turn may still read. */
        private int budget;

        /** Whether positions have changed since the end of what is confirmed was last told. */
        private boolean moved = true;

        /** Whether the subscriber wants nothing more before it has sent what it has. */
        private boolean full;

        private final EventVisitor visitor = this::onEvent;

        /** Whether an event that is wanted had to stay because of the window. */
        private boolean windowClosed;

        /** Whether the subscriber is taking an event: after a failure it has a part of it. */
        private boolean isHandingOver;

        /** Source whose events are being visited. */
        private @Nullable Source current;

        /** Whether a task of {@link #execute} is running. */
        private boolean isInTask;

        Pump(
                Function<int[], Executor> threads,
                SubscriptionSettings settings,
                SourcePositions positions) {
            super(
                    task -> threads.apply(sources.partitionIds()).execute(task),
                    owner.archiveThreads());
            this.positions = positions;
            this.tellsCaughtUp = settings.tellsCaughtUp();
            this.heartbeat =
                    new Heartbeat(
                            TimeUnit.MILLISECONDS.toNanos(settings.heartbeatMillis()),
                            owner.connectivity().patience().toNanos(),
                            owner::nanoTime);
        }

        @Override
        public void onQueued() {
            signal();
        }

        @Override
        public void onFailure(Entry entry, Failure reason) {
            if (outlivesFailures) {
                entry.onArrival(); // the next turn puts it aside
            } else {
                fail(reason);
            }
        }

        @Override
        protected void work() {
            if (ended.get() || !started) {
                return;
            }
            try {
                if (!tasks.isEmpty()) {
                    runTasks();
                } else if (sources.size() > 0) {
                    read(this::deliver);
                }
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

        private void runTasks() {
            isInTask = true;
            while (!tasks.isEmpty() && !ended.get()) {
                tasks.remove().run();
            }
            isInTask = false;
            signal(); // other partitions may need another thread
        }

        /** Forgets what it knows of the sources, because they are being replaced. */
        void restart(SourcePositions newPositions) {
            assert isInTask : "partitions change only in a task of the subscription";
            positions = newPositions;
            unreadable.clear();
            readProblems.clear();
            begun = 0;
            moved = true;
            heartbeat.restart();
        }

        /**
         * Ends the subscription, even after a bug: this thread owns nothing that others rely on,
         * and the subscriber has to hear that no events will come.
         */
        private void failBecauseOf(Throwable problem) {
            LOG.warn("subscription {} was terminated by an error", id, problem);
            fail(new Failure.ReadFailed(String.valueOf(problem.getMessage())));
        }

        /**
         * Delivers an event that another thread has read, if that is all there is to do. Otherwise
         * each of many subscriptions to a stream would wake a thread and read it again.
         *
         * @return whether it was delivered; otherwise it has to be read
         */
        @Override
        public boolean take(Source source, EventView event) {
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
                    && begun == sources.size()
                    && !ended.get()
                    && failure.get() == null
                    && !sources.hasQueued()
                    && subscriber.isReady();
        }

        private boolean deliver(Source source, EventView event) {
            try {
                current = source;
                windowClosed = false;
                onEvent(event);
                if (!windowClosed) {
                    full = false;
                    tellIfCaughtUp();
                    beat();
                }
            } catch (RuntimeException | Error e) {
                failBecauseOf(e);
            }
            subscriber.flush();
            return !windowClosed;
        }

        private void deliver() throws IOException {
            budget = SLICE_EVENTS;
            if (isRetryDue) {
                unreadable.forEach(sources::queue);
                unreadable.clear();
            }
            if (!begin()) {
                return;
            }
            boolean canGoOn = true;
            while (canGoOn && budget > 0 && failure.get() == null && tasks.isEmpty()) {
                canGoOn = subscriber.isReady() && !tellIfCaughtUp() && readNext();
                if (full) {
                    full = false;
                    subscriber.flush();
                }
            }
            beat();
            if (canGoOn) {
                signal();
            }
        }

        /**
         * Lets sources begin; many of them take several turns. Nothing is read before all have, so
         * one that cannot be read yet holds up the others.
         *
         * @return whether all have begun
         */
        private boolean begin() throws IOException {
            if (outlivesFailures) {
                begun = sources.size(); // no position has to be looked for
            }
            while (begun < sources.size() && budget > 0) {
                if (isNextLoading() || !isRetryDue) {
                    return false;
                }
                Source source = sources.all().get(begun).source;
                Failure reason = owner.outOfService(source.partitionId());
                if (reason != null) {
                    fail(reason); // found while it was loading
                    return false;
                }
                try {
                    boolean hasBegun = source.begin(reader);
                    begun += hasBegun ? 1 : 0;
                    budget -= hasBegun ? SOURCE_COST : SLICE_EVENTS;
                } catch (PartitionUnreachableException _) {
                    retryLater();
                    beat();
                }
            }
            if (begun < sources.size()) {
                signal();
                return false;
            }
            return true;
        }

        private boolean isNextLoading() {
            return owner.isLoading(sources.all().get(begun).source.partitionId());
        }

        private void retryLater() {
            if (isRetryDue) {
                isRetryDue = false;
                var _ =
                        owner.signalAfter(
                                RETRY_NANOS,
                                () -> {
                                    isRetryDue = true;
                                    signal();
                                });
            }
        }

        /** Whether no source has anything, even if the window is closed. */
        private boolean tellIfCaughtUp() {
            if (sources.hasQueued()) {
                return false;
            }
            if (!unreadable.isEmpty()) {
                return true; // there is more, which cannot be read now
            }
            if (moved && tellsCaughtUp) {
                subscriber.onCaughtUp(positions);
                heartbeat.onSent();
            }
            moved = false;
            return true;
        }

        /** Reads from the next source; false if that has to wait for an acknowledgement. */
        private boolean readNext() throws IOException {
            // With a filter a read is worth it even so: events that are not wanted need no window.
            boolean worthIt = filter != EventFilter.ALL || window.isOpenFor(nextCursor);
            Entry watched = worthIt ? sources.poll() : null;
            if (watched == null) {
                return false;
            }
            budget -= SOURCE_COST;
            Source source = watched.source;
            current = source;
            windowClosed = false;
            if (outlivesFailures && (unreadable.contains(watched) || !isServed(source))) {
                putAside(watched);
                return true;
            }
            boolean more;
            try {
                more = source.readToEnd(reader, visitor);
            } catch (SharedThreads.InArchiveException e) {
                sources.queue(watched);
                full = false; // the end of this turn flushes
                throw e;
            } catch (IOException e) {
                if (isHandingOver
                        || !(outlivesFailures || e instanceof PartitionUnreachableException)) {
                    throw e;
                }
                readProblems.put(source.partitionId(), String.valueOf(e.getMessage()));
                putAside(watched);
                return true;
            }
            readProblems.remove(source.partitionId());
            if (more || windowClosed) { // the event that had to stay may be the last one
                sources.queue(watched);
            }
            return !windowClosed;
        }

        private boolean isServed(Source source) {
            return owner.outOfService(source.partitionId()) == null
                    && !owner.isLoading(source.partitionId());
        }

        private void putAside(Entry watched) {
            unreadable.add(watched);
            retryLater();
        }

        private boolean onEvent(EventView event) {
            budget--;
            boolean wanted = filter.matches(event);
            long cursor = nextCursor;
            windowClosed = wanted && !(window.isOpenFor(cursor) && subscriber.hasRoomInWindow());
            if (windowClosed) {
                return false;
            }
            Objects.requireNonNull(current).advancePast(event);
            moved = true;
            if (!wanted) {
                return budget > 0;
            }
            nextCursor = cursor + 1;
            heartbeat.onSent();
            isHandingOver = true;
            full = !subscriber.onEvent(cursor, event);
            isHandingOver = false;
            return !full && budget > 0;
        }

        /**
         * Heartbeats promise that no event is missed, so there is none while the node is cut off.
         */
        private void beat() {
            if (!heartbeat.needsTimer()) {
                return;
            }
            int unheard = firstUnheard();
            boolean isCutOff = unheard != Connectivity.COMPLETE;
            if (heartbeat.isDue()) {
                if (!isCutOff && begun == sources.size() && subscriber.isReady()) {
                    subscriber.onHeartbeat(positions);
                }
                heartbeat.onSent();
            }
            boolean isAllSent = !sources.hasQueued() || begun < sources.size();
            if (heartbeat.isOver(isCutOff) && isAllSent) {
                fail(new Failure.NoLeader(unheard));
            }
            timer = owner.signalAfter(heartbeat.nextLookNanos(), this::onTimer);
            if (ended.get()) {
                cancelTimer();
            }
        }

        private int firstUnheard() {
            Connectivity connectivity = owner.connectivity();
            return outlivesFailures && connectivity.hearsMajority()
                    ? Connectivity.COMPLETE
                    : connectivity.firstUnheard(sources.partitionIds());
        }

        /** Cancels the timer, which would keep an ended subscription in memory. */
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
