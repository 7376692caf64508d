package io.sierra.cluster.membership;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Hello.Layout;
import io.sierra.cluster.membership.internal.ClusterIdentity;
import io.sierra.cluster.membership.internal.LostDisks;
import io.sierra.cluster.membership.internal.Topology;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.Features;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
 * <p>A cluster is founded once; see {@link #step}. Afterwards a node with an empty disk joins the
 * cluster, and a node with another cluster's data is ignored.
 */
public final class Membership {
    /** A node lists this name among its known features if it adopts its cluster's restore marks. */
    @Internal public static final String ADOPTS_RESTORE_MARKS = "restore-marks";

    private final int nodeIndex;
    private final Layout layout;
    private final boolean isEmpty;
    private Identity identity;
    private ClusterSize size;
    private Resize resize;
    private Wanted wanted;
    private Topology topology = Topology.NONE;
    private LostDisks lostDisks = LostDisks.NONE;
    private boolean isDrill;

    /** The {@link Features} to announce; an empty node outside any cluster has none enabled. */
    private Hello.Knowledge knowledge = new Hello.Knowledge(Features.KNOWN, Set.of());

    /** Replica placement for {@link #size}; null while the size is unknown. */
    private @Nullable Placement placement;

    /** Other nodes by index, including nodes that are down. */
    private final Map<Integer, Peer> peers = new TreeMap<>();

    private static final class Peer {
        final long incarnation;
        final Hello hello;
        boolean isUp = true;

        /** Cached, because the target of every partition depends on it. */
        boolean isCompatible;

        Peer(long incarnation, Hello hello) {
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
            Identity identity,
            Layout layout,
            ClusterSize size,
            Resize resize,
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

    private @Nullable Placement placementOf(ClusterSize counts) {
        return counts.nodeCount() == 0
                ? null
                : Placement.of(
                        layout.partitionCount(), counts.nodeCount(), counts.replicationFactor());
    }

    public Identity identity() {
        return identity;
    }

    /** Sets this node's identity, which the caller has already persisted. */
    public void onIdentity(Identity changed) {
        identity = changed;
    }

    public LostDisks lostDisks() {
        return lostDisks;
    }

    /** Adds disks whose nodes are no longer members. */
    public void onLostDisks(LostDisks added) {
        lostDisks = lostDisks.with(added);
    }

    /** Returns the agreed node count and replication factor. */
    public ClusterSize size() {
        return size;
    }

    /** Returns the replica placement; null until the nodes have agreed on a size. */
    public @Nullable Placement placement() {
        return placement;
    }

    /** Sets the cluster size and recomputes the placement. */
    public void onSize(ClusterSize changed) {
        size = changed;
        if (!topology.exists()) {
            placement = placementOf(changed);
        }
    }

    /** Returns the agreed zones and removals. Not public API. */
    public Topology topology() {
        return topology;
    }

    /** Sets the topology, which from now on determines the size and placement. Not public API. */
    public void onTopology(Topology changed) {
        topology = changed;
        updateCompatibility();
        placement = Placement.of(layout.partitionCount(), changed);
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
        ClusterSize latest = size;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            ClusterSize reported = peer.getValue().hello.size();
            if (isMember(peer.getKey()) && reported.compareTo(latest) > 0) {
                latest = reported;
            }
        }
        Wanted common = wantedBy(0);
        if (common == null || (latest.isAgreed() && latest.matches(common))) {
            return latest;
        }
        for (int node = 1; node < common.nodeCount(); node++) {
            if (!common.equals(wantedBy(node))) {
                return latest;
            }
        }
        return new ClusterSize(latest.number() + 1, common.nodeCount(), common.replicationFactor());
    }

    /** Returns this node's target node count and replication factor. */
    public Wanted wanted() {
        return wanted;
    }

    /** Returns the last resize request that this node has adopted. */
    public Resize resize() {
        return resize;
    }

    /** Adopts a resize request and the target counts that follow from it. */
    public void onResize(Resize changed, Wanted wantedNow) {
        resize = changed;
        wanted = wantedNow;
    }

    /** Returns the newest resize request that any member has reported. */
    public Resize latestResize() {
        // A removal also counts as a resize request.
        Resize latest =
                topology.resizeNumber() > resize.number()
                        ? new Resize(
                                topology.resizeNumber(), topology.steps().getLast().zones().size())
                        : resize;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            Resize reported = peer.getValue().hello.resize();
            if (isMember(peer.getKey()) && reported.compareTo(latest) > 0) {
                latest = reported;
            }
        }
        return latest;
    }

    /** Sets the store's features; the {@code proposed} subset does not exclude any node yet. */
    public void onFeatures(Set<String> changed, Set<String> proposed) {
        knowledge = new Hello.Knowledge(Features.KNOWN, Set.copyOf(changed), Set.copyOf(proposed));
        updateCompatibility();
    }

    /**
     * Sets whether the cluster is a restore drill, which gives data only to nodes that adopt its
     * mark.
     */
    @Internal
    public void setDrill(boolean isRunning) {
        isDrill = isRunning;
        updateCompatibility();
    }

    /** Returns the features that this node announces. */
    public Hello.Knowledge knowledge() {
        return knowledge;
    }

    /**
     * Returns the features that an empty store needs in order to join a cluster: the features that
     * the members report or, for the founder, the default features that all nodes support.
     */
    public Set<String> featuresIn(UUID cluster) {
        Set<String> ofMembers = new HashSet<>();
        Set<String> ofNewStores = new HashSet<>(Features.OF_NEW_STORES);
        boolean hasMembers = false;
        for (Peer peer : peers.values()) {
            if (peer.isCompatible && cluster.equals(peer.hello.clusterId())) {
                ofMembers.addAll(peer.hello.knowledge().agreed());
                hasMembers = true;
            } else if (peer.isCompatible && peer.isUp) {
                ofNewStores.retainAll(peer.hello.knowledge().known());
            }
        }
        Set<String> needed = hasMembers ? ofMembers : ofNewStores;
        needed.add(Features.REPLICAS);
        return needed;
    }

    /** Returns the protocol range that this node announces. */
    public Protocol protocol() {
        // An older release would move the replicas back to where the cluster size alone puts them.
        return topology.exists()
                ? new Protocol(Protocol.OWN.newest(), Topology.FIRST_PROTOCOL)
                : Protocol.ownWith(knowledge.agreed());
    }

    /** Returns the newest protocol version that all live members support, the limit for sending. */
    public int commonProtocol() {
        int common = Protocol.OWN.newest();
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            if (peer.getValue().isUp && isMember(peer.getKey())) {
                common = Math.min(common, peer.getValue().hello.protocol().newest());
            }
        }
        return common;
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
    public @Nullable String onHello(int node, long incarnation, Hello hello) {
        Peer peer = new Peer(incarnation, hello);
        peer.isCompatible = isCompatible(hello);
        peers.put(node, peer);
        return refusalOf(node);
    }

    /** Returns why a node is incompatible with this node; null if no reason is known. */
    public @Nullable String refusalOf(int node) {
        Hello hello = helloOf(node);
        if (hello == null) {
            return null;
        }
        String unknownFeatures = unknownFeatures(hello);
        if (unknownFeatures != null) {
            return unknownFeatures;
        }
        if (escapesDrill(hello)) {
            return "this cluster is a restore drill, and version %s would write its copy to cold storage: upgrade that node"
                    .formatted(hello.version());
        }
        Protocol protocol = protocol();
        if (!hello.protocol().fits(protocol)) {
            return ("no common cluster protocol: the other node runs version %s with %s, but this"
                            + " node supports %s. Upgrade the older node to an intermediate release"
                            + " first")
                    .formatted(hello.version(), hello.protocol(), protocol);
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
            return Fence.FOREIGN_DATA
                    + "was declared lost by a recovery: move the data away, and restart that node"
                    + " with an empty data directory";
        }
        if (cluster != null && other == null && !hello.isEmpty()) {
            return Fence.FOREIGN_DATA
                    + "belongs to no cluster: move the data away, and restart that node with an"
                    + " empty data directory";
        }
        return cluster().isForeign(hello)
                ? Fence.FOREIGN_DATA
                        + "belongs to cluster %s, but this node belongs to cluster %s. %s"
                                .formatted(other, cluster, Fence.CHOOSE_CLUSTER)
                : null;
    }

    /** Marks a node as down, unless it has already reconnected with another incarnation. */
    public void onGone(int node, long incarnation) {
        Peer peer = peers.get(node);
        if (peer != null && peer.incarnation == incarnation) {
            peer.isUp = false;
        }
    }

    /** Returns true if a node belongs to this cluster, so that its messages are accepted. */
    public boolean isMember(int node) {
        Peer peer = peers.get(node);
        return peer != null && peer.isCompatible && cluster().accepts(node, peer.hello);
    }

    /** Returns the rule that identifies the members. Not public API. */
    public ClusterIdentity cluster() {
        return new ClusterIdentity(identity.clusterId(), lostDisks);
    }

    private void updateCompatibility() {
        peers.values().forEach(peer -> peer.isCompatible = isCompatible(peer.hello));
    }

    private boolean isCompatible(Hello hello) {
        return isUnderstood(hello) && hello.layout().equals(layout) && !escapesDrill(hello);
    }

    /** A node with data is accepted, because a downgraded member keeps its mark. */
    private boolean escapesDrill(Hello hello) {
        return isDrill
                && hello.isEmpty()
                && !hello.knowledge().known().contains(ADOPTS_RESTORE_MARKS);
    }

    private boolean isUnderstood(Hello hello) {
        return unknownFeatures(hello) == null && hello.protocol().fits(protocol());
    }

    /** Returns an error if either node lacks a feature that the other's store uses; else null. */
    private @Nullable String unknownFeatures(Hello hello) {
        Set<String> unsupportedHere = new TreeSet<>(hello.knowledge().agreed());
        unsupportedHere.removeAll(Features.KNOWN);
        if (!unsupportedHere.isEmpty()) {
            return "its store uses features that this version does not support (%s): upgrade this node"
                    .formatted(String.join(", ", unsupportedHere));
        }
        Set<String> unsupportedByPeer = new TreeSet<>(knowledge.agreed());
        unsupportedByPeer.removeAll(hello.knowledge().known());
        return unsupportedByPeer.isEmpty()
                ? null
                : "version %s does not support features that this node's store uses (%s): upgrade that node"
                        .formatted(hello.version(), String.join(", ", unsupportedByPeer));
    }

    /** Returns the indexes of all other nodes that have ever sent a handshake. */
    public Set<Integer> known() {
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
    public Map<Integer, Long> fullNodes(Hello.Room own) {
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
    public @Nullable Hello helloOf(int node) {
        Peer peer = peers.get(node);
        return peer == null ? null : peer.hello;
    }

    /** Returns the id of an existing cluster that this empty node should join, or null. */
    public @Nullable UUID clusterToJoin() {
        return clusterToJoin(_ -> true);
    }

    /** Like {@link #clusterToJoin()}, but considers only the nodes that match. */
    @Internal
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
    public @Nullable Layout layoutToTake() {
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
    public Step step() {
        if (identity.clusterId() != null) {
            return Step.NONE;
        }
        if (!isEmpty) {
            return Step.BEGIN_WITH_DATA;
        }
        return nodeIndex == 0 && missing().isEmpty() ? Step.BEGIN_EMPTY : Step.NONE;
    }

    /** Returns the nodes that block founding: down, or with data. Empty once the cluster exists. */
    public List<Integer> missing() {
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
                && peer.hello.clusterId() == null
                && peer.isCompatible
                && peer.hello.wanted().equals(wanted);
    }

    /**
     * Returns the target voters of each partition, the preferred leader first. A list is empty if
     * the targets are unknown or cannot all vote.
     *
     * <p>Nothing moves until this node has bootstrapped all partitions; otherwise a restart would
     * bootstrap a partition again after it had moved away.
     *
     * @param voters current voters, by partition id
     */
    public Map<Integer, List<Member>> targets(Map<Integer, List<Member>> voters) {
        Map<Integer, List<Member>> targets = new HashMap<>();
        for (int id = 0; id < layout.partitionCount(); id++) {
            targets.put(id, target(id, voters.getOrDefault(id, List.of())));
        }
        return targets;
    }

    /** Like {@link #targets}, for one partition. */
    @Internal
    public List<Member> target(int partitionId, List<Member> voters) {
        Placement current = identity.isFounding() ? null : placement;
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
        add(absent, target, nodes.size());
        return target.size() == nodes.size() ? target : List.of();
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
        Hello hello = helloOf(node);
        return hello != null && hello.room().isScarce();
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

    /**
     * @deprecated Use {@link #onFeatures(Set, Set)}, with no proposed features.
     */
    @Deprecated
    public void onFeatures(Set<String> changed) {
        onFeatures(changed, Set.of());
    }

    /**
     * @deprecated Use {@code FeatureAgreement.refusalOf}, which also considers nodes that are down.
     */
    @Deprecated
    public Failure.@Nullable InvalidArgument refusalOfErasures() {
        return refusalOfFeature(Features.ERASURES, "events cannot be erased");
    }

    /**
     * @deprecated Use {@code FeatureAgreement.refusalOf}, which also considers nodes that are down.
     */
    @Deprecated
    public Failure.@Nullable InvalidArgument refusalOfLongIds() {
        return refusalOfFeature(
                Features.LONG_IDS,
                "stream id must be at most %d bytes in length"
                        .formatted(StreamId.MAX_SHORT_LENGTH_BYTES));
    }

    private Failure.@Nullable InvalidArgument refusalOfFeature(String feature, String limit) {
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            Hello hello = peer.getValue().hello;
            if (peer.getValue().isUp
                    && isMember(peer.getKey())
                    && !hello.knowledge().known().contains(feature)) {
                return new Failure.InvalidArgument(
                        "%s until node %d, which has version %s, is upgraded"
                                .formatted(limit, peer.getKey(), hello.version()));
            }
        }
        return null;
    }
}
