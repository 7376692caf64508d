package io.sierra.consumers.groups;

import static io.sierra.consumers.groups.state.GroupFilter.ALL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how a consumer group parks and redelivers poison events. */
final class GroupStreamParkingTest {
    private static final MemberState MEMBER = new MemberState(new UUID(0, 1), "", 0, 0);

    private ConsumerGroup group =
            ConsumerGroup.startingAt(new long[1], ALL, 0).withMaxDeliveries(2).with(MEMBER, ALL);

    private void endWithOnly(long sequence, String stream) {
        UnacknowledgedEvents.Event event =
                new UnacknowledgedEvents.Event(0, sequence, stream, /* version= */ 0);
        group =
                group.markPoisonSuspects(
                        MEMBER.id(),
                        new UnacknowledgedEvents(Map.of(0, sequence + 1), event),
                        1,
                        1000);
    }

    private void park(long sequence, String stream) {
        endWithOnly(sequence, stream);
        endWithOnly(sequence, stream);
    }

    @Test
    void failureWithSeveralUnacknowledgedEvents_marksThemSuspectWithoutParking() {
        for (int i = 0; i < 5; i++) {
            group =
                    group.markPoisonSuspects(
                            MEMBER.id(), new UnacknowledgedEvents(Map.of(0, 7L), null), 1, 1000);
        }

        assertThat(waitingStreams(group)).isEmpty();
        assertThat(group.partitions().getFirst().failures().suspectsEnd()).isEqualTo(7);
    }

    @Test
    void failedDeliveries_areCountedPerEvent() {
        endWithOnly(0, "a");
        endWithOnly(1, "a");

        assertThat(waitingStreams(group)).isEmpty();
    }

