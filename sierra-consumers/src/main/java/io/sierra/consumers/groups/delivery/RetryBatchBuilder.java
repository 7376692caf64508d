package io.sierra.consumers.groups.delivery;

import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects one batch of events to redeliver to a consumer group member, and decides when the batch
 * is full. Not thread-safe.
 */
final class RetryBatchBuilder {
    /** Bounds the time that a batch takes. */
    private static final int MAX_SKIPPED_EVENTS = 10_000;

    /** Bounds the size of the batch's token. */
    private static final int MAX_EMPTY_STREAMS = 500;

    private final RetryReader.Sink sink;
    private final List<RetriedEvent> events = new ArrayList<>();
    private final List<StreamRetryProgress> emptyStreams = new ArrayList<>();
    private final List<RetryReader.PossibleGap> possibleGaps = new ArrayList<>();
    private int skippedEvents;
    private boolean isClosed;
    private boolean hasMore;
    private boolean skipsExpired;

    RetryBatchBuilder(RetryReader.Sink sink) {
        this.sink = sink;
    }

    int size() {
        return events.size();
    }

    boolean isFull() {
        return isClosed
                || skippedEvents >= MAX_SKIPPED_EVENTS
                || emptyStreams.size() >= MAX_EMPTY_STREAMS;
    }

    /** Returns false if the event does not fit. A suspected poison event is alone in its batch. */
    boolean tryAdd(EventView event, RetriedEvent retry) {
        boolean fits =
                !isClosed
                        && (!retry.isSuspect() || events.isEmpty())
                        && sink.tryAdd(event, retry.isSuspect());
        if (fits) {
            events.add(retry);
        }
        isClosed = !fits || retry.isSuspect();
        return fits;
    }

    /** Lets the acknowledgement of the last event also cover the skipped events that follow. */
    void extendLastEvent(StreamRetryProgress progress) {
        events.add(events.removeLast().withProgress(progress));
    }

    /** Records the progress of a stream that has no event to deliver. */
    void addEmptyStream(StreamRetryProgress progress) {
        emptyStreams.add(progress);
    }

    void onSkippedEvent() {
        skippedEvents++;
    }

    void onExpiredEvent() {
        skipsExpired = true;
    }

    void onPossibleGap(RetryReader.PossibleGap gap) {
        possibleGaps.add(gap);
    }

    void onRemainingWork() {
        hasMore = true;
    }

    RetryReader.Batch build() {
        return new RetryReader.Batch(
                events,
                emptyStreams,
                hasMore,
                isClosed && events.isEmpty(),
                skipsExpired,
                possibleGaps);
    }
}
