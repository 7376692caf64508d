package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.MILLI;

import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.manager.ClusterAdmin;
import io.sierra.cluster.manager.ClusterThread;
import io.sierra.cluster.manager.NodeRuntime;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.SimulatedAgents;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.testing.ManuallySteppedReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** One process: the server's own {@link ClusterNode} and store, in virtual time. */
final class SimulatedClusterNode {
    static final Duration APPEND_TIMEOUT = Duration.ofSeconds(2);

    /** Keeps the virtual clock behind the real one, so that no deadline table loads on a thread. */
    private static final long CLOCK_OFFSET = -1L << 60;

    final SimulatedMachine machine;
    final SimulatedTransport transport;
    final ReplicaStateTable table;
    final RemoteReadManager remote;
    final ClusterNode cluster;
    final Member self;

    private final SimulatedSite site;
    private final ManuallySteppedReplica store;
    private List<ReplicaAgent> agents = List.of();
    private boolean isAwake;
    private boolean isDown;

    SimulatedClusterNode(SimulatedSite site, SimulatedMachine machine, MemoryDevice disk)
            throws IOException {
        this.site = site;
        this.machine = machine;
        InstantSource clock =
                () -> Instant.ofEpochSecond(1_700_000_000, site.time().now() + machine.clockSkew);
        this.store = site.open(disk, clock);
        StoreEngine events = store.store().engine();
        NodeIdentity identity =
                NodeIdentity.readOrCreate(disk, machine.index, site.random().nextLong());
        ClusterOptions options =
                new ClusterOptions(
                        machine.index,
                        machine.nodeCount,
                        /* replicationFactor= */ 0,
                        InetSocketAddress.createUnresolved(machine.name, 1),
                        /* peers= */ List.of(),
                        /* multicast= */ false,
                        /* keys= */ null,
                        /* moveBytesPerSecond= */ 1 << 30,
                        /* clientAddress= */ machine.name,
                        /* tlsAddress= */ "",
                        "simulated",
                        APPEND_TIMEOUT);
        this.self = new Member(machine.index, identity.incarnation());
        this.transport = new SimulatedTransport(site, machine, this::wake);
        this.table = new ReplicaStateTable(site.partitioning().partitionCount());
        this.remote =
                new RemoteReadManager(
                        self,
                        site.partitioning(),
                        table,
                        events.reader(),
                        events::failureOf,
                        transport,
                        APPEND_TIMEOUT);
        this.cluster =
                new ClusterNode(
                        NodeOptions.in(Path.of(machine.name)).withStore(site.options()),
                        events,
                        disk,
                        new SharedComponents(
                                options,
                                identity,
                                transport,
                                table,
                                remote,
                                new SegmentAges(events, disk, clock)),
                        _ -> {},
                        DeadlineOptions.DEFAULT.withEnabled(false).withClock(clock),
                        /* zone= */ "",
                        new CloneOptions(true, _ -> null),
                        new NodeRuntime(
                                new VirtualThread(),
                                this::keep,
                                this::nanoTime,
                                clock,
                                site::random));
        every(20 * MILLI, this::wake);
        every(20 * MILLI, this::stepClone);
        every(100 * MILLI, transport::review);
        every(100 * MILLI, () -> store.step(site.random()));
    }

    private void stepClone() {
        cluster.cloneService().step();
        if (cluster.cloneService().completion().isDone()) {
            try {
                machine.install(
                        cluster.cloneService().completion().resultNow(), store.store().engine());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Ends the open segment, because only a store with a sealed segment is cloned. */
    void sealSegment() {
        BucketStore bucket = store.store().engine().bucket(0);
        bucket.requestSegmentRoll(bucket.segmentCount() - 1);
    }

    boolean hasSealedSegment() {
        return store.store().engine().bucket(0).segmentCount() > 1;
    }

    private FailFastThreadGroup keep(List<ReplicaAgent> created) {
        agents = created;
        return new FailFastThreadGroup("none", List.of());
    }

    private long nanoTime() {
        return CLOCK_OFFSET + site.time().now();
    }

    private void after(long delay, Runnable task) {
        site.time()
                .after(
                        delay,
                        () -> {
                            if (!isDown) {
                                task.run();
                            }
                        });
    }

    private void every(long interval, Runnable task) {
        after(
                interval,
                () -> {
                    task.run();
                    every(interval, task);
                });
    }

    private void wake() {
        if (!isAwake) {
            isAwake = true;
            after(
                    MILLI / 2,
                    () -> {
                        isAwake = false;
                        if (SimulatedAgents.step(agents, nanoTime())) {
                            wake();
                        }
                    });
        }
    }

    private final class VirtualThread extends ClusterThread {
        @Override
        public void scheduleWithFixedDelay(Runnable task, long delayMillis) {
            every(delayMillis * MILLI, task);
        }

        @Override
        public boolean schedule(Runnable task, long delayMillis) {
            after(delayMillis * MILLI, task);
            return true;
        }

        @Override
        public void execute(Runnable task) {
            after(0, task);
        }

        @Override
        public <T extends @Nullable Object> T call(Callable<T> task) throws IOException {
            try {
                return task.call();
            } catch (IOException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }
    }

    boolean isFenced() {
        return cluster.availability().fencingReason() != null;
    }

    Future<Boolean> remove(int node) throws IOException {
        return ((ClusterAdmin) cluster.topology()).beginRemoval(node);
    }

    Future<Boolean> moveIntoCells() throws IOException {
        return ((ClusterAdmin) cluster.topology()).beginCellMigration();
    }

    /** Appends an event as a client would. The result is complete after the append timeout. */
    Future<AppendResult> append(int partitionId) {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        Failure rejection =
                cluster.writePath()
                        .offer(site.appendTo(partitionId, SimulatedSite.sinkOf(result::complete)));
        if (rejection != null) {
            result.complete(new AppendResult.Refused(rejection));
        }
        wake();
        return result;
    }

    RestoreStateFile restoreState() {
        return store.store().engine().restoreState();
    }

    /** Releases the resources of a process whose machine has lost power. */
    void discard() {
        isDown = true;
        cluster.cloneService().close();
        transport.close();
        remote.close();
        try {
            store.close();
        } catch (IOException _) {
            // The disk has lost power.
        }
    }

    @Override
    public String toString() {
        return machine.toString();
    }
}
