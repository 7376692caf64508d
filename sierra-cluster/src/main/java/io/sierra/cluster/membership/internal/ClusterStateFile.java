package io.sierra.cluster.membership.internal;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/** Reads and writes JSON files of cluster-wide state, which other nodes can resend if lost. */
public final class ClusterStateFile {
    private static final ObjectMapper JSON = new ObjectMapper();

    private ClusterStateFile() {}

    public static <T> T read(Device device, String path, Class<T> type) throws IOException {
        try {
            return JSON.readValue(AtomicFile.read(device, path), type);
        } catch (JsonProcessingException e) {
            throw new IOException(
                    device.describe(path)
                            + " is corrupt: delete the file, and the node will fetch its contents"
                            + " from the other nodes",
                    e);
        }
    }

    public static void write(Device device, String path, Object content) throws IOException {
        AtomicFile.write(
                device, path, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(content));
    }
}
