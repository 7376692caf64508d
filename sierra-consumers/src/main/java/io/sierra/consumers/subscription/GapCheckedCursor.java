package io.sierra.consumers.subscription;

import io.sierra.consumers.gaps.GapCheck;
import io.sierra.protocol.command.Command.Start;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;

/** The cursor of a subscription that fails at a gap. Its position never passes an unchecked one. */
final class GapCheckedCursor extends PartitionReadCursor {
    private final Start start;
    private final GapCheck check;
    private final Queue<GapCheckedScan.Obstacle> cleared = new ArrayDeque<>(0);

    GapCheckedCursor(int partitionId, Start start, EventReader reader, GapCheck check) {
        super(partitionId, start, reader);
        this.start = start;
        this.check = check;
    }

    @Override
    boolean begin(EventReader reader) throws IOException {
        if (!super.begin(reader)) {
            return false;
        }
        if (start instanceof Start.AtTime) {
            long[] positions = new long[partitionId() + 1];
            positions[partitionId()] = position();
            check.newGuard(reader).checkStart(start, positions).throwIfGap();
        }
        return true;
    }

    @Override
    boolean read(EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId());
        return hasSequencesBelow(watermark, reader)
                && new GapCheckedScan(this, check, cleared, reader, visitor)
                        .run(watermark, query, skips);
    }
}
