package io.sierra.storage.index;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.LostEntries;
import java.util.List;

/** Receives a segment's committed events and permanent losses, in frame order. */
@FunctionalInterface
public interface IndexInputSink {
    /**
     * Receives the next item. Partition sequences and stream versions are consecutive, except after
     * a {@link Loss}.
     */
    void accept(Item item);

    /** An event, a range of lost or expired events, or a tombstone. */
    sealed interface Item {
        /** Returns the byte offset of the item's frame, a multiple of 8. */
        long frameFileOffset();
    }

    /**
     * The indexed fields of an event.
     *
     * @param streamKeyHigh upper half of the stream's index key, which must be uniformly
     *     distributed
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
     * A range of lost or expired events, recorded by a marker frame. The partition resumes at
     * {@code endSequence}, and its streams may resume after a gap.
     *
     * @param endSequence exclusive; equals {@code firstSequence} if the range is empty
     * @param versions the stream versions known to be in the range; may be incomplete
     */
    record Loss(
            int partitionId,
            long firstSequence,
            long endSequence,
            List<LostEntries.Versions> versions,
            long frameFileOffset)
            implements Item {}

    /**
     * A tombstone that ends a stream generation. It is also passed as an {@link Event}.
     *
     * @param keyHigh upper half of the index key under which the stream's generations are listed
     * @param number position of the tombstone in its partition's {@code $erased} stream
     */
    record LifeEnd(long keyHigh, long keyLow, long number, long frameFileOffset) implements Item {}

    /**
     * A trim tombstone, indexed under its stream or prefix and also passed as an {@link Event}.
     * Indexes built by release 0.2.0 lack these items.
     *
     * @param number version of the tombstone in {@code $erased}
     */
    record Trim(long keyHigh, long keyLow, long number, long frameFileOffset) implements Item {}
}
