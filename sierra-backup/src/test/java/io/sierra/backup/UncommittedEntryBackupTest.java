package io.sierra.backup;

import static io.sierra.backup.ReplicaHistory.replicaAfter;
import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static io.sierra.storage.testing.DeletionFixture.KEY;
import static io.sierra.storage.testing.DeletionFixture.OPTIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backup of a replica's files ends at its known commits. See {@link ReplicaHistory}. */
@SystemTest
final class UncommittedEntryBackupTest {
    private static final CommitKnowledge STOPPED = new CommitKnowledge.UnconfirmedNode("stopped");

    private final MemoryDevice target = new MemoryDevice();

    private static CommitKnowledge committed(long end) {
        return new CommitKnowledge.CurrentNode(List.of(end));
    }

    private Backup.Result backUp(MemoryDevice disk, CommitKnowledge commits) throws IOException {
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        try (BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return Backup.create(files, commits, open, BackupListener.NONE, () -> Instant.EPOCH);
        }
    }

    private MemoryDevice restore(Backup.Result backup) throws IOException {
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget open = BackupTarget.open(target)) {
            DirectRestore.restore(open, backup.manifest(), restored, BackupListener.NONE);
        }
        return restored;
    }

    private void repair(MemoryDevice disk) throws IOException {
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        try (BackupTarget open = BackupTarget.open(target)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(open), Optional.empty(), _ -> {});
            var _ =
                    RepairExecutor.execute(
                            files,
                            plan,
                            ReplicaHistory.NOW,
                            RestoreSettings.DEFAULT,
                            BackupListener.NONE);
        }
    }

    /** Returns the stream of each event that a single server reads, or a dash if it is erased. */
    private static String eventsIn(MemoryDevice restored) throws IOException {
        assertVerifies(restored);
        try (DeletionFixture store = new DeletionFixture(restored)) {
            return store.events().stream()
                    .map(event -> event.isErased() ? "-" : event.streamId())
                    .collect(Collectors.joining());
        }
    }

    private static void stage(BucketStore bucket, PartitionKey key, NewEvent... events)
            throws IOException {
        var _ = bucket.stageAppend(key, List.of(events), /* term= */ 5, 0);
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
    }

    private static void stageErasureOfA(EventStore store) throws IOException {
        NewTombstone erasure =
                NewTombstone.createErasure(
                        store.engine().reader(), 0, StreamId.of("a"), KEY, 1, 0, 0, null, null);
        stage(
                store.engine().bucket(0),
                Tombstone.partitionKeyOf(0),
                Objects.requireNonNull(erasure).event());
    }

    @ParameterizedTest
    @CsvSource({
        "^abc., abc, 0",
        "^abc, '', 3",
        "^a.xyz, a, 3",
        "^a.xyzb, a, 1",
        "^a.xyzb.c, ab, 1",
        "^a.xy|z, a, 3",
        "^a.xyz|bc, a, 2",
        "^a.xyz|bc.|, abc, 0",
        "^abc.1, abc, 0",
        "^abc.1f, abc, 1",
        "^ab.c3, ab, 0"
    })
    void stoppedNode_restoresOnlyCommittedEvents(String history, String events, int omitted)
            throws IOException {
        Backup.Result backup = backUp(replicaAfter(history), STOPPED);

        assertThat(backup.omittedEntries()).isEqualTo(omitted);
        assertThat(backup.manifest().sequenceCount()).isEqualTo(events.length());
        MemoryDevice restored = restore(backup);
        assertThat(PendingRewind.readAll(restored).getFirst().ends())
                .containsEntry(0, (long) events.length());
        assertThat(eventsIn(restored)).isEqualTo(events);
    }

    @Test
    void killedNode_knowsOnlyTheCommitsThatALaterEntryRecords() throws IOException {
        MemoryDevice disk = replicaAfter("^");
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            ReplicaHistory.play(store.engine().bucket(0), "a.bc.");

            assertThat(eventsIn(restore(backUp(disk.copy(), STOPPED)))).isEqualTo("a");
            assertThat(eventsIn(restore(backUp(disk.copy(), committed(3))))).isEqualTo("abc");
        }
    }

    @Test
    void transaction_isOmittedAsAWhole() throws IOException {
        MemoryDevice disk = replicaAfter("^a.");
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            stage(
                    store.engine().bucket(0),
                    KEY,
                    TestEventFactory.event("p", "first"),
                    TestEventFactory.event("q", "second"));
        }

        Backup.Result backup = backUp(disk, STOPPED);

        assertThat(backup.omittedEntries()).isOne();
        assertThat(eventsIn(restore(backup))).isEqualTo("a");
    }

    @Test
    void tombstone_appliesOnlyOnceItIsCommitted() throws IOException {
        MemoryDevice disk = replicaAfter("^ab.");
        Backup.Result earlier = backUp(disk, committed(2));
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            stageErasureOfA(store);
        }
        Backup.Result partial = backUp(disk, STOPPED);
        HistoryIdFile.LOSS.create(disk); // makes the next backup search for undone erasures
        backUp(disk, STOPPED);

        assertThat(eventsIn(restore(earlier))).isEqualTo("ab");
        assertThat(eventsIn(restore(partial))).isEqualTo("ab");

        var _ = ReplicaHistory.eventsAfter(disk, ".");
        backUp(disk, committed(3));

        assertThat(eventsIn(restore(earlier))).startsWith("-b");
        assertThat(eventsIn(restore(partial))).startsWith("-b");
    }

    @Test
    void omittedTombstone_appliesIfALaterBackupOfTheSameFileIncludesIt() throws IOException {
        MemoryDevice disk = replicaAfter("^ab.");
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            stageErasureOfA(store);
        }
        Backup.Result omitting = backUp(disk, committed(2));
        Backup.Result including = backUp(disk, committed(3));

        assertThat(including.manifest().segments()).isEqualTo(omitting.manifest().segments());
        assertThat(eventsIn(restore(omitting))).startsWith("-b");
    }

    @Test
    void laterBackup_hasTheEntriesOfTheNextLeader() throws IOException {
        MemoryDevice disk = replicaAfter("^a.xyz");
        Backup.Result partial = backUp(disk, STOPPED);
        var _ = ReplicaHistory.eventsAfter(disk, "bc.");

        assertThat(eventsIn(restore(backUp(disk, committed(3))))).isEqualTo("abc");
        assertThat(eventsIn(restore(partial))).isEqualTo("a");
    }

    @Test
    void restoredStore_continuesTheTarget() throws IOException {
        Backup.Result partial = backUp(replicaAfter("^a.xyz"), STOPPED);
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget open = BackupTarget.open(target)) {
            DirectRestore.restoreKeepingSequences(open, partial.manifest(), restored);
        }
        var _ = ReplicaHistory.eventsAfter(restored, "bc.");

        assertThat(eventsIn(restore(backUp(restored, committed(3))))).isEqualTo("abc");
    }

    @Test
    void restoredStoreWithAJump_continuesTheTarget() throws IOException {
        MemoryDevice restored = restore(backUp(replicaAfter("^a.xyz"), STOPPED));
        long end;
        try (DeletionFixture store = new DeletionFixture(restored)) {
            store.append("b");
            end = store.end();
        }

        assertThat(eventsIn(restore(backUp(restored, committed(end))))).isEqualTo("ab");
    }

    @Test
    void repair_recoversEntriesThatWereOmittedAndCommittedLater() throws IOException {
        MemoryDevice disk = replicaAfter("^a.bc");
        backUp(disk, STOPPED);
        var _ = ReplicaHistory.eventsAfter(disk, "de.");
        ReplicaHistory.corrupt(disk, "BH");

        repair(disk);

        assertThat(ReplicaHistory.eventsAfter(disk, "")).isEqualTo("abcde");
    }

    @ParameterizedTest
    @CsvSource({"1, a", "2, ax", "3, axy"})
    void repairOfRestoredStore_recoversOnlyTheRestoredEntries(long restoredEnd, String events)
            throws IOException {
        MemoryDevice disk = replicaAfter("^a.xyz");
        backUp(disk, STOPPED);
        Backup.Result backup = backUp(disk, committed(restoredEnd));
        backUp(disk, committed(4));
        MemoryDevice restored = restore(backup);
        FrameScanner scanner = new FrameScanner(disk);
        SegmentId segment = scanner.segments(0).getLast();
        for (FrameScanner.Frame frame : scanner.of(segment)) {
            if (frame.kind().hasEvents()) {
                var _ = restored.flipBits(segment.dataFile(), frame.start() + 20, 1);
            }
        }

        repair(restored);

        assertThat(eventsIn(restored)).isEqualTo(events);
    }

    @Test
    void repairOfMissingBucket_recoversOnlyTheRestoredEntries() throws IOException {
        MemoryDevice restored = restore(backUp(replicaAfter("^a.xyz"), STOPPED));
        BucketDirectorySwap.deleteTree(restored, SegmentId.bucketDirectory(0));

        repair(restored);
        var _ = ReplicaHistory.repair(restored, Optional.of(ReplicaHistory.NOW));

        assertThat(ReplicaHistory.eventsAfter(restored, "")).isEqualTo("a");
    }

    @Test
    void corruptLastSegment_isRestoredWithoutItsUncommittedEntries() throws IOException {
        MemoryDevice disk = replicaAfter("^abc.de");
        ReplicaHistory.corrupt(disk, "B");

        Backup.Result backup = backUp(disk, STOPPED);

        assertThat(backup.manifest().corruptions()).isNotEmpty();
        assertThat(backup.omittedEntries()).isEqualTo(2);
        assertThat(backUp(restore(backup), STOPPED).omittedEntries()).isZero();
    }

    @Test
    void partialBackup_replacesABackupThatEndsNoLater() throws IOException {
        MemoryDevice disk = replicaAfter("^a.");
        String complete = backUp(disk, committed(1)).manifest().id();
        String equal = backUp(disk, STOPPED).manifest().id();
        var _ = ReplicaHistory.eventsAfter(disk, "bc.");
        String longer = backUp(disk, STOPPED).manifest().id();

        try (BackupTarget open = BackupTarget.open(target)) {
            RecoveryPoints points = new RecoveryPoints(open);
            assertThat(points.baseBackupIdFor(Optional.empty())).isEqualTo(longer);
            assertThat(points.skippedPartialBackupId(Optional.empty())).isEmpty();
            assertThat(new BackupPruner(open).prune(OptionalInt.of(2))).containsExactly(complete);
            assertThat(new BackupPruner(open).prune(OptionalInt.of(1))).containsExactly(equal);
        }
    }

    @Test
    void partialBackup_replacesNoBackupThatEndsLater() throws IOException {
        MemoryDevice disk = replicaAfter("^a.bc");
        String first = backUp(disk, STOPPED).manifest().id();
        String complete = backUp(disk, committed(3)).manifest().id();
        String older = backUp(disk, STOPPED).manifest().id();
        String newest = backUp(disk, STOPPED).manifest().id();

        try (BackupTarget open = BackupTarget.open(target)) {
            RecoveryPoints points = new RecoveryPoints(open);
            assertThat(points.baseBackupIdFor(Optional.empty())).isEqualTo(complete);
            assertThat(points.baseBackupIdFor(Optional.of(ReplicaHistory.NOW))).isEqualTo(complete);
            assertThat(points.skippedPartialBackupId(Optional.empty())).contains(newest);
            assertThat(new BackupPruner(open).prune(OptionalInt.of(1)))
                    .containsExactly(first, older);
        }
    }
}
