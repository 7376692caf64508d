package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.internal.ClusterStateFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Comparator;

/**
 * The target node count set by the last {@code sierradb cluster resize}, which overrides {@code
 * node.count}. Nodes store it in {@code cluster-resize.json} and gossip it to nodes that were down.
 *
 * @param number increases with each resize; 0 if there has been none
 * @param nodeCount 0 if there has been no resize
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record Resize(@JsonProperty("number") long number, @JsonProperty("node_count") int nodeCount)
        implements Comparable<Resize> {
    /** No resize has been requested, so nodes use their settings. */
    public static final Resize NONE = new Resize(0, 0);

    private static final String PATH = "cluster-resize.json";

    /** Total order, so that all nodes pick the same winner among concurrent requests. */
    private static final Comparator<Resize> ORDER =
            Comparator.comparingLong(Resize::number).thenComparingInt(Resize::nodeCount);

    /** Reads the last resize request from the data directory, or returns {@link #NONE}. */
    public static Resize read(Device device, Identity identity) throws IOException {
        if (identity.clusterId() == null || !device.exists(PATH)) {
            return NONE;
        }
        return ClusterStateFile.read(device, PATH, Resize.class);
    }

    public void write(Device device) throws IOException {
        ClusterStateFile.write(device, PATH, this);
    }

    /** Deletes a resize request left over from a previous cluster. */
    public static void forget(Device device) throws IOException {
        if (device.exists(PATH)) {
            device.delete(PATH);
            device.syncDirectory("");
        }
    }

    @Override
    public int compareTo(Resize other) {
        return ORDER.compare(this, other);
    }
}
