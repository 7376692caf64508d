package io.sierra.cluster.membership;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code cluster.reserve}: room for the small files that confirm a feature. Without it, one node
 * whose disk others have filled to the last byte would keep the whole cluster from erasing.
 */
final class DiskReserve {
    private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);

    private static final String PATH = "cluster.reserve";
    private static final int LENGTH_BYTES = 32 << 10;

    private DiskReserve() {}

    /** Sets the room aside, if there is any: a start has to work on a full disk. */
    static void keep(Device device) {
        try {
            if (!device.exists(PATH)) {
                AtomicFile.write(device, PATH, new byte[LENGTH_BYTES]);
            }
        } catch (IOException e) {
            LOG.debug("{} is not written: {}", PATH, e.toString());
        }
    }

    /** Gives the room free; false if none was set aside. */
    static boolean release(Device device) throws IOException {
        if (!device.exists(PATH)) {
            return false;
        }
        device.delete(PATH);
        device.syncDirectory("");
        return true;
    }
}
