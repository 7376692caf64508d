package io.sierra.cluster;

import static java.util.Objects.requireNonNull;

import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.ConcurrentCloser;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An in-process cluster whose nodes have separate directories and communicate over loopback. */
public final class TestCluster implements AutoCloseable {
    private static final int LIMIT_SECONDS = 60;

    static {
        // Tests of former replicas must not race with their deletion.
        System.setProperty("sierra.cleanupDelayMillis", "3600000");
    }

    private final Path directory;
    private final List<String> addresses = new ArrayList<>();
    private final @Nullable LocalNode[] nodes;

    /** The {@code node.count} setting for nodes that start from now on. */
    int nodeCount;

    int copies;
    IntFunction<String> zones = _ -> "";
    long moveBytesPerSecond = 1 << 30;
    InstantSource clock = InstantSource.system();
    StoreOptions store =
            StoreOptions.defaults().withPartitioning(8, 2).withSegmentSizeBytes(4 << 20);

    /** Creates a cluster in which every node replicates every partition. */
    TestCluster(Path directory, int count) {
        this(directory, count, count);
    }

    public TestCluster(Path directory, int count, int copies) {
        this.directory = directory;
        this.copies = copies;
        this.nodeCount = count;
        this.nodes = new @Nullable LocalNode[count];
        int first = TestPorts.forNodes(count);
        for (int i = 0; i < count; i++) {
            addresses.add("127.0.0.1:" + (first + i));
        }
    }

    NodeOptions options(int index) {
        return NodeOptions.in(directory.resolve("node" + index)).withStore(store);
    }

    LocalNode start(int index) throws IOException {
        return start(index, FileDevice.open(options(index).directory()));
    }

    /** Starts a node on the given device, which the node closes. */
    LocalNode start(int index, Device device) throws IOException {
        String[] address = addresses.get(index).split(":", -1);
        ClusterOptions cluster =
                new ClusterOptions(
                        index,
                        nodeCount,
                        copies,
                        new InetSocketAddress(address[0], Integer.parseInt(address[1])),
                        addresses,
                        /* multicast= */ false,
                        /* keys= */ null,
                        moveBytesPerSecond,
                        "127.0.0.1:" + (9090 + index),
                        /* tlsAddress= */ "",
                        "test",
                        Duration.ofSeconds(10));
        LocalNode node =
                LocalNode.open(
                        options(index).withCluster(cluster),
                        device,
                        clock,
                        DeadlineOptions.DEFAULT,
                        zones.apply(index),
                        CloneOptions.OFF);
        set(index, node);
        return node;
    }

    public void startAll() throws IOException {
        for (int i = 0; i < nodes.length; i++) {
            start(i);
        }
    }

    public synchronized LocalNode node(int index) {
        LocalNode node = nodes[index];
        if (node == null) {
            throw new IllegalStateException("node " + index + " is down");
        }
        return node;
    }

    /** Returns a running node, chosen round-robin by {@code number}. */
    synchronized LocalNode up(int number) {
        List<LocalNode> up = Stream.of(nodes).filter(Objects::nonNull).toList();
        return up.get(number % up.size());
    }

    /** Describes each node's view of the partitions, for assertion messages. */
    String describe() {
        StringBuilder text = new StringBuilder();
        for (LocalNode node : nodes) {
            ClusterStatus status = node == null ? null : requireNonNull(node.cluster()).status();
            if (status != null) {
                text.append("%nnode %d".formatted(status.nodeIndex()));
                status.partitions()
                        .forEach(partition -> text.append("%n  ".formatted()).append(partition));
            }
        }
        return text.toString();
    }

    void stop(int index) {
        LocalNode node = node(index);
        set(index, null);
        node.close();
    }

    private synchronized void set(int index, @Nullable LocalNode node) {
        nodes[index] = node;
    }

    void wipe(int index) throws IOException {
        try (Stream<Path> files = Files.walk(options(index).directory())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    static boolean hasVoters(LocalNode node, int count) {
        ClusterStatus status = requireNonNull(node.cluster()).status();
        return status != null
                && status.partitions().stream()
                        .allMatch(partition -> partition.voters().size() == count);
    }

    /** Waits for a condition, and fails if it is not met in time. */
    public static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new AssertionError("it never happened that " + what);
            }
            Thread.sleep(5);
        }
    }

    private static final class FutureAppend extends AppendRequest {
        final CompletableFuture<AppendResult> result = new CompletableFuture<>();

        FutureAppend(Command.Write command) {
            super(command.partitionKey(), command.events(), command.checks(), RESULTS);
        }
    }

    private static final AppendSink RESULTS =
            new AppendSink() {
                @Override
                public void onCompleted(AppendRequest request, AppendResult result) {
                    ((FutureAppend) request).result.complete(result);
                }

                @Override
                public void flush() {}
            };

    public static AppendResult append(
            LocalNode node, String stream, ExpectedVersion expected, @Nullable EventId id)
            throws Exception {
        StreamId streamId = StreamId.of(stream);
        byte[] name = "E".getBytes(StandardCharsets.UTF_8);
        NewEvent event =
                new NewEvent(streamId, name, id, expected, NewEvent.NOW, new byte[0], new byte[10]);
        return append(node, streamId.defaultPartitionKey(), event);
    }

    public static AppendResult append(LocalNode node, PartitionKey key, NewEvent event)
            throws Exception {
        FutureAppend request = new FutureAppend(new Command.Append(key, event));
        Failure rejection = node.offer(request);
        return rejection == null
                ? request.result.get(LIMIT_SECONDS, TimeUnit.SECONDS)
                : new AppendResult.Refused(rejection);
    }

    @Override
    public void close() {
        ConcurrentCloser.closeAll(Stream.of(nodes).filter(Objects::nonNull), LocalNode::close);
    }
}
