package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.membership.Placement;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * State of the nodes, as {@link ClusterUpkeep} knew it a moment ago.
 *
 * @param clusterId null until the cluster has begun
 * @param protocol newest version that all understand
 * @param voters nodes that decide about a partition
 * @param missing nodes without which the cluster cannot begin
 */
record KnownNodes(
        @Nullable UUID clusterId,
        int nodeCount,
        int replicationFactor,
        int protocol,
        List<ClusterStatus.Member> members,
        Set<Integer> voters,
        List<Integer> missing,
        @Nullable Placement placement,
        boolean isRoomAnywhere) {

    List<Integer> thatAreUp() {
        return members.stream()
                .filter(ClusterStatus.Member::isUp)
                .map(ClusterStatus.Member::index)
                .toList();
    }
}
