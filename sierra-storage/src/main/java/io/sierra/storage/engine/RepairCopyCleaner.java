package io.sierra.storage.engine;

import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files that repairs have saved, once an open store has any erasure. The reports stay,
 * because they hold no contents of events.
 *
 * <p>Nothing shows which of these files an erasure affects: they are corrupt, and may hold events
 * that the indexes no longer list, because the events were lost, trimmed or moved to another node.
 */
final class RepairCopyCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(RepairCopyCleaner.class);

    private final Device device;
    private final InstantSource clock;

    @Published private volatile EraseStatus status = EraseStatus.NOTHING;

    RepairCopyCleaner(Device device, InstantSource clock) {
        this.device = device;
        this.clock = clock;
    }

    /** Call at startup, and before the features change. A failure only shows in {@link #status}. */
    void onFeatures(Set<String> features) {
        if (!features.contains(FormatFeatures.ERASURES)) {
            return;
        }
        try {
            for (String name : device.list("")) {
                if (BackupDirectoryLayout.isRepairDirectory(name)) {
                    deleteCopiesIn(name);
                }
            }
            status = EraseStatus.NOTHING;
        } catch (IOException e) {
            String problem =
                    "cannot delete the files that a repair has saved, which may hold erased events (%s): delete %s, and restart the server"
                            .formatted(e.getMessage(), device.describe("repair-*/buckets"));
            LOG.warn(problem);
            status = new EraseStatus(1, 0, clock.millis(), problem);
        }
    }

    private void deleteCopiesIn(String directory) throws IOException {
        String copies = directory + "/buckets";
        if (device.exists(copies)) {
            BucketDirectorySwap.deleteTree(device, copies);
            device.syncDirectory(directory);
            LOG.info("deleted {}, which may have held erased events", device.describe(copies));
        }
    }

    /** Returns a status that keeps every erasure incomplete while saved files may remain. */
    EraseStatus status() {
        return status;
    }
}
