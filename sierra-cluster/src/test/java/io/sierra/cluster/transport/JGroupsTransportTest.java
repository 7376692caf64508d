package io.sierra.cluster.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.transport.RecordingListener.Hello;
import io.sierra.cluster.transport.RecordingListener.NodeDown;
import io.sierra.cluster.transport.RecordingListener.ReceivedMessage;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
class JGroupsTransportTest {
    private static final int NODES = 4;

    private final int firstPort = TestPorts.forNodes(NODES + 1);
    private final List<TestNode> nodes = new ArrayList<>();

    /** A transport that announces its node index, with the listener that records its events. */
    private record TestNode(int index, JGroupsTransport transport, RecordingListener listener) {}

    @AfterEach
    void closeAll() {
        nodes.forEach(node -> node.transport().close());
    }

    @Test
    void nodesStartedTogether_exchangeHandshakesAndMessages() throws Exception {
        List<Thread> starts = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            TestNode made = make(node, firstPort + node, null);
            starts.add(Thread.ofPlatform().start(() -> startUnchecked(made)));
        }
        for (Thread start : starts) {
            start.join();
        }
        for (TestNode node : nodes) {
            Set<String> heard = new HashSet<>();
            for (int i = 1; i < NODES; i++) {
                heard.add(node.listener().next(Hello.class).text());
            }
            assertThat(heard).hasSize(NODES - 1).doesNotContain("node " + node.index());
        }

        TestNode first = nodes.getFirst();
        TestNode last = nodes.getLast();
        first.transport().setHandshake("changed".getBytes(UTF_8));
        assertThat(last.listener().next(Hello.class).text()).isEqualTo("changed");

        int count = 10_000;
        for (int i = 0; i < count; i++) {
            assertThat(first.transport().send(NODES - 1, ByteBuffer.allocate(4).putInt(i).array()))
                    .isTrue();
        }
        for (int i = 0; i < count; i++) {
            ReceivedMessage arrival = last.listener().next(ReceivedMessage.class);
            assertThat(arrival.node()).isZero();
            assertThat(ByteBuffer.wrap(arrival.message()).getInt()).isEqualTo(i);
        }

        byte[] large = new byte[20_000_000];
        new Random(1).nextBytes(large);
        assertThat(last.transport().send(0, large)).isTrue();
        assertThat(first.listener().next(ReceivedMessage.class).message()).isEqualTo(large);
        assertThat(last.transport().send(0, new byte[0])).isTrue();
        assertThat(first.listener().next(ReceivedMessage.class).message()).isEmpty();
    }

    @Test
    void closedNode_isReportedDown_andReturnsWithNewIncarnation() throws Exception {
        TestNode stays = start(0, null);
        assertThat(stays.transport().send(1, new byte[0])).isFalse();

        TestNode first = start(1, null);
        Hello hello = stays.listener().next(Hello.class);
        assertThat(first.listener().next(Hello.class).node()).isZero();
        assertThat(first.transport().send(0, new byte[1])).isTrue();
        first.transport().close();
        assertThat(stays.listener().next(ReceivedMessage.class).message()).hasSize(1);
        assertThat(stays.listener().next(NodeDown.class))
                .isEqualTo(new NodeDown(1, hello.incarnation()));
        assertThat(stays.transport().send(1, new byte[0])).isFalse();
        assertThat(first.transport().send(0, new byte[0])).isFalse();

        start(1, null);
        assertThat(stays.listener().next(Hello.class).incarnation())
                .isGreaterThan(hello.incarnation());
    }

    @Test
    void severalProcessesOfANode_areAllReported_andTheSelectedOneReceives() throws Exception {
        TestNode first = start(0, null);
        TestNode older = start(1, null);
        Hello hello = first.listener().next(Hello.class);
        assertThat(older.listener().next(Hello.class).node()).isZero();
        first.transport().selectIncarnation(1, hello.incarnation());

        TestNode second = make(1, /* port= */ firstPort + 2, null);
        second.transport().start(second.listener());
        Hello later = first.listener().next(Hello.class);
        assertThat(later.node()).isEqualTo(1);
        assertThat(later.incarnation()).isGreaterThan(hello.incarnation());
        assertThat(older.listener().next(Hello.class)).isEqualTo(later);

        assertThat(first.transport().send(1, new byte[] {7})).isTrue();
        assertThat(older.listener().next(ReceivedMessage.class).message()).containsExactly(7);

        second.transport().close();
        assertThat(first.listener().next(NodeDown.class).incarnation())
                .isEqualTo(later.incarnation());
    }

    @Test
    @SystemTest
    void addressOfDepartedUnlistedNode_isNoLongerContacted() throws Exception {
        TestNode stays = start(0, null);
        int unlisted = firstPort + NODES;
        TestNode moves = make(1, unlisted, null);
        moves.transport().start(moves.listener());
        assertThat(stays.listener().next(Hello.class).node()).isEqualTo(1);
        moves.transport().close();
        assertThat(stays.listener().next(NodeDown.class).node()).isEqualTo(1);

        try (ServerSocket place =
                new ServerSocket(unlisted, 50, InetAddress.getLoopbackAddress())) {
            place.setSoTimeout(2_000); // discovery runs every second
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            assertThatThrownBy(
                            () -> {
                                while (System.nanoTime() - end < 0) {
                                    place.accept().close(); // some attempts may still be in flight
                                }
                            })
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    @SystemTest
    void onlyNodesWithTheSameKey_connect(@TempDir Path directory) throws Exception {
        Path key = directory.resolve("key");
        Path otherKey = directory.resolve("other");
        ClusterKeyFile.create(key);
        ClusterKeyFile.create(otherKey);

        List<TestNode> outsiders = List.of(start(2, otherKey), start(3, null));
        TestNode member = start(0, key);
        TestNode other = start(1, key);
        assertThat(member.listener().next(Hello.class).node()).isEqualTo(1);
        assertThat(other.listener().next(Hello.class).node()).isZero();
        assertThat(member.transport().send(1, "secret".getBytes(UTF_8))).isTrue();
        assertThat(other.listener().next(ReceivedMessage.class).message())
                .asString()
                .isEqualTo("secret");

        // Wait long enough for another round of discovery.
        assertThat(member.listener().poll(2_000)).isNull();
        for (TestNode outsider : outsiders) {
            assertThat(outsider.listener().poll(0)).isNull();
        }
    }

    @Test
    void start_portInUse_throwsWithTheAddress() throws Exception {
        start(0, null);
        assertThatThrownBy(() -> start(0, null))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + firstPort);
    }

    private TestNode start(int node, @Nullable Path keys) throws IOException {
        TestNode made = make(node, firstPort + node, keys);
        made.transport().start(made.listener());
        return made;
    }

    private TestNode make(int node, int port, @Nullable Path keys) {
        List<String> peers =
                new ArrayList<>(
                        IntStream.range(0, NODES)
                                .mapToObj(other -> "localhost:" + (firstPort + other))
                                .toList());
        peers.add("not-there.invalid:5000");
        JGroupsTransport transport =
                new JGroupsTransport(
                        new ClusterOptions(
                                node,
                                NODES,
                                NODES,
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                                peers,
                                /* multicast= */ false,
                                keys,
                                /* moveBytesPerSecond= */ 1,
                                "",
                                /* tlsAddress= */ "",
                                "",
                                Duration.ZERO));
        transport.setHandshake(("node " + node).getBytes(UTF_8));
        TestNode made = new TestNode(node, transport, new RecordingListener());
        nodes.add(made);
        return made;
    }

    private static void startUnchecked(TestNode node) {
        try {
            node.transport().start(node.listener());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
