package io.sierra.backup.targets;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Presents an object store as a file system, so that backup code can treat it like a directory. A
 * new file stays on local disk until {@link #rename} uploads it. Changes require the lock. A failed
 * read throws {@link StorageUnavailableException}, so that callers do not mistake an outage for
 * corruption. Several threads may read, but only while no thread writes.
 */
public final class ObjectStoreDevice implements Device {
    /** The root is listed only to detect unrelated files, of which a bucket may have millions. */
    private static final int MAX_ROOT_OBJECTS = 1_000;

    private final ObjectStore objects;
    private final Path stagingParent;
    private final Set<String> staged = new HashSet<>();
    private @Nullable ObjectStoreLease lease;
    private @Nullable StagingDirectory staging;

    public ObjectStoreDevice(ObjectStore objects, Path stagingParent) {
        this.objects = objects;
        this.stagingParent = stagingParent;
    }

    @Override
    public void lock() throws IOException {
        staging = StagingDirectory.createIn(stagingParent);
        lease = new ObjectStoreLease(objects);
        lease.acquire();
    }

    @Override
    public void requireLockHeld() throws IOException {
        Objects.requireNonNull(lease).confirm();
    }

    public ObjectStore objects() {
        return objects;
    }

    private Device local() {
        return Objects.requireNonNull(staging).device();
    }

    private static String localName(String path) {
        return path.replace('/', '_');
    }

    @Override
    public DeviceFile create(String path) throws IOException {
        staged.add(path);
        return local().create(localName(path));
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        return local().open(localName(path));
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return staged.contains(path)
                ? local().openForReading(localName(path))
                : ObjectStoreFile.open(
                        objects,
                        stat(path).orElseThrow(() -> new NoSuchFileException(describe(path))));
    }

    private Optional<ObjectStore.Entry> stat(String path) throws StorageUnavailableException {
        try {
            return objects.stat(path);
        } catch (IOException e) {
            throw ObjectStoreFile.outage(e);
        }
    }

    @Override
    public boolean exists(String path) throws IOException {
        return staged.contains(path) || stat(path).isPresent();
    }

    @Override
    public List<String> list(String directory) throws StorageUnavailableException {
        int start = directory.isEmpty() ? 0 : directory.length() + 1;
        try {
            return objects
                    .list(directory, "", start == 0 ? MAX_ROOT_OBJECTS : Integer.MAX_VALUE)
                    .stream()
                    .map(entry -> entry.key().substring(start).split("/", -1)[0])
                    .filter(name -> !name.isEmpty())
                    .distinct()
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw ObjectStoreFile.outage(e);
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        requireLockHeld();
        objects.put(to, Objects.requireNonNull(staging).path().resolve(localName(from)));
        delete(from);
    }

    @Override
    public void delete(String path) throws IOException {
        if (staged.remove(path)) {
            local().delete(localName(path));
        } else if (exists(path)) {
            requireLockHeld();
            objects.delete(path);
        }
    }

    @Override
    public void createDirectories(String directory) {}

    @Override
    public void syncDirectory(String directory) {}

    @Override
    public long usableBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public String describe(String path) {
        return objects.describe(path);
    }

    @Override
    public void close() throws IOException {
        if (lease != null) {
            lease.close();
        }
        if (staging != null) {
            staging.close();
        }
    }
}
