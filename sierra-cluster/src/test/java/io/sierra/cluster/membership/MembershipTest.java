package io.sierra.cluster.membership;

import static io.sierra.storage.meta.FormatFeatures.REPLICAS;
import static io.sierra.storage.meta.FormatFeatures.TAGS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.partition.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests node 0's membership state. Each node's incarnation is 10 times its index. */
final class MembershipTest {
    private static final Handshake.Knowledge WITHOUT_TAGS =
            new Handshake.Knowledge(Set.of(REPLICAS), Set.of());
    private static final String MISMATCH = "storage settings must match on all nodes, but its ";
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Handshake.Layout LAYOUT = new Handshake.Layout(32, 1 << 20);
    private static final Wanted THREE = new Wanted(3, 3);
    private static final Wanted FIVE = new Wanted(5, 3);
    private static final ClusterSize OF_THREE = new ClusterSize(1, 3, 3);
    private static final ClusterSize OF_FIVE = new ClusterSize(2, 5, 3);
    private static final Handshake.Room EMPTY = new Handshake.Room(900, 1_000, /* isFull= */ false);
    private static final Handshake.Room FULL = new Handshake.Room(50, 1_000, /* isFull= */ false);

    private static Membership node(Wanted wanted, ClusterSize size) {
        return new Membership(
                new NodeIdentity(0, 0, CLUSTER, false),
                LAYOUT,
                size,
                ResizeRequest.NONE,
                wanted,
                /* isEmpty= */ false);
    }

    private static void hear(
            Membership membership, int node, long incarnation, Wanted wanted, Handshake.Room room) {
        hear(membership, node, incarnation, wanted, room, ClusterSize.NONE);
    }

    private static void hear(
            Membership membership,
            int node,
            long incarnation,
            Wanted wanted,
            Handshake.Room room,
            ClusterSize size) {
        assertThat(
                        membership.onHandshake(
                                node,
                                1,
                                hello(
                                        incarnation,
                                        wanted,
                                        room,
                                        size,
                                        ResizeRequest.NONE,
                                        ProtocolVersionRange.OWN)))
                .isNull();
    }

    private static Handshake hello(
            long incarnation,
            Wanted wanted,
            Handshake.Room room,
            ClusterSize size,
            ResizeRequest resize,
            ProtocolVersionRange protocol) {
        return new Handshake(
                incarnation,
                CLUSTER,
                false,
                LAYOUT,
                wanted,
                size,
                resize,
                0,
                room,
                "",
                "",
                "",
                "9.9",
                protocol,
                WITHOUT_TAGS);
    }

    private static Handshake with(ResizeRequest resize, ProtocolVersionRange protocol) {
        return hello(10, THREE, EMPTY, OF_THREE, resize, protocol);
    }

    @Test
    void lostDisk_isNeitherMemberNorTarget() {
        Membership membership = node(THREE, OF_THREE);
        hear(membership, 1, 1, THREE, EMPTY);
        hear(membership, 2, 2, THREE, EMPTY);
        Map<Integer, List<Member>> voters = targets(membership, Map.of());
        assertThat(voters.get(0)).contains(new Member(2, 2));

        membership.addLostDisks(new LostDisks(Set.of(new Member(2, 2))));

        assertThat(membership.isMember(2)).isFalse();
        assertThat(targets(membership, voters).get(0)).doesNotContain(new Member(2, 2));
    }

    @Test // rule M5 in replication.md
    void diskOfStoppedNode_replacesNoVoter() {
        Membership membership = node(THREE, OF_THREE);
        hear(membership, 1, 10, THREE, EMPTY);
        hear(membership, 2, 99, THREE, EMPTY);
        List<Member> voters = members(0, 1, 2);
        assertThat(membership.targetVoters(0, voters)).contains(new Member(2, 99));

        membership.onNodeDown(2, 1);

        assertThat(membership.targetVoters(0, voters)).containsExactlyInAnyOrderElementsOf(voters);
    }

