package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationEnvironment.MICRO;
import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.cluster.clone.CloneContext;
import io.sierra.cluster.clone.CloneService;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.cluster.consistency.SimulatedReadPath;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.ReplicaCleaner;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.testing.ManuallySteppedReplica;
import io.sierra.storage.testing.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One process lifetime of a node in a {@link ClusterStoreSimulation}: real replicas on a real
 * store, in virtual time. An agent runs when it has input, or 20 ms after it was last idle.
 */
final class SimulatedProcess {
    private static final long TICK = 20 * MILLI;
    private static final long CLIENT_TICK = 50 * MILLI;
    private static final long EPOCH_MILLIS = 1_700_000_000_000L;

    private final SimulationEnvironment world;
    private final SimulatedDisk disk;
    private final CommittedEventsModel confirmed;
    private final ManuallySteppedReplica replica;
    private Member self;
    private final ReplicaStateTable table;
    private final ReplicaManager replicas;
    private final SimulatedReadPath clientSide;
    private final SimulatedMembership membership;
    private final ReplicaCleaner cleaner;
    private final @Nullable CloneService cloning;
    private final List<AgentRun> runs = new ArrayList<>();
    private final long[] seenEnds;
    private final Set<Integer> shownBuckets = new HashSet<>();

    /** Random offset of this process's monotonic clock. */
    private final long clockOffset;

    private final long startedNanos = System.nanoTime();
    private boolean isEnded;
    private long frozenUntil;

    private static final class AgentRun {
        final ReplicaAgent agent;
        long number;
        long at;
        long busyUntil;
        boolean isOver;

        AgentRun(ReplicaAgent agent) {
            this.agent = agent;
        }
    }

    SimulatedProcess(
            SimulationEnvironment world,
            int index,
            Wanted wanted,
            String zone,
            SimulatedDisk disk,
            CommittedEventsModel confirmed,
            PeerMessageSender links,
            boolean clones)
            throws IOException {
        this.world = world;
        this.disk = disk;
        this.confirmed = confirmed;
        this.clockOffset = world.random().nextLong(-1L << 40, 1L << 40);
        this.replica =
                ManuallySteppedReplica.open(
                        disk.device(),
                        world.options(),
                        world.lengths(),
                        () -> Instant.ofEpochMilli(EPOCH_MILLIS + world.time().now() / MILLI),
                        world.random());
        try {
            StoreEngine store = replica.store().engine();
            if (world.compresses() && !world.isOneIn(8)) {
                store.setSegmentCodec(SegmentCodec.ZSTD);
            }
            boolean isEmpty = store.buckets().stream().allMatch(Bucket::isEmpty);
            NodeIdentity identity =
                    NodeIdentity.readOrCreate(disk.device(), index, world.random().nextLong());
            this.self = new Member(index, identity.incarnation());
            this.table = new ReplicaStateTable(world.partitioning().partitionCount());
            this.seenEnds = new long[world.partitioning().partitionCount()];
            PeerMessageSender ownLinks =
                    (node, message) -> {
                        boolean isUp = !disk.isDown(); // a crashed process sends nothing
                        return !isUp || links.send(node, message);
                    };
            this.replicas =
                    new ReplicaManager(
                            world.partitioning(),
                            store.buckets(),
                            world.threads(),
                            new ReplicaContext(
                                    self,
                                    ownLinks,
                                    table,
                                    this::onBatch,
                                    this::beginIncarnationAfter,
                                    () ->
                                            Instant.ofEpochMilli(
                                                    EPOCH_MILLIS + world.time().now() / MILLI),
                                    world.random(),
                                    world.limits(),
                                    new LogCopyThrottle(
                                            world.random().nextInt(1, 5),
                                            1L << world.random().nextInt(20, 40)),
                                    world.times()),
                            this::nanoTime);
            this.clientSide =
                    new SimulatedReadPath(
                            self,
                            world.partitioning(),
                            table,
                            store.reader(),
                            replicas,
                            ownLinks,
                            this::nanoTime,
                            world.random());
            this.membership =
                    new SimulatedMembership(
                            world, wanted, zone, disk.device(), identity, isEmpty, table, replicas);
            clientSide.known().removedReplicas().load(disk.device(), identity.clusterId());
            this.cleaner =
                    new ReplicaCleaner(
                            store,
                            disk.device(),
                            clientSide.known(),
                            replicas,
                            Duration.ofMillis(10));
            this.cloning = clones ? cloneService(ownLinks, identity) : null;
        } catch (IOException | RuntimeException e) {
            isEnded = true;
            replica.close();
            throw e;
        }
        for (ReplicaAgent agent : replicas.agents()) {
            AgentRun run = new AgentRun(agent);
            runs.add(run);
            schedule(run, world.random().nextLong(TICK));
        }
        tickClients();
    }

