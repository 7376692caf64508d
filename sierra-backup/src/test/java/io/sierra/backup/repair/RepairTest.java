package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CorruptionKind;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** Tests that a repair restores everything that the backups have, even if it is interrupted. */
@IntegrationTest
public final class RepairTest {
    /** Matches each {@link CorruptionKind} after which the end of the log is unknown. */
    private static final String LOST_END = "OPEN_(CUT_.*|MISSING|ZEROED|DIRECTORY_MISSING)";

    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final int PARTITIONS = 3;
    private static final int SEGMENTS = 4;

    private static final StoreOptions OPTIONS = TestOptions.smallSegments(PARTITIONS, 1);

    private TestStore disk;
    private final MemoryDevice target = new MemoryDevice();
    private List<List<String>> expected = List.of();

    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(PARTITIONS);
        fillUpTo(SEGMENTS);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void fillUpTo(int segments) {
        for (int i = 0; disk.bucket().status().segments() < segments; i++) {
            append(i % PARTITIONS, "x".repeat(9_000));
        }
        for (int i = 0; i < 6; i++) {
            append(i % PARTITIONS, "in the last of " + segments);
        }
    }

    private void beginAgainWithSixEntriesInSegment1() throws IOException {
        disk.close();
        disk = new TestStore(PARTITIONS);
        while (disk.bucket().status().segments() < 2) {
            append(0, "x".repeat(9_000));
        }
        for (int i = 1; i < 6; i++) {
            append(i % PARTITIONS, "x".repeat(9_000));
        }
    }

    private void append(int partitionId, String payload) {
        if (disk.bucket().corruptionOf(partitionId) == null) {
            disk.append(partitionId, payload);
        }
        disk.awaitIndexes();
    }

    private void backUp() throws IOException {
        backUp(target);
    }

