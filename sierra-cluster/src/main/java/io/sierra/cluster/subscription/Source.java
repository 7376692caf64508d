package io.sierra.cluster.subscription;

import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.event.EventSelection;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;

/**
 * A partition or stream that is read from a position on, and the position. The log is read the same
 * way whether the position lags far or is at the end.
 */
abstract sealed class Source permits PartitionSource, StreamSource {
    /** Approximate memory that one takes with everything that belongs to it. */
    static final int HELD_BYTES = 600;

    private final int partitionId;

    Source(int partitionId) {
        this.partitionId = partitionId;
    }

    final int partitionId() {
        return partitionId;
    }

    /**
     * Prepares the first {@link #read} and {@link #position}; if that takes long, a part of it at
     * each call.
     *
     * @return whether that is done
     */
    abstract boolean begin(EventReader reader) throws IOException;

    /**
     * Visits the events from the position on that are confirmed by now, until the visitor has
     * enough. The visitor passes each event on to {@link #advancePast}.
     *
     * @return whether there are more
     */
    abstract boolean read(EventReader reader, EventVisitor visitor) throws IOException;

    /**
     * As {@link #read}, for those who tell the position: it also moves past expired events that no
     * other one follows.
     */
    boolean readToEnd(EventReader reader, EventVisitor visitor) throws IOException {
        return read(reader, visitor); // the order is an event behind those of its partition
    }

    /**
     * As {@link #read}, for one page of the events of a selection. Unless the visitor has enough,
     * the position moves past all that was looked at.
     */
    final boolean readSelected(EventReader reader, EventSelection selection, EventVisitor visitor)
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

    /** Visits a range; returns where it goes on, or {@link ScanRange#NO_MORE}. */
    abstract long scan(EventReader reader, ScanRange range, long watermark, EventVisitor visitor)
            throws IOException;

    /** Position after the last event below a watermark. */
    abstract long end(EventReader reader, long watermark) throws IOException;

    abstract void advanceTo(long position);

    /** Whether this event of the partition, which is confirmed, is the one to be read next. */
    abstract boolean isNext(EventView event);

    /** See {@link StartSearch#isBeforeStart}; only polls ask. */
    boolean isBeforeStart(EventView event) {
        return false;
    }

    /** Moves the position past this event. */
    abstract void advancePast(EventView event);

    /** Tells the watcher when there may be something to read. */
    abstract void watch(Tails tails, Watcher watcher);

    abstract void unwatch(Tails tails, Watcher watcher);

    /** Version or sequence that is read next. Any thread. */
    abstract long position();

    /** Position, and the end that it could have reached by now. Any thread. */
    abstract Progress.Position progress(EventReader reader) throws IOException;

    /** Creates the source of a partition; {@link Start.Latest} is the watermark of this moment. */
    static PartitionSource ofPartition(int partitionId, Start start, EventReader reader) {
        long watermark = reader.watermark(partitionId);
        return switch (start) {
            case Start.Latest _ -> new PartitionSource(partitionId, watermark);
            case Start.At(long sequence) -> new PartitionSource(partitionId, sequence);
            case Start.AtTime(long millis) ->
                    new PartitionSource(
                            partitionId,
                            watermark,
                            new TimeSearch(millis, EventView::partitionSequence));
        };
    }
}
