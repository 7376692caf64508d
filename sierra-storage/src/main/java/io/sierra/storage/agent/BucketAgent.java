package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.write.BackPressureCounts.Cause;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The writer thread of one or more buckets in a standalone store. It drains appends from its
 * mailbox, validates and writes them as a batch, syncs once, and then commits and replies. The next
 * batch collects during the sync (group commit), so no timer delays a single client.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class BucketAgent implements Runnable {
    /** Maximum number of queued appends, which is some tens of milliseconds of work. */
    static final int MAILBOX_CAPACITY = 16_384;

    /** Maximum number of appends per batch, which bounds how long the first append waits. */
    static final int DRAIN_LIMIT = 4_096;

    /** Maximum number of tasks that run between two batches. */
    private static final int TASK_LIMIT = 16;

    /** Idle time after which a bucket writes a durable-end marker. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long MAINTENANCE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long the thread spins after a single embedded append, expecting the caller's next. */
    private static final long LINGER_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** Retry interval of an append that waits for cold storage. */
    private static final long ARCHIVE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Free heap that an embedded store requires before it does an optional write. */
    private static final int SPARE_BYTES = 500_000;

    private final Partitioning partitioning;
    private final List<BucketWriteBatch> batches;

    /** Batches by bucket id, with null where a bucket belongs to another agent. */
    private final @Nullable BucketWriteBatch[] batchesById;

    private final Options options;
    private final InstantSource clock;
    private final IntConsumer onBatch;
    private final Consumer<Throwable> onError;
    private final Mailbox mailbox = new Mailbox(MAILBOX_CAPACITY);
    private final Consumer<AppendRequest> take = this::take;
    private final BucketTask maintain = this::maintain;
    private final List<AppendRequest> group = new ArrayList<>(BucketStore.PREFETCH_GROUP);

    private final TimeSlice unlimited = TimeSlice.unlimited();
    private final TimeSlice realTime = new TimeSlice(System::nanoTime);

    private final AppendResultDispatcher sinks = new AppendResultDispatcher();
    private final ArchiveBlockedAppendQueue archiveWaits;

    /** Keeps the JIT from eliminating the allocation in {@link #hasSpareMemory}. */
    @SuppressWarnings("unused")
    private byte @Nullable [] spareMemory;

    private long nowMillis;
    private long lastSyncNanos = System.nanoTime();
    private long lastWorkNanos = lastSyncNanos;
    private long lastMaintenanceNanos = lastSyncNanos;

    /** True if all buckets have written a durable-end marker since startup and the last batch. */
    private boolean durableEndNoted;

    /**
     * The agent's settings.
     *
     * @param syncIntervalNanos used if the policy is {@link SyncPolicy#INTERVAL}
     * @param isEmbedded true for an embedded store. The agent then checks the files before each
     *     write instead of once a second, and spins briefly after a single append
     */
    public record Options(SyncPolicy syncPolicy, long syncIntervalNanos, boolean isEmbedded) {}

    /**
     * Creates an agent for the given buckets, some of which may still be loading.
     *
     * @param onBatch receives a bucket's id after each completed batch, and when the bucket fails
     * @param onError receives an unexpected exception, after which the affected bucket accepts no
     *     more writes. Must not throw
     */
    public BucketAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            Options options,
            InstantSource clock,
            IntConsumer onBatch,
            Consumer<Throwable> onError) {
        this.partitioning = partitioning;
        this.batches = buckets.stream().map(BucketWriteBatch::new).toList();
        this.batchesById = new @Nullable BucketWriteBatch[partitioning.bucketCount()];
        batches.forEach(batch -> batchesById[batch.bucket().bucketId()] = batch);
        this.archiveWaits = new ArchiveBlockedAppendQueue(partitioning);
        this.options = options;
        this.clock = clock;
        this.onBatch = onBatch;
        this.onError = onError;
    }

    /** Queues an append for an open bucket. Returns null if it was accepted. Any thread. */
    public @Nullable Failure offer(AppendRequest request) {
        if (mailbox.offer(request)) {
            return null;
        }
        if (mailbox.isClosed()) {
            return new Failure.ShuttingDown();
        }
        Bucket bucket = batchOf(request).bucket();
        bucket.backPressureCounts().increment(Cause.WRITER_QUEUE);
        return new Failure.MailboxFull(bucket.bucketId());
    }

    /** Runs maintenance ahead of later appends. Any thread, but not after {@link #close}. */
    public CompletableFuture<Void> runMaintenance() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        mailbox.execute(() -> {
            try {
                forEachBucket(BucketStore::runMaintenance);
            } finally {
                done.complete(null);
            }
        });
        return done;
    }

    /** Returns the number of queued appends. Any thread. */
    public int queuedAppendCount() {
        return mailbox.size();
    }

    /** Returns true if an append waits for cold storage, so {@link #doWork} must run again soon. */
    public boolean isWaitingForColdStorage() {
        return !archiveWaits.isEmpty();
    }

    /** Makes {@link #run} return once all accepted appends have completed. Any thread. */
    public void close() {
        mailbox.close();
        mailbox.execute(() -> {}); // keeps the thread from parking after the wake-up
    }

    /** Processes batches of appends until {@link #close} is called. */
    @Override
    public void run() {
        while (true) {
            boolean last = mailbox.isClosed();
            try {
                int work = doWork(System.nanoTime(), realTime);
                if (work == 0) {
                    if (last && archiveWaits.isEmpty()) {
                        return;
                    }
                    mailbox.await(idleTimeoutNanos(System.nanoTime()));
                } else if (work == 1 && options.isEmbedded) {
                    linger();
                }
            } catch (RuntimeException | Error e) {
                onError.accept(e); // waiting callers get results in the next iteration
            }
        }
    }

    /** Spins briefly, so that a single caller's next append need not wake this thread. */
    @SuppressWarnings("ThreadPriorityCheck") // correctness does not rely on yield()
    private void linger() {
        long start = System.nanoTime();
        while (mailbox.isEmpty() && System.nanoTime() - start < LINGER_NANOS) {
            Thread.yield(); // the caller may need this CPU
        }
    }

    /**
     * Processes one batch and any due tasks, as if time stood still meanwhile. Returns the number
     * of appends and tasks processed.
     */
    public int doWork(long nowNanos) {
        return doWork(nowNanos, unlimited);
    }

    /** Like {@link #doWork(long)}, but gives each kind of input only one time slice. */
    int doWork(long nowNanos, TimeSlice slice) {
        nowMillis = clock.millis();
        int tasks = runTasks(slice);
        int appends = fireDeadlines(nowNanos, slice);
        appends += archiveWaits.isEmpty() ? 0 : retryArchiveWaits(slice);
        appends += drainMailbox(slice);
        for (int i = 0; i < batches.size(); i++) { // an iterator would allocate
            BucketWriteBatch batch = batches.get(i);
            if (!batch.isEmpty() || batch.hasFired) {
                batch.hasFired = false;
                commit(batch);
                batch.answer(sinks); // reply before the next bucket's sync
                onBatch.accept(batch.bucket().bucketId());
            }
        }
        runTimers(nowNanos, appends > 0);
        return tasks + appends;
    }

    private int runTasks(TimeSlice slice) {
        int tasks = 0;
        slice.restart();
        while (tasks < TASK_LIMIT && mailbox.runTask(slice)) {
            tasks++;
        }
        return tasks;
    }

    /** Stages the due deadlines. Returns the number of buckets that have any to commit. */
    private int fireDeadlines(long nowNanos, TimeSlice slice) {
        int buckets = 0;
        for (int i = 0; i < batches.size(); i++) {
            BucketWriteBatch batch = batches.get(i);
            if (batch.bucket().state() instanceof Bucket.Open
                    && batch.bucket()
                            .deadlineScheduler()
                            .isRoundDue(nowNanos, !mailbox.isEmpty())) {
                try {
                    batch.hasFired = batch.store().fireDeadlines(nowNanos, _ -> leader(), slice);
                } catch (RuntimeException | Error e) {
                    fail(batch.store(), e);
                }
                buckets += batch.hasFired ? 1 : 0;
            }
        }
        return buckets;
    }

    private static long nanosUntilDeadlines(Bucket bucket, long nowNanos) {
        return bucket.state() instanceof Bucket.Open
                ? bucket.deadlineScheduler().nanosUntilNextRound(nowNanos)
                : Long.MAX_VALUE;
    }

    /** Drains and stages requests in small groups, prefetching for each group. */
    private int drainMailbox(TimeSlice slice) {
        int drained = 0;
        slice.restart();
        while (!slice.isExhausted()
                && mailbox.peek(
                        group, Math.min(BucketStore.PREFETCH_GROUP, DRAIN_LIMIT - drained))) {
            if (group.size() > 1) {
                prefetch();
            }
            drained += mailbox.drain(take, group.size(), slice);
        }
        group.clear();
        return drained;
    }

    /** Stages a request. It joins its batch first, so that a full heap cannot drop it. */
    private void take(AppendRequest request) {
        batchOf(request).add(request);
        stage(request);
    }

    private void prefetch() {
        for (int i = 0; i < group.size(); i++) {
            AppendRequest request = group.get(i);
            BucketStore store = batchOf(request).store();
            try {
                store.hintAppend(request.partitionKey(), request.events());
            } catch (RuntimeException | Error e) {
                fail(store, e);
            }
        }
        for (int i = 0; i < batches.size(); i++) { // an iterator would allocate
            if (batches.get(i).bucket().state() instanceof Bucket.Open(BucketStore store)) {
                try {
                    store.prefetch();
                } catch (RuntimeException | Error e) {
                    fail(store, e);
                }
            }
        }
    }

    private void stage(AppendRequest request) {
        BucketStore store = batchOf(request).store();
        if (SystemStreams.isKeyOfOrders(request.partitionKey())) {
            // With an older reading, a trim could seem to precede a consumer that started first.
            nowMillis = clock.millis();
        }
        try {
            AppendResult result = BucketStore.WAITS_FOR_ARCHIVE;
            if (archiveWaits.holdsBack(request)) {
                store.prefetchFromColdStorage(request, nowMillis);
            } else {
                result = store.stageAppend(request, leader());
            }
            if (BucketStore.isWaitingForColdStorage(result)) {
                archiveWaits.add(request);
            }
            request.staged = result;
        } catch (RuntimeException | Error e) {
            fail(store, e);
        }
    }

    private BucketStore.Leader leader() {
        return new BucketStore.Leader(
                BucketStore.ALONE_TERM, nowMillis, /* newAppendRejection= */ null);
    }

    /** Retries the appends that wait for cold storage. Returns how many joined a batch. */
    private int retryArchiveWaits(TimeSlice slice) {
        if (!batches.stream().allMatch(BucketWriteBatch::isEmpty)) {
            return 0; // after an error, a waiting append may still be linked into its old batch
        }
        int[] staged = {0};
        slice.restart();
        archiveWaits.retry(
                request -> {
                    BucketWriteBatch batch = batchOf(request);
                    request.staged = null;
                    try {
                        request.staged = batch.store().stageAppend(request, leader());
                    } catch (RuntimeException | Error e) {
                        fail(batch.store(), e);
                    }
                    if (BucketStore.isWaitingForColdStorage(request.staged)) {
                        return false;
                    }
                    batch.add(request);
                    staged[0]++;
                    return true;
                },
                slice);
        return staged[0];
    }

    /** Writes, syncs and commits a batch. A standalone node needs no further quorum. */
    private void commit(BucketWriteBatch batch) {
        BucketStore store = batch.store();
        try {
            if (options.isEmbedded) {
                store.runMaintenance();
            }
            store.write();
            if (options.syncPolicy == SyncPolicy.ALWAYS) {
                store.sync();
            }
            store.drainStagedLogEnds(store::commit);
            store.endBatch();
        } catch (IOException e) {
            // The bucket has recorded and logged the error; failure() supplies the batch's result.
            assert store.failure() != null : e;
        } catch (RuntimeException | Error e) {
            fail(store, e);
        }
    }

    /** Stops a bucket's writes after an unexpected error that may have left inconsistent state. */
    private void fail(BucketStore store, Throwable error) {
        store.fail(error);
        onError.accept(error);
    }

    private void runTimers(long nowNanos, boolean worked) {
        if (worked) {
            lastWorkNanos = nowNanos;
            durableEndNoted = false;
        }
        if (nowNanos - lastMaintenanceNanos >= MAINTENANCE_INTERVAL_NANOS) {
            lastMaintenanceNanos = nowNanos;
            forEachBucket(maintain);
        }
        if (options.syncPolicy == SyncPolicy.INTERVAL
                && nowNanos - lastSyncNanos >= options.syncIntervalNanos) {
            lastSyncNanos = nowNanos;
            forEachBucket(BucketStore::sync);
        }
        if (!durableEndNoted && nowNanos - lastWorkNanos >= IDLE_NANOS && hasSpareMemory()) {
            durableEndNoted =
                    batches.stream()
                            .allMatch(batch -> batch.bucket().state() instanceof Bucket.Open);
            forEachBucket(BucketStore::writeDurableEndMarker);
        }
    }

    /** Runs maintenance. To spare the heap, embedded stores do so only with tombstones. */
    private void maintain(BucketStore store) throws IOException {
        if (!options.isEmbedded || store.hasPendingTombstones()) {
            store.runMaintenance();
        }
    }

    /** Returns true if there is heap for an optional write; running out would fail the bucket. */
    private boolean hasSpareMemory() {
        try {
            spareMemory = options.isEmbedded ? new byte[SPARE_BYTES] : null;
            return true;
        } catch (OutOfMemoryError _) {
            return false;
        } finally {
            spareMemory = null;
        }
    }

    private interface BucketTask {
        void run(BucketStore bucket) throws IOException;
    }

    private void forEachBucket(BucketTask task) {
        for (int i = 0; i < batches.size(); i++) {
            if (batches.get(i).bucket().state() instanceof Bucket.Open(BucketStore store)
                    && store.failure() == null) {
                try {
                    task.run(store);
                } catch (IOException e) {
                    assert store.failure() != null : e;
                    onBatch.accept(store.bucketId());
                } catch (RuntimeException | Error e) {
                    fail(store, e);
                    onBatch.accept(store.bucketId());
                }
            }
        }
    }

    /** Returns how long to sleep when idle, which is short if a sync, retry or deadline is near. */
    long idleTimeoutNanos(long nowNanos) {
        if (!archiveWaits.isEmpty()) {
            return ARCHIVE_RETRY_NANOS;
        }
        long timeout = IDLE_NANOS;
        for (int i = 0; i < batches.size(); i++) {
            timeout = Math.min(timeout, nanosUntilDeadlines(batches.get(i).bucket(), nowNanos));
        }
        return options.syncPolicy == SyncPolicy.INTERVAL && !durableEndNoted
                ? Math.min(lastSyncNanos + options.syncIntervalNanos - nowNanos, timeout)
                : timeout;
    }

    private BucketWriteBatch batchOf(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        BucketWriteBatch batch = batchesById[partitioning.bucketOf(partitionId)];
        return Objects.requireNonNull(
                batch, "an append was routed to a writer that does not own its bucket");
    }
}
