package io.sierra.backup.repair;

import static io.sierra.backup.ReplicaHistory.NOW;
import static io.sierra.backup.ReplicaHistory.eventsAfter;
import static io.sierra.backup.ReplicaHistory.repair;
import static io.sierra.backup.ReplicaHistory.replicaAfter;
import static io.sierra.storage.testing.DeletionFixture.OPTIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.ReplicaHistory;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs the checkpoints of a {@link ReplicaHistory} that are lost or have an offline mark. */
final class ReplicaCheckpointRepairTest {
    @ParameterizedTest
    @ValueSource(strings = {"|", "||"})
    void carriedEntries_remainInTheLog_andUncommitted(String rolls) throws IOException {
        MemoryDevice disk = replicaAfter("a.^xyz");
        rollWhileUnreadable(disk, FrameKind.REPLICAS, 0, rolls);

        assertThat(repair(disk, Optional.empty()).lost()).isEmpty();

        assertThat(eventsAfter(disk, "")).isEqualTo("a");
        assertThat(eventsAfter(disk.copy(), ".")).isEqualTo("axyz");
        assertThat(eventsAfter(disk, "bcde.")).isEqualTo("abcde");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void uncommittedEntriesThatWereNotCarried_keepThePartitionOffline(int entry)
            throws IOException {
        MemoryDevice disk = replicaAfter("a.xyz");
        rollWhileUnreadable(disk, FrameKind.EVENTS, entry, "|");

        RepairPlan plan = repair(disk, Optional.empty());

        assertStaysOffline(disk, plan);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void committedEntries_returnOnline(int entry) throws IOException {
        MemoryDevice disk = replicaAfter("a.bc.^");
        rollWhileUnreadable(disk, FrameKind.EVENTS, entry, "|");

        assertThat(repair(disk, Optional.empty()).lost()).isEmpty();

        assertThat(eventsAfter(disk, "")).isEqualTo("abc");
    }

    @Test
    void rebuiltCheckpoint_excludesTheCarriedEntries() throws IOException {
        MemoryDevice disk = replicaAfter("a.xy|z");
        ReplicaHistory.corrupt(disk, "--H");

        assertThat(repair(disk, Optional.of(NOW)).lost()).isEmpty();

        assertThat(eventsAfter(disk, "")).isEqualTo("a");
        assertThat(eventsAfter(disk, ".")).isEqualTo("axyz");
    }

    @Test
    void rebuiltCheckpoint_commitsNoEntryWhoseCopyIsLost() throws IOException {
        MemoryDevice disk = replicaAfter("a.xy|z");
        ReplicaHistory.corrupt(disk, "--HHH");

        assertStaysOffline(disk, repair(disk, Optional.of(NOW)));
    }

    @Test
    void acceptedLoss_dropsNoEntryAfterTheCarriedEntries() throws IOException {
        MemoryDevice disk = replicaAfter("a.bcde");
        ReplicaHistory.corrupt(disk, "--B");
        roll(disk, "|");

        assertStaysOffline(disk, repair(disk, Optional.of(NOW)));
    }

    @Test
    void acceptedLoss_marksHiddenEntriesAfterTheCarriedEntries() throws IOException {
        MemoryDevice disk = replicaAfter("a.bcde");
        ReplicaHistory.corrupt(disk, "--HH");
        roll(disk, "|");

        assertThat(repair(disk, Optional.of(NOW)).lost()).isEmpty();

        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            assertThat(store.engine().bucket(0).lastLogIndex(0)).isGreaterThanOrEqualTo(5);
        }
        assertThat(eventsAfter(disk, "")).isEqualTo("abc");
    }

    /** Marks a checkpoint: startup finds a corrupt frame, which later becomes readable again. */
    private static void rollWhileUnreadable(
            MemoryDevice disk, FrameKind kind, int index, String rolls) throws IOException {
        FrameScanner scanner = new FrameScanner(disk);
        SegmentId segment = scanner.segments(0).getFirst();
        var frames = scanner.of(segment).stream().filter(frame -> frame.kind() == kind).toList();
        long offset = frames.get(index).start() + FrameReader.HEADER_BYTES;
        var _ = disk.flipBits(segment.dataFile(), offset, 1);
        roll(disk, rolls);
        var _ = disk.flipBits(segment.dataFile(), offset, 1);
    }

    private static void roll(MemoryDevice disk, String rolls) throws IOException {
        OfflineIndexFileManager.deletePartIndexes(
                disk, SegmentId.bucketDirectory(0)); // startup reads every frame
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            ReplicaHistory.play(store.engine().bucket(0), rolls);
        }
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        assertThat(files.checkpoint(files.segmentId(0, rolls.length())).orElseThrow())
                .anyMatch(position -> position.partitionId() == 0 && position.corrupted());
    }

    private static void assertStaysOffline(MemoryDevice disk, RepairPlan plan) throws IOException {
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            assertThat(store.engine().failureOf(0))
                    .as(
                            "the failure of a log that ends at %d",
                            store.engine().bucket(0).lastLogIndex(0))
                    .isNotNull();
        }
        assertThat(plan.lost()).isNotEmpty();
        assertThat(plan.problems()).anyMatch(problem -> problem.contains("stays offline"));
    }
}
