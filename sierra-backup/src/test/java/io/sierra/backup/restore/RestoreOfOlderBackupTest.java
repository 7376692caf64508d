package io.sierra.backup.restore;

import static io.sierra.storage.testing.DeletionFixture.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.RestoreModel;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which deletions from later backups a restore applies. The stream starts with 6 events. */
final class RestoreOfOlderBackupTest {
    private static final String STREAM = "account-1";
    private static final String SNAPSHOTS = STREAM + "~";

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();
    private final MemoryDevice restored = new MemoryDevice();
    private final List<String> applied = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private DeletionFixture store;

    @BeforeEach
    void fill() throws IOException {
        store = new DeletionFixture(disk);
        append(6);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void append(int events) throws IOException {
        for (int i = 0; i < events; i++) {
            store.append(STREAM);
        }
    }

    private void snapshot(int kind, long coveredVersion) {
        byte[] metadata =
                TestEventFactory.utf8(RestoreModel.snapshotMetadata(kind, coveredVersion));
        byte[] empty = {};
        store.store.append(
                KEY,
                List.of(
                        new NewEvent(
                                StreamId.of(SNAPSHOTS),
                                empty,
                                null,
                                ExpectedVersion.any(),
                                NewEvent.NOW,
                                empty,
                                metadata)));
    }

    private BackupManifest backUp() throws IOException {
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        try (BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return UncheckedBackup.make(files, open, BackupListener.NONE, () -> Instant.EPOCH)
                    .manifest();
        }
    }

    /** Makes another backup, and then restores the older backup. */
    private void restore(BackupManifest older) throws IOException {
        restore(older, PostBackupDeletionPolicy.ALL);
    }

    private void restore(BackupManifest older, PostBackupDeletionPolicy deletions)
            throws IOException {
        backUp();
        BackupListener listener =
                new BackupListener() {
                    @Override
                    public void onDeletionApplied(String deletion) {
                        applied.add(deletion);
                    }

                    @Override
                    public void onDeletionSkipped(String deletion) {
                        skipped.add(deletion);
                    }
                };
        try (BackupTarget open = BackupTarget.open(target)) {
            TombstoneLimit.set(open, 1);
            DirectRestore.restore(open, older, restored, listener, deletions, Instant.EPOCH);
        }
    }

    private List<Long> restoredVersions(String stream) throws IOException {
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            return opened.versions(stream);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ERASURES", "NONE"})
    void restoreWithoutTrims_reportsTheEventsThatReturn(PostBackupDeletionPolicy deletions)
            throws IOException {
        store.append("deleted");
        BackupManifest monday = backUp();
        store.append("newer");
        store.erase("newer", 0);
        store.trimAll("newer");
        store.trim(STREAM, 5);
        store.eraseAsBefore(STREAM, 5);
        store.trimAll("deleted");

        restore(monday, deletions);

        boolean erases = deletions == PostBackupDeletionPolicy.ERASURES;
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            assertThat(opened.versions(STREAM)).hasSize(6);
            assertThat(opened.versions("deleted")).hasSize(1);
            assertThat(opened.events().get(5).isErased()).isEqualTo(erases);
        }
        assertThat(erases ? applied : skipped)
                .anyMatch(line -> line.startsWith("account-1: erasure of versions 5 to 5"));
        assertThat(skipped)
                .hasSize(erases ? 2 : 3)
                .contains("deleted: the deleted stream is restored")
                .anyMatch(
                        line -> line.startsWith("account-1: trimmed events are restored; WARNING"));
    }

    @Test
    void restore_appliesTheLargestTrimThatLeavesARestoredEvent() throws IOException {
        BackupManifest monday = backUp();
        store.trim(STREAM, 2);
        store.trim(STREAM, 5);
        append(1);
        store.trim(STREAM, 6);

        restore(monday);

        assertThat(restoredVersions(STREAM)).containsExactly(5L);
        assertThat(applied).containsExactly("account-1: trim before version 5");
        assertThat(skipped)
                .singleElement()
                .asString()
                .startsWith("account-1: trim before version 6: the backup ends at version 5");
    }

    @Test
    void restore_appliesATrimOfADollarPrefixedApplicationStream() throws IOException {
        store.append("$price", "$price");
        BackupManifest monday = backUp();
        store.trim("$price", 1);

        restore(monday);

        assertThat(restoredVersions("$price")).containsExactly(1L);
    }

    @Test
    void restore_warnsIfASkippedTrimRevivesEventsOfAnErasedStream() throws IOException {
        BackupManifest monday = backUp();
        append(1);
        store.trim(STREAM, 6);
        store.eraseAsBefore(STREAM, 6);

        restore(monday);

        assertThat(skipped).singleElement().asString().contains("repeat EERASE");
    }

    @ParameterizedTest
    @CsvSource({"4, 0, 99", "6, 0, 99", "4, 1, 2", "4, 2, 4", "4, 4, 99"})
    void erasure_coversExactlyTheRequestedTrimmedEvents(long trimmed, long first, long last)
            throws IOException {
        BackupManifest monday = backUp();
        store.trim(STREAM, trimmed);
        store.erase(STREAM, first, last);

        restore(monday, PostBackupDeletionPolicy.ERASURES);

        try (DeletionFixture opened = new DeletionFixture(restored)) {
            for (int version = 0; version < 6; version++) {
                assertThat(opened.events().get(version).isErased())
                        .as("version %d", version)
                        .isEqualTo(first <= version && version <= last);
            }
        }
        assertThat(skipped).noneMatch(line -> line.contains("WARNING"));
    }

    @Test
    void restore_skipsALaterTrimThatRemovedAllEvents() throws IOException {
        BackupManifest monday = backUp();
        store.trim(STREAM, 6);

        restore(monday);

        assertThat(restoredVersions(STREAM)).hasSize(6);
    }

    @Test
    void restore_appliesATrimOnlyIfEverySnapshotKindCoversIt() throws IOException {
        snapshot(1, 2);
        snapshot(2, 4);
        BackupManifest monday = backUp();
        store.trim(STREAM, 3);
        snapshot(1, 5);
        store.trim(STREAM, 4);

        restore(monday);

        assertThat(restoredVersions(STREAM)).containsExactly(3L, 4L, 5L);
        assertThat(skipped).singleElement().asString().contains("version 4", "lacks a snapshot");
    }

    @Test
    void restore_skipsATrimIfOnlyALaterBackupHasSnapshots() throws IOException {
        BackupManifest monday = backUp();
        snapshot(1, 3);
        store.trim(STREAM, 4);

        restore(monday);

        assertThat(restoredVersions(STREAM)).hasSize(6);
    }

    @Test
    void restore_skipsATrimThatReliesOnAnErasedSnapshot() throws IOException {
        snapshot(1, 3);
        BackupManifest monday = backUp();
        store.trim(STREAM, 4);
        store.erase(SNAPSHOTS, 0);

        restore(monday);

        assertThat(restoredVersions(STREAM)).hasSize(6);
    }

    @Test
    void restore_skipsATrimThatReliesOnADeletedSnapshot() throws IOException {
        snapshot(1, 3);
        BackupManifest monday = backUp();
        store.trim(STREAM, 4);
        store.trimAll(SNAPSHOTS);

        restore(monday);

        assertThat(restoredVersions(STREAM)).hasSize(6);
        assertThat(applied).containsExactly("account-1~: deletion of the whole stream");
    }

    @Test
    void restore_keepsTheNewestSnapshotOfEveryKind() throws IOException {
        snapshot(1, 1);
        snapshot(1, 2);
        snapshot(2, 3);
        BackupManifest monday = backUp();
        store.trim(SNAPSHOTS, 1);
        snapshot(1, 5);
        store.trim(SNAPSHOTS, 2);

        restore(monday);

        assertThat(restoredVersions(SNAPSHOTS)).containsExactly(1L, 2L);
    }

    @Test
    void restore_alwaysAppliesAgeBasedExpiry() throws IOException {
        snapshot(1, 1);
        BackupManifest monday = backUp();
        append(2);
        var trim =
                ExpiryTombstoneFactory.createTrim(
                        store.store.engine().reader(),
                        0,
                        StreamId.of(STREAM),
                        KEY,
                        store.end(),
                        7,
                        null,
                        null);
        store.store.append(
                Tombstone.partitionKeyOf(0),
                List.of(Objects.requireNonNull(trim).withAgeRetentionFlag().event()));

        restore(monday);

        assertThat(restoredVersions(STREAM)).isEmpty();
        assertThat(skipped).isEmpty();
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            List<TrimTombstoneMetadata> details = new ArrayList<>();
            opened.store.scanPartition(
                    0,
                    monday.sequenceCount(),
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> {
                        byte[] payload = new byte[event.payloadLengthBytes()];
                        event.copyPayload(payload, 0);
                        return details.add(TrimTombstoneMetadata.parse(payload));
                    });
            assertThat(details).singleElement().matches(TrimTombstoneMetadata::isByAge);
        }
    }

