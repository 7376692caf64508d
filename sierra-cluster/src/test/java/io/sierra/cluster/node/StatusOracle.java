package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.SECOND;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.reply.AppendResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * Compares the status of each member with the outcome of appends and with the logs of all disks.
 */
final class StatusOracle {
    private final SimulatedSite site;

    /** By partition id, the exclusive end of the acknowledged events. */
    private final long[] acknowledged;

    StatusOracle(SimulatedSite site) {
        this.site = site;
        this.acknowledged = new long[site.partitioning().partitionCount()];
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    static void require(boolean condition, String format, Object... arguments) {
        if (!condition) {
            throw new AssertionError(format.formatted(arguments));
        }
    }

    /**
     * Checks the running members of one cluster once the faults have settled.
     *
     * @return true if every member can append to every partition
     */
    boolean check(List<SimulatedMachine> members) {
        List<SimulatedClusterNode> nodes =
                members.stream()
                        .filter(it -> it.process() != null)
                        .map(SimulatedMachine::node)
                        .toList();
        List<List<Future<AppendResult>>> appends = new ArrayList<>();
        for (SimulatedClusterNode node : nodes) {
            require(
                    !node.isFenced(),
                    "the member %s is fenced: %s",
                    node,
                    String.valueOf(node.cluster.availability().fencingReason()));
            appends.add(IntStream.range(0, acknowledged.length).mapToObj(node::append).toList());
        }
        while (!appends.stream().flatMap(List::stream).allMatch(Future::isDone)) {
            site.pass(SECOND / 10);
        }
        boolean isServing = true;
        for (int id = 0; id < acknowledged.length; id++) {
            long before = acknowledged[id];
            for (int i = 0; i < nodes.size(); i++) {
                SimulatedClusterNode node = nodes.get(i);
                List<SimulatedClusterNode> reachable =
                        nodes.stream()
                                .filter(it -> it.machine.network == node.machine.network)
                                .toList();
                boolean hasCommitted = false;
                if (appends.get(i).get(id).resultNow() instanceof AppendResult.Appended appended) {
                    long sequence = appended.firstPartitionSequence();
                    require(sequence >= before, "partition %d has lost events", id);
                    acknowledged[id] = Math.max(acknowledged[id], sequence + 1);
                    hasCommitted = true;
                } else {
                    site.note("%s, partition %d: %s", node, id, appends.get(i).get(id).resultNow());
                    site.note("%s, partition %d: %s", node, id, node.table.replicaStateOf(id));
                }
                checkNodes(node, reachable);
                checkPartition(node, id, hasCommitted, reachable);
                isServing &= hasCommitted;
            }
        }
        return isServing;
    }

    private static void checkNodes(
            SimulatedClusterNode node, List<SimulatedClusterNode> reachable) {
        List<String> shown =
                node.cluster.status().nodes().stream()
                        .filter(ClusterStatus.Member::canParticipate)
                        .map(ClusterStatus.Member::clientAddress)
                        .sorted()
                        .toList();
        List<String> actual = reachable.stream().map(it -> it.machine.name).sorted().toList();
        require(shown.equals(actual), "%s shows the members %s, not %s", node, shown, actual);
    }

    private static void checkPartition(
            SimulatedClusterNode node,
            int id,
            boolean hasCommitted,
            List<SimulatedClusterNode> reachable) {
        int leader = node.cluster.status().partitions().get(id).leader();
        QuorumState quorum = node.cluster.availability().quorumStates().get(id);
        String shown =
                "%s shows partition %d with leader %d and quorum %s"
                        .formatted(node, id, leader, quorum);
        if (hasCommitted) {
            require(
                    leader >= 0 && quorum == QuorumState.PRESENT,
                    "%s, but an append succeeds",
                    shown);
            return;
        }
        require(leader < 0 && quorum != QuorumState.PRESENT, "%s, but an append fails", shown);
        List<Member> voters =
                reachable.stream()
                        .filter(it -> it.remote.metadataCache().isLocalVoter(id))
                        .map(it -> it.table.replicaStateOf(id))
                        .max(Comparator.comparingLong(ReplicaStateView::configurationIndex))
                        .map(ReplicaStateView::voters)
                        .orElse(List.of());
        long replaced = voters.stream().filter(voter -> isReplaced(voter, reachable)).count();
        boolean isLost = !voters.isEmpty() && 2 * replaced >= voters.size();
        require(
                isLost == (quorum == QuorumState.LOST),
                "%s, but %d of %s are replaced",
                shown,
                replaced,
                voters);
    }

    private static boolean isReplaced(Member voter, List<SimulatedClusterNode> running) {
        return running.stream()
                .anyMatch(it -> it.self.node() == voter.node() && !it.self.equals(voter));
    }
}
