package io.sierra.cluster.manager;

import io.sierra.cluster.manager.QuorumRecoveryPlan.Copy;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.storage.meta.RestoreState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether a restored cluster has lost the only copy of some restored events, and tells the
 * operator how to get them back from the backup (rule M9).
 *
 * <p>The entry that makes a node a voter follows all restored events. A survivor therefore has
 * these events if its own log lists it as a voter, which also holds for every node that has helped
 * to acknowledge an append.
 */
final class SecondRestoreAdvice {
    private static final String STEPS =
            "Stop the applications and all nodes, move the data directories aside, and restore the"
                + " backup again: with the same options, or from the newest recovery point if this"
                + " cluster has taken the backup over.";

    private SecondRestoreAdvice() {}

    /**
     * Returns empty if a recovery keeps all restored events, or cannot be planned yet.
     *
     * @param partitions the copies on all survivors, by partition id
     */
    static Optional<String> of(RestoreState state, List<List<Copy>> partitions) {
        long incomplete = partitions.stream().filter(SecondRestoreAdvice::isIncomplete).count();
        if (!state.isCopyingRestore() || incomplete == 0) {
            return Optional.empty();
        }
        String loss =
                state.hasWaivedFirstCopy()
                        ? "Because of ERESTORE ONECOPY, the lost disk may have had the only copy of"
                                + " later appends, which are lost unless the backup has them."
                        : "Every acknowledged append has two copies, so this loses no event unless"
                                + " several disks are lost.";
        return Optional.of(
                "no surviving node has all restored events of %d of the %d partitions, so nothing was changed. %s%s %s If the backup is lost too, run `sierradb cluster recover` on the most complete survivor."
                        .formatted(
                                incomplete,
                                partitions.size(),
                                STEPS,
                                exportOfLaterAppends(partitions),
                                loss));
    }

    private static boolean isIncomplete(List<Copy> copies) {
        return copies.stream().allMatch(copy -> copy.log() != null && !isVoter(copy.log()));
    }

    private static boolean isVoter(ReplicaLogSummary log) {
        return log.voters().contains(log.member());
    }

    /** Returns the step that saves the survivors' events after the jumps, if there are any. */
    private static String exportOfLaterAppends(List<List<Copy>> partitions) {
        Map<Integer, List<Integer>> byNode = new TreeMap<>();
        long from = Long.MAX_VALUE;
        for (int id = 0; id < partitions.size(); id++) {
            Optional<Copy> best =
                    partitions.get(id).stream()
                            .filter(copy -> copy.log() != null && isVoter(copy.log()))
                            .max(Comparator.comparing(copy -> logOf(copy).end()))
                            .filter(copy -> logOf(copy).endSequence() > copy.lastJumpEnd());
            if (best.isPresent()) {
                byNode.computeIfAbsent(best.get().node(), _ -> new ArrayList<>()).add(id);
                from = Math.min(from, best.get().lastJumpEnd());
            }
        }
        if (byNode.isEmpty()) {
            return "";
        }
        String holders =
                byNode.entrySet().stream()
                        .map(node ->
                                "partitions %s of node %d"
                                        .formatted(node.getValue(), node.getKey()))
                        .collect(Collectors.joining(" and "));
        return " The backup may lack the appends since the restore, so export %s with `sierradb dump --dir OLD --partition N --from %d --for-import`, and import the files before you start the applications. The files have no deadlines, erasures or trims, so repeat those commands."
                .formatted(holders, from);
    }

    private static ReplicaLogSummary logOf(Copy copy) {
        return Objects.requireNonNull(copy.log());
    }
}
