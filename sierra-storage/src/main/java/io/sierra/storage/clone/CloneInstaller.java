package io.sierra.storage.clone;

import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;

/**
 * Replaces a node's empty store with the files that it has cloned from another node (rule N4 in
 * docs/internals/replication.md).
 *
 * <pre>
 * step                                    after a crash
 * delete the empty buckets                startup creates them again, and the clone resumes
 * move the seed's segments into the clone likewise, and they return to the seed
 * write clone-id, meta.json, clock.txt    likewise
 * rename clone/buckets, which commits     the store has entries, so startup deletes clone/
 * </pre>
 *
 * @param clockState the donor's {@code clock.txt}, which says whether the segments' ages can be
 *     trusted; empty if the donor has none
 */
public record CloneInstaller(CloneSource source, String clockState) {
    private static final String CLOCK = "clock.txt";

    /** Returns a donor's {@link #clockState}. */
    public static String readClockState(Device device) throws IOException {
        return device.exists(CLOCK) ? AtomicFile.readText(device, CLOCK) : "";
    }

    /**
     * Closes the store, and installs the clone.
     *
     * @throws IOException if the store already contains a log entry or a vote in a leader election,
     *     or if the disk fails
     */
    public void closeAndInstall(StoreEngine store, Device device) throws IOException {
        store.closeAndReplaceFiles(() -> {
            try {
                install(device);
            } finally {
                // The clone is deleted even after a failure, because another attempt to install it
                // would probably fail too.
                new CloneStagingDirectory(device).delete();
            }
        });
    }

    private void install(Device device) throws IOException {
        StoreMetadata own = StoreMetadata.read(device);
        device.requireLockHeld();
        BucketDirectorySwap.deleteTree(device, CloneStagingDirectory.BUCKETS);
        device.delete(CLOCK); // its contents depend on the bucket count
        device.syncDirectory("");

        boolean hasCompressed = new Seed(device).moveIntoClone(source.bucketCount());
        HistoryIdFile.CLONE.create(device);
        new StoreMetadata(
                        own.formatVersion(),
                        source.storeId(),
                        own.partitionCount(),
                        source.bucketCount(),
                        own.segmentSizeBytes(),
                        (hasCompressed ? own.withAddedFeature(FormatFeatures.COMPRESSED) : own)
                                .listedFeatures())
                .write(device);
        if (!clockState.isEmpty()) {
            AtomicFile.writeText(device, CLOCK, clockState);
        }
        device.rename(
                CloneStagingDirectory.PATH + "/" + CloneStagingDirectory.BUCKETS,
                CloneStagingDirectory.BUCKETS);
    }
}
