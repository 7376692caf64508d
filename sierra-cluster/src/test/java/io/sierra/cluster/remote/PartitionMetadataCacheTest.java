package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PartitionMetadataCacheTest {
    private static final int PARTITION = 0;
    private static final Member SELF = new Member(0, 7);

    private final ReplicaStateTable table = new ReplicaStateTable(1);
    private final PartitionMetadataCache known =
            new PartitionMetadataCache(SELF, table, 1, _ -> null);

    private void show(long configurationIndex, long committedIndex, int... voters) {
        List<Member> members = IntStream.of(voters).mapToObj(node -> new Member(node, 7)).toList();
        table.setReplicaState(
                PARTITION,
                new ReplicaStateView(
                        null,
                        1025,
                        configurationIndex,
                        committedIndex,
                        9,
                        members,
                        1,
                        /* lag= */ 0,
                        /* conflict= */ null));
    }

    private void tell(long configurationIndex, Integer... voters) {
        known.onMetadata(
                new PartitionMetadata(
                        PARTITION, 1, 1025, configurationIndex, 9, 5, List.of(voters)));
    }

    /** A candidate may fetch the new voter list before the leader announces its commit. */
    @Test
    void partitionMovingAway_isLocalUntilTheRemovalIsCommitted() {
        show(3, 5, 0, 1, 2);
        assertThat(known.isLocalVoter(PARTITION)).isTrue();
        show(8, 6, 1, 2, 3);
        assertThat(known.isLocalVoter(PARTITION)).as("the list is not confirmed").isTrue();
        tell(8, 1, 2, 3);
        assertThat(known.isLocalVoter(PARTITION)).isFalse();
        assertThat(known.isEndKnown(PARTITION)).isTrue();
    }

    @Test // rule M5 in replication.md
    void earlierIncarnationOfThisNode_isNotShownAsVoter() {
        show(3, 5, 0, 1, 2);
        assertThat(known.voterNodesOf(known.replicaStateOf(PARTITION))).containsExactly(0, 1, 2);

        known.beginIncarnation(new Member(SELF.node(), SELF.incarnation() + 1));

        assertThat(known.voterNodesOf(known.replicaStateOf(PARTITION))).containsExactly(1, 2);
    }

    /** The missing entry may be a tombstone. */
    @Test
    void cloneThatEndsWithAnUncommittedConfiguration_isNotLocalWhileItLags() {
        List<Member> voters = List.of(new Member(1, 7), new Member(2, 7));
        table.setReplicaState(
                PARTITION,
                new ReplicaStateView(
                        voters.getFirst(),
                        1025,
                        9,
                        8,
                        9,
                        voters,
                        1,
                        /* lag= */ 1,
                        /* conflict= */ null));

        assertThat(known.isLocalVoter(PARTITION)).isFalse();
        assertThat(known.isEndKnown(PARTITION)).isFalse();
    }

    @Test
    void voterOfAConfigurationThatWasNeverCommitted_isNotLocal() {
        show(9, 8, 0, 1, 2, 3);
        assertThat(known.isLocalVoter(PARTITION)).isTrue();

        known.onMetadata(new PartitionMetadata(PARTITION, 1, 2049, 4, 8, 5, List.of(1, 2, 3)));

        assertThat(known.isLocalVoter(PARTITION)).isFalse();
        assertThat(known.leaderOf(PARTITION)).isEqualTo(1);
    }

    @Test
    void remoteLeader_isNotInheritedByTheNextProcessOfItsNode() {
        tell(8, 1, 2, 3);

        known.onNode(1, /* isUp= */ false);
        known.onNode(1, /* isUp= */ true);

        assertThat(known.leaderOf(PARTITION)).isEqualTo(ReplicaStateTable.NOBODY);
    }

    @Test
    void partiallyCopiedPartition_isNotLocal() {
        assertThat(known.isEndKnown(PARTITION)).isFalse();
        show(3, 3, 1, 2);
        assertThat(known.isEndKnown(PARTITION)).isFalse();
        tell(8, 1, 2, 3);
        show(4, 3, 1, 2, 3);
        assertThat(known.isLocalVoter(PARTITION)).isFalse();
    }

    /** Shows the log of a voter after a restart, before any leader has been heard. */
    private void showRestarted() {
        table.setReplicaState(
                PARTITION,
                new ReplicaStateView(
                        null, 1025, 3, 5, 5, List.of(SELF), 0, /* lag= */ 0, /* conflict= */ null));
    }

    private static PartitionMetadata fromVoter(int node, long term, long configurationIndex) {
        return new PartitionMetadata(
                PARTITION, node, term, configurationIndex, 9, 5, List.of(1, 2, 3));
    }

    @Test
    void removal_survivesRestart_untilTheNodeRejoinsOrLeavesTheCluster(@TempDir Path directory)
            throws IOException {
        UUID cluster = new UUID(1, 1);
        try (Device device = FileDevice.open(directory)) {
            show(3, 5, 0, 1, 2);
            tell(8, 1, 2, 3);
            known.expireStaleMetadata(System.nanoTime());
            known.removedReplicas().save(device, cluster);

            showRestarted();
            PartitionMetadataCache restarted =
                    new PartitionMetadataCache(SELF, table, 1, _ -> null);
            restarted.removedReplicas().load(device, new UUID(2, 2));
            assertThat(restarted.isLocalVoter(PARTITION)).as("in another cluster").isTrue();
            restarted.removedReplicas().load(device, cluster);
            restarted.onLeaderless(fromVoter(2, 1025, 6));
            assertThat(restarted.isEndKnown(PARTITION)).isFalse();
            assertThat(restarted.isLocalReplicaUnconfirmed(PARTITION)).isFalse();

            show(9, 9, 0, 1, 2, 3);
            restarted.expireStaleMetadata(System.nanoTime());
            assertThat(restarted.isLocalVoter(PARTITION)).isTrue();
            assertThat(restarted.removedReplicas().removalOf(PARTITION)).isNull();
        }
    }

    @Test
    void unassignedReplicaWithoutRemoval_isUnconfirmedUntilItHearsALeader() {
        known.setAssignmentPredicate(_ -> false);
        showRestarted();
        known.expireStaleMetadata(System.nanoTime());
        assertThat(known.isLocalReplicaUnconfirmed(PARTITION)).isTrue();
        assertThat(known.isEndKnown(PARTITION)).isFalse();
        assertThat(known.isLeftOut(PARTITION)).as("the replica still votes").isFalse();
        assertThat(known.removedReplicas().removalOf(PARTITION)).isNull();

        show(3, 5, 0, 1, 2);
        assertThat(known.isLocalVoter(PARTITION)).isTrue();
    }

    @Test
    void unconfirmedReplica_isGivenUpOnlyForALaterConfiguration() {
        known.setAssignmentPredicate(_ -> false);
        showRestarted();
        known.onLeaderless(fromVoter(2, 1025, 2));
        assertThat(known.isEndKnown(PARTITION)).isFalse();

        known.onLeaderless(fromVoter(2, 9999, 8));
        assertThat(known.isEndKnown(PARTITION)).isTrue();
        assertThat(known.isLeftOut(PARTITION)).isTrue();
        assertThat(known.leaderOf(PARTITION)).isEqualTo(ReplicaStateTable.NOBODY);

        tell(8, 1, 2, 3);
        assertThat(known.leaderOf(PARTITION)).isEqualTo(1);
    }

    @Test
    void remoteLeader_isForgottenWhenItStepsDownOrFallsSilent() {
        tell(8, 1, 2, 3);
        known.onLeaderless(fromVoter(2, 1025, 8));
        assertThat(known.leaderOf(PARTITION)).isEqualTo(1);
        known.onLeaderless(fromVoter(1, 1025, 8));
        assertThat(known.leaderOf(PARTITION)).isEqualTo(ReplicaStateTable.NOBODY);

        tell(8, 1, 2, 3);
        known.expireStaleMetadata(System.nanoTime() + TimeUnit.SECONDS.toNanos(5));
        assertThat(known.leaderOf(PARTITION)).isEqualTo(ReplicaStateTable.NOBODY);
        assertThat(known.isOutdated(PARTITION)).isTrue();
    }
}
