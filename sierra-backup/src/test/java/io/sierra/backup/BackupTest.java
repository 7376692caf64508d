package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupManifest.PartitionEnd;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.SegmentCopier.Copied;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Action;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests backups of a running store, and restores from those backups. */
@IntegrationTest
final class BackupTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final int PARTITIONS = 3;

    private TestStore disk;
    private MemoryDevice target = new MemoryDevice();
    private final List<String> corruptions = new ArrayList<>();

    /** Records the problems that a backup reports. */
    private final class Listener implements BackupListener {
        @Override
        public void onCorruption(String problem) {
            corruptions.add(problem);
        }
    }

    @BeforeEach
    void fillThreeSegments() throws IOException {
        disk = new TestStore(PARTITIONS);
        fillUpTo(3);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void fillUpTo(int segments) {
        while (disk.bucket().status().segments() < segments) {
            disk.append(disk.bucket().status().segments() % 2, "x".repeat(9_000));
        }
        disk.append(2, "in the last of " + segments);
    }

    private UUID storeId() throws IOException {
        return StoreMetadata.read(disk.disk()).storeId();
    }

    private Backup.Result backUp() throws IOException {
        return backUpTo(target);
    }

    private Backup.Result backUpTo(Device device) throws IOException {
        corruptions.clear();
        try (BackupTarget backups = BackupTarget.openOrCreate(device, storeId())) {
            return UncheckedBackup.make(
                    StoreFiles.open(disk.disk()), backups, new Listener(), () -> NOON);
        }
    }

    private BackupManifest manifest(String id) throws IOException {
        return BackupTarget.open(target).manifest(Optional.of(id));
    }

    private EventStore restored(BackupManifest manifest) throws IOException {
        MemoryDevice device = new MemoryDevice();
        Map<Integer, String> lost =
                DirectRestore.restore(
                        BackupTarget.open(target), manifest, device, BackupListener.NONE);
        assertThat(lost).isEmpty();
        return EventStore.open(device, TestOptions.smallSegments(PARTITIONS, 1));
    }

    private static List<List<String>> allPayloads(EventStore store) throws IOException {
        List<List<String>> payloads = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            payloads.add(TestStore.payloads(store, id));
        }
        return payloads;
    }

    private void assertRestores(BackupManifest manifest, List<List<String>> expected)
            throws IOException {
        try (EventStore store = restored(manifest)) {
            assertThat(allPayloads(store)).isEqualTo(expected);
            assertThat(store.engine().recoveryFindings(0)).isEmpty();
            for (int id = 0; id < PARTITIONS; id++) {
                assertThat(store.append(TestStore.key(id), List.of(TestStore.event(id, "on"))))
                        .isInstanceOf(AppendResult.Appended.class);
            }
        }
    }

    @Test
    void restoredStore_hasExactlyTheEventsAtBackupTime() throws IOException {
        List<List<String>> before = allPayloads(disk.store());
        Backup.Result result = backUp();
        fillUpTo(5);

        assertRestores(result.manifest(), before);
        assertThat(result.manifest().segments()).hasSize(3);
        assertThat(result.manifest().corruptions()).isEmpty();
        assertThat(result.manifest().id()).isEqualTo("2026-11-21T12-00-00.000Z");
        assertThat(result.manifest().partitions())
                .contains(
                        new PartitionEnd(0, before.get(0).size(), before.get(0).size() - 1),
                        new PartitionEnd(2, before.get(2).size(), before.get(2).size() - 1));
    }

    /**
     * Each event of partition 1 is appended after an acknowledged event of partition 0, and the
     * appends are interleaved with the backup's first reads.
     */
    @Test
    @SystemTest
    void backup_preservesCausalOrderAcrossBuckets() throws IOException {
        try (TestStore busy = new TestStore(StoreOptions.defaults().withPartitioning(2, 2))) {
            AtomicInteger appended = new AtomicInteger();
            Action appendFive =
                    () -> {
                        for (int i = 0; i < 5; i++) {
                            busy.append(appended.getAndIncrement() % 2, "event");
                        }
                    };
            for (int reads = 1; reads <= 120; reads += TestScale.sampled(17, 3)) {
                FaultyDevice disk = new FaultyDevice(busy.disk());
                disk.faults().runBefore(Operation.READ, reads, appendFive);
                BackupManifest backup = backUpAllOf(busy, disk);
                Map<Integer, Long> events = new HashMap<>();
                backup.partitions().forEach(end -> events.put(end.partitionId(), end.events()));
                long effects = events.getOrDefault(1, 0L);
                assertThat(backup.isOfOneInstant()).isTrue();
                assertThat(events.getOrDefault(0, 0L))
                        .as("causes of %s, appends before %d reads", events, reads)
                        .isBetween(effects, effects + 1);
            }
        }
    }

    @Test
    @SystemTest
    void backupDuringContinuousAppends_reportsThatItIsNotAtomic() throws IOException {
        try (TestStore busy = new TestStore(StoreOptions.defaults().withPartitioning(2, 2))) {
            FaultyDevice disk = new FaultyDevice(busy.disk());
            Action appendToBoth =
                    () -> {
                        busy.append(0, "event");
                        busy.append(1, "event");
                        LockSupport.parkNanos(1_000_000); // limits how much is appended
                    };
            disk.faults().runBefore(Operation.READ, /* times= */ 1_000_000, appendToBoth);

            String id = backUpAllOf(busy, disk).id();

            assertThat(manifest(id).isOfOneInstant()).isFalse();
        }
    }

    private BackupManifest backUpAllOf(TestStore store, Device disk) throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(store.disk()).storeId())) {
            return UncheckedBackup.make(
                            StoreFiles.open(disk), backups, BackupListener.NONE, () -> NOON)
                    .manifest();
        }
    }

    /** The backup's copy is intact, so a restore must not report corruption. */
    @Test
    void transientReadError_isNotReportedAsCorruption() throws IOException {
        FaultyDevice device = new FaultyDevice(disk.disk());
        try (DeviceFile source = device.openForReading(TestStore.dataFile(0))) {
            SegmentCopier copier = new SegmentCopier(_ -> {});
            device.faults().failOnce(Operation.READ, 1);
            Copied copy = copier.copy(source, source.size(), target, "copy");
            assertThat(device.faults().hits()).isEqualTo(1);
            assertThat(copy.problems()).isEmpty();
            assertThat(copier.copy(source, source.size(), target, "copy")).isEqualTo(copy);

            long longer = source.size() + 1;
            assertThat(copier.copy(source, longer, target, "copy").problems())
                    .singleElement()
                    .asString()
                    .endsWith("has only " + source.size() + " bytes");
        }
    }

    @Test
    void restore_buildsIndexesBeforeTheStoreIsOpened() throws IOException {
        BackupManifest manifest = backUp().manifest();
        try (EventStore store = restored(manifest)) {
            assertThat(store.engine().bucket(0).status().index().rebuilds()).isZero();
        }
    }

    /** A server treats a directory as a store as soon as {@code meta.json} exists. */
    @Test
    @SystemTest
    void restoreInterruptedAtAnyStep_leavesACompleteStoreOrNone() throws IOException {
        List<List<String>> before = allPayloads(disk.store());
        BackupManifest manifest = backUp().manifest();
        boolean interrupted = true;
        for (int operations = 0; interrupted; operations++) {
            MemoryDevice attempt = new MemoryDevice();
            FaultyDevice faulty = new FaultyDevice(attempt);
            faulty.faults().crashAfter(operations);
            try {
                DirectRestore.restore(
                        BackupTarget.open(target), manifest, faulty, BackupListener.NONE);
                interrupted = false;
            } catch (IOException e) {
                assertThat(e).hasStackTraceContaining("crashed as told");
            }
            MemoryDevice left = attempt.crashLosingAllUnsynced();
            assertThat(interrupted || left.exists(StoreMetadata.PATH)).isTrue();
            if (left.exists(StoreMetadata.PATH)) {
                try (EventStore store = EventStore.open(left, disk.options())) {
                    assertThat(allPayloads(store)).isEqualTo(before);
                    assertThat(store.engine().bucket(0).status().index().rebuilds()).isZero();
                }
            }
        }
    }

    @Test
    void secondBackup_copiesOnlyNewSegments() throws IOException {
        Backup.Result first = backUp();
        fillUpTo(5);
        List<List<String>> before = allPayloads(disk.store());
        Backup.Result second = backUp();

        assertThat(first.copiedFiles()).isEqualTo(3);
        assertThat(second.copiedFiles()).isEqualTo(3); // the previously open segment and two more
        assertThat(second.copiedBytes())
                .isEqualTo(
                        second.manifest().segments().stream()
                                .skip(2)
                                .mapToLong(SegmentCopy::lengthBytes)
                                .sum());
        assertThat(second.manifest().segments().subList(0, 2))
                .isEqualTo(first.manifest().segments().subList(0, 2));
        assertRestores(second.manifest(), before);
    }

    @Test
    void backupOfUnchangedStore_copiesNothing() throws IOException {
        backUp();
        Backup.Result second = backUp();

        assertThat(second.copiedFiles()).isZero();
        assertThat(second.manifest().id()).isEqualTo("2026-11-21T12-00-00.001Z");
    }

    @Test
    void segmentSealedWithoutNewEvents_isNotCopiedAgain() throws IOException {
        disk.append(0, "x".repeat(60_000));
        disk.append(0, "x".repeat(60_000));
        Backup.Result first = backUp();
        int segments = disk.bucket().status().segments();
        disk.append(0, "y".repeat(100_000));
        assertThat(disk.bucket().status().segments()).isEqualTo(segments + 1);

        Backup.Result second = backUp();
        assertThat(second.copiedFiles()).isEqualTo(1);
        assertThat(second.manifest().segments()).startsWith(lastOf(first));
    }

    private static SegmentCopy[] lastOf(Backup.Result result) {
        return result.manifest().segments().toArray(SegmentCopy[]::new);
    }

    @Test
    @SystemTest
    void backupInterruptedAtAnyStep_keepsEarlierBackupsAndCanResume() throws IOException {
        List<List<String>> before = allPayloads(disk.store());
        BackupManifest first = backUp().manifest();
        fillUpTo(4);
        List<List<String>> now = allPayloads(disk.store());
        MemoryDevice withFirst = target.crashLosingAllUnsynced();
        boolean interrupted = true;
        for (int operations = 0; interrupted; operations += TestScale.sampled(5, 1)) {
            MemoryDevice attempt = withFirst.crashKeepingAllUnsynced();
            FaultyDevice faulty = new FaultyDevice(attempt);
            faulty.faults().crashAfter(operations);
            try {
                backUpTo(faulty);
                interrupted = false;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("crashed as told");
            }
            target = attempt.crashLosingAllUnsynced();
            assertRestores(manifest(first.id()), before);
            assertRestores(backUp().manifest(), now);
        }
        assertThat(corruptions).isEmpty();
    }

    @Test
    void segmentsOfAnInterruptedBackup_areNotCopiedAgain() throws IOException {
        FaultyDevice faulty = new FaultyDevice(target);
        faulty.faults().failAt(Operation.RENAME, "manifests/");
        assertThatThrownBy(() -> backUpTo(faulty)).isInstanceOf(IOException.class);

        Backup.Result result = backUp();
        assertThat(result.copiedFiles()).isZero();
        assertRestores(result.manifest(), allPayloads(disk.store()));
    }

    @Test
    void corruptFileOfAnInterruptedBackup_isNotReused() throws IOException {
        FaultyDevice faulty = new FaultyDevice(target);
        faulty.faults().failAt(Operation.RENAME, "manifests/");
        assertThatThrownBy(() -> backUpTo(faulty)).isInstanceOf(IOException.class);
        String file = "segments/00000/" + target.list("segments/00000").getFirst();
        target.flipBits(file, 3_000, 1);

        Backup.Result result = backUp();
        assertThat(result.copiedFiles()).isEqualTo(1);
        assertRestores(result.manifest(), allPayloads(disk.store()));
    }

    @Test
    void corruptSource_isReportedAndTheRestIsBackedUp() throws IOException {
        long offset = disk.entry(1, 2).start();
        disk.flip(1, offset + 200);
        Backup.Result result = backUp();

        assertThat(corruptions)
                .singleElement()
                .asString()
                .contains("buckets/00000/segments/0000000001/data.evts at offset " + offset);
        assertThat(result.manifest().corruptions()).isEqualTo(corruptions);
        assertThat(result.manifest().segments().get(1).file()).contains("-damaged-");
        Map<Integer, String> lost =
                DirectRestore.restore(
                        BackupTarget.open(target),
                        result.manifest(),
                        new MemoryDevice(),
                        BackupListener.NONE);
        assertThat(lost).containsOnlyKeys(0);

        disk.flip(1, offset + 200); // flips the bits back
        Backup.Result healed = backUp();
        assertThat(healed.copiedFiles()).isEqualTo(1);
        assertThat(corruptions).isEmpty();
        assertRestores(healed.manifest(), allPayloads(disk.store()));
    }

    @Test
    void intactCopy_isReusedIfTheSourceIsLaterCorruptOrMissing() throws IOException {
        fillUpTo(5);
        List<List<String>> before = allPayloads(disk.store());
        backUp();
        disk.flip(0, disk.entry(0, 2).start() + 200);
        disk.disk().delete(TestStore.dataFile(3));
        BackupManifest second = backUp().manifest();

        assertThat(second.corruptions()).isEmpty();
        assertThat(corruptions)
                .singleElement()
                .asString()
                .contains("0000000003/data.evts is missing");
        assertRestores(second, before);
    }

    /** The backup is complete but reports corruption, so it must not displace older backups. */
    @Test
    void offlinePartition_isReportedEvenIfTheBackupHasAllItsEvents() throws IOException {
        backUp();
        disk.shutDown();
        disk.disk().delete(TestStore.dataFile(0));
        disk.start();
        disk.assertOffline(1);
        BackupManifest second = backUp().manifest();

        assertThat(second.corruptions()).isEmpty();
        assertThat(corruptions)
                .anyMatch(text -> text.contains("partition 1 is offline"))
                .anyMatch(text -> text.contains("0000000000/data.evts is missing"));
    }

    @Test
    void corruptOpenSegment_isReportedEvenIfTheBackupHasAnIntactCopy() throws IOException {
        disk.append(2, "one more");
        disk.append(2, "and another");
        List<List<String>> before = allPayloads(disk.store());
        backUp();
        disk.store().engine().bucket(0).writeDurableEndMarker();
        backUp();
        disk.flip(2, disk.entry(2, 2).end() - 20);
        BackupManifest second = backUp().manifest();

        assertThat(corruptions)
                .singleElement()
                .asString()
                .contains("0000000002/data.evts at offset");
        assertThat(second.corruptions()).isEmpty();
        assertRestores(second, before);
    }

    /** A restore must not turn the truncation into a clean end of the log. */
    @ParameterizedTest(name = "{0} bytes of the last frame are left")
    @ValueSource(ints = {0, 40})
    void truncatedOpenSegment_isAlsoCorruptInTheRestoredStore(int left) throws IOException {
        disk.append(2, "one more");
        disk.append(2, "was here");
        disk.shutDown();
        disk.cut(2, disk.entry(2, 2).start() + left);
        BackupManifest manifest = backUp().manifest();

        assertThat(manifest.corruptions())
                .singleElement()
                .asString()
                .contains("the file was truncated");
        try (EventStore store = restored(manifest)) {
            assertThat(store.engine().bucket(0).corruptionOf(2)).contains("the file was truncated");
        }
    }

    @Test
    void unreadableSegment_isReportedWithItsOffset() throws IOException {
        FaultyDevice faulty = new FaultyDevice(disk.disk());
        faulty.faults().failAt(Operation.READ, "0000000000/data.evts");
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            Backup.Result result =
                    UncheckedBackup.make(
                            StoreFiles.open(faulty), backups, new Listener(), () -> NOON);
            assertThat(corruptions).anyMatch(problem -> problem.contains("0000000000/data.evts"));
            assertThat(result.manifest().segments().get(0).corruptions()).isNotEmpty();
            assertThat(result.manifest().segments().get(1).corruptions()).isEmpty();
        }
    }

    @Test
    void missingSegment_isReportedAndCannotBeRestored() throws IOException {
        disk.disk().delete(TestStore.dataFile(1));
        BackupManifest manifest = backUp().manifest();

        assertThat(corruptions)
                .singleElement()
                .asString()
                .contains("0000000001/data.evts is missing");
        assertThatThrownBy(() -> restored(manifest))
                .hasMessageContaining("is incomplete")
                .hasMessageContaining("0000000001/data.evts is missing");
    }

    @Test
    void restoreFromCorruptBackup_failsAndListsAllCorruptFiles() throws IOException {
        BackupManifest manifest = backUp().manifest();
        String first = manifest.segments().get(0).file();
        String second = manifest.segments().get(1).file();
        target.flipBits(first, 5_000, 1);
        target.flipBits(second, 70, 1);
        MemoryDevice device = new MemoryDevice();

        assertThatThrownBy(() ->
                        DirectRestore.restore(
                                BackupTarget.open(target), manifest, device, BackupListener.NONE))
                .hasMessageContainingAll(first, second, "SHA-256 should be");
        assertThat(device.list("")).isEmpty();
    }

    @Test
    void truncatedBackupFile_isRejectedAndReplacedByTheNextBackup() throws IOException {
        BackupManifest manifest = backUp().manifest();
        String file = manifest.segments().getFirst().file();
        try (var open = target.open(file)) {
            open.setSize(1_000);
        }
        assertThatThrownBy(() -> restored(manifest)).hasMessageContaining("is 1000 bytes long");

        assertThat(backUp().copiedFiles()).isEqualTo(1);
        assertRestores(manifest, allPayloads(disk.store()));
    }

    @Test
    void corruptManifest_isReportedAndNothingIsPruned() throws IOException {
        String first = backUp().manifest().id();
        backUp();
        target.flipBits("manifests/" + first + ".json", 200, 1);

        assertThatThrownBy(() -> manifest(first)).hasMessageContaining("is corrupt");
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            assertThat(backups.readContents().problems()).hasSize(1);
            assertThatThrownBy(() -> new BackupPruner(backups).prune(OptionalInt.of(1)))
                    .hasMessageContaining("no backups were removed");
        }
        assertThat(target.list("manifests")).hasSize(2);
    }

    /** Another manifest version may have different fields. */
    @Test
    void manifestWithUnsupportedVersion_isReportedAsSuch() throws IOException {
        String id = backUp().manifest().id();
        AtomicFile.write(
                target,
                "manifests/" + id + ".json",
                "{\"format_version\": 1, \"id\": \"%s\"}"
                        .formatted(id)
                        .getBytes(StandardCharsets.UTF_8));

        assertThatThrownBy(() -> manifest(id))
                .hasMessageContaining(
                        "has format version 1, but this release reads only versions 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "{}", "[]"})
    void manifestWithoutVersion_isReportedAsCorrupt(String contents) throws IOException {
        String id = backUp().manifest().id();
        AtomicFile.write(
                target, "manifests/" + id + ".json", contents.getBytes(StandardCharsets.UTF_8));

        assertThatThrownBy(() -> manifest(id)).hasMessageContaining(id + ".json is corrupt");
    }

    @Test
    void backupTargetOfAnotherStore_isRejected() throws IOException {
        backUp();
        assertThatThrownBy(() -> BackupTarget.openOrCreate(target, new UUID(1, 2)))
                .hasMessageContainingAll(
                        "contains backups of store " + storeId(), "use a separate target");
        assertThatThrownBy(() -> BackupTarget.openOrCreate(disk.disk(), storeId()))
                .isInstanceOf(IOException.class);
    }

    @Test
    void targetDirectoryWithUnrelatedFiles_isRejectedAndUnchanged() throws IOException {
        target.create("pom.xml").close();
        assertThatThrownBy(this::backUp).hasMessageContaining("pom.xml");
        assertThat(target.list("")).containsExactly("pom.xml");
    }

    @Test
    void lockedBackupTarget_isRejected() throws IOException {
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            assertThat(backups.readContents().readable()).isEmpty();
            assertThatThrownBy(this::backUp).isInstanceOf(IOException.class);
        }
    }

    @Test
    void targetWithoutEnoughSpace_isRejectedBeforeCopying() throws IOException {
        FaultyDevice full = new FaultyDevice(target);
        full.faults().setUsableBytes(300_000);

        assertThatThrownBy(() -> backUpTo(full))
                .hasMessageContainingAll("not enough disk space in ", ": the backup needs ")
                .matches(
                        error -> BackupTarget.isDiskFullMessage(error.getMessage()),
                        "lets --keep prune");
        assertThat(target.list("segments/00000")).isEmpty();
    }

    @Test
    void prune_removesOnlyFilesThatNoRemainingBackupNeeds() throws IOException {
        backUp();
        fillUpTo(4);
        backUp();
        fillUpTo(5);
        List<List<String>> before = allPayloads(disk.store());
        BackupManifest third = backUp().manifest();
        AtomicFile.write(target, "segments/00000/left-over", "x".getBytes(StandardCharsets.UTF_8));
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            assertThat(new BackupPruner(backups).prune(OptionalInt.of(1)))
                    .containsExactly("2026-11-21T12-00-00.000Z", "2026-11-21T12-00-00.001Z");
        }
        assertThat(target.list("segments/00000"))
                .containsExactlyElementsOf(
                        third.segments().stream()
                                .map(copy -> copy.file().replace("segments/00000/", ""))
                                .sorted()
                                .toList());
        assertRestores(third, before);
    }

    /** A power loss may undo any of the prune's deletions. */
    @Test
    @SystemTest
    void pruneInterruptedAtAnyStep_leavesNoIncompleteBackup() throws IOException {
        backUp();
        fillUpTo(4);
        backUp();
        MemoryDevice withBoth = target.crashLosingAllUnsynced();
        RandomGenerator random = new Random(1);
        boolean interrupted = true;
        for (int operations = 0; interrupted; operations++) {
            for (int loss = 0; loss < TestScale.sampled(5, 20); loss++) {
                MemoryDevice attempt = withBoth.copy();
                interrupted = !prune(attempt, operations);
                try (BackupTarget left = BackupTarget.open(attempt.crash(random))) {
                    assertThat(left.readContents().problems()).isEmpty();
                    assertThat(left.readContents().readable()).isNotEmpty();
                    for (BackupManifest backup : left.readContents().readable()) {
                        for (SegmentCopy copy : backup.segments()) {
                            left.open(copy).close();
                        }
                    }
                }
            }
        }
    }

    /** Prunes down to one backup. Returns false if the prune was interrupted. */
    private boolean prune(MemoryDevice device, int operations) throws IOException {
        FaultyDevice faulty = new FaultyDevice(device);
        faulty.faults().crashAfter(operations);
        try {
            new BackupPruner(BackupTarget.openOrCreate(faulty, storeId())).prune(OptionalInt.of(1));
            return true;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("crashed as told");
            return false;
        }
    }

    /** If corrupt backups counted toward the limit, they could displace all intact backups. */
    @Test
    void prune_doesNotCountCorruptBackups() throws IOException {
        BackupManifest whole = backUp().manifest();
        long inFrame = disk.entry(1, 0).start() + 20;
        disk.flip(1, inFrame);
        target.delete(whole.segments().get(1).file()); // prevents its reuse
        BackupManifest corrupted = backUp().manifest();
        assertThat(corrupted.corruptions()).isNotEmpty();
        disk.flip(1, inFrame);
        BackupManifest repaired = backUp().manifest();
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            assertThat(new BackupPruner(backups).prune(OptionalInt.of(2))).isEmpty();
            assertThat(new BackupPruner(backups).prune(OptionalInt.of(1)))
                    .containsExactly(whole.id(), corrupted.id());
            assertThat(backups.readContents().readable()).containsExactly(repaired);
        }
    }

    @Test
    void backupAfterTheClockWasSetBack_stillCountsAsNewest() throws IOException {
        Instant later = NOON.plusSeconds(3_600);
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            UncheckedBackup.make(
                    StoreFiles.open(disk.disk()), backups, new Listener(), () -> later);
        }
        assertThat(backUp().manifest().id()).isEqualTo("2026-11-21T13-00-00.001Z");
    }

    /** The older remaining backup has a shorter copy of the segment that was open at its time. */
    @Test
    void prune_keepsFilesThatAnOlderBackupNeeds() throws IOException {
        backUp();
        fillUpTo(4);
        List<List<String>> before = allPayloads(disk.store());
        BackupManifest second = backUp().manifest();
        fillUpTo(5);
        BackupManifest third = backUp().manifest();
        try (BackupTarget backups = BackupTarget.openOrCreate(target, storeId())) {
            assertThat(new BackupPruner(backups).prune(OptionalInt.of(2))).hasSize(1);
            assertThat(backups.readContents().readable()).containsExactly(second, third);
        }
        assertRestores(second, before);
        assertRestores(third, allPayloads(disk.store()));
    }
}
