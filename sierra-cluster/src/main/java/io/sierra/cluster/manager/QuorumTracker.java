package io.sierra.cluster.manager;

import static io.sierra.cluster.replica.ReplicaStateTable.NOBODY;

import io.sierra.cluster.membership.ClusterIdentity;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Determines which partitions have a quorum, and can therefore commit. A node with a replica
 * compares the partition's voters with the running nodes, and the other nodes learn the result from
 * its {@link NodeHealthReport}.
 *
 * <p>Confined to the {@link ClusterThread}, except for {@link #leaderOf} and {@link #quorumOf}.
 */
public final class QuorumTracker {
    /** Time for which an unheard leader is still reported, and a replica may report itself. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final int partitionCount;
    private final ReplicaStateTable table;
    private final PartitionMetadataCache known;
    private final IntPredicate isLeaderReachable;

    /** By partition id: the last check at which the leader was heard. */
    private final long[] heardNanos;

    private BitSet overdue = new BitSet();

    /**
     * The members of the cluster that are running, including this node.
     *
     * @param overdue the partitions whose leader has been unheard for the grace period
     */
    public record Members(
            Map<Integer, PeerProcess> byNode, ClusterIdentity cluster, BitSet overdue) {
        static final Members NONE =
                new Members(Map.of(), new ClusterIdentity(null, LostDisks.NONE), new BitSet());

        boolean isRunning(Member voter) {
            PeerProcess process = byNode.get(voter.node());
            return process != null && cluster.isMember(voter, process.hello());
        }

        boolean takesPart(int node) {
            PeerProcess process = byNode.get(node);
            return process != null && !process.isFenced();
        }

        boolean isFull(int node) {
            PeerProcess process = byNode.get(node);
            return process != null && process.hello().room().isFull();
        }

        boolean isReplaced(Member voter) {
            return cluster.lost().members().contains(voter)
                    || (byNode.containsKey(voter.node()) && !isRunning(voter));
        }

        NodeHealthReport reportOf(int node) {
            PeerProcess process = byNode.get(node);
            return process == null ? NodeHealthReport.NONE : process.report();
        }

        public boolean isOffline(int node, int partitionId) {
            return reportOf(node).offline().contains(partitionId);
        }
    }

    public QuorumTracker(
            int partitionCount,
            ReplicaStateTable table,
            PartitionMetadataCache known,
            IntPredicate isLeaderReachable,
            long nowNanos) {
        this.partitionCount = partitionCount;
        this.table = table;
        this.known = known;
        this.isLeaderReachable = isLeaderReachable;
        this.heardNanos = IntStream.range(0, partitionCount).mapToLong(_ -> nowNanos).toArray();
    }

    /** Notes which leaders are heard. Must be called several times per second. */
    void onTick(long nowNanos) {
        overdue = new BitSet();
        for (int id = 0; id < partitionCount; id++) {
            if (isLeaderReachable.test(id)) {
                heardNanos[id] = nowNanos;
            }
            overdue.set(id, nowNanos - heardNanos[id] >= GRACE_NANOS);
        }
    }

    Members members(List<PeerProcess> running, ClusterIdentity cluster) {
        Map<Integer, PeerProcess> byNode = new HashMap<>();
        running.forEach(process -> byNode.put(process.node(), process));
        return new Members(byNode, cluster, overdue);
    }

    /** Returns the number of local replicas that list a voter. */
    int votesOf(Member voter) {
        return (int) held().filter(id -> table.replicaStateOf(id).voters().contains(voter)).count();
    }

    /** Returns true if a majority of the voters of any local replica matches. */
    boolean hasAnyQuorum(Predicate<Member> counts) {
        return held().anyMatch(id -> isMajority(table.replicaStateOf(id).voters(), counts));
    }

    /** Returns the local replicas that can neither hear nor elect a leader. */
    Map<Integer, QuorumState> withoutQuorum(Members members) {
        Map<Integer, QuorumState> missing = new HashMap<>();
        held().filter(id -> !isLeaderReachable(id, members))
                .forEach(id -> missing.put(id, ofReplica(id, members)));
        missing.values().removeAll(Set.of(QuorumState.PRESENT));
        return missing;
    }

    private IntStream held() {
        return IntStream.range(0, partitionCount).filter(this::isHeld);
    }

    private boolean isHeld(int id) {
        return known.isLocalVoter(id) && !table.replicaStateOf(id).voters().isEmpty();
    }

    /** Returns the leader, or {@link ReplicaStateTable#NOBODY} unless the leader may be working. */
    public int leaderOf(int id, Members members) {
        boolean isPlausible =
                isLeaderReachable(id, members)
                        || (!members.overdue.get(id)
                                && quorumOf(id, members) == QuorumState.PRESENT);
        return isPlausible ? known.leaderOf(id) : NOBODY;
    }

    private boolean isLeaderReachable(int id, Members members) {
        Member leader = known.isLocalVoter(id) ? table.replicaStateOf(id).leader() : null;
        return isLeaderReachable.test(id) && (leader == null || members.isRunning(leader));
    }

    QuorumState quorumOf(int id, Members members) {
        List<Member> voters = known.replicaStateOf(id).voters();
        if (isLeaderReachable(id, members)) {
            // The leader may reach voters that this node does not.
            // A majority of full disks makes it reject appends even to buckets with space left.
            return (isMajority(voters, voter -> !members.isOffline(voter.node(), id))
                                    && isMajority(voters, voter -> !members.isFull(voter.node())))
                            || voters.isEmpty()
                    ? QuorumState.PRESENT
                    : QuorumState.UNAVAILABLE;
        }
        if (isHeld(id)) {
            return ofReplica(id, members);
        }
        QuorumState reported = QuorumState.PRESENT;
        for (int node : members.byNode.keySet()) {
            QuorumState quorum = members.reportOf(node).withoutQuorum().getOrDefault(id, reported);
            reported = quorum.compareTo(reported) > 0 ? quorum : reported;
        }
        if (reported != QuorumState.PRESENT) {
            return reported;
        }
        if (!voters.isEmpty() && !isMajority(voters, voter -> canVote(voter, id, members))) {
            return QuorumState.UNAVAILABLE;
        }
        return members.overdue.get(id)
                        && !members.byNode.isEmpty()
                        && !known.hasRecentRemoteMetadata(id)
                ? QuorumState.UNKNOWN
                : QuorumState.PRESENT;
    }

    /** Returns the nodes of the local replica's voters that have lost their disks. Any thread. */
    public List<Integer> replacedVotersOf(int id, Members members) {
        return table.replicaStateOf(id).voters().stream()
                .filter(voter -> known.isLocalVoter(id) && members.isReplaced(voter))
                .map(Member::node)
                .toList();
    }

    private QuorumState ofReplica(int id, Members members) {
        List<Member> voters = table.replicaStateOf(id).voters();
        if (!isMajority(voters, voter -> !members.isReplaced(voter))) {
            return QuorumState.LOST;
        }
        return isMajority(voters, voter -> members.isRunning(voter) && canVote(voter, id, members))
                ? QuorumState.PRESENT
                : QuorumState.UNAVAILABLE;
    }

    private static boolean canVote(Member voter, int id, Members members) {
        return members.takesPart(voter.node()) && !members.isOffline(voter.node(), id);
    }

    private static boolean isMajority(List<Member> voters, Predicate<Member> counts) {
        return 2 * voters.stream().filter(counts).count() > voters.size();
    }
}
