package io.sierra.server.testing;

import static java.util.Objects.requireNonNull;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.ConcurrentCloser;
import io.sierra.testing.LoadAwareDeadline;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** An in-process cluster of real nodes, each with its own server. */
public final class RealCluster implements AutoCloseable {
    private static final int LIMIT_SECONDS = 60;

    private final Path directory;
    private final int replicas;
    private final List<String> addresses = new ArrayList<>();
    private final @Nullable Running[] running;

    private final List<ShiftedClock> clocks = new ArrayList<>();

    /** The options for deadlines, by node index. */
    public IntFunction<DeadlineOptions> deadlines = _ -> DeadlineOptions.DEFAULT;

    /** The append timeout of the nodes that start from now on. */
    public Duration appendTimeout = Duration.ofSeconds(10);

    /** True if the nodes that start from now on have {@code cluster.reads = local}. */
    public boolean readsLocally;

    /** The access options, by node index. */
    public IntFunction<AccessControlOptions> access = _ -> AccessControlOptions.OPEN;

    /** The member timeout of consumer groups. */
    public int memberTimeoutMillis = 45_000;

    /** The client address that each node advertises, by node index. */
    public IntFunction<String> advertised = _ -> "";

    /** The client port of each node; 0 for any free port. */
    public IntUnaryOperator clientPort = _ -> 0;

    /** Wraps the disk of each node that starts from now on, given the node's index. */
    public BiFunction<Integer, Device, Device> disk = (_, device) -> device;

    /** The store options of the nodes that start from now on. */
    public StoreOptions store =
            StoreOptions.defaults().withPartitioning(8, 2).withSegmentSizeBytes(1 << 20);

    /** The clone options of the nodes that start from now on. A clone needs a restart. */
    public CloneOptions cloning = CloneOptions.OFF;

    private record Running(LocalNode node, SierraServer server) {}

    /** Prepares {@code count} nodes under {@code directory}, without starting them. */
    public RealCluster(Path directory, int count, int replicas) {
        this.directory = directory;
        this.replicas = replicas;
        this.running = new @Nullable Running[count];
        int first = TestPorts.forNodes(count);
        for (int i = 0; i < count; i++) {
            clocks.add(new ShiftedClock());
            addresses.add("127.0.0.1:" + (first + i));
        }
    }

