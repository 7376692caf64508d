package io.sierra.cluster.subscription;

import io.sierra.cluster.remote.OlderReleaseException;
import io.sierra.cluster.subscription.WatchedSources.Entry;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.SharedThreads;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the next events of streams or partitions, once. It reads all of them; if there is nothing
 * it watches them and reads again, since something may have come before it watched; from then on it
 * reads only those with arrivals. While it waits it holds no thread and no event.
 *
 * <p>One thread at a time works on it, which also watches, unwatches and calls the listener. Other
 * threads only signal it.
 */
public final class LongPoll {
    private static final Logger LOG = LoggerFactory.getLogger(LongPoll.class);

    /** Number of streams or partitions that are read before others get their turn. */
    private static final int SLICE_SOURCES = 256;

    /** Number of events that are left out before others get their turn. */
    private static final int SLICE_EVENTS = 10_000;

    private final SubscriptionOwner owner;
    private final WatchedSources sources;
    private final Worker worker;
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();

    /** Set by the first of two: the worker with its answer, or {@link #cancel}. */
    private final AtomicBoolean ended = new AtomicBoolean();

    @Published private volatile boolean mayWait;

    LongPoll(
            List<? extends Source> sources,
            EventFilter filter,
            PollSearch search,
            long count,
            boolean mayWait,
            boolean tellsNext,
            PollListener listener,
            SubscriptionOwner owner,
            Function<int[], Executor> threads) {
        this.owner = owner;
        this.mayWait = mayWait;
        this.sources = new WatchedSources(sources, owner.tails(), new Arrivals());
        int[] partitionIds = this.sources.partitionIds();
        Executor executor = task -> threads.apply(partitionIds).execute(task);
        this.worker = new Worker(executor, filter, search, count, tellsNext, listener);
    }

    /** Begins to read. Called once. */
    public void start() {
        worker.signal();
    }

    /**
     * Ends the wait, or prevents it: the listener gets the events that there are, maybe none. Any
     * thread.
     */
    public void endWait() {
        mayWait = false;
        worker.signal();
    }

    /**
     * Ends the poll without an answer. Any thread.
     *
     * @return false if it has ended already: the listener was told, or is being told now
     */
    public boolean cancel() {
        boolean first = ended.compareAndSet(false, true);
        worker.signal();
        return first;
    }

    /** Approximate memory that it takes. */
    public long heldBytes() {
        return sources.heldBytes();
    }

    /** Number of streams or partitions. */
    int sourceCount() {
        return sources.size();
    }

    /** Wakes the worker. */
    private final class Arrivals implements WatchedSources.Listener {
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

    /** The thread of the poll. */
    private final class Worker extends SerialTask {
        private final EventReader reader = owner.reader();
        private final EventFilter filter;

        /** Events that the reader is asked for. */
        private final EventSelection selection;

        /** Search in those that the filter lets through, if the reader must not do it. */
        private final @Nullable TextSearch searchAfterFilter;

        private final long count;
        private final boolean tellsNext;
        private final PollListener listener;

        /** Sources to read before the next decision, in the order of the command. */
        private List<Entry> round = sources.all();

        private boolean roundOfAll = true;

        /** Number of sources in {@link #round} that have been read. */
        private int looked;

        /** Sources of this round that have more events, none of which was found so far. */
        private List<Entry> unfinished = new ArrayList<>();

        private boolean watching;
        private boolean found;

        /** Whether the listener has turned an event away. */
        private boolean full;

        /** Whether the listener has been told the end. */
        private boolean told;

        private boolean closed;

        /** Source whose events are being visited, and the numbers of those taken and left out. */
        private @Nullable Entry current;

        private long taken;
        private int leftOut;

        /** Whether the read of that source has stopped before the archive. */
        private boolean hasStopped;

        Worker(
                Executor executor,
                EventFilter filter,
                PollSearch search,
                long count,
                boolean tellsNext,
                PollListener listener) {
            super(executor, owner.archiveThreads());
            this.filter = filter;
            boolean isAfterFilter = search.isAfterFilter() && !search.text().isEmpty();
            this.selection = EventSelection.ALL.containing(isAfterFilter ? "" : search.text());
            this.searchAfterFilter = isAfterFilter ? new TextSearch(search.text()) : null;
            this.count = count;
            this.tellsNext = tellsNext;
            this.listener = listener;
        }

