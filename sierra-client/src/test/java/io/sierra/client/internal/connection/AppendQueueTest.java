package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class AppendQueueTest {
    private static final class Node implements AppendQueue.Destination {
        final List<RemoteCall<?>> received = new ArrayList<>();
        boolean isAbandoned;
        boolean failsNextSend;

        @Override
        public void send(RemoteCall<?> call, long timeoutNanos) {
            if (failsNextSend) {
                failsNextSend = false;
                throw new IllegalStateException("cannot send");
            }
            received.add(call);
        }

        @Override
        public boolean isAbandoned() {
            return isAbandoned;
        }
    }

    private final Node former = new Node();
    private final Node next = new Node();
    private Node leader = former;
    private final AtomicLong queuedBytes = new AtomicLong();
    private final AppendQueue queue = new AppendQueue(call -> leader, queuedBytes);

    private RemoteCall<RespValue> append() {
        RemoteCall<RespValue> call = RemoteCall.of(List.of("EAPPEND"), 0, RespReader::read);
        queue.add(call, /* timeoutNanos= */ 0);
        return call;
    }

    private static void reply(RemoteCall<RespValue> call) {
        call.result.complete(new RespValue.Null());
    }

    @Test
    void newLeader_getsAppendsOnlyAfterTheEarlierOnesHaveCompleted() {
        RemoteCall<RespValue> first = append();
        RemoteCall<RespValue> second = append();
        leader = next;
        RemoteCall<RespValue> third = append();
        reply(first);
        RemoteCall<RespValue> fourth = append();
        assertThat(former.received).containsExactly(first, second);
        assertThat(next.received).isEmpty();

        reply(second);

        assertThat(next.received).containsExactly(third, fourth);
        assertThat(queuedBytes).hasValue(0);
    }

    @Test
    void lostAppends_areResentInCallOrder_beforeLaterOnes() {
        RemoteCall<RespValue> first = append();
        RemoteCall<RespValue> second = append();
        queue.pause(first);
        RemoteCall<RespValue> third = append();
        leader = next;
        queue.pause(second);
        queue.resend(second);
        assertThat(next.received).isEmpty();

        queue.resend(first);

        assertThat(former.received).containsExactly(first, second);
        assertThat(next.received).containsExactly(first, second, third);
    }

    @Test
    void appendThatFailsWhilePaused_releasesLaterOnes() {
        RemoteCall<RespValue> first = append();
        queue.pause(first);
        RemoteCall<RespValue> second = append();
        assertThat(queue.startedBefore(second.startedNanos + 1)).containsExactly(first, second);
        assertThat(queue.startedBefore(first.startedNanos)).isEmpty();

        first.result.completeExceptionally(new IllegalStateException());
        queue.resend(first);

        assertThat(former.received).containsExactly(first, second);
        assertThat(queuedBytes).hasValue(0);
    }

    @Test
    void appendThatCannotBeSent_failsAlone() {
        RemoteCall<RespValue> first = append();
        queue.pause(first);
        RemoteCall<RespValue> second = append();
        leader = next;
        next.failsNextSend = true;

        queue.resend(first);
        RemoteCall<RespValue> third = append();

        assertThat(first.result).isCompletedExceptionally();
        assertThat(next.received).containsExactly(second, third);
    }

    @Test
    void appendOnAnAbandonedConnection_holdsBackNothing() {
        append();
        leader = next;
        RemoteCall<RespValue> second = append();

        former.isAbandoned = true;
        queue.sendReady(/* timeoutNanos= */ 0);

        assertThat(next.received).containsExactly(second);
    }

    @Test
    void waitingTrim_holdsBackNothing() {
        RemoteCall<RespValue> trim = RemoteCall.waiting(List.of("ETRIM"), 0, RespReader::read);
        queue.add(trim, /* timeoutNanos= */ 0);
        leader = next;
        RemoteCall<RespValue> whileInFlight = append();
        queue.pause(trim);
        RemoteCall<RespValue> whilePaused = append();

        assertThat(next.received).containsExactly(whileInFlight, whilePaused);
    }
}
