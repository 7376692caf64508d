package io.sierra.cluster.membership.internal;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/** Reads and atomically writes the JSON files that hold the cluster state of a node. */
public final class ClusterStateFile {
    private static final ObjectMapper JSON = new ObjectMapper();

    private ClusterStateFile() {}

    /** Reads a file whose contents the other nodes can resend. */
    public static <T> T read(Device device, String path, Class<T> type) throws IOException {
        return read(
                device,
                path,
                type,
                "is corrupt: delete the file, and the node will fetch its contents from the other"
                        + " nodes");
    }

    /**
     * Reads a file; {@code ifCorrupt} follows the file's name in the error for invalid contents.
     */
    public static <T> T read(Device device, String path, Class<T> type, String ifCorrupt)
            throws IOException {
        try {
            return parse(device, path, type);
        } catch (JsonProcessingException e) {
            throw new IOException(device.describe(path) + " " + ifCorrupt, e);
        }
    }

    /** Reads a file, and throws the parser's own exception for invalid contents. */
    public static <T> T parse(Device device, String path, Class<T> type) throws IOException {
        return JSON.readValue(AtomicFile.read(device, path), type);
    }

    public static void write(Device device, String path, Object content) throws IOException {
        AtomicFile.write(
                device, path, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(content));
    }

    /** Like {@link #write}, but without line breaks and indentation. */
    public static void writeCompact(Device device, String path, Object content) throws IOException {
        AtomicFile.write(device, path, JSON.writeValueAsBytes(content));
    }
}
