package io.sierra.cluster.membership;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Hello.Layout;
import io.sierra.cluster.partition.Member;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.Features;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Nodes that belong to the cluster, by their hellos, and the voters that each partition should
 * have. Not for use by several threads.
 *
 * <p>A cluster begins once, see {@link #step}. After that a node that comes with an empty disk
 * joins it, and one that has the data of another cluster is left alone.
 */
public final class Membership {
    private final int nodeIndex;
    private final Layout layout;
    private final boolean isEmpty;
    private Identity identity;
    private ClusterSize size;
    private Resize resize;
    private Wanted wanted;

    /** See {@link Features}; none as long as this node is empty and belongs to no cluster. */
    private Hello.Knowledge knowledge = new Hello.Knowledge(Features.KNOWN, Set.of());

    /** Placement by {@link #size}; null if that is not known. */
    private @Nullable Placement placement;

    /** Other nodes by index, including those that have gone. */
    private final Map<Integer, Peer> peers = new TreeMap<>();

    /** Last hello of another node. */
    private static final class Peer {
        final long incarnation;
        final Hello hello;
        boolean isUp = true;

        Peer(long incarnation, Hello hello) {
            this.incarnation = incarnation;
            this.hello = hello;
        }
    }

    /** Next step of this node. */
    public enum Step {
        /** Nothing: the cluster has begun, or other nodes have to come first. */
        NONE,
        /** This node has data, and begins the cluster with it. */
        BEGIN_WITH_DATA,
        /** All nodes are up and empty, and this is the first of them: it begins the cluster. */
        BEGIN_EMPTY
    }

    /**
     * Creates the membership of a node that has started.
     *
     * @param size that the nodes have agreed on last
     * @param resize the last one that it has heard of
     * @param wanted counts by that resize, or those that it was started with
     * @param isEmpty whether its disk holds nothing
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

    /** Sets the identity of this node, which is on disk already. */
    public void onIdentity(Identity changed) {
        identity = changed;
    }

    /** Counts that the nodes have agreed on. */
    public ClusterSize size() {
        return size;
    }

    /** Nodes that should have each partition; null as long as the nodes have not agreed. */
    public @Nullable Placement placement() {
        return placement;
    }

    /** Sets the counts that this node goes by. */
    public void onSize(ClusterSize changed) {
        size = changed;
        placement = placementOf(changed);
    }

    /**
     * Counts that this node should go by: the latest that a member of the cluster goes by, or those
     * that all nodes want by now. Nodes that node 0 does not count are about to leave.
     */
    public ClusterSize latestSize() {
        if (identity.clusterId() == null) {
            return size;
        }
        ClusterSize latest = size;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            ClusterSize told = peer.getValue().hello.size();
            if (isMember(peer.getKey()) && told.compareTo(latest) > 0) {
                latest = told;
            }
        }
        Wanted common = wantedBy(0);
        if (common == null || (latest.isAgreed() && latest.is(common))) {
            return latest;
        }
        for (int node = 1; node < common.nodeCount(); node++) {
            if (!common.equals(wantedBy(node))) {
                return latest;
            }
        }
        return new ClusterSize(latest.number() + 1, common.nodeCount(), common.replicationFactor());
    }

    /** Desired numbers of nodes and copies. */
    public Wanted wanted() {
        return wanted;
    }

    /** Last resize that this node goes by. */
    public Resize resize() {
        return resize;
    }

    /** Sets the resize that this node goes by, and the counts that it wants. */
    public void onResize(Resize changed, Wanted wantedNow) {
        resize = changed;
        wanted = wantedNow;
    }

    /** Latest resize that a member of the cluster has heard of. */
    public Resize latestResize() {
        Resize latest = resize;
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            Resize told = peer.getValue().hello.resize();
            if (isMember(peer.getKey()) && told.compareTo(latest) > 0) {
                latest = told;
            }
        }
        return latest;
    }

    /**
     * Sets the features of this node's store.
     *
     * @param proposed those of them that shut no node out yet
     */
    public void onFeatures(Set<String> changed, Set<String> proposed) {
        knowledge = new Hello.Knowledge(Features.KNOWN, Set.copyOf(changed), Set.copyOf(proposed));
    }

    /** Features that this node tells others of. */
    public Hello.Knowledge knowledge() {
        return knowledge;
    }

    /**
     * Features that an empty store has to have in a cluster: those that its members tell of. If
     * this node begins it, those of new stores that all nodes know.
     */
    public Set<String> featuresIn(UUID cluster) {
        Set<String> ofMembers = new HashSet<>();
        Set<String> ofNewStores = new HashSet<>(Features.OF_NEW_STORES);
        boolean hasMembers = false;
        for (Peer peer : peers.values()) {
            if (fits(peer.hello) && cluster.equals(peer.hello.clusterId())) {
                ofMembers.addAll(peer.hello.knowledge().agreed());
                hasMembers = true;
            } else if (fits(peer.hello) && peer.isUp) {
                ofNewStores.retainAll(peer.hello.knowledge().known());
            }
        }
        Set<String> needed = hasMembers ? ofMembers : ofNewStores;
        needed.add(Features.REPLICAS);
        return needed;
    }

    /** Protocol that this node tells others of. */
    public Protocol protocol() {
        return Protocol.ownWith(knowledge.agreed());
    }

    /** Newest protocol that all nodes know which are up. Nothing newer may be sent. */
    public int commonProtocol() {
        int common = Protocol.OWN.newest();
        for (Map.Entry<Integer, Peer> peer : peers.entrySet()) {
            if (peer.getValue().isUp && isMember(peer.getKey())) {
                common = Math.min(common, peer.getValue().hello.protocol().newest());
            }
        }
        return common;
    }

    /** Counts that a node wants; null if it does not take part now. */
    private @Nullable Wanted wantedBy(int node) {
        if (node == nodeIndex) {
            return wanted;
        }
        Peer peer = peers.get(node);
        return peer != null && peer.isUp && isMember(node) ? peer.hello.wanted() : null;
    }

    /**
     * Takes the hello of a node.
     *
     * @return reason why it cannot take part, null if it can
     */
    public @Nullable String onHello(int node, long incarnation, Hello hello) {
        peers.put(node, new Peer(incarnation, hello));
        return refusalOf(node);
    }

    /** Reason why a node cannot take part; null if it can, as far as is known. */
    public @Nullable String refusalOf(int node) {
        Hello hello = helloOf(node);
        if (hello == null) {
            return null;
        }
        String unknownFeatures = unknownFeatures(hello);
        if (unknownFeatures != null) {
            return unknownFeatures;
        }
        Protocol protocol = protocol();
        if (!hello.protocol().fits(protocol)) {
            return "version %s uses %s, but this node uses %s: upgrade to an intermediate version first"
                    .formatted(hello.version(), hello.protocol(), protocol);
        }
        if (!hello.layout().equals(layout)) {
            return "its %s: remove the setting from an empty node to adopt the value of the cluster"
                    .formatted(hello.layout().differenceFrom(layout));
        }
        UUID cluster = identity.clusterId();
        UUID other = hello.clusterId();
        return cluster != null && other != null && !cluster.equals(other)
                ? "its data belongs to cluster %s, but this node belongs to cluster %s"
                        .formatted(other, cluster)
                : null;
    }

    /** Handles a node that seems to have gone. */
    public void onGone(int node, long incarnation) {
        Peer peer = peers.get(node);
        if (peer != null && peer.incarnation == incarnation) {
            peer.isUp = false;
        }
    }

    /** Whether a node is in the same cluster, so that its messages count. */
    public boolean isMember(int node) {
        Peer peer = peers.get(node);
        return peer != null
                && fits(peer.hello)
                && identity.clusterId() != null
                && identity.clusterId().equals(peer.hello.clusterId());
    }

    /** Whether its node could be in the same cluster. */
    private boolean fits(Hello hello) {
        return isUnderstood(hello) && hello.layout().equals(layout);
    }

    private boolean isUnderstood(Hello hello) {
        return unknownFeatures(hello) == null && hello.protocol().fits(protocol());
    }

    /** Reason why its node or this one cannot work with the other's store; null if both can. */
    private @Nullable String unknownFeatures(Hello hello) {
        Set<String> here = new TreeSet<>(hello.knowledge().agreed());
        here.removeAll(Features.KNOWN);
        if (!here.isEmpty()) {
            return "its store uses features that this version does not support (%s): upgrade this node"
                    .formatted(String.join(", ", here));
        }
        Set<String> there = new TreeSet<>(knowledge.agreed());
        there.removeAll(hello.knowledge().known());
        return there.isEmpty()
                ? null
                : "version %s does not support features that this node's store uses (%s): upgrade that node"
                        .formatted(hello.version(), String.join(", ", there));
    }

    /** Indexes of the other nodes that were ever heard. */
    public Set<Integer> known() {
        return Collections.unmodifiableSet(peers.keySet());
    }

    /** Incarnation of a node's last known process; 0 if there was none. */
    public long incarnationOf(int node) {
        Peer peer = peers.get(node);
        return peer == null ? 0 : peer.incarnation;
    }

    public boolean isUp(int node) {
        Peer peer = peers.get(node);
        return node == nodeIndex || (peer != null && peer.isUp);
    }

    /**
     * Nodes of the cluster that are up and take no appends for lack of room, with the bytes that
     * are left on their disks.
     *
     * @param own room of this one
     */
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

    /** Last hello of a node; null if there was none. */
    public @Nullable Hello helloOf(int node) {
        Peer peer = peers.get(node);
        return peer == null ? null : peer.hello;
    }

    /** The cluster that this node should join, because others are in it; null if there is none. */
    public @Nullable UUID clusterToJoin() {
        if (identity.clusterId() != null || !isEmpty) {
            return null;
        }
        return peers.values().stream()
                .filter(peer -> fits(peer.hello))
                .map(peer -> peer.hello.clusterId())
                .filter(id -> id != null)
                .findFirst()
                .orElse(null);
    }

    /**
     * The layout with which this node could take part, if it has another one and no data: that of
     * the cluster, or of the node that begins it. Null if there is none.
     */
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

    /** Whether this node should begin the cluster. */
    public Step step() {
        if (identity.clusterId() != null) {
            return Step.NONE;
        }
        if (!isEmpty) {
            return Step.BEGIN_WITH_DATA;
        }
        return nodeIndex == 0 && missing().isEmpty() ? Step.BEGIN_EMPTY : Step.NONE;
    }

    /**
     * Indexes of the nodes without which the cluster cannot begin: those that are not up, or have
     * data with which they have to begin it themselves. Empty once it has begun.
     */
    public List<Integer> missing() {
        if (identity.clusterId() != null) {
            return List.of();
        }
        return IntStream.range(0, wanted.nodeCount())
                .filter(node -> node != nodeIndex && !isReadyToBegin(node))
                .boxed()
                .toList();
    }

    private boolean isReadyToBegin(int node) {
        Peer peer = peers.get(node);
        return peer != null
                && peer.isUp
                && peer.hello.isEmpty()
                && peer.hello.clusterId() == null
                && fits(peer.hello)
                && peer.hello.wanted().equals(wanted);
    }

    /**
     * Target voters of each partition, the preferred leader first; none if they are not known, or
     * not all of them could vote.
     *
     * <p>Nothing moves before this node has begun all partitions: after a restart it would begin a
     * partition again that has left it.
     *
     * @param voters current ones, by partition id
     */
    public Map<Integer, List<Member>> targets(Map<Integer, List<Member>> voters) {
        Map<Integer, List<Member>> targets = new HashMap<>();
        Placement current = identity.isFounding() ? null : placement;
        for (int id = 0; id < layout.partitionCount(); id++) {
            targets.put(
                    id,
                    current == null
                            ? List.of()
                            : targetOf(current.replicasOf(id), voters.getOrDefault(id, List.of())));
        }
        return targets;
    }

    /**
     * Members that should have a partition. If one of them does not have it yet and cannot take it,
     * because it is down or its disk is nearly full, one that has it keeps it for now.
     */
    private List<Member> targetOf(List<Integer> nodes, List<Member> voters) {
        List<Member> able = new ArrayList<>();
        List<Member> crowded = new ArrayList<>();
        List<Member> absent = new ArrayList<>();
        for (int node : nodes) {
            Member member = memberOf(node, voters);
            if (member != null) {
                boolean isThere = voters.contains(member);
                List<Member> alike =
                        !isThere && !isUp(node)
                                ? absent
                                : !isThere && isCrowded(node) ? crowded : able;
                alike.add(member);
            }
        }
        List<Member> target = new ArrayList<>();
        add(able, target, nodes.size());
        add(voters.stream().filter(this::isSame).toList(), target, nodes.size());
        add(crowded, target, nodes.size()); // rather than to have a copy less
        add(absent, target, nodes.size());
        return target.size() == nodes.size() ? target : List.of();
    }

    private static void add(List<Member> members, List<Member> target, int most) {
        for (Member member : members) {
            boolean isNew = target.stream().noneMatch(other -> other.node() == member.node());
            if (isNew && target.size() < most) {
                target.add(member);
            }
        }
    }

    /** Whether its node still has the same incarnation. */
    private boolean isSame(Member voter) {
        return voter.equals(memberOf(voter.node(), List.of(voter)));
    }

    private boolean isCrowded(int node) {
        Hello hello = helloOf(node);
        return hello != null && hello.room().isScarce();
    }

    private @Nullable Member memberOf(int node, List<Member> voters) {
        if (node == nodeIndex) {
            return new Member(node, identity.incarnation());
        }
        Peer peer = peers.get(node);
        if (peer != null && isMember(node)) {
            return new Member(node, peer.hello.incarnation());
        }
        return voters.stream().filter(voter -> voter.node() == node).findFirst().orElse(null);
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
