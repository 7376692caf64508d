package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the memory and the order of large appends that one node forwards to another. */
final class LargeAppendRoutingTest implements AppendMemory {
    private static final int PARTITION = 3;
    private static final int LARGE_BYTES = 3 << 20;

    private final TestClient client = new TestClient();
    private final RouterTestNode node = new RouterTestNode(0);
    private final RouterTestNode leader = new RouterTestNode(1);
    private long limitBytes = 2 * LARGE_BYTES;
    private long usedBytes;

    @Override
    public @Nullable Failure tryReserve(long lengthBytes) {
        if (usedBytes + lengthBytes > limitBytes) {
            return new Failure.MemoryFull(lengthBytes, limitBytes);
        }
        usedBytes += lengthBytes;
        return null;
    }

    @Override
    public void release(long lengthBytes) {
        usedBytes -= lengthBytes;
    }

    @BeforeEach
    void proveTheLeader() {
        leader.router.setAppendMemory(this);
        node.setLeader(PARTITION, leader.index);
        var _ = offer(10);
        node.deliverTo(leader);
        leader.store(0);
        leader.deliverTo(node);
    }

    private static NewEvent event(int payloadBytes) {
        byte[] payload = new byte[payloadBytes];
        new Random(payloadBytes).nextBytes(payload);
        return NewEvent.of("file", "Uploaded", payload);
    }

    private AppendRequest offer(int payloadBytes) {
        AppendRequest request = client.append(PARTITION, List.of(event(payloadBytes)));
        assertThat(node.router.offer(request)).isNull();
        return request;
    }

    @Test
    void forwardedAppend_holdsMemoryUntilItIsAnswered_andItsDuplicateHoldsNone() {
        limitBytes = 3 * LARGE_BYTES;
        AppendRequest request = offer(LARGE_BYTES);
        node.sent.add(node.sent.getFirst());
        node.deliverTo(leader);
        assertThat(usedBytes).isBetween((long) LARGE_BYTES, LARGE_BYTES + 1_000L);

        AppendResult result = leader.store(1);
        leader.deliverTo(node);

        assertThat(usedBytes).isZero();
        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @Test
    void appendThatDoesNotFit_isRejectedWithoutEffect_andTheNextIsStored() {
        limitBytes = LARGE_BYTES / 2;
        AppendRequest large = offer(LARGE_BYTES);
        AppendRequest small = offer(10);
        node.deliverTo(leader);
        leader.deliverTo(node);
        assertThat(leader.accepted).isEmpty();
        assertThat(client.answerTo(large))
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        refused ->
                                assertThat(refused.failure())
                                        .isInstanceOf(Failure.MemoryFull.class));

        node.deliverTo(leader);
        leader.deliverTo(node);
        node.pass(Duration.ofMillis(20));
        node.deliverTo(leader);
        AppendResult result = leader.store(1);
        leader.deliverTo(node);

        assertThat(client.answerTo(small)).isEqualTo(result);
    }

    @Test
    void slowAppend_whoseResentCopyDoesNotFit_isAnsweredByTheOriginal() {
        AppendRequest request = offer(LARGE_BYTES);
        node.deliverTo(leader);
        node.pass(Duration.ofSeconds(2));
        assertThat(node.sent).hasSize(1);
        node.deliverTo(leader);
        assertThat(leader.accepted).hasSize(1);

        AppendResult result = leader.store(1);
        leader.deliverTo(node);

        assertThat(client.answerTo(request)).isEqualTo(result);
    }

    @ParameterizedTest(name = "was sent: {0}")
    @ValueSource(booleans = {false, true})
    void appendToAFrozenLeader_hasAnUnknownOutcome_onlyIfItWasSentWhole(boolean wasSent) {
        limitBytes = 0;
        node.frozenNode = 2;
        node.setLeader(PARTITION, node.frozenNode);
        AppendRequest request = offer(LARGE_BYTES);
        if (wasSent) {
            assertThat(node.stalled.getFirst().drain()).isNotNull();
        }
        node.pass(Duration.ofSeconds(2));

        node.setLeader(PARTITION, leader.index);
        assertThat(node.stalled.getLast().drain()).isNull();
        node.deliverTo(leader);
        leader.deliverTo(node);
        node.pass(RouterTestNode.TIMEOUT);

        assertThat(client.answerTo(request))
                .extracting("failure")
                .isInstanceOf(wasSent ? Failure.OutcomeUnknown.class : Failure.MemoryFull.class);
    }

    @Test
    void appendThatTimesOutBeforeItIsSent_isNotStored() {
        node.frozenNode = leader.index;
        AppendRequest request = offer(LARGE_BYTES);

        node.pass(RouterTestNode.TIMEOUT);

        assertThat(client.answerTo(request))
                .isEqualTo(new AppendResult.Refused(new Failure.NoLeader(PARTITION)));
        assertThat(node.stalled.getFirst().drain()).isNull();
    }

    @Test
    void laterAppend_waitsForTheLargeOne_whichItWouldOvertake() {
        var _ = offer(LARGE_BYTES);
        var _ = offer(10);
        assertThat(node.sent).hasSize(1);

        node.deliverTo(leader);
        leader.store(1);
        leader.deliverTo(node);

        assertThat(node.sent).hasSize(1);
    }

    @Test
    void streamedAppend_hasTheUsualEncoding_untilItIsWithdrawn() {
        var command =
                new Command.AppendMany(
                        TestClient.keyOf(PARTITION),
                        List.of(event(0), event(LARGE_BYTES), event(200)));
        var append =
                new AppendForwardingMessage.Append(
                        7, 8, 9, command, /* reportsIdConflictLast= */ true);
        StreamedAppend streamed = new StreamedAppend(command);
        StreamedMessage queued = streamed.messageOf(append);
        assertThat(streamed.messageOf(append).drain()).isEqualTo(append.toBytes());

        assertThat(streamed.withdraw()).as("none has arrived").isFalse();

        assertThat(queued.drain()).isNull();
    }
}
