package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.TestCluster;
import io.sierra.cluster.replica.WriterPause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Node 0 of three; the test plays the other two. */
final class SnapshotCoordinatorTest {
    private static final long NUMBER = 7;

    private final List<WriterPause> pauses = new ArrayList<>();
    private final List<Sent> sent = new ArrayList<>();
    private List<Integer> nodes = List.of(1, 2);
    private boolean isRefusing;
    private final SnapshotCoordinator finder =
            new SnapshotCoordinator(
                    0,
                    2,
                    pauses::add,
                    this::send,
                    () -> nodes,
                    _ -> CompletableFuture.completedFuture(0L));

    private record Sent(int node, byte kind) {}

    /** Node 1 leads both partitions and answers at once, node 2 hangs. */
    private boolean send(int node, byte[] message) {
        byte kind = message[0];
        sent.add(new Sent(node, kind));
        long number = ByteBuffer.wrap(message, 1, Long.BYTES).getLong();
        if (node == 1 && kind == MessageKinds.PAUSE) {
            if (isRefusing) {
                isRefusing = false;
                tell(1, MessageKinds.REFUSED, number);
            } else {
                ByteBuffer standing = ByteBuffer.allocate(33).put(MessageKinds.PAUSED);
                standing.putLong(number).putInt(0).putLong(5).putInt(1).putLong(8);
                finder.onMessage(1, standing.flip());
                tell(1, MessageKinds.SURE, number);
            }
        }
        return true;
    }

    private void tell(int node, byte kind, long number) {
        finder.onMessage(node, ByteBuffer.allocate(9).put(kind).putLong(number).flip());
    }

    @Test
    void nodeThatHangs_isNotWaitedForAgain_ifItLeadsNothing() throws IOException {
        assertThat(finder.find()).isEqualTo(new SnapshotCoordinator.Ends(List.of(5L, 8L), true));
        assertThat(sent).containsOnlyOnce(new Sent(2, MessageKinds.PAUSE));
    }

    @Test
    void nodeThatRefuses_isAskedAgain() throws IOException {
        nodes = List.of(1);
        isRefusing = true;
        assertThat(finder.find()).isEqualTo(new SnapshotCoordinator.Ends(List.of(5L, 8L), true));
    }

    /** Two snapshot coordinators must not pause the node twice as long. */
    @Test
    void nodeStandsForOneAtATime() throws InterruptedException {
        tell(1, MessageKinds.PAUSE, NUMBER);
        tell(2, MessageKinds.PAUSE, NUMBER);
        assertThat(pauses).hasSize(1);
        assertThat(sent).containsExactly(new Sent(2, MessageKinds.REFUSED));

        tell(2, MessageKinds.GO_ON, NUMBER);
        tell(2, MessageKinds.PAUSE, NUMBER);
        assertThat(pauses).hasSize(1);

        tell(1, MessageKinds.GO_ON, NUMBER);
        TestCluster.await(
                "the next one has its turn",
                () -> {
                    tell(2, MessageKinds.PAUSE, NUMBER);
                    return pauses.size() == 2;
                });
    }
}