    @Test
    void onHello_withoutCommonProtocolVersion_isRejected() {
        Membership membership = node(THREE, OF_THREE);
        assertThat(
                        membership.onHandshake(
                                1, 1, with(ResizeRequest.NONE, new ProtocolVersionRange(17, 16))))
                .isEqualTo(
                        "no common cluster protocol: the other node runs version 9.9 with protocols"
                                + " 16 to 17, but this node supports protocols 14 to 15. Upgrade"
                                + " this node");
        assertThat(membership.isMember(1)).isFalse();

        assertThat(
                        membership.onHandshake(
                                1, 2, with(ResizeRequest.NONE, new ProtocolVersionRange(13, 1))))
                .endsWith(
                        "Upgrade that node to 0.11.0 first, or stop all nodes and upgrade them"
                                + " together");
        assertThat(membership.isMember(1)).isFalse();

        assertThat(
                        membership.onHandshake(
                                1, 3, with(ResizeRequest.NONE, new ProtocolVersionRange(14, 13))))
                .isNull();
        assertThat(membership.isMember(1)).isTrue();
    }

    private static Handshake with(@Nullable UUID cluster, Handshake.Knowledge knowledge) {
        return new Handshake(
                10,
                cluster,
                false,
                LAYOUT,
                THREE,
                OF_THREE,
                ResizeRequest.NONE,
                0,
                EMPTY,
                "",
                "",
                "",
                "9.9",
                ProtocolVersionRange.OWN,
                knowledge);
    }

    @Test
    void onHello_withMissingOrUnknownFeature_isRejected() {
        Membership membership = node(THREE, OF_THREE);
        var newer = new Handshake.Knowledge(Set.of(REPLICAS, TAGS, "x"), Set.of(REPLICAS, "x"));
        assertThat(membership.onHandshake(1, 1, with(CLUSTER, newer)))
                .contains("does not support (x): upgrade this node");
        assertThat(membership.isMember(1)).isFalse();

        assertThat(membership.onHandshake(1, 2, with(CLUSTER, WITHOUT_TAGS))).isNull();
        assertThat(membership.isMember(1)).isTrue();
        membership.setEnabledFeatures(Set.of(REPLICAS, TAGS));
        assertThat(membership.isMember(1)).isFalse();
        assertThat(membership.onHandshake(1, 3, with(CLUSTER, WITHOUT_TAGS)))
                .isEqualTo(
                        "version 9.9 does not support features that this node's store uses (tags):"
                                + " upgrade that node");
    }

    @Test
    void nodeJoiningExistingCluster_needsTheFeaturesOfItsMembers() {
        Membership membership = node(THREE, OF_THREE);
        membership.onHandshake(1, 1, with(CLUSTER, WITHOUT_TAGS));
        assertThat(membership.featuresRequiredToJoin(CLUSTER)).containsExactly(REPLICAS);

        var tagged = new Handshake.Knowledge(Set.of(REPLICAS, TAGS), Set.of(REPLICAS, TAGS));
        membership.onHandshake(2, 1, with(CLUSTER, tagged));
        assertThat(membership.featuresRequiredToJoin(CLUSTER))
                .containsExactlyInAnyOrder(REPLICAS, TAGS);
    }

    private static Handshake of(@Nullable UUID cluster, boolean isEmpty, Handshake.Layout layout) {
        return new Handshake(
                10,
                cluster,
                isEmpty,
                layout,
                THREE,
                OF_THREE,
                ResizeRequest.NONE,
                0,
                EMPTY,
                "",
                "",
                "",
                "9.9",
                ProtocolVersionRange.OWN,
                WITHOUT_TAGS);
    }

    @Test
    void onHello_withDifferentLayout_namesTheDifferingSettings() {
        Membership membership = node(THREE, OF_THREE);
        assertThat(membership.onHandshake(1, 1, of(null, true, new Handshake.Layout(32, 2 << 20))))
                .startsWith(
                        MISMATCH
                                + "segment.size_bytes is 2097152 instead of 1048576. A node"
                                + " without");
        assertThat(membership.onHandshake(2, 1, of(null, true, new Handshake.Layout(64, 2 << 20))))
                .startsWith(
                        MISMATCH
                                + "partition.count is 64 instead of 32 and its"
                                + " segment.size_bytes is 2097152 instead of 1048576. ");
        assertThat(membership.rejectionReason(1)).startsWith(MISMATCH + "segment.size_bytes");
        assertThat(membership.layoutToAdopt()).isNull();
    }

