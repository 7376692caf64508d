package io.sierra.cluster.manager;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.status.ClusterStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.slf4j.event.Level;

/**
 * Periodically logs what this node is waiting for, such as missing nodes or a quorum, while some
 * partitions have no leader. Not thread-safe.
 */
final class LeaderWaitLogger {
    private static final long FIRST_SECONDS = 10;

    /** Interval of the warnings that follow the first report. */
    private static final long WARNING_SECONDS = 60;

    private final IntPredicate isNodeReachable;
    private final IntFunction<QuorumState> quorums;
    private final BooleanSupplier isCopyingRestore;
    private final BiConsumer<Level, String> log;
    private long servingNanos;
    private long dueSeconds = FIRST_SECONDS;

    LeaderWaitLogger(
            IntPredicate isNodeReachable,
            IntFunction<QuorumState> quorums,
            BooleanSupplier isCopyingRestore,
            BiConsumer<Level, String> log,
            long nowNanos) {
        this.isNodeReachable = isNodeReachable;
        this.quorums = quorums;
        this.isCopyingRestore = isCopyingRestore;
        this.log = log;
        this.servingNanos = nowNanos;
    }

    /** Logs a report if one is due. A fenced node has already logged its reason. */
    void onTick(long nowNanos, MembershipView nodes, List<Integer> leaderless) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNanos - servingNanos);
        if (leaderless.isEmpty() || nodes.fence() != null) {
            if (leaderless.isEmpty() && dueSeconds > FIRST_SECONDS) {
                log.accept(
                        Level.INFO, "all partitions have a leader after %d s".formatted(seconds));
            }
            servingNanos = nowNanos;
            dueSeconds = FIRST_SECONDS;
        } else if (seconds >= dueSeconds) {
            dueSeconds = (seconds / WARNING_SECONDS + 1) * WARNING_SECONDS;
            log.accept(
                    seconds < WARNING_SECONDS ? Level.INFO : Level.WARN,
                    "this node has waited %d s for %s"
                            .formatted(seconds, describe(nodes, leaderless)));
        }
    }

    private String describe(MembershipView nodes, List<Integer> leaderless) {
        if (nodes.clusterId() == null) {
            return nodes.missing().isEmpty()
                    ? "node 0 to form the cluster: see the log of node 0"
                    : ("the nodes %s. A new cluster forms once all nodes are connected, are empty"
                                    + " and have the same settings")
                            .formatted(nodes.missing());
        }
        List<Integer> silent =
                nodes.members().stream()
                        .map(ClusterStatus.Member::index)
                        .filter(node -> !isNodeReachable.test(node))
                        .toList();
        return "a leader of partition %d (%d partitions in total); %s"
                .formatted(
                        leaderless.getFirst(),
                        leaderless.size(),
                        causeOf(quorums.apply(leaderless.getFirst()), silent));
    }

    private String causeOf(QuorumState quorum, List<Integer> silent) {
        boolean isCopying = isCopyingRestore.getAsBoolean();
        String advice = quorum.advice(isCopying);
        if (silent.isEmpty() || quorum == QuorumState.LOST) {
            return advice.isEmpty()
                    ? "all nodes respond, so check their logs, disks and processor load"
                    : advice;
        }
        return "the nodes %s do not respond".formatted(silent)
                + (isCopying && !advice.isEmpty() ? ", and " + advice : "");
    }
}