    @Test
    void repairFromTheOlderBackup_doesNotRestoreErasedContents() throws IOException {
        store.fill(4); // seals the segment
        BackupManifest monday = backUp();
        store.erase(STREAM, 0);
        restore(monday);
        FrameScanner frames = new FrameScanner(restored);
        long offset = frames.of(frames.segments(0).getFirst()).get(1).start() + 30;
        restored.flipBits(TestStore.dataFile(0), offset, 1);

        try (StoreFiles files = StoreFiles.open(restored);
                BackupTarget open = BackupTarget.open(target)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(open), Optional.empty(), _ -> {});
            RepairExecutor.execute(
                    files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        }

        assertThat(applied).containsExactly("account-1: erasure of versions 0 to 0");
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            assertThat(opened.events().getFirst().isErased()).isTrue();
        }
    }

    /** Frame 0 is the checkpoint, without which a file cannot be compacted. */
    private BackupManifest backUpWithCorruptFrame(int number) throws IOException {
        store.append("secret");
        store.fill(4); // seals the segment
        FrameScanner frames = new FrameScanner(disk);
        long offset = frames.of(frames.segments(0).getFirst()).get(number).end() - 10;
        disk.flipBits(TestStore.dataFile(0), offset, 1);
        BackupManifest manifest = backUp();
        disk.flipBits(TestStore.dataFile(0), offset, 1);
        assertThat(manifest.corruptions()).isNotEmpty();
        store.erase("secret", 0);
        return manifest;
    }

    @Test
    void restoreOfACorruptSegment_stillErasesItsIntactFrames() throws IOException {
        restore(backUpWithCorruptFrame(2));

        assertThat(DiskContentSearcher.in(restored, "of secret")).isEmpty();
        assertThat(skipped)
                .containsExactly("secret: erasure from corrupt parts: partition 0 is offline");
    }

    @Test
    void restore_reportsAnUnrewritableSegmentAndHidesItsErasedEvents() throws IOException {
        restore(backUpWithCorruptFrame(0));

        assertThat(skipped).singleElement().asString().contains("0000000000/data.evts");
        try (DeletionFixture opened = new DeletionFixture(restored)) {
            assertThat(opened.events())
                    .filteredOn(event -> event.streamId().equals("secret"))
                    .singleElement()
                    .matches(StoredEvent::isErased);
        }
    }

    @Test
    void restore_appliesDeletionsToAnOrdinaryStreamWithTheDeadlinePrefix() throws IOException {
        String stream = "$deadline-tax";
        store.append(stream);
        store.append(stream);
        BackupManifest older = backUp();
        store.trim(stream, 1);
        store.erase(stream, 1);

        restore(older);

        assertThat(applied).contains(stream + ": erasure of versions 1 to 1");
        assertThat(restoredVersions(stream)).containsExactly(1L);
    }
}
