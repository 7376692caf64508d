package io.sierra.consumers.subscription;

import io.sierra.consumers.subscription.ReadyCursorQueue.Entry;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.TextSearch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A single blocking read of the next events of streams or partitions. It reads all sources and, if
 * they are empty, registers watchers and reads them again to avoid a lost wake-up. After that it
 * reads only sources with new events. While waiting it holds no thread and no events.
 *
 * <p>A poll that finds no events starts a read barrier. It ends without events only if it finds
 * none after the barrier has passed.
 *
 * <p>All reading and all listener calls happen on one thread at a time; other threads only signal.
 */
public final class LongPoll implements LongPollHandle {

    /** Number of sources to read before yielding the thread. */
    private static final int SLICE_SOURCES = 256;

    /** Number of filtered-out events to skip before yielding the thread. */
    private static final int SLICE_EVENTS = 10_000;

    private final SubscriptionContext owner;
    private final ReadyCursorQueue sources;
    private final StalenessGuard guard;
    private final Worker worker;
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();

    /** Set by whichever happens first: the worker completing the poll, or {@link #cancel}. */
    private final AtomicBoolean ended = new AtomicBoolean();

    @Published private volatile boolean mayWait;

    LongPoll(
            List<? extends EventReadCursor> sources,
            EventFilter filter,
            LongPollTextFilter search,
            long count,
            boolean mayWait,
            boolean reportsPositions,
            LongPollListener listener,
            StalenessGuard guard,
            SubscriptionContext owner,
            Function<int[], Executor> threads) {
        this.owner = owner;
        this.guard = guard;
        this.mayWait = mayWait;
        this.sources = new ReadyCursorQueue(sources, owner.tails(), new ArrivalListener());
        int[] partitionIds = this.sources.partitionIds();
        Executor executor = task -> threads.apply(partitionIds).execute(task);
        this.worker = new Worker(executor, filter, search, count, reportsPositions, listener);
    }

    /** Starts the poll. Call only once. */
    @Override
    public void start() {
        worker.signal();
    }

    /** Stops waiting, so that the listener gets the available events, if any. Thread-safe. */
    @Override
    public void endWait() {
        mayWait = false;
        worker.signal();
    }

    /** Cancels the poll; returns false if it has completed or is completing. Thread-safe. */
    @Override
    public boolean cancel() {
        boolean first = ended.compareAndSet(false, true);
        worker.signal();
        return first;
    }

    /** Returns the approximate memory use of this poll. */
    @Override
    public long heldBytes() {
        return sources.heldBytes();
    }

    int sourceCount() {
        return sources.size();
    }

    /** Signals the worker when a source has new events or fails. */
    private final class ArrivalListener implements ReadyCursorQueue.Listener {
        @Override
        public void onQueued() {
            worker.signal();
        }

        @Override
        public void onFailure(Entry entry, Failure reason) {
            if (failure.compareAndSet(null, reason)) {
                worker.signal();
            }
        }
    }

    /** Reads the poll's streams or partitions, on one thread at a time. */
    private final class Worker extends CoalescingTask {
        private final EventReader reader = owner.reader();
        private final EventFilter filter;

        /** The filter that is pushed down to the reader. */
        private final EventSelection selection;

        /** Text search to apply after {@link #filter}; null if absent or pushed down. */
        private final @Nullable TextSearch searchAfterFilter;

        private final long count;
        private final boolean reportsPositions;
        private final LongPollListener listener;

        private final Runnable resume = this::signal;
        private final ConsumerBarrier barrier = new ConsumerBarrier(guard);

        /** Whether a pass over all sources has begun after the barrier had passed. */
        private boolean isCurrent = !barrier.isNeeded();

        /** Sources to read in the current pass, in command order. */
        private List<Entry> round = sources.all();

        private boolean roundOfAll = true;

        /** Number of sources in {@link #round} that have been read. */
        private int sourcesRead;

        /** Sources of the current pass that have unread events but no match so far. */
        private List<Entry> unfinished = new ArrayList<>();

        private boolean watching;
        private boolean found;

        /** Whether the listener has declined an event. */
        private boolean full;

        /** Whether the listener has received the result or failure. */
        private boolean hasNotified;

        private boolean closed;

        /** The source being read; the next two fields count its delivered and skipped events. */
        private @Nullable Entry current;

        private long taken;
        private int skipped;

        /** Whether the read of {@link #current} was interrupted to switch to cold storage. */
        private boolean isInterrupted;

        Worker(
                Executor executor,
                EventFilter filter,
                LongPollTextFilter search,
                long count,
                boolean reportsPositions,
                LongPollListener listener) {
            super(executor, owner.archiveThreads());
            this.filter = filter;
            boolean isAfterFilter = search.isAfterFilter() && !search.text().isEmpty();
            this.selection = EventSelection.ALL.containing(isAfterFilter ? "" : search.text());
            this.searchAfterFilter = isAfterFilter ? new TextSearch(search.text()) : null;
            this.count = count;
            this.reportsPositions = reportsPositions;
            this.listener = listener;
        }

        @Override
        protected void work() {
            if (closed) {
                return;
            }
            Failure cutOff = guard.cutOffFailure();
            try {
                if (cutOff != null) {
                    end(cutOff);
                } else {
                    read(this::readSlice);
                }
            } catch (IOException | RuntimeException | Error e) {
                end(LongPollErrorMapper.of(e));
            }
            if (ended.get()) {
                close();
            }
        }

