package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.agent.AppendRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class AppendRouterTest {
    private static final int PARTITION = 3;
    private static final Duration TICK = Duration.ofMillis(20);

    private final TestClient client = new TestClient();

    /** The node to which the client is connected. */
    private final RouterTestNode node = new RouterTestNode(0);

    private final RouterTestNode second = new RouterTestNode(1);
    private final RouterTestNode third = new RouterTestNode(2);

    private AppendRequest offer() {
        AppendRequest request = client.append(PARTITION);
        assertThat(node.router.offer(request)).isNull();
        return request;
    }

    private List<AppendRequest> offer(int count) {
        List<AppendRequest> requests = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            requests.add(offer());
        }
        return requests;
    }

    private static NewEvent eventOf(AppendRequest request) {
        return request.events().getFirst();
    }

    private static EventId idOf(AppendRequest request) {
        return Objects.requireNonNull(eventOf(request).id());
    }

    private void lead(RouterTestNode leader) {
        for (RouterTestNode each : List.of(node, second, third)) {
            each.setLeader(PARTITION, leader.index);
        }
    }

    /** Elects a leader and completes one append, so that later appends are pipelined. */
    private void leadAndServe(RouterTestNode leader) {
        lead(leader);
        AppendRequest first = offer();
        node.deliverTo(leader);
        leader.store(0);
        leader.deliverTo(node);
        assertThat(client.answerTo(first)).isInstanceOf(AppendResult.Appended.class);
    }

    @Test
    void offer_localLeader_receivesAppendWithIdButWithoutTimestamp() {
        lead(node);
        AppendRequest request = offer();
        NewEvent event = eventOf(node.accepted.getFirst());
        assertThat(RouterTestNode.PARTITIONING.partitionNamedBy(idOf(node.accepted.getFirst())))
                .isEqualTo(PARTITION);
        assertThat(event.timestampMillis()).isEqualTo(NewEvent.NOW);
        assertThat(client.answerTo(request)).isNull();
        AppendResult result = node.store(0);
        assertThat(client.answerTo(request)).isEqualTo(result);
        assertThat(node.sent).isEmpty();
    }

    @Test
    void offer_remoteLeader_returnsItsResult() {
        lead(second);
        AppendRequest request = offer();
        node.deliverTo(second);
        AppendResult result = second.store(0);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
        assertThat(node.accepted).isEmpty();
    }

    @Test
    void appendDeferredByCompatibilityCheck_isSentLaterInOrder() {
        leadAndServe(second);
        node.isGateOpen = false;
        List<AppendRequest> requests = offer(2);
        node.pass(TICK);
        assertThat(node.sent).isEmpty();

        node.isGateOpen = true;
        node.pass(TICK);
        for (AppendRequest request : requests) {
            node.deliverTo(second);
            AppendResult result = second.store(0);
            second.deliverTo(node);
            assertThat(client.answerTo(request)).isEqualTo(result);
        }
    }

    @Test
    void appendDeferredByTheLeader_isStoredLater() {
        leadAndServe(second);
        second.isGateOpen = false;
        AppendRequest request = offer();
        node.deliverTo(second);
        second.deliverTo(node);
        assertThat(second.accepted).isEmpty();

        second.isGateOpen = true;
        node.pass(TICK);
        node.deliverTo(second);
        AppendResult result = second.store(0);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void offer_withoutLeader_waitsForElection() {
        AppendRequest request = offer();
        node.pass(TICK);
        assertThat(node.sent).isEmpty();
        lead(second);
        node.deliverTo(second);
        AppendResult result = second.store(0);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void appendsQueuedWithoutLeader_areSentInOrderAfterElection() {
        List<AppendRequest> requests = offer(5);
        lead(second);
        requests.addAll(offer(2));
        node.deliverTo(second);
        assertThat(second.accepted).as("the first one alone").hasSize(1);
        second.store(0);
        second.deliverTo(node);
        requests.add(offer());
        node.deliverTo(second);
        assertThat(second.accepted).hasSize(7);
        for (int sequence = 1; sequence < 8; sequence++) {
            second.store(sequence);
        }
        second.deliverTo(node);
        for (int sequence = 0; sequence < 8; sequence++) {
            assertThat(client.answerTo(requests.get(sequence)))
                    .isInstanceOfSatisfying(AppendResult.Appended.class, new SequenceIs(sequence));
        }
    }

    private record SequenceIs(long sequence) implements Consumer<AppendResult.Appended> {
        @Override
        public void accept(AppendResult.Appended appended) {
            assertThat(appended.firstPartitionSequence()).isEqualTo(sequence);
        }
    }

    @Test
    void leaderChange_resendsInFlightAppendsWithSameIds() {
        leadAndServe(second);
        List<AppendRequest> requests = offer(3);
        node.deliverTo(second);
        List<EventId> ids = second.accepted.stream().map(AppendRouterTest::idOf).toList();
        lead(third);
        List<EventId> idsOfThird = new ArrayList<>();
        for (int sequence = 1; sequence < 4; sequence++) {
            node.deliverTo(third);
            idsOfThird.add(idOf(third.accepted.getFirst()));
            third.store(sequence);
            third.deliverTo(node);
        }
        assertThat(idsOfThird).isEqualTo(ids);
        assertThat(requests)
                .allSatisfy(request ->
                        assertThat(client.answerTo(request))
                                .isInstanceOf(AppendResult.Appended.class));
        second.reject(new Failure.OutcomeUnknown(PARTITION));
        second.store(9);
        second.deliverTo(node); // stale responses; a second reply would fail the test
        assertThat(client.answers()).isEqualTo(4);
    }

    @Test
    void localLeaderStepsDown_appendsGoToNewLeader() {
        leadAndServe(node);
        List<AppendRequest> requests = offer(2);
        EventId id = idOf(node.accepted.getFirst());
        node.reject(new Failure.OutcomeUnknown(PARTITION));
        node.reject(new Failure.NoLeader(PARTITION));
        lead(second);
        node.deliverTo(second);
        assertThat(idOf(second.accepted.getFirst())).isEqualTo(id);
        second.store(1);
        second.deliverTo(node);
        node.deliverTo(second);
        second.store(2);
        second.deliverTo(node);
        assertThat(requests)
                .allSatisfy(request ->
                        assertThat(client.answerTo(request))
                                .isInstanceOf(AppendResult.Appended.class));
    }

    @Test
    void appendSentToFormerLeader_isRetriedInsteadOfForwarded() {
        node.setLeader(PARTITION, second.index);
        second.setLeader(PARTITION, third.index);
        second.rejection = new Failure.NoLeader(PARTITION);
        AppendRequest request = offer();
        node.deliverTo(second);
        assertThat(second.sent).as("the answer").hasSize(1);
        second.deliverTo(node);
        assertThat(node.sent).isEmpty();
        second.rejection = null;
        node.pass(TICK);
        node.deliverTo(second);
        AppendResult result = second.store(0);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void remoteLeaderShutdown_isRetriedAtNewLeader() {
        lead(second);
        second.rejection = new Failure.ShuttingDown();
        AppendRequest request = offer();
        node.deliverTo(second);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isNull();
        lead(third);
        node.deliverTo(third);
        AppendResult result = third.store(0);
        third.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void responseTimeout_triggersRetry() {
        leadAndServe(second);
        AppendRequest request = offer();
        node.sent.clear();
        node.pass(Duration.ofMillis(999));
        assertThat(node.sent).isEmpty();
        node.pass(Duration.ofMillis(1));
        node.deliverTo(second);
        AppendResult result = second.store(1);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    /** The first attempt may still be queued in the mailbox that rejects the second attempt. */
    @Test
    void mailboxFullOnRetry_reportsUnknownOutcome() {
        leadAndServe(second);
        AppendRequest request = offer();
        node.deliverTo(second);
        node.pass(Duration.ofSeconds(1));
        second.rejection = new Failure.MailboxFull(1);
        node.deliverTo(second);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isNull();
        node.pass(RouterTestNode.TIMEOUT);
        assertThat(client.answerTo(request))
                .isEqualTo(new Refused(new Failure.OutcomeUnknown(PARTITION)));
    }

    @Test
    void mailboxFullOnFirstAttempt_isReportedToClient() {
        lead(second);
        second.rejection = new Failure.MailboxFull(1);
        AppendRequest request = offer();
        node.deliverTo(second);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(new Refused(new Failure.MailboxFull(1)));
    }

    @Test
    void droppedMessage_isResentAfterATick() {
        lead(second);
        node.canSend = false;
        AppendRequest request = offer();
        node.canSend = true;
        node.pass(TICK);
        node.deliverTo(second);
        AppendResult result = second.store(0);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void leaderDisconnects_appendsWaitForNewLeader() {
        leadAndServe(second);
        AppendRequest request = offer();
        node.deliverTo(second);
        node.router.onNodeDown(second.index);
        assertThat(node.sent).isEmpty();
        lead(third);
        node.deliverTo(third);
        assertThat(idOf(third.accepted.getFirst())).isEqualTo(idOf(second.accepted.getFirst()));
        AppendResult result = third.store(1);
        third.deliverTo(node);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void lostMessage_isNotOvertakenByLaterAppends() {
        leadAndServe(second);
        List<AppendRequest> requests = offer(3);
        node.sent.removeFirst();
        node.deliverTo(second);
        assertThat(second.accepted).isEmpty();
        second.deliverTo(node);
        node.pass(TICK);
        for (int sequence = 1; sequence < 4; sequence++) {
            node.deliverTo(second);
            AppendResult result = second.store(sequence);
            second.deliverTo(node);
            assertThat(client.answerTo(requests.get(sequence - 1))).isEqualTo(result);
        }
    }

    @Test
    void timeout_reportsUnknownOutcomeOnlyIfAppendWasSent() {
        AppendRequest request = offer();
        node.pass(RouterTestNode.TIMEOUT.minusNanos(1));
        assertThat(client.answerTo(request)).isNull();
        node.pass(Duration.ofNanos(1));
        assertThat(client.answerTo(request))
                .isEqualTo(new Refused(new Failure.NoLeader(PARTITION)));

        lead(second);
        request = offer();
        node.deliverTo(second);
        node.pass(RouterTestNode.TIMEOUT);
        assertThat(client.answerTo(request))
                .isEqualTo(new Refused(new Failure.OutcomeUnknown(PARTITION)));
    }

    @Test
    void duplicateMessages_areProcessedOnce() {
        lead(second);
        AppendRequest request = offer();
        node.sent.add(node.sent.getFirst());
        node.deliverTo(second);
        assertThat(second.accepted).hasSize(1);
        assertThat(second.sent).isEmpty();
        AppendResult result = second.store(0);
        second.sent.add(second.sent.getFirst());
        second.deliverTo(node); // a second reply would fail the test
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void offer_fullQueue_isRejected() {
        offer(AppendQueue.CAPACITY);
        assertThat(node.router.offer(client.append(PARTITION)))
                .isEqualTo(
                        new Failure.MailboxFull(RouterTestNode.PARTITIONING.bucketOf(PARTITION)));
        assertThat(node.router.offer(client.append(PARTITION - 1))).isNull();
    }

    @Test
    void close_failsPendingAppends() {
        AppendRequest waiting = offer();
        node.setLeader(PARTITION - 1, second.index);
        AppendRequest underWay = client.append(PARTITION - 1);
        assertThat(node.router.offer(underWay)).isNull();
        node.router.close();
        assertThat(client.answerTo(waiting)).isEqualTo(new Refused(new Failure.ShuttingDown()));
        assertThat(client.answerTo(underWay))
                .isEqualTo(new Refused(new Failure.OutcomeUnknown(PARTITION - 1)));
        assertThat(node.router.offer(client.append(PARTITION)))
                .isEqualTo(new Failure.ShuttingDown());
    }

    @Test
    void remoteAppend_isAcknowledgedOnceVisibleLocally() {
        lead(second);
        node.showUpTo(7);
        AppendRequest request = offer();
        node.deliverTo(second);
        AppendResult result = second.store(7);
        second.deliverTo(node);
        assertThat(client.answerTo(request)).isNull();
        node.showUpTo(8);
        assertThat(client.answerTo(request)).isEqualTo(result);
        node.router.close();
        assertThat(client.answers()).isEqualTo(1);
    }

    @Test
    void close_acknowledgesRemoteAppendThatIsNotYetVisible() {
        lead(second);
        node.showUpTo(7);
        AppendRequest request = offer();
        node.deliverTo(second);
        AppendResult result = second.store(7);
        second.deliverTo(node);
        node.router.close();
        assertThat(client.answerTo(request)).isEqualTo(result);
        node.showUpTo(8);
        assertThat(client.answers()).isEqualTo(1);
    }

    static List<Failure> conflicts() {
        StreamId stream = StreamId.of("s");
        return List.of(
                new Failure.WrongExpectedVersion(
                        stream,
                        TestClient.keyOf(PARTITION),
                        new ExpectedVersion.Exactly(4),
                        new CurrentVersion(5)),
                new Failure.EventIdConflict(new EventId(1, 2), stream, 5));
    }

    @ParameterizedTest
    @MethodSource("conflicts")
    void remoteConflict_isReportedOnceConflictingEventsAreVisibleLocally(Failure conflict) {
        lead(second);
        node.showUpTo(7);
        second.showUpTo(9);
        AppendRequest request = offer();
        node.deliverTo(second);
        second.reject(conflict);
        second.deliverTo(node);
        node.showUpTo(8);
        assertThat(client.answerTo(request)).isNull();
        node.showUpTo(9);
        assertThat(client.answerTo(request)).isEqualTo(new Refused(conflict));
    }

    @Test
    void onMessage_malformed_isDropped() {
        AppendRequest request = offer();
        node.router.onMessage(second.index, new byte[] {99, 1, 2, 3});
        lead(node);
        AppendResult result = node.store(0);
        assertThat(client.answerTo(request)).isEqualTo(result);
    }
}
