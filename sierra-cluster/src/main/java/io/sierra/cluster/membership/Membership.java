package io.sierra.cluster.membership;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake.Layout;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.meta.FormatFeatures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the members of the cluster from their handshakes, and computes the target voters of each
 * partition. Not thread-safe.
 *
 * <p>A cluster is founded once; see {@link #nextBootstrapStep}. Afterwards a node with an empty
 * disk joins the cluster, and a node with another cluster's data is ignored.
 */
public final class Membership {

    private final int nodeIndex;
    private final Layout layout;
    private final boolean isEmpty;
    private NodeIdentity identity;
    private ClusterSize size;
    private ResizeRequest resize;
    private Wanted wanted;
    private Topology topology = Topology.NONE;
    private LostDisks lostDisks = LostDisks.NONE;
    private boolean isRestored;

    /**
     * The {@link FormatFeatures} to announce; an empty node outside any cluster has none enabled.
     */
    private Handshake.Knowledge knowledge = new Handshake.Knowledge(FormatFeatures.KNOWN, Set.of());

    /** Replica placement for {@link #size}; null while the size is unknown. */
    private @Nullable ReplicaPlacement placement;

    /** Other nodes by index, including nodes that are down. */
    private final Map<Integer, Peer> peers = new TreeMap<>();

    private static final class Peer {
        final long incarnation;
        final Handshake hello;
        boolean isUp = true;

        /** Cached, because the target of every partition depends on it. */
        boolean isCompatible;

        Peer(long incarnation, Handshake hello) {
            this.incarnation = incarnation;
            this.hello = hello;
        }
    }

    /** What this node must do next to found the cluster. */
    public enum Step {
        /** Nothing: the cluster already exists, or other nodes must act first. */
        NONE,
        /** Found the cluster with this node's existing data. */
        BEGIN_WITH_DATA,
        /** Found an empty cluster: all nodes are up and empty, and this is node 0. */
        BEGIN_EMPTY
    }

    /**
     * Creates the membership state at startup.
     *
     * @param size the last agreed cluster size
     * @param resize the last known resize request
     * @param wanted the target counts, from that request or else from the settings
     * @param isEmpty whether this node's store is empty
     */
    public Membership(
            NodeIdentity identity,
            Layout layout,
            ClusterSize size,
            ResizeRequest resize,
            Wanted wanted,
            boolean isEmpty) {
        this.identity = identity;
        this.nodeIndex = identity.nodeIndex();
        this.layout = layout;
        this.isEmpty = isEmpty;
        this.size = size;
        this.resize = resize;
        this.wanted = wanted;
        this.placement = placementOf(size);
    }

    private @Nullable ReplicaPlacement placementOf(ClusterSize counts) {
        return counts.nodeCount() == 0
                ? null
                : ReplicaPlacement.of(
                        layout.partitionCount(), counts.nodeCount(), counts.replicationFactor());
    }

    public NodeIdentity identity() {
        return identity;
    }

    /** Sets this node's identity, which the caller has already persisted. */
    public void setIdentity(NodeIdentity changed) {
        identity = changed;
    }

    /** A restored cluster adds replicas as soon as a majority of its nodes are up (rule M9). */
    public void setRestored(boolean restored) {
        isRestored = restored;
    }

    public LostDisks lostDisks() {
        return lostDisks;
    }

    /** Adds disks whose nodes are no longer members. */
    public void addLostDisks(LostDisks added) {
        lostDisks = lostDisks.union(added);
    }

    /** Returns the agreed node count and replication factor. */
    public ClusterSize size() {
        return size;
    }

    /** Returns the replica placement; null until the nodes have agreed on a size. */
    public @Nullable ReplicaPlacement placement() {
        return placement;
    }

    public void setClusterSize(ClusterSize changed) {
        size = changed;
        if (!topology.exists()) {
            placement = placementOf(changed);
        }
    }

    /** Returns the agreed zones, cells and removals. */
    public Topology topology() {
        return topology;
    }

    /** Sets the topology, which from now on determines the size and placement. */
    public void setTopology(Topology changed) {
        topology = changed;
        updateCompatibility();
        placement = ReplicaPlacement.of(layout.partitionCount(), changed);
    }

    /**
     * Returns the size that this node should adopt: the newest that any member uses, or a new size
     * that all nodes now want. Nodes beyond node 0's count are leaving and have no say.
     */
    public ClusterSize latestSize() {
        if (identity.clusterId() == null) {
            return size;
        }
        if (topology.exists()) {
            Topology.Step step = topology.steps().getLast();
            return new ClusterSize(
                    topology.number(), step.zones().size(), step.replicationFactor());
        }
        ClusterSize latest = reportedSize();
        Wanted common = wantedBy(0);
        if (common == null || (latest.isAgreed() && latest.matches(common))) {
            return latest;
        }
        int count = common.nodeCount();
        int needed = isRestored && !latest.isAgreed() ? majorityOf(count) : count;
        return IntStream.range(0, count).filter(node -> common.equals(wantedBy(node))).count()
                        < needed
                ? latest
                : new ClusterSize(latest.number() + 1, count, common.replicationFactor());
    }

    /** Returns the newest size that this node or any member uses. */
    ClusterSize reportedSize() {
        ClusterSize latest = size;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            ClusterSize reported = peer.getValue().hello.size();
            if (isMember(peer.getKey()) && reported.compareTo(latest) > 0) {
                latest = reported;
            }
        }
        return latest;
    }

    private static int majorityOf(int count) {
        return count / 2 + 1;
    }

    /** Returns this node's target node count and replication factor. */
    public Wanted targetSize() {
        return wanted;
    }

    /** Returns the last resize request that this node has adopted. */
    public ResizeRequest resizeRequest() {
        return resize;
    }

    /** Adopts a resize request and the target counts that follow from it. */
    public void setResizeRequest(ResizeRequest changed, Wanted wantedNow) {
        resize = changed;
        wanted = wantedNow;
    }

    /** Returns the newest resize request that any member has reported. */
    public ResizeRequest latestResizeRequest() {
        // A removal also counts as a resize request.
        ResizeRequest latest =
                topology.resizeNumber() > resize.number()
                        ? new ResizeRequest(
                                topology.resizeNumber(), topology.steps().getLast().zones().size())
                        : resize;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            ResizeRequest reported = peer.getValue().hello.resize();
            if (isMember(peer.getKey()) && reported.compareTo(latest) > 0) {
                latest = reported;
            }
        }
        return latest;
    }

    public void setEnabledFeatures(Set<String> changed) {
        knowledge = new Handshake.Knowledge(FormatFeatures.KNOWN, Set.copyOf(changed));
        updateCompatibility();
    }

    public Handshake.Knowledge announcedFeatures() {
        return knowledge;
    }

    /**
     * Returns the features that an empty store needs in order to join a cluster: the features that
     * the members report or, for the founder, the default features that all nodes support.
     */
    public Set<String> featuresRequiredToJoin(UUID cluster) {
        Set<String> ofMembers = new HashSet<>();
        Set<String> ofNewStores = new HashSet<>(FormatFeatures.OF_NEW_STORES);
        boolean hasMembers = false;
        for (Peer peer : peers.values()) {
            if (peer.isCompatible && cluster.equals(peer.hello.clusterId())) {
                ofMembers.addAll(peer.hello.knowledge().needed());
                hasMembers = true;
            } else if (peer.isCompatible && peer.isUp) {
                ofNewStores.retainAll(peer.hello.knowledge().known());
            }
        }
        Set<String> needed = hasMembers ? ofMembers : ofNewStores;
        needed.add(FormatFeatures.REPLICAS);
        return needed;
    }

    /** Returns a node's target counts; null if the node is not a live member. */
    private @Nullable Wanted wantedBy(int node) {
        if (node == nodeIndex) {
            return wanted;
        }
        Peer peer = peers.get(node);
        return peer != null && peer.isUp && isMember(node) ? peer.hello.wanted() : null;
    }

    /** Records a node's handshake; returns why the node is incompatible, or null. */
    public @Nullable String onHandshake(int node, long incarnation, Handshake hello) {
        Peer peer = new Peer(incarnation, hello);
        peer.isCompatible = isCompatible(hello);
        peers.put(node, peer);
        return rejectionReason(node);
    }

    /** Returns why a node is incompatible with this node; null if no reason is known. */
    public @Nullable String rejectionReason(int node) {
        Handshake hello = handshakeOf(node);
        if (hello == null) {
            return null;
        }
        if (!hello.protocol().fits(ProtocolVersionRange.OWN)) {
            return ProtocolVersionRange.rejectionReason(hello.version(), hello.protocol());
        }
        String unknownFeatures = unknownFeatures(hello);
        if (unknownFeatures != null) {
            return unknownFeatures;
        }
        if (!hello.layout().equals(layout)) {
            return ("storage settings must match on all nodes, but its %s. A node without data"
                            + " adopts the cluster's values if you remove these settings from its"
                            + " configuration")
                    .formatted(hello.layout().differenceFrom(layout));
        }
        UUID cluster = identity.clusterId();
        UUID other = hello.clusterId();
        if (lostDisks.contains(node, hello.incarnation())) {
            return FencingReason.FOREIGN_DATA
                    + "was declared lost by a recovery: move the data away, and restart that node"
                    + " with an empty data directory";
        }
        if (cluster != null && other == null && !hello.isEmpty()) {
            return FencingReason.FOREIGN_DATA
                    + "belongs to no cluster: move the data away, and restart that node with an"
                    + " empty data directory";
        }
        return clusterIdentity().isFromOtherCluster(hello)
                ? FencingReason.FOREIGN_DATA
                        + "belongs to cluster %s, but this node belongs to cluster %s. %s"
                                .formatted(other, cluster, FencingReason.CHOOSE_CLUSTER)
                : null;
    }

    /** Marks a node as down, unless it has already reconnected with another incarnation. */
    public void onNodeDown(int node, long incarnation) {
        Peer peer = peers.get(node);
        if (peer != null && peer.incarnation == incarnation) {
            peer.isUp = false;
        }
    }

    /** Returns true if a node belongs to this cluster, so that its messages are accepted. */
    public boolean isMember(int node) {
        Peer peer = peers.get(node);
        return peer != null && peer.isCompatible && clusterIdentity().canJoin(node, peer.hello);
    }

    /** Returns the rule that identifies the members. */
    public ClusterIdentity clusterIdentity() {
        return new ClusterIdentity(identity.clusterId(), lostDisks);
    }

    private void updateCompatibility() {
        peers.values().forEach(peer -> peer.isCompatible = isCompatible(peer.hello));
    }

    private boolean isCompatible(Handshake hello) {
        return isUnderstood(hello) && hello.layout().equals(layout);
    }

    private boolean isUnderstood(Handshake hello) {
        return unknownFeatures(hello) == null && hello.protocol().fits(ProtocolVersionRange.OWN);
    }

    /** Returns an error if either node lacks a feature that the other's store uses; else null. */
    private @Nullable String unknownFeatures(Handshake hello) {
        Set<String> unsupportedHere = new TreeSet<>(hello.knowledge().needed());
        unsupportedHere.removeAll(FormatFeatures.KNOWN);
        if (!unsupportedHere.isEmpty()) {
            return "its store uses features that this version does not support (%s): upgrade this node"
                    .formatted(String.join(", ", unsupportedHere));
        }
        Set<String> unsupportedByPeer = new TreeSet<>(knowledge.needed());
        unsupportedByPeer.removeAll(hello.knowledge().known());
        return unsupportedByPeer.isEmpty()
                ? null
                : "version %s does not support features that this node's store uses (%s): upgrade that node"
                        .formatted(hello.version(), String.join(", ", unsupportedByPeer));
    }

    /** Returns the indexes of all other nodes that have ever sent a handshake. */
    public Set<Integer> knownNodes() {
        return Collections.unmodifiableSet(peers.keySet());
    }

    /** Returns a node's last known incarnation; 0 if the node was never seen. */
    public long incarnationOf(int node) {
        Peer peer = peers.get(node);
        return peer == null ? 0 : peer.incarnation;
    }

    public boolean isUp(int node) {
        Peer peer = peers.get(node);
        return node == nodeIndex || (peer != null && peer.isUp);
    }

    /** Returns the free bytes of each live node whose disk is full, including this node. */
    public Map<Integer, Long> freeBytesOfFullNodes(Handshake.Room own) {
        Map<Integer, Long> full = new HashMap<>();
        if (own.isFull()) {
            full.put(nodeIndex, own.usableBytes());
        }
        peers.forEach((node, peer) -> {
            if (peer.isUp && isMember(node) && peer.hello.room().isFull()) {
                full.put(node, peer.hello.room().usableBytes());
            }
        });
        return full;
    }

    /** Returns a node's last handshake; null if there is none. */
    public @Nullable Handshake handshakeOf(int node) {
        Peer peer = peers.get(node);
        return peer == null ? null : peer.hello;
    }

    /**
     * Returns the id of an existing cluster that this empty node should join, or null. Considers
     * only the nodes that match.
     */
    public @Nullable UUID clusterToJoin(IntPredicate nodes) {
        if (identity.clusterId() != null || !isEmpty) {
            return null;
        }
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().isCompatible && nodes.test(peer.getKey()))
                .map(peer -> peer.getValue().hello.clusterId())
                .filter(id -> id != null)
                .findFirst()
                .orElse(null);
    }

    /** Returns the cluster's or founder's layout if this empty node must adopt it; else null. */
    public @Nullable Layout layoutToAdopt() {
        if (identity.clusterId() != null || !isEmpty) {
            return null;
        }
        Stream<Peer> members = peers.values().stream().filter(p -> p.hello.clusterId() != null);
        return Stream.concat(members, Stream.ofNullable(peers.get(0)))
                .filter(peer -> peer.isUp && isUnderstood(peer.hello))
                .map(peer -> peer.hello.layout())
                .findFirst()
                .filter(other -> !other.equals(layout))
                .orElse(null);
    }

    /** Returns whether and how this node should found the cluster. */
    public Step nextBootstrapStep() {
        if (identity.clusterId() != null) {
            return Step.NONE;
        }
        if (!isEmpty) {
            return Step.BEGIN_WITH_DATA;
        }
        return nodeIndex == 0 && nodesBlockingBootstrap().isEmpty() ? Step.BEGIN_EMPTY : Step.NONE;
    }

    /**
     * Returns the nodes that block founding: down, or with data or a seed. Empty once the cluster
     * exists.
     */
    public List<Integer> nodesBlockingBootstrap() {
        if (identity.clusterId() != null) {
            return List.of();
        }
        return IntStream.range(0, wanted.nodeCount())
                .filter(node -> node != nodeIndex && !isReadyToFound(node))
                .boxed()
                .toList();
    }

    private boolean isReadyToFound(int node) {
        Peer peer = peers.get(node);
        return peer != null
                && peer.isUp
                && peer.hello.isEmpty()
                && !peer.hello.knowledge().known().contains(Handshake.HAS_SEED)
                && peer.hello.clusterId() == null
                && peer.isCompatible
                && peer.hello.wanted().equals(wanted);
    }

    /**
     * Returns the target voters of a partition, the preferred leader first. The list is empty if
     * the targets are unknown or cannot all vote.
     *
     * <p>Nothing moves until this node has bootstrapped all partitions; otherwise a restart would
     * bootstrap a partition again after it had moved away.
     *
     * @param voters the current voters of the partition
     */
    public List<Member> targetVoters(int partitionId, List<Member> voters) {
        ReplicaPlacement current = identity.isFounding() ? null : placement;
        return current == null ? List.of() : targetOf(current.replicasOf(partitionId), voters);
    }

    /**
     * Returns the target members of a partition. While an assigned node is down or short of disk
     * space and has no replica yet, a current voter keeps its place.
     */
    private List<Member> targetOf(List<Integer> nodes, List<Member> voters) {
        List<Member> eligible = new ArrayList<>();
        List<Member> lowOnSpace = new ArrayList<>();
        List<Member> absent = new ArrayList<>();
        for (int node : nodes) {
            Member member = memberOf(node, voters);
            if (member != null) {
                boolean isVoter = voters.contains(member);
                List<Member> group =
                        !isVoter && !isUp(node)
                                ? absent
                                : !isVoter && isLowOnSpace(node) ? lowOnSpace : eligible;
                group.add(member);
            }
        }
        List<Member> target = new ArrayList<>();
        List<Member> current = voters.stream().filter(this::isCurrentIncarnation).toList();
        add(
                topology.exists() ? nextMove(eligible, current, nodes.size()) : eligible,
                target,
                nodes.size());
        add(current, target, nodes.size());
        add(lowOnSpace, target, nodes.size()); // better a nearly full disk than a missing replica
        int majority = majorityOf(nodes.size());
        boolean needsStandIns = isRestored && voters.size() < majority;
        if (needsStandIns) {
            add(liveMembers(), target, majority); // appends wait for them (rule M9)
        }
        add(absent, target, nodes.size());
        return target.size() >= (needsStandIns ? majority : nodes.size()) ? target : List.of();
    }

    private List<Member> liveMembers() {
        return peers.keySet().stream()
                .filter(node -> isUp(node) && isMember(node))
                .map(node -> Objects.requireNonNull(memberOf(node, List.of())))
                .toList();
    }

    /**
     * Returns the members after the next move. Replicas move one at a time, and the voters that
     * stay meanwhile are from the least represented zones, so that no zone gains a majority.
     */
    private List<Member> nextMove(List<Member> eligible, List<Member> voters, int copies) {
        int additions = voters.size() > copies ? 0 : Math.max(1, copies - voters.size());
        List<Member> next = new ArrayList<>(eligible);
        eligible.stream()
                .filter(member -> !voters.contains(member))
                .skip(additions)
                .forEach(next::remove);
        List<Member> leaving = new ArrayList<>(voters);
        leaving.removeAll(next);
        while (next.size() < copies && !leaving.isEmpty()) {
            List<String> zones =
                    next.stream().map(member -> topology.zoneOf(member.node())).toList();
            leaving.sort(
                    Comparator.comparingInt((Member voter) ->
                                    Collections.frequency(zones, topology.zoneOf(voter.node())))
                            .thenComparing(voter -> !isUp(voter.node()))
                            .thenComparingInt(Member::node));
            next.add(leaving.removeFirst());
        }
        return next;
    }

    private static void add(List<Member> members, List<Member> target, int most) {
        for (Member member : members) {
            boolean isNew = target.stream().noneMatch(other -> other.node() == member.node());
            if (isNew && target.size() < most) {
                target.add(member);
            }
        }
    }

    /** Returns true if the voter's node still has the same incarnation. */
    private boolean isCurrentIncarnation(Member voter) {
        return voter.equals(memberOf(voter.node(), List.of(voter)));
    }

    private boolean isLowOnSpace(int node) {
        Handshake hello = handshakeOf(node);
        return hello != null && hello.room().isLow();
    }

    /**
     * Returns the member that represents a node. Only a running process replaces a voter, because
     * this node may have missed a newer disk of a node that is down (rule M5).
     */
    private @Nullable Member memberOf(int node, List<Member> voters) {
        if (node == nodeIndex) {
            return new Member(node, identity.incarnation());
        }
        Peer peer = peers.get(node);
        Member lastSeen =
                peer != null && isMember(node) ? new Member(node, peer.hello.incarnation()) : null;
        if (lastSeen != null && isUp(node)) {
            return lastSeen;
        }
        // A recovered partition would lose its quorum again by adding a lost disk.
        return voters.stream()
                .filter(voter -> voter.node() == node)
                .filter(voter -> !lostDisks.members().contains(voter))
                .findFirst()
                .orElse(lastSeen);
    }
}