    @Test
    void emptyNode_adoptsLayoutOfClusterOrFounder() {
        Handshake.Layout ofFirst = new Handshake.Layout(16, 1 << 20);
        Handshake.Layout ofCluster = new Handshake.Layout(64, 1 << 20);
        Membership membership = emptyNode(2, /* isEmpty= */ true);
        membership.onHandshake(1, 1, of(null, true, new Handshake.Layout(8, 1 << 20)));
        assertThat(membership.layoutToAdopt()).isNull();
        membership.onHandshake(0, 1, of(null, true, ofFirst));
        assertThat(membership.layoutToAdopt()).isEqualTo(ofFirst);
        membership.onHandshake(3, 1, of(CLUSTER, false, ofCluster));
        assertThat(membership.layoutToAdopt()).isEqualTo(ofCluster);
        membership.onHandshake(3, 1, of(CLUSTER, false, LAYOUT));
        assertThat(membership.layoutToAdopt()).isNull();

        Membership full = emptyNode(2, /* isEmpty= */ false);
        full.onHandshake(3, 1, of(CLUSTER, false, ofCluster));
        assertThat(full.layoutToAdopt()).isNull();
    }

    private static Membership emptyNode(int index, boolean isEmpty) {
        return new Membership(
                new NodeIdentity(index, 0, /* clusterId= */ null, false),
                LAYOUT,
                ClusterSize.NONE,
                ResizeRequest.NONE,
                THREE,
                isEmpty);
    }

    @Test
    void latestResize_isTheNewestThatAnyMemberReports() {
        Membership membership = node(THREE, OF_THREE);
        membership.onHandshake(1, 1, with(new ResizeRequest(2, 5), ProtocolVersionRange.OWN));
        membership.onHandshake(2, 1, with(new ResizeRequest(1, 7), ProtocolVersionRange.OWN));
        assertThat(membership.latestResizeRequest()).isEqualTo(new ResizeRequest(2, 5));

        membership.setResizeRequest(new ResizeRequest(2, 5), FIVE);
        assertThat(membership.targetSize()).isEqualTo(FIVE);
        membership.onHandshake(2, 1, with(new ResizeRequest(2, 6), ProtocolVersionRange.OWN));
        assertThat(membership.latestResizeRequest()).isEqualTo(new ResizeRequest(2, 6));
    }

    @Test
    void latestSize_changesOnlyWhenAllNodesWantTheSameSize() {
        Membership membership = node(FIVE, OF_THREE);
        hear(membership, 1, 10, FIVE, EMPTY);
        hear(membership, 2, 20, THREE, EMPTY);
        hear(membership, 3, 30, FIVE, EMPTY);
        hear(membership, 4, 40, FIVE, EMPTY);
        assertThat(membership.latestSize()).isEqualTo(OF_THREE);

        hear(membership, 2, 20, FIVE, EMPTY);
        assertThat(membership.latestSize()).isEqualTo(OF_FIVE);

        membership.onNodeDown(4, 1);
        assertThat(membership.latestSize()).isEqualTo(OF_THREE);
    }

    @Test
    void latestSize_whenShrinking_ignoresDepartingNodes() {
        Membership membership = node(THREE, OF_FIVE);
        hear(membership, 1, 10, THREE, EMPTY);
        hear(membership, 3, 30, FIVE, EMPTY);
        hear(membership, 4, 40, FIVE, EMPTY);
        assertThat(membership.latestSize()).isEqualTo(OF_FIVE);

        hear(membership, 2, 20, THREE, EMPTY);
        assertThat(membership.latestSize()).isEqualTo(new ClusterSize(3, 3, 3));
    }

    @Test
    void latestSize_adoptsNewerSizeAgreedByOtherNodes() {
        Membership membership = node(THREE, OF_THREE);
        hear(membership, 2, 20, FIVE, EMPTY, OF_FIVE);
        assertThat(membership.latestSize()).isEqualTo(OF_FIVE);
    }

