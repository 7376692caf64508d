package io.sierra.consumers.feed;

import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.consumers.groups.delivery.RetryReader;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the events that a consumer has handed back to its consumer group unprocessed ({@code
 * REJECT … RELEASE}), to redeliver them at the start of an {@code EFEED GROUP} reply (a page). If
 * all of them fit, new events fill the page, including those of the same streams, so that these
 * streams catch up with their partitions once the page is acknowledged. Use one instance per page.
 */
public final class EventRedeliveryCollector implements RetryReader.Sink {
    private record TimedEntry(FeedPage.Entry entry, long nanos) {}

    private record StreamKey(int partitionId, String stream) {}

    private final FeedEventEncoder encoder;
    private final long maxBytes;
    private final List<TimedEntry> entries = new ArrayList<>();

    /** The index of each stream's last event in the batch. */
    private final Map<StreamKey, Integer> lastEvents = new HashMap<>();

    private RetryReader.Batch batch = RetryReader.Batch.EMPTY;
    private long bytes;

    public EventRedeliveryCollector(FeedEventEncoder encoder, long maxBytes) {
        this.encoder = encoder;
        this.maxBytes = maxBytes;
    }

    @Override
    public boolean tryAdd(EventView event, boolean mustBeAlone) {
        byte[] encoded = encoder.tryEncode(event);
        encoder.adjustBufferedBytes(encoded == null ? 0 : encoded.length);
        long eventBytes =
                FeedEventHeader.ofSelected(event, encoder.lastEscapeOverheadBytes()).sizeBytes();
        if (!entries.isEmpty() && (mustBeAlone || bytes + eventBytes > maxBytes)) {
            return false;
        }
        bytes = mustBeAlone ? maxBytes : bytes + eventBytes;
        lastEvents.put(keyOf(event), entries.size());
        var entry =
                new FeedPage.Entry(
                        event.partitionId(),
                        event.partitionSequence(),
                        encoded,
                        /* isRetry= */ true);
        entries.add(new TimedEntry(entry, event.timestampNanos()));
        return true;
    }

    /** Takes the result of the reader that has added the events. */
    public void onRead(RetryReader.Batch result) {
        batch = result;
    }

    /** Returns the part of the page that these events use. */
    public PageLimit usedPageLimit() {
        return new PageLimit(entries.size(), bytes);
    }

    /** Returns false if a released stream could not rejoin its partition after new events. */
    public boolean allowsNewEvents() {
        return batch.skipped().isEmpty() && (entries.isEmpty() || !batch.hasMore());
    }

    /** Returns true if a new event continues one of the released streams. */
    public boolean continuesReleasedStream(EventView event) {
        return !lastEvents.isEmpty() && lastEvents.containsKey(keyOf(event));
    }

    private static StreamKey keyOf(EventView event) {
        return new StreamKey(event.partitionId(), streamIdOf(event).toString());
    }

    /** Returns the events in the feed's order: by time, and within a partition by sequence. */
    public List<FeedPage.Entry> entriesInFeedOrder() {
        List<TimedEntry> sorted = new ArrayList<>(entries);
        sorted.sort(Comparator.comparingLong(each -> each.entry.sequence()));
        Map<Integer, Long> latestNanos = new HashMap<>();
        sorted.replaceAll(each ->
                new TimedEntry(
                        each.entry,
                        latestNanos.merge(each.entry.partitionId(), each.nanos, Math::max)));
        sorted.sort(Comparator.comparingLong(TimedEntry::nanos));
        return sorted.stream().map(TimedEntry::entry).toList();
    }

    /**
     * Returns one batch of these events and the page's retries.
     *
     * @param ends by partition id, the position after the page's new events
     */
    public RetryReader.Batch mergeWithRetries(RetryReader.Batch retries, long[] ends) {
        List<RetriedEvent> events = new ArrayList<>(batch.events());
        if (allowsNewEvents()) {
            lastEvents.forEach((key, index) -> {
                RetriedEvent last = events.get(index);
                events.set(
                        index,
                        last.withProgress(last.progress().extendedTo(ends[key.partitionId()])));
            });
        }
        events.addAll(retries.events());
        List<StreamRetryProgress> skipped = new ArrayList<>(batch.skipped());
        skipped.addAll(retries.skipped());
        List<RetryReader.PossibleGap> gaps = new ArrayList<>(batch.possibleGaps());
        gaps.addAll(retries.possibleGaps());
        return new RetryReader.Batch(
                events,
                skipped,
                batch.hasMore() || !allowsNewEvents() || retries.hasMore(),
                retries.needsRoom(),
                batch.skipsExpired() || retries.skipsExpired(),
                gaps);
    }
}
