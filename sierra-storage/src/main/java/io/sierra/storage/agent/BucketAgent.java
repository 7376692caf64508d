package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.SyncPolicy;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.internal.BackPressureCounts.Cause;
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
 * Thread that owns one or more buckets: takes appends from its mailbox, decides and writes them as
 * one batch, syncs once for the batch, and only then confirms and answers (group commit: while one
 * batch is syncing the next one gathers, so no timer is needed to make batches, and a lone client
 * never waits for one).
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class BucketAgent implements Runnable {
    /** Appends that may wait: some tens of milliseconds of work. */
    static final int MAILBOX_CAPACITY = 16_384;

    /** Appends in one batch: bounds the time that the first one waits for the last. */
    static final int DRAIN_LIMIT = 4_096;

    /** Appends whose memory is prefetched together, before they are decided one by one. */
    private static final int GROUP = 32;

    /** Tasks that run before the next appends. */
    private static final int TASK_LIMIT = 16;

    /** Idle time after which a bucket notes how far it is durable. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Interval at which the agent checks whether the files are still there. */
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Time in which a thread of the same process that has got its answer may be back. */
    private static final long LINGER_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** Time between two attempts of an append that waits for the archive. */
    private static final long ARCHIVE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Free heap that tells a program which runs well from one that is running out of it. */
    private static final int SPARE_BYTES = 500_000;

    private final Partitioning partitioning;
    private final List<BucketBatch> batches;

    /** Batches by bucket id, with null where a bucket belongs to another agent. */
    private final @Nullable BucketBatch[] batchesById;

    private final Options options;
    private final InstantSource clock;
    private final IntConsumer onBatch;
    private final Consumer<Throwable> onError;
    private final Mailbox mailbox = new Mailbox(MAILBOX_CAPACITY);
    private final Consumer<AppendRequest> take = this::take;
    private final BucketTask lookAt = this::lookAt;
    private final List<AppendRequest> group = new ArrayList<>(GROUP);

    private final AnsweredSinks sinks = new AnsweredSinks();
    private final ArchiveWaits archiveWaits;

    /** Array that nobody needs; without this field its allocation could be left out. */
    @SuppressWarnings("unused")
    private byte @Nullable [] spareMemory;

    private long nowMillis;
    private long lastSyncNanos = System.nanoTime();
    private long lastWorkNanos = lastSyncNanos;
    private long lastLookNanos = lastSyncNanos;

    /**
     * Whether all buckets have noted their durable end since the last batch. After a start one may
     * have no frame that tells it.
     */
    private boolean durableEndNoted;

    /**
     * Ways to write.
     *
     * @param syncIntervalNanos used if the policy is {@link SyncPolicy#INTERVAL}
     * @param isEmbedded whether the callers are threads of a program. Then each write first checks
     *     that the files are still there, not only one in a second, and the agent stays awake for a
     *     moment after a single append
     */
    public record Options(SyncPolicy syncPolicy, long syncIntervalNanos, boolean isEmbedded) {}

    /**
     * Creates an agent of these buckets, of which some may still be loading.
     *
     * @param onBatch receives the id of a bucket when a batch of it is visible and answered, and
     *     when it has failed
     * @param onError receives what was thrown while a bucket was writing. If it returns, that
     *     bucket takes no more writes. It must not throw
     */
    public BucketAgent(
            Partitioning partitioning,
            List<Bucket> buckets,
            Options options,
            InstantSource clock,
            IntConsumer onBatch,
            Consumer<Throwable> onError) {
        this.partitioning = partitioning;
        this.batches = buckets.stream().map(BucketBatch::new).toList();
        this.batchesById = new @Nullable BucketBatch[partitioning.bucketCount()];
        batches.forEach(batch -> batchesById[batch.bucket().bucketId()] = batch);
        this.archiveWaits = new ArchiveWaits(partitioning);
        this.options = options;
        this.clock = clock;
        this.onBatch = onBatch;
        this.onError = onError;
    }

    /**
     * Hands an append to the agent, for a bucket that is open; null if it was accepted. Any thread.
     */
    public @Nullable Failure offer(AppendRequest request) {
        if (mailbox.offer(request)) {
            return null;
        }
        if (mailbox.isClosed()) {
            return new Failure.ShuttingDown();
        }
        Bucket bucket = batchOf(request).bucket();
        bucket.backPressure().increment(Cause.WRITER_QUEUE);
        return new Failure.MailboxFull(bucket.bucketId());
    }

    /**
     * Looks at once for files that are gone and for erasures that are due, before later appends.
     * Any thread, before {@link #close}.
     */
    public CompletableFuture<Void> look() {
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

    /** Number of appends that wait. Any thread. */
    public int queued() {
        return mailbox.size();
    }

    /**
     * Whether an append waits for the archive, so that {@link #doWork} must be called again soon.
     */
    public boolean waitsForArchive() {
        return !archiveWaits.isEmpty();
    }

    /** Ends {@link #run} once everything that was accepted is answered. Any thread. */
    public void close() {
        mailbox.close();
        mailbox.execute(() -> {}); // keeps a thread that is about to sleep from doing so
    }

    /** The duty cycle, until {@link #close}. */
    @Override
    public void run() {
        while (true) {
            boolean last = mailbox.isClosed();
            try {
                int work = doWork(System.nanoTime());
                if (work == 0) {
                    if (last && archiveWaits.isEmpty()) {
                        return;
                    }
                    mailbox.await(idleTimeoutNanos(System.nanoTime()));
                } else if (work == 1 && options.isEmbedded) {
                    linger();
                }
            } catch (RuntimeException | Error e) {
                onError.accept(e); // and whoever waits gets an answer in the next round
            }
        }
    }

    /** Spares a lone caller the time that it takes to wake this thread. */
    @SuppressWarnings("ThreadPriorityCheck") // Nothing relies on the yield.
    private void linger() {
        long start = System.nanoTime();
        while (mailbox.isEmpty() && System.nanoTime() - start < LINGER_NANOS) {
            Thread.yield(); // the caller may need this very processor
        }
    }

    /** Processes one batch, and tasks that are due; returns the number of appends and tasks. */
    public int doWork(long nowNanos) {
        nowMillis = clock.millis();
        int tasks = mailbox.runTasks(TASK_LIMIT);
        int appends = archiveWaits.isEmpty() ? 0 : retryArchiveWaits();
        appends += drainMailbox();
        for (int i = 0; i < batches.size(); i++) { // an idle round needs no memory
            BucketBatch batch = batches.get(i);
            if (!batch.isEmpty()) {
                commit(batch);
                batch.answer(sinks); // they need not wait for the next bucket's sync
                onBatch.accept(batch.bucket().bucketId());
            }
        }
        onTime(nowNanos, appends > 0);
        return tasks + appends;
    }

    /** Takes a few requests at a time, whose memory is prefetched together. */
    private int drainMailbox() {
        int drained = 0;
        group.clear(); // what an error has left there is answered as not written, and stays so
        while (mailbox.drain(take, Math.min(GROUP, DRAIN_LIMIT - drained)) > 0) {
            if (group.size() > 1) {
                prefetch();
            }
            for (int i = 0; i < group.size(); i++) {
                stage(group.get(i));
            }
            drained += group.size();
            group.clear();
        }
        return drained;
    }

    /** Needs no memory: a request that was taken gets its answer, whatever fails. */
    private void take(AppendRequest request) {
        batchOf(request).add(request);
        group.add(request);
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
        for (int i = 0; i < batches.size(); i++) { // an iterator would need memory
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
        try {
            AppendResult result = BucketStore.WAITS_FOR_ARCHIVE;
            if (archiveWaits.holdsBack(request)) {
                store.readAheadFor(request, nowMillis);
            } else {
                result = store.stage(request, leader());
            }
            if (BucketStore.waitsForArchive(result)) {
                archiveWaits.add(request);
            }
            request.staged = result;
        } catch (RuntimeException | Error e) {
            fail(store, e);
        }
    }

    private BucketStore.Leader leader() {
        return new BucketStore.Leader(EventStore.ALONE_TERM, nowMillis, /* refusesNew= */ null);
    }

    /**
     * Moves the appends that need not wait any longer into their batches, and returns their number.
     */
    private int retryArchiveWaits() {
        if (!batches.stream().allMatch(BucketBatch::isEmpty)) {
            return 0; // after an error, a waiting append may still be linked into its old batch
        }
        int[] staged = {0};
        archiveWaits.retry(request -> {
            BucketBatch batch = batchOf(request);
            request.staged = null;
            try {
                request.staged = batch.store().stage(request, leader());
            } catch (RuntimeException | Error e) {
                fail(batch.store(), e);
            }
            if (BucketStore.waitsForArchive(request.staged)) {
                return false;
            }
            batch.add(request);
            staged[0]++;
            return true;
        });
        return staged[0];
    }

    /** Makes a batch durable and then visible: alone this node is the quorum. */
    private void commit(BucketBatch batch) {
        BucketStore store = batch.store();
        try {
            if (options.isEmbedded) {
                store.runMaintenance();
            }
            store.write();
            if (options.syncPolicy == SyncPolicy.ALWAYS) {
                store.sync();
            }
            store.drainStaged(store::confirm);
            store.endBatch();
        } catch (IOException e) {
            // The bucket has noted and logged it: failure() answers for the batch.
            assert store.failure() != null : e;
        } catch (RuntimeException | Error e) {
            fail(store, e);
        }
    }

    /** Stops the writes of a bucket after an error that may have left something half-done. */
    private void fail(BucketStore store, Throwable error) {
        store.fail(error);
        onError.accept(error);
    }

    private void onTime(long nowNanos, boolean worked) {
        if (worked) {
            lastWorkNanos = nowNanos;
            durableEndNoted = false;
        }
        if (nowNanos - lastLookNanos >= LOOK_NANOS) {
            lastLookNanos = nowNanos;
            forEachBucket(lookAt);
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
            forEachBucket(BucketStore::noteDurableEnd);
        }
    }

    /** Does no needless work in a program, whose heap may be full just now. */
    private void lookAt(BucketStore store) throws IOException {
        if (!options.isEmbedded || store.hasErasures()) {
            store.runMaintenance();
        }
    }

    /** Whether a write that can wait may begin: a full heap would cost the program its bucket. */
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

    /** Time to sleep if nothing comes: the last write may have to be synced before. */
    long idleTimeoutNanos(long nowNanos) {
        if (!archiveWaits.isEmpty()) {
            return ARCHIVE_RETRY_NANOS;
        }
        return options.syncPolicy == SyncPolicy.INTERVAL && !durableEndNoted
                ? Math.min(lastSyncNanos + options.syncIntervalNanos - nowNanos, IDLE_NANOS)
                : IDLE_NANOS;
    }

    private BucketBatch batchOf(AppendRequest request) {
        int partitionId = partitioning.partitionOf(request.partitionKey());
        BucketBatch batch = batchesById[partitioning.bucketOf(partitionId)];
        return Objects.requireNonNull(batch, "a request for another agent's bucket");
    }
}
