package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts a server after an interrupted repair of corruption that no server has detected. */
@SystemTest
final class InterruptedRepairTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final int LOST = 3;

    private TestStore disk;
    private final MemoryDevice target = new MemoryDevice();
    private int others;

    /** Corrupts the middle three of five adjacent frames of partition 0. */
    @BeforeEach
    void corrupt() throws IOException {
        disk = new TestStore(2);
        for (int i = 0; i < LOST + 2; i++) {
            disk.append(0, "payload-" + i);
        }
        while (disk.bucket().status().segments() < 3) {
            disk.append(1, "x".repeat(20_000));
            others++;
            disk.awaitIndexes();
        }
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(disk.disk()).storeId())) {
            UncheckedBackup.make(
                    StoreFiles.open(disk.disk()), backups, BackupListener.NONE, () -> NOON);
        }
        Frame first = disk.entry(0, 1);
        Frame last = disk.entry(0, LOST);
        disk.overwrite(0, first.start(), (int) (last.end() - first.start()), 0xEE);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partition_staysOfflineUntilTheRepairCompletes(boolean fromBackup) throws IOException {
        byte[] corrupted = disk.bytesOf(0);
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()),
                        fromBackup ? Optional.of(BackupTarget.open(target)) : Optional.empty(),
                        Optional.of(NOON),
                        _ -> {});
        int outOfService = 0;
        boolean killed = true;
        for (int operations = 0; killed; operations++) {
            MemoryDevice attempt = disk.disk().copy();
            killed = isKilledAfter(operations, attempt, plan);
            boolean isReplaced = !Arrays.equals(bytesOf(attempt), corrupted);
            outOfService += isReplaced && !serves(attempt, fromBackup) ? 1 : 0;
        }
        assertThat(outOfService).isPositive();
    }

    private static boolean isKilledAfter(int operations, MemoryDevice attempt, RepairPlan plan)
            throws IOException {
        FaultyDevice faulty = new FaultyDevice(attempt);
        faulty.faults().crashAfter(operations);
        try {
            RepairExecutor.execute(
                    StoreFiles.open(faulty),
                    plan,
                    NOON,
                    RestoreSettings.DEFAULT,
                    BackupListener.NONE);
            return false;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("crashed as told");
            return true;
        }
    }

    private static byte[] bytesOf(MemoryDevice device) throws IOException {
        return AtomicFile.read(device, TestStore.dataFile(0));
    }

    /** Returns true if partition 0 is online, and then asserts that it has all surviving events. */
    private boolean serves(MemoryDevice found, boolean fromBackup) throws IOException {
        StoreOptions options = disk.options();
        try (EventStore store = EventStore.open(found.crash(new Random(1)), options)) {
            assertThat(payloads(store, 1, 0)).hasSize(others);
            if (store.engine().bucket(0).corruptionOf(0) != null) {
                assertThat(store.engine().bucket(0).corruptionOf(0))
                        .contains("run the same repair command again");
                return false;
            }
            for (int from = 0; from < LOST + 2; from++) {
                List<String> expected = new ArrayList<>();
                for (int i = from; i < LOST + 2; i++) {
                    if (fromBackup || i < 1 || i > LOST) {
                        expected.add("payload-" + i);
                    }
                }
                assertThat(payloads(store, 0, from)).isEqualTo(expected);
            }
            return true;
        }
    }

    private static List<String> payloads(EventStore store, int partitionId, long from)
            throws IOException {
        List<String> payloads = new ArrayList<>();
        store.scanPartition(
                partitionId,
                from,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> payloads.add(StoredEvent.of(event).payload()));
        return payloads;
    }
}
