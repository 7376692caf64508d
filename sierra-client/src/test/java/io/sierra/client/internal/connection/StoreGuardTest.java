package io.sierra.client.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.SierraClient;
import io.sierra.client.UnavailableException;
import io.sierra.client.resp.RespReader;
import io.sierra.protocol.id.NodeProof;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a client stays with its store. Each node answers a command with its store's id. */
@Timeout(120)
final class StoreGuardTest {
    private static final String NOT_READY = "";
    private static final String CLUSTER_ID = "00000000-0000-0000-0000-000000000001";

    private final List<Node> nodes = List.of(new Node(0), new Node(1), new Node(2));
    private final Node first = nodes.get(0);
    private final Node second = nodes.get(1);

    /** The stores that have received an append. */
    private final List<String> appendedTo = new CopyOnWriteArrayList<>();

    private final class Node {
        final FakeNode fake = new FakeNode();
        final Semaphore handshakes = new Semaphore(0);
        final int index;
        volatile String store = "own";

        Node(int index) throws IOException {
            this.index = index;
            fake.serve(this::replyTo);
        }

        void replaceWith(String other) throws IOException {
            store = other;
            fake.cut();
        }

        private String replyTo(List<String> words) {
            if (words.get(0).equals("EAPPEND")) {
                appendedTo.add(store);
            }
            return switch (words.get(0)) {
                case "HELLO" -> hello();
                case "INFO" -> bulk(info());
                case "EIDENTIFY" ->
                        bulk(NodeProof.of(CLUSTER_ID, index, 5, words.get(1).getBytes(UTF_8)));
                case "WHO" -> ":" + index + "\r\n";
                default -> bulk(store);
            };
        }

        private String hello() {
            handshakes.release();
            String id = store;
            return "%6\r\n+num_partitions\r\n:1\r\n+reads\r\n+current\r\n"
                    + ("+node\r\n:" + index + "\r\n")
                    + ("+cluster_id\r\n" + bulk(id.equals("own") ? CLUSTER_ID : id))
                    + ("+store_id\r\n" + bulk(id))
                    + "+store_ancestors\r\n"
                    + (id.equals("restored") ? "*1\r\n+own\r\n" : "*0\r\n");
        }

        /** The second node leads the client's store. */
        private String info() {
            if (!store.equals("own")) {
                return "";
            }
            return """
            cluster_this_node:%d
            cluster_node_0:state=up,up_since_millis=5,client_address=%s
            cluster_node_1:state=up,up_since_millis=5,client_address=%s
            cluster_partition_0:leader=1,voters=0+1
            """
                    .formatted(index, first.fake.address, second.fake.address);
        }
    }

    StoreGuardTest() throws IOException {}

    @AfterEach
    void closeNodes() throws IOException {
        for (Node node : nodes) {
            node.fake.close();
        }
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static SierraClient.Builder listing(Node... listed) {
        return SierraClient.builder()
                .nodes(Stream.of(listed).map(node -> node.fake.address + "").toArray(String[]::new))
                .timeout(Duration.ofMinutes(1));
    }

    private static String append(RetryingCommandSender dispatcher) {
        return dispatcher.call(RemoteCall.of(List.of("EAPPEND"), 0, RespReader::read)).toString();
    }

    private static void awaitNode(RetryingCommandSender dispatcher, int keyHash, Node node)
            throws InterruptedException {
        while (dispatcher.call(RemoteCall.of(List.of("WHO"), keyHash, RespReader::number))
                != node.index) {
            Thread.sleep(5);
        }
    }

    /** Returns a dispatcher that lists the first node and appends to the discovered second. */
    private RetryingCommandSender discovering() throws InterruptedException {
        RetryingCommandSender dispatcher =
                first.fake.dispatcher(first.fake.connector(/* discovers= */ true), 1);
        awaitNode(dispatcher, 0, second);
        return dispatcher;
    }

    @Test
    void start_ignoresTheStoreOfAMinority() {
        first.store = "other";
        for (int i = 0; i < 10; i++) { // the client starts at a random node
            try (SierraClient client = listing(first, second, nodes.get(2)).lazy().connect()) {
                assertThat(client.command("EAPPEND").join()).hasToString("own");
            }
        }
    }

    @Test
    void start_failsOnATie() {
        first.store = "other";
        assertThatThrownBy(listing(first, second)::connect)
                .isInstanceOf(UnavailableException.class)
                .hasMessage(
                        "the listed addresses lead to different stores: other at %s, own at %s."
                                + " List only the nodes of one store",
                        first.fake.address, second.fake.address);
    }

    @Test
    void start_succeedsBeforeTheClusterHasFormed_butAppendsWait() throws InterruptedException {
        first.store = NOT_READY;
        try (SierraClient client = listing(first).connect()) {
            CompletableFuture<?> append = client.command("EAPPEND");
            first.handshakes.acquire(4);
            assertThat(appendedTo).isEmpty();

            first.store = "own";
            assertThat(append.join()).hasToString("own");
        }
    }

    /** A start succeeds only for this failure, and localhost often has a second IP address. */
    @Test
    void nodeThatIsNotReady_isReported_althoughTheNextIpAddressRefuses() throws IOException {
        first.store = NOT_READY;
        NodeConnector connector = first.fake.connector(/* discovers= */ false);
        List<InetAddress> resolved =
                List.of(
                        InetAddress.getAllByName("127.0.0.1")[0],
                        InetAddress.getAllByName("::1")[0]);

        assertThatThrownBy(() -> connector.openAny(first.fake.address, resolved, 60_000))
                .isInstanceOf(StoreGuard.NotReadyException.class);
    }

    @Test
    void namedCluster_isTheOnlyOneUsed() throws Exception {
        first.store = "other";
        try (SierraClient client = listing(first, second).clusterId(CLUSTER_ID).connect()) {
            first.replaceWith("restored");
            second.replaceWith("restored");
            CompletableFuture<?> append = client.command("EAPPEND");
            second.handshakes.acquire(second.handshakes.availablePermits() + 3);

            second.store = "own";
            assertThat(append.join()).hasToString("own");
        }
    }

    @Test
    void unrelatedStore_failsCallsAsNotStored() throws IOException {
        NodeConnector connector = first.fake.connector(/* discovers= */ false);
        connector.open(first.fake.address).connection().close();
        first.replaceWith("other");
        assertThatThrownBy(() -> connector.open(first.fake.address))
                .isInstanceOf(IOException.class);

        try (RetryingCommandSender dispatcher =
                new RetryingCommandSender(
                        List.of(first.fake.address), connector, Duration.ofMillis(100), 1)) {
            assertThatThrownBy(() -> append(dispatcher))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining(
                            "%s leads to store other, but this client uses store own. If the store"
                                    + " was replaced on purpose, restart the application",
                            first.fake.address);
        }
        assertThat(appendedTo).isEmpty();
    }

    @Test
    void unrelatedStore_isSkipped_untilTheListedAddressReturns() throws Exception {
        try (RetryingCommandSender dispatcher = discovering()) {
            first.replaceWith("other");
            awaitNode(dispatcher, RemoteCall.READ, second);
            assertThat(append(dispatcher)).isEqualTo("own");

            first.replaceWith("own");
            awaitNode(dispatcher, RemoteCall.READ, first);
        }
    }

    @Test
    void successor_isFollowed_althoughADiscoveredLeaderStillAnswers() throws Exception {
        try (RetryingCommandSender dispatcher = discovering()) {
            first.replaceWith("restored");

            awaitNode(dispatcher, 0, first);
            assertThat(append(dispatcher)).isEqualTo("restored");
        }
    }
}