    private CloneService cloneService(PeerMessageSender links, NodeIdentity identity)
            throws IOException {
        return new CloneService(
                new CloneContext(
                        store(),
                        disk.device(),
                        new SimulatedClusterView(
                                membership.state(), disk.device(), table, clientSide.known()),
                        links,
                        new CloneOptions(true, _ -> null),
                        /* bytesPerSecond= */ 1L << world.random().nextInt(18, 24),
                        () -> nanoTime() / MILLI,
                        world.random()::nextLong),
                /* isMember= */ identity.clusterId() != null);
    }

    CloneService cloning() {
        return Objects.requireNonNull(cloning);
    }

    boolean isCloning() {
        return cloning != null && cloning.isPending();
    }

    static boolean isCloneMessage(byte[] message) {
        return message[0] == MessageKinds.CLONE_REQUEST || message[0] == MessageKinds.CLONE_REPLY;
    }

    private void onBatch(int bucketId) {
        shownBuckets.add(bucketId);
        clientSide.onBatch(bucketId);
    }

    private void tickClients() {
        world.time()
                .after(
                        CLIENT_TICK,
                        () -> {
                            if (!isDown()) {
                                if (world.time().now() >= frozenUntil) {
                                    clientSide.onTick(nanoTime());
                                    wake();
                                }
                                tickClients();
                            }
                        });
    }

    private void beginIncarnationAfter(long incarnation) {
        world.time()
                .after(
                        world.random().nextLong(50) * MILLI,
                        () -> {
                            if (!isDown()
                                    && self.incarnation() == incarnation
                                    && membership.beginIncarnation()) {
                                self = membership.self();
                                clientSide.beginIncarnation(self);
                                replicas.beginIncarnation(self);
                                wake();
                            }
                        });
    }

    private long nanoTime() {
        return clockOffset + world.time().now();
    }

    // ---- Threads

    private void schedule(AgentRun run, long delay) {
        long number = ++run.number;
        run.at = world.time().now() + delay;
        world.time()
                .after(
                        delay,
                        () -> {
                            if (!isEnded && run.number == number) {
                                run(run);
                            }
                        });
    }

    /** Schedules the idle agents to run soon, because they have new input. */
    private void wake() {
        long now = world.time().now();
        for (AgentRun run : runs) {
            long at = Math.max(now + 10 * MICRO, Math.max(run.busyUntil, frozenUntil));
            if (!run.isOver && at < run.at) {
                schedule(run, at - now);
            }
        }
    }

    private void run(AgentRun run) {
        long now = world.time().now();
        if (now < frozenUntil) {
            schedule(run, frozenUntil - now);
            return;
        }
        int work = 0;
        try {
            if (!run.agent.shouldContinue(nanoTime())) {
                run.agent.failAllPending();
                run.isOver = true;
                return;
            }
            work = run.agent.doWork(nanoTime());
            showEvents();
        } catch (RuntimeException | AssertionError e) {
            if (!disk.isDown()) {
                throw e;
            }
        }
        run.busyUntil = now + (work == 0 ? 0 : durationOfWork());
        schedule(run, work == 0 ? TICK : run.busyUntil - now);
    }

