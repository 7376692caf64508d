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
                        feature -> membership.setEnabledFeatures(Set.of(feature)));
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
                membership.targetSize(),
                membership.size(),
                membership.resizeRequest(),
                /* startedAtMillis= */ 0,
                new Handshake.Room(0, 0, replicas.isAnyBucketReadOnly()),
                "address",
                "client address",
                "TLS address",
                "version",
                ProtocolVersionRange.OWN,
                membership.announcedFeatures());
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
        return topology.encodeHandshake(hello(), NodeHealthReport.NONE);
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
        topology.apply(new TopologyPlanner(membership, topology).planCellMigration());
    }

    void resize(int nodeCount) throws IOException {
        ResizeRequest resize =
                new ResizeRequest(membership.latestResizeRequest().number() + 1, nodeCount);
        resize.write(device);
        apply(resize);
    }

    private void apply(ResizeRequest resize) {
        if (!resize.equals(ResizeRequest.NONE)) {
            membership.setResizeRequest(
                    resize, new Wanted(resize.nodeCount(), wanted.replicationFactor()));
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
            hello = topology.decodeHandshake(node, handshake);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        String rejection = membership.onHandshake(node, incarnation, hello);
        if (rejection != null) {
            throw new AssertionError("node %d cannot take part: %s".formatted(node, rejection));
        }
    }

    void onGone(int node, long incarnation) {
        membership.onNodeDown(node, incarnation);
        if (!membership.isUp(node)) {
            replicas.onNodeDown(node);
        }
    }

    /** Founds or joins the cluster when possible, and updates the target voters. */
    void look() {
        UUID joined = membership.clusterToJoin(_ -> true);
        if (joined != null) {
            become(membership.identity().withCluster(joined, /* founding= */ false));
        }
        switch (membership.nextBootstrapStep()) {
            case NONE -> {}
            case BEGIN_WITH_DATA, BEGIN_EMPTY -> {
                UUID cluster = new UUID(world.random().nextLong(), world.random().nextLong());
                become(membership.identity().withCluster(cluster, /* founding= */ true));
                replicas.bootstrap(serveFrom());
            }
        }
        apply(membership.latestResizeRequest());
        var _ = topology.adoptLatestTopology();
        ClusterSize size = membership.latestSize();
        if (!size.equals(membership.size())) {
            write(size);
            membership.setClusterSize(size);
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
        Map<Integer, Long> full = membership.freeBytesOfFullNodes(hello().room());
        if (!full.equals(fullNodes)) {
            fullNodes = full;
            replicas.setDiskFullNodes(full);
        }
        Map<Integer, List<Member>> next = voters();
        next.replaceAll(membership::targetVoters);
        if (!next.equals(targets)) {
            targets = next;
            replicas.setTargetVoters(next);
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
            membership.setIdentity(identity);
        } catch (IOException e) {
            world.note("the identity cannot be written: %s", e);
        }
    }

    private boolean hasBegun() {
        return IntStream.range(0, world.partitioning().partitionCount())
                .allMatch(id -> table.replicaStateOf(id).isBootstrappedBy(self()));
    }

    private Map<Integer, List<Member>> voters() {
        Map<Integer, List<Member>> voters = new HashMap<>();
        for (int id = 0; id < world.partitioning().partitionCount(); id++) {
            voters.put(id, table.replicaStateOf(id).voters());
        }
        return voters;
    }
}
