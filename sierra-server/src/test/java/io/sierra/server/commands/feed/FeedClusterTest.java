package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.erase.Tombstone;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that tokens are valid on every node, including nodes that hold no replica. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
final class FeedClusterTest {
    @Test
    @SystemTest
    void deletedEvents_areAGapOrDelivered_onEachNode_withOrWithoutAReplica(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 5, 3)) {
            cluster.startAll();
            try (FeedClient client = new FeedClient(cluster.connect(0))) {
                for (String stream : List.of("other{a}", "order-1{a}", "cart-1{a}", "order-2{a}")) {
                    client.append(stream, "E");
                }
                RealCluster.awaitValue(
                        "all nodes have confirmed their protocol",
                        () -> client.poll("", "SINCE", "FIRST", "DRYRUN").token().contains("@"),
                        true);
                for (String stream : List.of("other{a}", "cart-1{a}")) {
                    RealCluster.awaitValue(
                            "the trim succeeds",
                            () -> !client.call("ETRIM", stream, "ALL").isError(),
                            true);
                }
            }
            for (int node = 0; node < 5; node++) {
                try (FeedClient client = new FeedClient(cluster.connect(node))) {
                    assertThat(client.drain("", "COMPLETE", "STREAMPREFIX", "order-").streams())
                            .containsExactly("order-1{a}", "order-2{a}");
                    Object[] poll = {"EFEED", "COMPLETE", "STREAMPREFIX", "cart-"};
                    RealCluster.awaitValue(
                            "the poll fails",
                            () ->
                                    client.call(poll)
                                            .text()
                                            .startsWith("EXPIRED events of stream 'cart-1{a}'"),
                            true);
                    assertThat(
                                    client.drain(
                                                    "",
                                                    "SINCE",
                                                    0,
                                                    "COMPLETE",
                                                    "STREAMPREFIX",
                                                    "cart-")
                                            .streams())
                            .containsExactly("cart-1{a}");
                    assertThat(
                                    client.drain(
                                                    "",
                                                    "SINCE",
                                                    "FIRST",
                                                    "COMPLETE",
                                                    "STREAMPREFIX",
                                                    "cart-")
                                            .streams())
                            .isEmpty();
                }
            }
        }
    }

    @Test
    void replay_keepsTheOrderOfEventsThatOtherNodesHaveJustAcknowledged(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 2, 1)) {
            cluster.startAll();
            cluster.awaitPlacement();
            try (FeedClient writer = new FeedClient(cluster.connect(0));
                    FeedClient consumer = new FeedClient(cluster.connect(1))) {
                String token = consumer.drain("").token();
                List<String> streams = appendInDistinctMilliseconds(writer, 12);

                for (String stream : streams) {
                    Page page = consumer.poll(token, "COUNT", 1);
                    assertThat(page.streams()).containsExactly(stream);
                    token = page.token();
                }
            }
        }
    }

    @Test
    @SystemTest
    void replay_returnsNoEventThatWasErasedAfterItWasReadAhead(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 2, 1)) {
            cluster.startAll();
            try (FeedClient writer = new FeedClient(cluster.connect(0));
                    FeedClient consumer = new FeedClient(cluster.connect(1))) {
                List<String> streams = appendInDistinctMilliseconds(writer, 40);
                Page page = consumer.poll("", "COUNT", 4, "BLOCK", 10_000);
                for (int next = 4; next < streams.size(); next += 4) {
                    writer.run("EERASE", streams.get(next + 1), "-", "+");

                    page = consumer.poll(page.token(), "COUNT", 4, "BLOCK", 10_000);

                    assertThat(page.streams()).isEqualTo(streams.subList(next, next + 4));
                    assertThat(page.names().get(1)).isEqualTo(Tombstone.ERASED_NAME);
                }
            }
        }
    }

    @Test
    @SystemTest
    void groupConsumer_movesBetweenNodes_withItsPartitionsAndItsAck(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 4, 3)) {
            cluster.startAll();
            GroupConsumer consumer = new GroupConsumer("a");
            List<String> appended;
            List<String> delivered = new ArrayList<>();
            try (FeedClient client = new FeedClient(cluster.connect(0))) {
                appended = GroupConsumer.appendStreams(client, "order-", 24);
            }
            for (int i = 0; i < 9; i++) {
                try (FeedClient client = new FeedClient(cluster.connect(i % 4))) {
                    delivered.addAll(consumer.poll(client, "COUNT", 2, "BLOCK", 10_000).streams());
                    assertThat(GroupConsumer.members(client)).hasSize(1);
                }
            }
            assertThat(delivered).doesNotHaveDuplicates();

            cluster.stop(0);
            try (FeedClient client = new FeedClient(cluster.connect(1))) {
                while (!delivered.containsAll(appended)) {
                    RespReply reply = client.call(consumer.command("BLOCK", 10_000));
                    if (reply.isError()) {
                        assertThat(reply.text()).matches("(TRYAGAIN|CLUSTERDOWN|TIMEOUT) .*");
                    } else {
                        Page page = FeedClient.pageOf(reply);
                        delivered.addAll(page.streams());
                        consumer.token = page.token();
                    }
                }
            }
        }
    }

    @Test
    @SystemTest
    void acknowledgedEvents_neverReturn_whileConsumersJoinLeaveAndChangeNodes(
            @TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            try (FeedClient first = new FeedClient(cluster.connect(0));
                    FeedClient second = new FeedClient(cluster.connect(1))) {
                GroupConsumer a = new GroupConsumer("a");
                GroupConsumer b = new GroupConsumer("b");
                for (int round = 0; round < 3; round++) {
                    List<String> appended = GroupConsumer.appendStreams(first, round + "-", 24);
                    List<String> delivered = new ArrayList<>(a.poll(first, "COUNT", 4).streams());
                    a.poll(first, "LEAVE");
                    delivered.addAll(a.poll(second).streams());
                    delivered.addAll(b.poll(second).streams());
                    delivered.addAll(b.poll(second, "BLOCK", 10).streams());
                    delivered.addAll(a.poll(second).streams()); // acknowledges revoked partitions
                    delivered.addAll(a.drain(first));
                    delivered.addAll(b.drain(second));
                    b.poll(second, "LEAVE");

                    assertThat(delivered).containsExactlyInAnyOrderElementsOf(appended);
                }
            }
        }
    }

    @Test
    @SystemTest
    @Timeout(value = 25, threadMode = ThreadMode.SEPARATE_THREAD)
    void groupConsumer_continuesBesidePartitionsWithoutAReplica(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 1)) {
            cluster.startAll();
            try (FeedClient client = new FeedClient(cluster.connect(0))) {
                ClusterStatus status = awaitEvenSpread(cluster);
                GroupConsumer.appendStreams(client, "order-", 40);
                GroupConsumer consumer = new GroupConsumer("a");
                consumer.poll(client, "COUNT", 1, "BLOCK", 10_000);
                int groupPartition =
                        (int)
                                client.run("ESCAN", "$group-g", "-", "+")
                                        .events()
                                        .getFirst()
                                        .get("partition_id")
                                        .number();
                int lost = status.partitions().get(groupPartition).leader() == 1 ? 2 : 1;
                String endToken = client.poll("", "FROM", "LATEST", "BLOCK", 1).token();
                cluster.stop(lost);

                Page page = consumer.poll(client, "BLOCK", 10_000);

                assertThat(page.isCaughtUp()).isFalse();
                assertThat(page.events())
                        .isNotEmpty()
                        .extracting(event ->
                                status.partitions().get(event.get("partition_id").asInt()).leader())
                        .doesNotContain(lost);
                assertThat(client.error("EFEED", "AFTER", endToken, "BLOCK", 1))
                        .as("a caught-up poll without a group")
                        .startsWith("TRYAGAIN");
            }
        }
    }

    /** Waits until each of three nodes leads its share of the eight partitions. */
    private static ClusterStatus awaitEvenSpread(RealCluster cluster) throws InterruptedException {
        while (true) {
            ClusterStatus status = Objects.requireNonNull(cluster.node(0).cluster()).status();
            int[] led = new int[3];
            status.partitions().stream()
                    .filter(each -> each.leader() >= 0 && each.voters().size() == 1)
                    .forEach(each -> led[each.leader()]++);
            Arrays.sort(led);
            if (Arrays.equals(led, new int[] {2, 3, 3})) {
                return status;
            }
            Thread.sleep(5);
        }
    }

    @Test
    @SystemTest
    void token_movesBetweenNodes_withoutFalseAlarms(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 4, 3)) {
            cluster.startAll();
            List<String> appended = new ArrayList<>();
            List<String> delivered = new ArrayList<>();
            String token = "";
            for (int i = 0; i < 24; i++) {
                // The next node may not have learned of the events that the token has passed.
                try (FeedClient client = new FeedClient(cluster.connect(i % 4))) {
                    appended.add("order-" + i);
                    client.append(appended.getLast(), "Placed");
                    Page page = client.poll(token, "BLOCK", 10_000);
                    delivered.addAll(page.streams());
                    token = page.token();
                }
            }
            cluster.stop(0);
            try (FeedClient client = new FeedClient(cluster.connect(1))) {
                while (delivered.size() < appended.size()) {
                    Page page = client.poll(token, "BLOCK", 10_000);
                    delivered.addAll(page.streams());
                    token = page.token();
                }
                assertThat(delivered).containsExactlyInAnyOrderElementsOf(appended);
                assertThat(client.poll("", "BLOCK", 10_000).streams()).isEqualTo(appended);

                FeedToken ahead = FeedToken.decode(token.getBytes(UTF_8));
                ahead.next()[0] += 100;
                assertThat(client.error("EFEED", "AFTER", ahead.encode(), "BLOCK", 10_000))
                        .startsWith("DIVERGED");
            }
        }
    }

    /** Two leaders order their events only by the millisecond. */
    private static List<String> appendInDistinctMilliseconds(FeedClient writer, int count)
            throws IOException {
        List<String> streams = IntStream.range(0, count).mapToObj(i -> "order-" + i).toList();
        for (String stream : streams) {
            writer.append(stream, "E");
            long acknowledgedMillis = System.currentTimeMillis();
            while (System.currentTimeMillis() == acknowledgedMillis) {
                Thread.onSpinWait();
            }
        }
        return streams;
    }
}