        private void readSlice() throws IOException {
            ScanSkipBudget skips = new ScanSkipBudget();
            for (int i = 0; i < SLICE_SOURCES; i++) {
                if (ended.get()) {
                    return;
                }
                if (full || sourcesRead == round.size()) {
                    if (!nextRound()) {
                        return;
                    }
                } else if (!read(round.get(sourcesRead++), skips)) {
                    break;
                }
            }
            signal();
        }

        /** Reads a source; returns false if the thread should be yielded before continuing. */
        private boolean read(Entry watched, ScanSkipBudget skips) throws IOException {
            current = watched;
            taken = isInterrupted ? taken : 0;
            isInterrupted = false;
            skipped = 0;
            boolean hasMore;
            try {
                if (!watched.source.begin(reader)) {
                    sourcesRead--; // retry it first, or later sources could fill every reply
                    return false;
                }
                hasMore =
                        selection.isEverything()
                                ? watched.source.read(
                                        reader,
                                        skips,
                                        watched.source.selecting(filter.query(), this::onEvent))
                                : watched.source.readSelected(
                                        reader, selection, filter.query(), this::onEvent);
            } catch (ReaderPoolGuard.InArchiveException e) {
                if (full || taken == count) {
                    return true; // the read was only checking for more events
                }
                isInterrupted = true;
                sourcesRead--;
                throw e;
            }
            boolean isFinished = !hasMore || full || taken == count;
            if (!isFinished && !reportsPositions && taken == 0) {
                // Without an event or a position, the client's next poll would skip the same
                // events.
                sourcesRead--;
            } else if (!isFinished) {
                unfinished.add(watched);
            }
            return isFinished;
        }

        private boolean onEvent(EventView event) {
            Entry watched = Objects.requireNonNull(current);
            if (watched.source.isBeforeStart(event) || !filter.matches(event)) {
                return skip(watched, event, 1);
            }
            if (searchAfterFilter != null && !searchAfterFilter.isIn(event)) {
                return skip(watched, event, TextSearch.costOf(event));
            }
            if (!listener.onEvent(watched.index, event)) {
                full = true;
                return false;
            }
            watched.source.advancePast(event);
            found = true;
            taken = listener.hasEnoughOf(watched.index) ? count : taken + 1;
            return taken < count;
        }

        private boolean skip(Entry watched, EventView event, int cost) {
            watched.source.advancePast(event);
            skipped += cost;
            return skipped < SLICE_EVENTS;
        }

        /** Ends a pass over the sources. Returns true if another pass starts. */
        private boolean nextRound() throws IOException {
            boolean isFinished = unfinished.isEmpty();
            if (found || (!isFinished && reportsPositions && !mayWait)) {
                finish();
                return false;
            }
            if (!isFinished) {
                begin(unfinished);
                return true;
            }
            Failure reason = failure.get();
            if (reason == null && roundOfAll) {
                reason = findOfflineReason();
            }
            if (reason == null) {
                barrier.start(sources.partitionIds(), resume);
                reason = barrier.failure();
            }
            if (reason != null) {
                end(reason);
                return false;
            }
            boolean isWaitOver = !mayWait;
            if (isWaitOver && isCurrent) {
                finish();
                return false;
            }
            if (isWaitOver && barrier.hasPassed(sources.partitionIds())) {
                isCurrent = true;
                begin(sources.all()); // notifications can lag behind the barrier
                return true;
            }
            if (!isWaitOver && !watching) {
                watch();
                begin(sources.all());
                return true;
            }
            begin(takeArrived());
            roundOfAll = false;
            return !round.isEmpty();
        }

        private void begin(List<Entry> next) {
            round = next;
            sourcesRead = 0;
            unfinished = new ArrayList<>();
        }

        /** Checks for existing failures, since watchers are told only of later failures. */
        private @Nullable Failure findOfflineReason() {
            for (Entry watched : sources.all()) {
                Failure reason = owner.offlineReason(watched.source.partitionId());
                if (reason != null) {
                    return reason;
                }
            }
            return null;
        }

        private List<Entry> takeArrived() {
            List<Entry> arrived = new ArrayList<>();
            Entry watched = sources.poll();
            while (watched != null) {
                arrived.add(watched);
                watched = sources.poll();
            }
            arrived.sort(Comparator.comparingInt(f -> f.index));
            return arrived;
        }

        private void watch() {
            watching = true;
            owner.onWaiting(LongPoll.this, true);
            listener.onWaiting();
            sources.watch();
            guard.watch(resume);
        }

        /** Completes the poll with the events found so far. */
        private void finish() throws IOException {
            if (reportsPositions) {
                for (Entry watched : sources.all()) {
                    watched.source.begin(reader); // gives unread sources a position too
                }
            }
            end(null);
        }

        private void end(@Nullable Failure reason) {
            if (ended.compareAndSet(false, true)) {
                hasNotified = true;
                if (reason == null) {
                    listener.onEnd(index -> sources.all().get(index).source.position());
                } else {
                    listener.onFailure(reason);
                }
            }
        }

        private void close() {
            closed = true;
            if (!hasNotified) {
                listener.onCancelled();
            }
            if (watching) {
                sources.unwatch();
                guard.unwatch(resume);
                owner.onWaiting(LongPoll.this, false);
            }
            owner.onEnded(LongPoll.this);
        }
    }
}
