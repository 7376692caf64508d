package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.ReplicaPlacement;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.sim.VirtualTimeScheduler;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** A cluster of any size in three zones, in virtual time, on a network that counts messages. */
final class ScaleCluster implements AutoCloseable {
    static final int ZONES = 3;
    static final long SECOND = 1_000 * MILLI;

    private static final long STEP = 100 * MILLI;
    private static final long TIMEOUT = 120 * SECOND;

    final List<ScaleNode> nodes = new ArrayList<>();

    /** One-way delay of the network. */
    long latency = MILLI / 4;

    private final SimulationEnvironment world;

    /** One stream of each partition, by partition id. */
    private final Map<Integer, StreamId> streams = new TreeMap<>();

    private final Set<Integer> acknowledgedPartitions = new HashSet<>();
    private Traffic traffic = new Traffic();

    /** What happened during one period. A message holds one batch for one node. */
    static final class Traffic {
        long messages;
        long bytes;
        long replicationMessages;
        long metadataMessages;
        long acknowledged;
    }

    ScaleCluster(int nodeCount, int partitions) throws IOException {
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(partitions, 1)
                        .withSegmentSizeBytes(4 << 20)
                        .withCacheBytes(0);
        this.world =
                new SimulationEnvironment(
                        nodeCount,
                        List.of(new Wanted(nodeCount, 3)),
                        /* threads= */ 1,
                        options,
                        /* compresses= */ false,
                        SegmentSizeThresholds.DEFAULT,
                        ReplicaMemoryLimits.of(
                                partitions, /* threads= */ 1, options.segmentSizeBytes()),
                        ReplicationTimeouts.DEFAULT,
                        new VirtualTimeScheduler(),
                        new SplittableRandom(nodeCount),
                        SimulationTrace.off());
        for (int number = 0; streams.size() < partitions; number++) {
            StreamId stream = StreamId.of("order-" + number);
            streams.putIfAbsent(
                    world.partitioning().partitionOf(stream.defaultPartitionKey()), stream);
        }
        for (int index = 0; index < nodeCount; index++) {
            int from = index;
            nodes.add(
                    new ScaleNode(
                            world,
                            index,
                            "zone-" + index % ZONES,
                            (to, message) -> send(from, to, message),
                            hello -> announce(from, hello)));
        }
    }

    private boolean send(int from, int to, byte[] message) {
        traffic.replicationMessages += message[0] >= MessageKinds.PROBE ? 1 : 0;
        traffic.metadataMessages += message[0] == MessageKinds.METADATA ? 1 : 0;
        deliver(message, () -> nodes.get(to).onMessage(from, message));
        return true;
    }

    private void announce(int from, byte[] hello) {
        for (ScaleNode node : nodes) {
            if (node != nodes.get(from)) {
                deliver(hello, () -> node.onHello(from, hello));
            }
        }
    }

    private void deliver(byte[] message, Runnable receiver) {
        traffic.messages++;
        traffic.bytes += message.length;
        world.time().after(latency, receiver);
    }

    Traffic pass(long duration) {
        traffic = new Traffic();
        world.time().pass(duration, () -> {});
        return traffic;
    }

    /** Sends appends to the leaders of random partitions, at a fixed rate for each node. */
    Traffic load(int perNodeAndSecond, int seconds) {
        for (int i = 0; i < perNodeAndSecond * nodes.size() * seconds; i++) {
            world.time()
                    .after(
                            world.random().nextLong(seconds * SECOND),
                            () -> append(world.random().nextInt(streams.size())));
        }
        return pass(seconds * SECOND);
    }

    /** Returns the time until every partition has acknowledged a new append. */
    long awaitAppends() {
        acknowledgedPartitions.clear();
        return await(id -> {
            if (!acknowledgedPartitions.contains(id)) {
                append(id);
            }
            return acknowledgedPartitions.contains(id);
        });
    }

    /** Returns the time until all replicas and leaders are where the placement puts them. */
    long awaitBalance() {
        return await(id -> {
            ReplicaPlacement placement = nodes.getFirst().membership.state().placement();
            if (placement == null) {
                return false;
            }
            List<Integer> wanted = placement.replicasOf(id);
            ReplicaStateTable table = nodes.get(wanted.getFirst()).table;
            return table.leaderOf(id) == wanted.getFirst()
                    && table.replicaStateOf(id).voters().stream()
                            .map(Member::node)
                            .toList()
                            .equals(wanted);
        });
    }

    private long await(IntPredicate isDone) {
        for (long waited = 0; ; waited += STEP) {
            int[] open = IntStream.range(0, streams.size()).filter(isDone.negate()).toArray();
            if (open.length == 0) {
                return waited;
            }
            if (waited >= TIMEOUT) {
                throw new AssertionError(
                        "%d partitions made no progress, such as %s"
                                .formatted(
                                        open.length,
                                        nodes.stream()
                                                .map(node -> node.table.replicaStateOf(open[0]))
                                                .filter(view -> view.term() > 0)
                                                .toList()));
            }
            var _ = pass(STEP);
        }
    }

    private void append(int partitionId) {
        StreamId stream = Objects.requireNonNull(streams.get(partitionId));
        NewEvent event =
                new NewEvent(
                        stream,
                        new byte[] {'E'},
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[128]);
        AppendSink sink =
                new AppendSink() {
                    @Override
                    public void onCompleted(AppendRequest request, AppendResult result) {
                        if (result instanceof AppendResult.Appended) {
                            traffic.acknowledged++;
                            acknowledgedPartitions.add(partitionId);
                        }
                    }

                    @Override
                    public void flush() {}
                };
        for (int index = 0; index < nodes.size(); index++) {
            ScaleNode node = nodes.get(index);
            if (node.table.leaderOf(partitionId) == index) {
                var _ =
                        node.replicas.offer(
                                new AppendRequest(
                                        stream.defaultPartitionKey(),
                                        List.of(event),
                                        List.of(),
                                        sink) {});
                node.wake();
            }
        }
    }

    /** Stops the nodes of one zone. The other nodes notice only the silence. */
    void loseZone() {
        for (int index = 0; index < nodes.size(); index += ZONES) {
            nodes.get(index).isDown = true;
        }
    }

    @Override
    public void close() throws IOException {
        for (ScaleNode node : nodes) {
            node.close();
        }
    }
}
