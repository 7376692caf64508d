package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/** The file that marks a partition which has received an accepted loss from another node. */
public final class GapMarkerFile {
    private GapMarkerFile() {}

    public static String pathOf(int partitionId) {
        return "gap-" + partitionId;
    }

    /** Durably records that a loss has arrived. */
    public static void write(Device device, int partitionId, long nowMillis) throws IOException {
        AtomicFile.writeText(device, pathOf(partitionId), nowMillis + "\n");
    }

    /** Returns when the last loss arrived, or 0. Release 0.11.0 wrote an empty file. */
    public static long readMillis(Device device, int partitionId) throws IOException {
        String path = pathOf(partitionId);
        try {
            return device.exists(path)
                    ? Long.parseLong(AtomicFile.readText(device, path).strip())
                    : 0;
        } catch (NumberFormatException _) {
            return 0;
        }
    }
}
