package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.membership.Placement;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the membership, published by {@link ClusterManager}.
 *
 * @param clusterId null until the cluster has formed
 * @param protocol newest protocol version that all nodes support
 * @param voters nodes that are voters in at least one partition
 * @param missing nodes still needed to form the cluster
 */
record MembershipSnapshot(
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
