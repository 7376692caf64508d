package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.internal.ClusterStateFile;
import io.sierra.storage.WrongSettingException;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code cluster.json}, which records the node and cluster that a data directory belongs
 * to. A directory without this file counts as a new disk, whatever it contains.
 *
 * @param incarnation random id of this disk; a replacement disk gets a new id
 * @param clusterId generated when the cluster is founded; null until then
 * @param isFounding whether this node is still bootstrapping the cluster
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record Identity(
        @JsonProperty("node_index") int nodeIndex,
        @JsonProperty("life") long incarnation,
        @JsonProperty("cluster_id") @Nullable UUID clusterId,
        @JsonProperty("is_founding") boolean isFounding) {
    /** Name of the file in the store's directory. */
    public static final String PATH = "cluster.json";

    /** Reads or creates the identity; throws if it is corrupt or belongs to another node. */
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

    /** Reads the identity from the data directory; throws if the file is missing or corrupt. */
    public static Identity read(Device device) throws IOException {
        return ClusterStateFile.read(device, PATH, Identity.class);
    }

    /** Persists the identity, which must happen before it is announced to other nodes. */
    public void write(Device device) throws IOException {
        ClusterStateFile.write(device, PATH, this);
    }

    /** Returns a copy of this identity that belongs to the given cluster. */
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
