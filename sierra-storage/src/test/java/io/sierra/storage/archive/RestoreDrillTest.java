package io.sierra.storage.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A trial copy of a store stays out of the original's cold storage. */
final class RestoreDrillTest {
    @Test
    void markedStore_writesNothingToColdStorage() throws IOException {
        try (ArchiveFixture cold = new ArchiveFixture(Duration.ZERO)) {
            RestoreDrillArchiveGuard.markAsDrill(cold.disk);

            assertThat(cold.runArchiver().problem()).contains("restore drill");
            assertThat(cold.archive.list("")).containsExactly(ColdStorageRoot.MARKER);

            cold.disk.delete("drill");
            cold.restart();
            assertThat(cold.runArchiver().archivedSegments()).isEqualTo(2);
        }
    }

    @Test
    void promotionByAnotherMember_needsNoRestart() throws IOException {
        try (ArchiveFixture cold = new ArchiveFixture(Duration.ZERO)) {
            RestoreDrillArchiveGuard.markAsDrill(cold.disk);
            assertThat(cold.runArchiver().archivedSegments()).isZero();

            RestoreDrillArchiveGuard.removeDrillMarker(cold.disk);

            assertThat(cold.runArchiver().archivedSegments()).isEqualTo(2);
        }
    }

    @Test
    void unmarkedCopy_isDetectedWhileTheOriginalRuns(@TempDir Path home) throws IOException {
        UUID id = new UUID(1, 2);
        try (Device original = FileDevice.open(home.resolve("original"));
                Device copy = FileDevice.open(home.resolve("copy"));
                Device archive = FileDevice.open(home.resolve("archive"))) {
            original.createDirectories("buckets");
            archive.createDirectories(id + "-0");
            AtomicFile.write(
                    archive,
                    id + "-0/" + ArchiveOwnerFile.NAME,
                    TestEventFactory.utf8(original.directoryIdentityOf("buckets") + "\n"));
            assertThat(RestoreDrillArchiveGuard.rejectionReason(copy, id, archive)).isEmpty();

            original.lock();

            assertThat(RestoreDrillArchiveGuard.rejectionReason(copy, id, archive))
                    .contains("is a copy of");
            assertThat(RestoreDrillArchiveGuard.rejectionReason(original, id, archive)).isEmpty();
            assertThat(RestoreDrillArchiveGuard.rejectionReason(copy, new UUID(3, 4), archive))
                    .isEmpty();
        }
    }

    @Test
    void runningOwner_blocksOnlyCopiesOfItself(@TempDir Path home) throws IOException {
        try (EventStore running = EventStore.open(home.resolve("owner"), DeletionFixture.OPTIONS);
                Device owner = FileDevice.open(home.resolve("owner"));
                Device other = FileDevice.open(home.resolve("other"));
                Device archive = FileDevice.open(home.resolve("archive"))) {
            UUID id = running.engine().metadata().storeId();
            UUID ofReplacedDisk = new UUID(1, 2);
            for (UUID stored : List.of(id, ofReplacedDisk)) {
                archive.createDirectories(stored + "-0");
                AtomicFile.write(
                        archive,
                        stored + "-0/" + ArchiveOwnerFile.NAME,
                        TestEventFactory.utf8(owner.directoryIdentityOf("buckets") + "\n"));
            }
            assertThat(RestoreDrillArchiveGuard.rejectionReason(other, ofReplacedDisk, archive))
                    .isEmpty();

            HistoryIdFile.CLONE.create(owner);
            assertThat(RestoreDrillArchiveGuard.rejectionReason(other, id, archive))
                    .as("the donor")
                    .isEmpty();
            assertThat(
                            RestoreDrillArchiveGuard.rejectionReason(
                                    other, StoreMetadata.storeIdOfLogicalCopy(id), archive))
                    .as("restored from a network backup")
                    .contains("is a copy of");

            HistoryIdFile.CLONE.create(other);
            assertThat(RestoreDrillArchiveGuard.rejectionReason(other, id, archive))
                    .as("another clone")
                    .isEmpty();

            CloneId.ofStore(owner).writeToStore(other);
            assertThat(RestoreDrillArchiveGuard.rejectionReason(other, id, archive))
                    .as("restored from a file backup")
                    .contains("is a copy of");
        }
    }
}
