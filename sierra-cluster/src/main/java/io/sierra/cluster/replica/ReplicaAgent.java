package io.sierra.cluster.replica;

import io.sierra.cluster.internal.LegacyAppends;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.transport.SendRound;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AnsweredSinks;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.Mailbox;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.BackPressureCounts.Cause;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Thread that owns one or more buckets of a node in a cluster, and runs the replicas of their
 * partitions. Input from clients and other nodes is processed, written and synced as one batch;
 * meanwhile the next batch gathers.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class ReplicaAgent implements Runnable {
    /** Appends that may wait: some tens of milliseconds of work. */
    private static final int MAILBOX_CAPACITY = 16_384;

    /** Appends of one batch. */
    private static final int APPEND_LIMIT = 4_096;

    /**
     * Tasks of one batch. One may bring 40 KB of entries, and a leader sends them again if a node
     * that lags does not answer soon.
     */
    private static final int TASK_LIMIT = 16;

    /** Shortest time between two ticks, for replicas that are due and for retries. */
    private static final long TICK_MILLIS = 20;

    /** Interval at which replicas that are not due are checked: most are idle for long. */
    private static final long LOOK_MILLIS = 1_000;

    /** Time between two notes of what is confirmed, while a bucket is written all the time. */
    private static final long NOTE_MILLIS = 10_000;

    /** Time for which a stop waits for others to take over. */
    private static final long HAND_OVER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Partitioning partitioning;
    private final long maxMessageBytes;
    private ReplicaContext context;
    private final LongSupplier nanoTime;
    private final List<OwnedBucket> buckets;
    private final @Nullable OwnedBucket[] bucketsById;
    private final Mailbox mailbox = new Mailbox(MAILBOX_CAPACITY);
    private final AtomicLong messageBytes = new AtomicLong();

    /** Counted down when others lead, or have not taken over in time. */
    private final CountDownLatch handedOver = new CountDownLatch(1);

    private final Map<Integer, List<Member>> targets = new HashMap<>();
    private final AnsweredSinks sinks = new AnsweredSinks();
    private final OutgoingMessages outgoing;

    /** Start of the last round of work: a disk that hangs keeps the next one from starting. */
    @Published private volatile long lastRoundNanos;

    private int serveFrom = -1;
    private boolean isResting;

    /** Whether this round has sent what it had for others while its disk wrote. */
    private boolean hasSynced;

    private Map<Integer, Long> fullNodes = Map.of();

    /** Time by a clock that never goes back, and that of new events, both in milliseconds. */
    private long time;

    private long nowMillis;

    /** Last tick, by the clock of {@link #time}, as all times below. */
    private long lastTick;

    private long nextTick;
    private long handsOverUntilNanos;
    private boolean isHandingOver;
    private long lastLook;

    /** A bucket with its replicas; there are none before its indexes are loaded. */
    private static final class OwnedBucket {
        final Bucket bucket;

        /** Replicas in the order of their partitions. */
        final List<Replica> replicas = new ArrayList<>();

        /** {@link Replica#dueAt} by place in {@link #replicas}: a tick mostly reads only this. */
        long[] dueAt = {};

        /** Replicas with new input in this round. */
        final List<Replica> touched = new ArrayList<>();

        /** Whether something was written since the last check. */
        boolean hasWritten;

        /** Time of the last note of what is confirmed. */
        long notedAt;

        OwnedBucket(Bucket bucket) {
            this.bucket = bucket;
        }

        boolean hasFailed() {
            return !replicas.isEmpty() && bucket.store().failure() != null;
        }

        boolean isAnyTouched(Predicate<Replica> condition) {
            for (Replica replica : touched) { // a stream costs more than what it looks at
                if (condition.test(replica)) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Creates an agent of these buckets, of which some may still be loading.
     *
     * @param nanoTime a clock that never goes back
     */
    ReplicaAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            ReplicaContext context,
            LongSupplier nanoTime) {
        this.partitioning = partitioning;
        this.context = context;
        this.maxMessageBytes = context.limits().messageBytes();
        this.nanoTime = nanoTime;
        this.outgoing = new OutgoingMessages(context.links());
        this.lastRoundNanos = nanoTime.getAsLong();
        this.nextTick = clockMillis(nanoTime.getAsLong());
        this.lastTick = nextTick - TICK_MILLIS;
        this.lastLook = nextTick - LOOK_MILLIS;
        this.buckets = buckets.stream().map(OwnedBucket::new).toList();
        this.bucketsById = new OwnedBucket[partitioning.bucketCount()];
        for (OwnedBucket owned : this.buckets) {
            bucketsById[owned.bucket.bucketId()] = owned;
        }
    }

    // ---- Calls of other threads

    /** Hands an append to the agent; null if it was accepted. */
    public @Nullable Failure offer(AppendRequest request) {
        if (mailbox.isClosed()) {
            return new Failure.ShuttingDown();
        }
        if (mailbox.offer(request)) {
            return null;
        }
        int bucketId = partitioning.bucketOf(partitionOf(request));
        bucketsById[bucketId].bucket.backPressure().increment(Cause.WRITER_QUEUE);
        return new Failure.MailboxFull(bucketId);
    }

    /** Number of appends that wait. */
    public int queued() {
        return mailbox.size();
    }

    /** See {@link Replicas#findEnd}. */
    void findEnd(int partitionId, LongConsumer receiver) {
        mailbox.execute(() -> findEndNow(partitionId, receiver));
    }

    private void findEndNow(int partitionId, LongConsumer receiver) {
        Replica replica = replicaOf(partitionId);
        if (replica == null) {
            receiver.accept(Replicas.NO_END);
        } else {
            replica.findEnd(receiver);
            touch(replica);
        }
    }

    /** See {@link WriterPause}. The leader cannot change between the pause and the question. */
    void pause(WriterPause pause) {
        mailbox.execute(() -> {
            List<WriterPause.Led> led = new ArrayList<>();
            forEachReplica(replica -> {
                if (replica.isServing()) {
                    led.add(new WriterPause.Led(replica.partitionId(), replica.confirmedEnd()));
                }
            });
            pause.stand(led);
            led.forEach(partition ->
                    findEndNow(
                            partition.partitionId(),
                            end -> {
                                if (end != Replicas.NO_END) {
                                    pause.onSure();
                                }
                            }));
            pause.onSure();
        });
    }

    /** Takes messages for partitions of this agent, which have this length together. */
    void receive(int node, List<MessageCodec.Envelope> envelopes, int lengthBytes) {
        long before = messageBytes.getAndAdd(lengthBytes);
        if (before > 0 && before + lengthBytes > maxMessageBytes) {
            messageBytes.addAndGet(-lengthBytes);
            return; // they come again
        }
        mailbox.execute(() -> {
            messageBytes.addAndGet(-lengthBytes);
            envelopes.forEach(envelope -> onMessage(node, envelope));
        });
    }

    private void onMessage(int node, MessageCodec.Envelope envelope) {
        Replica replica = replicaOf(envelope.partitionId());
        if (replica != null && envelope.toIncarnation() == context.self().incarnation()) {
            replica.onMessage(
                    time, new Member(node, envelope.fromIncarnation()), envelope.message());
            if (!replica.isQuiet()) {
                touch(replica);
            }
        }
    }

    /** Handles a node that seems to have gone. */
    public void onNodeGone(int node) {
        mailbox.execute(() -> forEachReplica(replica -> replica.onNodeGone(time, node)));
    }

    /** See {@link Replicas#onLeftOut}. */
    void onLeftOut(int partitionId, long configurationIndex) {
        mailbox.execute(() -> {
            Replica replica = replicaOf(partitionId);
            if (replica != null) {
                replica.onLeftOut(configurationIndex);
            }
        });
    }

    /** See {@link Replicas#beginIncarnation}. */
    void beginIncarnation(Member self) {
        mailbox.execute(() -> {
            context = context.as(self);
            for (OwnedBucket owned : buckets) {
                if (!owned.replicas.isEmpty()) {
                    openAgain(owned);
                }
            }
        });
    }

    private void openAgain(OwnedBucket owned) {
        for (Replica replica : owned.replicas) {
            replica.onStoppedLeading();
            context.table().setLeader(replica.partitionId(), null);
        }
        owned.touched.clear();
        owned.replicas.clear();
        open(owned, owned.bucket.store());
        for (Replica replica : owned.replicas) {
            replica.takeOver(time);
            touch(replica);
        }
    }

    /** See {@link Replicas#setResting}. */
    void setResting(boolean allowed) {
        mailbox.execute(() -> {
            isResting = allowed;
            forEachReplica(replica -> replica.setResting(allowed));
        });
    }

    /** See {@link Replicas#setFullNodes}. */
    void setFullNodes(Map<Integer, Long> usableBytes) {
        mailbox.execute(() -> {
            fullNodes = usableBytes;
            forEachReplica(replica -> replica.setFullNodes(time, usableBytes));
        });
    }

    /** Whether a bucket takes no appends for now. Any thread. */
    boolean lacksRoom() {
        return buckets.stream()
                .anyMatch(owned ->
                        owned.bucket.state() instanceof Bucket.Open(BucketStore store)
                                && store.readOnlyReason() != null);
    }

    /** See {@link Replicas#stallOf}. */
    @Nullable String stallOf(Bucket bucket, long patienceNanos) {
        long silentNanos = nanoTime.getAsLong() - lastRoundNanos;
        if (silentNanos > patienceNanos) {
            return "the disk has not responded for %d s"
                    .formatted(TimeUnit.NANOSECONDS.toSeconds(silentNanos));
        }
        if (!(bucket.state() instanceof Bucket.Open(BucketStore store))) {
            return null;
        }
        return store.failure() != null ? store.failure() : store.readOnlyReason();
    }

    /** Sets the target voters of partitions, by partition id. */
    public void setTargets(Map<Integer, List<Member>> wanted) {
        mailbox.execute(() -> {
            targets.putAll(wanted);
            forEachReplica(replica ->
                    replica.setTarget(targets.getOrDefault(replica.partitionId(), List.of())));
        });
    }

    /**
     * Begins the partitions that have not begun.
     *
     * @param votersNeeded by each before it serves clients
     */
    public void bootstrap(int votersNeeded) {
        mailbox.execute(() -> {
            serveFrom = votersNeeded;
            forEachReplica(replica -> replica.bootstrap(votersNeeded));
        });
    }

    /**
     * Hands all leaderships over, and goes on as a follower.
     *
     * @return counted down when others lead, or have not taken over in time
     */
    public CountDownLatch letOthersLead() {
        mailbox.execute(this::beginToHandOver);
        return handedOver;
    }

    /** Ends {@link #run} once others lead, or after a short wait. */
    public void close() {
        mailbox.close();
    }

    // ---- The duty cycle

    @Override
    public void run() {
        var _ = SendRound.begin();
        for (long now = nanoTime.getAsLong(); goesOn(now); now = nanoTime.getAsLong()) {
            hasSynced = false;
            int work = doWork(now);
            // The next round sends soon if it has something to write, and takes the answers along.
            if (!hasSynced || mailbox.isEmpty()) {
                SendRound.flush();
            }
            if (work == 0) {
                mailbox.await(TimeUnit.MILLISECONDS.toNanos(nextTick) - now);
            }
        }
        endAll();
        SendRound.end();
    }

    /** Whether there is something left to do: after {@link #close} only until others lead. */
    boolean goesOn(long nowNanos) {
        if (mailbox.isClosed()) {
            beginToHandOver();
        }
        if (!isHandingOver) {
            return true;
        }
        if (handOver() && nowNanos - handsOverUntilNanos < 0) {
            return true;
        }
        handedOver.countDown();
        return !mailbox.isClosed();
    }

    private void beginToHandOver() {
        if (!isHandingOver) {
            isHandingOver = true;
            handsOverUntilNanos = nanoTime.getAsLong() + HAND_OVER_NANOS;
        }
    }

    private boolean handOver() {
        boolean isLeading = false;
        for (OwnedBucket owned : buckets) {
            for (Replica replica : owned.replicas) {
                if (replica.handOver(time)) {
                    isLeading = true;
                    touch(replica);
                }
            }
        }
        return isLeading;
    }

    /** Answers all requests that still wait. */
    void endAll() {
        mailbox.drain(request -> refuse(request, new Failure.ShuttingDown()), MAILBOX_CAPACITY);
        forEachReplica(Replica::onStoppedLeading);
        sinks.flush();
    }

    /**
     * Processes new input, and everything that is due.
     *
     * @return 0 if there is no more work before new input or the next tick
     */
    int doWork(long nowNanos) {
        lastRoundNanos = nowNanos;
        time = clockMillis(nowNanos);
        nowMillis = context.clock().millis();
        int work = mailbox.runTasks(TASK_LIMIT);
        work += mailbox.drain(this::onRequest, APPEND_LIMIT);
        if (time >= nextTick) {
            tick();
        }
        for (OwnedBucket owned : buckets) {
            search(owned);
            if (!owned.touched.isEmpty()) {
                work += settle(owned);
            }
            work += isSearching(owned) ? 1 : 0;
        }
        outgoing.flush();
        sinks.flush();
        return work;
    }

    private static boolean isSearching(OwnedBucket owned) {
        return !owned.replicas.isEmpty() && owned.bucket.store().replicatedLogs().isSearching();
    }

    /** Goes on with the search for entries that others lack; at its end the replicas send them. */
    private void search(OwnedBucket owned) {
        if (isSearching(owned)) {
            owned.bucket.store().replicatedLogs().search();
            if (!isSearching(owned)) {
                owned.replicas.forEach(this::touch);
            }
        }
    }

    private void tick() {
        lastTick = time;
        nextTick = time + LOOK_MILLIS;
        boolean isLook = time - lastLook >= LOOK_MILLIS;
        if (isLook) {
            lastLook = time;
        }
        for (OwnedBucket owned : buckets) {
            if (owned.replicas.isEmpty()) {
                tickNotLaterThan(time);
                if (owned.bucket.state() instanceof Bucket.Open(BucketStore store)) {
                    open(owned, store);
                }
            }
            if (isLook) {
                lookAtFiles(owned);
            }
            tick(owned, isLook || owned.hasFailed());
        }
    }

    private void lookAtFiles(OwnedBucket owned) {
        if (!owned.replicas.isEmpty() && !owned.hasFailed()) {
            BucketStore store = owned.bucket.store();
            try {
                store.runMaintenance();
                if (!owned.hasWritten || time - owned.notedAt >= NOTE_MILLIS) {
                    store.noteDurableEnd();
                    owned.notedAt = time;
                }
                if (store.readOnlyReason() != null) {
                    // A full node gets no appends that would notice new room.
                    var _ = store.replicatedLogs().hasRoomForEvents();
                }
                owned.hasWritten = false;
            } catch (IOException e) {
                assert store.failure() != null : e; // the replicas are told now
            }
        }
    }

    private void tick(OwnedBucket owned, boolean isTold) {
        for (int place = 0; place < owned.dueAt.length; place++) {
            if (!isTold && owned.dueAt[place] > time) {
                tickNotLaterThan(owned.dueAt[place]);
                continue;
            }
            Replica replica = owned.replicas.get(place);
            if (isTold) {
                replica.lookAtDisk(time);
            }
            replica.onTick(time);
            context.table().setView(replica.partitionId(), replica.view());
            touch(replica);
        }
    }

    private void tickNotLaterThan(long dueAt) {
        nextTick = Math.min(nextTick, Math.max(dueAt, lastTick + TICK_MILLIS));
    }

    private void open(OwnedBucket owned, BucketStore store) {
        for (int id = owned.bucket.bucketId();
                id < partitioning.partitionCount();
                id += partitioning.bucketCount()) {
            Replica replica = context.open(id, store, outgoing, sinks::answer, time);
            replica.setTarget(targets.getOrDefault(id, List.of()));
            replica.setResting(isResting);
            replica.setFullNodes(time, fullNodes);
            if (serveFrom >= 0) {
                replica.bootstrap(serveFrom);
            }
            owned.replicas.add(replica);
            context.table().setView(id, replica.view());
        }
        owned.dueAt = new long[owned.replicas.size()];
        Arrays.fill(owned.dueAt, time);
        store.onAppended(entry -> {
            Replica replica = replicaOf(entry.partitionId());
            if (replica != null) {
                replica.log().noteAdded(entry);
            }
        });
    }

    private void onRequest(AppendRequest request) {
        int partitionId = partitionOf(request);
        Replica replica = replicaOf(partitionId);
        if (replica == null) {
            refuse(request, new Failure.NoLeader(partitionId));
        } else {
            replica.append(request, nowMillis);
            touch(replica);
        }
    }

    /**
     * Processes all changes of a bucket: sends entries to others while this disk writes them, and
     * publishes what is confirmed by that.
     *
     * @return 0 if there is no more work before new input
     */
    private int settle(OwnedBucket owned) {
        BucketStore store = owned.bucket.store();
        if (owned.hasFailed()) {
            // Readers of this node see nothing new any more: it may not lead for another moment.
            owned.replicas.forEach(replica -> replica.lookAtDisk(time));
        }
        publish(owned, store); // confirmations by others need no disk
        owned.touched.forEach(replica -> replica.flush(time));
        boolean isUnsynced = owned.isAnyTouched(Replica::isUnsynced);
        if (isUnsynced && sync(owned, store)) {
            time = clockMillis(nanoTime.getAsLong());
            owned.touched.forEach(replica -> replica.onSynced(time));
            publish(owned, store);
            owned.touched.forEach(replica -> replica.flush(time));
        }
        for (Replica replica : owned.touched) {
            long dueAt = replica.dueAt();
            owned.dueAt[placeOf(replica.partitionId())] = dueAt;
            tickNotLaterThan(dueAt);
        }
        boolean isSettled = !isUnsynced || !owned.isAnyTouched(Replica::isUnsynced);
        if (!isSettled) {
            tickNotLaterThan(time);
        } else {
            owned.touched.forEach(replica -> replica.isTouched = false);
            owned.touched.clear();
        }
        boolean isStuck =
                store.waitsForRoom()
                        || store.failure() != null
                        || owned.isAnyTouched(Replica::lacksRoom);
        return isSettled || isStuck ? 0 : 1;
    }

    private boolean sync(OwnedBucket owned, BucketStore store) {
        owned.touched.forEach(Replica::beforeWrite);
        if (store.failure() != null) {
            return false;
        }
        outgoing.flush(); // others write it at the same time
        SendRound.flush();
        hasSynced = true;
        owned.hasWritten = true;
        try {
            store.write();
            store.sync();
        } catch (IOException e) {
            assert store.failure() != null : e; // the replicas are told before the next answer
            return false;
        }
        store.drainStaged((_, _) -> {});
        return !store.waitsForRoom();
    }

    /** Makes confirmed events visible, then answers the requests that waited for them. */
    private void publish(OwnedBucket owned, BucketStore store) {
        boolean hasConfirmed = false;
        for (Replica replica : owned.touched) {
            hasConfirmed |= replica.log().takeConfirmed();
            if (replica.noteLeader()) {
                context.table().setView(replica.partitionId(), replica.view());
                context.table().setLeader(replica.partitionId(), replica.leader());
            }
        }
        if (hasConfirmed) {
            store.endBatch();
        }
        owned.touched.forEach(replica -> replica.answer(nowMillis));
        if (hasConfirmed) {
            context.onBatch().accept(owned.bucket.bucketId());
        }
        sinks.flush();
    }

    private void refuse(AppendRequest request, Failure failure) {
        sinks.answer(request, new AppendResult.Refused(failure));
    }

    // ---- Helpers

    private interface ReplicaTask {
        void run(Replica replica);
    }

    private void forEachReplica(ReplicaTask task) {
        for (OwnedBucket owned : buckets) {
            for (Replica replica : owned.replicas) {
                task.run(replica);
                touch(replica);
            }
        }
    }

    private void touch(Replica replica) {
        if (!replica.isTouched) {
            replica.isTouched = true;
            bucketOf(replica.partitionId()).touched.add(replica);
        }
    }

    private @Nullable Replica replicaOf(int partitionId) {
        List<Replica> replicas = bucketOf(partitionId).replicas;
        return replicas.isEmpty() ? null : replicas.get(placeOf(partitionId));
    }

    private int placeOf(int partitionId) {
        return partitionId / partitioning.bucketCount();
    }

    private OwnedBucket bucketOf(int partitionId) {
        OwnedBucket owned = bucketsById[partitioning.bucketOf(partitionId)];
        if (owned == null) {
            throw new IllegalArgumentException("partition of another agent: " + partitionId);
        }
        return owned;
    }

    private static long clockMillis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    private int partitionOf(AppendRequest request) {
        return partitioning.partitionOf(request.partitionKey());
    }

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    public @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppends.toCurrent(request));
    }

    /**
     * @deprecated Use {@link #bootstrap}.
     */
    @Deprecated
    public void found(int from) {
        bootstrap(from);
    }
}
