package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Comparator;

/**
 * The node count and replication factor on which all nodes last agreed. A node that starts with
 * other settings uses these values until all nodes agree on the new settings.
 *
 * <p>Stored in {@code cluster-size.json}.
 *
 * @param number increases with each agreement; 0 if there has been none
 * @param nodeCount 0 if unknown
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record ClusterSize(
        @JsonProperty("number") long number,
        @JsonProperty("node_count") int nodeCount,
        @JsonProperty("replication_factor") int replicationFactor)
        implements Comparable<ClusterSize> {
    /** Placeholder until the nodes have agreed on a size. */
    public static final ClusterSize NONE = new ClusterSize(0, 0, 0);

    private static final String PATH = "cluster-size.json";

    /** Total order, so that all nodes pick the same winner among concurrent agreements. */
    private static final Comparator<ClusterSize> ORDER =
            Comparator.comparingLong(ClusterSize::number)
                    .thenComparingInt(ClusterSize::nodeCount)
                    .thenComparingInt(ClusterSize::replicationFactor);

    /**
     * Reads the agreed size from the data directory.
     *
     * @param wanted this node's settings, assumed for a cluster that predates the file: such a
     *     cluster had the same settings on all nodes
     */
    public static ClusterSize read(Device device, NodeIdentity identity, Wanted wanted)
            throws IOException {
        if (!device.exists(PATH)) {
            return identity.clusterId() == null
                    ? NONE
                    : new ClusterSize(0, wanted.nodeCount, wanted.replicationFactor);
        }
        return ClusterStateFile.read(device, PATH, ClusterSize.class);
    }

    /**
     * Returns true if the file exists. Without a cluster id, the file tells a recovered directory
     * from a restored one: backups exclude the file, and {@code cluster recover} of every release
     * keeps it.
     */
    public static boolean isStored(Device device) throws IOException {
        return device.exists(PATH);
    }

    public void write(Device device) throws IOException {
        ClusterStateFile.write(device, PATH, this);
    }

    /** Settings of a node: {@code node.count} and {@code replication.factor}. */
    public record Wanted(int nodeCount, int replicationFactor) {
        @Override
        public String toString() {
            return "node.count = %d and replication.factor = %d"
                    .formatted(nodeCount, replicationFactor);
        }
    }

    /** Returns true if the nodes agreed on this size, and false if it is only assumed. */
    @JsonIgnore
    public boolean isAgreed() {
        return number > 0;
    }

    /** Returns the counts of this size if the cluster has agreed on it, or else the wanted ones. */
    public Wanted agreedSizeOrElse(Wanted wanted) {
        return isAgreed() ? new Wanted(nodeCount, replicationFactor) : wanted;
    }

    boolean matches(Wanted wanted) {
        return nodeCount == wanted.nodeCount && replicationFactor == wanted.replicationFactor;
    }

    @Override
    public int compareTo(ClusterSize other) {
        return ORDER.compare(this, other);
    }
}
