package io.sierra.cluster.clone;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.restore.PostBackupDeletionPolicy;
import io.sierra.backup.restore.Restore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.StandbyDataDirectory;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.clone.Seed;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CloneFixture;
import io.sierra.storage.write.CommitRule;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A store with backups, from which tests prepare standbys and restore donors. */
final class SeedFixture implements AutoCloseable {
    /** How a standby or a restored store keeps its sealed segments. */
    enum Storage {
        PLAIN,
        COMPRESSED,
        COLD
    }

    private static final String COLD = "/cold";

    /** Free space that makes a restore use cold storage. */
    private static final long SHORT_BYTES =
            BulkWritePolicy.RESERVED_BYTES + (1 << 20) + 4 * StoreOptions.MIN_SEGMENT_BYTES;

    final CloneFixture original;

    private final MemoryDevice originalDisk = new MemoryDevice();
    private final BackupTarget target;
    private Instant now = Instant.now();

    SeedFixture(int bucketCount, long seed) throws IOException {
        original = new CloneFixture(originalDisk, bucketCount, seed, CommitRule.ALONE);
        target =
                BackupTarget.openOrCreate(
                        new MemoryDevice(), original.store().engine().metadata().storeId());
    }

    /** Seals more segments, and returns the id of a new backup. */
    String growAndBackUp(int segments) throws IOException {
        original.fill(segments, CloneCluster.PAYLOAD_BYTES);
        now = now.plusSeconds(1);
        try (StoreFiles files = StoreFiles.open(originalDisk.copy())) {
            return Backup.create(files, target, BackupListener.NONE, () -> now).manifest().id();
        }
    }

    /** Returns a standby of the newest backup. */
    MemoryDevice standby(Storage storage) throws IOException {
        MemoryDevice disk = newDisk(storage);
        new StandbyDataDirectory(target, disk, settingsOf(storage), BackupListener.NONE)
                .prepare(now);
        return afterExit(disk);
    }

    /** Returns a standby as the server leaves it before it opens the store. */
    MemoryDevice seed(Storage storage) throws IOException {
        MemoryDevice disk = standby(storage);
        new Seed(disk).createFromStandby();
        return afterExit(disk);
    }

    MemoryDevice restore(String backupId, Storage storage) throws IOException {
        MemoryDevice disk = newDisk(storage);
        Restore.Request request =
                new Restore.Request(
                        backupId,
                        Instant.ofEpochMilli(Long.MAX_VALUE),
                        PostBackupDeletionPolicy.ALL,
                        /* salvages= */ false,
                        settingsOf(storage));
        assertThat(new Restore(target, request, disk, BackupListener.NONE).run().problems())
                .isEmpty();
        return afterExit(disk);
    }

    private static MemoryDevice newDisk(Storage storage) throws IOException {
        MemoryDevice cold = new MemoryDevice();
        AtomicFile.write(cold, ColdStorageRoot.MARKER, new byte[0]);
        MemoryDevice disk = new MemoryDevice();
        disk.mount(COLD, cold);
        if (storage == Storage.COLD) {
            disk.setUsableBytes(SHORT_BYTES);
        }
        return disk;
    }

    private static RestoreSettings settingsOf(Storage storage) {
        return new RestoreSettings(
                storage == Storage.COMPRESSED ? SegmentCodec.ZSTD : SegmentCodec.NONE,
                storage == Storage.COLD ? COLD : null,
                new ArchiveGracePeriod(Duration.ofNanos(2), new AtomicLong()::incrementAndGet),
                /* isDrill= */ false);
    }

    private static MemoryDevice afterExit(MemoryDevice disk) {
        return disk.crashKeepingAllUnsynced().withMountsOf(disk);
    }

    /** Returns an independent copy of a disk and of its cold storage. */
    static MemoryDevice copyOf(MemoryDevice disk) {
        MemoryDevice copy = disk.copy();
        copy.mount(COLD, coldStorageOf(disk).copy());
        return copy;
    }

    static MemoryDevice coldStorageOf(MemoryDevice disk) {
        return (MemoryDevice) disk.mountedAt(COLD);
    }

    /** Returns the paths of the segments in a disk's cold storage. */
    static List<String> coldFilesOf(MemoryDevice disk) throws IOException {
        MemoryDevice cold = coldStorageOf(disk);
        List<String> paths = new ArrayList<>();
        for (String directory : cold.list("")) {
            if (!directory.equals(ColdStorageRoot.MARKER)) {
                cold.list(directory).stream()
                        .filter(name -> name.endsWith(".evts"))
                        .forEach(name -> paths.add(COLD + "/" + directory + "/" + name));
            }
        }
        return paths;
    }

    /** Returns the targets of the links of a store. */
    static List<String> linkedFilesOf(MemoryDevice disk) throws IOException {
        List<String> targets = new ArrayList<>();
        for (int id = 0; disk.exists(SegmentId.bucketDirectory(id)); id++) {
            String segments = SegmentId.segmentsDirectory(id);
            for (String name : disk.list(segments)) {
                disk.linkTarget(segments + "/" + name + "/data.evts").ifPresent(targets::add);
            }
        }
        return targets;
    }

    @Override
    public void close() throws IOException {
        original.close();
        target.close();
    }
}