    private long durationOfWork() {
        long longest = world.isOneIn(200) ? 500 * MILLI : 2 * MILLI;
        return 20 * MICRO + world.random().nextLong(longest);
    }

    /** Checks the newly visible events against the reference model. */
    private void showEvents() {
        for (int id : clientSide.known().removedReplicas().deletedLogFloors().keySet()) {
            if (seenEnds[id] > 0 && store().reader().watermark(id) == 0) {
                world.note("%s has removed partition %d", self, id);
                seenEnds[id] = 0;
            }
        }
        for (int bucketId : shownBuckets) {
            for (int partitionId : world.partitioning().partitionsOf(bucketId)) {
                if (store().failureOf(partitionId) != null) {
                    // Readers use other replicas. A reopening may find that the log has lost its
                    // end.
                    seenEnds[partitionId] =
                            Math.min(
                                    seenEnds[partitionId], store().reader().watermark(partitionId));
                    continue;
                }
                try {
                    seenEnds[partitionId] =
                            confirmed.show(
                                    self,
                                    replica.store().engine(),
                                    partitionId,
                                    seenEnds[partitionId]);
                } catch (IOException e) {
                    world.note("%s: partition %d cannot be read: %s", self, partitionId, e);
                }
            }
        }
        shownBuckets.clear();
    }

    /** Performs a few steps of the store's background work. */
    void stepBackground() {
        try {
            boolean more = true;
            while (more && !isDown() && !world.isOneIn(3)) {
                more = replica.step(world.random());
            }
            if (world.compresses() && !isDown() && world.isOneIn(10)) {
                compress();
            }
        } catch (RuntimeException | AssertionError e) {
            if (!disk.isDown()) {
                throw e;
            }
        }
    }

    private void compress() {
        try {
            if (store().compressNextSegment()) {
                world.note("%s: %s", self, store().compressionStatus());
            }
        } catch (IOException e) {
            world.note("%s cannot compress: %s", self, e);
        }
    }

    /** Freezes the process for the given time, like a long garbage collection pause. */
    void freeze(long duration) {
        frozenUntil = world.time().now() + duration;
    }

    boolean isFrozen() {
        return world.time().now() < frozenUntil;
    }

    // ---- External inputs

    void receive(int node, byte[] message) {
        long wait = frozenUntil - world.time().now();
        if (wait > 0) {
            world.time().after(wait, () -> receive(node, message));
        } else if (!isDown() && membership.isMember(node)) {
            if (isCloneMessage(message)) {
                cloning().onMessage(node, message);
            } else if (message[0] < MessageKinds.PROBE) {
                clientSide.onMessage(node, message);
            } else if (!isCloning()) { // rule N1
                replicas.onMessages(node, ByteBuffer.wrap(message));
            }
            wake();
        }
    }

    Handshake hello() {
        return membership.hello();
    }

    SimulatedMembership membership() {
        return membership;
    }

    /** Returns true if this node answers reads of the partition from its own store. */
    boolean readsLocally(int partitionId) {
        return clientSide.readsLocally(partitionId);
    }

    void onHello(int node, long incarnation, byte[] hello) {
        if (!isDown()) {
            membership.onHello(node, incarnation, hello);
            clientSide.onNode(node, /* isUp= */ true);
            wake();
        }
    }

    void onGone(int node, long incarnation) {
        if (!isDown()) {
            membership.onGone(node, incarnation);
            clientSide.onNode(node, membership.isUp(node));
            wake();
        }
    }

