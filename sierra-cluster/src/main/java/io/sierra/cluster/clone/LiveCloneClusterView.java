package io.sierra.cluster.clone;

import io.sierra.cluster.manager.MembershipView;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Supplies the facts that decide whether this node may copy another node's data files or serve its
 * own ({@link CloneClusterView}), from the node's live membership and partition state.
 */
public record LiveCloneClusterView(
        int ownNode,
        Device device,
        Supplier<MembershipView> nodes,
        ReplicaStateTable table,
        PartitionMetadataCache known)
        implements CloneClusterView {
    @Override
    public Member self() throws IOException {
        return new Member(ownNode, NodeIdentity.read(device).incarnation());
    }

    @Override
    public Share assignedShare() {
        MembershipView snapshot = nodes.get();
        ReplicaPlacement placement = snapshot.placement();
        if (snapshot.clusterId() == null || snapshot.fence() != null || placement == null) {
            return Share.UNKNOWN;
        }
        long assigned =
                partitions().filter(id -> placement.replicasOf(id).contains(ownNode)).count();
        if (assigned == 0) {
            return Share.NONE;
        }
        return assigned == known.partitionCount() ? Share.ALL : Share.SOME;
    }

    @Override
    public Standing replicaStatus() {
        if (partitions().allMatch(known::isLocalVoter)) {
            return Standing.VOTER;
        }
        boolean lacksReplica =
                partitions()
                        .anyMatch(id ->
                                known.hasDiverged(id)
                                        || (!known.isLocalVoter(id)
                                                && known.hasRecentRemoteMetadata(id)));
        return lacksReplica ? Standing.INCOMPLETE : Standing.UNCONFIRMED;
    }

    @Override
    public List<Peer> peers() {
        return nodes.get().members().stream()
                .filter(member -> member.index() != ownNode)
                .map(member -> new Peer(member.index(), member.canParticipate()))
                .toList();
    }

    @Override
    public boolean hasLeader() {
        return partitions().anyMatch(id -> known.reachableLeaderOf(id) != ReplicaStateTable.NOBODY);
    }

    @Override
    public boolean hasOwnLog() {
        return partitions()
                .mapToObj(table::replicaStateOf)
                .anyMatch(view -> view.lastIndex() > 0 || view.term() > 0);
    }

    private IntStream partitions() {
        return IntStream.range(0, known.partitionCount());
    }
}
