package io.sierra.tools.cluster;

import io.sierra.server.info.ZoneFailureTolerance;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The part of {@code cluster status} that lists the nodes of each availability zone, and says
 * whether the cluster survives the loss of a zone.
 */
record ZoneReport(SortedMap<String, List<Integer>> nodesByZone, String verdict) {
    private static final Pattern NODE =
            Pattern.compile("(?m)^cluster_node_(\\d+):.*,zone=([\\w.-]+)");

    static ZoneReport parse(String info) {
        SortedMap<String, List<Integer>> zones = new TreeMap<>();
        NODE.matcher(info)
                .results()
                .forEach(node ->
                        zones.computeIfAbsent(node.group(2), _ -> new ArrayList<>())
                                .add(Integer.valueOf(node.group(1))));
        return new ZoneReport(zones, InfoFields.field(info, ZoneFailureTolerance.FIELD).orElse(""));
    }

    void print(PrintWriter out) {
        if (!verdict.isEmpty()) {
            out.printf("%nsurvives the loss of a zone: %s%n", verdict);
            nodesByZone.forEach((zone, nodes) ->
                    out.printf("  zone %s: node %s%n", zone, StatusReport.indexes(nodes)));
        }
    }
}