    private void backUp(Device device) throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(device, StoreMetadata.read(disk.disk()).storeId())) {
            UncheckedBackup.make(
                    StoreFiles.open(disk.disk()), backups, BackupListener.NONE, () -> NOON);
        }
    }

    private static List<List<String>> payloads(TestStore store) throws IOException {
        List<List<String>> payloads = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            payloads.add(store.payloads(id));
        }
        return payloads;
    }

    private RepairPlan plan(Device device) throws IOException {
        return RepairPlanner.plan(
                StoreFiles.open(device),
                Optional.of(BackupTarget.open(target)),
                Optional.empty(),
                _ -> {});
    }

    private RepairPlan repair(Device device) throws IOException {
        RepairPlan plan = plan(device);
        if (!plan.isEmpty()) {
            RepairExecutor.execute(
                    StoreFiles.open(device),
                    plan,
                    NOON,
                    RestoreSettings.DEFAULT,
                    BackupListener.NONE);
        }
        return plan;
    }

    public static List<StoreCheckFinding> verify(Device device) throws IOException {
        return List.copyOf(CheckFindingRecorder.ofVerify(device).findings);
    }

    private void assertIntact(MemoryDevice device) throws IOException {
        assertThat(verify(device)).isEmpty();
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            for (int id = 0; id < PARTITIONS; id++) {
                assertThat(TestStore.payloads(store, id)).isEqualTo(expected.get(id));
                assertThat(store.append(TestStore.key(id), List.of(TestStore.event(id, "on"))))
                        .isInstanceOf(AppendResult.Appended.class);
            }
        }
        assertThat(verify(device)).isEmpty();
    }

    /** Asserts that each partition is either complete or offline. */
    private void assertServesNoHole(MemoryDevice device) throws IOException {
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            for (int id = 0; id < PARTITIONS; id++) {
                if (store.engine().bucket(0).corruptionOf(id) == null) {
                    assertThat(TestStore.payloads(store, id)).isEqualTo(expected.get(id));
                }
            }
        }
    }

    private void corrupt(CorruptionKind corruption) throws IOException {
        disk.bucket().writeDurableEndMarker();
        expected = payloads(disk);
        disk.shutDown();
        corruption.applyTo(disk);
    }

    /** Makes a server rebuild the index, detect the loss and take the partition offline. */
    private void detectLossInServer() throws IOException {
        disk.disk().delete("buckets/00000/segments/0000000001/index.eidx");
        disk.start();
        disk.awaitIndexes();
        int segments = disk.bucket().status().segments();
        fillIfAnythingServes(segments + 2);
        List<List<String>> grown = new ArrayList<>(expected);
        for (int id = 0; id < PARTITIONS; id++) {
            if (disk.bucket().corruptionOf(id) == null) {
                grown.set(id, disk.payloads(id));
            }
        }
        expected = grown;
        disk.shutDown();
    }

    private void fillIfAnythingServes(int segments) {
        for (int id = 0; id < PARTITIONS; id++) {
            while (disk.bucket().corruptionOf(id) == null
                    && disk.bucket().status().segments() < segments) {
                append(id, "y".repeat(9_000));
            }
        }
    }

    @ParameterizedTest
    @EnumSource(value = CorruptionKind.class, mode = Mode.MATCH_NONE, names = LOST_END)
    void repair_restoresCorruptDataFromABackup(CorruptionKind corruption) throws IOException {
        backUp();
        corrupt(corruption);
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost()).isEmpty();
        assertThat(new RepairReport(StoreFiles.open(disk.disk()), plan).lines())
                .contains("nothing is lost");
        assertIntact(disk.disk());
    }

    /** The backup is as long as the file, and its durable-end marker proves that it is complete. */
    @Test
    void fullyCorruptOpenSegment_isRestoredFromAnOfflineBackup() throws IOException {
        expected = payloads(disk);
        disk.shutDown();
        backUp();
        int open = StoreFiles.open(disk.disk()).segments(0).size() - 1;
        int length = disk.bytesOf(open).length - SegmentHeader.LENGTH_BYTES;
        disk.overwrite(open, SegmentHeader.LENGTH_BYTES, length, 0xEE);

        assertThat(repair(disk.disk()).lost()).isEmpty();
        assertIntact(disk.disk());
    }

    /** The backup has only a part of segment 1, which was still open at the time. */
    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"BODY", "HEADER_OF_A_FRAME", "SEVERAL_FRAMES", "SEGMENT_HEADER", "CHECKPOINT"})
    @SystemTest
    void partialBackupOfASegment_repairsCorruptionWithinThatPart(CorruptionKind corruption)
            throws IOException {
        beginAgainWithSixEntriesInSegment1();
        backUp();
        fillUpTo(SEGMENTS);
        corrupt(corruption);

        assertThat(repair(disk.disk()).lost()).isEmpty();
        assertIntact(disk.disk());
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"BODY", "HEADER_OF_A_FRAME", "SEVERAL_FRAMES", "LAST_FRAME", "OPEN_BODY"})
    @SystemTest
    void repair_bringsOfflinePartitionsBackOnline(CorruptionKind corruption) throws IOException {
        backUp();
        corrupt(corruption);
        detectLossInServer();
        assertThat(verify(disk.disk())).isNotEmpty();
        backUp(); // of the corrupt store; the intact copies stay

        assertThat(repair(disk.disk()).lost()).isEmpty();
        assertIntact(disk.disk());
        assertThat(disk.disk().exists("buckets/00000/damage.json")).isFalse();
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"TWO_PLACES", "MISSING", "OPEN_BODY"})
    @SystemTest
    void repairKilledAtAnyStep_isCompletedByTheNextRepair(CorruptionKind corruption)
            throws IOException {
        backUp();
        corrupt(corruption);
        if (corruption != CorruptionKind.MISSING) { // a server would refuse to start
            detectLossInServer();
        }
        Random random = new Random(corruption.name().hashCode());
        RepairCrashRunner.carryOut(
                disk.disk(),
                StoreMetadata.read(disk.disk()),
                plan(disk.disk()),
                NOON,
                /* fullStride= */ 7,
                (killed, _) -> {
                    MemoryDevice found = killed.crash(random);
                    if (random.nextBoolean() && corruption != CorruptionKind.MISSING) {
                        assertServesNoHole(found);
                    }
                    assertThat(repair(found).lost()).isEmpty();
                    assertIntact(found);
                });
    }

    @Test
    void backupAfterRepair_hasNoOfflinePartition() throws IOException {
        backUp();
        corrupt(CorruptionKind.BODY);
        detectLossInServer();
        backUp();
        repair(disk.disk());
        backUp();

        MemoryDevice restored = new MemoryDevice();
        BackupTarget backups = BackupTarget.open(target);
        DirectRestore.restore(
                backups, backups.manifest(Optional.empty()), restored, BackupListener.NONE);
        assertIntact(restored);
    }

    @Test
    void reportedProgress_addsUpToThePlannedBytes() throws IOException {
        backUp();
        corrupt(CorruptionKind.BODY);
        disk.disk().flipBits("buckets/00000/segments/0000000000/stream.sidx", 20, 1);
        StoreFiles files = StoreFiles.open(disk.disk());
        RepairPlan plan = plan(disk.disk());
        long planned = RepairExecutor.plannedBytes(files, plan);
        List<Long> done = new ArrayList<>();
        BackupListener progress =
                new BackupListener() {
                    @Override
                    public void onBytesRead(long lengthBytes) {
                        done.add(lengthBytes);
                    }
                };
        RepairExecutor.execute(files, plan, NOON, RestoreSettings.DEFAULT, progress);

        long corruptSegment = disk.bytesOf(1).length;
        long segmentWithABadIndex = disk.bytesOf(0).length;
        assertThat(planned).isEqualTo(2 * corruptSegment + segmentWithABadIndex);
        assertThat(done.stream().mapToLong(bytes -> bytes).sum()).isEqualTo(planned);
    }

    @Test
    void repair_keepsTheReplacedFilesAndWritesAReport() throws IOException {
        backUp();
        corrupt(CorruptionKind.BODY);
        byte[] corrupted = disk.bytesOf(1);
        StoreFiles files = StoreFiles.open(disk.disk());
        String side =
                RepairExecutor.execute(
                        files,
                        plan(disk.disk()),
                        NOON,
                        RestoreSettings.DEFAULT,
                        BackupListener.NONE);

        assertThat(side).isEqualTo("repair-2026-11-21T12-00-00.000Z");
        String data = side + "/buckets/00000/segments/0000000001/data.evts";
        assertThat(AtomicFile.read(disk.disk(), data)).isEqualTo(corrupted);
        assertThat(text(side + "/report.txt"))
                .contains("restored: memory:/buckets/00000/segments/0000000001/data.evts, offsets")
                .contains("  partition ", "(1 event)", "nothing is lost");
        assertThat(text(side + "/report.json")).contains("\"first_sequence\" :");
    }

    private String text(String path) throws IOException {
        return new String(AtomicFile.read(disk.disk(), path), StandardCharsets.UTF_8);
    }

    @Test
    void planningARepair_writesNothing() throws IOException {
        backUp();
        corrupt(CorruptionKind.TWO_PLACES);
        FaultyDevice readOnly = new FaultyDevice(disk.disk());
        readOnly.faults().setReadOnlyAfter(0);

        assertThat(plan(readOnly).isEmpty()).isFalse();
        assertThat(readOnly.faults().hits()).isZero();
    }

    @Test
    void lossThatNoBackupCovers_isReportedAndStaysOffline() throws IOException {
        corrupt(CorruptionKind.BODY);
        Loss lost = firstLost();
        BackupTarget.openOrCreate(target, StoreMetadata.read(disk.disk()).storeId()).close();
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost().stream().flatMap(f -> f.losses().stream())).contains(lost);
        assertThat(new RepairReport(StoreFiles.open(disk.disk()), plan).lines())
                .anyMatch(line -> line.startsWith("LOST: memory:/buckets/00000/segments/"))
                .anyMatch(line -> line.contains("stay offline"));
        assertThat(verify(disk.disk())).isNotEmpty();
    }

    private Loss firstLost() throws IOException {
        return verify(disk.disk()).stream()
                .flatMap(finding -> finding.losses().stream())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void backupOfADivergedStore_isNotUsed() throws IOException {
        disk.shutDown();
        MemoryDevice fork = disk.disk().copy();
        disk.start();
        fillUpTo(SEGMENTS + 2);
        backUp();
        disk.shutDown();
        try (EventStore store = EventStore.open(fork, OPTIONS)) {
            for (int i = 0; store.engine().bucket(0).status().segments() < SEGMENTS + 2; i++) {
                store.append(
                        TestStore.key(i % PARTITIONS),
                        List.of(TestStore.event(i % PARTITIONS, "z".repeat(9_000))));
                while (store.engine().bucket(0).status().index().pendingSeals() > 0) {
                    PollingSupport.pause();
                }
            }
        }
        fork.delete(TestStore.dataFile(SEGMENTS));
        RepairPlan plan = plan(fork);

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.lost()).isNotEmpty();
        assertThat(plan.problems())
                .anyMatch(p -> p.contains("its end does not match the start of the next segment"));
    }

    /** Backs up a copy of the store in which the same loss has been accepted. */
    private void backUpACopyWithAnAcceptedLoss(CorruptionKind corruption) throws IOException {
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        MemoryDevice whole = disk.disk().copy();
        corruption.applyTo(disk);
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()), Optional.empty(), Optional.of(NOON), _ -> {});
        assertThat(plan.accepted()).isNotEmpty();
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);
        backUp();
        disk.replaceDisk(whole);
        disk.start();
    }

    /** It is unknown whether the newest segment had further entries after the backup. */
    @ParameterizedTest
    @EnumSource(value = CorruptionKind.class, mode = Mode.MATCH_ANY, names = LOST_END)
    @SystemTest
    void lostLogEnd_isRestoredFromBackup_butPartitionsStayOffline(CorruptionKind corruption)
            throws IOException {
        backUp();
        List<List<String>> backedUp = payloads(disk);
        append(0, "after the backup");
        corrupt(corruption);
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost()).isNotEmpty();
        assertThat(linesOf(plan))
                .anyMatch(line -> line.startsWith("restored: memory:/"))
                .anyMatch(line -> line.contains("end of the log should be known but is unknown"))
                .anyMatch(line -> line.contains("any later data is not in the given"))
                .doesNotContain("nothing is lost");
        assertThat(plan(disk.disk()).isEmpty()).isTrue();
        assertThat(plan(disk.disk()).lost()).isNotEmpty();
        disk.start();
        for (int id = 0; id < PARTITIONS; id++) {
            disk.assertOffline(id);
        }
        disk.shutDown();
        acceptLoss(Optional.empty());
        assertReusesNoSequence(backedUp);
    }

    @ParameterizedTest
    @EnumSource(value = CorruptionKind.class, mode = Mode.MATCH_ANY, names = LOST_END)
    @SystemTest
    void acceptLoss_stillRestoresTheLogEndFromABackup(CorruptionKind corruption)
            throws IOException {
        backUp();
        List<List<String>> backedUp = payloads(disk);
        append(0, "after the backup");
        corrupt(corruption);

        acceptLoss(Optional.of(BackupTarget.open(target)));
        assertReusesNoSequence(backedUp);
    }

    /** A small store has one segment and no index. */
    @Test
    void missingSoleSegment_isRestoredFromBackup() throws IOException {
        disk.close();
        disk = new TestStore(PARTITIONS);
        append(0, "a");
        append(1, "b");
        backUp();
        List<List<String>> backedUp = payloads(disk);
        corrupt(CorruptionKind.OPEN_DIRECTORY_MISSING);

        assertThat(repair(disk.disk()).lost()).isNotEmpty();
        acceptLoss(Optional.empty());
        assertReusesNoSequence(backedUp);
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"OPEN_MISSING", "OPEN_ZEROED", "OPEN_DIRECTORY_MISSING"})
    void newestSegmentWithoutBackup_isReportedAsLost(CorruptionKind corruption) throws IOException {
        corrupt(corruption);
        BackupTarget.openOrCreate(target, StoreMetadata.read(disk.disk()).storeId()).close();

        assertThat(plan(disk.disk()).lost())
                .anyMatch(finding -> finding.file().endsWith(TestStore.dataFile(SEGMENTS - 1)));
    }

    private void acceptLoss(Optional<BackupTarget> backups) throws IOException {
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()), backups, Optional.of(NOON), _ -> {});
        assertThat(plan.lost()).isEmpty();
        assertThat(linesOf(plan)).contains("nothing else is lost");
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);
    }

    private void assertReusesNoSequence(List<List<String>> left) throws IOException {
        assertThat(verify(disk.disk())).isEmpty();
        disk.start();
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(disk.payloads(id)).isEqualTo(left.get(id));
            assertThat(disk.append(id, "on").firstPartitionSequence())
                    .isGreaterThanOrEqualTo(expected.get(id).size());
        }
    }

    @Test
    void backupsThatDisagreeOnTheLogEnd_areNotUsed() throws IOException {
        MemoryDevice fork = forkAndBackUp();
        MemoryDevice here = disk.disk();
        disk.replaceDisk(fork);
        disk.start();
        appendThree(disk.store(), "away");
        backUp();
        disk.shutDown();
        disk.replaceDisk(here);
        disk.start();
        corrupt(CorruptionKind.OPEN_CUT_OFF);
        RepairPlan plan = plan(disk.disk());

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.lost()).isNotEmpty();
        assertThat(plan.problems())
                .anyMatch(p -> p.contains("contain different logs after offset"));
    }

    @Test
    void newestSegmentOfADivergedBackup_isNotUsed() throws IOException {
        disk.shutDown();
        MemoryDevice fork = disk.disk().copy();
        disk.start();
        fillUpTo(SEGMENTS + 1);
        backUp();
        disk.shutDown();
        disk.replaceDisk(fork);
        disk.start();
        append(1, "away");
        fillUpTo(SEGMENTS + 1);
        corrupt(CorruptionKind.OPEN_MISSING);
        RepairPlan plan = plan(disk.disk());

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.problems())
                .anyMatch(p ->
                        p.contains("its start does not match the end of the previous segment"));
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"BODY", "SEVERAL_FRAMES", "SEGMENT_HEADER", "MISSING"})
    @SystemTest
    void completeBackup_isPreferredToANewerBackupWithAcceptedLoss(CorruptionKind corruption)
            throws IOException {
        backUp();
        backUpACopyWithAnAcceptedLoss(CorruptionKind.SEVERAL_FRAMES);
        corrupt(corruption);
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost()).isEmpty();
        assertThat(linesOf(plan)).contains("nothing is lost");
        assertIntact(disk.disk());
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"SEVERAL_FRAMES", "MISSING"})
    @SystemTest
    void soleBackupContainingALoss_isUsedAndTheLossIsReported(CorruptionKind corruption)
            throws IOException {
        backUpACopyWithAnAcceptedLoss(CorruptionKind.SEVERAL_FRAMES);
        corrupt(corruption);
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost()).isEmpty();
        assertThat(linesOf(plan))
                .anyMatch(line -> line.startsWith("  data loss accepted before the backup: part"))
                .contains("nothing else is lost")
                .doesNotContain("nothing is lost");
        CheckFindingRecorder recorder = CheckFindingRecorder.ofVerify(disk.disk());
        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes).anyMatch(note -> note.contains("accepted data loss"));
        long events = 0;
        try (EventStore store = EventStore.open(disk.disk(), OPTIONS)) {
            for (int id = 0; id < PARTITIONS; id++) {
                List<String> left = TestStore.payloads(store, id);
                assertThat(expected.get(id)).containsAll(left);
                events += expected.get(id).size() - left.size();
            }
        }
        assertThat(events).isPositive();
        assertThat(
                        StoreFiles.open(disk.disk())
                                .header(StoreFiles.open(disk.disk()).segmentId(0, 1))
                                .hasAcceptedLoss())
                .isTrue();
    }

    private List<String> linesOf(RepairPlan plan) throws IOException {
        return new RepairReport(StoreFiles.open(disk.disk()), plan).lines();
    }

    @Test
    void backupWithADivergedOpenSegment_isNotUsed() throws IOException {
        MemoryDevice fork = forkAndBackUp();
        long offset =
                disk.frames(SEGMENTS - 1).stream()
                        .filter(frame -> frame.kind() == FrameKind.EVENTS)
                        .mapToLong(Frame::start)
                        .max()
                        .orElseThrow();
        try (EventStore store = EventStore.open(fork, OPTIONS)) {
            appendThree(store, "away");
            store.engine().bucket(0).writeDurableEndMarker();
        }
        fork.flipBits(TestStore.dataFile(SEGMENTS - 1), offset + 120, 1);
        RepairPlan plan = plan(fork);

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.lost()).isNotEmpty();
        assertThat(plan.problems())
                .anyMatch(p -> p.contains("its log differs from the store's log"));
    }

    /** Copies the store, then appends three events, backs up and closes. Returns the copy. */
    private MemoryDevice forkAndBackUp() throws IOException {
        disk.shutDown();
        MemoryDevice fork = disk.disk().copy();
        disk.start();
        appendThree(disk.store(), "here");
        backUp();
        disk.shutDown();
        return fork;
    }

    private static void appendThree(EventStore store, String payload) {
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(store.append(TestStore.key(id), List.of(TestStore.event(id, payload))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void corruptBackupCopy_isSkippedForAnOlderCopy() throws IOException {
        beginAgainWithSixEntriesInSegment1();
        backUp();
        fillUpTo(SEGMENTS);
        backUp();
        corrupt(CorruptionKind.BODY);
        for (String name : target.list("segments/00000")) {
            String path = "segments/00000/" + name;
            if (name.startsWith("0000000001") && target.openForReading(path).size() > 100_000) {
                target.flipBits(path, 70_000, 1);
            }
        }
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.problems()).anyMatch(p -> p.contains("it is also corrupt"));
        assertThat(plan.lost()).isEmpty();
        assertIntact(disk.disk());
    }

    @Test
    void repairOnAFullDisk_failsBeforeChangingAnything() throws IOException {
        backUp();
        corrupt(CorruptionKind.BODY);
        RepairPlan plan = plan(disk.disk());
        FaultyDevice full = new FaultyDevice(disk.disk());
        full.faults().setUsableBytes(100_000);

        assertThatThrownBy(() ->
                        RepairExecutor.execute(
                                StoreFiles.open(full),
                                plan,
                                NOON,
                                RestoreSettings.DEFAULT,
                                BackupListener.NONE))
                .hasMessageContaining("not enough disk space");
        assertThat(disk.disk().list("")).noneMatch(name -> name.startsWith("repair"));
    }

    @Test
    void intactStore_needsNoRepair() throws IOException {
        backUp();
        corrupt(CorruptionKind.SEGMENT_HEADER);
        CorruptionKind.SEGMENT_HEADER.applyTo(disk); // flips the same bits back
        RepairPlan plan = plan(disk.disk());

        assertThat(plan.isEmpty()).isTrue();
        assertThat(plan.lost()).isEmpty();
    }

    /** An operator may have restored the file by hand. */
    @Test
    void corruptionThatHasDisappeared_isRepairedWithoutABackup() throws IOException {
        corrupt(CorruptionKind.SEGMENT_HEADER);
        CorruptionKind.SEGMENT_HEADER.applyTo(disk);
        long offset = disk.entry(1, 2).end() - 20;
        disk.flip(1, offset);
        detectLossInServer();
        disk.flip(1, offset);
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()), Optional.empty(), Optional.empty(), _ -> {});
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);

        assertThat(plan.lost()).isEmpty();
        assertIntact(disk.disk());
    }

    /** A server may have mistaken another file system error for a bad sector. */
    @Test
    void falseCorruptionReport_isClearedByRepair() throws IOException {
        disk.store().engine().reportCorruption(1, "not of whole blocks");
        fillIfAnythingServes(SEGMENTS + 2); // new checkpoints record the corruption too
        disk.bucket().writeDurableEndMarker();
        disk.restart();
        disk.assertOffline(1);
        disk.shutDown();
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()), Optional.empty(), Optional.empty(), _ -> {});
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);

        assertThat(plan.lost()).isEmpty();
        disk.start();
        expected = payloads(disk);
        disk.shutDown();
        assertIntact(disk.disk());
    }
}
