package io.sierra.server.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.membership.Capability;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.groups.Group.Filter;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.PartitionFailures;
import io.sierra.server.groups.internal.PartitionState;
import io.sierra.server.groups.internal.Receipt;
import io.sierra.server.groups.internal.RedeliveryBackoff;
import io.sierra.server.groups.internal.StreamProgress;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how a consumer group parks and redelivers poison events. */
@SuppressWarnings("deprecation") // also tests the released views
final class GroupStreamParkingTest {
    private static final Filter ALL = new Filter(List.of(), "");
    private static final Member MEMBER = new Member(new UUID(0, 1), "", 0, 0);

    private ConsumerGroup group =
            ConsumerGroup.startingAt(new long[1], ALL, 0).withMaxDeliveries(2).with(MEMBER, ALL);

    private void endWithOnly(long sequence, String stream) {
        Unacknowledged.Event event =
                new Unacknowledged.Event(0, sequence, stream, /* version= */ 0);
        group =
                group.suspecting(
                        MEMBER.id(), new Unacknowledged(Map.of(0, sequence + 1), event), 1, 1000);
    }

    private void park(long sequence, String stream) {
        endWithOnly(sequence, stream);
        endWithOnly(sequence, stream);
    }

    @Test
    void failureWithSeveralUnacknowledgedEvents_marksThemSuspectWithoutParking() {
        for (int i = 0; i < 5; i++) {
            group = group.suspecting(MEMBER.id(), new Unacknowledged(Map.of(0, 7L), null), 1, 1000);
        }

        assertThat(GroupConverter.toSnapshot(group).waiting()).isEmpty();
        assertThat(group.partitions().getFirst().failures().suspectsEnd()).isEqualTo(7);
    }

    @Test
    void failedDeliveries_areCountedPerEvent() {
        endWithOnly(0, "a");
        endWithOnly(1, "a");

        assertThat(GroupConverter.toSnapshot(group).waiting()).isEmpty();
    }

