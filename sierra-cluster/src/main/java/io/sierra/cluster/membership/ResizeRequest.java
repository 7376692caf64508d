package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Comparator;

/**
 * An operator's latest request to change the number of nodes ({@code sierradb cluster resize}),
 * which overrides the setting {@code node.count}. Nodes store it in {@code cluster-resize.json} and
 * gossip it to nodes that were down.
 *
 * @param number increases with each resize; 0 if there has been none
 * @param nodeCount 0 if there has been no resize
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record ResizeRequest(
        @JsonProperty("number") long number, @JsonProperty("node_count") int nodeCount)
        implements Comparable<ResizeRequest> {
    /** No resize has been requested, so nodes use their settings. */
    public static final ResizeRequest NONE = new ResizeRequest(0, 0);

    private static final String PATH = "cluster-resize.json";

    /** Total order, so that all nodes pick the same winner among concurrent requests. */
    private static final Comparator<ResizeRequest> ORDER =
            Comparator.comparingLong(ResizeRequest::number)
                    .thenComparingInt(ResizeRequest::nodeCount);

    /** Reads the last resize request from the data directory, or returns {@link #NONE}. */
    public static ResizeRequest read(Device device, NodeIdentity identity) throws IOException {
        if (identity.clusterId() == null || !device.exists(PATH)) {
            return NONE;
        }
        return ClusterStateFile.read(device, PATH, ResizeRequest.class);
    }

    public void write(Device device) throws IOException {
        ClusterStateFile.write(device, PATH, this);
    }

    /** Deletes a resize request left over from a previous cluster. */
    public static void delete(Device device) throws IOException {
        if (device.exists(PATH)) {
            device.delete(PATH);
            device.syncDirectory("");
        }
    }

    @Override
    public int compareTo(ResizeRequest other) {
        return ORDER.compare(this, other);
    }
}
