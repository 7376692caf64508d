package io.sierra.crash;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Options of all clusters of a run.
 *
 * @param nodes of each cluster
 * @param releases commits of the versions that are upgraded, in turn
 * @param firstPort null to look for free ports
 */
record ClusterOptions(int nodes, List<String> releases, @Nullable Integer firstPort) {
    static final ClusterOptions DEFAULTS =
            new ClusterOptions(3, List.of(Release.WITH_CLUSTERS.split(",")), null);

    /** The flags that differ from the defaults, each after a space. */
    String asFlags() {
        return (nodes == DEFAULTS.nodes ? "" : " --nodes " + nodes)
                + (releases.equals(DEFAULTS.releases)
                        ? ""
                        : " --from " + String.join(",", releases))
                + (firstPort == null ? "" : " --port " + firstPort);
    }
}
