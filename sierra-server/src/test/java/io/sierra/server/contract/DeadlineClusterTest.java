package io.sierra.server.contract;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests deadlines on three nodes, with a leader whose clock is wrong and a leader that stops. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class DeadlineClusterTest {
    private static final int ORDERS = 24;

    @TempDir private Path directory;

    private final List<ShiftedClock> clocks =
            List.of(new ShiftedClock(), new ShiftedClock(), new ShiftedClock());

    @Test
    void deadlines_fireOnceAndNeverEarly() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            clocks.getFirst().shift(Duration.ofHours(1));
            cluster.deadlines = index -> DeadlineOptions.DEFAULT.withClock(clocks.get(index));
            cluster.startAll();
            try (RespClient client = cluster.connect(1)) {
                long due = System.currentTimeMillis() + Duration.ofMinutes(30).toMillis();
                for (int i = 0; i < ORDERS; i++) {
                    assertThat(call(client, "EAPPEND order-" + i + " Placed"))
                            .doesNotStartWith("-");
                    assertThat(call(client, "ELATER " + due + " order-" + i + " Expired"))
                            .contains("due");
                }
                await("node 0 leads an order", () -> ledByFirstNode(cluster).findAny().isPresent());
                int led = ledByFirstNode(cluster).findFirst().orElseThrow();
                long before = System.currentTimeMillis();
                String reply = call(client, "ELATER +30m order-" + led + " Expired");
                assertThat(Long.parseLong(reply.substring(reply.lastIndexOf(':') + 1).strip()))
                        .as("the duration counts from the clocks of the majority")
                        .isBetween(before + 1_799_000, before + 2_000_000);
                assertThat(call(client, "EAPPEND order-" + led + " Paid EXPECTED_VERSION 0"))
                        .doesNotStartWith("-");

                cluster.stop(0);
                clocks.get(1).shift(Duration.ofHours(1));
                clocks.get(2).shift(Duration.ofHours(1));

                int late = (led + 1) % ORDERS;
                await("all have fired", () -> !call(client, "ELATERS").contains("order"));
                assertThat(call(client, "EAPPEND order-" + late + " Paid EXPECTED_VERSION 0"))
                        .startsWith("-WRONGVER");
                for (int i = 0; i < ORDERS; i++) {
                    assertThat(call(client, "ESVER order-" + i)).isEqualTo(":1\r\n");
                    assertThat(call(client, "ESCAN order-" + i + " 1 1"))
                            .contains(i == led ? "Paid" : "Expired");
                }
            }
        }
    }

    @Test
    void retryOfATransaction_returnsTheFirstReply_althoughItsDeadlineHasNoId() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            String id = "0198c5f1-0000-7000-8000-000000000001";
            List<String> replies = new ArrayList<>();
            for (int node = 0; node < 3; node++) {
                try (RespClient client = cluster.connect(node)) {
                    call(client, "MULTI");
                    call(client, "EAPPEND order Placed EVENT_ID " + id);
                    call(client, "ELATER +1h order Expired");
                    call(client, "ELATER +1h {order}:reminder Due");
                    replies.add(call(client, "EXEC"));
                }
            }
            assertThat(replies).containsOnly(replies.getFirst()).first().asString().contains("due");
        }
    }

    private static IntStream ledByFirstNode(RealCluster cluster) {
        return IntStream.range(0, ORDERS)
                .filter(i ->
                        cluster.node(0)
                                .isLeader(
                                        cluster.node(0)
                                                .partitioning()
                                                .partitionOf(
                                                        StreamId.of("order-" + i)
                                                                .defaultPartitionKey())));
    }

    private static String call(RespClient client, String command) {
        try {
            return client.call(command.split(" "));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
