package io.sierra.server.info;

import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Derives health indicators, such as leaderless partitions, from one node's cluster status. */
public record ClusterHealth(ClusterStatus status) {
    /** Average leader changes per hour that count as flapping. */
    private static final int FLAPPING_CHANGES_PER_HOUR = 10;

    /** The largest acceptable clock skew. Clocks synchronized by NTP differ by much less. */
    private static final long MAX_CLOCK_SKEW_MILLIS = 1_000;

    /** Returns true if every partition accepts appends, as far as the reporting node knows. */
    public boolean isServing() {
        return status.waitsFor().isEmpty() && leaderlessPartitions().isEmpty();
    }

    /** Returns the value of INFO's {@code cluster_state}. */
    String state(QuorumReport quorums, ReplicaProblems problems) {
        if (!status.waitsFor().isEmpty()) {
            return "waiting";
        }
        if (!isServing() || !quorums.partitionsWithoutQuorum().isEmpty()) {
            return "incomplete";
        }
        boolean isHealthy =
                status.conflicts().isEmpty()
                        && !problems.hasCorruptReplica()
                        && status.nodes().stream().allMatch(Member::canParticipate);
        return isHealthy ? "ok" : "degraded";
    }

    /** Returns the partitions that a node leads, which is none if the node is down. */
    public List<Partition> partitionsLedBy(int node) {
        boolean isUp = liveNodes().contains(node);
        return partitions(partition -> isUp && partition.leader() == node);
    }

    /** Returns the partitions that reject appends because they have no live leader. */
    public List<Partition> leaderlessPartitions() {
        Set<Integer> up = liveNodes();
        return partitions(partition -> !up.contains(partition.leader()));
    }

    /** Returns the partitions that would lose their quorum if one more node failed. */
    public List<Partition> partitionsAtMinQuorum() {
        return partitions(it -> ClusterNodes.lacksMajority(status, it, /* extraFailures= */ 1));
    }

    /** Returns the under-replicated partitions, as while a single node grows into a cluster. */
    public List<Partition> underReplicatedPartitions() {
        return partitions(partition -> {
            int copies = partition.voters().size();
            return copies > 0 && copies < status.replicationFactor();
        });
    }

    /** Returns the partitions whose voters differ from their target placement. */
    public List<Partition> partitionsToReassign() {
        return partitions(partition ->
                !partition.wanted().isEmpty()
                        && !partition.voters().isEmpty()
                        && !Set.copyOf(partition.wanted()).equals(Set.copyOf(partition.voters())));
    }

    /** Returns the nodes that must join before partitions move to the agreed new cluster size. */
    public List<Integer> nodesAwaitedForResize() {
        Set<Integer> up = liveNodes();
        List<Integer> counts =
                status.nodes().stream()
                        .filter(Member::canParticipate)
                        .map(Member::wantedNodes)
                        .filter(count -> count > 0)
                        .distinct()
                        .toList();
        return counts.size() != 1 || counts.getFirst() == status.nodeCount()
                ? List.of()
                : ClusterNodes.nodesAfterResize(status, counts.getFirst()).stream()
                        .filter(node -> !up.contains(node))
                        .toList();
    }

    /** Returns the nodes whose protocol version is older than the newest in the cluster. */
    public List<Member> nodesOnOlderProtocol() {
        List<Member> reporting =
                status.nodes().stream()
                        .filter(member -> member.isUp() && member.protocol() > 0)
                        .toList();
        int newest = reporting.stream().mapToInt(Member::protocol).max().orElse(0);
        return reporting.stream().filter(member -> member.protocol() < newest).toList();
    }

    /** Returns the nodes whose configured node count or replication factor is not the cluster's. */
    public List<Member> nodesWithMismatchedSize() {
        List<Integer> assigned = ClusterNodes.currentNodes(status);
        return status.nodes().stream()
                .filter(member ->
                        member.canParticipate()
                                && assigned.contains(member.index())
                                && member.wantedNodes() > 0
                                && (member.wantedNodes() != status.nodeCount()
                                        || member.wantedCopies() != status.replicationFactor()))
                .toList();
    }

