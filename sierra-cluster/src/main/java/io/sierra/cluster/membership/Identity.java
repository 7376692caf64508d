package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.WrongSettingException;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * {@code cluster.json} beside a store: the node and the cluster that this disk belongs to. Without
 * it a disk is a new one, whatever is on it.
 *
 * @param incarnation random, drawn for this disk; a disk that replaces it has another
 * @param clusterId drawn when the cluster began; null as long as it has not
 * @param isFounding whether this node is about to begin it
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record Identity(
        @JsonProperty("node_index") int nodeIndex,
        @JsonProperty("life") long incarnation,
        @JsonProperty("cluster_id") @Nullable UUID clusterId,
        @JsonProperty("is_founding") boolean isFounding) {
    /** Name of the file in the store's directory. */
    public static final String PATH = "cluster.json";

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * Reads the identity of a disk, or creates one.
     *
     * @throws IOException if the disk belongs to another node, or the file is damaged
     */
    public static Identity readOrCreate(Device device, int nodeIndex, long newIncarnation)
            throws IOException {
        if (!device.exists(PATH)) {
            Identity created =
                    new Identity(nodeIndex, newIncarnation, null, /* isFounding= */ false);
            created.write(device);
            return created;
        }
        Identity identity = read(device);
        if (identity.nodeIndex != nodeIndex) {
            throw new WrongSettingException(
                    "%s: this data directory belongs to node %d, not node %d: correct node.index"
                                    .formatted(device.describe(PATH), identity.nodeIndex, nodeIndex)
                            + " or choose another directory");
        }
        return identity;
    }

    /**
     * Reads the identity of a disk.
     *
     * @throws IOException if there is none, or the file is damaged
     */
    public static Identity read(Device device) throws IOException {
        try {
            return JSON.readValue(AtomicFile.read(device, PATH), Identity.class);
        } catch (JsonProcessingException e) {
            throw new IOException(
                    "%s is corrupt, so this node cannot join the cluster: delete the data directory"
                                    .formatted(device.describe(PATH))
                            + " and restart the node to replicate the data from the other nodes",
                    e);
        }
    }

    /** Writes the identity to a disk, before any other node may be told. */
    public void write(Device device) throws IOException {
        AtomicFile.write(
                device, PATH, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }

    /** Identity as a node of this cluster. */
    public Identity in(UUID cluster, boolean founding) {
        return new Identity(nodeIndex, incarnation, cluster, founding);
    }

    /**
     * @deprecated Use {@link #incarnation}.
     */
    @Deprecated
    public long life() {
        return incarnation;
    }
}
