package io.sierra.tools.cluster;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.segment.SequenceJump;
import java.io.PrintWriter;
import java.util.Collection;

/** Reports conflicting events, which one node has but the rest of the cluster does not. */
final class ConflictingEventPrinter {
    private ConflictingEventPrinter() {}

    /** Prints one line per node and partition with conflicts, then how to export the events. */
    static void print(Collection<ClusterStatus> statuses, boolean withAdvice, PrintWriter out) {
        if (statuses.stream().allMatch(status -> status.conflicts().isEmpty())) {
            return;
        }
        out.printf(
                "%nevents that conflict with the other nodes, because a disk was rolled back to an"
                        + " older state, or only some nodes accepted a loss:%n");
        for (ClusterStatus status : statuses) {
            for (Conflict conflict : status.conflicts()) {
                out.printf(
                        "  node %d, partition %d: %s%n",
                        status.nodeIndex(), conflict.partition(), describe(conflict));
            }
        }
        if (withAdvice) {
            printAdvice(out);
        }
    }

    private static String describe(Conflict conflict) {
        long sequences = conflict.endSequence() - conflict.firstSequence();
        if (sequences == 0) {
            return "no conflicting events, only the log differs";
        }
        return "%s starting at sequence %d"
                .formatted(
                        SequenceJump.fitsIn(sequences) ? "all" : sequences,
                        conflict.firstSequence());
    }

    private static void printAdvice(PrintWriter out) {
        out.println(
                "to export these events, run `sierradb dump --partition N --from SEQUENCE"
                        + " --for-import` on that node");
        out.println(
                "then `sierradb import --ignore-versions` the events that you want to keep, move"
                        + " the data of that node away, and restart the node with an empty data"
                        + " directory");
    }
}
