package io.sierra.tools.cluster;

import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.server.info.ClusterNodes;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.segment.SequenceSet;
import io.sierra.tools.cluster.ClusterReplicaInventory.Replicas;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Plans how to replace cluster nodes whose data is corrupt or incomplete: which node the operator
 * should restart with an empty data directory next. No step loses an event: either a remaining
 * replica provably has the event, or the step exports it.
 *
 * <p>The plan is made anew after each step, so it needs no state.
 */
final class NodeReplacementPlanner {
    sealed interface Step {}

    /** No node may be emptied until the operator, or time, has removed an obstacle. */
    record Wait(String obstacle) implements Step {}

    /** A partition has no intact replica to continue from, so these nodes need a repair. */
    record Repair(int partitionId, List<Integer> nodes) implements Step {}

    /**
     * These nodes are to be emptied together.
     *
     * @param interrupted the partitions that have no quorum without these nodes
     * @param recovers true if no other node keeps those partitions from being recovered
     */
    record Replace(
            List<Integer> nodes,
            List<OnlyCopy> exports,
            List<Integer> interrupted,
            boolean recovers)
            implements Step {}

    /** Sequences that no remaining replica provably has. */
    record OnlyCopy(int node, int partitionId, SequenceSet sequences) {}

    private final ClusterReplicaInventory map;
    private final List<ClusterStatus> earlier;
    private final NavigableSet<Integer> candidates = new TreeSet<>();

    /**
     * Prepares a plan.
     *
     * @param earlier a replica has caught up if it has all entries that are committed in these
     *     reports
     */
    NodeReplacementPlanner(ClusterReplicaInventory map, List<ClusterStatus> earlier) {
        this.map = map;
        this.earlier = earlier;
        for (ReplicaFaultReport problem : map.problems().all()) {
            if (hasRemedy(problem, Remedy.REPLACE_NODE)
                    || hasRemedy(problem, Remedy.REPLACE_DISK)) {
                candidates.add(problem.node());
            }
        }
        for (int node : map.nodes()) {
            if (anyPartition(replicas -> !replicas.fillableGapsOn(node).isEmpty())) {
                candidates.add(node);
            }
        }
        if (!candidates.isEmpty() || anyNode(node -> !map.inventoryOf(node).gaps().isEmpty())) {
            map.nodes().stream()
                    .filter(node -> !map.statusOf(node).conflicts().isEmpty())
                    .forEach(candidates::add);
        }
    }

    ClusterReplicaInventory map() {
        return map;
    }

    /**
     * Returns the nodes that cannot heal, or have gaps that others can fill. A node with a conflict
     * counts only beside such nodes or gaps, because only then can it hold further last copies.
     */
    List<Integer> candidates() {
        return List.copyOf(candidates);
    }

    /** Returns the next step. Requires at least one candidate. */
    Step nextStep() {
        Optional<String> obstacle =
                absentNode().or(this::unfinishedNode).or(this::unsettledPartition);
        if (obstacle.isPresent()) {
            return new Wait(obstacle.get());
        }
        List<Replicas> stalled = map.partitions().stream().filter(it -> !it.isServing).toList();
        for (Replicas replicas : stalled) {
            if (replicas.onlineWithout(Set.of()).isEmpty()) {
                return new Repair(replicas.id, replicas.holders());
            }
        }
        return stalled.isEmpty() ? planWithQuorums() : planRecovery(stalled);
    }

    /** Returns a remaining node that has the user accounts, and thus accepts commands. */
    int coordinatorWithout(List<Integer> stopped) {
        return map.nodes().stream()
                .min(
                        Comparator.<Integer, Boolean>comparing(stopped::contains)
                                .thenComparing(map::isReplaced))
                .orElseThrow();
    }

    // ---- Obstacles

    private Optional<String> absentNode() {
        Set<Integer> needed = new TreeSet<>(candidates);
        map.partitions().forEach(replicas -> needed.addAll(replicas.voters));
        for (int node : needed) {
            // An empty node accepts no login until the partition of the user accounts is back.
            boolean isKnown =
                    map.nodes().contains(node)
                            || (map.isReplaced(node) && !candidates.contains(node));
            if (!isKnown || anyNode(viewer -> !takesPart(node, viewer))) {
                return Optional.of(
                        "node %d is down or does not answer. Start that node, with an empty data directory only if its disk is lost"
                                .formatted(node));
            }
            if (map.nodes().contains(node)
                    && map.inventoryOf(node).gapSearch() == GapSearch.PENDING) {
                return Optional.of(stillChecking(node));
            }
        }
        return Optional.empty();
    }

    static String stillChecking(int node) {
        return "node %d is still checking which events it has. Wait".formatted(node);
    }

    private boolean takesPart(int node, int viewer) {
        return ClusterNodes.get(map.statusOf(viewer), node).canParticipate();
    }

    private Optional<String> unfinishedNode() {
        return map.problems().all().stream()
                .filter(problem ->
                        !problem.partitions().isEmpty() && !candidates.contains(problem.node()))
                .findFirst()
                .map(problem ->
                        "node %d has another problem. Follow the advice for that problem"
                                .formatted(problem.node()));
    }

    private Optional<String> unsettledPartition() {
        return map.partitions().stream()
                .flatMap(it -> (it.isServing ? laggingVoter(it) : obstacleToRecovery(it)).stream())
                .findFirst();
    }

