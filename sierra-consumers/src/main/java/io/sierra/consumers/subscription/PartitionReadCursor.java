package io.sierra.consumers.subscription;

import io.sierra.protocol.command.Command.Start;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A partition that a subscription or poll reads, with the next sequence to read. */
sealed class PartitionReadCursor extends EventReadCursor permits GapCheckedCursor {
    @Published private volatile long next;

    /** Search for the start position; null once that position is known. */
    private @Nullable EventTimestampSearch search;

    PartitionReadCursor(int partitionId, long firstSequence) {
        super(partitionId);
        this.next = firstSequence;
    }

    /** {@link Start.Latest}, and a time after the last event, resolve to the current watermark. */
    PartitionReadCursor(int partitionId, Start start, EventReader reader) {
        this(
                partitionId,
                start instanceof Start.At(long sequence)
                        ? sequence
                        : reader.watermark(partitionId));
        if (start instanceof Start.AtTime(long millis)) {
            this.search = new EventTimestampSearch(millis, EventView::partitionSequence);
        }
    }

    @Override
    boolean begin(EventReader reader) throws IOException {
        EventTimestampSearch first = search;
        if (first == null) {
            return true;
        }
        long watermark = next;
        if (!first.step(
                (range, visitor) ->
                        reader.scanPartition(partitionId(), range, 1, watermark, visitor))) {
            return false;
        }
        next = first.found() == ScanRange.NO_MORE ? watermark : first.found();
        search = null;
        return true;
    }

    @Override
    boolean read(EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId());
        if (!hasSequencesBelow(watermark, reader)) {
            return false;
        }
        boolean[] hasEnough = {false};
        long rest =
                reader.scanPartition(
                        partitionId(),
                        ScanRange.ascending(next, watermark - 1),
                        Long.MAX_VALUE,
                        watermark,
                        skipping(query).withBudget(skips),
                        event -> {
                            hasEnough[0] = !visitor.onEvent(event);
                            return !hasEnough[0];
                        });
        if (rest != ScanRange.NO_MORE && !hasEnough[0]) {
            next = rest;
        }
        return rest != ScanRange.NO_MORE;
    }

    final boolean hasSequencesBelow(long watermark, EventReader reader) throws IOException {
        return next < watermark && next < end(reader, watermark);
    }

    /** Returns a policy that moves the position past the events outside a query. */
    private ScanSkipPolicy skipping(IndexQuery query) {
        return ScanSkipPolicy.of(
                query,
                (_, end) -> {
                    next = end;
                    return true;
                });
    }

    @Override
    boolean isNext(EventView event) {
        return event.partitionSequence() == next;
    }

    @Override
    long scan(
            EventReader reader,
            ScanRange range,
            long watermark,
            IndexQuery query,
            EventVisitor visitor)
            throws IOException {
        return reader.scanPartition(
                partitionId(), range, Long.MAX_VALUE, watermark, skipping(query), visitor);
    }

    @Override
    long end(EventReader reader, long watermark) throws IOException {
        return reader.sequenceJumps(partitionId()).skipBackward(watermark);
    }

    @Override
    void advanceTo(long position) {
        next = position;
    }

    @Override
    void advancePast(EventView event) {
        next = event.partitionSequence() + 1;
    }

    @Override
    void watch(WatcherRegistry tails, EventWatcher watcher) {
        tails.add(partitionId(), watcher);
    }

    @Override
    void unwatch(WatcherRegistry tails, EventWatcher watcher) {
        tails.remove(partitionId(), watcher);
    }

    @Override
    boolean mayHaveUnannounced(WatcherRegistry tails, long watermark) {
        return next < watermark;
    }

    @Override
    long position() {
        return next;
    }

    @Override
    SubscriptionProgress.Position progress(EventReader reader) {
        long position = next; // read first, because the end may advance meanwhile
        return new SubscriptionProgress.Position(
                partitionId(), /* stream= */ null, position, reader.watermark(partitionId()));
    }
}
