package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which backup copies a repair trusts when the store's own frames prove little. */
final class RepairSourceSelectionTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");

    private final MemoryDevice target = new MemoryDevice();
    private TestStore disk;

    @BeforeEach
    void open() throws IOException {
        disk = new TestStore(2);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private static void stop(TestStore store) throws IOException {
        store.bucket().writeDurableEndMarker();
        store.shutDown();
    }

    private void stopAndBackUp(TestStore store) throws IOException {
        stop(store);
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(store.disk()).storeId())) {
            UncheckedBackup.make(
                    StoreFiles.open(store.disk()), backups, BackupListener.NONE, () -> NOON);
        }
    }

    private RepairPlan repair(Optional<BackupTarget> backups, Optional<Instant> acceptLossAt)
            throws IOException {
        RepairPlan plan =
                RepairPlanner.plan(StoreFiles.open(disk.disk()), backups, acceptLossAt, _ -> {});
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);
        return plan;
    }

    private RepairPlan restore() throws IOException {
        return repair(Optional.of(BackupTarget.open(target)), Optional.empty());
    }

    private void acceptLoss() throws IOException {
        assertThat(repair(Optional.empty(), Optional.of(NOON)).lost()).isEmpty();
    }

    private void overwrite(long start, long end) throws IOException {
        disk.overwrite(0, start, (int) (end - start), 0xEE);
    }

    private void append(String... payloads) {
        for (String payload : payloads) {
            disk.append(0, payload);
        }
    }

    @Test
    void backupOfADivergedStore_contributesNoEvents() throws IOException {
        append("a", "lost", "c");
        try (TestStore fork = new TestStore(disk)) {
            fork.append(0, "away");
            stopAndBackUp(fork);
        }
        append("here");
        disk.append(1, "other");
        stop(disk);
        Frame here = disk.entry(0, 3);
        overwrite(disk.entry(0, 1).start(), disk.entry(0, 1).end());
        acceptLoss();
        disk.flip(0, here.end() - 12);

        RepairPlan plan = restore();

        assertThat(plan.segments()).isEmpty();
        assertThat(plan.problems()).anyMatch(problem -> problem.contains("cannot be verified"));
    }

    /** The backup has a durable-end marker where the store has the filler of an accepted loss. */
    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void corruptionOverlappingAnAcceptedLoss_restoresOnlyTheRest(int lostLength)
            throws IOException {
        append("a", "x".repeat(lostLength));
        disk.bucket().writeDurableEndMarker();
        append("lost", "d", "e");
        stopAndBackUp(disk);
        Frame next = disk.entry(0, 3);
        overwrite(disk.entry(0, 1).start(), next.start());
        acceptLoss();
        overwrite(
                disk.frames(0).stream()
                        .filter(frame -> frame.kind() == FrameKind.FILLER)
                        .findFirst()
                        .orElseThrow()
                        .start(),
                next.end());

        assertThat(restore().lost()).isEmpty();

        disk.start();
        assertThat(disk.payloads(0)).containsExactly("a", "d", "e");
    }

    @Test
    void repair_usesAllOfABackupThatEndsBeforeAnAcceptedLoss() throws IOException {
        append("a", "b");
        stopAndBackUp(disk);
        disk.start();
        append("lost", "d");
        disk.append(1, "other");
        stop(disk);
        Frame last = disk.entry(0, 1);
        disk.flip(0, disk.entry(0, 2).start() + 20);
        acceptLoss();
        disk.flip(0, last.start() + 20);

        assertThat(restore().lost()).isEmpty();

        disk.start();
        assertThat(disk.payloads(0)).containsExactly("a", "b", "d");
    }

    /** The next segment is missing, so no header records where the truncated segment ended. */
    @ParameterizedTest
    @ValueSource(ints = {0, 500})
    void truncatedSegmentWithoutSuccessor_isFullyRestoredFromBackup(int bytesOfAFrame)
            throws IOException {
        while (disk.bucket().status().segments() < 2) {
            append("x".repeat(4_000));
            disk.awaitIndexes();
        }
        stopAndBackUp(disk);
        int entries = disk.entries(0);
        disk.cut(0, disk.entry(0, 4).start() + bytesOfAFrame);
        disk.disk().delete(TestStore.dataFile(1));

        restore();
        acceptLoss();

        disk.start();
        assertThat(disk.payloads(0)).hasSizeGreaterThanOrEqualTo(entries);
    }
}
