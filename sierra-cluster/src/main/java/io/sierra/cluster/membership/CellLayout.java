package io.sierra.cluster.membership;

import java.util.List;

/**
 * The cells of a cluster, as shown to an operator.
 *
 * @param cells the nodes of each cell; empty if the replicas are scattered over all nodes
 * @param whyScattered empty unless the replicas are scattered
 */
public record CellLayout(List<List<Integer>> cells, String whyScattered) {
    /** The layout of a cluster whose nodes have not agreed on a placement yet. */
    public static final CellLayout UNKNOWN = new CellLayout(List.of(), "");
}
