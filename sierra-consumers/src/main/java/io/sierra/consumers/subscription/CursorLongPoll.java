package io.sierra.consumers.subscription;

import io.sierra.consumers.subscription.ReadyCursorQueue.Entry;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.reply.Failure;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A long poll for the next events of given streams or partitions (its sources). It reads all
 * sources and, if they are empty, registers watchers and reads them again to avoid a lost wake-up.
 * After that it reads only sources with new events. While waiting it holds no events.
 *
 * <p>A poll that finds no events starts a read barrier. It ends without events only if it finds
 * none after the barrier has passed.
 */
final class CursorLongPoll extends LongPoll {
    /** Number of sources to read before yielding the thread. */
    private static final int SLICE_SOURCES = 256;

    /** Number of filtered-out events to skip before yielding the thread. */
    private static final int SLICE_EVENTS = 10_000;

    private final ReadyCursorQueue sources;
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    private final EventReader reader;
    private final EventFilter filter;

    /** The filter that is pushed down to the reader. */
    private final EventSelection selection;

    /** Text search to apply after {@link #filter}; null if absent or pushed down. */
    private final @Nullable TextSearch searchAfterFilter;

    private final long count;
    private final boolean reportsPositions;
    private final LongPollListener listener;

    private final ConsumerBarrier barrier;

    /** Whether a pass over all sources has begun after the barrier had passed. */
    private boolean isCurrent;

    /** Sources to read in the current pass, in command order. */
    private List<Entry> round;

    private boolean roundOfAll = true;

    /** Number of sources in {@link #round} that have been read. */
    private int sourcesRead;

    /** Sources of the current pass that have unread events but no match so far. */
    private List<Entry> unfinished = new ArrayList<>();

    private boolean found;

    /** Whether the listener has declined an event. */
    private boolean full;

    /** The source being read; the next two fields count its delivered and skipped events. */
    private @Nullable Entry current;

    private long taken;
    private int skipped;

    /** Whether the read of {@link #current} was interrupted to switch to cold storage. */
    private boolean isInterrupted;

    CursorLongPoll(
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
        super(mayWait, guard, owner, threads);
        this.sources =
                new ReadyCursorQueue(sources, owner.watcherRegistry(), new ArrivalListener());
        this.round = this.sources.all();
        this.barrier = new ConsumerBarrier(guard);
        this.isCurrent = !barrier.isNeeded();
        this.reader = owner.reader();
        this.filter = filter;
        boolean isAfterFilter = search.isAfterFilter() && !search.text().isEmpty();
        this.selection = EventSelection.ALL.containing(isAfterFilter ? "" : search.text());
        this.searchAfterFilter = isAfterFilter ? new TextSearch(search.text()) : null;
        this.count = count;
        this.reportsPositions = reportsPositions;
        this.listener = listener;
    }

    @Override
    public long heldBytes() {
        return sources.heldBytes();
    }

    @Override
    int[] partitionIds() {
        return sources.partitionIds();
    }

    @Override
    void attempt() throws IOException {
        ScanSkipBudget skips = new ScanSkipBudget();
        for (int i = 0; i < SLICE_SOURCES; i++) {
            if (hasEnded()) {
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
        resume.run();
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
                            ? watched.source.read(reader, filter.query(), skips, this::onEvent)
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
        if (searchAfterFilter != null && !searchAfterFilter.matches(event)) {
            return skip(watched, event, TextSearch.costOf(event));
        }
        if (!listener.onEvent(watched.index, event)) {
            full = true;
            return false;
        }
        watched.source.advancePast(event);
        found = true;
        taken = listener.isLimitReachedFor(watched.index) ? count : taken + 1;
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
        if (found || (!isFinished && reportsPositions && !mayWait())) {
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
        boolean isWaitOver = !mayWait();
        if (isWaitOver && isCurrent) {
            finish();
            return false;
        }
        if (isWaitOver && barrier.hasPassed(sources.partitionIds())) {
            isCurrent = true;
            begin(sources.all()); // notifications can lag behind the barrier
            return true;
        }
        if (!isWaitOver && !isWatching()) {
            startWatching();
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

    /** Completes the poll with the events found so far. */
    private void finish() throws IOException {
        if (reportsPositions) {
            for (Entry watched : sources.all()) {
                watched.source.begin(reader); // gives unread sources a position too
            }
        }
        end(null);
    }

    @Override
    void watch() {
        owner.onWaitingChanged(true);
        listener.onWaiting();
        sources.watch();
    }

    @Override
    void release() {
        if (isWatching()) {
            sources.unwatch();
            owner.onWaitingChanged(false);
        }
        owner.onPollEnded(sources.size());
    }

    @Override
    void onEnd() {
        listener.onComplete(index -> sources.all().get(index).source.position());
    }

    @Override
    void onFailure(Failure reason) {
        listener.onFailure(reason);
    }

    @Override
    void onCancelled() {
        listener.onCancelled();
    }

    /** Resumes the poll when a source has new events or fails. */
    private final class ArrivalListener implements ReadyCursorQueue.Listener {
        @Override
        public void onCursorQueued() {
            resume.run();
        }

        @Override
        public void onFailure(Entry entry, Failure reason) {
            if (failure.compareAndSet(null, reason)) {
                resume.run();
            }
        }
    }
}
