package io.sierra.cluster.membership;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The operations with which an operator inspects and changes a cluster's nodes, availability zones
 * and cells. Thread-safe. An invalid request throws {@link IllegalArgumentException}, and a request
 * that may succeed later throws {@link IOException}.
 */
public interface TopologyAdmin {
    /**
     * The result of a planned change.
     *
     * @param replicas the target nodes, by partition id
     */
    record Plan(Topology.Step step, List<List<Integer>> replicas) {}

    /** Returns the id of this node's cluster; null until the node has founded or joined one. */
    @Nullable UUID clusterId();

    /** Returns the start time of this node that the cluster status reports. */
    long startedAtMillis();

    /** Returns the zone of each node in the cluster status, which is empty if the node has none. */
    Map<Integer, String> zones();

    /** Returns the cells of the cluster, or why it has none. */
    CellLayout cells();

    /** Returns true if another member has a drill mark that this node does not adopt. Blocks. */
    boolean hasPeerInRestoreDrill() throws IOException;

    /** Plans a resize without starting it. Blocks. */
    Plan planResize(int nodeCount) throws IOException;

    /** Plans the removal of a node without starting it. Blocks. */
    Plan planRemoval(int node) throws IOException;

    /** Removes a node, whose replicas are then rebuilt. Blocks until the live nodes agree. */
    void remove(int node) throws IOException;

    /** Plans the move into cells without starting it. Blocks. */
    Plan planCellMigration() throws IOException;

    /**
     * Divides the nodes into cells, into which the replicas then move. Blocks until nodes agree.
     */
    void migrateToCells() throws IOException;
}
