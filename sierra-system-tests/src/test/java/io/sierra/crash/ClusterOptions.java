package io.sierra.crash;

import org.jspecify.annotations.Nullable;

/**
 * Options for all clusters of a run.
 *
 * @param nodes number of nodes per cluster
 * @param firstPort first port to use, or null to search for free ports
 */
record ClusterOptions(int nodes, @Nullable Integer firstPort) {
    static final ClusterOptions DEFAULTS = new ClusterOptions(3, null);

    /** Returns the command-line flags that differ from the defaults, each preceded by a space. */
    String asFlags() {
        return (nodes == DEFAULTS.nodes ? "" : " --nodes " + nodes)
                + (firstPort == null ? "" : " --port " + firstPort);
    }
}
