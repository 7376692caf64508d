package io.sierra.tools.cluster;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.cluster.status.ReplicaLogGapReport.LogEnd;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicaProblems;
import io.sierra.storage.segment.SequenceSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Combines the reports of all responding cluster nodes into one view of which node has which events
 * of each partition.
 */
final class ClusterReplicaInventory {
    private final NavigableMap<Integer, NodeReport> nodes = new TreeMap<>();
    private final ReplicaProblems problems;
    private final List<Replicas> partitions;

    /** What one node reports about itself. */
    record NodeReport(QuorumReport quorums, ReplicaLogGapReport inventory) {
        ClusterStatus status() {
            return quorums.status();
        }
    }

    ClusterReplicaInventory(Collection<NodeReport> reports, ReplicaProblems problems) {
        reports.forEach(report -> nodes.put(report.status().nodeIndex(), report));
        this.problems = problems;
        int count = nodes.firstEntry().getValue().status().partitions().size();
        this.partitions = IntStream.range(0, count).mapToObj(Replicas::new).toList();
    }

    Set<Integer> nodes() {
        return nodes.keySet();
    }

    ClusterStatus statusOf(int node) {
        return reportOf(node).status();
    }

    ReplicaLogGapReport inventoryOf(int node) {
        return reportOf(node).inventory;
    }

    private NodeReport reportOf(int node) {
        return Objects.requireNonNull(nodes.get(node));
    }

    /** Returns true if a node has lost the disk with which it voted in a stalled partition. */
    boolean isReplaced(int node) {
        return nodes.values().stream().anyMatch(it -> it.inventory.replacedNodes().contains(node));
    }

    ReplicaProblems problems() {
        return problems;
    }

    List<Replicas> partitions() {
        return partitions;
    }

    /** The replicas of one partition. */
    final class Replicas {
        final int id;

        /** True if the partition has a leader and a quorum. */
        final boolean isServing;

        /** The leader's voters. Without a leader, the voters that any node knows. */
        final Set<Integer> voters = new TreeSet<>();

        private Replicas(int id) {
            this.id = id;
            Optional<Integer> leader =
                    nodes().stream()
                            .filter(node -> viewOn(node).leader() == node && seesQuorum(node))
                            .findFirst();
            this.isServing = leader.isPresent();
            for (int node : leader.map(Set::of).orElse(nodes())) {
                voters.addAll(viewOn(node).voters());
            }
            if (voters.isEmpty()) {
                nodes().forEach(node -> voters.addAll(viewOn(node).wanted()));
            }
        }

        Partition viewOn(int node) {
            return statusOf(node).partitions().get(id);
        }

        boolean seesQuorum(int node) {
            return reportOf(node).quorums.quorumStateOf(viewOn(node)) == QuorumState.PRESENT;
        }

        boolean isOffline(int node) {
            return problems.isOffline(node, id) || conflictOn(node).isPresent();
        }

        Optional<Conflict> conflictOn(int node) {
            return statusOf(node).conflicts().stream()
                    .filter(conflict -> conflict.partition() == id)
                    .findFirst();
        }

        /** Returns the responding nodes whose data matters for the partition. */
        List<Integer> holders() {
            return nodes().stream().filter(this::isHolder).toList();
        }

        /** Without a leader, the voters may be outdated, and may include replaced disks. */
        private boolean isHolder(int node) {
            return isServing
                    ? voters.contains(node) || conflictOn(node).isPresent()
                    : isOffline(node) || (voters.contains(node) && viewOn(node).lastIndex() > 0);
        }

        /** Returns the holders that can vote, except for some nodes. */
        List<Integer> onlineWithout(Set<Integer> excluded) {
            List<Integer> online = new ArrayList<>(holders());
            online.removeIf(node -> isOffline(node) || excluded.contains(node));
            return online;
        }

        /** Returns true if the partition commits now, and would do so without some nodes. */
        boolean servesWithout(Set<Integer> excluded) {
            return isServing && 2 * onlineWithout(excluded).size() > voters.size();
        }

        /** Returns true if some nodes can commit entries that no other node has. */
        boolean canCommitWithOnly(Set<Integer> included) {
            long online = onlineWithout(Set.of()).stream().filter(included::contains).count();
            return isServing && 2 * online > voters.size();
        }

        /** Returns the part of a voter's accepted losses that an online replica provably has. */
        SequenceSet fillableGapsOn(int node) {
            SequenceSet fillable = SequenceSet.NONE;
            if (isServing && voters.contains(node) && !isOffline(node)) {
                for (int other : onlineWithout(Set.of(node))) {
                    if (inventoryOf(other).gapSearch() == GapSearch.COMPLETE) {
                        fillable = fillable.plus(gapsOn(node).minus(gapsOn(other)));
                    }
                }
            }
            return fillable;
        }

        /**
         * Returns the sequences that a node may have, and that no remaining online replica provably
         * has. The voters of a serving partition must have caught up.
         */
        SequenceSet onlyCopiesOn(int node, Set<Integer> discarded) {
            if (!isHolder(node)) {
                return SequenceSet.NONE;
            }
            SequenceSet only = SequenceSet.of(0, endOn(node)).minus(gapsOn(node));
            for (int other : onlineWithout(discarded)) {
                only = only.minus(SequenceSet.of(0, coveredEnd(node, other)).minus(gapsOn(other)));
            }
            return only;
        }

        private long endOn(int node) {
            return conflictOn(node)
                    .map(Conflict::endSequence)
                    .or(() -> logEndOn(node).map(LogEnd::endSequence))
                    .orElse(Long.MAX_VALUE);
        }

        /** Returns the end of the sequences for which an online replica has a node's events. */
        private long coveredEnd(int node, int online) {
            long commonEnd = conflictOn(node).map(Conflict::firstSequence).orElse(Long.MAX_VALUE);
            if (isServing) {
                return commonEnd;
            }
            LogEnd log = logEndOn(online).orElseThrow();
            return Math.min(
                    commonEnd,
                    logEndOn(node).map(log::endOfCoveredPrefix).orElse(log.committedEnd()));
        }

        Optional<LogEnd> logEndOn(int node) {
            return isServing
                    ? Optional.empty()
                    : Optional.ofNullable(inventoryOf(node).logEnds().get(id));
        }

        private SequenceSet gapsOn(int node) {
            return inventoryOf(node).gapsOf(id);
        }
    }
}
