package io.sierra.consumers.groups;

import static io.sierra.consumers.groups.state.GroupFilter.ALL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.RejectionApplier.Sender;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what counts toward the delivery limit, and when a stream is parked. */
final class RejectionApplierTest {
    private static final MemberState MEMBER = new MemberState(new UUID(0, 1), "", 0, 0);
    private static final long NOW_MILLIS = 1_000;
    private static final long HELD_BACK = ConsumerGroup.MIN_STREAM_LIMIT;

    private int capacity = (int) HELD_BACK;
    private Sender sender = Sender.REJOINING;
    private ConsumerGroup group = ConsumerGroup.startingAt(new long[1], ALL, 0).with(MEMBER, ALL);

    @ParameterizedTest
    @CsvSource({"5, 3", "5, 4", "5, 9", "2, 1"})
    void heldBackEvent_waitsOutAnOutage_beforeTheDeliveryLimitParksIt(int limit, int rejections) {
        group = group.withMaxDeliveries(limit);
        for (long sequence = 0; sequence < HELD_BACK; sequence++) {
            reject(sequence);
        }
        for (int i = 0; i < rejections; i++) {
            reject(HELD_BACK);
        }
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, HELD_BACK);
        group = group.mapPartitions(share -> share.withFailures(FailedStreams.NONE));

        for (int i = 1; i < limit; i++) {
            reject(HELD_BACK);
        }
        assertThat(heldBack().dueMillis()).isEqualTo(NOW_MILLIS + 600_000);
        assertThat(heldBack().attempts().deliveryCount()).isEqualTo(rejections + limit - 1);

