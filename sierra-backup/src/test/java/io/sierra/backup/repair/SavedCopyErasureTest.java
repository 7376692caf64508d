package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.EventErasureTestBase;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a complete erasure leaves nothing in the copies that repairs and healing make. */
final class SavedCopyErasureTest extends EventErasureTestBase {
    private static final String REPAIR = "repair-1970-01-01T00-00-00.000Z";
    private static final String SAVED_SEGMENT = REPAIR + "/" + TestStore.dataFile(0);

    /** Loses version 3, whose payload then exists only in the saved copy. */
    @BeforeEach
    void repair() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
        }
        corruptFrameWith(SECRET + 3, /* isInHeader= */ true);
        try (StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(
                            files, Optional.empty(), Optional.of(Instant.EPOCH), _ -> {});
            RepairExecutor.execute(
                    files, plan, Instant.EPOCH, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET + 3)).containsExactly(SAVED_SEGMENT);
    }

    private void eraseAll(Device device) throws IOException {
        try (EventStore store = open(device)) {
            store.erase(PERSON, 0, Long.MAX_VALUE);
            compactAll(store);
        }
    }

    @Test
    void erasureOfALostEvent_deletesTheCopy_andKeepsTheReports() throws IOException {
        try (EventStore store = open(disk)) {
            assertThat(disk.exists(SAVED_SEGMENT)).as("without any erasure").isTrue();

            store.erase(PERSON, 3, 3);
            compactAll(store);
        }

        MemoryDevice found = disk.crashLosingAllUnsynced();
        assertThat(DiskContentSearcher.in(found, SECRET + 3)).isEmpty();
        assertThat(found.list(REPAIR)).containsExactly("report.json", "report.txt");
    }

    @Test
    void copyThatAnEarlierErasureHasLeft_isDeletedAtStartup_evenIfInterrupted() throws IOException {
        disk.rename(REPAIR, "hidden");
        eraseAll(disk);
        disk.rename("hidden", REPAIR);
        disk.syncDirectory("");
        FaultyDevice counted = new FaultyDevice(disk.copy());
        open(counted).close();

        for (long nth = 1; nth <= counted.faults().count(Operation.DELETE); nth++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice interrupted = new FaultyDevice(copy);
            interrupted.faults().failFrom(Operation.DELETE, nth);
            openUnlessItFails(interrupted);
            MemoryDevice found = copy.crashKeepingAllUnsynced();

            open(found).close();

            assertThat(DiskContentSearcher.in(found, SECRET)).as("deletion %d", nth).isEmpty();
        }
    }

    private void openUnlessItFails(Device device) {
        try {
            open(device).close();
        } catch (IOException _) {
            // Startup also deletes other files.
        }
    }

    @Test
    void copyThatCannotBeDeleted_keepsTheErasureIncomplete() throws IOException {
        FaultyDevice faulty = new FaultyDevice(disk);
        faulty.faults().failAt(Operation.DELETE, REPAIR);
        eraseAll(faulty);

        try (EventStore store = open(faulty)) {
            assertThat(store.eraseStatus(PERSON).waiting()).isPositive();
            assertThat(store.eraseStatus(PERSON).problem()).contains("repair-*/buckets");
        }
        try (EventStore store = open(disk)) {
            assertThat(store.eraseStatus(PERSON)).isEqualTo(EraseStatus.NOTHING);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "buckets/00000/healing-0.evts",
                "buckets/00000/erasing.evts",
                "buckets/00000/segments/0000000000/data.evts.tmp"
            })
    void unfinishedCopyOfASegment_doesNotOutlastAnErasure(String path) throws IOException {
        AtomicFile.write(disk, path, AtomicFile.read(disk, TestStore.dataFile(0)));

        eraseAll(disk);

        assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
    }
}
