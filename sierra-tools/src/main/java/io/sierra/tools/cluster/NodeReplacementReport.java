package io.sierra.tools.cluster;

import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.storage.segment.SequenceSet;
import io.sierra.storage.segment.SequenceSet.Range;
import io.sierra.tools.cluster.NodeReplacementPlanner.OnlyCopy;
import io.sierra.tools.cluster.NodeReplacementPlanner.Repair;
import io.sierra.tools.cluster.NodeReplacementPlanner.Replace;
import io.sierra.tools.cluster.NodeReplacementPlanner.Wait;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Prints the part of {@code cluster status} that tells the operator which damaged nodes to restart
 * with an empty data directory next, and how.
 */
record NodeReplacementReport(NodeReplacementPlanner planner) {
    private static final String REPEAT = "Repeat this command";

    void print(PrintWriter out) {
        if (planner.candidates().isEmpty()) {
            printPendingSearches(out);
            return;
        }
        printFillableGaps(out);
        out.println();
        switch (planner.nextStep()) {
            case Wait(String obstacle) ->
                    out.printf(
                            "Do not empty node %s yet: it may hold the last copy of some events.%n"
                                    + "  %s, and repeat this command%n",
                            StatusReport.indexes(planner.candidates()), obstacle);
            case Repair repair -> print(repair, out);
            case Replace replace -> print(replace, out);
        }
    }

    private void printPendingSearches(PrintWriter out) {
        for (int node : planner.map().nodes()) {
            if (planner.map().inventoryOf(node).gapSearch() == GapSearch.PENDING) {
                out.printf(
                        "%n%s, and repeat this command%n",
                        NodeReplacementPlanner.stillChecking(node));
            }
        }
    }

    private void printFillableGaps(PrintWriter out) {
        for (int node : planner.map().nodes()) {
            List<String> lines = new ArrayList<>();
            for (ClusterReplicaInventory.Replicas replicas : planner.map().partitions()) {
                SequenceSet gaps = replicas.fillableGapsOn(node);
                if (!gaps.isEmpty()) {
                    lines.add(
                            "  partition %d: sequences %s".formatted(replicas.id, describe(gaps)));
                }
            }
            if (!lines.isEmpty()) {
                out.printf(
                        "%nnode %d skips events that another replica has, because of an accepted"
                                + " loss. An empty data directory refills the node%n",
                        node);
                lines.forEach(out::println);
            }
        }
    }

    private static void print(Repair repair, PrintWriter out) {
        String nodes = StatusReport.indexes(repair.nodes());
        out.printf(
                "Do not empty node %s: partition %d has no intact replica. Events that are corrupt"
                        + " on every replica and in no backup will be lost%n",
                nodes, repair.partitionId());
        printSteps(
                List.of(
                        "Stop node %s, and keep a copy of each data directory".formatted(nodes),
                        "Run `sierradb repair --accept-loss --yes` on each of these nodes. Add"
                                + " `--from` if the node has a backup with `--dir`",
                        "Start node " + nodes,
                        REPEAT + ", which shows how to combine the remaining events"),
                out);
    }

    private void print(Replace replace, PrintWriter out) {
        String nodes = StatusReport.indexes(replace.nodes());
        if (replace.exports().isEmpty()) {
            out.printf("the other nodes hold every intact event of node %s%n", nodes);
        } else {
            out.printf(
                    "node %s may hold the last copy of some events, which are lost unless you"
                            + " export them. Keep the data directories, and stop your applications"
                            + " until the import is complete%n",
                    nodes);
            for (OnlyCopy copy : replace.exports()) {
                out.printf(
                        "  node %d, partition %d: sequences %s%n",
                        copy.node(), copy.partitionId(), describe(copy.sequences()));
            }
        }
        if (!replace.interrupted().isEmpty()) {
            out.printf(
                    "these partitions reject appends until the recovery: %s%n",
                    StatusReport.abbreviate(replace.interrupted()));
        }
        printSteps(stepsOf(replace, nodes), out);
    }

    private List<String> stepsOf(Replace replace, String nodes) {
        List<String> steps = new ArrayList<>();
        steps.add(
                "Stop node %s, and move the data directory aside. Keep the old data until %s"
                        .formatted(
                                nodes,
                                replace.exports().isEmpty()
                                        ? "the cluster is healthy"
                                        : "the import is complete"));
        replace.exports().forEach(copy -> steps.add(exportOf(copy)));
        if (replace.recovers()) {
            steps.add(
                    "Run `sierradb cluster recover-partitions --lost %s` against node %d"
                            .formatted(
                                    nodes.replace(" ", ""),
                                    planner.coordinatorWithout(replace.nodes())));
        }
        steps.add("Start node %s with an empty data directory".formatted(nodes));
        if (!replace.recovers() && !replace.interrupted().isEmpty()) {
            steps.add(
                    REPEAT
                            + ", which continues with the next node and with `sierradb cluster"
                            + " recover-partitions`");
        } else if (!replace.nodes().containsAll(planner.candidates())) {
            steps.add(REPEAT + ". Empty no other node until then");
        }
        if (!replace.exports().isEmpty()) {
            steps.add(
                    "Once the cluster is healthy, merge and import all exported files: see"
                            + " docs/operate/data-loss.md#import-the-last-copies-of-events");
        }
        return steps;
    }

    private static String exportOf(OnlyCopy copy) {
        List<Range> ranges = copy.sequences().ranges();
        long end = ranges.getLast().end();
        return "Export from the old data of node %d: `sierradb dump --dir OLD --partition %d --from %d%s --for-import > node%1$d-%2$d.jsonl`"
                .formatted(
                        copy.node(),
                        copy.partitionId(),
                        ranges.getFirst().first(),
                        end == Long.MAX_VALUE ? "" : " --to " + (end - 1));
    }

    private static void printSteps(List<String> steps, PrintWriter out) {
        for (int i = 0; i < steps.size(); i++) {
            out.printf("  %d. %s%n", i + 1, steps.get(i));
        }
    }

    private static String describe(SequenceSet sequences) {
        return sequences.ranges().stream()
                .map(range ->
                        range.first()
                                + " to "
                                + (range.end() == Long.MAX_VALUE ? "the end" : range.end() - 1))
                .collect(Collectors.joining(", "));
    }
}