    @Test
    void retriedStream_keepsItsCursor_andRejoinsOnlyAtTheCheckpoint() {
        park(4, "a");
        retryAll();
        group = group.moved(MEMBER.id(), Map.of(0, 50L));

        assertThat(group.partitionsToMove(MEMBER.id())).isEmpty();
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, 50L);
        assertThat(firstOpen()).isEqualTo(4);
        rejoinAt(49);
        assertThat(firstOpen()).isEqualTo(49);
        rejoinAt(50);
        assertThat(group.failedCount()).isZero();
    }

    @Test
    void retryAtTheCheckpoint_asAnOlderNodeStoresASkip_rejoins() {
        var skipped = new AsideStream("a", 0, 5, 1, AsideStream.State.DUE);
        group =
                group.withPartitions(
                        List.of(
                                new PartitionState(
                                        5,
                                        MEMBER.id(),
                                        new SetAside(1, 0, 0, 0, List.of(skipped)).toModel())));

        rejoinAt(5);

        assertThat(group.failedCount()).isZero();
    }

    private void retryAll() {
        group = group.resuming(group.waiting(null, _ -> true), FailedStream::retried);
    }

    private void rejoinAt(long next) {
        group =
                group.advanced(
                        List.of(new StreamProgress(0, "a", 1, next, 1, /* rejoins= */ true)));
    }

    private long firstOpen() {
        return group.partitions().getFirst().firstOpen();
    }

    @Test
    void resettingCheckpoints_unparksAllStreams() {
        park(4, "a");

        ConsumerGroup set = group.setTo(new long[1]);

        assertThat(GroupConverter.toSnapshot(set).waiting()).isEmpty();
        assertThat(set.maxDeliveries()).isEqualTo(2);
    }

    @Test
    void olderServerWithoutParkingSupport_resumesAtFirstParkedEvent() throws IOException {
        park(4, "客户");
        group = group.moved(MEMBER.id(), Map.of(0, 50L));
        byte[] text = GroupText.write(group);

        byte[] unknown =
                new String(text, UTF_8).replace("\"aside\"", "\"unknown\"").getBytes(UTF_8);

        assertThat(GroupText.readModel(text)).isEqualTo(group);
        assertThat(GroupText.readModel(unknown).partitionsOf(MEMBER.id())).containsEntry(0, 4L);
    }

    @Test
    void streamParkedInTheFirstEpoch_isStoredWithAnEpochThatOlderServersHonor() throws IOException {
        PartitionFailures failures =
                PartitionFailures.NONE.parking(new Unacknowledged.Event(0, 4, "a", 0), 1);
        group = group.withPartitions(List.of(new PartitionState(5, MEMBER.id(), failures)));

        byte[] text = GroupText.write(group);

        assertThat(new String(text, UTF_8)).doesNotContain("\"round\":0");
        assertThat(GroupText.readModel(text)).isEqualTo(group);
    }

    @Test
    void stateWithOptions_canBeImported() {
        byte[] state =
                GroupText.write(
                        group, GroupOptions.DEFAULT.withBackoff(5, /* isNewGroup= */ false));
        StreamId stream = Groups.streamOf("g");

        assertThat(
                        OwnEvents.problemWith(
                                stream,
                                stream.defaultPartitionKey(),
                                OwnEvents.GROUP_CHANGED.getBytes(UTF_8),
                                state,
                                OwnEvents.BY_IMPORT.getBytes(UTF_8),
                                /* isCopy= */ false))
                .isNull();
    }

    @Test
    void parking_cannotBeEnabled_whileANodeHasAnOlderOrUnknownVersion() throws GroupException {
        requireParking(clusterWith(downWith(6)));

        assertThatThrownBy(() -> requireParking(clusterWith(downWith(5))))
                .hasMessageContaining(
                        "EGROUP MAXDELIVERIES cannot be used until node 1, which has version"
                                + " 0.2.0");
        assertThatThrownBy(() -> requireParking(clusterWith(ClusterStatus.Member.unseen(1))))
                .hasMessageContaining("the software version of node 1 is unknown");
    }

    @Test
    void backoff_doublesUpToALimit_andIsLongBeforeTheLastDelivery() {
        assertThat(IntStream.range(1, 8).mapToLong(n -> RedeliveryBackoff.delayMillis(1, n, 8)))
                .containsExactly(1L, 2L, 4L, 8L, 16L, 16L, 16L);
        endWithOnly(0, "a");

        assertThat(RedeliveryBackoff.pauses(MEMBER.id(), group, 1000, 5000)).isTrue();
        assertThat(RedeliveryBackoff.pauses(MEMBER.id(), group, 1000, 5001)).isFalse();
        assertThat(RedeliveryBackoff.pauses(MEMBER.id(), group, 1000, -60_000))
                .as("after a clock step")
                .isFalse();
        assertThat(RedeliveryBackoff.pauses(MEMBER.id(), group.moved(receipt(1)), 1000, 2))
                .as("after a late ACK")
                .isFalse();
    }

    private Receipt receipt(long next) {
        return new Receipt(0, next, Receipt.parkingOf(group.partitions().getFirst().failed()));
    }

    @Test
    void lateAck_neitherCancelsARetry_norPassesEventsThatItsPageOmitted() {
        Receipt beforeParking = receipt(10);
        park(4, "a");
        Receipt whileParked = receipt(20);
        assertThat(group.moved(whileParked).partitionsOf(MEMBER.id())).containsEntry(0, 20L);
        retryAll();
        group = group.moved(beforeParking);
        assertThat(firstOpen()).isEqualTo(4);
        assertThat(group.partitions().getFirst().next()).isEqualTo(10);

        rejoinAt(10);
        group = group.moved(receipt(12)).moved(whileParked);
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, 12L);
    }

    @Test
    void lateFailure_ofAnAcknowledgedOrWithheldEvent_doesNotCount() {
        park(4, "a");
        park(2, "b");
        park(6, "a");

        assertThat(GroupConverter.toSnapshot(group).waiting())
                .extracting(AsideStream::sequence)
                .containsExactly(4L);
    }

    private static void requireParking(ClusterStatus cluster) throws GroupException {
        Groups.requireOnAllNodes(cluster, Capability.SET_ASIDE, "MAXDELIVERIES");
    }

    private static ClusterStatus.Member downWith(int protocol) {
        return new ClusterStatus.Member(1, false, 1, "", "", "0.2.0", 0, 0, 2, 2, protocol);
    }

    private static ClusterStatus clusterWith(ClusterStatus.Member other) {
        ClusterStatus.Member own = new ClusterStatus.Member(0, true, 1, "", "", "", 0, 0, 2, 2, 6);
        return new ClusterStatus(0, 2, 2, List.of(), List.of(own, other), List.of(), List.of());
    }
}
