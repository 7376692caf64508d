package io.sierra.storage.bucket;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.compaction.TombstoneOverflowQueue;
import io.sierra.storage.concurrent.Counter;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.deadline.DeadlineScheduler;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.write.BackPressureCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group of partitions that share segment files and a writer thread. This class tracks the
 * bucket's lifecycle in an open store: loading, open or failed. Thread-safe.
 *
 * <p>A sealed segment without an index may have lost entries, and only reading the segment reveals
 * that. The bucket therefore serves nothing until every index that lookups need exists. Other
 * buckets are served meanwhile. A segment that is covered by an index run needs its own index only
 * when the run must be rebuilt.
 */
public final class Bucket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);
    private static final int ALL_PERCENT = 100;
    private static final long READER_WAIT_MILLIS = 100;
    private static final long MEBIBYTE = 1 << 20;

    private final int bucketId;
    private final Map<Integer, PartitionLog> logs;
    private final List<Integer> partitionIds;
    @Published private volatile CorruptionRecord corruptionRecord;
    private final IndexOptions options;

    /** Keeps readers out while the files of a replicated bucket are swapped. */
    private final ReadWriteLock swapping = new ReentrantReadWriteLock();

    @Published private volatile @Nullable PartitionRemoval removal;

    @Published private volatile @Nullable BucketReopener reopening;

    /** The result of recovery, or null if recovery failed with an unexpected exception. */
    @Published private volatile @Nullable RecoveredBucket recovered;

    private final BackgroundTask loading;
    private final Loading progress;
    private final BackPressureCounts backPressure = new BackPressureCounts();
    private final DeadlineScheduler deadlines = new DeadlineScheduler();
    @Published private volatile State state;
    @Published private volatile List<String> findings;
    @Published private volatile Runnable onChange = () -> {};
    @Published private volatile LongConsumer onSync = _ -> {};

    /** The lifecycle state of a bucket, which determines whether it can be read. */
    public sealed interface State {
        /** Returns why the given partition cannot be served, or null if it can. */
        @Nullable Failure failureOf(int partitionId);

        /**
         * Returns the reader for a partition of this bucket.
         *
         * @throws IOException if the bucket is not open
         */
        BucketReader reader(int partitionId) throws IOException;
    }

    /** State of a bucket that serves all its partitions, except those that are offline. */
    public record Open(BucketStore store) implements State {
        @Override
        public @Nullable Failure failureOf(int partitionId) {
            String corruption = store.corruptionOf(partitionId);
            return corruption == null ? null : new Failure.PartitionFailed(partitionId, corruption);
        }

        @Override
        public BucketReader reader(int partitionId) {
            return store.reader();
        }
    }

    /** State of a bucket whose missing indexes are being rebuilt. */
    public static final class Loading implements State {
        private final int bucketId;
        private final long plannedBytes;
        private final Counter readBytes = new Counter();

        Loading(int bucketId, long plannedBytes) {
            this.bucketId = bucketId;
            this.plannedBytes = plannedBytes;
        }

        /** Approximate number of segment bytes to be read; 0 if no index is missing. */
        public long plannedBytes() {
            return plannedBytes;
        }

        /** Number of segment bytes read so far; at most {@link #plannedBytes}. */
        public long readBytes() {
            return Math.min(readBytes.get(), plannedBytes);
        }

        /** Progress in percent, 0 to 99. */
        public int percentComplete() {
            long percent = plannedBytes == 0 ? 0 : readBytes() * ALL_PERCENT / plannedBytes;
            return (int) Math.min(percent, ALL_PERCENT - 1);
        }

        /** Marks loading as complete, even if fewer bytes were read than planned. */
        private void onDone() {
            readBytes.add(plannedBytes - readBytes.get());
        }

        @Override
        public Failure failureOf(int partitionId) {
            return new Failure.PartitionLoading(bucketId, percentComplete());
        }

        @Override
        public BucketReader reader(int partitionId) throws IOException {
            throw new PartitionLoadingException(bucketId, percentComplete());
        }
    }

    /** State after missing indexes could not be rebuilt. The rebuild is retried periodically. */
    public record Failed(String reason) implements State {
        @Override
        public Failure failureOf(int partitionId) {
            return new Failure.PartitionFailed(partitionId, reason);
        }

        @Override
        public BucketReader reader(int partitionId) throws IOException {
            throw new PartitionFailedException(partitionId, reason, null);
        }
    }

    Bucket(RecoveredBucket recovered, long plannedBytes, IndexOptions options) {
        this(
                recovered.bucketId(),
                recovered.logs(),
                recovered.corruptionRecord(),
                recovered,
                plannedBytes,
                options);
        findings = recovered.findings();
    }

    /** Creates a bucket in the {@link Failed} state, so that the other buckets can still open. */
    Bucket(
            int bucketId,
            Map<Integer, PartitionLog> logs,
            CorruptionRecord corruptionRecord,
            RuntimeException error,
            IndexOptions options) {
        this(
                bucketId,
                logs,
                corruptionRecord,
                /* recovered= */ null,
                /* plannedBytes= */ 0,
                options);
        state = new Failed("recovery failed: " + error);
        findings = List.of("bucket %d is offline: %s".formatted(bucketId, error));
        LOG.error("bucket {} cannot be recovered and is offline", bucketId, error);
    }

    private Bucket(
            int bucketId,
            Map<Integer, PartitionLog> logs,
            CorruptionRecord corruptionRecord,
            @Nullable RecoveredBucket recovered,
            long plannedBytes,
            IndexOptions options) {
        this.bucketId = bucketId;
        this.logs = logs;
        this.partitionIds = logs.keySet().stream().sorted().toList();
        this.corruptionRecord = corruptionRecord;
        this.options = options;
        this.recovered = recovered;
        this.progress = new Loading(bucketId, plannedBytes);
        this.state = progress;
        this.findings = List.of();
        this.loading =
                new BackgroundTask(
                        "loading of bucket " + bucketId,
                        options.rebuilding(),
                        options,
                        this::tryToLoad);
    }

    /** Returns the current state, which starts as {@link Loading} and ends as {@link Open}. */
    public State state() {
        return state;
    }

    /** Returns the progress of the index rebuild, even after the rebuild has finished. */
    public Loading loadingProgress() {
        return progress;
    }

    public int bucketId() {
        return bucketId;
    }

    public List<Integer> partitionIds() {
        return partitionIds;
    }

    /** Returns the number of segments at recovery, including the open segment. */
    public int recoveredSegmentCount() {
        return recovered == null ? 0 : recovered.segments();
    }

    /**
     * Returns the store of this bucket.
     *
     * @throws IllegalStateException if the bucket is not open
     */
    public BucketStore store() {
        if (state instanceof Open(BucketStore store)) {
            return store;
        }
        throw new IllegalStateException("bucket " + bucketId() + " is not open: " + state);
    }

    /** Returns why a partition is offline, or null if it is online or still loading. */
    public @Nullable String corruptionOf(int partitionId) {
        return switch (state) {
            case Open(BucketStore store) -> store.corruptionOf(partitionId);
            case Failed(String reason) -> reason;
            case Loading _ -> null;
        };
    }

    /** Returns a partition's watermark, which is known even before the bucket is open. */
    public Watermark watermark(int partitionId) {
        return Objects.requireNonNull(logs.get(partitionId)).watermark();
    }

    /** Returns true if recovery succeeded and no partition of this bucket has a log entry. */
    public boolean isEmpty() {
        return recovered != null && logs.values().stream().allMatch(log -> log.lastLogIndex() == 0);
    }

    /**
     * Returns true if the bucket has neither entries nor promises. The bucket thread must not be
     * running.
     */
    public boolean hasNoEntriesOrVotes() {
        return isEmpty()
                && logs.values().stream()
                        .allMatch(log -> log.promisedTerm() == 0 && log.offlineReason() == null);
    }

    /** Returns true if the bucket is open, and may have lost entries whose loss was accepted. */
    public boolean mayHaveAcceptedLoss() {
        return state instanceof Open(BucketStore store)
                && partitionIds.stream().anyMatch(store.replicatedLogs()::mayHaveDataLoss);
    }

    /** Returns the live counts of appends to this bucket that were rejected for back-pressure. */
    public BackPressureCounts backPressureCounts() {
        return backPressure;
    }

    public DeadlineScheduler deadlineScheduler() {
        return deadlines;
    }

    /** Returns the persistent record of corruption in this bucket. */
    public CorruptionRecord corruptionRecord() {
        return corruptionRecord;
    }

    /** Returns messages about the truncations and corruption found by recovery, if any. */
    public List<String> recoveryFindings() {
        return findings;
    }

    /** Sets a callback that receives the duration of each log sync, in nanoseconds. */
    public void setSyncListener(LongConsumer action) {
        onSync = action;
    }

    /** Sets a callback that runs when background loading succeeds or fails. */
    public void setStateListener(Runnable action) {
        onChange = action;
    }

    /**
     * Rebuilds missing indexes and opens the buckets. If the rebuild must read more than {@code
     * maxBytes} in total, the buckets that lack indexes load in the background.
     *
     * @throws IOException if a segment cannot be read or an index cannot be written
     */
    public static void load(List<Bucket> buckets, long maxBytes) throws IOException {
        long planned = 0;
        for (Bucket bucket : buckets) {
            planned += bucket.progress.plannedBytes();
        }
        List<Bucket> later = new ArrayList<>();
        for (Bucket bucket : buckets) {
            if (planned <= maxBytes || bucket.progress.plannedBytes() == 0) {
                bucket.loadNow();
            } else {
                later.add(bucket);
            }
        }
        later.forEach(Bucket::loadInBackground);
    }

    /** Opens the bucket. An unexpected exception fails only this bucket. */
    private void loadNow() throws IOException {
        if (recovered == null) {
            return;
        }
        try {
            load(recovered);
        } catch (StorageUnavailableException e) {
            state = new Failed("a file is unavailable: " + e.getMessage());
            loading.schedule(); // retries until the file is available
        } catch (RuntimeException e) {
            LOG.error("bucket {} cannot be opened and is offline", bucketId, e);
            state = new Failed("the bucket cannot be opened: " + e);
        }
    }

    private void load(RecoveredBucket recovered) throws IOException {
        BucketStore store =
                recovered.open(
                        progress.readBytes::add,
                        backPressure,
                        deadlines,
                        nanos -> onSync.accept(nanos));
        findings = recovered.findings();
        progress.onDone();
        state = new Open(store); // all corruption has been reported by now
    }

    private void loadInBackground() {
        LOG.info(
                "bucket {} is loading: rebuilding the indexes of {} segments ({} MiB); its"
                        + " partitions are unavailable until the rebuild completes",
                bucketId(),
                recovered == null ? 0 : recovered.missingIndexes(),
                progress.plannedBytes() / MEBIBYTE);
        loading.schedule();
    }

    private boolean tryToLoad() throws IOException {
        if (state instanceof Open || recovered == null) {
            return false; // a retry after the callback threw
        }
        long start = System.nanoTime();
        try {
            load(recovered);
        } catch (IOException | RuntimeException | Error e) {
            onFailure(e);
            throw e;
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        LOG.info("bucket {} loaded in {} ms and is available", bucketId(), millis);
        onChange.run();
        return false;
    }

    private void onFailure(Throwable failure) {
        if (loading.isClosed()) {
            return; // loading was cancelled
        }
        String what =
                failure instanceof StorageUnavailableException
                        ? "a file is unavailable: "
                        : "the indexes cannot be rebuilt: ";
        state = new Failed(what + failure.getMessage());
        onChange.run();
    }

    /** Starts to remove the logs of partitions. Bucket thread only, while no removal is running. */
    public void startPartitionRemoval(Set<Integer> partitionIds) {
        removal =
                new PartitionRemoval(
                        this, Objects.requireNonNull(recovered), options, partitionIds);
    }

    /** Returns the running removal, or null. */
    public @Nullable PartitionRemoval activePartitionRemoval() {
        PartitionRemoval last = removal;
        return last == null || last.isDone() ? null : last;
    }

    RecoveredBucket recovered() {
        return Objects.requireNonNull(recovered);
    }

    void request(BucketReopener requested) {
        reopening = requested;
    }

    /** Returns the reopening that healing waits for, or null. */
    public @Nullable BucketReopener pendingReopener() {
        BucketReopener last = reopening;
        return last == null || last.isDone() ? null : last;
    }

    /** Runs a read, during which the bucket keeps its store. */
    public <T> T runRead(MappedPageGuard.Read<T> read) throws IOException {
        swapping.readLock().lock();
        try {
            return MappedPageGuard.read(read);
        } finally {
            swapping.readLock().unlock();
        }
    }

    /** Returns true if a reopening has replaced the given store. Waits for a swap in progress. */
    public boolean wasReopenedSince(State before) {
        swapping.readLock().lock();
        try {
            return before instanceof Open && !before.equals(state);
        } finally {
            swapping.readLock().unlock();
        }
    }

    /** Returns the action's result, or false if a long read prevents the action. */
    boolean runWithoutReaders(BooleanSupplier action) {
        try {
            if (!swapping.writeLock().tryLock(READER_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
                return false;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
        try {
            return action.getAsBoolean();
        } finally {
            swapping.writeLock().unlock();
        }
    }

    /**
     * Replaces the closed store. Only the {@code changed} and offline partitions may have other
     * logs.
     */
    void reopen(Set<Integer> changed) throws IOException {
        RecoveredBucket before = Objects.requireNonNull(recovered);
        RecoveredBucket after = before.recoverAgain(options);
        try {
            for (PartitionLog log : after.logs().values()) {
                PartitionLog previous =
                        Objects.requireNonNull(before.logs().get(log.partitionId()));
                if (changed.contains(log.partitionId())
                        || previous.offlineReason() != null
                        || log.offlineReason() != null) {
                    deadlines.removePartition(log.partitionId());
                } else if (log.lastLogIndex() != previous.lastLogIndex()) {
                    throw new IOException(
                            "reopening the bucket has changed the log of partition "
                                    + log.partitionId());
                }
                log.inheritWatermark(previous);
            }
            BucketStore store =
                    after.open(_ -> {}, backPressure, deadlines, nanos -> onSync.accept(nanos));
            store().compactor().transferTombstonesTo(store.compactor(), changed);
            corruptionRecord = after.corruptionRecord();
            recovered = after;
            state = new Open(store);
        } catch (IOException | RuntimeException e) {
            after.close();
            throw e;
        }
    }

    /** Cancels loading, if it is in progress, without waiting for it to stop. */
    public void stopLoading() {
        loading.stop(); // first, so that the cancellation is not treated as a failure
        if (!(state instanceof Open) && recovered != null) {
            recovered.cancel();
        }
    }

    /** Stops loading, syncs the log if the bucket is open, and closes the files. */
    @Override
    public void close() throws IOException {
        stopLoading();
        loading.close();
        if (removal != null) {
            removal.close();
        }
        if (state instanceof Open(BucketStore store)) {
            try (TombstoneOverflowQueue _ = store.compactor().pendingTombstones().overflowQueue()) {
                store.close();
            }
        } else if (recovered != null) {
            recovered.close();
        }
    }
}
