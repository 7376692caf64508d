package io.sierra.storage.check;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/**
 * A marker that records that a partition was restored without its newest events. These may include
 * tombstones (deletion records), so the partition can have expired events that no tombstone
 * explains.
 */
public final class IncompletePartitionMarker {
    private static final String PREFIX = "ends-early-";

    private IncompletePartitionMarker() {}

    public static void create(Device store, int partitionId) throws IOException {
        AtomicFile.write(store, PREFIX + partitionId, new byte[0]);
    }

    static boolean exists(Device store, int partitionId) throws IOException {
        return store.exists(PREFIX + partitionId);
    }
}
