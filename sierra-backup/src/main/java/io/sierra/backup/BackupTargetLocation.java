package io.sierra.backup;

import io.sierra.backup.targets.DirectoryObjectStore;
import io.sierra.backup.targets.ObjectStore;
import io.sierra.backup.targets.ObjectStoreDevice;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The place where backups are stored: a local directory or an object store bucket. Opens the {@code
 * BackupTarget} in that place.
 */
public final class BackupTargetLocation implements Closeable {
    private final ObjectStore objects;

    /** The target itself, or the staging directory of a bucket. */
    private final Path directory;

    private final boolean isBucket;

    private BackupTargetLocation(ObjectStore objects, Path directory, boolean isBucket) {
        this.objects = objects;
        this.directory = directory;
        this.isBucket = isBucket;
    }

    public static BackupTargetLocation ofDirectory(Path directory) {
        return new BackupTargetLocation(
                new DirectoryObjectStore(directory), directory, /* isBucket= */ false);
    }

    /** Takes ownership of the object store. New segments are assembled in {@code staging}. */
    public static BackupTargetLocation ofBucket(ObjectStore objects, Path staging) {
        return new BackupTargetLocation(objects, staging, /* isBucket= */ true);
    }

    /** Opens an existing target without locking it. */
    public BackupTarget open() throws IOException {
        return isBucket ? BackupTarget.open(device()) : BackupTarget.open(directory);
    }

    public BackupTarget openOrCreate(UUID storeId) throws IOException {
        return BackupTarget.openOrCreate(device(), storeId);
    }

    /** Returns true if a backup would create the target. Creates no directory. */
    public boolean isNew() throws IOException {
        if (!isBucket && !Files.isDirectory(directory)) {
            return true;
        }
        try (BackupTarget target = new BackupTarget(device())) {
            return !target.exists();
        }
    }

    /** Returns true if any backup to the target has been completed. Creates no directory. */
    public boolean hasBackups() throws IOException {
        if (isNew()) {
            return false;
        }
        try (BackupTarget target = openUnlocked()) {
            return !target.ids().isEmpty();
        }
    }

    /** Returns the target's directory, or empty for a bucket. */
    public Optional<Path> directory() {
        return isBucket ? Optional.empty() : Optional.of(directory);
    }

    /** Returns true if the target has a base, which deltas continue. */
    public boolean hasContinuousBackup() throws IOException {
        try (BackupTarget target = openUnlocked()) {
            return !target.baseIds().isEmpty();
        }
    }

    /** Opens the target, which may be new, without locking it. */
    public BackupTarget openUnlocked() throws IOException {
        Device device = device();
        BackupTarget.requireNoUnrelatedFiles(device);
        return new BackupTarget(device);
    }

    public DeltaLog deltaLog() {
        return new DeltaLog(objects);
    }

    private Device device() throws IOException {
        return isBucket ? new ObjectStoreDevice(objects, directory) : FileDevice.open(directory);
    }

    @Override
    public String toString() {
        return objects.describe("");
    }

    @Override
    public void close() throws IOException {
        objects.close();
    }
}
