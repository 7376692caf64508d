package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendResultDispatcher;
import io.sierra.storage.agent.Mailbox;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.PerThreadBatch;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.write.BackPressureCounts.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of one writer thread of a cluster node, which runs the partition replicas assigned
 * to that thread ({@link BucketReplicas}). Input from clients and other nodes is processed, written
 * and synced in batches (group commit). Each kind of input gets one {@link TimeSlice} per
 * iteration, so that slow requests cannot hold up heartbeats.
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

    /** Maximum bytes of history per batch, while no live append waits for the batch. */
    private static final int BATCH_HISTORY_BYTES = 4 << 20;

    private static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** The longest append that a hung thread accepts, so that a full mailbox stays small. */
    private static final int HUNG_APPEND_BYTES = 1 << 10;

    /** How long shutdown waits for leadership transfers. */
    private static final long HAND_OVER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Partitioning partitioning;
    private final long maxMessageBytes;
    private final LongSupplier nanoTime;
    private final List<BucketReplicas> buckets;
    private final @Nullable BucketReplicas[] bucketsById;
    private final Mailbox mailbox = new Mailbox(MAILBOX_CAPACITY);
    private final AtomicLong messageBytes = new AtomicLong();

    /** Counted down when all leadership transfers have completed or timed out. */
    private final CountDownLatch handedOver = new CountDownLatch(1);

    private final AppendResultDispatcher sinks = new AppendResultDispatcher();
    private final List<AppendRequest> group = new ArrayList<>();
    private final CatchUpMessageQueue history = new CatchUpMessageQueue();
    private final MessageBatcher outgoing;
    private final AdaptiveTimeouts timeouts;
    private final EventLoopClock clock;
    private final TimeSlice slice;
    private final Consumer<AppendRequest> onRequest = this::onRequest;
    private final ReplicaFactory factory;

    /** Start time of the last loop iteration, used to detect a hung disk. */
    @Published private volatile long lastRoundNanos;

    /** Size of the messages that this iteration has processed, without history. */
    private long batchBytes;

    /** Whether this iteration has received a message other than history or a heartbeat. */
    private boolean hasLiveInput;

    /** Whether this iteration has synced, and so has already flushed its messages. */
    private boolean hasSynced;

    private long handOverDeadlineNanos;
    private boolean isHandingOver;

    /** Creates an agent for buckets that may still be loading; {@code nanoTime} is monotonic. */
    ReplicaAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            ReplicaContext context,
            LongSupplier nanoTime) {
        this.partitioning = partitioning;
        this.maxMessageBytes = context.limits().messageBytes();
        this.nanoTime = nanoTime;
        this.outgoing = new MessageBatcher(context.links());
        this.lastRoundNanos = nanoTime.getAsLong();
        this.clock = new EventLoopClock(nanoTime, context.clock());
        this.slice = clock.newTimeSlice();
        this.timeouts = new AdaptiveTimeouts(context.times(), clock.read());
        this.factory = new ReplicaFactory(context, outgoing, sinks::dispatch, timeouts);
        this.buckets = buckets.stream().map(this::replicasOf).toList();
        this.bucketsById = new BucketReplicas[partitioning.bucketCount()];
        for (BucketReplicas owned : this.buckets) {
            bucketsById[owned.bucket().bucketId()] = owned;
        }
    }

    private BucketReplicas replicasOf(Bucket bucket) {
        return new BucketReplicas(bucket, partitioning, factory, clock, sinks, this::beforeSync);
    }

    // ---- Callable from any thread

    /** Queues an append; returns null if it was accepted, or else the rejection. */
    public @Nullable Failure offer(AppendRequest request) {
        if (mailbox.isClosed()) {
            return new Failure.ShuttingDown();
        }
        if (!wouldPileUp(request) && mailbox.offer(request)) {
            return null;
        }
        Bucket bucket = bucketOf(partitionOf(request)).bucket();
        bucket.backPressureCounts().increment(Cause.WRITER_QUEUE);
        return new Failure.MailboxFull(bucket.bucketId());
    }

    /** An append that times out leaves the connection budget, but stays in the mailbox. */
    private boolean wouldPileUp(AppendRequest request) {
        long lengthBytes = 0;
        for (NewEvent event : request.events()) {
            lengthBytes += (long) event.payload().length + event.metadata().length;
        }
        return lengthBytes > HUNG_APPEND_BYTES && mailbox.size() > 0 && isHung();
    }

    private boolean isHung() {
        return nanoTime.getAsLong() - lastRoundNanos >= HUNG_NANOS;
    }

    public int queuedAppendCount() {
        return mailbox.size();
    }

    /** Fires due deadlines and runs the periodic check, without waiting for their timers. */
    public void runDueWork() {
        mailbox.execute(() -> {
            clock.checkNow();
            for (BucketReplicas owned : buckets) {
                if (owned.isOpen()) {
                    owned.fireDeadlines(nanoTime.getAsLong());
                }
            }
        });
    }

    void findEnd(int partitionId, LongConsumer receiver) {
        mailbox.execute(() -> findEndNow(partitionId, receiver));
    }

    private void findEndNow(int partitionId, LongConsumer receiver) {
        LocalReplica replica = replicaOf(partitionId);
        if (replica == null) {
            receiver.accept(ReplicaManager.NO_END);
        } else {
            replica.findEnd(receiver);
            markDirty(replica);
        }
    }

    /** Pauses this thread for a snapshot, and verifies its leaderships in the same task. */
    void pause(CutWritePause pause) {
        mailbox.execute(() -> {
            List<CutWritePause.Led> led = new ArrayList<>();
            forEachReplica(replica -> {
                if (replica.isServing()) {
                    led.add(new CutWritePause.Led(replica.partitionId(), replica.committedEnd()));
                }
            });
            pause.block(led);
            led.forEach(partition ->
                    findEndNow(
                            partition.partitionId(),
                            end -> {
                                if (end != ReplicaManager.NO_END) {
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
        long arrival = clock.read();
        mailbox.execute(() -> {
            messageBytes.addAndGet(-lengthBytes);
            timeouts.onDelay(clock.time() - arrival);
            envelopes.forEach(envelope -> onReceived(node, envelope));
        });
    }

    /** Queues a message, which counts against the transport's limit until it has been handled. */
    void receiveLarge(int node, MessageCodec.Envelope envelope, OffHeapBytes buffer) {
        long arrival = clock.read();
        mailbox.execute(() -> {
            timeouts.onDelay(clock.time() - arrival);
            try (buffer) {
                onLiveMessage(node, envelope, buffer.lengthBytes());
            }
        });
    }

    private void onReceived(int node, MessageCodec.Envelope envelope) {
        int lengthBytes = MessageCodec.lengthOf(envelope);
        if (history.mustQueue(envelope)) {
            messageBytes.addAndGet(lengthBytes);
            history.add(new CatchUpMessageQueue.Received(node, envelope, lengthBytes));
        } else {
            onLiveMessage(node, envelope, lengthBytes);
        }
    }

    private void onLiveMessage(int node, MessageCodec.Envelope envelope, int lengthBytes) {
        history.removeAll(envelope.partitionId()).forEach(this::onHistory);
        batchBytes += lengthBytes;
        hasLiveInput |=
                !(envelope.message() instanceof ReplicationMessage.Append append
                        && append.entries().isEmpty());
        onMessage(node, envelope);
    }

    private void onHistory(CatchUpMessageQueue.Received message) {
        messageBytes.addAndGet(-message.lengthBytes());
        onMessage(message.node(), message.envelope());
    }

    private void onMessage(int node, MessageCodec.Envelope envelope) {
        BucketReplicas owned = bucketOf(envelope.partitionId());
        LocalReplica replica = owned.replicaOf(envelope.partitionId());
        if (replica != null && envelope.toIncarnation() == factory.context().self().incarnation()) {
            owned.onMessage(
                    replica, new Member(node, envelope.fromIncarnation()), envelope.message());
        }
    }

    public void onNodeDown(int node) {
        mailbox.execute(() -> {
            while (!history.isEmpty()) { // or the node would seem to be heard again
                onHistory(history.remove());
            }
            forEachReplica(replica -> replica.onNodeGone(clock.time(), node));
        });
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
            factory.setSelf(self);
            buckets.forEach(BucketReplicas::reopen);
        });
    }

    CompletableFuture<Optional<ReplicaLogSummary>> report(int partitionId) {
        return CompletableFuture.supplyAsync(
                () -> Optional.ofNullable(replicaOf(partitionId)).flatMap(LocalReplica::report),
                mailbox::execute);
    }

    CompletableFuture<Boolean> force(ForcedVoters forced) {
        CompletableFuture<Boolean> isDurable = new CompletableFuture<>();
        mailbox.execute(() -> {
            LocalReplica replica = replicaOf(forced.partitionId());
            if (replica != null
                    && replica.force(clock.time(), forced, () -> isDurable.complete(true))) {
                markDirty(replica);
            } else {
                isDurable.complete(false);
            }
        });
        return isDurable;
    }

    void setFloors(Map<Integer, TermIndex> changed) {
        mailbox.execute(() -> {
            factory.setFloors(changed);
            forEachReplica(factory::applyFloor);
        });
    }

    void removeLogs(int bucketId, Map<Integer, TermIndex> wanted) {
        mailbox.execute(() -> bucketOf(bucketId).removeLogs(wanted)); // partition n is in bucket n
    }

    void setFenced(boolean fenced) {
        mailbox.execute(() -> {
            factory.setFenced(fenced);
            forEachReplica(replica -> replica.setFenced(clock.time(), fenced));
        });
    }

    void allowDormancy(boolean allowed) {
        mailbox.execute(() -> {
            factory.allowDormancy(allowed);
            forEachReplica(replica -> replica.allowDormancy(clock.time(), allowed));
        });
    }

    /** Returns false for a thread that hangs, whose partitions must fail over instead. */
    boolean isOverloaded() {
        return timeouts.isOverloaded() && !isHung();
    }

    void setClusterOverloaded(boolean overloaded) {
        mailbox.execute(() -> {
            timeouts.setClusterOverloaded(overloaded);
            forEachReplica(replica -> replica.onTimeoutsChanged(clock.time()));
        });
    }

    void setFullNodes(Map<Integer, Long> usableBytes) {
        mailbox.execute(() -> {
            factory.setFullNodes(usableBytes);
            forEachReplica(replica -> replica.setFullNodes(clock.time(), usableBytes));
        });
    }

    /** Returns true if any bucket of this agent is read-only. Thread-safe. */
    boolean lacksRoom() {
        return buckets.stream()
                .anyMatch(owned ->
                        owned.bucket().state() instanceof Bucket.Open(BucketStore store)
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
    public void setTargetVoters(Map<Integer, List<Member>> wanted) {
        mailbox.execute(() -> {
            factory.setTargets(wanted);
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
            factory.setServeFrom(votersNeeded);
            forEachReplica(replica -> replica.bootstrap(votersNeeded));
        });
    }

    /** Transfers all leaderships; the returned latch opens on completion or timeout. */
    public CountDownLatch transferLeadership() {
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
        var _ = PerThreadBatch.begin();
        buckets.forEach(owned -> owned.readHistoryInBackground(() -> mailbox.execute(() -> {})));
        for (long now = nanoTime.getAsLong(); shouldContinue(now); now = nanoTime.getAsLong()) {
            hasSynced = false;
            int work = doWork(now);
            // Under load, leave the ACKs buffered: the next iteration sends them with its entries.
            if (!hasSynced || mailbox.isEmpty()) {
                PerThreadBatch.flush();
            }
            if (work == 0) {
                long timeout = clock.nanosUntilTick(now);
                for (BucketReplicas owned : buckets) {
                    timeout = Math.min(timeout, owned.nanosUntilDeadlines(now));
                }
                mailbox.await(timeout);
            }
        }
        failAllPending();
        PerThreadBatch.end();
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
        for (BucketReplicas owned : buckets) {
            isLeading |= owned.handOver();
        }
        return isLeading;
    }

    void failAllPending() {
        mailbox.drain(request -> reject(request, new Failure.ShuttingDown()), MAILBOX_CAPACITY);
        forEachReplica(LocalReplica::onStoppedLeading);
        sinks.flush();
    }

    /** Runs one iteration; returns 0 if there is no work until new input or the next tick. */
    int doWork(long nowNanos) {
        lastRoundNanos = nowNanos;
        clock.beginIteration(nowNanos);
        batchBytes = 0;
        hasLiveInput = false;
        slice.restart();
        int work = runTasks();
        work += stageHistory();
        for (BucketReplicas owned : buckets) {
            if (owned.isOpen()
                    && owned.bucket()
                            .deadlineScheduler()
                            .isRoundDue(nowNanos, mailbox.size() > 0)) {
                owned.fireDeadlines(nowNanos);
            }
        }
        work += drainMailbox();
        if (timeouts.update(clock.time())) {
            forEachReplica(replica -> replica.onTimeoutsChanged(clock.time()));
        }
        if (clock.isTickDue()) {
            tick();
        }
        for (BucketReplicas owned : buckets) {
            work += owned.doWork();
        }
        outgoing.flush();
        sinks.flush();
        timeouts.onDelay(TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - nowNanos));
        return work;
    }

    private int runTasks() {
        int tasks = 0;
        while (tasks < TASK_LIMIT && batchBytes < BATCH_MESSAGE_BYTES && mailbox.runTask(slice)) {
            tasks++;
        }
        return tasks;
    }

    /** Stages a large batch of history, but only a small batch while a live append waits. */
    private int stageHistory() {
        int messages = 0;
        long bytes = 0;
        slice.restart();
        while (!history.isEmpty() && bytes < historyLimit() && slice.hasTimeLeft()) {
            CatchUpMessageQueue.Received next = history.remove();
            bytes += next.lengthBytes();
            onHistory(next);
            messages += 1 + runTasks();
        }
        return messages;
    }

    private long historyLimit() {
        return hasLiveInput || mailbox.size() > 0 ? BATCH_MESSAGE_BYTES : BATCH_HISTORY_BYTES;
    }

    private void tick() {
        boolean isCheckDue = clock.beginTick();
        for (BucketReplicas owned : buckets) {
            owned.tick(isCheckDue);
        }
    }

    /** Sends the messages of a batch before its sync, so that the followers write in parallel. */
    private void beforeSync() {
        outgoing.flush();
        PerThreadBatch.flush();
        hasSynced = true;
    }

    /** Stages appends in groups, whose index lookups wait for the disk concurrently. */
    private int drainMailbox() {
        int drained = 0;
        slice.restart();
        while (drained < APPEND_LIMIT
                && !slice.isExhausted()
                && mailbox.peek(group, BucketStore.PREFETCH_GROUP)) {
            if (group.size() > 1) {
                prefetch();
            }
            drained += mailbox.drain(onRequest, group.size(), slice);
        }
        group.clear();
        return drained;
    }

    private void prefetch() {
        for (AppendRequest request : group) {
            BucketReplicas owned = bucketOf(partitionOf(request));
            if (owned.isOpen()) {
                owned.bucket().store().hintAppend(request.partitionKey(), request.events());
            }
        }
        for (BucketReplicas owned : buckets) {
            if (owned.isOpen()) {
                owned.bucket().store().prefetch();
            }
        }
    }

    private void onRequest(AppendRequest request) {
        int partitionId = partitionOf(request);
        LocalReplica replica = replicaOf(partitionId);
        if (replica == null) {
            reject(request, new Failure.NoLeader(partitionId));
        } else {
            replica.append(request, clock.wallMillis());
            markDirty(replica);
        }
    }

    private void reject(AppendRequest request, Failure failure) {
        sinks.dispatch(request, new AppendResult.Refused(failure));
    }

    private void forEachReplica(Consumer<LocalReplica> input) {
        buckets.forEach(owned -> owned.forEach(input));
    }

    private void markDirty(LocalReplica replica) {
        bucketOf(replica.partitionId()).markDirty(replica);
    }

    private @Nullable LocalReplica replicaOf(int partitionId) {
        return bucketOf(partitionId).replicaOf(partitionId);
    }

    private BucketReplicas bucketOf(int partitionId) {
        BucketReplicas owned = bucketsById[partitioning.bucketOf(partitionId)];
        if (owned == null) {
            throw new IllegalArgumentException(
                    "this replica agent does not own partition " + partitionId);
        }
        return owned;
    }

    private int partitionOf(AppendRequest request) {
        return partitioning.partitionOf(request.partitionKey());
    }
}
