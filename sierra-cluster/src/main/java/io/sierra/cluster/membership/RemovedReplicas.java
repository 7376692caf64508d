package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas that this node has given up, stored in {@code cluster-removed-replicas.json}. A
 * removed voter never receives the log entry that removes it, so its log alone would make the
 * replica look current after a restart. Any thread may read; one thread writes.
 */
public final class RemovedReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(RemovedReplicas.class);
    private static final String PATH = ClusterStateFile.REMOVED_REPLICAS;

    private final Map<Integer, Removal> removals = new ConcurrentHashMap<>();
    private Map<Integer, Removal> saved = Map.of();
    private boolean hasWarned;
    private final Map<Integer, TermIndex> floors = new ConcurrentHashMap<>();

    /** A committed configuration that excludes this node, and the highest term known with it. */
    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Removal(
            @JsonProperty("configuration_index") long configurationIndex,
            @JsonProperty("term") long term) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    private record Contents(
            @JsonProperty("cluster_id") @Nullable UUID clusterId,
            @JsonProperty("partitions") @Nullable Map<Integer, Removal> partitions,
            @JsonProperty("floors") @Nullable Map<Integer, TermIndex> floors) {}

    /** Loads the removals, unless they date from a cluster that this node has left. */
    public void load(Device device, @Nullable UUID clusterId) throws IOException {
        ClusterStateFile.requireDeletedLogFloors(device);
        if (device.exists(PATH)) {
            Contents contents = ClusterStateFile.read(device, PATH, Contents.class);
            if (Objects.equals(clusterId, contents.clusterId) && contents.partitions != null) {
                saved = contents.partitions;
                removals.putAll(saved);
                floors.putAll(Objects.requireNonNullElse(contents.floors, Map.of()));
            }
        }
    }

    /** Saves any changes. After a failure, such as a full disk, the next call tries again. */
    public void save(Device device, @Nullable UUID clusterId) {
        if (!removals.equals(saved)) {
            var _ = save(device, clusterId, Map.of());
        }
    }

    /**
     * Saves the removals and raises floors. Returns false, and changes nothing, after a failure.
     */
    public boolean save(Device device, @Nullable UUID clusterId, Map<Integer, TermIndex> raised) {
        Map<Integer, TermIndex> all = new TreeMap<>(floors);
        all.putAll(raised);
        try {
            Map<Integer, Removal> current = new TreeMap<>(removals);
            ClusterStateFile.write(device, PATH, new Contents(clusterId, current, all));
            if (!all.isEmpty() && !device.exists(ClusterStateFile.FLOORS_MARK)) {
                AtomicFile.write(device, ClusterStateFile.FLOORS_MARK, new byte[0]);
            }
            floors.putAll(raised);
            saved = current;
            hasWarned = false;
        } catch (IOException e) {
            if (!hasWarned) {
                LOG.warn("cannot write {}, will retry: {}", device.describe(PATH), e.toString());
            }
            hasWarned = true;
        }
        return !hasWarned;
    }

    /**
     * Returns, by partition id, an upper bound for each log that may have been deleted (rule M7).
     */
    public Map<Integer, TermIndex> deletedLogFloors() {
        return Collections.unmodifiableMap(floors);
    }

    public @Nullable Removal removalOf(int partitionId) {
        return removals.get(partitionId);
    }

    /** Sets the removal of a replica; null if this node holds the replica again. */
    public void setRemoval(int partitionId, @Nullable Removal removal) {
        removals.compute(partitionId, (_, _) -> removal);
    }
}
