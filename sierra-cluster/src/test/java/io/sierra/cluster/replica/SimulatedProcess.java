package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationWorld.MICRO;
import static io.sierra.cluster.replica.SimulationWorld.MILLI;

import io.sierra.cluster.LatestEnd;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.writers.ClientSide;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.SimulatedDisk;
import io.sierra.storage.SteppedReplica;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link StoresSimulation} from one start to the next end: the real replicas on the
 * real store. Work of a server's threads is done here in virtual time: an agent runs when something
 * has come for it, or 20 ms after it had nothing to do.
 */
final class SimulatedProcess {
    private static final long TICK = 20 * MILLI;
    private static final long CLIENT_TICK = 50 * MILLI;
    private static final long EPOCH_MILLIS = 1_700_000_000_000L;

    private final SimulationWorld world;
    private final SimulatedDisk disk;
    private final ConfirmedEvents confirmed;
    private final SteppedReplica replica;
    private Member self;
    private final PartitionTable table;
    private final Replicas replicas;
    private final ClientSide clientSide;
    private final SimulatedMembership membership;
    private final List<AgentRun> runs = new ArrayList<>();
    private final long[] seenEnds;
    private final Set<Integer> shownBuckets = new HashSet<>();

    /** Offset of this process's clock, unrelated to others. */
    private final long clockOffset;

    private boolean isEnded;
    private long frozenUntil;

