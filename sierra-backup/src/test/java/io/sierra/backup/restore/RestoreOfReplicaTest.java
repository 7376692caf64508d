package io.sierra.backup.restore;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static io.sierra.storage.testing.DeletionFixture.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.GapMarkerFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores backups of the files of a replica. */
final class RestoreOfReplicaTest {
    private static final String STREAM = "user-1";

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();

    private static void stage(BucketStore bucket, PartitionKey key, NewEvent event, long term) {
        assertThat(bucket.stageAppend(key, List.of(event), term, 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static void sync(BucketStore bucket) throws IOException {
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
    }

    private static void commit(BucketStore bucket) throws IOException {
        sync(bucket);
        bucket.commit(0, bucket.lastLogIndex(0));
        bucket.endBatch();
    }

    private BackupManifest backUp() throws IOException {
        return backUp(Instant.EPOCH);
    }

    private BackupManifest backUp(Instant now) throws IOException {
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        try (BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return Backup.create(files, open, BackupListener.NONE, () -> now).manifest();
        }
    }

    @Test
    void restoredLoss_isDatedNoEarlierThanItsArrival() throws IOException {
        long arrivalMillis;
        try (EventStore store = TestStores.openReplica(disk, DeletionFixture.OPTIONS)) {
            BucketStore replica = store.engine().bucket(0);
            LostEntries run = new LostEntries(0, 1, 2, 0, 0, 2, 0, 7, List.of());
            assertThat(replica.replicatedLogs().append(EncodedEntry.ofLostRange(run))).isTrue();
            stage(replica, KEY, TestEventFactory.event(STREAM, "next"), 2);
            commit(replica);
            arrivalMillis = GapMarkerFile.readMillis(disk, 0) + Duration.ofHours(1).toMillis();
            GapMarkerFile.write(disk, 0, arrivalMillis);
        }
        BackupManifest manifest = backUp(Instant.ofEpochMilli(arrivalMillis + 1));

        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget source = BackupTarget.openOrCreate(target, manifest.storeId())) {
            assertThat(DirectRestore.restore(source, manifest, restored, BackupListener.NONE))
                    .isEmpty();
        }

        try (EventStore store = TestStores.openReplica(restored, DeletionFixture.OPTIONS)) {
            assertThat(store.engine().reader().findLoss(0, 0, 2).lostMillis())
                    .isBetween(arrivalMillis, arrivalMillis + 1);
        }
    }

    @ParameterizedTest(name = "replaced: {0}, in the next segment: {1}")
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void restore_ignoresTombstonesThatALeaderReplaced(boolean isReplaced, boolean isSealed)
            throws IOException {
        BackupManifest monday;
        try (EventStore other =
                        TestStores.openReplica(new MemoryDevice(), DeletionFixture.OPTIONS);
                EventStore store = TestStores.openReplica(disk, DeletionFixture.OPTIONS)) {
            BucketStore leader = other.engine().bucket(0);
            BucketStore replica = store.engine().bucket(0);
            List<EncodedEntry> entries = new ArrayList<>();
            leader.setAppendListener(entries::add);
            stage(leader, KEY, TestEventFactory.event(STREAM, "contents"), 2);
            stage(leader, KEY, TestEventFactory.event("other", "next"), 3);
            assertThat(replica.replicatedLogs().append(entries.getFirst())).isTrue();
            commit(replica);
            monday = backUp();
            NewTombstone tombstone =
                    NewTombstone.createErasure(
                            store.engine().reader(),
                            0,
                            StreamId.of(STREAM),
                            KEY,
                            1,
                            0,
                            0,
                            null,
                            null);
            stage(
                    replica,
                    Tombstone.partitionKeyOf(0),
                    Objects.requireNonNull(tombstone).event(),
                    2);
            sync(replica);
            if (isSealed) {
                replica.requestSegmentRoll(0);
                replica.runMaintenance();
                assertThat(replica.status().segments()).isEqualTo(2);
            }
            if (isReplaced) {
                assertThat(replica.replicatedLogs().append(entries.getLast())).isTrue();
            }
            commit(replica);
            backUp();
        }

        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget open = BackupTarget.open(target)) {
            DirectRestore.restore(open, monday, restored, BackupListener.NONE);
        }

        assertVerifies(restored);
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            assertThat(opened.events().getFirst().isErased()).isEqualTo(!isReplaced);
        }
    }
}
