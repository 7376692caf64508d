package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.meta.WrongSettingException;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The persistent identity of a node, stored in {@code cluster.json}: the node index and the cluster
 * that its data directory belongs to. {@link DirectoryRole} decides whether a directory without
 * this file may get a new identity.
 *
 * @param incarnation random id of this disk; a replacement disk gets a new id
 * @param clusterId generated when the cluster is founded; null until then
 * @param isFounding whether this node is still bootstrapping the cluster
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record NodeIdentity(
        @JsonProperty(value = "node_index", required = true) int nodeIndex,
        @JsonProperty(value = "life", required = true) long incarnation,
        @JsonProperty(value = "cluster_id", required = true) @Nullable UUID clusterId,
        @JsonProperty("is_founding") boolean isFounding) {
    /** Name of the file in the store's directory. */
    public static final String PATH = DirectoryRole.IDENTITY;

    /** Reads or creates the identity; throws if it is corrupt or belongs to another node. */
    public static NodeIdentity readOrCreate(Device device, int nodeIndex, long newIncarnation)
            throws IOException {
        if (!device.exists(PATH)) {
            NodeIdentity created =
                    new NodeIdentity(nodeIndex, newIncarnation, null, /* isFounding= */ false);
            created.write(device);
            return created;
        }
        NodeIdentity identity = read(device);
        if (identity.nodeIndex != nodeIndex) {
            throw new WrongSettingException(
                    "%s: this data directory belongs to node %d, not node %d: correct node.index"
                                    .formatted(device.describe(PATH), identity.nodeIndex, nodeIndex)
                            + " or choose another directory");
        }
        return identity;
    }

    /** Reads the identity from the data directory; throws if the file is missing or corrupt. */
    public static NodeIdentity read(Device device) throws IOException {
        return ClusterStateFile.read(device, PATH, NodeIdentity.class);
    }

    /** Persists the identity, which must happen before it is announced to other nodes. */
    public void write(Device device) throws IOException {
        ClusterStateFile.write(device, PATH, this);
    }

    public NodeIdentity withCluster(UUID cluster, boolean founding) {
        return new NodeIdentity(nodeIndex, incarnation, cluster, founding);
    }
}
