package io.sierra.cluster.replica;

import io.sierra.cluster.internal.LegacyAppendAdapter;
import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.internal.ForcedVoters;
import io.sierra.cluster.partition.internal.LogReport;
import io.sierra.cluster.transport.SendRound;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AnsweredSinks;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.Mailbox;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.internal.BackPressureCounts.Cause;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of a bucket thread in a cluster, which runs the replicas of its buckets. Input
 * from clients and other nodes is processed, written and synced in batches (group commit).
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class ReplicaAgent implements Runnable {
    /** Maximum number of queued appends: some tens of milliseconds of work. */
    private static final int MAILBOX_CAPACITY = 16_384;

    private static final int APPEND_LIMIT = 4_096;

    /** Maximum bytes of messages per batch, because entries are resent if they are acked late. */
    private static final int BATCH_MESSAGE_BYTES = 640_000;

    /**
     * Maximum tasks per batch. A low limit splits batches, until each small message costs a sync.
     */
    private static final int TASK_LIMIT = 4_096;

    /** Minimum interval between ticks, which run due timers and retries. */
    private static final long TICK_MILLIS = 20;

    /** Interval at which all replicas and files are checked, including idle replicas. */
    private static final long CHECK_MILLIS = 1_000;

    /** Interval at which the durable end is recorded while a bucket is written continuously. */
    private static final long DURABLE_END_MILLIS = 10_000;

    private static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** How long shutdown waits for leadership transfers. */
    private static final long HAND_OVER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Partitioning partitioning;
    private final long maxMessageBytes;
    private ReplicaContext context;
    private final LongSupplier nanoTime;
    private final List<OwnedBucket> buckets;
    private final @Nullable OwnedBucket[] bucketsById;
    private final Mailbox mailbox = new Mailbox(MAILBOX_CAPACITY);
    private final AtomicLong messageBytes = new AtomicLong();

    /** Counted down when all leadership transfers have completed or timed out. */
    private final CountDownLatch handedOver = new CountDownLatch(1);

    private final Map<Integer, List<Member>> targets = new HashMap<>();
    private final Map<Integer, LogPoint> floors = new HashMap<>();
    private final AnsweredSinks sinks = new AnsweredSinks();
    private final List<AppendRequest> group = new ArrayList<>();
    private final MessageBatcher outgoing;
    private final AdaptiveTimeouts timeouts;

    /** Start time of the last loop iteration, used to detect a hung disk. */
    @Published private volatile long lastRoundNanos;

    private int serveFrom = -1;

    /** Size of the messages that this iteration has processed. */
    private long batchBytes;

    private boolean isQuiescent;
    private boolean mayBeDormant;
    private boolean isFenced;

    /** Whether this iteration has synced, and so has already flushed its messages. */
    private boolean hasSynced;

    private Map<Integer, Long> fullNodes = Map.of();

    /** Monotonic time in milliseconds; {@link #nowMillis} is the wall clock for new events. */
    private long time;

    private long nowMillis;

    /** Time of the last tick, on the clock of {@link #time}. */
    private long lastTick;

    private long nextTick;
    private long handOverDeadlineNanos;
    private boolean isHandingOver;
    private long lastCheck;

    /** A bucket and its replicas, which are created once the bucket's indexes are loaded. */
    private static final class OwnedBucket {
        final Bucket bucket;

        /** The bucket's replicas, ordered by partition id. */
        final List<LocalReplica> replicas = new ArrayList<>();

        /** Each replica's next timer deadline, cached so that a tick need not visit them all. */
        long[] dueAt = {};

        /** Replicas that received input in this iteration. */
        final List<LocalReplica> dirty = new ArrayList<>();

        /** Whether the bucket was written since the last periodic check. */
        boolean hasWritten;

        /** When the durable end was last recorded. */
        long notedAt;

        /** The partitions of the bucket's last removal, with their floors. */
        Map<Integer, LogPoint> removing = Map.of();

        OwnedBucket(Bucket bucket) {
            this.bucket = bucket;
        }

        long nanosUntilDeadlines(long nowNanos) {
            return replicas.isEmpty()
                    ? Long.MAX_VALUE
                    : bucket.deadlines().nanosUntilRound(nowNanos);
        }

        boolean hasFailed() {
            return !replicas.isEmpty() && bucket.store().failure() != null;
        }

        boolean isAnyDirty(Predicate<LocalReplica> condition) {
            for (LocalReplica replica : dirty) { // hot path: a stream would cost too much
                if (condition.test(replica)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Creates an agent for buckets that may still be loading; {@code nanoTime} is monotonic. */
    ReplicaAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            ReplicaContext context,
            LongSupplier nanoTime) {
        this.partitioning = partitioning;
        this.context = context;
        this.maxMessageBytes = context.limits().messageBytes();
        this.nanoTime = nanoTime;
        this.outgoing = new MessageBatcher(context.links());
        this.lastRoundNanos = nanoTime.getAsLong();
        this.nextTick = clockMillis(nanoTime.getAsLong());
        this.lastTick = nextTick - TICK_MILLIS;
        this.lastCheck = nextTick - CHECK_MILLIS;
        this.timeouts = new AdaptiveTimeouts(context.times(), nextTick);
        this.buckets = buckets.stream().map(OwnedBucket::new).toList();
        this.bucketsById = new OwnedBucket[partitioning.bucketCount()];
        for (OwnedBucket owned : this.buckets) {
            bucketsById[owned.bucket.bucketId()] = owned;
        }
    }

    // ---- Callable from any thread

    /** Queues an append; returns null if it was accepted, or else the rejection. */
    public @Nullable Failure offer(AppendRequest request) {
        if (mailbox.isClosed()) {
            return new Failure.ShuttingDown();
        }
        if (mailbox.offer(request)) {
            return null;
        }
        Bucket bucket = bucketOf(partitionOf(request)).bucket;
        bucket.backPressure().increment(Cause.WRITER_QUEUE);
        return new Failure.MailboxFull(bucket.bucketId());
    }

    /** Returns the number of queued appends. */
    public int queued() {
        return mailbox.size();
    }

    void findEnd(int partitionId, LongConsumer receiver) {
        mailbox.execute(() -> findEndNow(partitionId, receiver));
    }

    private void findEndNow(int partitionId, LongConsumer receiver) {
        LocalReplica replica = replicaOf(partitionId);
        if (replica == null) {
            receiver.accept(Replicas.NO_END);
        } else {
            replica.findEnd(receiver);
            markDirty(replica);
        }
    }

    /** Pauses this thread for a snapshot, and verifies its leaderships in the same task. */
    void pause(WriterPause pause) {
        mailbox.execute(() -> {
            List<WriterPause.Led> led = new ArrayList<>();
            forEachReplica(replica -> {
                if (replica.isServing()) {
                    led.add(new WriterPause.Led(replica.partitionId(), replica.confirmedEnd()));
                }
            });
            pause.block(led);
            led.forEach(partition ->
                    findEndNow(
                            partition.partitionId(),
                            end -> {
                                if (end != Replicas.NO_END) {
                                    pause.onVerified();
                                }
                            }));
            pause.onVerified();
        });
    }

    /** Queues messages with a total size of {@code lengthBytes}, or drops them if overloaded. */
    void receive(int node, List<MessageCodec.Envelope> envelopes, int lengthBytes) {
        long before = messageBytes.getAndAdd(lengthBytes);
        if (before > 0 && before + lengthBytes > maxMessageBytes) {
            messageBytes.addAndGet(-lengthBytes);
            return; // the sender will resend them
        }
        long arrival = clockMillis(nanoTime.getAsLong());
        mailbox.execute(() -> {
            messageBytes.addAndGet(-lengthBytes);
            batchBytes += lengthBytes;
            timeouts.onDelay(time - arrival);
            envelopes.forEach(envelope -> onMessage(node, envelope));
        });
    }

    private void onMessage(int node, MessageCodec.Envelope envelope) {
        LocalReplica replica = replicaOf(envelope.partitionId());
        if (replica != null && envelope.toIncarnation() == context.self().incarnation()) {
            replica.onMessage(
                    time, new Member(node, envelope.fromIncarnation()), envelope.message());
            replica.isActive = true;
            if (!replica.isQuiet()) {
                markDirty(replica);
                OwnedBucket owned = bucketOf(envelope.partitionId());
                if (owned.bucket.store().replicatedLogs().isBatchLarge()) {
                    var _ = processBatch(owned);
                }
            }
        }
    }

    /** Handles a node that appears to be down. */
    public void onNodeGone(int node) {
        mailbox.execute(() -> forEachReplica(replica -> replica.onNodeGone(time, node)));
    }

    void onLeftOut(int partitionId, long configurationIndex) {
        mailbox.execute(() -> {
            LocalReplica replica = replicaOf(partitionId);
            if (replica != null) {
                replica.onLeftOut(configurationIndex);
            }
        });
    }

    void beginIncarnation(Member self) {
        mailbox.execute(() -> {
            context = context.withSelf(self);
            for (OwnedBucket owned : buckets) {
                if (!owned.replicas.isEmpty()) {
                    reopen(owned);
                }
            }
        });
    }

    private void reopen(OwnedBucket owned) {
        for (LocalReplica replica : owned.replicas) {
            replica.onStoppedLeading();
            context.table().setLeader(replica.partitionId(), null);
        }
        owned.dirty.clear();
        owned.replicas.clear();
        open(owned, owned.bucket.store());
        for (LocalReplica replica : owned.replicas) {
            replica.takeOver(time);
            markDirty(replica);
        }
    }

    CompletableFuture<Optional<LogReport>> report(int partitionId) {
        return CompletableFuture.supplyAsync(
                () -> Optional.ofNullable(replicaOf(partitionId)).flatMap(LocalReplica::report),
                mailbox::execute);
    }

    CompletableFuture<Boolean> force(ForcedVoters forced) {
        CompletableFuture<Boolean> isDurable = new CompletableFuture<>();
        mailbox.execute(() -> {
            LocalReplica replica = replicaOf(forced.partitionId());
            if (replica != null && replica.force(time, forced, () -> isDurable.complete(true))) {
                markDirty(replica);
            } else {
                isDurable.complete(false);
            }
        });
        return isDurable;
    }

    void setFloors(Map<Integer, LogPoint> changed) {
        mailbox.execute(() -> {
            floors.putAll(changed);
            forEachReplica(this::applyFloor);
        });
    }

    private void applyFloor(LocalReplica replica) {
        LogPoint floor = floors.get(replica.partitionId());
        if (floor != null) {
            replica.setFloor(floor);
        }
    }

    void removeLogs(int bucketId, Map<Integer, LogPoint> wanted) {
        mailbox.execute(() -> {
            OwnedBucket owned = bucketOf(bucketId); // partition n is in bucket n
            if (!owned.replicas.isEmpty() && owned.bucket.removal() == null) {
                owned.removing = new HashMap<>(wanted);
                owned.removing
                        .entrySet()
                        .removeIf(log ->
                                !owned.replicas
                                        .get(positionOf(log.getKey()))
                                        .dispose(log.getValue()));
                if (!owned.removing.isEmpty()) {
                    owned.bucket.startRemoval(owned.removing.keySet());
                }
            }
        });
    }

    void setFenced(boolean fenced) {
        mailbox.execute(() -> {
            isFenced = fenced;
            forEachReplica(replica -> replica.setFenced(time, fenced));
        });
    }

    void setResting(boolean allowed) {
        mailbox.execute(() -> {
            isQuiescent = allowed;
            forEachReplica(replica -> replica.setResting(allowed));
        });
    }

    void allowDormancy(boolean allowed) {
        mailbox.execute(() -> {
            mayBeDormant = allowed;
            forEachReplica(replica -> replica.allowDormancy(time, allowed));
        });
    }

    /** Returns false for a thread that hangs, whose partitions must fail over instead. */
    boolean isOverloaded() {
        return timeouts.isOverloaded() && nanoTime.getAsLong() - lastRoundNanos < HUNG_NANOS;
    }

    void setClusterOverloaded(boolean overloaded) {
        mailbox.execute(() -> {
            timeouts.setClusterOverloaded(overloaded);
            forEachReplica(replica -> replica.onTimeoutsChanged(time));
        });
    }

    void setFullNodes(Map<Integer, Long> usableBytes) {
        mailbox.execute(() -> {
            fullNodes = usableBytes;
            forEachReplica(replica -> replica.setFullNodes(time, usableBytes));
        });
    }

    /** Returns true if any bucket of this agent is read-only. Thread-safe. */
    boolean lacksRoom() {
        return buckets.stream()
                .anyMatch(owned ->
                        owned.bucket.state() instanceof Bucket.Open(BucketStore store)
                                && store.readOnlyReason() != null);
    }

    @Nullable String stallOf(Bucket bucket, long timeoutNanos) {
        long silentNanos = nanoTime.getAsLong() - lastRoundNanos;
        if (silentNanos > timeoutNanos) {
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
            wanted.forEach((id, members) -> {
                LocalReplica replica =
                        bucketsById[partitioning.bucketOf(id)] == null ? null : replicaOf(id);
                if (replica != null) {
                    replica.setTarget(members);
                    markDirty(replica);
                }
            });
        });
    }

    /** Bootstraps new partitions, which serve clients once they have enough voters. */
    public void bootstrap(int votersNeeded) {
        mailbox.execute(() -> {
            serveFrom = votersNeeded;
            forEachReplica(replica -> replica.bootstrap(votersNeeded));
        });
    }

    /** Transfers all leaderships; the returned latch opens on completion or timeout. */
    public CountDownLatch letOthersLead() {
        mailbox.execute(this::beginHandOver);
        return handedOver;
    }

    /** Makes {@link #run} return once the leadership transfers have completed or timed out. */
    public void close() {
        mailbox.close();
    }

    // ---- Event loop

    @Override
    public void run() {
        var _ = SendRound.begin();
        for (long now = nanoTime.getAsLong(); shouldContinue(now); now = nanoTime.getAsLong()) {
            hasSynced = false;
            int work = doWork(now);
            // Under load, leave the ACKs buffered: the next iteration sends them with its entries.
            if (!hasSynced || mailbox.isEmpty()) {
                SendRound.flush();
            }
            if (work == 0) {
                long timeout = TimeUnit.MILLISECONDS.toNanos(nextTick) - now;
                for (OwnedBucket owned : buckets) {
                    timeout = Math.min(timeout, owned.nanosUntilDeadlines(now));
                }
                mailbox.await(timeout);
            }
        }
        failAllPending();
        SendRound.end();
    }

    /** Returns false once the agent is closed and its leadership transfers have ended. */
    boolean shouldContinue(long nowNanos) {
        if (mailbox.isClosed()) {
            beginHandOver();
        }
        if (!isHandingOver) {
            return true;
        }
        if (handOver() && nowNanos - handOverDeadlineNanos < 0) {
            return true;
        }
        handedOver.countDown();
        return !mailbox.isClosed();
    }

    private void beginHandOver() {
        if (!isHandingOver) {
            isHandingOver = true;
            handOverDeadlineNanos = nanoTime.getAsLong() + HAND_OVER_NANOS;
        }
    }

    private boolean handOver() {
        boolean isLeading = false;
        for (OwnedBucket owned : buckets) {
            for (LocalReplica replica : owned.replicas) {
                if (replica.handOver(time)) {
                    isLeading = true;
                    markDirty(replica);
                }
            }
        }
        return isLeading;
    }

    /** Fails all pending requests at shutdown. */
    void failAllPending() {
        mailbox.drain(request -> reject(request, new Failure.ShuttingDown()), MAILBOX_CAPACITY);
        forEachReplica(LocalReplica::onStoppedLeading);
        sinks.flush();
    }

    /** Runs one iteration; returns 0 if there is no work until new input or the next tick. */
    int doWork(long nowNanos) {
        lastRoundNanos = nowNanos;
        time = clockMillis(nowNanos);
        nowMillis = context.clock().millis();
        int work = runTasks();
        for (OwnedBucket owned : buckets) {
            if (!owned.replicas.isEmpty()
                    && owned.bucket.deadlines().isRoundDue(nowNanos, mailbox.size() > 0)) {
                fireDeadlines(owned, nowNanos);
            }
        }
        work += drainMailbox();
        if (timeouts.update(time)) {
            forEachReplica(replica -> replica.onTimeoutsChanged(time));
        }
        if (time >= nextTick) {
            tick();
        }
        for (OwnedBucket owned : buckets) {
            search(owned);
            if (!owned.dirty.isEmpty()) {
                work += processBatch(owned);
            }
            work += isSearching(owned) ? 1 : 0;
        }
        outgoing.flush();
        sinks.flush();
        timeouts.onDelay(clockMillis(nanoTime.getAsLong() - nowNanos));
        return work;
    }

    private int runTasks() {
        int tasks = 0;
        batchBytes = 0;
        while (tasks < TASK_LIMIT && batchBytes < BATCH_MESSAGE_BYTES && mailbox.runTasks(1) > 0) {
            tasks++;
        }
        return tasks;
    }

    private void fireDeadlines(OwnedBucket owned, long nowNanos) {
        BucketStore store = owned.bucket.store();
        long[] before =
                owned.replicas.stream()
                        .mapToLong(replica -> store.lastLogIndex(replica.partitionId()))
                        .toArray();
        boolean mayHaveFired =
                store.fireDeadlines(
                        nowNanos,
                        id -> {
                            LocalReplica replica = owned.replicas.get(positionOf(id));
                            return replica.mayStage() ? replica.asLeader(nowMillis) : null;
                        });
        for (int i = 0; mayHaveFired && i < before.length; i++) {
            LocalReplica replica = owned.replicas.get(i);
            if (store.lastLogIndex(replica.partitionId()) > before[i]) {
                replica.onAppended();
                markDirty(replica);
            }
        }
    }

    private static boolean isSearching(OwnedBucket owned) {
        return !owned.replicas.isEmpty() && owned.bucket.store().replicatedLogs().isSearching();
    }

    /** Continues locating entries that followers need, and wakes the replicas when done. */
    private void search(OwnedBucket owned) {
        if (isSearching(owned)) {
            owned.bucket.store().replicatedLogs().search();
            if (!isSearching(owned)) {
                owned.replicas.forEach(this::markDirty);
            }
        }
    }

    private void tick() {
        lastTick = time;
        nextTick = time + CHECK_MILLIS;
        boolean isCheckDue = time - lastCheck >= CHECK_MILLIS;
        if (isCheckDue) {
            lastCheck = time;
        }
        for (OwnedBucket owned : buckets) {
            if (owned.replicas.isEmpty()) {
                tickNotLaterThan(time);
                if (owned.bucket.state() instanceof Bucket.Open(BucketStore store)) {
                    open(owned, store);
                }
            }
            if (isCheckDue) {
                checkFiles(owned);
                advanceRemoval(owned);
            }
            tick(owned, isCheckDue || owned.hasFailed());
        }
    }

    private void advanceRemoval(OwnedBucket owned) {
        PartitionRemoval removal = owned.bucket.removal();
        if (removal == null) {
            return;
        }
        owned.removing.forEach((id, floor) -> {
            if (!owned.replicas.get(positionOf(id)).isDisposable(floor)) {
                removal.abort("partition " + id + " is moving back");
            }
        });
        if (!removal.advance()) {
            return;
        }
        BucketStore store = owned.bucket.store();
        store.onAppended(this::onAppended);
        owned.replicas.forEach(replica -> replica.onReopened(store));
        for (int id : owned.removing.keySet()) {
            owned.dirty.remove(owned.replicas.set(positionOf(id), newReplica(id, store)));
            context.table().setLeader(id, null);
            context.table().setView(id, owned.replicas.get(positionOf(id)).view());
        }
    }

    private void checkFiles(OwnedBucket owned) {
        if (!owned.replicas.isEmpty() && !owned.hasFailed()) {
            BucketStore store = owned.bucket.store();
            try {
                store.runMaintenance();
                if (!owned.hasWritten || time - owned.notedAt >= DURABLE_END_MILLIS) {
                    store.noteDurableEnd();
                    owned.notedAt = time;
                }
                if (store.readOnlyReason() != null) {
                    // A full node receives no appends, so nothing else would notice freed space.
                    var _ = store.replicatedLogs().hasRoomForEvents();
                }
                owned.hasWritten = false;
            } catch (IOException e) {
                assert store.failure() != null : e; // the next tick informs the replicas
            }
        }
    }

    private void tick(OwnedBucket owned, boolean isForced) {
        for (int position = 0; position < owned.dueAt.length; position++) {
            LocalReplica replica = owned.replicas.get(position);
            boolean isDue = owned.dueAt[position] <= time;
            if (!isDue && !(isForced && needsCheck(replica))) {
                tickNotLaterThan(owned.dueAt[position]);
                continue;
            }
            if (isForced) {
                replica.checkDisk(time);
            }
            replica.onTick(time);
            context.table().setView(replica.partitionId(), replica.view());
            markDirty(replica);
            replica.isActive = isDue || !replica.isQuiet();
        }
    }

    private boolean needsCheck(LocalReplica replica) {
        return !mayBeDormant || replica.isActive || replica.log().failure() != null;
    }

    private void tickNotLaterThan(long dueAt) {
        nextTick = Math.min(nextTick, Math.max(dueAt, lastTick + TICK_MILLIS));
    }

    private void open(OwnedBucket owned, BucketStore store) {
        for (int id = owned.bucket.bucketId();
                id < partitioning.partitionCount();
                id += partitioning.bucketCount()) {
            LocalReplica replica = newReplica(id, store);
            if (serveFrom >= 0) {
                replica.bootstrap(serveFrom);
            }
            owned.replicas.add(replica);
            context.table().setView(id, replica.view());
        }
        owned.dueAt = new long[owned.replicas.size()];
        Arrays.fill(owned.dueAt, time);
        store.onAppended(this::onAppended);
    }

    private LocalReplica newReplica(int id, BucketStore store) {
        LocalReplica replica = context.open(id, store, outgoing, sinks::answer, timeouts, time);
        replica.setTarget(targets.getOrDefault(id, List.of()));
        replica.setResting(isQuiescent);
        if (!timeouts.times().equals(context.times())) {
            replica.onTimeoutsChanged(time);
        }
        if (mayBeDormant) {
            replica.allowDormancy(time, /* allowed= */ true);
        }
        replica.setFenced(time, isFenced);
        replica.setFullNodes(time, fullNodes);
        applyFloor(replica);
        return replica;
    }

    private void onAppended(EncodedEntry entry) {
        LocalReplica replica = replicaOf(entry.partitionId());
        if (replica != null) {
            replica.log().noteAdded(entry);
        }
    }

    /** Stages appends in groups, whose index lookups wait for the disk concurrently. */
    private int drainMailbox() {
        int drained = 0;
        while (drained < APPEND_LIMIT
                && mailbox.drain(group::add, BucketStore.PREFETCH_GROUP) > 0) {
            if (group.size() > 1) {
                prefetch();
            }
            group.forEach(this::onRequest);
            drained += group.size();
            group.clear();
        }
        return drained;
    }

    private void prefetch() {
        for (AppendRequest request : group) {
            OwnedBucket owned = bucketOf(partitionOf(request));
            if (!owned.replicas.isEmpty()) {
                owned.bucket.store().hintAppend(request.partitionKey(), request.events());
            }
        }
        for (OwnedBucket owned : buckets) {
            if (!owned.replicas.isEmpty()) {
                owned.bucket.store().prefetch();
            }
        }
    }

    private void onRequest(AppendRequest request) {
        int partitionId = partitionOf(request);
        LocalReplica replica = replicaOf(partitionId);
        if (replica == null) {
            reject(request, new Failure.NoLeader(partitionId));
        } else {
            replica.append(request, nowMillis);
            markDirty(replica);
        }
    }

    /** Replicates, writes, syncs and publishes a bucket's changes; returns 1 if work remains. */
    private int processBatch(OwnedBucket owned) {
        BucketStore store = owned.bucket.store();
        if (owned.hasFailed()) {
            // Step down immediately, because local readers can no longer see new events.
            owned.replicas.forEach(replica -> replica.checkDisk(time));
        }
        publish(owned, store); // entries committed by ACKs need no disk write
        owned.dirty.forEach(replica -> replica.flush(time));
        boolean isUnsynced = owned.isAnyDirty(LocalReplica::isUnsynced);
        if (isUnsynced && sync(owned, store)) {
            time = clockMillis(nanoTime.getAsLong());
            owned.dirty.forEach(replica -> replica.onSynced(time));
            publish(owned, store);
            owned.dirty.forEach(replica -> replica.flush(time));
        }
        for (LocalReplica replica : owned.dirty) {
            long dueAt = replica.dueAt();
            owned.dueAt[positionOf(replica.partitionId())] = dueAt;
            tickNotLaterThan(dueAt);
        }
        boolean isSettled = !isUnsynced || !owned.isAnyDirty(LocalReplica::isUnsynced);
        if (!isSettled) {
            tickNotLaterThan(time);
        } else {
            owned.dirty.forEach(replica -> replica.isDirty = false);
            owned.dirty.clear();
        }
        boolean isStuck =
                store.waitsForRoom()
                        || store.failure() != null
                        || owned.isAnyDirty(LocalReplica::lacksRoom);
        return isSettled || isStuck ? 0 : 1;
    }

    private boolean sync(OwnedBucket owned, BucketStore store) {
        owned.dirty.forEach(LocalReplica::beforeWrite);
        if (store.failure() != null) {
            return false;
        }
        outgoing.flush(); // followers write in parallel
        SendRound.flush();
        hasSynced = true;
        owned.hasWritten = true;
        try {
            store.write();
            store.sync();
        } catch (IOException e) {
            assert store.failure() != null : e; // replicas learn of it before the next reply
            return false;
        }
        store.drainStaged((_, _) -> {});
        return !store.waitsForRoom();
    }

    /** Makes committed events visible, then replies to the requests that waited for them. */
    private void publish(OwnedBucket owned, BucketStore store) {
        boolean hasCommitted = false;
        for (LocalReplica replica : owned.dirty) {
            hasCommitted |= replica.log().takeCommitted();
            if (replica.noteLeader()) {
                context.table().setView(replica.partitionId(), replica.view());
                context.table().setLeader(replica.partitionId(), replica.leader());
            }
        }
        if (hasCommitted) {
            store.endBatch();
        }
        owned.dirty.forEach(replica -> replica.answer(nowMillis));
        if (hasCommitted) {
            context.onBatch().accept(owned.bucket.bucketId());
        }
        sinks.flush();
    }

    private void reject(AppendRequest request, Failure failure) {
        sinks.answer(request, new AppendResult.Refused(failure));
    }

    private interface ReplicaTask {
        void run(LocalReplica replica);
    }

    private void forEachReplica(ReplicaTask task) {
        for (OwnedBucket owned : buckets) {
            for (LocalReplica replica : owned.replicas) {
                task.run(replica);
                markDirty(replica);
            }
        }
    }

    private void markDirty(LocalReplica replica) {
        replica.isActive = true;
        if (!replica.isDirty) {
            replica.isDirty = true;
            bucketOf(replica.partitionId()).dirty.add(replica);
        }
    }

    private @Nullable LocalReplica replicaOf(int partitionId) {
        List<LocalReplica> replicas = bucketOf(partitionId).replicas;
        return replicas.isEmpty() ? null : replicas.get(positionOf(partitionId));
    }

    private int positionOf(int partitionId) {
        return partitionId / partitioning.bucketCount();
    }

    private OwnedBucket bucketOf(int partitionId) {
        OwnedBucket owned = bucketsById[partitioning.bucketOf(partitionId)];
        if (owned == null) {
            throw new IllegalArgumentException(
                    "this replica agent does not own partition " + partitionId);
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
        return offer(LegacyAppendAdapter.toCurrent(request));
    }

    /**
     * @deprecated Use {@link #bootstrap}.
     */
    @Deprecated
    public void found(int from) {
        bootstrap(from);
    }
}
