package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.health.SimulatedNodeMonitor;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.sim.VirtualTimeScheduler;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ManuallySteppedReplica;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * A node of a {@link ScaleCluster}: the real membership, replicas and store. Unlike a {@link
 * SimulatedProcess}, the node sends heartbeats and metadata at the server's rates.
 */
final class ScaleNode implements AutoCloseable {
    /** The time of one iteration of the bucket thread, including a sync. */
    private static final long ITERATION = MILLI / 2;

    final ReplicaStateTable table;
    final ReplicaManager replicas;
    final RemoteReadManager remote;
    final SimulatedMembership membership;

    boolean isDown;

    /** Whether the bucket thread is blocked, while the node's heartbeats continue. */
    boolean isDiskHung;

    private final VirtualTimeScheduler time;
    private final ManuallySteppedReplica store;
    private final SimulatedNodeMonitor monitor;
    private final Consumer<byte[]> announce;
    private byte[] handshake = {};
    private long reconciledVersion = -1;
    private boolean isAwake;
    private boolean isBroadcastDue;

    ScaleNode(
            SimulationEnvironment world,
            int index,
            String zone,
            PeerMessageSender sender,
            Consumer<byte[]> announce)
            throws IOException {
        this.time = world.time();
        this.announce = announce;
        MemoryDevice device = new MemoryDevice();
        InstantSource clock = () -> Instant.EPOCH.plusNanos(time.now());
        Partitioning partitioning = world.partitioning();
        this.store =
                ManuallySteppedReplica.open(
                        device, world.options(), world.lengths(), clock, world.random());
        NodeIdentity identity = NodeIdentity.readOrCreate(device, index, world.random().nextLong());
        Member self = new Member(index, identity.incarnation());
        this.table = new ReplicaStateTable(partitioning.partitionCount());
        ReplicaContext context =
                new ReplicaContext(
                        self,
                        sender,
                        table,
                        _ -> onCommitted(),
                        _ -> {},
                        clock,
                        world.random(),
                        world.limits(),
                        LogCopyThrottle.NONE,
                        world.times());
        this.replicas =
                new ReplicaManager(
                        partitioning,
                        store.store().engine().buckets(),
                        /* threads= */ 1,
                        context,
                        time::now);
        this.remote =
                new RemoteReadManager(
                        self,
                        partitioning,
                        table,
                        store.store().engine().reader(),
                        _ -> null,
                        sender,
                        Duration.ZERO);
        this.membership =
                new SimulatedMembership(
                        world,
                        world.sizes().getFirst(),
                        zone,
                        device,
                        identity,
                        /* isEmpty= */ true,
                        table,
                        replicas);
        this.monitor =
                new SimulatedNodeMonitor(
                        index,
                        world.nodes(),
                        partitioning.partitionCount(),
                        replicas,
                        remote,
                        sender,
                        time.now());
        remote.setListener(
                new RemoteReadManager.Listener() {
                    @Override
                    public void onRemovedFromVoters(int partitionId, long configurationIndex) {
                        replicas.onRemovedFromVoters(partitionId, configurationIndex);
                    }
                });
        time.after(
                world.random().nextLong(200 * MILLI),
                () -> {
                    every(20 * MILLI, this::wake);
                    every(50 * MILLI, () -> monitor.onTick(time.now()));
                    every(200 * MILLI, this::reconcile);
                });
    }

    private void every(long interval, Runnable task) {
        if (!isDown) {
            task.run();
            time.after(interval, () -> every(interval, task));
        }
    }

    private void reconcile() {
        if (reconciledVersion != table.version()) {
            reconciledVersion = table.version();
            membership.look();
            byte[] current = membership.handshake();
            if (!Arrays.equals(current, handshake)) {
                handshake = current;
                reconciledVersion = -1;
                announce.accept(current);
            }
        }
    }

    void wake() {
        if (!isAwake) {
            isAwake = true;
            time.after(
                    ITERATION,
                    () -> {
                        isAwake = false;
                        if (!isDown
                                && !isDiskHung
                                && replicas.agents().getFirst().doWork(time.now()) > 0) {
                            wake();
                        }
                    });
        }
    }

    private void onCommitted() {
        if (remote.broadcaster().isUrgent() && !isBroadcastDue) {
            isBroadcastDue = true;
            time.after(
                    2 * MILLI,
                    () -> {
                        isBroadcastDue = false;
                        remote.broadcaster().broadcastUrgent();
                    });
        }
    }

    void onHello(int node, byte[] hello) {
        membership.accept(node, /* incarnation= */ 1, hello);
        monitor.onHello(node);
        reconciledVersion = -1;
    }

    void onMessage(int node, byte[] message) {
        if (!isDown && membership.isMember(node)) {
            monitor.onMessage(node, message, time.now());
            if (message[0] >= MessageKinds.PROBE) {
                wake();
            }
        }
    }

    @Override
    public void close() throws IOException {
        remote.close();
        store.close();
    }
}
