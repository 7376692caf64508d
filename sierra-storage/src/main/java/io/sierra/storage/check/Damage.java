package io.sierra.storage.check;

import io.sierra.storage.segment.DamagedRange;
import org.jspecify.annotations.Nullable;

/**
 * A corrupt byte range of a segment.
 *
 * @param start the file offset at which a frame should begin
 * @param end the offset of the next valid frame, or the end of the segment's data
 * @param problem a message with the file, the offset, and the expected and actual value
 * @param header the contents of the frame's header, or null if it cannot be trusted
 */
public record Damage(long start, long end, String problem, @Nullable LostFrame header) {

    /**
     * The header of a frame whose body is corrupt. {@code endSequence} is exclusive. For a LOST
     * frame, {@code lastLogIndex} is that of the last entry it stands for.
     */
    public record LostFrame(
            int partitionId, long lastLogIndex, long firstSequence, long endSequence) {}

    static Damage of(DamagedRange range) {
        DamagedRange.Header entry = range.entry();
        return new Damage(
                range.start(),
                range.end(),
                range.problem(),
                entry == null
                        ? null
                        : new LostFrame(
                                entry.partitionId(),
                                entry.lastLogIndex(),
                                entry.firstSequence(),
                                entry.endSequence()));
    }
}
