package io.sierra.cluster.membership;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the placeholder file {@code cluster.reserve}, which is deleted to make space when a node
 * with a full disk must record that a storage feature is enabled. A full disk could otherwise not
 * store its first erasure or trim.
 */
final class DiskSpaceReserveFile {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceReserveFile.class);

    private static final String PATH = "cluster.reserve";
    private static final int LENGTH_BYTES = 32 << 10;

    private DiskSpaceReserveFile() {}

    /** Creates the reserve file if possible; startup must succeed even on a full disk. */
    static void keep(Device device) {
        try {
            if (!device.exists(PATH)) {
                AtomicFile.write(device, PATH, new byte[LENGTH_BYTES]);
            }
        } catch (IOException e) {
            LOG.debug("cannot create the disk reserve file {}: {}", PATH, e.toString());
        }
    }

    /** Deletes the reserve file to free its space; returns false if there is no such file. */
    static boolean release(Device device) throws IOException {
        if (!device.exists(PATH)) {
            return false;
        }
        device.delete(PATH);
        device.syncDirectory("");
        return true;
    }
}