    /** Returns the live nodes that hold no partition, and that no pending resize adds. */
    public List<Member> nodesWithoutPartitions() {
        int largest =
                ClusterNodes.currentNodes(status).stream()
                        .map(node -> ClusterNodes.get(status, node))
                        .filter(Member::canParticipate)
                        .mapToInt(Member::wantedNodes)
                        .reduce(status.nodeCount(), Math::max);
        List<Integer> assigned = ClusterNodes.nodesAfterResize(status, largest);
        Set<Integer> used =
                status.partitions().stream()
                        .flatMap(partition ->
                                partition.voters().isEmpty() // any node may hold it
                                        ? liveNodes().stream()
                                        : partition.voters().stream())
                        .collect(Collectors.toSet());
        return status.nodes().stream()
                .filter(member ->
                        member.canParticipate()
                                && status.nodeCount() > 0
                                && !assigned.contains(member.index())
                                && !used.contains(member.index()))
                .toList();
    }

    /** Returns the nodes that are due to receive partitions but are low on disk space. */
    public List<Member> targetNodesLowOnDiskSpace() {
        Set<Integer> wanted =
                partitionsToReassign().stream()
                        .flatMap(partition ->
                                partition.wanted().stream()
                                        .filter(node -> !partition.voters().contains(node)))
                        .collect(Collectors.toSet());
        return status.nodes().stream()
                .filter(member -> member.isUp() && diskSpaceOf(member).isLow())
                .filter(member -> wanted.contains(member.index()))
                .toList();
    }

    private static Handshake.Room diskSpaceOf(Member member) {
        return new Handshake.Room(member.usableBytes(), member.totalBytes(), /* isFull= */ false);
    }

    /** Returns true if all partitions accept appends and have their target placement. */
    public boolean isStable() {
        return isServing()
                && partitionsToReassign().isEmpty()
                && nodesWithMismatchedSize().isEmpty()
                && underReplicatedPartitions().isEmpty();
    }

    /**
     * Returns the nodes with clock skew, and by how many milliseconds each is ahead. The reference
     * is the median clock, or the slower of the two middle clocks.
     */
    public SortedMap<Integer, Long> clockSkewMillisByNode() {
        SortedMap<Integer, Long> ahead = new TreeMap<>();
        for (Member member : status.nodes()) {
            Long millis = member.clockAheadMillis();
            if (member.isUp() && millis != null) {
                ahead.put(member.index(), millis);
            }
        }
        List<Long> sorted = ahead.values().stream().sorted().toList();
        if (!sorted.isEmpty()) {
            long median = sorted.get((sorted.size() - 1) / 2);
            ahead.replaceAll((_, millis) -> millis - median);
            ahead.values().removeIf(millis -> Math.abs(millis) <= MAX_CLOCK_SKEW_MILLIS);
        }
        return ahead;
    }

    /** Returns the nodes that are up and take part in replication. */
    public Set<Integer> liveNodes() {
        return status.nodes().stream()
                .filter(Member::canParticipate)
                .map(Member::index)
                .collect(Collectors.toSet());
    }

    /** Returns the partitions with a high average rate of leader changes since startup. */
    public List<Partition> partitionsWithLeaderChurn(long nowMillis) {
        long upMillis = nowMillis - ClusterNodes.get(status, status.nodeIndex()).upSinceMillis();
        long hours = Math.max(1, TimeUnit.MILLISECONDS.toHours(upMillis));
        return partitions(
                partition -> partition.leaderChanges() >= FLAPPING_CHANGES_PER_HOUR * hours);
    }

    /** Returns the most severe problem of each unhealthy partition, by partition id. */
    Map<Integer, String> problems(QuorumReport quorums, long nowMillis) {
        Map<Integer, String> problems = new HashMap<>();
        quorums.partitionsWithoutStableLeader(partitionsWithLeaderChurn(nowMillis))
                .forEach(p -> problems.put(p.id(), "leader keeps changing"));
        underReplicatedPartitions().forEach(p -> problems.put(p.id(), "too few copies"));
        leaderlessPartitions().forEach(p -> problems.put(p.id(), "no leader"));
        for (Partition partition : quorums.partitionsWithoutQuorum()) {
            boolean areDown = ClusterNodes.lacksMajority(status, partition, /* extraFailures= */ 0);
            problems.put(partition.id(), areDown ? "no majority of its nodes up" : "no quorum");
        }
        return problems;
    }

    private List<Partition> partitions(Predicate<Partition> which) {
        return status.partitions().stream().filter(which).toList();
    }
}
