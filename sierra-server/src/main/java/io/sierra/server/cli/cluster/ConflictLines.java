package io.sierra.server.cli.cluster;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Conflict;
import java.io.PrintWriter;
import java.util.Collection;

/** Events that only one node has, because the others went on without them. */
final class ConflictLines {
    private ConflictLines() {}

    /** Prints a line for each partition of each node with conflicts, and what to do. */
    static void print(Collection<ClusterStatus> answers, PrintWriter out) {
        if (answers.stream().allMatch(answer -> answer.conflicts().isEmpty())) {
            return;
        }
        out.printf(
                "%nevents that conflict with the other nodes, because a disk was rolled back to an"
                        + " older state:%n");
        for (ClusterStatus answer : answers) {
            for (Conflict conflict : answer.conflicts()) {
                long events = conflict.endSequence() - conflict.firstSequence();
                out.printf(
                        "  node %d, partition %d: %s%n",
                        answer.nodeIndex(),
                        conflict.partition(),
                        events == 0
                                ? "no conflicting events, only the log differs"
                                : events + " starting at sequence " + conflict.firstSequence());
            }
        }
        out.println(
                "to export these events, run `sierradb dump --partition N --from SEQUENCE"
                        + " --for-import` on that node");
    }
}
