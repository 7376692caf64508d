package io.sierra.cluster.replica;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.membership.ProtocolVersionRange;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.cluster.membership.TopologyAgreement;
import io.sierra.cluster.membership.TopologyPlanner;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Runs the real {@link Membership} for a simulated node, without threads or JGroups. */
final class SimulatedMembership {
    private final SimulationEnvironment world;
    private final Wanted wanted;
    private final TopologyAgreement topology;
    private final Device device;
    private final boolean isEmpty;
    private final ReplicaStateTable table;
    private final ReplicaManager replicas;
    private final Membership membership;
    private Map<Integer, List<Member>> targets = Map.of();
    private Map<Integer, Long> fullNodes = Map.of();

    SimulatedMembership(
            SimulationEnvironment world,
            Wanted wanted,
            String zone,
            Device device,
            NodeIdentity identity,
            boolean isEmpty,
            ReplicaStateTable table,
            ReplicaManager replicas)
            throws IOException {
        this.world = world;
        this.wanted = wanted;
        this.device = device;
        this.isEmpty = isEmpty;
        this.table = table;
        this.replicas = replicas;
        this.membership =
                new Membership(
                        identity,
                        world.layout(),
                        ClusterSize.read(device, identity, wanted),
                        ResizeRequest.NONE,
                        wanted,
                        isEmpty);
        this.topology =
                new TopologyAgreement(
                        membership,
                        device,
                        zone,
                        feature -> membership.onFeatures(Set.of(feature)));
        apply(ResizeRequest.read(device, identity));
        if (identity.isFounding()) {
            replicas.bootstrap(serveFrom());
        }
    }

    private int serveFrom() {
        return isEmpty ? wanted.replicationFactor() : 0;
    }

    Handshake hello() {
        NodeIdentity identity = membership.identity();
        return new Handshake(
                identity.incarnation(),
                identity.clusterId(),
                isEmpty,
                world.layout(),
                membership.wanted(),
                membership.size(),
                membership.resize(),
                /* startedAtMillis= */ 0,
                new Handshake.Room(0, 0, replicas.lackRoom()),
                "address",
                "client address",
                "TLS address",
                "version",
                ProtocolVersionRange.OWN,
                membership.knowledge());
    }

    Member self() {
        return new Member(membership.identity().nodeIndex(), membership.identity().incarnation());
    }

    /** Starts a new incarnation of the disk; returns false if that cannot be persisted. */
    boolean beginIncarnation() {
        NodeIdentity identity = membership.identity();
        long next = world.random().nextLong();
        become(
                new NodeIdentity(
                        identity.nodeIndex(), next, identity.clusterId(), identity.isFounding()));
        return membership.identity().incarnation() == next;
    }

    boolean isMember(int node) {
        return membership.isMember(node);
    }

    boolean isUp(int node) {
        return membership.isUp(node);
    }

    byte[] handshake() {
        return topology.encode(hello(), NodeHealthReport.NONE);
    }

    Membership state() {
        return membership;
    }

    void remove(int node, List<List<Integer>> voters) throws IOException {
        topology.apply(
                new TopologyPlanner(membership, topology)
                        .planRemoval(node, wanted.replicationFactor(), voters, _ -> true));
    }

    void moveIntoCells() throws IOException {
        topology.apply(new TopologyPlanner(membership, topology).planCells());
    }

    void resize(int nodeCount) throws IOException {
        ResizeRequest resize = new ResizeRequest(membership.latestResize().number() + 1, nodeCount);
        resize.write(device);
        apply(resize);
    }

    private void apply(ResizeRequest resize) {
        if (!resize.equals(ResizeRequest.NONE)) {
            membership.onResize(resize, new Wanted(resize.nodeCount(), wanted.replicationFactor()));
        }
    }

    void onHello(int node, long incarnation, byte[] handshake) {
        accept(node, incarnation, handshake);
        look();
    }

    /** Records a handshake, which takes effect at the next {@link #look}. */
    void accept(int node, long incarnation, byte[] handshake) {
        Handshake hello;
        try {
            hello = topology.decode(node, handshake);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        String refusal = membership.onHello(node, incarnation, hello);
        if (refusal != null) {
            throw new AssertionError("node %d cannot take part: %s".formatted(node, refusal));
        }
    }

    void onGone(int node, long incarnation) {
        membership.onGone(node, incarnation);
        if (!membership.isUp(node)) {
            replicas.onNodeGone(node);
        }
    }

    /** Founds or joins the cluster when possible, and updates the target voters. */
    void look() {
        UUID joined = membership.clusterToJoin(_ -> true);
        if (joined != null) {
            become(membership.identity().in(joined, /* founding= */ false));
        }
        switch (membership.step()) {
            case NONE -> {}
            case BEGIN_WITH_DATA, BEGIN_EMPTY -> {
                UUID cluster = new UUID(world.random().nextLong(), world.random().nextLong());
                become(membership.identity().in(cluster, /* founding= */ true));
                replicas.bootstrap(serveFrom());
            }
        }
        apply(membership.latestResize());
        var _ = topology.update();
        ClusterSize size = membership.latestSize();
        if (!size.equals(membership.size())) {
            write(size);
            membership.onSize(size);
        }
        NodeIdentity identity = membership.identity();
        if (identity.isFounding() && hasBegun()) {
            become(
                    new NodeIdentity(
                            identity.nodeIndex(),
                            identity.incarnation(),
                            identity.clusterId(),
                            false));
        }
        Map<Integer, Long> full = membership.fullNodes(hello().room());
        if (!full.equals(fullNodes)) {
            fullNodes = full;
            replicas.setFullNodes(full);
        }
        Map<Integer, List<Member>> next = voters();
        next.replaceAll(membership::target);
        if (!next.equals(targets)) {
            targets = next;
            replicas.setTargets(next);
        }
    }

    private void write(ClusterSize size) {
        try {
            size.write(device);
        } catch (IOException e) {
            world.note("the number of nodes cannot be written: %s", e);
        }
    }

    private void become(NodeIdentity identity) {
        try {
            if (membership.identity().clusterId() == null) {
                membership.size().write(device);
            }
            identity.write(device);
            membership.onIdentity(identity);
        } catch (IOException e) {
            world.note("the identity cannot be written: %s", e);
        }
    }

    private boolean hasBegun() {
        return IntStream.range(0, world.partitioning().partitionCount())
                .allMatch(id -> table.viewOf(id).isBegunBy(self()));
    }

    private Map<Integer, List<Member>> voters() {
        Map<Integer, List<Member>> voters = new HashMap<>();
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            voters.put(id, table.viewOf(id).voters());
        }
        return voters;
    }
}
