package io.sierra.cluster.consistency;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.TestCluster;
import io.sierra.cluster.replica.CutWritePause;
import io.sierra.cluster.transport.MessageKinds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the coordinator on node 0 of three; the test simulates the other two nodes. */
final class CutCoordinatorTest {
    private static final long NUMBER = 7;

    private final List<CutWritePause> pauses = new ArrayList<>();
    private final List<Sent> sent = new ArrayList<>();
    private List<Integer> nodes = List.of(1, 2);
    private boolean isRejecting;
    private final CutCoordinator coordinator =
            new CutCoordinator(
                    0,
                    2,
                    pauses::add,
                    this::send,
                    () -> nodes,
                    _ -> CompletableFuture.completedFuture(0L));

    private record Sent(int node, byte kind) {}

    /** Simulates node 1, which leads both partitions and responds immediately; node 2 hangs. */
    private boolean send(int node, byte[] message) {
        byte kind = message[0];
        sent.add(new Sent(node, kind));
        long number = ByteBuffer.wrap(message, 1, Long.BYTES).getLong();
        if (node == 1 && kind == MessageKinds.PAUSE) {
            if (isRejecting) {
                isRejecting = false;
                deliver(1, MessageKinds.REJECTED, number);
            } else {
                ByteBuffer paused = ByteBuffer.allocate(33).put(MessageKinds.PAUSED);
                paused.putLong(number).putInt(0).putLong(5).putInt(1).putLong(8);
                coordinator.onMessage(1, paused.flip());
                deliver(1, MessageKinds.SURE, number);
            }
        }
        return true;
    }

    private void deliver(int node, byte kind, long number) {
        coordinator.onMessage(node, ByteBuffer.allocate(9).put(kind).putLong(number).flip());
    }

    @Test
    void unresponsiveNonLeader_isSkippedOnRetry() throws IOException {
        assertThat(coordinator.takeCut(false))
                .isEqualTo(new CutCoordinator.PartitionEnds(List.of(5L, 8L), true));
        assertThat(sent).containsOnlyOnce(new Sent(2, MessageKinds.PAUSE));
    }

    @Test
    void unresponsiveNode_isSkippedByLaterCuts_untilAnAttemptFails() throws IOException {
        assertThat(coordinator.takeCut(false).areOfOneInstant()).isTrue();
        assertThat(coordinator.takeCut(false).areOfOneInstant()).isTrue();
        assertThat(sent).containsOnlyOnce(new Sent(2, MessageKinds.PAUSE));

        sent.clear();
        isRejecting = true;
        assertThat(coordinator.takeCut(false).areOfOneInstant()).isTrue();
        assertThat(sent).contains(new Sent(2, MessageKinds.PAUSE));
    }

    @Test
    void nodeThatRejectsThePause_isRetried() throws IOException {
        nodes = List.of(1);
        isRejecting = true;
        assertThat(coordinator.takeCut(false))
                .isEqualTo(new CutCoordinator.PartitionEnds(List.of(5L, 8L), true));
    }

    /** Two concurrent coordinators must not double the length of a node's pause. */
    @Test
    void node_pausesForOneCoordinatorAtATime() throws InterruptedException {
        deliver(1, MessageKinds.PAUSE, NUMBER);
        deliver(2, MessageKinds.PAUSE, NUMBER);
        assertThat(pauses).hasSize(1);
        assertThat(sent).containsExactly(new Sent(2, MessageKinds.REJECTED));

        deliver(2, MessageKinds.GO_ON, NUMBER);
        deliver(2, MessageKinds.PAUSE, NUMBER);
        assertThat(pauses).hasSize(1);

        deliver(1, MessageKinds.GO_ON, NUMBER);
        TestCluster.await(
                "the next one has its turn",
                () -> {
                    deliver(2, MessageKinds.PAUSE, NUMBER);
                    return pauses.size() == 2;
                });
    }
}
