package io.sierra.backup;

import static io.sierra.backup.ReplicaHistory.eventsAfter;
import static io.sierra.backup.ReplicaHistory.replicaAfter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairPlan;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.IndexCorrupter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Release 0.1.0 build 2 ignores the watermark of a replicas frame. After a downgrade, that release
 * carries entries to the next segment although such a watermark has committed them.
 */
final class IgnoredWatermarkTest {
    private static final long PROMISED_TERM = 5;

    @Test
    void verify_findsNoCorruption() throws IOException {
        MemoryDevice disk = replicaThatCarriedCommittedEntries();

        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    @Test
    void rebuiltIndex_hasEachEventOnce() throws IOException {
        MemoryDevice disk = replicaThatCarriedCommittedEntries();
        IndexCorrupter.deleteAll(disk);

        assertThat(eventsAfter(disk, "de.")).isEqualTo("abcde");
    }

    /** The mask covers the originals of {@code bc}, the checkpoint, and the carried copies. */
    @ParameterizedTest
    @ValueSource(strings = {"B", "-H", "---B", "---HH", "B--B", "--BBB", "H-HBH"})
    void acceptedLoss_showsEachEventAtMostOnce(String mask) throws IOException {
        MemoryDevice disk = replicaThatCarriedCommittedEntries();

        var _ = corruptAndRepair(disk, mask);

        assertThat(eventsAfter(disk, ".")).matches("ab?c?de");
    }

    /** The watermark contradicts the carried copies, so no position is safe. */
    @Test
    void lostCheckpoint_keepsThePartitionOffline() throws IOException {
        MemoryDevice disk = replicaThatCarriedCommittedEntries();

        RepairPlan plan = corruptAndRepair(disk, "--B");

        assertThat(plan.problems()).singleElement().asString().contains("replace this node");
        assertThatThrownBy(() -> eventsAfter(disk, "."))
                .isInstanceOf(PartitionFailedException.class);
    }

    private static RepairPlan corruptAndRepair(MemoryDevice disk, String mask) throws IOException {
        assertThat(eventsAfter(disk, "de.^")).isEqualTo("abcde");
        ReplicaHistory.corrupt(disk, mask);
        return ReplicaHistory.repair(disk, Optional.of(ReplicaHistory.NOW));
    }

    /** Turns the vote after {@code abc} into a frame that commits all three entries. */
    private static MemoryDevice replicaThatCarriedCommittedEntries() throws IOException {
        MemoryDevice disk = replicaAfter("a.bc^|");
        FrameScanner frames = new FrameScanner(disk);
        SegmentId sealed = frames.segments(0).getFirst();
        long offset =
                frames.of(sealed).stream()
                        .filter(frame -> frame.kind() == FrameKind.REPLICAS)
                        .toList()
                        .getLast()
                        .start();
        List<ReplicaState> states = List.of(ReplicaState.of(0, PROMISED_TERM, /* watermark= */ 3));
        ByteBuffer frame =
                ByteBuffer.allocate(Math.toIntExact(FrameEncoder.lengthOfReplicaStates(states)))
                        .order(ByteOrder.LITTLE_ENDIAN);
        FrameStamp stamp = new FrameStamp(sealed, offset, offset, /* watermark= */ 0);
        new FrameEncoder().encodeReplicaStates(frame, stamp, states);
        try (DeviceFile file = disk.open(sealed.dataFile())) {
            file.write(frame.clear(), offset);
            file.sync();
        }
        return disk;
    }
}