    /** Next run of an agent. */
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
            SimulationWorld world,
            int index,
            Wanted wanted,
            SimulatedDisk disk,
            ConfirmedEvents confirmed,
            PeerLinks links)
            throws IOException {
        this.world = world;
        this.disk = disk;
        this.confirmed = confirmed;
        this.clockOffset = world.random().nextLong(-1L << 40, 1L << 40);
        this.replica =
                SteppedReplica.open(
                        disk.device(),
                        world.options(),
                        world.lengths(),
                        () -> Instant.ofEpochMilli(EPOCH_MILLIS + world.time().now() / MILLI),
                        world.random());
        try {
            EventStore store = replica.store();
            boolean isEmpty = store.buckets().stream().allMatch(Bucket::isEmpty);
            Identity identity =
                    Identity.readOrCreate(disk.device(), index, world.random().nextLong());
            this.self = new Member(index, identity.incarnation());
            this.table = new PartitionTable(world.partitioning().partitionCount());
            this.seenEnds = new long[world.partitioning().partitionCount()];
            PeerLinks ownLinks =
                    (node, message) -> {
                        if (!disk.isDown()) { // else it has crashed
                            links.send(node, message);
                        }
                    };
            this.replicas =
                    new Replicas(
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
                                    new CopyLimits(
                                            world.random().nextInt(1, 5),
                                            1L << world.random().nextInt(20, 40)),
                                    world.times()),
                            this::nanoTime);
            this.clientSide =
                    new ClientSide(
                            self,
                            world.partitioning(),
                            table,
                            store.reader(),
                            replicas,
                            (node, message) -> {
                                ownLinks.send(node, message);
                                return true;
                            },
                            this::nanoTime,
                            world.random());
            replicas.setResting(world.random().nextInt(4) > 0);
            this.membership =
                    new SimulatedMembership(
                            world, wanted, disk.device(), identity, isEmpty, table, replicas);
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

    /** Wakes sleeping agents, as something has come for them. */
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
            if (!run.agent.goesOn(nanoTime())) {
                run.agent.endAll();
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

    /** Checks what readers see now. */
    private void showEvents() {
        for (int bucketId : shownBuckets) {
            for (int partitionId : world.partitioning().partitionsOf(bucketId)) {
                try {
                    seenEnds[partitionId] =
                            confirmed.show(
                                    self, replica.store(), partitionId, seenEnds[partitionId]);
                } catch (IOException e) {
                    world.note("%s: partition %d cannot be read: %s", self, partitionId, e);
                }
            }
        }
        shownBuckets.clear();
    }

    /** Does some of a server's background work. */
    void stepBackground() {
        try {
            boolean more = true;
            while (more && !isDown() && !world.isOneIn(3)) {
                more = replica.step(world.random());
            }
        } catch (RuntimeException | AssertionError e) {
            if (!disk.isDown()) {
                throw e;
            }
        }
    }

    /** Pauses the process for so long; it then goes on as if nothing had happened. */
    void freeze(long duration) {
        frozenUntil = world.time().now() + duration;
    }

    // ---- From outside

    void receive(int node, byte[] message) {
        long wait = frozenUntil - world.time().now();
        if (wait > 0) {
            world.time().after(wait, () -> receive(node, message));
        } else if (!isDown() && membership.isMember(node)) {
            if (message[0] >= MessageKinds.PROBE) {
                replicas.onMessages(node, ByteBuffer.wrap(message));
            } else {
                clientSide.onMessage(node, message);
            }
            wake();
        }
    }

    /** Hello of this node; null if it has none. */
    Hello hello() {
        return membership.hello();
    }

    void onHello(int node, long incarnation, Hello hello) {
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
            membership.look();
            wake();
        }
    }

    /** Hands an append to its partition; null if it was accepted. */
    @Nullable Failure offer(AppendRequest request) {
        Failure failure = replicas.offer(request);
        wake();
        return failure;
    }

    /** Asks the leader for the latest end, wherever that is. */
    void findLatestEnd(int partitionId, LatestEnd receiver) {
        clientSide.findLatestEnd(partitionId, receiver);
        wake();
    }

    int leaderOf(int partitionId) {
        return table.leaderOf(partitionId);
    }

    PartitionView viewOf(int partitionId) {
        return table.viewOf(partitionId);
    }

    /** Whether these are the voters of a partition, as far as this node knows for certain. */
    boolean hasVoters(int partitionId, List<Member> members) {
        int bucketId = world.partitioning().bucketOf(partitionId);
        List<Member> voters = table.viewOf(partitionId).voters();
        return replica.store().buckets().get(bucketId).state()
                        instanceof Bucket.Open(BucketStore store)
                && voters.size() == members.size()
                && voters.containsAll(members)
                && store.confirmedLogIndex(partitionId)
                        >= store.replicatedLogs().configurationIndex(partitionId);
    }

    /** Passes on what the leader of a partition tells all nodes about its voters. */
    void onLeadersView(int partitionId, PartitionView leaders) {
        if (leaders.confirmedIndex() >= leaders.configurationIndex()
                && !leaders.voters().contains(self)) {
            replicas.onLeftOut(partitionId, leaders.configurationIndex());
        }
    }

    Member self() {
        return self;
    }

    EventStore store() {
        return replica.store();
    }

    /** Whether it sends nothing any more. */
    boolean isDown() {
        return isEnded || disk.isDown();
    }

    /** Reason why some or all of its partitions take no part; null if there is none. */
    @Nullable String failure() {
        for (Bucket bucket : replica.store().buckets()) {
            if (!(bucket.state() instanceof Bucket.Open(BucketStore store))) {
                return bucket.state().toString();
            }
            if (store.failure() != null) {
                return store.failure();
            }
            for (int id : world.partitioning().partitionsOf(bucket.bucketId())) {
                if (store.damageOf(id) != null) {
                    return store.damageOf(id);
                }
            }
        }
        return null;
    }

    /** State of its buckets; last stored and confirmed entry of each partition. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(self.toString());
        for (Bucket bucket : replica.store().buckets()) {
            if (bucket.state() instanceof Bucket.Open(BucketStore store)) {
                text.append(", ").append(store.status());
                for (int id : world.partitioning().partitionsOf(bucket.bucketId())) {
                    long last = store.lastLogIndex(id);
                    text.append(", P%d %d/%d".formatted(id, store.confirmedLogIndex(id), last));
                }
            } else {
                text.append(", ").append(bucket.state());
            }
        }
        return text.toString();
    }

    // ---- Its end

    /** Asks it to end in an orderly way. */
    void stop() {
        runs.forEach(run -> run.agent.close());
        wake();
    }

    /** Whether all of its threads have ended. */
    boolean hasStopped() {
        return runs.stream().allMatch(run -> run.isOver);
    }

    /** Ends all of its work. */
    void close() throws IOException {
        isEnded = true;
        clientSide.close();
        replica.close();
    }
}