        @Override
        protected void work() {
            if (closed) {
                return;
            }
            try {
                read(this::look);
            } catch (PartitionUnreachableException e) {
                end(new Failure.PartitionUnreachable(e.partitionId()));
            } catch (OlderReleaseException e) {
                end(new Failure.InvalidArgument(String.valueOf(e.getMessage())));
            } catch (IOException | RuntimeException | Error e) {
                LOG.warn("a long poll failed", e);
                end(new Failure.ReadFailed(String.valueOf(e.getMessage())));
            }
            if (ended.get()) {
                close();
            }
        }

        private void look() throws IOException {
            for (int i = 0; i < SLICE_SOURCES; i++) {
                if (ended.get()) {
                    return;
                }
                if (full || looked == round.size()) {
                    if (!goOn()) {
                        return;
                    }
                } else if (!read(round.get(looked++))) {
                    break;
                }
            }
            signal();
        }

        /** Reads a source; returns false if others should get their turn before it is read on. */
        private boolean read(Entry watched) throws IOException {
            current = watched;
            taken = hasStopped ? taken : 0;
            hasStopped = false;
            leftOut = 0;
            boolean hasMore;
            try {
                if (!watched.source.begin(reader)) {
                    looked--; // before the sources behind it, which might fill every reply
                    return false;
                }
                hasMore =
                        selection.isEverything()
                                ? watched.source.read(reader, this::onEvent)
                                : watched.source.readSelected(reader, selection, this::onEvent);
            } catch (SharedThreads.InArchiveException e) {
                if (full || taken == count) {
                    return true; // it has only looked whether there is more
                }
                hasStopped = true;
                looked--;
                throw e;
            }
            boolean isFinished = !hasMore || full || taken == count;
            if (!isFinished) {
                unfinished.add(watched);
            }
            return isFinished;
        }

        private boolean onEvent(EventView event) {
            Entry watched = Objects.requireNonNull(current);
            if (watched.source.isBeforeStart(event) || !filter.matches(event)) {
                return leaveOut(watched, event, 1);
            }
            if (searchAfterFilter != null && !searchAfterFilter.isIn(event)) {
                return leaveOut(watched, event, TextSearch.costOf(event));
            }
            if (!listener.onEvent(watched.index, event)) {
                full = true;
                return false;
            }
            watched.source.advancePast(event);
            found = true;
            taken++;
            return taken < count;
        }

        private boolean leaveOut(Entry watched, EventView event, int cost) {
            watched.source.advancePast(event);
            leftOut += cost;
            return leftOut < SLICE_EVENTS;
        }

        /** Decides after a round: ends, rests, or begins another one and returns true. */
        private boolean goOn() throws IOException {
            boolean isFinished = unfinished.isEmpty();
            if (found || (!isFinished && tellsNext && !mayWait)) {
                finish();
                return false;
            }
            if (!isFinished) {
                begin(unfinished);
                return true;
            }
            Failure reason = failure.get();
            if (reason == null && roundOfAll) {
                reason = anyOutOfService();
            }
            if (reason != null) {
                end(reason);
                return false;
            }
            if (!mayWait) {
                finish();
                return false;
            }
            if (!watching) {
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
            looked = 0;
            unfinished = new ArrayList<>();
        }

        /** Looks for earlier failures: watchers hear only of those after {@link #watch}. */
        private @Nullable Failure anyOutOfService() {
            for (Entry watched : sources.all()) {
                Failure reason = owner.outOfService(watched.source.partitionId());
                if (reason != null) {
                    return reason;
                }
            }
            return null;
        }

        private List<Entry> takeArrived() {
            List<Entry> some = new ArrayList<>();
            Entry watched = sources.poll();
            while (watched != null) {
                some.add(watched);
                watched = sources.poll();
            }
            some.sort(Comparator.comparingInt(f -> f.index));
            return some;
        }

        private void watch() {
            watching = true;
            owner.onWaiting(LongPoll.this, true);
            sources.watch();
        }

        /** Ends with the events so far. */
        private void finish() throws IOException {
            if (tellsNext) {
                for (Entry watched : sources.all()) {
                    watched.source.begin(reader); // so that those not read have a position, too
                }
            }
            end(null);
        }

        private void end(@Nullable Failure reason) {
            if (ended.compareAndSet(false, true)) {
                told = true;
                if (reason == null) {
                    listener.onEnd(index -> sources.all().get(index).source.position());
                } else {
                    listener.onFailure(reason);
                }
            }
        }

        private void close() {
            closed = true;
            if (!told) {
                listener.onCancelled();
            }
            if (watching) {
                sources.unwatch();
                owner.onWaiting(LongPoll.this, false);
            }
            owner.onEnded(LongPoll.this);
        }
    }
}
