package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PeerCallsTest {
    private static final int UNREACHABLE = 9;
    private static final long FOREVER = TimeUnit.MINUTES.toNanos(1);

    /** The numbers of the requests that were sent, in order. */
    private final List<Long> sent = new ArrayList<>();

    private final PeerCalls<String> calls =
            new PeerCalls<>((node, message) ->
                    node != UNREACHABLE && sent.add(new MessageReader(message).readLong()));

    private PeerCalls<String>.Call open(int node) {
        return calls.open(
                node, number -> new MessageWriter(Long.BYTES).writeLong(number).toBytes());
    }

    private PeerCalls<String>.Call send(int node) {
        PeerCalls<String>.Call call = open(node);
        assertThat(call.send()).isTrue();
        return call;
    }

    /** Returns once another thread waits for the reply. */
    private static FutureTask<String> awaitInBackground(PeerCalls<String>.Call call) {
        FutureTask<String> result = new FutureTask<>(() -> String.valueOf(call.await(FOREVER)));
        Thread thread = Thread.ofPlatform().start(result);
        while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        return result;
    }

    @Test
    void replies_inAnyOrder_reachTheirCalls() throws Exception {
        FutureTask<String> first = awaitInBackground(send(1));
        var second = send(1);

        calls.onReply(1, sent.get(1), "second");
        calls.onReply(1, sent.get(0), "first");
        calls.onReply(1, sent.get(1), "repeated");

        assertThat(first.get()).isEqualTo("first");
        assertThat(second.await(FOREVER)).isEqualTo("second");
    }

    @Test
    void timeout_leavesTheCallOpen_andAResendKeepsItsNumber() throws IOException {
        var call = send(1);

        assertThat(call.await(TimeUnit.MILLISECONDS.toNanos(1))).isNull();
        assertThat(call.send()).isTrue();
        assertThat(sent.getLast()).isEqualTo(sent.getFirst());

        calls.onReply(1, sent.getFirst(), "slow");
        assertThat(call.await(0)).isEqualTo("slow");
    }

    @Test
    void lateReply_andReplyFromAnotherNode_areIgnored() throws IOException {
        var abandoned = send(1);
        abandoned.close();
        var next = send(1);

        calls.onReply(1, sent.getFirst(), "late");
        calls.onReply(2, sent.getLast(), "other node");

        assertThat(next.await(0)).isNull();
        assertThatThrownBy(() -> abandoned.await(0)).hasMessage("node 1 is not responding");
    }

    @Test
    void nodeThatIsGone_failsOnlyItsOwnCalls() throws IOException {
        FutureTask<String> waiting = awaitInBackground(send(1));
        var other = send(2);

        calls.onNodeDown(1);

        assertThatThrownBy(waiting::get)
                .cause()
                .isInstanceOf(IOException.class)
                .hasMessage("node 1 has disconnected");
        assertThat(other.await(0)).isNull();
        assertThat(send(1).await(0)).isNull();
    }

    @Test
    void droppedRequest_isReported_andLeavesTheCallOpen() throws IOException {
        var call = open(UNREACHABLE);

        assertThat(call.send()).isFalse();
        assertThat(call.await(0)).isNull();
    }

    @Test
    void close_failsWaitingAndLaterCalls() {
        FutureTask<String> waiting = awaitInBackground(send(1));

        calls.close();
        var later = open(1);

        assertThatThrownBy(waiting::get).hasRootCauseMessage("node 1 has disconnected");
        assertThat(later.send()).isFalse();
        assertThatThrownBy(() -> later.await(FOREVER)).hasMessage("node 1 is unavailable");
    }

    @Test
    void interruption_endsTheWait_andKeepsTheFlag() {
        var call = send(1);
        Thread.currentThread().interrupt();

        try {
            assertThatThrownBy(() -> call.await(FOREVER))
                    .isInstanceOf(InterruptedIOException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void whenDone_runsOncePerCall_howeverItEnds() {
        AtomicInteger done = new AtomicInteger();
        var opened = List.of(send(1), send(2), send(3));
        opened.forEach(call -> call.whenDone(done::incrementAndGet));

        calls.onReply(1, sent.getFirst(), "reply");
        assertThat(done).hasValue(1);
        calls.onNodeDown(2);
        assertThat(done).hasValue(2);
        opened.forEach(call -> call.close());
        assertThat(done).hasValue(3);
    }
}
