package io.sierra.storage.log;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import java.util.List;

/**
 * A place where the log of a partition does not go on as it should.
 *
 * @param last end of the log before it
 * @param next position at which the log goes on, by an entry or a checkpoint
 * @param location {@link FrameLocation} of that frame
 * @param misfit expected and actual, for people
 * @param causes damage since {@code last} that may have held entries of the partition, in order
 */
public record Gap(
        Position last, Position next, long location, String misfit, List<DamagedRange> causes) {
    public int partitionId() {
        return last.partitionId();
    }
}
