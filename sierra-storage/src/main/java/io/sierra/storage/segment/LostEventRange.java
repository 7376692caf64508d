package io.sierra.storage.segment;

import java.util.List;

/**
 * A range of a partition's events that were permanently lost. It has the fields of {@link
 * LostEntries} that a copy of the partition, such as a backup, has to preserve.
 *
 * @param endSequence exclusive
 * @param versions the stream versions known to be lost, which must not be assigned again
 */
public record LostEventRange(
        long firstSequence, long endSequence, List<LostEntries.Versions> versions) {
    /** Returns true if the range is a {@link SequenceJump}, in which no event was lost. */
    public boolean isSequenceJump() {
        return SequenceJump.isJumpMarker(firstSequence, endSequence, versions);
    }
}