    @Test
    void retriedStream_keepsItsCursor_andRejoinsOnlyAtTheCheckpoint() {
        park(4, "a");
        retryAll();
        group = group.advanceCheckpoints(MEMBER.id(), Map.of(0, 50L));

        assertThat(group.partitionsToMove(MEMBER.id(), StreamHoldRequest.NONE)).isEmpty();
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, 50L);
        assertThat(firstOpen()).isEqualTo(4);
        rejoinAt(49);
        assertThat(firstOpen()).isEqualTo(49);
        rejoinAt(50);
        assertThat(group.failedStreamCount()).isZero();
    }

    @Test
    void retryAtTheCheckpoint_asAnOlderNodeStoresASkip_rejoins() {
        var skipped = new FailedStreamRecord("a", 0, 5, 1, FailedStreamRecord.State.DUE);
        var failures =
                PartitionFailures.of(1, FailedStreams.NONE.withStream(skipped.toFailedStream()));
        group = group.withPartitions(List.of(new GroupPartitionState(5, MEMBER.id(), failures)));

        rejoinAt(5);

        assertThat(group.failedStreamCount()).isZero();
    }

    private void retryAll() {
        group =
                group.resumeStreams(
                        group.parkedOrDelayedStreams(null, _ -> true), FailedStream::retry);
    }

    private void rejoinAt(long next) {
        group =
                group.applyRetryProgress(
                        List.of(new StreamRetryProgress(0, "a", 1, next, 1, /* rejoins= */ true)));
    }

    private long firstOpen() {
        return group.partitions().getFirst().firstUnacknowledgedSequence();
    }

    @Test
    void resettingCheckpoints_unparksAllStreams() {
        park(4, "a");

        ConsumerGroup set = group.resetCheckpoints(new long[1]);

        assertThat(waitingStreams(set)).isEmpty();
        assertThat(set.maxDeliveries()).isEqualTo(2);
    }

    @Test
    void olderServerWithoutParkingSupport_resumesAtFirstParkedEvent() throws IOException {
        park(4, "客户");
        group = group.advanceCheckpoints(MEMBER.id(), Map.of(0, 50L));
        byte[] text = GroupStateCodec.write(group);

        byte[] unknown =
                new String(text, UTF_8).replace("\"aside\"", "\"unknown\"").getBytes(UTF_8);

        assertThat(GroupStateCodec.read(text)).isEqualTo(group);
        assertThat(GroupStateCodec.read(unknown).partitionsOf(MEMBER.id())).containsEntry(0, 4L);
    }

    @Test
    void streamParkedInTheFirstEpoch_isStoredWithAnEpochThatOlderServersHonor() throws IOException {
        PartitionFailures failures =
                PartitionFailures.NONE.park(new UnacknowledgedEvents.Event(0, 4, "a", 0), 1);
        group = group.withPartitions(List.of(new GroupPartitionState(5, MEMBER.id(), failures)));

        byte[] text = GroupStateCodec.write(group);

        assertThat(new String(text, UTF_8)).doesNotContain("\"round\":0");
        assertThat(GroupStateCodec.read(text)).isEqualTo(group);
    }

    @Test
    void stateWithOptions_canBeImported() {
        byte[] state =
                GroupStateCodec.write(
                        group, GroupOptions.DEFAULT.withBackoff(5, /* isNewGroup= */ false));
        StreamId stream = GroupManager.stateStreamOf("g");

        assertThat(
                        SystemStreamWriteGuard.problemWith(
                                stream,
                                stream.defaultPartitionKey(),
                                SystemStreamWriteGuard.GROUP_CHANGED.getBytes(UTF_8),
                                state,
                                SystemStreamWriteGuard.BY_IMPORT.getBytes(UTF_8),
                                /* isCopy= */ false))
                .isNull();
    }

    @Test
    void backoff_doublesUpToALimit_andIsLongBeforeTheLastDelivery() {
        assertThat(IntStream.range(1, 8).mapToLong(n -> RedeliveryBackoff.delayMillis(1, n, 8)))
                .containsExactly(1L, 2L, 4L, 8L, 16L, 16L, 16L);
        endWithOnly(0, "a");

        assertThat(RedeliveryBackoff.isBackingOff(MEMBER.id(), group, 1000, 5000)).isTrue();
        assertThat(RedeliveryBackoff.isBackingOff(MEMBER.id(), group, 1000, 5001)).isFalse();
        assertThat(RedeliveryBackoff.isBackingOff(MEMBER.id(), group, 1000, -60_000))
                .as("after a clock step")
                .isFalse();
        assertThat(
                        RedeliveryBackoff.isBackingOff(
                                MEMBER.id(), group.advanceCheckpoints(receipt(1)), 1000, 2))
                .as("after a late ACK")
                .isFalse();
    }

    private PartitionAck receipt(long next) {
        return new PartitionAck(
                0, next, PartitionAck.digestOf(group.partitions().getFirst().failedStreams()));
    }

    @Test
    void lateAck_neitherCancelsARetry_norPassesEventsThatItsPageOmitted() {
        PartitionAck beforeParking = receipt(10);
        park(4, "a");
        PartitionAck whileParked = receipt(20);
        assertThat(group.advanceCheckpoints(whileParked).partitionsOf(MEMBER.id()))
                .containsEntry(0, 20L);
        retryAll();
        group = group.advanceCheckpoints(beforeParking);
        assertThat(firstOpen()).isEqualTo(4);
        assertThat(group.partitions().getFirst().next()).isEqualTo(10);

        rejoinAt(10);
        group = group.advanceCheckpoints(receipt(12)).advanceCheckpoints(whileParked);
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, 12L);
    }

    @Test
    void lateFailure_ofAnAcknowledgedOrWithheldEvent_doesNotCount() {
        park(4, "a");
        park(2, "b");
        park(6, "a");

        assertThat(waitingStreams(group)).extracting(FailedStream::sequence).containsExactly(4L);
    }

    private static List<FailedStream> waitingStreams(ConsumerGroup group) {
        return group.partitions().stream()
                .flatMap(partition -> partition.failures().failed().all().stream())
                .filter(stream -> stream.state().isParkedOrDelayed())
                .sorted(FailedStream.OLDEST_FIRST)
                .toList();
    }
}
