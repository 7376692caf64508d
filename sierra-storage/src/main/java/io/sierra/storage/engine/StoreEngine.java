package io.sierra.storage.engine;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketContext;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.BucketRecovery;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.CorruptionListener;
import io.sierra.storage.bucket.CorruptionRecord;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.EventTimestampClock;
import io.sierra.storage.bucket.MissingBucketPlaceholderDevice;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.healing.StoreHealer;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.StoreReader;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.resources.DiskSpaceGate;
import io.sierra.storage.resources.ReadCacheBudget;
import io.sierra.storage.resources.TombstoneHeapBudget;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.FormatFeatureGate;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * An open data directory. The engine recovers the buckets, owns their files and background work
 * until it is closed, and holds what the buckets share: the format features, the reader, and the
 * compression and healing of segments.
 *
 * <p>The engine does not append. Its owner runs the bucket threads, which write through {@link
 * #bucket}, and stops them before it closes the engine. The owner is either a server's node, or the
 * {@code EventStore} of an application that embeds the store.
 */
public final class StoreEngine implements AutoCloseable {
    private final Device device;
    private final Partitioning partitioning;
    private final MappingCache mappings;
    private final BackgroundExecutors background;
    private final InstantSource clock;
    private final List<Bucket> buckets = new ArrayList<>();
    private final ReadCacheBudget readCacheBudget = new ReadCacheBudget();
    private final StoreReader reader;
    private final CompressionScheduler compression;
    private final DiskSpaceGate bulkWrites;
    private final RestoreStateFile restoreState;
    private final StoreHealer healer = new StoreHealer(buckets);

    private final Object closing = new Object();
    private final RepairCopyCleaner repairCopies;
    private final Object changingFeatures = new Object();

    @Published private volatile FeatureSet format;

    @Published private volatile NewFeature newFeature = this::addFeature;

    /** True once any partition has gone offline because of corruption. Never reset. */
    @Published private volatile boolean hasAnyCorruption;

    @Published private volatile CorruptionListener corruptionListener = CorruptionListener.NONE;

    /** The store's format features, and the partition key rule that they imply. */
    private record FeatureSet(Set<String> features, PartitionKeyRule keyRule) {}

    /** Enables a format feature that a record needs. */
    @FunctionalInterface
    public interface NewFeature {
        /** Returns once the store has the feature. */
        void enable(String feature) throws IOException;
    }

    private StoreEngine(
            Device device,
            StoreOptions options,
            StoreEngineEnvironment environment,
            CommitRule quorum)
            throws IOException {
        this.device = device;
        this.clock = environment.clock();
        this.background = environment.background();
        this.partitioning = options.partitioning();
        StoreMetadata meta = StoreMetadata.openOrCreate(device, options);
        this.format = new FeatureSet(meta.features(), meta.partitionKeyRule());
        this.restoreState = new RestoreStateFile(device);
        this.repairCopies = new RepairCopyCleaner(device, clock);
        repairCopies.onFeatures(meta.features());
        boolean isCompressed = meta.features().contains(FormatFeatures.COMPRESSED);
        if (isCompressed) {
            SegmentCodec.ZSTD.requireAvailable();
        }
        this.bulkWrites =
                new DiskSpaceGate(device, options.segmentSizeBytes(), this::segmentCount, clock);
        this.compression = new CompressionScheduler(buckets, background, bulkWrites);
        bulkWrites.add(compression);
        this.mappings = new MappingCache(device, options.maxMappings());
        try {
            recoverBuckets(meta, options, environment, quorum);
            Bucket.load(buckets, options.maxRebuildBytesAtOpen());
        } catch (IOException | RuntimeException | Error e) {
            closeQuietly(e);
            throw e;
        }
        this.reader = newReader(!CommitRule.ALONE.equals(quorum));
        if (isCompressed) {
            compression.start();
        }
    }

    /**
     * Opens a standalone store, or creates one. The device is closed with the engine, or if opening
     * fails.
     *
     * @throws IOException if the store is already open, was created with other options, or the disk
     *     fails
     */
    public static StoreEngine open(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        return open(
                device,
                options,
                StoreEngineEnvironment.production(options, clock),
                CommitRule.ALONE);
    }

    /**
     * Opens the store of a cluster node, whose bucket threads decide when entries are committed.
     * The caller adds {@link FormatFeatures#REPLICAS} before the store takes part in replication.
     */
    public static StoreEngine openReplica(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        return open(
                device,
                options,
                StoreEngineEnvironment.production(options, clock),
                /* quorum= */ (_, _) -> 0);
    }

    /**
     * Opens a store in the given environment, in which {@code quorum} decides what is committed.
     */
    public static StoreEngine open(
            Device device,
            StoreOptions options,
            StoreEngineEnvironment environment,
            CommitRule quorum)
            throws IOException {
        BackgroundExecutors background = environment.background();
        try {
            device.lock();
            return result(background, () -> new StoreEngine(device, options, environment, quorum));
        } catch (IOException | RuntimeException | Error e) {
            try (device) {
                background.close();
            }
            throw e;
        }
    }

    private void recoverBuckets(
            StoreMetadata meta,
            StoreOptions options,
            StoreEngineEnvironment environment,
            CommitRule quorum)
            throws IOException {
        BucketFiles files =
                new BucketFiles(
                        device,
                        mappings,
                        meta.storeId(),
                        options.segmentSizeBytes(),
                        environment.thresholds(),
                        background.preallocationExecutor(),
                        EventTimestampClock.of(clock), // shared, to order events across buckets
                        new StoreFeatureGate(),
                        environment.secrets(),
                        options.eraseDelayMillis());
        int count = partitioning.bucketCount();
        IndexOptions indexOptions =
                background
                        .indexOptions()
                        .withMemoryLimit(options.indexBytes(), count, options.segmentSizeBytes());
        TombstoneHeapBudget tombstones =
                new TombstoneHeapBudget(
                        count,
                        TombstoneHeapBudget.defaultLimitBytes(),
                        readCacheBudget::adjustReservedBytes);
        if (device.exists(MissingBucketPlaceholderDevice.DIRECTORY)) {
            BucketDirectorySwap.deleteTree(device, MissingBucketPlaceholderDevice.DIRECTORY);
        }
        StoreFiles found = StoreFiles.of(device, meta);
        List<FutureTask<Bucket>> recoveries = new ArrayList<>();
        for (int bucketId = 0; bucketId < count; bucketId++) {
            RandomGenerator random =
                    RandomGeneratorFactory.of("L64X128MixRandom")
                            .create(environment.seed() + bucketId);
            BucketContext context =
                    new BucketContext(
                            bucketId,
                            partitioning,
                            files,
                            new CorruptionForwarder(),
                            options.cacheBytes() / count,
                            random,
                            quorum,
                            tombstones,
                            bulkWrites);
            recoveries.add(
                    new FutureTask<>(() ->
                            BucketRecovery.recover(context, indexOptions, found::isBucketMissing)));
        }
        background.runAll(recoveries);
        addRecovered(recoveries);
        if (buckets.stream().allMatch(bucket -> bucket.recoveredSegmentCount() > 0)) {
            new BucketsCreatedMarker(device).tryCreate();
        }
    }

    /** Adds all recovered buckets, so that they get closed, and then throws the first failure. */
    private void addRecovered(List<FutureTask<Bucket>> recoveries) throws IOException {
        Throwable failure = null;
        for (FutureTask<Bucket> recovery : recoveries) {
            switch (recovery.state()) {
                case SUCCESS -> buckets.add(recovery.resultNow());
                default -> failure = failure == null ? recovery.exceptionNow() : failure;
            }
        }
        if (failure != null) {
            throw asIOException(failure);
        }
    }

    /** Runs file I/O on another thread, so that an interrupt of the caller cannot close files. */
    private static <T extends @Nullable Object> T result(
            BackgroundExecutors background, Callable<T> work) throws IOException {
        FutureTask<T> task = new FutureTask<>(work);
        background.runAll(List.of(task));
        if (task.state() == Future.State.SUCCESS) {
            return task.resultNow();
        }
        throw asIOException(task.exceptionNow());
    }

    private static IOException asIOException(Throwable failure) {
        return switch (failure) {
            case IOException e -> e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            default -> new IOException(failure);
        };
    }

    /** Sets the listener for corruption that is found from now on. */
    public void setCorruptionListener(CorruptionListener listener) {
        corruptionListener = listener;
    }

    /** Forwards the corruption reports of all buckets to the current listener. */
    private final class CorruptionForwarder implements CorruptionListener {
        @Override
        public void onPartitionFailed(int partitionId) {
            hasAnyCorruption = true;
            corruptionListener.onPartitionFailed(partitionId);
        }

        @Override
        public void onCorruptFrame(int bucketId, long frameLocation) {
            healer.scheduleCheck(bucketId, FrameLocation.segmentNumber(frameLocation));
            corruptionListener.onCorruptFrame(bucketId, frameLocation);
        }
    }

    private StoreReader newReader(boolean isReplica) {
        List<Watermark> watermarks = new ArrayList<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            watermarks.add(bucketOf(id).watermark(id));
        }
        return new StoreReader(
                partitioning,
                new StoreReader.BucketReaders() {
                    @Override
                    public BucketReader readerFor(int partitionId) throws IOException {
                        return bucketOf(partitionId).state().reader(partitionId);
                    }

                    @Override
                    public <T> T runRead(int partitionId, MappedPageGuard.Read<T> read)
                            throws IOException {
                        return isReplica
                                ? bucketOf(partitionId).runRead(read)
                                : MappedPageGuard.read(read);
                    }
                },
                watermarks,
                id -> bucketOf(id).corruptionOf(id),
                () -> hasAnyCorruption,
                readCacheBudget);
    }

    /**
     * Returns the settings that the store was created with.
     *
     * @throws IOException if {@code meta.json} cannot be read
     */
    public StoreMetadata metadata() throws IOException {
        return StoreMetadata.read(device);
    }

    /** Returns the format features that a release must support to open this store. */
    public Set<String> features() {
        return format.features;
    }

    /** Persists the store's format features. Call this before writing data that needs them. */
    public void setFeatures(Set<String> changed) throws IOException {
        synchronized (changingFeatures) {
            if (!changed.equals(features())) { // no needless write: the disk may be full
                repairCopies.onFeatures(changed);
                metadata().withFeatures(changed).write(device);
                format =
                        new FeatureSet(
                                Set.copyOf(changed), FormatFeatures.partitionKeyRule(changed));
            }
        }
    }

    /** Enables a format feature and persists it. */
    public void addFeature(String feature) throws IOException {
        synchronized (changingFeatures) {
            Set<String> more = new TreeSet<>(features());
            more.add(feature);
            setFeatures(more);
        }
    }

    /** Replaces {@link #addFeature} as the way to enable a feature that a record needs. */
    public void setFeatureEnabler(NewFeature enabler) {
        newFeature = enabler;
    }

    private final class StoreFeatureGate implements FormatFeatureGate {
        @Override
        public boolean isEnabled(String feature) {
            return features().contains(feature);
        }

        @Override
        public void enable(String feature) throws IOException {
            if (!isEnabled(feature)) {
                newFeature.enable(feature);
            }
        }
    }

    /** Returns the rule that derives a stream's default partition key. */
    public PartitionKeyRule partitionKeyRule() {
        return format.keyRule;
    }

    public Partitioning partitioning() {
        return partitioning;
    }

    public InstantSource clock() {
        return clock;
    }

    public BackgroundExecutors backgroundExecutors() {
        return background;
    }

    /** Returns the data directory's path, for messages. */
    public String directory() {
        return device.describe("");
    }

    /**
     * Returns the progress of compaction.
     *
     * @param streamId restricts the status to this stream's tombstones; null for all streams
     */
    public EraseStatus eraseStatus(@Nullable StreamId streamId) {
        EraseStatus all = repairCopies.status();
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                all = all.plus(open.eraseStatus(streamId));
            }
            PartitionRemoval removal = bucket.activePartitionRemoval();
            if (removal != null
                    && removal.isDeletingFiles()
                    && FormatFeatures.hasTombstones(features())) {
                all = all.plus(new EraseStatus(1, 0, clock.millis(), null));
            }
        }
        return all;
    }

    /**
     * Returns the low-level reader, to which the caller passes keys and watermarks. The caller must
     * check {@link #failureOf}: an offline partition returns only the events before its corruption.
     */
    public EventReader reader() {
        return reader;
    }

    /**
     * Sets the size of the cache behind {@link EventReader#cachedReader}, before its first use; 0
     * turns the cache off.
     */
    public void setReadCacheBytes(long bytes) {
        reader.setCacheBytes(bytes);
    }

    /**
     * Sets how sealed segments, including existing ones, are compressed in the background. A store
     * opens with {@link SegmentCodec#NONE}.
     *
     * @throws IOException if the codec's library cannot be loaded
     */
    public void setSegmentCodec(SegmentCodec codec) throws IOException {
        codec.requireAvailable();
        if (codec == SegmentCodec.NONE) {
            compression.setGate(null);
            return;
        }
        compression.setGate(() -> addFeature(FormatFeatures.COMPRESSED));
        compression.start();
    }

    /** Returns the progress of compression, as of the last second or segment. Never blocks. */
    public CompressionStatus compressionStatus() {
        return compression.status();
    }

    /** Tries to compress one segment on this thread, without pauses; false if none is due. */
    public boolean compressNextSegment() throws IOException {
        return compression.compressNext(WritePace.PROMPT);
    }

    /** Compresses a segment that is about to move to cold storage, if compression is on. */
    public void compressBeforeArchiving(SegmentId segment, BooleanSupplier isCancelled) {
        compression.compressNow(segment, isCancelled);
    }

    /** Returns the gate that keeps copies and compactions from filling the disk. */
    public DiskSpaceGate diskSpaceGate() {
        return bulkWrites;
    }

    public RestoreStateFile restoreState() {
        return restoreState;
    }

    private long segmentCount() {
        long segments = 0;
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                segments += open.segmentCount();
            }
        }
        return segments;
    }

    /** Returns the budget from which a server's deadlines take their heap. */
    public ReadCacheBudget readCacheBudget() {
        return readCacheBudget;
    }

    /** Returns why the partition cannot be served, or null if it can. */
    public @Nullable Failure failureOf(int partitionId) {
        return bucketOf(partitionId).state().failureOf(partitionId);
    }

    /**
     * Returns a bucket's store, for use by that bucket's thread.
     *
     * @throws IllegalStateException if the bucket is not open
     */
    public BucketStore bucket(int bucketId) {
        return buckets.get(bucketId).store();
    }

    /** Returns all buckets in any state, indexed by id. */
    public List<Bucket> buckets() {
        return Collections.unmodifiableList(buckets);
    }

    /** Returns messages about the truncations and corruption found by a bucket's recovery. */
    public List<String> recoveryFindings(int bucketId) {
        return buckets.get(bucketId).recoveryFindings();
    }

    /**
     * Takes a partition offline until repair, after data loss in sealed segments. Thread-safe.
     *
     * @throws IOException if the corruption could not be recorded for the next startup
     */
    public void reportCorruption(int partitionId, String corruption) throws IOException {
        Bucket bucket = bucketOf(partitionId);
        bucket.store().failPartition(partitionId, corruption);
        CorruptionRecord record = bucket.corruptionRecord();
        record.add(partitionId, corruption);
        record.save();
    }

    /** Returns the corruption that remains, and what resolves it. Never blocks. */
    public HealingStatus healingStatus() {
        return healer.status();
    }

    /** Returns the healer, which does nothing until a cluster node starts it. */
    public StoreHealer healer() {
        return healer;
    }

    public MappingCache.Counters mappingCounters() {
        return mappings.counters();
    }

    /**
     * Closes an empty store and recreates it with another partition count and segment size.
     *
     * @throws IOException also if the store is not empty; it is then closed but unchanged
     */
    public void closeAndRecreateWithLayout(int partitionCount, long segmentSizeBytes)
            throws IOException {
        boolean isEmpty = buckets.stream().allMatch(Bucket::isEmpty);
        try (device) {
            closeFiles();
            if (!isEmpty) {
                throw new IOException(
                        directory()
                                + " already contains events, so its partition count, bucket count"
                                + " and segment size cannot change");
            }
            new BucketsCreatedMarker(device).delete(); // so that startup creates the buckets again
            BucketDirectorySwap.deleteTree(device, "buckets");
            device.syncDirectory("");
            StoreMetadata.create(
                    device,
                    new Partitioning(
                            partitionCount, Math.min(partitioning.bucketCount(), partitionCount)),
                    segmentSizeBytes);
        }
    }

    /** See {@link Bucket#hasNoEntriesOrVotes}. */
    public boolean hasNoEntriesOrVotes() {
        return buckets.stream().allMatch(Bucket::hasNoEntriesOrVotes);
    }

    /**
     * Closes a blank store and replaces its files, while the directory is still locked.
     *
     * @throws IOException also if the store is not blank; it is then closed but unchanged
     */
    public void closeAndReplaceFiles(IoRunnable replacement) throws IOException {
        try (device) {
            closeFiles();
            if (!hasNoEntriesOrVotes()) {
                throw new IOException(
                        directory() + " has log entries or votes, so its files cannot be replaced");
            }
            new BucketsCreatedMarker(device).delete();
            replacement.run();
        }
    }

    /** Syncs and closes the files. The bucket threads must have stopped. Later reads fail. */
    @Override
    public void close() throws IOException {
        synchronized (closing) {
            result(
                    background,
                    () -> {
                        try (device) {
                            closeFiles();
                        }
                        return null;
                    });
        }
    }

    private void closeFiles() throws IOException {
        compression.close();
        buckets.forEach(Bucket::stopLoading); // so that none loads while others close
        Throwable failure = null;
        for (Bucket bucket : buckets) {
            try {
                bucket.close();
            } catch (IOException | RuntimeException | Error e) {
                failure = e; // keep closing: no bucket may run once the lock is released
            }
        }
        background.close();
        mappings.close();
        if (failure != null) {
            throw asIOException(failure);
        }
    }

    private void closeQuietly(Throwable cause) {
        try {
            close();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /** Returns the bucket that holds a partition, in any state. */
    public Bucket bucketOf(int partitionId) {
        return buckets.get(partitioning.bucketOf(partitionId));
    }
}
