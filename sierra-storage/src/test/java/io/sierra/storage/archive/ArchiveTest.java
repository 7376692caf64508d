package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.testing.ArchiveTestBase;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that old segments move to cold storage and remain readable. */
@IntegrationTest
final class ArchiveTest extends ArchiveTestBase {
    private void restart() throws IOException {
        store.close();
        start();
    }

    private List<Long> sequencesNamed(String name) throws IOException {
        EventSelection named =
                new EventSelection(
                        Long.MIN_VALUE, Long.MAX_VALUE, List.of(TestEventFactory.utf8(name)));
        List<Long> found = new ArrayList<>();
        store.scanPartition(
                0,
                ScanRange.ascending(0, Long.MAX_VALUE).selecting(named),
                10,
                event -> found.add(event.partitionSequence()));
        return found;
    }

    @Test
    void filteredRead_indexesColdSegments_andThenNeedsOnlyTheSegmentsOfItsMatches()
            throws IOException {
        String first = "buckets/00000/catalogue/0000000000-0000000000.sel";
        store.append(NewEvent.of("late-1", "Late", new byte[0]));
        move();
        disk.delete(first);
        restart();
        assertThat(disk.exists(first)).isFalse();
        assertThat(sequencesNamed("Late")).containsExactly((long) EVENTS);
        background.settle(SETTLE_LIMIT);

        disk.mount(MOUNT, null);
        restart();
        assertThat(sequencesNamed("Late")).containsExactly((long) EVENTS);
        assertThatThrownBy(() -> TestStore.payloads(store, 0)).isInstanceOf(IOException.class);
    }

    private void erase() throws IOException {
        store.erase(StreamId.of(PERSON), 0, Long.MAX_VALUE);
        carryOutErasures();
    }

    private void carryOutErasures() throws IOException {
        for (int i = 0; i < 3; i++) {
            now = now.plusSeconds(2);
            store.engine().bucket(0).runMaintenance();
            background.settle(/* limit= */ 20);
        }
    }