    /** Starts a node as a process of another release, which is built in {@code home}. */
    public Process startRelease(int index, Path home, int port) throws IOException {
        String flags =
                "--dir node%d --node-index %1$d --node-count %d --cluster-address %s --peers %s --client-address 127.0.0.1:%d --admin-address off"
                        .formatted(
                                index,
                                running.length,
                                addresses.get(index),
                                String.join(",", addresses),
                                port);
        ProcessBuilder builder = new ProcessBuilder(flags.split(" ", -1));
        builder.command().addFirst(home.resolve("bin/sierradb").toString());
        builder.environment()
                .putAll(
                        Map.of(
                                "SIERRA_HEAP",
                                "128m",
                                "SIERRA_PARTITION_COUNT",
                                "" + store.partitioning().partitionCount(),
                                "SIERRA_BUCKET_COUNT",
                                "" + store.partitioning().bucketCount(),
                                "SIERRA_SEGMENT_SIZE_BYTES",
                                "" + store.segmentSizeBytes(),
                                "SIERRA_GROUP_MEMBER_TIMEOUT_MS",
                                "" + memberTimeoutMillis));
        return builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(index + ".log").toFile())
                .start();
    }

    public Path data(int index) {
        return directory.resolve("node" + index);
    }

    public ShiftedClock clock(int index) {
        return clocks.get(index);
    }

    /** Starts a node on its existing data. */
    public void start(int index) throws IOException {
        start(index, index, running.length);
    }

    /**
     * Starts a process with the directory and the addresses of {@code index}, but with the given
     * {@code node.index} and {@code node.count}. The other methods find the process by {@code
     * index}.
     */
    public void start(int index, int nodeIndex, int nodeCount) throws IOException {
        String[] address = addresses.get(index).split(":", -1);
        ClusterOptions cluster =
                new ClusterOptions(
                        nodeIndex,
                        nodeCount,
                        replicas,
                        new InetSocketAddress(address[0], Integer.parseInt(address[1])),
                        addresses,
                        /* multicast= */ false,
                        /* keys= */ null,
                        /* moveBytesPerSecond= */ 16_000_000,
                        advertised.apply(index),
                        /* tlsAddress= */ "",
                        "test",
                        appendTimeout);
        LocalNode node =
                LocalNode.open(
                        NodeOptions.in(data(index)).withStore(store).withCluster(cluster),
                        disk.apply(index, FileDevice.open(data(index))),
                        clocks.get(index),
                        deadlines.apply(index),
                        /* zone= */ "",
                        cloning);
        TestServer.Settings settings = new TestServer.Settings();
        settings.address =
                new InetSocketAddress(settings.address.getAddress(), clientPort.applyAsInt(index));
        settings.maxConnections = 1_000;
        settings.memberTimeoutMillis = memberTimeoutMillis;
        settings.readsLocally = readsLocally;
        settings.access = access.apply(index);
        running[index] = new Running(node, RealServer.serve(node, settings));
    }

    /** Starts all nodes, and waits until every partition has all its replicas. */
    public void startAll() throws IOException, InterruptedException {
        for (int i = 0; i < running.length; i++) {
            if (running[i] == null) {
                start(i);
            }
        }
        for (int i = 0; i < running.length; i++) {
            LocalNode node = get(i).node();
            try {
                await(
                        "each partition has its copies",
                        () -> isComplete(requireNonNull(node.cluster()).status()));
            } catch (AssertionError e) {
                throw new AssertionError(
                        "node " + i + ": " + requireNonNull(node.cluster()).status(), e);
            }
        }
    }

    /**
     * Waits until a new cluster has moved its partitions from the founder to their nodes. A
     * partition briefly has no leader while it moves.
     */
    public void awaitPlacement() throws InterruptedException {
        for (int i = 0; i < running.length; i++) {
            LocalNode node = get(i).node();
            await(
                    "each partition is on its nodes",
                    () -> isPlaced(requireNonNull(node.cluster()).status()));
        }
    }

    private static boolean isPlaced(@Nullable ClusterStatus status) {
        return status != null && status.partitions().stream().allMatch(RealCluster::isPlaced);
    }

    private static boolean isPlaced(ClusterStatus.Partition partition) {
        return partition.wanted().contains(partition.leader())
                && partition.voters().equals(partition.wanted());
    }

    private boolean isComplete(@Nullable ClusterStatus status) {
        return status != null
                && status.partitions().stream()
                        .allMatch(partition ->
                                partition.leader() >= 0 && partition.voters().size() == replicas);
    }

    private Running get(int index) {
        Running node = running[index];
        if (node == null) {
            throw new IllegalStateException("node " + index + " is down");
        }
        return node;
    }

    public String address(int index) {
        return "127.0.0.1:" + get(index).server().localAddress().getPort();
    }

    public RespClient connect(int index) throws IOException {
        return new RespClient(get(index).server().localAddress());
    }

    /** Returns a node, which must be running. */
    public LocalNode node(int index) {
        return get(index).node();
    }

    /** Returns the server of a node, which must be running. */
    public SierraServer server(int index) {
        return get(index).server();
    }

    /** Stops a node and keeps its data. */
    public void stop(int index) {
        get(index).server().close();
        get(index).node().close();
        running[index] = null;
    }

    public static void await(String what, BooleanSupplier condition) throws InterruptedException {
        awaitValue("the condition that " + what, condition::getAsBoolean, /* expected= */ true);
    }

    /** Reads a value that another thread or process changes. */
    public interface Probe<T, X extends Exception> {
        T read() throws X;
    }

    public static <T, X extends Exception> void awaitValue(
            String what, Probe<T, X> probe, T expected) throws X, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(LIMIT_SECONDS);
        for (T actual = probe.read(); !expected.equals(actual); actual = probe.read()) {
            if (deadline.isExpired()) {
                throw new AssertionError(
                        "expected %s to become %s, but got %s".formatted(what, expected, actual));
            }
            Thread.sleep(5);
        }
    }

    @Override
    public void close() {
        ConcurrentCloser.closeAll(
                IntStream.range(0, running.length).filter(i -> running[i] != null).boxed(),
                this::stop);
    }
}
