package io.sierra.storage.bucket;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.GapMarkerFile;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The marker files that record which partitions of a bucket may have a gap from a data loss that an
 * operator accepted. They are needed because startup does not read older segments (rules L3 and L6
 * in docs/internals/replication.md). Any thread may read; the bucket thread writes.
 */
final class DataLossMarkerFiles {
    private static final Logger LOG = LoggerFactory.getLogger(DataLossMarkerFiles.class);

    private final Device device;
    private final InstantSource clock;
    private final String replacedPath;

    /** Whether a repair has accepted a loss in this store. */
    private final boolean hasAcceptedLoss;

    /** By partition: whether its {@link GapMarkerFile} may exist. */
    private final Map<Integer, Boolean> gaps = new ConcurrentHashMap<>();

    DataLossMarkerFiles(Device device, int bucketId, InstantSource clock) {
        this.device = device;
        this.clock = clock;
        this.replacedPath = "replaced-events-" + bucketId;
        this.hasAcceptedLoss = mayExist("loss-id");
        if (mayExist(replacedPath)) {
            LOG.warn(
                    "a loss that another node accepted has replaced the events listed in {}, which"
                        + " may have been acknowledged. `sierradb dump --bucket {} --events` shows"
                        + " them until their segment is compacted. Delete the file to end this"
                        + " warning",
                    device.describe(replacedPath),
                    bucketId);
        }
    }

    private boolean mayExist(String path) {
        try {
            return device.exists(path);
        } catch (IOException _) {
            return true; // only causes additional checks
        }
    }

    boolean mayHaveLoss(int partitionId) {
        return hasAcceptedLoss
                || gaps.computeIfAbsent(partitionId, id -> mayExist(GapMarkerFile.pathOf(id)));
    }

    /** Durably records a received run, and the local sequences that it replaces, if any. */
    boolean tryMark(int partitionId, long firstReplaced, long endReplaced) {
        try {
            GapMarkerFile.write(device, partitionId, clock.millis());
            gaps.put(partitionId, true);
            if (firstReplaced < endReplaced) {
                String earlier =
                        device.exists(replacedPath)
                                ? AtomicFile.readText(device, replacedPath)
                                : "";
                String line =
                        "partition %d: sequences %d to %d%n"
                                .formatted(partitionId, firstReplaced, endReplaced - 1);
                AtomicFile.writeText(device, replacedPath, earlier + line);
            }
            return true;
        } catch (IOException e) {
            LOG.error("cannot record an accepted loss of partition {}", partitionId, e);
            return false;
        }
    }
}