    private void assertVerifies(Device files) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.of(files, store.engine().metadata()), recorder).verify(1);
        assertThat(recorder.findings).isEmpty();
    }

    @Test
    void oldSegments_areArchivedAndRemainReadable() throws IOException {
        now = now.minusMillis(1);
        ArchiveStatus before = move();
        assertThat(before.archivedSegments()).isZero();
        now = now.plusMillis(1);

        ArchiveStatus after = move();

        assertThat(after.state()).isEqualTo("ok");
        assertThat(after.archivedSegments()).isEqualTo(2);
        assertThat(after.localSegments()).isOne();
        assertThat(after.archivedBytes() + after.localBytes()).isEqualTo(before.localBytes());
        assertThat(copies()).hasSize(2);
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
        assertThat(move()).isEqualTo(after);
        restart();
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
        assertThat(move().archivedBytes()).isEqualTo(after.archivedBytes());
        assertVerifies(disk);
    }

    @ParameterizedTest
    @ValueSource(ints = {-20_000, 50_000})
    void wrongClock_losesNoEvents(int days) throws IOException {
        now = now.plus(Duration.ofDays(days));

        assertThat(move().archivedSegments()).isEqualTo(days < 0 ? 0 : 2);

        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
    }

    @Test
    void emptyMountPoint_receivesNoSegments() throws IOException {
        MemoryDevice mountPoint = new MemoryDevice();
        disk.mount(MOUNT, mountPoint);

        assertThat(move().problem()).contains(MOUNT + "/" + ColdStorageRoot.MARKER);

        assertThat(mountPoint.list("")).isEmpty();
        disk.mount(MOUNT, archive);
        assertThat(move().state()).isEqualTo("ok");
    }

    @ParameterizedTest(name = "reports low space in advance: {0}")
    @ValueSource(booleans = {false, true})
    void fullArchive_keepsNoPartialCopy(boolean reportsLowSpace) throws IOException {
        if (reportsLowSpace) {
            archive.setUsableBytes(50_000);
        } else {
            device.faults()
                    .runBefore(
                            Operation.CREATE_DIRECTORIES, 1, () -> archive.setUsableBytes(50_000));
        }

        assertThat(move().problem()).contains(reportsLowSpace ? "is full" : "No space left");

        assertThat(copies()).isEmpty();
        assertThat(archiver.status().dueSegments()).isEqualTo(2);
        archive.setUsableBytes(1 << 20);
        assertThat(move().archivedSegments()).isEqualTo(2);
    }

    @Test
    void copyThatFailsVerification_doesNotReplaceTheLocalFile() throws IOException {
        FaultyDevice rotting = new FaultyDevice(archive);
        disk.mount(MOUNT, rotting);
        rotting.faults()
                .runBefore(
                        Operation.SYNC_DIRECTORY,
                        1,
                        () -> archive.flipBits(copies().getFirst(), 100_000, 1));

        assertThat(move().problem()).contains("failed verification");

        assertThat(copies()).isEmpty();
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
    }

    @Test
    void corruptSegment_isNotArchived() throws IOException {
        disk.flipBits(TestStore.dataFile(0), 50_000, 1);

        assertThat(move().problem())
                .contains("a corrupt segment cannot be moved", TestStore.dataFile(0));

        assertThat(archiver.status().archivedSegments()).isOne();
        CheckFindingRecorder scrub = new CheckFindingRecorder();
        new StoreCheck(StoreFiles.of(disk, store.engine().metadata()), scrub).scrub();
        assertThat(scrub.findings)
                .singleElement()
                .satisfies(finding ->
                        assertThat(finding.losses())
                                .singleElement()
                                .matches(loss -> loss.endSequence() == loss.firstSequence() + 1));
    }

    @Test
    void segmentWithUserAccounts_isNotArchived() throws IOException {
        store.append(TestEventFactory.event("$users", "user anna"));
        while (store.engine().bucket(0).status().segments() < 5) {
            store.append(TestEventFactory.event(ORDER, "x".repeat(4_000)));
        }
        background.settle(SETTLE_LIMIT);
        now = now.plus(AFTER);

        assertThat(move().archivedSegments()).isEqualTo(3);

        assertThat(DiskContentSearcher.in(archive, "user anna")).isEmpty();
        for (Device mounted : List.of(archive, new MemoryDevice())) {
            disk.mount(MOUNT, mounted);
            CheckFindingRecorder scrub = new CheckFindingRecorder();
            new StoreCheck(StoreFiles.of(disk, store.engine().metadata()), scrub).scrub();
            assertThat(scrub.findings).isEmpty();
        }
    }

    @Test
    void erasure_isAppliedToTheArchiveOnceItIsRemounted() throws IOException {
        move();
        store.erase(StreamId.of(PERSON), 0, Long.MAX_VALUE);
        restart(); // unmaps all files
        move();
        disk.mount(MOUNT, new MemoryDevice());
        carryOutErasures();
        assertThat(store.eraseStatus(null).problem()).contains("is it mounted?");

        disk.mount(MOUNT, archive);
        carryOutErasures();

        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(DiskContentSearcher.in(archive, SECRET)).isEmpty();
        assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        assertThat(disk.linkTarget(TestStore.dataFile(0)))
                .as("the segment is archived again")
                .isPresent();
        assertVerifies(disk);
    }

    @Test
    void trim_withUnmountedArchive_reusesNoVersionAndAppliesLater() throws IOException {
        move();
        store.trimAll(StreamId.of(PERSON));
        restart(); // unmaps all files
        move();
        disk.mount(MOUNT, new MemoryDevice());
        carryOutErasures();
        assertThat(store.eraseStatus(null).problem()).contains("is it mounted?");
        disk.mount(MOUNT, archive);
        carryOutErasures();
        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(DiskContentSearcher.in(archive, SECRET)).isEmpty();
        assertThat(disk.linkTarget(TestStore.dataFile(0)))
                .as("the segment is archived again")
                .isPresent();
        assertVerifies(disk);
        restart();

        disk.mount(MOUNT, new MemoryDevice());
        NewEvent first = TestEventFactory.event(PERSON, ExpectedVersion.empty());
        assertThat(store.append(first)).isInstanceOf(AppendResult.Refused.class);
        disk.mount(MOUNT, archive);

        assertThat(store.append(first)).isInstanceOf(AppendResult.Appended.class);
        assertThat(store.streamVersion(StreamId.of(PERSON))).isEqualTo(3);
    }

    @Test
    void storesWithTheSameId_canShareAnArchive() throws IOException {
        store.close();
        MemoryDevice first = disk;
        disk = disk.copy();
        disk.mount(MOUNT, archive);
        start();
        move();
        MemoryDevice second = disk;
        store.close();
        disk = first;
        start();
        move();

        erase();

        assertThat(DiskContentSearcher.in(archive, SECRET)).hasSize(1);
        store.close();
        disk = second;
        start();
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
    }

    private String ownerFile() throws IOException {
        return DiskContentSearcher.in(archive, "original").getFirst();
    }

    /** The copy and the original have the same path, as they do in containers. */
    @Test
    void erasure_inACopiedDataDirectory_deletesNoFileOfTheOriginal() throws IOException {
        move();
        List<String> files = copies();
        store.close();
        MemoryDevice original = disk;
        startOn(original.copyOfFiles(), archive);

        erase();

        assertThat(store.eraseStatus(null).problem()).contains("another data directory", "cp -RL");
        assertThat(move().problem()).contains("another data directory");
        assertThat(copies()).isEqualTo(files);
        store.close();
        startOn(original, archive);
        assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
        assertThat(move().state()).isEqualTo("ok");
    }

    @Test
    void erasure_inAMovedStore_waitsUntilTheOwnerFileIsDeleted() throws IOException {
        move();
        store.close();
        startOn(disk.copyOfFiles(), archive);
        erase();
        assertThat(store.eraseStatus(null).problem())
                .contains("delete " + MOUNT + "/" + ownerFile());

        archive.delete(ownerFile());
        carryOutErasures();

        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(DiskContentSearcher.in(archive, SECRET)).isEmpty();
        assertThat(move().state()).isEqualTo("ok");
        assertVerifies(disk);
        store.close();
        startOn(disk.copyOfFiles(), archive);
        assertThat(move().problem())
                .as("the directory has an owner again")
                .contains("another data directory");
    }

    @Test
    void dataDirectoryCopiedDuringArchiving_keepsItsLocalSegment() throws IOException {
        MemoryDevice[] copy = {null};
        FaultyDevice watched = new FaultyDevice(archive);
        disk.mount(MOUNT, watched);
        watched.faults().runBefore(Operation.READ, 1, () -> copy[0] = disk.copyOfFiles());
        move();
        store.close();
        startOn(copy[0], archive);

        assertThat(move().problem()).contains("another data directory", ".note");

        assertThat(disk.linkTarget(TestStore.dataFile(0))).isEmpty();
        assertThat(copies()).hasSize(2);
    }

    @Test
    void directoryIdentity_isStable_butDiffersForACopyAtTheSamePath(@TempDir Path home)
            throws IOException {
        Path buckets = home.resolve("buckets");
        Files.createDirectories(buckets.resolve("0"));
        String identity = FileDevice.open(home).directoryIdentityOf("buckets");
        Files.writeString(buckets.resolve("0/file"), "客户");
        assertThat(FileDevice.open(home).directoryIdentityOf("buckets")).isEqualTo(identity);

        Path old = Files.move(buckets, home.resolve("old"));
        Files.copy(old, buckets, StandardCopyOption.COPY_ATTRIBUTES);

        assertThat(FileDevice.open(home).directoryIdentityOf("buckets")).isNotEqualTo(identity);
    }

    /** Kills the process, or cuts the power of both disks, before each I/O operation in turn. */
    @ParameterizedTest(name = "erasing: {0}")
    @ValueSource(booleans = {false, true})
    @SystemTest
    void crashAtAnyStep_losesNoEventsAndLeavesNoOrphanFiles(boolean isErasing) throws IOException {
        if (isErasing) {
            move();
            store.erase(StreamId.of(PERSON), 0, Long.MAX_VALUE);
            payloads = TestStore.payloads(store, 0);
        }
        store.close();
        MemoryDevice diskBefore = disk;
        MemoryDevice archiveBefore = archive;
        startOn(diskBefore.copy(), archiveBefore.copy());
        long first = device.faults().count();
        work();
        int[] points =
                Arrays.stream(device.faults().crashPoints())
                        .filter(point -> point >= first)
                        .toArray();
        assertThat(points).hasSizeGreaterThan(30);
        for (int point : TestScale.sample(points, 13)) {
            for (int kind = 0; kind < 3; kind++) {
                close();
                startOn(diskBefore.copy(), archiveBefore.copy());
                device.faults().crashAfter(point - first);
                work();
                close();
                Random random = new Random(point);
                startOn(crash(disk, kind, random), crash(archive, kind, random));

                String scenario = "crash %d after %d".formatted(kind, point);
                assertThat(TestStore.payloads(store, 0)).as(scenario).isEqualTo(payloads);
                work();
                assertThat(move().archivedSegments()).as(scenario).isEqualTo(2);
                assertThat(
                                archive.list(
                                        archive.list("").stream()
                                                .filter(name ->
                                                        !name.equals(ColdStorageRoot.MARKER))
                                                .findFirst()
                                                .orElseThrow()))
                        .as(scenario)
                        .filteredOn(name -> name.endsWith(".evts"))
                        .hasSize(2);
                assertThat(DiskContentSearcher.in(archive, SECRET))
                        .as(scenario)
                        .hasSize(isErasing ? 0 : 1);
                assertThat(TestStore.payloads(store, 0)).as(scenario).isEqualTo(payloads);
            }
        }
    }

    private static MemoryDevice crash(MemoryDevice running, int kind, Random random) {
        return switch (kind) {
            case 0 -> running.crashKeepingAllUnsynced();
            case 1 -> running.crashLosingAllUnsynced();
            default -> running.crash(random);
        };
    }

    private void startOn(MemoryDevice newDisk, MemoryDevice newArchive) throws IOException {
        disk = newDisk;
        archive = newArchive;
        disk.mount(MOUNT, archive);
        start();
    }

    private void work() {
        try {
            carryOutErasures();
            move();
        } catch (IOException e) {
            assertThat(device.faults().isRunning()).as(e.toString()).isFalse();
        }
    }

    /** Delays each archive access by 100 ms, and returns the set of delayed threads. */
    private Set<Thread> slowDownTheArchive() {
        Set<Thread> waiting = new CopyOnWriteArraySet<>();
        FaultyDevice slow = new FaultyDevice(archive);
        for (Operation operation : List.of(Operation.OPEN, Operation.READ, Operation.MAP)) {
            slow.faults()
                    .runBefore(
                            operation,
                            100,
                            () -> {
                                waiting.add(Thread.currentThread());
                                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                            });
        }
        disk.mount(MOUNT, slow);
        return waiting;
    }

    /** The test's own thread acts as the bucket thread. */
    @Test
    void appends_doNotReadTheArchiveOnTheBucketThread() throws IOException {
        move();
        restart();
        Set<Thread> waiting = slowDownTheArchive();
        NewEvent repeated = TestEventFactory.event(PERSON, TestEventFactory.id(1), SECRET + 1);
        store.engine()
                .bucket(0)
                .hintAppend(store.partitionKeyOf(repeated.streamId()), List.of(repeated, repeated));
        store.engine().bucket(0).prefetch();

        assertThat(store.append(TestEventFactory.event(PERSON, new ExpectedVersion.Exactly(2))))
                .isInstanceOf(AppendResult.Appended.class);
        assertThat(waiting).isEmpty();
        AppendResult answer = store.append(repeated);

        assertThat(answer)
                .isInstanceOfSatisfying(
                        AppendResult.Appended.class,
                        first -> assertThat(first.firstPartitionSequence()).isOne());
        assertThat(waiting).isNotEmpty().doesNotContain(Thread.currentThread());
    }

    @Test
    void archivedEntriesForReplicas_areScannedOnABackgroundThread() throws IOException {
        move();
        restart();
        ReplicatedLogs logs = store.engine().bucket(0).replicatedLogs();
        disk.mount(MOUNT, null);
        while (!logs.catchUpReader().checkOrStartLocate(0, EVENTS)) {
            var _ = logs.catchUpReader().poll();
        }
        assertThat(logs.read(0, EVENTS, 0)).hasSize(1);
        for (int i = 0; i < 20; i++) {
            assertThat(logs.catchUpReader().checkOrStartLocate(0, 2)).isFalse();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        Set<Thread> waiting = slowDownTheArchive();

        while (!logs.catchUpReader().checkOrStartLocate(0, 2)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }

        assertThat(waiting).isNotEmpty().doesNotContain(Thread.currentThread());
        assertThat(logs.read(0, 2, 0)).extracting(EncodedEntry::logIndex).containsExactly(2L);
    }

    @Test
    void startupAndScrub_skipTheArchive_butVerifyReadsIt() throws IOException {
        move();
        archive.flipBits(copies().getFirst(), 50_000, 1);
        Set<Thread> waiting = slowDownTheArchive();

        restart();
        CheckFindingRecorder scrub = new CheckFindingRecorder();
        StoreFiles files = StoreFiles.of(disk, store.engine().metadata());
        new StoreCheck(files, scrub).scrub();

        assertThat(StoreCheck.bytesToScrub(files)).isLessThan(StoreOptions.MIN_SEGMENT_BYTES);
        assertThat(waiting).isEmpty();
        assertThat(scrub.findings).isEmpty();
        disk.mount(MOUNT, archive);
        CheckFindingRecorder verify = new CheckFindingRecorder();
        new StoreCheck(files, verify).verify(1);
        assertThat(verify.findings)
                .anyMatch(finding -> finding.kind() == StoreCheckFinding.Kind.DATA);
        new StoreCheck(files, scrub).scrub(/* bucketId= */ 0, /* segmentNumber= */ 0);
        assertThat(scrub.findings).as("after a read has found corruption").isNotEmpty();
    }

    /** Only the archived segment records the log positions before the corrupt header. */
    @ParameterizedTest
    @ValueSource(ints = {30, 200})
    void scrub_corruptHeaderAfterArchivedSegments_reportsNoLostEvents(int fileOffset)
            throws IOException {
        move();
        while (store.engine().bucket(0).status().segments() < 4) {
            store.append(TestEventFactory.event(ORDER, "x".repeat(4_000)));
        }
        disk.flipBits(TestStore.dataFile(2), fileOffset, 1);
        CheckFindingRecorder scrub = new CheckFindingRecorder();

        new StoreCheck(StoreFiles.of(disk, store.engine().metadata()), scrub).scrub();

        new StoreCheck(StoreFiles.of(disk, store.engine().metadata()), scrub)
                .scrub(/* bucketId= */ 0, /* segmentNumber= */ 2);

        assertThat(scrub.findings).isNotEmpty().allMatch(finding -> finding.losses().isEmpty());
    }
}
