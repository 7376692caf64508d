package io.sierra.cluster.replica;

import io.sierra.cluster.clone.CloneClusterView;
import io.sierra.cluster.clone.LiveCloneClusterView;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The server's {@link LiveCloneClusterView}, for a process without a cluster manager. */
final class SimulatedClusterView implements CloneClusterView {
    private final Membership membership;
    private final LiveCloneClusterView replicas;

    SimulatedClusterView(
            Membership membership,
            Device device,
            ReplicaStateTable table,
            PartitionMetadataCache known) {
        this.membership = membership;
        this.replicas =
                new LiveCloneClusterView(
                        membership.identity().nodeIndex(),
                        device,
                        () -> {
                            throw new AssertionError(
                                    "a simulated process has no membership snapshot");
                        },
                        table,
                        known);
    }

    @Override
    public Member self() throws IOException {
        return replicas.self();
    }

    @Override
    public Share assignedShare() {
        boolean hasJoined =
                membership.identity().clusterId() != null && membership.placement() != null;
        return hasJoined ? Share.ALL : Share.UNKNOWN;
    }

    @Override
    public Standing replicaStatus() {
        return replicas.replicaStatus();
    }

    @Override
    public List<CloneClusterView.Peer> peers() {
        return IntStream.range(0, membership.targetSize().nodeCount())
                .filter(node -> node != replicas.ownNode())
                .mapToObj(node -> new CloneClusterView.Peer(node, membership.isUp(node)))
                .toList();
    }

    @Override
    public boolean hasLeader() {
        return replicas.hasLeader();
    }

    @Override
    public boolean hasOwnLog() {
        return replicas.hasOwnLog();
    }
}
