package io.sierra.storage.index;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.LostEntries;
import java.util.List;

/** Consumer of a segment's confirmed and permanently lost events, in the order of their frames. */
@FunctionalInterface
public interface EventSink {
    /**
     * Takes the next item. Sequences of a partition and versions of a stream come without a gap,
     * except after a {@link Loss}.
     */
    void accept(Item item);

    /** An event, a range of lost or expired events, or a tombstone. */
    sealed interface Item {
        /** Offset in bytes of its frame; a multiple of 8. */
        long frameFileOffset();
    }

    /**
     * Event as the indexes know it.
     *
     * @param streamKeyHigh upper half of the key of a stream in its partition; keys must be
     *     uniformly distributed
     * @param hasDefaultPartitionKey whether the event's partition key is {@link
     *     StreamId#defaultPartitionKey}; the same for all events of a stream
     */
    record Event(
            int partitionId,
            long partitionSequence,
            long streamKeyHigh,
            long streamKeyLow,
            long streamVersion,
            boolean hasDefaultPartitionKey,
            long idHigh,
            long idLow,
            long frameFileOffset)
            implements Item {}

    /**
     * Place of lost events, or expired ones, which a frame marks. The partition's next event has
     * the sequence {@code endSequence}; its streams may continue after a gap.
     *
     * @param endSequence exclusive, more than the first one unless no event is lost
     * @param versions that are known to be lost; there may be more
     */
    record Loss(
            int partitionId,
            long firstSequence,
            long endSequence,
            List<LostEntries.Versions> versions,
            long frameFileOffset)
            implements Item {}

    /**
     * Order that ends the life of a stream; it follows as an {@link Event}, too.
     *
     * @param keyHigh upper half of the key of the stream's lives
     * @param number of the order in its partition
     */
    record LifeEnd(long keyHigh, long keyLow, long number, long frameFileOffset) implements Item {}

    /**
     * A trim, listed for its stream or prefix; it follows as an {@link Event}, too. Indexes that
     * 0.2.0 built lack these items.
     *
     * @param number version of the tombstone in {@code $erased}
     */
    record Trim(long keyHigh, long keyLow, long number, long frameFileOffset) implements Item {}

    /**
     * @deprecated Pass an {@link Event} to {@link #accept}.
     */
    @Deprecated
    default void event(
            int partitionId,
            long partitionSequence,
            long streamKeyHigh,
            long streamKeyLow,
            long streamVersion,
            boolean hasDefaultPartitionKey,
            long eventIdHigh,
            long eventIdLow,
            long frameFileOffset) {
        accept(
                new Event(
                        partitionId,
                        partitionSequence,
                        streamKeyHigh,
                        streamKeyLow,
                        streamVersion,
                        hasDefaultPartitionKey,
                        eventIdHigh,
                        eventIdLow,
                        frameFileOffset));
    }

    /**
     * @deprecated Pass a {@link Loss} to {@link #accept}.
     */
    @Deprecated
    default void lost(
            int partitionId,
            long firstSequence,
            long endSequence,
            List<LostEntries.Versions> versions,
            long frameFileOffset) {
        accept(new Loss(partitionId, firstSequence, endSequence, versions, frameFileOffset));
    }
}
