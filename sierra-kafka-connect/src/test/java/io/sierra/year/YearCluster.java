package io.sierra.year;

import static io.sierra.server.testing.RealCluster.await;
import static java.util.Objects.requireNonNull;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.config.ConfigGetValues;
import io.sierra.server.retention.RetentionOptions;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.io.FileDevice;
import io.sierra.testing.ConcurrentCloser;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Three nodes in this JVM that share a {@link SteppedClock}. */
final class YearCluster implements AutoCloseable {
    /** The cache of stream versions is small, because its fixed size would hide a growing heap. */
    static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(4, 1)
                    .withSegmentSizeBytes(512 << 10)
                    .withCacheBytes(256 << 10);

    private static final int NODES = 3;
    private static final String HOST = "127.0.0.1";

    /** The compactor looks for due work at most once in this time, by the stepped clock. */
    private static final Duration COMPACTOR_INTERVAL = Duration.ofSeconds(1);

    /** Limits the wake-ups, whose cost would otherwise depend on the load of the machine. */
    private static final Duration COMPACTOR_PAUSE = Duration.ofMillis(20);

    private final Path directory;
    private final SteppedClock clock;
    private final Meter meter;
    private final int firstPort = TestPorts.forNodes(NODES);
    private final List<Running> running = new ArrayList<>();

    private record Running(LocalNode node, SierraServer server) {
        void close() {
            server.close();
            node.close();
        }
    }

    YearCluster(Path directory, SteppedClock clock, Meter meter) {
        this.directory = directory;
        this.clock = clock;
        this.meter = meter;
    }

    /** Starts all nodes, and waits until they serve all partitions. */
    void start() throws Exception {
        for (int index = 0; index < NODES; index++) {
            start(index);
        }
        awaitReplicas();
    }

    private void start(int index) throws Exception {
        Meter.onOtherThread(() -> running.add(open(index)));
    }

    private Running open(int index) throws IOException {
        ClusterOptions cluster =
                new ClusterOptions(
                        index,
                        NODES,
                        /* replicationFactor= */ NODES,
                        new InetSocketAddress(InetAddress.ofLiteral(HOST), firstPort + index),
                        IntStream.range(0, NODES)
                                .mapToObj(i -> HOST + ":" + (firstPort + i))
                                .toList(),
                        /* multicast= */ false,
                        /* keys= */ null,
                        /* moveBytesPerSecond= */ 0,
                        "",
                        /* tlsAddress= */ "",
                        "test",
                        Duration.ofSeconds(10));
        LocalNode node =
                LocalNode.open(
                        NodeOptions.in(data(index)).withStore(STORE).withCluster(cluster),
                        meter.counting(FileDevice.open(data(index))),
                        clock,
                        DeadlineOptions.DEFAULT.withClock(clock),
                        /* zone= */ "",
                        new CloneOptions(/* isEnabled= */ true, _ -> null));
        return new Running(
                node,
                SierraServer.start(
                        node,
                        new TestServer.Settings().toOptions(),
                        AccessControlOptions.OPEN,
                        /* tls= */ null,
                        RetentionOptions.DEFAULT,
                        ConfigGetValues.NONE,
                        clock));
    }

    private Path data(int index) {
        return directory.resolve("node" + index);
    }

    private void awaitReplicas() throws InterruptedException {
        await("each partition has its replicas", () -> running.stream().allMatch(this::isServing));
    }

    private boolean isServing(Running each) {
        ClusterStatus status = requireNonNull(each.node.cluster()).status();
        return status != null
                && status.partitions().stream()
                        .allMatch(partition ->
                                partition.leader() >= 0
                                        && partition.voters().size() == NODES
                                        && each.node.failureOf(partition.id()) == null);
    }

    /** Returns the address of the first node, whose disk is never replaced. */
    InetSocketAddress address() {
        return running.getFirst().server.localAddress();
    }

    /** Stops the last node, and deletes its files. */
    void loseDisk() throws IOException {
        running.removeLast().close();
        Directories.delete(data(NODES - 1));
    }

    /** Starts the last node with an empty disk, and restarts it once it has cloned another node. */
    void replaceDisk() throws Exception {
        start(NODES - 1);
        CompletableFuture<Boolean> clone = new CompletableFuture<>();
        running.getLast().node.onCloneComplete(() -> clone.complete(true));
        await("the clone is complete", clone::isDone);
        Meter.onOtherThread(running.removeLast()::close);
        start(NODES - 1);
        awaitReplicas();
    }

    InetSocketAddress addressOfReplacedNode() {
        return running.getLast().server.localAddress();
    }

    /** Makes the bucket threads notice a step of the clock without their usual delay. */
    void wake() {
        running.forEach(each -> requireNonNull(each.node.cluster()).runDueWork());
    }

    /** Waits until retention has written the tombstones that are due. */
    void awaitRetention() throws Exception {
        for (Running each : running) {
            each.server.retention().runDueWork().get(1, TimeUnit.MINUTES);
        }
    }

    /** Waits until all nodes have the same events, and so compact the same tombstones together. */
    void awaitReplication() throws InterruptedException {
        await(
                "all nodes have the same events",
                () ->
                        running.stream()
                                        .map(each -> each.node.storeStatus().summary().watermarks())
                                        .distinct()
                                        .count()
                                == 1);
    }

    /** Waits until all nodes have applied the tombstones whose delay has passed. */
    void awaitCompaction() throws InterruptedException {
        long dueMillis = clock.millis() - STORE.eraseDelayMillis();
        await(
                "the due tombstones are applied",
                () -> {
                    clock.step(COMPACTOR_INTERVAL);
                    wake();
                    clock.sleep(COMPACTOR_PAUSE);
                    return running.stream()
                            .flatMap(each -> each.node.store().buckets().stream())
                            .allMatch(bucket -> bucket.store().oldestTombstoneMillis() > dueMillis);
                });
    }

    /** Returns the size of the first node's store. */
    Figures size(long liveEvents) {
        long segments =
                running.getFirst().node.store().buckets().stream()
                        .mapToLong(bucket -> bucket.store().segmentCount())
                        .sum();
        return new Figures(
                Map.of(
                        Metric.SEGMENTS,
                        segments,
                        Metric.DISK_BYTES,
                        Directories.sizeOf(data(0)),
                        Metric.LIVE_EVENTS,
                        liveEvents));
    }

    void stop() {
        ConcurrentCloser.closeAll(running.stream(), Running::close);
        running.clear();
    }

    @Override
    public void close() {
        stop();
    }
}
