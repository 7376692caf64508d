package io.sierra.cluster.replica;

import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.writers.internal.clone.ClusterView;
import io.sierra.cluster.writers.internal.clone.MembershipView;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The server's {@link MembershipView}, for a process without a cluster manager. */
final class SimulatedClusterView implements ClusterView {
    private final Membership membership;
    private final MembershipView replicas;

    SimulatedClusterView(
            Membership membership, Device device, PartitionTable table, KnownPartitions known) {
        this.membership = membership;
        this.replicas =
                new MembershipView(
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
    public Share share() {
        boolean hasJoined =
                membership.identity().clusterId() != null && membership.placement() != null;
        return hasJoined ? Share.ALL : Share.UNKNOWN;
    }

    @Override
    public Standing standing() {
        return replicas.standing();
    }

    @Override
    public List<ClusterView.Peer> peers() {
        return IntStream.range(0, membership.wanted().nodeCount())
                .filter(node -> node != replicas.ownNode())
                .mapToObj(node ->
                        new ClusterView.Peer(node, membership.isUp(node), Protocol.WITH_HEALING))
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
