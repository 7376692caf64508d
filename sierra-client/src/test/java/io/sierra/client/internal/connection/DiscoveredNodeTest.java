package io.sierra.client.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.resp.ExpectedNode;
import io.sierra.client.resp.RespReader;
import io.sierra.protocol.id.NodeProof;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests what the client sends to an address that a listed node has advertised. */
@Timeout(120)
final class DiscoveredNodeTest {
    private static final String CLUSTER_ID = "c";
    private static final long UP_SINCE_MILLIS = 1_000;

    private final FakeNode listed = new FakeNode();
    private final FakeNode advertised = new FakeNode();

    /** The commands that have arrived at the advertised address. */
    private final List<List<String>> received = new CopyOnWriteArrayList<>();

    DiscoveredNodeTest() throws IOException {}

    @AfterEach
    void closeNodes() throws IOException {
        listed.close();
        advertised.close();
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static String hello(int index) {
        return "%4\r\n"
                + (bulk("num_partitions") + ":2\r\n")
                + (bulk("node") + ":" + index + "\r\n")
                + (bulk("cluster_id") + bulk(CLUSTER_ID))
                + (bulk("reads") + bulk("current"));
    }

    private static UnaryOperator<String> proofOf(String clusterId, int node, long upSinceMillis) {
        return challenge ->
                bulk(NodeProof.of(clusterId, node, upSinceMillis, challenge.getBytes(UTF_8)));
    }

    /**
     * Node 1 leads both partitions, and node 0 has a replica of the first. Reads return the node.
     */
    private Function<List<String>, String> node(int index, UnaryOperator<String> identify) {
        String info =
                """
                cluster_this_node:%d
                cluster_node_0:state=up,up_since_millis=5,client_address=%s
                cluster_node_1:state=up,up_since_millis=%d,client_address=%s
                cluster_partition_0:leader=1,voters=0+1
                cluster_partition_1:leader=1,voters=1
                """
                        .formatted(index, listed.address, UP_SINCE_MILLIS, advertised.address);
        return words -> {
            if (index == 1) {
                received.add(words);
            }
            return switch (words.get(0)) {
                case "EIDENTIFY" -> identify.apply(words.get(1));
                case "HELLO" -> hello(index);
                case "INFO" -> bulk(info);
                default -> ":" + index + "\r\n";
            };
        };
    }

    private NodeConnector connector(boolean readsLocally) {
        return NodeConnector.of(
                /* tls= */ null,
                "app",
                "secret",
                "",
                List.of(listed.address),
                /* discovers= */ true,
                readsLocally,
                /* clusterId= */ null);
    }

    private NodeConnector connectorThatExpectsNode1() {
        NodeConnector connector = connector(/* readsLocally= */ false);
        connector
                .discovered()
                .put(advertised.address, new ExpectedNode(CLUSTER_ID, 1, UP_SINCE_MILLIS));
        return connector;
    }

    static Stream<UnaryOperator<String>> otherServers() {
        return Stream.of(
                proofOf("another cluster", 1, UP_SINCE_MILLIS),
                proofOf(CLUSTER_ID, 2, UP_SINCE_MILLIS),
                proofOf(CLUSTER_ID, 1, UP_SINCE_MILLIS + 1),
                challenge -> proofOf(CLUSTER_ID, 1, UP_SINCE_MILLIS).apply("an earlier challenge"),
                challenge -> "-NOAUTH Authentication required.\r\n",
                challenge -> "+OK\r\n",
                challenge -> "$2000000000\r\n",
                challenge -> "HTTP/1.1 400 Bad Request\r\n");
    }

    @ParameterizedTest
    @MethodSource("otherServers")
    void otherServer_getsOnlyTheChallenge(UnaryOperator<String> identify) {
        advertised.serve(node(1, identify));

        assertThatThrownBy(() -> connectorThatExpectsNode1().open(advertised.address))
                .hasMessage("the server did not prove that it is node 1 of the cluster");
        assertThat(received).extracting(words -> words.get(0)).containsExactly("EIDENTIFY");
    }

    @Test
    void silentServer_timesOut() {
        advertised.serve(node(1, challenge -> ""));

        assertThatThrownBy(() -> connectorThatExpectsNode1().open(advertised.address, 50))
                .isInstanceOf(IOException.class);
        assertThat(received).noneMatch(words -> words.contains("secret"));
    }

    @Test
    void everyConnection_startsWithANewChallenge() throws IOException {
        advertised.serve(node(1, proofOf(CLUSTER_ID, 1, UP_SINCE_MILLIS)));
        listed.serve(node(0, challenge -> "-ERR a listed address needs no proof\r\n"));
        NodeConnector connector = connectorThatExpectsNode1();
        connector.open(listed.address).connection().close();

        connector.open(advertised.address).connection().close();
        connector.open(advertised.address).connection().close();

        assertThat(received)
                .extracting(words -> words.get(0))
                .containsExactly("EIDENTIFY", "HELLO", "INFO", "EIDENTIFY", "HELLO", "INFO");
        assertThat(received.get(0).get(1)).hasSize(32).isNotEqualTo(received.get(3).get(1));
    }

    /** Returns a dispatcher once it has discovered node 1. */
    private RetryingCommandSender routingDispatcher(boolean readsLocally)
            throws InterruptedException {
        listed.serve(node(0, challenge -> "-ERR a listed address needs no proof\r\n"));
        advertised.serve(node(1, proofOf(CLUSTER_ID, 1, UP_SINCE_MILLIS)));
        RetryingCommandSender dispatcher =
                new RetryingCommandSender(
                        List.of(listed.address), connector(readsLocally), Duration.ofMinutes(1), 2);
        while (dispatcher.call(query(1)) != 1) {
            Thread.sleep(5);
        }
        return dispatcher;
    }

    private static RemoteCall<Long> query(int partition) {
        return RemoteCall.query(List.of("EPSCAN", partition), partition, RespReader::number);
    }

    @Test
    void appendsAndReads_goToTheLeader() throws InterruptedException {
        try (RetryingCommandSender dispatcher = routingDispatcher(/* readsLocally= */ false)) {
            assertThat(dispatcher.call(query(0))).isOne();
            assertThat(dispatcher.call(RemoteCall.of(List.of("EAPPEND"), 0, RespReader::number)))
                    .isOne();
            assertThat(dispatcher.call(query(RemoteCall.ANY_PARTITION))).isZero();
        }
    }

    @Test
    void localQueries_stayOnAReplica_butLookupsGoToTheLeader() throws InterruptedException {
        try (RetryingCommandSender dispatcher = routingDispatcher(/* readsLocally= */ true)) {
            assertThat(dispatcher.call(query(0))).isZero();
            assertThat(dispatcher.call(RemoteCall.read(List.of("EGET"), 0, RespReader::number)))
                    .isOne();
        }
    }
}
