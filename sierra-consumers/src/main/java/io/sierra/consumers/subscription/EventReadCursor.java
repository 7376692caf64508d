package io.sierra.consumers.subscription;

import io.sierra.protocol.event.EventSelection;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;

/**
 * A partition or stream that a subscription or long poll reads, with its current read position.
 * Catch-up and live reads use the same code.
 */
abstract sealed class EventReadCursor permits PartitionReadCursor, StreamReadCursor {
    /** Approximate memory use of one source, including its watcher. */
    static final int HELD_BYTES = 600;

    private final int partitionId;

    EventReadCursor(int partitionId) {
        this.partitionId = partitionId;
    }

    final int partitionId() {
        return partitionId;
    }

    /** Does one bounded step of resolving the start position; returns true once it is resolved. */
    abstract boolean begin(EventReader reader) throws IOException;

    /**
     * Visits committed events from the position until the visitor stops or the scan pauses; returns
     * true if more remain. The visitor must pass each event to {@link #advancePast}.
     *
     * @param query the position may move past the events outside this query without visiting them
     */
    abstract boolean read(
            EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException;

    /** Like {@link #read}, but also moves the position past trailing expired events. */
    boolean readToEnd(
            EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException {
        // In a partition, a tombstone always follows expired events.
        return read(reader, query, skips, visitor);
    }

    /**
     * Like {@link #read}, but for one page of the events that match a selection. Unless the visitor
     * stops early, the position moves past all examined events.
     */
    final boolean readSelected(
            EventReader reader, EventSelection selection, IndexQuery query, EventVisitor visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId);
        ScanRange rest =
                new ScanRange(position(), Long.MAX_VALUE, /* isBackwards= */ false, selection);
        boolean[] hasEnough = {false};
        long next =
                scan(
                        reader,
                        rest,
                        watermark,
                        query,
                        event -> {
                            hasEnough[0] = !visitor.onEvent(event);
                            return !hasEnough[0];
                        });
        if (hasEnough[0]) {
            return true;
        }
        boolean hasMore = next != ScanRange.NO_MORE;
        advanceTo(Math.max(position(), hasMore ? next : end(reader, watermark)));
        return hasMore;
    }

    /** Visits a range; returns the position at which to continue, or {@link ScanRange#NO_MORE}. */
    abstract long scan(
            EventReader reader,
            ScanRange range,
            long watermark,
            IndexQuery query,
            EventVisitor visitor)
            throws IOException;

    /** Returns the position after the last event below a watermark. */
    abstract long end(EventReader reader, long watermark) throws IOException;

    abstract void advanceTo(long position);

    /** Returns true if this committed event of the partition is the next one to read. */
    abstract boolean isNext(EventView event);

    /** See {@link StartVersionFinder#isBeforeStart}. Used only by polls. */
    boolean isBeforeStart(EventView event) {
        return false;
    }

    abstract void advancePast(EventView event);

    /** Registers a watcher that is notified when there may be new events. */
    abstract void watch(WatcherRegistry tails, EventWatcher watcher);

    abstract void unwatch(WatcherRegistry tails, EventWatcher watcher);

    /** Returns true if events below a watermark may be unread, without a watcher knowing it. */
    abstract boolean mayHaveUnannounced(WatcherRegistry tails, long watermark);

    /** Returns the version or sequence to read next. Thread-safe. */
    abstract long position();

    /** Returns the position and the current end. Thread-safe. */
    abstract SubscriptionProgress.Position progress(EventReader reader) throws IOException;
}
