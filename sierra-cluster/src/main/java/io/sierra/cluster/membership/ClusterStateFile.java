package io.sierra.cluster.membership;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.storage.check.MetadataFileCheck;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.DirectoryRole;
import java.io.IOException;

/** Reads and atomically writes the checksummed JSON files that hold the cluster state of a node. */
public final class ClusterStateFile {
    public static final String REMOVED_REPLICAS = "cluster-removed-replicas.json";

    /** Shows that {@value #REMOVED_REPLICAS} has held a floor, which no other node can resend. */
    public static final String FLOORS_MARK = "cluster-removed-replicas.mark";

    private static final String REPLACE_THE_NODE =
            ", so this node cannot join the cluster. Keep the data directory, which may have the"
                    + " last copy of some events. If other nodes have their data, restart this node"
                    + " with an empty data directory, and check `sierradb cluster status`. If no"
                    + " other node has survived, ";

    private static final ObjectMapper JSON = new ObjectMapper();

    private ClusterStateFile() {}

    /** Reads a file. If the file is corrupt, the exception tells the operator what to do. */
    public static <T> T read(Device device, String path, Class<T> type) throws IOException {
        try {
            T content = JSON.readValue(ChecksummedFile.read(device, path), type);
            if (content == null) {
                throw new CorruptFileException("expected a JSON object");
            }
            return content;
        } catch (JsonProcessingException | CorruptFileException e) {
            throw new IOException(device.describe(path) + " is corrupt" + adviceFor(path), e);
        }
    }

    private static String adviceFor(String path) {
        return switch (path) {
            case DirectoryRole.IDENTITY -> REPLACE_THE_NODE + "run `sierradb cluster recover`";
            case REMOVED_REPLICAS ->
                    REPLACE_THE_NODE
                            + "delete cluster-removed-replicas.*, and run `sierradb cluster"
                            + " recover`";
            case "cluster-lost.json" -> ": copy the file from another node";
            default ->
                    ": delete the file, and the node will fetch its contents from the other nodes";
        };
    }

    /** Throws if the node has lost the floors of the logs that it has deleted (rule M7). */
    public static void requireDeletedLogFloors(Device device) throws IOException {
        if (device.exists(FLOORS_MARK) && !device.exists(REMOVED_REPLICAS)) {
            throw new IOException(
                    device.describe(REMOVED_REPLICAS)
                            + " is missing"
                            + adviceFor(REMOVED_REPLICAS));
        }
    }

    /** Reports the files of a data directory that {@link #read} would reject. */
    public static void checkAll(Device device, MetadataFileCheck check) throws IOException {
        check.check(
                DirectoryRole.IDENTITY, () -> DirectoryRole.requireIdentityFileIfClustered(device));
        check.check(REMOVED_REPLICAS, () -> requireDeletedLogFloors(device));
        for (String name : device.list("")) {
            if (name.matches("cluster(-[a-z-]+)?\\.json")) {
                check.check(name, () -> read(device, name, ObjectNode.class));
            }
        }
    }

    public static void write(Device device, String path, Object content) throws IOException {
        ChecksummedFile.write(
                device, path, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(content));
    }

    /** Like {@link #write}, but without line breaks and indentation. */
    public static void writeCompact(Device device, String path, Object content) throws IOException {
        ChecksummedFile.write(device, path, JSON.writeValueAsBytes(content));
    }
}
