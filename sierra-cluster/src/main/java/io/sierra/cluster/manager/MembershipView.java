package io.sierra.cluster.manager;

import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.DuplicateNodeProcess;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the membership, published by {@link ClusterManager}.
 *
 * @param clusterId null until the cluster has formed
 * @param voters nodes that are voters in at least one partition
 * @param missing nodes still needed to form the cluster
 * @param fence null unless this node must not serve
 */
public record MembershipView(
        @Nullable UUID clusterId,
        int nodeCount,
        int replicationFactor,
        Map<Integer, String> zones,
        CellLayout cells,
        List<ClusterStatus.Member> members,
        Set<Integer> voters,
        List<Integer> missing,
        @Nullable FencingReason fence,
        @Nullable ReplicaPlacement placement,
        boolean isRoomAnywhere,
        QuorumTracker.Members running,
        List<DuplicateNodeProcess> duplicates) {

    /**
     * Returns the size of a partition's quorum, or the number of its voters that are up if that is
     * smaller. While the voters change, the smallest possible quorum counts: the last voter added
     * may lack earlier events until its configuration is committed, and the view may not show yet
     * that voters beyond the replication factor have been removed.
     */
    public int guaranteedReplicas(ReplicaStateView view) {
        boolean isCommitted = view.committedIndex() >= view.configurationIndex();
        int voterCount = Math.min(view.voters().size() - (isCommitted ? 0 : 1), replicationFactor);
        List<Integer> up = liveNodes();
        long upCount = view.voters().stream().filter(voter -> up.contains(voter.node())).count();
        return Math.clamp(upCount, 1, Math.max(0, voterCount) / 2 + 1);
    }

    public List<Integer> liveNodes() {
        return members.stream()
                .filter(ClusterStatus.Member::isUp)
                .map(ClusterStatus.Member::index)
                .toList();
    }
}
