package io.sierra.storage.clone.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.EventStore;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.bucket.internal.BucketSwap;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/**
 * Replaces a blank store with a complete clone (rule N4).
 *
 * <pre>
 * step                                    after a crash
 * delete the empty buckets                startup creates them again, and the clone resumes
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
    public static String clockStateOf(Device device) throws IOException {
        return device.exists(CLOCK) ? new String(AtomicFile.read(device, CLOCK), UTF_8) : "";
    }

    /**
     * Closes the store, and installs the clone.
     *
     * @throws IOException if the store already contains a log entry or a vote in a leader election,
     *     or if the disk fails
     */
    public void closeAndInstall(EventStore store, Device device) throws IOException {
        store.closeAndReplace(() -> {
            try {
                install(device);
            } finally {
                // The clone is deleted even after a failure, because another attempt to install it
                // would probably fail too.
                new CloneDirectory(device).delete();
            }
        });
    }

    private void install(Device device) throws IOException {
        MetaFile own = MetaFile.read(device);
        device.requireLock();
        BucketSwap.deleteTree(device, CloneDirectory.BUCKETS);
        device.delete(CLOCK); // its contents depend on the bucket count
        device.syncDirectory("");

        IdFile.CLONE.create(device);
        new MetaFile(
                        own.formatVersion(),
                        source.storeId(),
                        own.partitionCount(),
                        source.bucketCount(),
                        own.segmentSizeBytes(),
                        own.listedFeatures())
                .write(device);
        if (!clockState.isEmpty()) {
            AtomicFile.write(device, CLOCK, clockState.getBytes(UTF_8));
        }
        device.rename(CloneDirectory.PATH + "/" + CloneDirectory.BUCKETS, CloneDirectory.BUCKETS);
    }
}
