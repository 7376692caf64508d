package io.sierra.storage.clone;

import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PathRemappingDevice;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The directory in which an empty node collects the files that it clones from another node. While
 * the directory exists, the node ignores replication messages (rule N1 in
 * docs/internals/replication.md).
 *
 * <pre>
 * clone/source      the {@link CloneSource}
 * clone/buckets/    the received files, laid out as in a store
 * clone/versions/   an empty marker for each verified and durable file
 * clone/seed/       the {@link Seed}, if the node was a standby
 * </pre>
 */
public record CloneStagingDirectory(Device device) {
    public static final String PATH = "clone";

    static final String BUCKETS = "buckets";
    static final String VERSIONS = "versions";
    private static final String SOURCE = "source";

    public boolean exists() throws IOException {
        return device.exists(PATH);
    }

    public void create() throws IOException {
        device.createDirectories(PATH);
    }

    /** Returns the origin of the received files, or null if no donor has been chosen. */
    public @Nullable CloneSource source() throws IOException {
        return contents().exists(SOURCE)
                ? CloneSource.decode(AtomicFile.readText(contents(), SOURCE))
                : null;
    }

    /** Records the donor, after deleting the files of any other donor. */
    public void setSource(CloneSource source) throws IOException {
        seed().reclaim();
        if (!source.equals(source())) {
            deleteFiles();
            AtomicFile.writeText(contents(), SOURCE, source.encode());
        }
    }

    public Seed seed() {
        return new Seed(device);
    }

    public ReceivedBucket bucket(CloneSource source, int bucketId) {
        return new ReceivedBucket(contents(), source.storeId(), bucketId);
    }

    /**
     * Returns true if an operator has linked buckets to other disks, which an installation would
     * undo.
     */
    public boolean hasLinkedBuckets() throws IOException {
        for (String name : device.list(BUCKETS)) {
            if (device.linkTarget(BUCKETS + "/" + name).isPresent()) {
                return true;
            }
        }
        return device.linkTarget(BUCKETS).isPresent();
    }

    /** Durably deletes the directory, if it exists. */
    public void delete() throws IOException {
        device.syncDirectory(""); // the process may have been killed right after an installation
        if (exists()) {
            device.syncDirectory(PATH);
            seed().delete();
            deleteFiles();
            BucketDirectorySwap.deleteTree(device, PATH);
            device.syncDirectory("");
        }
    }

    /** Keeps the directory {@code buckets} itself; see {@link Seed}. */
    private void deleteFiles() throws IOException {
        for (String name : List.of(SOURCE, VERSIONS)) {
            BucketDirectorySwap.deleteTree(contents(), name);
            device.syncDirectory(PATH);
        }
        for (String name : contents().list(BUCKETS)) {
            BucketDirectorySwap.deleteTree(contents(), BUCKETS + "/" + name);
            contents().syncDirectory(BUCKETS);
        }
    }

    /**
     * Returns a view whose root is this directory. Index checksums depend on the bucket's path, so
     * the files must be verified under the paths that they will have in the store.
     */
    private Device contents() {
        UnaryOperator<String> physical = path -> path.isEmpty() ? PATH : PATH + "/" + path;
        return new PathRemappingDevice(device, physical) {
            @Override
            public DeviceFile createUncached(String path) throws IOException {
                return device().createUncached(physical.apply(path));
            }

            @Override
            public DeviceFile openUncachedForReading(String path) throws IOException {
                return device().openUncachedForReading(physical.apply(path));
            }
        };
    }
}
