package io.sierra.storage.log;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.util.List;

/**
 * A discontinuity in a partition's log.
 *
 * @param last the log's position before the gap
 * @param next the position at which an entry or a checkpoint continues the log
 * @param location the {@link FrameLocation} of that entry or checkpoint
 * @param misfit a message with the expected and actual values
 * @param causes the corrupt ranges since {@code last} that may have held the missing entries
 */
public record PartitionLogGap(
        Position last, Position next, long location, String misfit, List<CorruptRange> causes) {
    public int partitionId() {
        return last.partitionId();
    }
}