    private static List<Member> members(Integer... nodes) {
        return Stream.of(nodes).map(node -> new Member(node, 10L * node)).toList();
    }

    private static Map<Integer, List<Member>> everywhere(List<Member> voters) {
        Map<Integer, List<Member>> all = new HashMap<>();
        IntStream.range(0, LAYOUT.partitionCount()).forEach(id -> all.put(id, voters));
        return all;
    }

    private static boolean isPlaced(Membership membership, int partitionId, int node) {
        return Objects.requireNonNull(membership.placement())
                .replicasOf(partitionId)
                .contains(node);
    }

    @Test
    void nodeLowOnDiskSpace_getsNoNewReplicas() {
        Membership membership = node(FIVE, OF_FIVE);
        for (int node = 1; node < 5; node++) {
            hear(membership, node, 10L * node, FIVE, node == 4 ? FULL : EMPTY);
        }
        Map<Integer, List<Member>> targets = targets(membership, everywhere(members(0, 1, 2)));
        targets.forEach((id, target) -> {
            assertThat(target).hasSize(3).doesNotContain(new Member(4, 40));
            assertThat(target.contains(new Member(3, 30))).isEqualTo(isPlaced(membership, id, 3));
        });
    }

    /** Placing a replica on a nearly full disk is better than running with only two replicas. */
    @Test
    void replacedNode_getsItsPartitionsEvenIfOtherDisksAreNearlyFull() {
        Membership membership = node(FIVE, OF_FIVE);
        for (int node = 1; node < 5; node++) {
            hear(membership, node, node == 1 ? 99 : 10L * node, FIVE, node > 2 ? FULL : EMPTY);
        }
        Map<Integer, List<Member>> targets = targets(membership, everywhere(members(0, 1, 2)));
        targets.forEach((id, target) -> {
            assertThat(target).hasSize(3).doesNotContain(new Member(1, 10));
            if (isPlaced(membership, id, 1)) {
                assertThat(target).contains(new Member(1, 99));
            }
        });
    }

    @Test
    void targetVoters_duringBootstrap_areEmpty() {
        Membership membership = node(THREE, OF_THREE);
        hear(membership, 1, 10, THREE, EMPTY);
        hear(membership, 2, 20, THREE, EMPTY);
        NodeIdentity founding = new NodeIdentity(0, 0, CLUSTER, /* isFounding= */ true);

        membership.setIdentity(founding);
        assertThat(targets(membership, everywhere(members(0))).values()).allMatch(List::isEmpty);

        membership.setIdentity(new NodeIdentity(0, 0, CLUSTER, /* isFounding= */ false));
        assertThat(targets(membership, everywhere(members(0))).values())
                .allMatch(wanted -> wanted.size() == 3);
    }

    @Test
    void stoppedNode_keepsItsReplicasButGetsNoNewOnes() {
        Membership membership = node(FIVE, OF_FIVE);
        for (int node = 1; node < 5; node++) {
            hear(membership, node, 10L * node, FIVE, EMPTY);
        }
        membership.onNodeDown(2, 1);
        membership.onNodeDown(3, 1);
        Map<Integer, List<Member>> targets = targets(membership, everywhere(members(0, 1, 2)));
        targets.forEach((id, target) -> {
            assertThat(target).hasSize(3).doesNotContain(new Member(3, 30));
            assertThat(target.contains(new Member(4, 40))).isEqualTo(isPlaced(membership, id, 4));
            if (isPlaced(membership, id, 2)) {
                assertThat(target).contains(new Member(2, 20));
            }
        });
    }

    private static Map<Integer, List<Member>> targets(
            Membership membership, Map<Integer, List<Member>> voters) {
        Map<Integer, List<Member>> targets = new HashMap<>();
        for (int id = 0; id < LAYOUT.partitionCount(); id++) {
            targets.put(id, membership.targetVoters(id, voters.getOrDefault(id, List.of())));
        }
        return targets;
    }
}
