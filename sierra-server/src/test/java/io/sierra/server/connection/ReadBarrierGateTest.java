package io.sierra.server.connection;

import static io.sierra.server.testing.RespClient.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.FakeCluster;
import io.sierra.server.testing.FakeReadBarriers;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.StoreOptions;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which partitions the reads of a follower wait for, and how often. */
final class ReadBarrierGateTest {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";
    private static final String TRYAGAIN = "-TRYAGAIN ";

    private final List<Integer> asked = new CopyOnWriteArrayList<>();
    private final List<ReadIndexCallback> unanswered = new CopyOnWriteArrayList<>();
    private volatile IntPredicate hasQuorum = _ -> true;
    private volatile int silentPartition = -1;

    private final ReadBarriers barriers = new FakeReadBarriers(this::answerLater);
    private LocalNode node;
    private SierraServer server;
    private RespClient client;

    private void answerLater(ReadIndexCallback receiver, int id) {
        asked.add(id);
        if (id == silentPartition) {
            unanswered.add(receiver);
            return;
        }
        Failure failure = hasQuorum.test(id) ? null : new Failure.NoLeader(id);
        Thread.startVirtualThread(() -> receiver.onResult(0, failure));
    }

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(8, 1).withSegmentSizeBytes(1 << 20);
        node = LocalNode.open(NodeOptions.in(directory).withStore(store));
        server = RealServer.serve(asFollower(), new TestServer.Settings());
        client = new RespClient(server.localAddress());
        client.call("HELLO", "3");
        client.call("EAPPEND", "s", "E");
    }

    /** Returns the standalone node with the read barriers of a cluster node. */
    private Node asFollower() {
        Cluster cluster = new FakeCluster(barriers);
        InvocationHandler handler =
                (_, method, arguments) ->
                        switch (method.getName()) {
                            case "cluster" -> cluster;
                            default -> method.invoke(node, arguments);
                        };
        return (Node)
                Proxy.newProxyInstance(
                        Node.class.getClassLoader(), new Class<?>[] {Node.class}, handler);
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
        node.close();
    }

    private int partitionOf(String stream) {
        return node.partitioning().partitionOf(StreamId.of(stream).defaultPartitionKey());
    }

    @ParameterizedTest
    @ValueSource(strings = {"ESCAN s - +", "XRANGE s - +", "XLEN s", "EXISTS s", "TYPE s"})
    void readOfAStream_needsOnlyItsPartition(String command) throws IOException {
        assertThat(client.call(command.split(" "))).doesNotStartWith("-");

        assertThat(asked).containsExactly(partitionOf("s"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"XRANGE x - +", "XLEN x", "EXISTS s x", "GET x", "EGET " + ID})
    void missingKey_needsAllPartitions(String command) throws IOException {
        assertThat(client.call(command.split(" "))).doesNotStartWith("-");
        assertThat(asked).hasSize(node.partitioning().partitionCount());

        hasQuorum = id -> id == partitionOf("s") || id == partitionOf("x") || id == 0;
        assertThat(client.call(command.split(" "))).startsWith(TRYAGAIN);
    }

    @Test
    void eventWithAClientsId_needsItsOwnPartition() throws IOException {
        client.call("EAPPEND", "s", "E", "EVENT_ID", ID);
        hasQuorum = id -> id != partitionOf("s");
        assertThat(client.call("EGET", ID)).startsWith(TRYAGAIN);

        hasQuorum = _ -> true;
        asked.clear();
        assertThat(client.call("EGET", ID)).contains(ID);
        assertThat(asked).hasSize(2).endsWith(partitionOf("s"));
    }

    @Test
    void streamUnderAnExplicitKey_needsThatPartition() throws IOException {
        String key = new UUID(0, 1L << 46).toString();
        client.send("EAPPEND", "k", "E", "PARTITION_KEY", key);
        long partition = RespReply.read(client).get("partition_id").number();
        assertThat(partition).isNotEqualTo(partitionOf("k"));

        hasQuorum = id -> id != partition;
        assertThat(client.call("XLEN", "k")).startsWith(TRYAGAIN);

        hasQuorum = id -> id == partition || id == partitionOf("k");
        assertThat(client.call("XLEN", "k")).isEqualTo(":1\r\n");
    }

    @Test
    void failedRead_doesNotFailItsNeighbors() throws IOException {
        hasQuorum = id -> id == partitionOf("s");

        client.sendRaw(request("XLEN", "s") + request("XLEN", "x") + request("XLEN", "s"));

        assertThat(client.readFrame()).isEqualTo(":1\r\n");
        assertThat(client.readFrame()).startsWith(TRYAGAIN);
        assertThat(client.readFrame()).isEqualTo(":1\r\n");
    }

    @Test
    void unansweredRead_doesNotHoldUpEarlierReadsOfItsPipeline() throws IOException {
        silentPartition = partitionOf("x");

        client.sendRaw(request("XLEN", "s") + request("XLEN", "x"));

        assertThat(client.readFrame()).isEqualTo(":1\r\n");
        unanswered.forEach(receiver -> receiver.onResult(0, new Failure.NoMajority()));
        assertThat(client.readFrame()).startsWith(TRYAGAIN);
    }

    @Test
    void mixedPipeline_sharesOneBarrier_andEachReadSeesOnlyEarlierAppends() throws IOException {
        client.sendRaw((request("ESVER", "s") + request("EAPPEND", "s", "E")).repeat(200));

        for (int i = 0; i < 200; i++) {
            assertThat(client.readFrame()).isEqualTo(":" + i + "\r\n");
            assertThat(client.readFrame()).doesNotStartWith("-");
        }
        assertThat(asked).filteredOn(id -> id == partitionOf("s")).hasSizeLessThan(20);
    }

    @Test
    void laterInput_isNotCoveredByAnEarlierBarrier() throws IOException {
        client.sendRaw(request("XLEN", "s") + request("EAPPEND", "s", "E") + request("PING"));
        for (int i = 0; i < 3; i++) {
            assertThat(client.readFrame()).doesNotStartWith("-");
        }

        hasQuorum = _ -> false;

        assertThat(client.call("XLEN", "s")).startsWith(TRYAGAIN);
    }

    @Test
    void readInATransaction_needsNoBarrierOnThePartitionOfItsAppend() throws IOException {
        hasQuorum = _ -> false;
        client.call("MULTI");
        client.call("EAPPEND", "s", "E");
        client.call("EXISTS", "s");
        client.call("ESCAN", "x", "-", "+");

        assertThat(client.call("EXEC")).contains("\r\n:1\r\n-");
        assertThat(asked).containsExactly(partitionOf("x"));
    }

    @Test
    void readOnly_lastsUntilReadWriteOrReset() throws IOException {
        hasQuorum = _ -> false;
        for (String end : List.of("READWRITE", "RESET")) {
            client.call("READONLY");
            assertThat(client.call("XLEN", "s")).isEqualTo(":1\r\n");
            assertThat(client.call("ESCAN", "s", "-", "+", "CONSISTENT")).startsWith(TRYAGAIN);

            client.call(end);
            assertThat(client.call("XLEN", "s")).startsWith(TRYAGAIN);
        }
    }

    @Test
    void nodeWithLocalReads_startsEachConnectionAsReadOnly() throws IOException {
        hasQuorum = _ -> false;
        TestServer.Settings settings = new TestServer.Settings();
        settings.readsLocally = true;
        try (SierraServer local = RealServer.serve(asFollower(), settings);
                RespClient reader = new RespClient(local.localAddress())) {
            assertThat(reader.call("XLEN", "s")).isEqualTo(":1\r\n");

            reader.call("READWRITE");
            assertThat(reader.call("XLEN", "s")).startsWith(TRYAGAIN);

            reader.call("RESET");
            assertThat(reader.call("XLEN", "s")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void tieBreakerOfStackExchangeRedis_needsNoQuorum() throws IOException {
        hasQuorum = _ -> false;

        assertThat(client.call("GET", "__Booksleeve_TieBreak")).isEqualTo("_\r\n");
    }
}
