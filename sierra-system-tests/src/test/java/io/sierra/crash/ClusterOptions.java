package io.sierra.crash;

import io.sierra.testing.ReleaseBuilder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Options for all clusters of a run.
 *
 * @param nodes number of nodes per cluster
 * @param releases commits of the releases to upgrade from, used in rotation
 * @param firstPort first port to use, or null to search for free ports
 */
record ClusterOptions(int nodes, List<String> releases, @Nullable Integer firstPort) {
    static final ClusterOptions DEFAULTS =
            new ClusterOptions(3, List.of(ReleaseBuilder.WITH_CLUSTERS.split(",")), null);

    /** Returns the command-line flags that differ from the defaults, each preceded by a space. */
    String asFlags() {
        return (nodes == DEFAULTS.nodes ? "" : " --nodes " + nodes)
                + (releases.equals(DEFAULTS.releases)
                        ? ""
                        : " --from " + String.join(",", releases))
                + (firstPort == null ? "" : " --port " + firstPort);
    }
}
