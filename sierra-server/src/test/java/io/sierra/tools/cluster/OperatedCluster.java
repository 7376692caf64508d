package io.sierra.tools.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.admin.AdminListener;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A real cluster of eight partitions, and the steps with which an operator follows advice. */
final class OperatedCluster implements AutoCloseable {
    static final int PARTITIONS = 8;

    /** The {@code replication.factor} of a node that does not set it. */
    static final int DEFAULT_REPLICAS = 0;

    private static final int LIMIT_SECONDS = 90;
    private static final int POLL_MILLIS = 150;

    final RealCluster nodes;
    private final Path home;

    /** The streams that {@link #assertHealthy} has written, with one event each. */
    private final List<String> streams = new ArrayList<>();

    /** Prepares {@code machines} directories and addresses, without starting a node. */
    OperatedCluster(Path home, int machines, int replicas) {
        this.home = home;
        nodes = new RealCluster(home, machines, replicas);
        nodes.access =
                index ->
                        new AccessControlOptions(
                                null, null, nodes.data(index).resolve("users.acl"), false);
        int firstPort = TestPorts.forNodes(machines);
        nodes.clientPort = index -> firstPort + index;
        nodes.advertised = index -> "127.0.0.1:" + (firstPort + index);
    }

    void start(int nodeCount, int... indexes) throws IOException {
        for (int index : indexes) {
            nodes.start(index, index, nodeCount);
        }
    }

    void stop(int... indexes) {
        for (int index : indexes) {
            nodes.stop(index);
        }
    }

    /** Moves the data of a stopped node away, and returns its new location. */
    Path moveAway(int index) throws IOException {
        return Files.move(
                nodes.data(index), Files.createTempDirectory(home, "old").resolve("data"));
    }

    /** Restarts a node with an empty data directory, and returns the location of its old data. */
    Path replaceDisk(int nodeCount, int index) throws IOException {
        stop(index);
        Path old = moveAway(index);
        start(nodeCount, index);
        return old;
    }

    /** Runs a command line, whose words are separated by spaces, with the address of a node. */
    CommandLineResult run(int node, String line) {
        return runLocally(line, "--address", nodes.address(node));
    }

    CommandLineResult runLocally(String line, String... more) {
        return CommandLineResult.of(
                home,
                Stream.concat(Stream.of(line.split(" ", -1)), Stream.of(more))
                        .toArray(String[]::new));
    }

    /** Repeats a command until it exits with 0, and returns its output. */
    String succeed(int node, String line) throws Exception {
        return poll(() -> run(node, line), result -> result.exitCode() == 0).out();
    }

    /** Repeats a command until it prints {@code expected}, and returns all its output. */
    String awaitOutput(int node, String line, int exitCode, String expected) throws Exception {
        CommandLineResult result =
                poll(
                        () -> run(node, line),
                        it ->
                                it.exitCode() == exitCode
                                        && (it.out() + it.err()).contains(expected));
        return result.out() + result.err();
    }

    String awaitStatus(int node, int exitCode, String expected) throws Exception {
        return awaitOutput(node, "cluster status", exitCode, expected);
    }

    static <T> T poll(Callable<T> action, Predicate<T> isDone) throws Exception {
        long start = System.nanoTime();
        while (true) {
            T result = action.call();
            if (isDone.test(result)) {
                return result;
            }
            assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start))
                    .as("seconds waited; the last result is %s", result)
                    .isLessThan(LIMIT_SECONDS);
            Thread.sleep(POLL_MILLIS);
        }
    }

    static MatchResult find(String text, String regex) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + regex + " in: " + text));
    }

    /** Returns the arguments of the first command that the advice quotes. */
    static String commandIn(String advice) {
        return find(advice, "`sierradb ([^`]+)`").group(1);
    }

    /** Starts the empty node whose flags the advice names. */
    void startEmptyNodeOf(String advice) throws IOException {
        MatchResult flags =
                find(advice, "an empty node with --node-index (\\d+) --node-count (\\d+)");
        int index = Integer.parseInt(flags.group(1));
        assertThat(nodes.data(index)).doesNotExist();
        start(Integer.parseInt(flags.group(2)), index);
    }

    /** Returns the response of a node's admin port. */
    String httpGet(int node, String path) throws IOException {
        SierraServer server = nodes.server(node);
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (AdminListener admin =
                        AdminListener.start(
                                new InetSocketAddress(loopback, 0),
                                Set.of(),
                                nodes.node(node),
                                server::status,
                                List::of,
                                server::adoptConnection);
                Socket socket = new Socket(loopback, admin.localAddress().getPort())) {
            String request = "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    /** Returns a partition key of the given partition. */
    String keyOf(int node, int partitionId) {
        Random random = new Random(partitionId);
        return Stream.generate(() -> new PartitionKey(random.nextLong(), random.nextLong()))
                .filter(key -> nodes.node(node).partitioning().partitionOf(key) == partitionId)
                .findFirst()
                .orElseThrow()
                .toString();
    }

    /**
     * Waits until the cluster consists of exactly these nodes, no node reports a problem, and every
     * partition accepts an append and still has the events of the earlier calls.
     */
    void assertHealthy(int... members) throws Exception {
        for (int node : members) {
            poll(() -> run(node, "cluster status"), status -> isHealthy(status, members.length));
        }
        try (RespClient client = nodes.connect(members[0])) {
            for (int id = 0; id < PARTITIONS; id++) {
                String stream = "客户-" + streams.size();
                String key = keyOf(members[0], id);
                poll(
                        () ->
                                client.callWithText(
                                        "EAPPEND",
                                        stream,
                                        "Checked",
                                        "PARTITION_KEY",
                                        key,
                                        "EXPECTED_VERSION",
                                        "empty"),
                        reply -> !reply.startsWith("-") || reply.startsWith("-WRONGVER"));
                streams.add(stream);
            }
            for (int i = 0; i < streams.size(); i++) {
                String stream = streams.get(i);
                String key = keyOf(members[0], i % PARTITIONS);
                assertThat(
                                poll(
                                        () ->
                                                client.callWithText(
                                                        "ESVER", stream, "PARTITION_KEY", key),
                                        reply -> !reply.startsWith("-TRYAGAIN")))
                        .as(stream)
                        .isEqualTo(":0\r\n");
            }
        }
        // An idle follower learns the commit index with the next heartbeat.
        poll(() -> run(members[0], "cluster status"), status -> isHealthy(status, members.length));
    }

    static boolean isHealthy(CommandLineResult status, int nodeCount) {
        List<String> lines = status.out().lines().filter(line -> !line.isBlank()).toList();
        // The summary, the table, the zones and the restart: any other line reports a problem.
        return status.exitCode() == 0
                && lines.size() == nodeCount + 4
                && lines.stream().filter(line -> line.matches(" +\\d+ up .* 0")).count()
                        == nodeCount
                && lines.getLast().matches("restart: (ready|interrupts, with fewer than 3 .*)");
    }

    @Override
    public void close() {
        nodes.close();
    }
}
