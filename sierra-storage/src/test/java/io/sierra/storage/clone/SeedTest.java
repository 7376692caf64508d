package io.sierra.storage.clone;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.archive.ArchiveOwnerFile;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a seed on a real file system, where an inode identifies the owner of cold files. */
final class SeedTest {
    @TempDir private Path directory;

    @Test
    void installedClone_hasTheIdentityOfTheStandby() throws IOException {
        String identity;
        try (Device device = FileDevice.open(directory)) {
            device.create(BackupDirectoryLayout.UNFINISHED_RESTORE).close();
            device.createDirectories(BackupDirectoryLayout.standbyRecordsDirectory(0));
            identity = device.directoryIdentityOf(ArchiveOwnerFile.IDENTIFIED);
            new Seed(device).createFromStandby();
        }
        Device device = FileDevice.open(directory);
        StoreEngine store =
                StoreEngine.open(device, TestOptions.smallSegments(1, 1), InstantSource.system());
        assertThat(store.hasNoEntriesOrVotes()).isTrue();
        CloneStagingDirectory staging = new CloneStagingDirectory(device);
        staging.setSource(sourceOf(/* node= */ 0, store));
        staging.setSource(sourceOf(/* node= */ 2, store));

        new CloneInstaller(sourceOf(/* node= */ 2, store), "").closeAndInstall(store, device);

        try (Device installed = FileDevice.open(directory)) {
            assertThat(installed.hasIdentity(ArchiveOwnerFile.IDENTIFIED, identity)).isTrue();
            assertThat(installed.exists(CloneStagingDirectory.PATH)).isFalse();
        }
    }

    @Test
    void interruptedRestore_isNoSeed() throws IOException {
        try (Device device = FileDevice.open(directory)) {
            device.create(BackupDirectoryLayout.UNFINISHED_RESTORE).close();
            device.createDirectories(SegmentId.segmentsDirectory(0));

            new Seed(device).createFromStandby();

            assertThat(new Seed(device).exists()).isFalse();
            assertThat(device.exists(BackupDirectoryLayout.UNFINISHED_RESTORE)).isTrue();
        }
    }

    private static CloneSource sourceOf(int node, StoreEngine store) throws IOException {
        return new CloneSource(
                node, /* incarnation= */ 1, store.metadata().storeId(), /* bucketCount= */ 1);
    }
}
