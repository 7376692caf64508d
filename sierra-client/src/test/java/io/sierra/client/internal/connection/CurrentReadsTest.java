package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what the client sends to each kind of server so that its reads are current. */
@Timeout(120)
final class CurrentReadsTest {
    private static final String CLUSTER =
            "+num_partitions\r\n:2\r\n+node\r\n:0\r\n+cluster_id\r\n+c\r\n";
    private static final String SINGLE_SERVER = "%1\r\n+num_partitions\r\n:2\r\n";
    private static final String CURRENT_NODE = "%4\r\n" + CLUSTER + "+reads\r\n+current\r\n";
    private static final String LOCAL_NODE = "%4\r\n" + CLUSTER + "+reads\r\n+local\r\n";

    private static final String NO_QUORUM = "-TRYAGAIN no quorum\r\n";
    private static final String NO_PERMISSION = "-NOPERM no permissions\r\n";
    private static final RespValue RESULT = new RespValue.Int(7);

    /** The commands after each handshake. The node discovery opens a connection at any time. */
    private final Map<Thread, List<String>> receivedByConnection = new ConcurrentHashMap<>();

    private Function<List<String>, String> replies(String hello) {
        return replies(hello, /* failing= */ "", /* failure= */ "");
    }

    private Function<List<String>, String> replies(String hello, String failing, String failure) {
        return words -> {
            String command = String.join(" ", words);
            if (command.startsWith("HELLO") || command.startsWith("INFO")) {
                return hello;
            }
            receivedByConnection
                    .computeIfAbsent(Thread.currentThread(), thread -> new CopyOnWriteArrayList<>())
                    .add(command);
            if (command.equals(failing)) {
                return failure;
            }
            return command.startsWith("READ") ? "+OK\r\n" : ":7\r\n";
        };
    }

    private static RetryingCommandSender dispatcher(boolean readsLocally, NodeAddress... nodes) {
        NodeConnector connector =
                NodeConnector.of(
                        /* tls= */ null,
                        /* user= */ null,
                        "",
                        "",
                        List.of(nodes),
                        /* discovers= */ false,
                        readsLocally,
                        /* clusterId= */ null);
        return new RetryingCommandSender(List.of(nodes), connector, Duration.ofMinutes(1), 2);
    }

    private static RemoteCall<RespValue> scan(int partition) {
        return RemoteCall.query(List.of("EPSCAN", partition), partition, RespReader::read);
    }

    private static RemoteCall<RespValue> lookup() {
        return RemoteCall.read(List.of("EGET"), RemoteCall.ANY_PARTITION, RespReader::read);
    }

    private List<String> commandsOfLookupConnection() {
        return receivedByConnection.values().stream()
                .filter(ofConnection -> ofConnection.contains("EGET"))
                .findAny()
                .orElseThrow();
    }

    /** Runs a query and a lookup, and returns their connection's commands up to the next call. */
    private List<String> commandsOfReads(
            boolean readsLocally, Function<List<String>, String> replies) throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher = dispatcher(readsLocally, node.address)) {
            node.serve(replies);
            assertThat(dispatcher.call(scan(1))).isEqualTo(RESULT);
            assertThat(dispatcher.call(lookup())).isEqualTo(RESULT);
            assertThat(dispatcher.ping().join()).isEqualTo(RESULT);
            List<String> commands = commandsOfLookupConnection();
            return commands.subList(0, commands.indexOf("PING"));
        }
    }

    @Test
    void singleServer_getsOnlyTheReads() throws IOException {
        assertThat(commandsOfReads(/* readsLocally= */ true, replies(SINGLE_SERVER)))
                .containsExactly("EPSCAN 1", "EGET");
    }

    @Test
    void currentNode_getsOnlyTheReads() throws IOException {
        assertThat(commandsOfReads(/* readsLocally= */ false, replies(CURRENT_NODE)))
                .containsExactly("EPSCAN 1", "EGET");
    }

    @Test
    void localNode_answersQueriesLocally_butNotLookups() throws IOException {
        assertThat(commandsOfReads(/* readsLocally= */ false, replies(LOCAL_NODE)))
                .containsExactly("EPSCAN 1", "READWRITE", "EGET", "READONLY");
    }

    @Test
    void localReads_applyToQueries_butNotToLookups() throws IOException {
        assertThat(commandsOfReads(/* readsLocally= */ true, replies(CURRENT_NODE)))
                .containsExactly("READONLY", "EPSCAN 1", "READWRITE", "EGET", "READONLY");
    }

    @Test
    void localReads_withoutThePermission_stayCurrent() throws IOException {
        assertThat(
                        commandsOfReads(
                                /* readsLocally= */ true,
                                replies(CURRENT_NODE, "READONLY", NO_PERMISSION)))
                .containsSubsequence("READONLY", "EPSCAN 1", "EGET")
                .doesNotContain("READWRITE");
    }

    @Test
    void readsBeforeTheHandshake_areSentInOrder_inTheModeOfTheConnection() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        dispatcher(/* readsLocally= */ false, node.address)) {
            List<CompletableFuture<RespValue>> reads =
                    List.of(dispatcher.start(lookup()), dispatcher.start(scan(1)));
            node.serve(replies(LOCAL_NODE));

            assertThat(reads).map(CompletableFuture::join).containsOnly(RESULT);
            assertThat(commandsOfLookupConnection())
                    .containsExactly("READWRITE", "EGET", "READONLY", "EPSCAN 1");
        }
    }

    /** Such a node is too old, but the user may lack the permission for the version check. */
    @Test
    void nodeThatReportsNoReadMode_isNotUsed() throws IOException {
        try (FakeNode node = new FakeNode()) {
            node.serve(replies("%3\r\n" + CLUSTER));

            assertThatThrownBy(() -> node.connector(/* discovers= */ false).open(node.address))
                    .hasMessage("the server's reply has no field reads");
        }
    }

    @Test
    void readThatANodeRejects_movesToAnotherNode() throws IOException {
        assertReadMoves(NO_QUORUM);
    }

    @Test
    void readThatANodeLeavesUnanswered_movesToAnotherNode() throws IOException {
        assertReadMoves(/* replyOfFirstNode= */ "");
    }

    @Test
    void readBehindAPartitionWithoutAQuorum_overtakesIt() throws IOException {
        CompletableFuture<String> election = new CompletableFuture<>();
        Function<List<String>, String> healthy = replies(CURRENT_NODE);
        Function<List<String>, String> replies =
                words -> words.contains("0") ? election.join() : healthy.apply(words);
        try (FakeNode first = new FakeNode();
                FakeNode second = new FakeNode();
                RetryingCommandSender dispatcher =
                        dispatcher(/* readsLocally= */ false, first.address, second.address)) {
            first.serve(replies);
            second.serve(replies);
            CompletableFuture<RespValue> blocked = dispatcher.start(scan(0));

            assertThat(dispatcher.call(scan(1))).isEqualTo(RESULT);
            assertThat(blocked).isNotDone();
        } finally {
            election.complete(NO_QUORUM);
        }
    }

    private void assertReadMoves(String replyOfFirstNode) throws IOException {
        try (FakeNode cutOff = new FakeNode();
                FakeNode healthy = new FakeNode();
                RetryingCommandSender dispatcher =
                        dispatcher(/* readsLocally= */ false, cutOff.address, healthy.address)) {
            cutOff.serve(replies(CURRENT_NODE, "EPSCAN 0", replyOfFirstNode));
            healthy.serve(replies(CURRENT_NODE));

            assertThat(dispatcher.call(scan(0))).isEqualTo(RESULT);
        }
    }
}