    void look() {
        if (!isDown()) {
            membership.look(); // Metadata has real timestamps, so a time in the past keeps it from
            // expiring.
            clientSide.known().expireStaleMetadata(startedNanos);
            clientSide.known().setAssignmentPredicate(_ -> true); // the placement may have changed

            cleaner.startDueRemovals(
                    nanoTime(), membership.state().identity(), membership.state().placement());
            wake();
        }
    }

    /** Submits an append; returns null if it was accepted. */
    @Nullable Failure offer(AppendRequest request) {
        Failure failure = replicas.offer(request);
        wake();
        return failure;
    }

    void findLatestEnd(int partitionId, ReadIndexCallback receiver) {
        clientSide.findLatestEnd(partitionId, receiver);
        wake();
    }

    int leaderOf(int partitionId) {
        return table.leaderOf(partitionId);
    }

    ReplicaStateView viewOf(int partitionId) {
        return table.replicaStateOf(partitionId);
    }

    /** Returns true if this node knows that exactly these voters are committed for a partition. */
    boolean hasVoters(int partitionId, List<Member> members) {
        int bucketId = world.partitioning().bucketOf(partitionId);
        List<Member> voters = table.replicaStateOf(partitionId).voters();
        return replica.store().engine().buckets().get(bucketId).state()
                        instanceof Bucket.Open(BucketStore store)
                && voters.size() == members.size()
                && voters.containsAll(members)
                && store.committedLogIndex(partitionId)
                        >= store.replicatedLogs().configurationIndex(partitionId);
    }

    /** Returns true if this node has deleted its log of a partition that moved away (rule M7). */
    boolean hasDeletedLog(int partitionId) {
        return clientSide.known().removedReplicas().deletedLogFloors().containsKey(partitionId)
                && !clientSide.known().isLocalVoter(partitionId)
                && store().reader().watermark(partitionId) == 0;
    }

    /** Simulates the leader's metadata broadcast, which tells removed replicas of their removal. */
    void onLeadersView(int partitionId, ReplicaStateView leaders) {
        if (leaders.committedIndex() >= leaders.configurationIndex()
                && !leaders.voters().contains(self)) {
            replicas.onRemovedFromVoters(partitionId, leaders.configurationIndex());
        }
    }

    Member self() {
        return self;
    }

    StoreEngine store() {
        return replica.store().engine();
    }

    /** Returns true if the process has exited or crashed. */
    boolean isDown() {
        return isEnded || disk.isDown();
    }

    /** Returns why any of this process's partitions is not replicating, or null. */
    @Nullable String failure() {
        for (Bucket bucket : replica.store().engine().buckets()) {
            if (!(bucket.state() instanceof Bucket.Open(BucketStore store))) {
                return bucket.state().toString();
            }
            if (store.failure() != null) {
                return store.failure();
            }
            for (int id : world.partitioning().partitionsOf(bucket.bucketId())) {
                if (store.corruptionOf(id) != null) {
                    return store.corruptionOf(id);
                }
            }
        }
        return null;
    }

    /** Describes the buckets, and the commit index and last index of each partition. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(self.toString());
        for (Bucket bucket : replica.store().engine().buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore store)) {
                text.append(", ").append(store.status());
                for (int id : world.partitioning().partitionsOf(bucket.bucketId())) {
                    long last = store.lastLogIndex(id);
                    text.append(", P%d %d/%d".formatted(id, store.committedLogIndex(id), last));
                }
            } else {
                text.append(", ").append(bucket.state());
            }
        }
        return text.toString();
    }

    // ---- Shutdown

    void stop() {
        runs.forEach(run -> run.agent.close());
        wake();
    }

    boolean hasStopped() {
        return runs.stream().allMatch(run -> run.isOver);
    }

    void close() throws IOException {
        isEnded = true;
        clientSide.close();
        if (cloning != null) {
            cloning.close();
        }
        if (cloning != null && cloning.completion().isDone()) {
            cloning.completion().resultNow().closeAndInstall(store(), disk.device());
        } else {
            replica.close();
        }
    }
}