        reject(HELD_BACK);
        assertThat(heldBack().state()).isEqualTo(State.PARKED);
    }

    @Test
    void requestedDelays_countTowardNeitherLimitNorBackoff_evenAfterAReload() throws IOException {
        group = group.withMaxDeliveries(3);
        for (int i = 0; i < 300; i++) {
            reject(0, 5);
        }
        group = GroupStateCodec.read(GroupStateCodec.write(group));

        reject(0);
        assertThat(stream(0).dueMillis())
                .isEqualTo(NOW_MILLIS + GroupManager.DEFAULT_BACKOFF_MILLIS);
        reject(0);
        assertThat(stream(0).state()).isEqualTo(State.DELAYED);
        reject(0);
        assertThat(stream(0).state()).isEqualTo(State.PARKED);
    }

    @Test
    void release_keepsEarlierRejectionsAndCrashes() throws IOException {
        group = group.withMaxDeliveries(3);
        reject(0);
        FailedStream delayed = stream(0);
        crash(1);

        reject(0, Rejection.RELEASE);
        reject(1, Rejection.RELEASE);

        assertThat(stream(0)).isEqualTo(delayed.fenceInFlightEvents());
        assertThat(stream(1).state()).isEqualTo(State.RELEASED);
        assertThat(stream(1).attempts()).isEqualTo(FailedStream.Attempts.withoutRejection(1, 2));
        byte[] stored = GroupStateCodec.write(group);
        assertThat(GroupStateCodec.read(stored)).isEqualTo(group);
        assertThat(new String(stored, UTF_8))
                .as("a state that 0.7.0 cannot read")
                .doesNotContain("RELEASED");
    }

    @Test
    void releaseWithoutRoom_rewindsWithoutAFailure() {
        capacity = 0;

        reject(4, Rejection.RELEASE);

        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, 4L);
        assertThat(group.partitionFailuresOf(MEMBER.id())).isEmpty();
        assertThat(group.failedStreamCount()).isZero();
    }

    @Test
    void delaysWithoutRoom_doNotBecomeCrashes() {
        group = group.withMaxDeliveries(2);
        capacity = 0;
        reject(0, 5);
        reject(0, 5);

        crash(0);

        assertThat(group.countStreams(State.PARKED)).isZero();
        assertThat(group.partitions().getFirst().failures().deliveries()).isEqualTo(1);
    }

    @Test
    void rejectionAfterATimeout_countsTheDeliveryOnce() {
        group = group.withMaxDeliveries(2);
        crash(0);
        sender = Sender.DEPARTED;

        reject(0);

        assertThat(stream(0).state()).isEqualTo(State.DELAYED);
        assertThat(stream(0).attempts().deliveryCount()).isEqualTo(1);
    }

    @Test
    void crashes_addUpAcrossADelay_andARepeatedReportCountsOnce() {
        group = group.withMaxDeliveries(2);
        reject(0, 5);
        crashOnRetry(0);
        crashOnRetry(0);
        assertThat(stream(0).attempts().failureCount()).isEqualTo(1);

        reject(0, 5);
        crashOnRetry(0);

        assertThat(stream(0).state()).isEqualTo(State.PARKED);
    }

    @Test
    void releaseAfterATimeout_clearsTheSuspicion() {
        var page = new UnacknowledgedEvents(Map.of(0, 2L), /* only= */ null);
        group = group.withMaxDeliveries(2).markPoisonSuspects(MEMBER.id(), page, NOW_MILLIS, 0);
        sender = Sender.DEPARTED;

        reject(1, Rejection.RELEASE);

        assertThat(stream(1).attempts()).isEqualTo(FailedStream.Attempts.NONE);
    }

    @Test
    void lateRequests_unparkNothing() {
        group = group.withMaxDeliveries(2);
        reject(0);
        crashOnRetry(0);
        sender = Sender.DEPARTED;

        reject(0, 5);
        reject(0, Rejection.RELEASE);

        assertThat(stream(0).state()).isEqualTo(State.PARKED);
    }

    @ParameterizedTest
    @CsvSource({
        "5, 98, PARKED",
        "5, 99, DELAYED",
        Rejection.PARK + ", 150, PARKED",
        Rejection.RELEASE + ", 150, PARKED"
    })
    void onlyDelayedStreams_meanAnOutage_whichUnparksNothing(
            long delay, int others, State expected) {
        group = group.withMaxDeliveries(2);
        capacity = 1_000;
        reject(0);
        reject(0);
        reject(1);
        for (long i = 0; i < others; i++) {
            reject(2 + i, delay);
        }

        reject(1);

        assertThat(stream(0).state()).isEqualTo(State.PARKED);
        assertThat(stream(1).state()).isEqualTo(expected);
    }

    @Test
    void retryByAnOperator_doesNotEndAnOutage() {
        group = group.withMaxDeliveries(2);
        for (long sequence = 0; sequence < 100; sequence++) {
            reject(sequence);
        }
        group =
                group.resumeStreams(
                        group.parkedOrDelayedStreams(/* streamId= */ null, _ -> true),
                        FailedStream::retry);

        reject(0);

        assertThat(stream(0).state()).isEqualTo(State.DELAYED);
    }

    @Test
    void retriesOfParkedStreams_doNotHideAnOutage() {
        group = group.withMaxDeliveries(2);
        capacity = 1_000;
        for (long sequence = 0; sequence < 200; sequence++) {
            reject(sequence, sequence < 100 ? Rejection.PARK : Rejection.BACKOFF);
        }
        group =
                group.resumeStreams(
                        group.parkedOrDelayedStreams(/* streamId= */ null, _ -> true),
                        FailedStream::retry);

        reject(199);

        assertThat(stream(199).attempts().failureCount()).isEqualTo(2);
        assertThat(stream(199).state()).isEqualTo(State.DELAYED);
    }

    @Test
    void exhaustedStreamOfAnEarlierRelease_isParked() throws IOException {
        byte[] row = "[0, 4, 9, \"EXHAUSTED\", 0, 5, 0, 0, 17, 2]".getBytes(UTF_8);

        FailedStream stream = FailedStreamCodec.readRow("s", GroupStateCodec.parse(row).iterator());

        assertThat(stream.state()).isEqualTo(State.PARKED);
        assertThat(stream.attempts().failureCount()).isEqualTo(5);
        assertThat(stream.attempts().reason()).isEqualTo(new FailedStream.Reason(17, 2));
    }

    private FailedStream heldBack() {
        return stream(HELD_BACK);
    }

    private FailedStream stream(long sequence) {
        return Objects.requireNonNull(
                group.partitions().getFirst().failedStreams().find("s" + sequence));
    }

    private void crashOnRetry(long sequence) {
        var progress = StreamRetryProgress.of(0, stream(sequence), sequence + 1, 1);
        var retry =
                new RetriedEvent(
                        sequence,
                        0,
                        progress,
                        /* isProbe= */ true,
                        /* isSuspect= */ false,
                        /* hasPriority= */ true);
        group =
                group.markPoisonSuspects(
                        retry, /* isSole= */ true, NOW_MILLIS, GroupManager.DEFAULT_BACKOFF_MILLIS);
    }

    private void crash(long sequence) {
        var event = new UnacknowledgedEvents.Event(0, sequence, "s" + sequence, 0);
        group =
                group.markPoisonSuspects(
                        MEMBER.id(),
                        new UnacknowledgedEvents(Map.of(0, sequence + 1), event),
                        NOW_MILLIS,
                        0);
    }

    private void reject(long sequence) {
        reject(sequence, Rejection.BACKOFF);
    }

    private void reject(long sequence, long delay) {
        RejectedEvent event =
                new RejectedEvent(
                        new Rejection(0, sequence, "down", delay),
                        new UnacknowledgedEvents.Event(0, sequence, "s" + sequence, 0),
                        OptionalLong.empty());
        FailedStream known = group.partitions().getFirst().failedStreams().find("s" + sequence);
        List<StreamRetryProgress> retries =
                known == null
                        ? List.of()
                        : List.of(StreamRetryProgress.of(0, known, sequence + 1, 1));
        ConsumerGroup acknowledged =
                group.applyRetryProgress(retries)
                        .advanceCheckpoints(MEMBER.id(), Map.of(0, sequence + 1));
        RejectionApplier applier =
                new RejectionApplier(
                        group,
                        acknowledged,
                        GroupManager.DEFAULT_BACKOFF_MILLIS,
                        capacity,
                        NOW_MILLIS);
        group = applier.apply(List.of(event), sender);
    }
}