    private Optional<String> laggingVoter(Replicas replicas) {
        long committed =
                earlier.stream()
                        .filter(status -> !replicas.isOffline(status.nodeIndex()))
                        .mapToLong(status -> status.partitions().get(replicas.id).committedIndex())
                        .max()
                        .orElse(0);
        for (int node : replicas.onlineWithout(Set.of())) {
            ClusterStatus.Partition view = replicas.viewOn(node);
            if (Math.min(view.lastIndex(), view.committedIndex()) < committed) {
                return Optional.of("node %d lags. Wait".formatted(node));
            }
        }
        return Optional.empty();
    }

    private Optional<String> obstacleToRecovery(Replicas replicas) {
        if (replicas.onlineWithout(Set.of()).stream().anyMatch(replicas::seesQuorum)) {
            return Optional.of("partition %d is electing a leader. Wait".formatted(replicas.id));
        }
        for (ReplicaFaultReport problem : map.problems().all()) {
            // The limit for a failing disk does not apply without a quorum.
            if (problem.partitions().contains(replicas.id)
                    && (hasRemedy(problem, Remedy.HEALING)
                            || hasRemedy(problem, Remedy.REPLACE_DISK))) {
                return Optional.of("node %d is healing. Wait".formatted(problem.node()));
            }
        }
        if (replicas.holders().stream().noneMatch(replicas::isOffline)) {
            return Optional.of(
                    "partition %d has lost its quorum with replaced disks. Run `sierradb cluster recover-partitions` against node %d, which leaves the partitions with corrupt replicas blocked"
                            .formatted(replicas.id, coordinatorWithout(List.of())));
        }
        for (int node : replicas.holders()) {
            if (replicas.logEndOn(node).isEmpty()) {
                return Optional.of(stillChecking(node));
            }
        }
        return Optional.empty();
    }

    // ---- Choice of the nodes

    /** Chooses one node, and prefers a node whose absence costs neither events nor a quorum. */
    private Step planWithQuorums() {
        List<Replace> options = candidates.stream().map(node -> replace(Set.of(node))).toList();
        Replace best =
                options.stream()
                        .min(
                                Comparator.comparing((Replace it) -> !it.exports.isEmpty())
                                        .thenComparing(it -> !it.interrupted.isEmpty()))
                        .orElseThrow();
        // Once an emptied node has caught up, the choice may be better.
        for (Replicas replicas : map.partitions()) {
            boolean isAffected =
                    best.interrupted.contains(replicas.id)
                            || best.exports.stream().anyMatch(it -> it.partitionId == replicas.id);
            if (isAffected && replicas.voters.size() < replicationFactor()) {
                return new Wait(
                        "partition %d has too few replicas. Wait until the new nodes have caught up"
                                .formatted(replicas.id));
            }
        }
        return best;
    }

    private int replicationFactor() {
        return map.statusOf(candidates.first()).replicationFactor();
    }

    /**
     * Chooses the nodes whose offline replicas block a recovery. Further nodes join the first only
     * while they are no survivors, and cannot together acknowledge appends that other nodes lack.
     */
    private Step planRecovery(List<Replicas> stalled) {
        Set<Integer> blocking = new TreeSet<>();
        Set<Integer> survivors = new TreeSet<>();
        for (Replicas replicas : stalled) {
            replicas.holders().stream().filter(replicas::isOffline).forEach(blocking::add);
            survivors.addAll(replicas.onlineWithout(Set.of()));
        }
        Set<Integer> chosen = new TreeSet<>();
        for (int node : blocking) {
            if (!survivors.contains(node)) {
                chosen.add(node);
                if (chosen.size() > 1 && anyPartition(it -> it.canCommitWithOnly(chosen))) {
                    chosen.remove(node);
                }
            }
        }
        if (!chosen.isEmpty()) {
            return replace(chosen);
        }
        return blocking.stream()
                .map(node -> replace(Set.of(node)))
                .min(Comparator.comparingInt(it -> it.exports.size()))
                .orElseThrow();
    }

    private Replace replace(Set<Integer> nodes) {
        List<OnlyCopy> exports = new ArrayList<>();
        List<Integer> interrupted = new ArrayList<>();
        boolean isBlocked = false;
        for (Replicas replicas : map.partitions()) {
            for (int node : nodes) {
                SequenceSet only = replicas.onlyCopiesOn(node, nodes);
                if (!only.isEmpty()) {
                    exports.add(new OnlyCopy(node, replicas.id, only));
                }
            }
            if (!replicas.servesWithout(nodes)) {
                interrupted.add(replicas.id);
                isBlocked |= anyNode(node -> replicas.isOffline(node) && !nodes.contains(node));
            }
        }
        return new Replace(
                List.copyOf(nodes), exports, interrupted, !interrupted.isEmpty() && !isBlocked);
    }

    private static boolean hasRemedy(ReplicaFaultReport problem, Remedy remedy) {
        return problem.knownRemedy().equals(Optional.of(remedy));
    }

    private boolean anyNode(Predicate<Integer> condition) {
        return map.nodes().stream().anyMatch(condition);
    }

    private boolean anyPartition(Predicate<Replicas> condition) {
        return map.partitions().stream().anyMatch(condition);
    }
}
