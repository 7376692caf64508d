package io.sierra.consumers.subscription;

import io.sierra.consumers.gaps.GapCheck;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.protocol.command.Command.Start;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import org.jspecify.annotations.Nullable;

/**
 * Says how one partition subscription treats deleted events.
 *
 * @param deliveryMillis see {@link GapPolicy#deliveryMillis}
 * @param check null if the subscription passes all gaps
 */
public record GapSettings(long deliveryMillis, @Nullable GapCheck check) {
    /** Every trim hides its events, and nothing is a gap. */
    public static final GapSettings NONE = new GapSettings(ScanRange.NO_START, /* check= */ null);

    public static GapSettings of(GapPolicy policy, RequiredEvents required, ConsumerClock clock) {
        return new GapSettings(
                policy.deliveryMillis(),
                policy.isChecked() ? new GapCheck(policy, required, clock) : null);
    }

    PartitionReadCursor newCursor(int partitionId, Start start, EventReader reader) {
        return check == null
                ? new PartitionReadCursor(partitionId, start, reader)
                : new GapCheckedCursor(partitionId, start, reader, check);
    }
}
