package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketFiles;
import io.sierra.storage.bucket.BucketRecovery;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.DamageListener;
import io.sierra.storage.bucket.DamageNotes;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.FeatureGate;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.bucket.Quorum;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.bucket.internal.BucketSwap;
import io.sierra.storage.bucket.internal.CreatedBuckets;
import io.sierra.storage.bucket.internal.EventClock;
import io.sierra.storage.bucket.internal.MissingBucketDevice;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.healing.internal.StoreHealer;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.internal.BulkWriteGate;
import io.sierra.storage.internal.CompressionStatus;
import io.sierra.storage.internal.HealingStatus;
import io.sierra.storage.internal.ReadCacheBudget;
import io.sierra.storage.internal.SnapshotStreamNaming;
import io.sierra.storage.internal.TombstoneBudget;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StoreReader;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.read.internal.StreamTrimOperation;
import io.sierra.storage.segment.Salts;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * An event store that is embedded in an application. Open it, append transactions, and read them:
 *
 * {@snippet class="io.sierra.storage.EmbeddedExample" region="example"}
 *
 * <ul>
 *   <li>An append returns once its events are durable and visible. Concurrent appends share a sync;
 *       a single thread gets the same benefit from {@link #appendAsync(NewEvent) appendAsync}.
 *   <li>Any thread may append, read and {@link #close}. An interrupted call still completes and
 *       returns the correct result.
 *   <li>Only one instance can have a directory open, so close the store before a reload.
 *   <li>An append that returns {@link Failure.WriteFailed} may or may not be stored. After a disk
 *       error or an {@link OutOfMemoryError}, its bucket rejects appends until the store is
 *       reopened. If the failure names a {@link LinkageError}, restart the application.
 *   <li>{@link StoreOptions#defaults} uses a sixth of the heap, but at most 160 MiB.
 * </ul>
 *
 * <p>Indexes of sealed segments can be missing, because they were deleted or the process was killed
 * before writing them. {@link #open(Path, StoreOptions) open} rebuilds them by reading the
 * segments. If that exceeds {@link StoreOptions#maxRebuildBytesAtOpen}, the affected buckets are
 * {@link Bucket.Loading} in the background. Until they finish, appends to them return {@link
 * Failure.PartitionLoading} and reads throw a {@link PartitionLoadingException}.
 *
 * <p>Code that runs its own bucket threads, such as a server, uses {@link #bucket} instead. It must
 * not call {@link #append}, {@link #erase} or {@link #eraseWhatIsDue}, which start writer threads.
 */
public final class EventStore implements AutoCloseable {
    /** The replication term of all log entries that a standalone store writes. */
    public static final long ALONE_TERM = 1;

    private final Device device;
    private final Partitioning partitioning;
    private final MappingCache mappings;
    private final BackgroundExecutors background;
    private final InstantSource clock;
    private final long eraseDelayMillis;
    private final List<Bucket> buckets = new ArrayList<>();
    private final ReadCacheBudget readCacheBudget = new ReadCacheBudget();
    private final StoreReader reader;
    private final EmbeddedWritePath writers;
    private final StoreCompression compression;
    private final BulkWriteGate bulkWrites;
    private final StoreHealer healer = new StoreHealer(buckets);

    private final Object closing = new Object();

    /** A private lock, because an application may hold the store's monitor during an append. */
    private final Object changingFeatures = new Object();

    @Published private volatile FeatureSet format;

    @Published
    private volatile NewFeature newFeature =
            (feature, _) -> {
                addFeature(feature);
                return null;
            };

    /** True once any partition has gone offline because of corruption. Never reset. */
    @Published private volatile boolean anyDamage;

    @Published private volatile DamageListener damageListener = DamageListener.NONE;

    /** The store's format features, and the partition key rule that they imply. */
    private record FeatureSet(Set<String> features, KeyRule keyRule) {}

    /** Decides whether the store may enable a format feature. */
    @FunctionalInterface
    public interface NewFeature {
        /** Enables the feature, or returns why not. See {@link FeatureGate#allow}. */
        @Nullable Failure allow(String feature, boolean isNew) throws IOException;
    }

    private EventStore(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            BackgroundExecutors background,
            InstantSource clock,
            long seed,
            RandomGenerator secrets,
            Quorum quorum)
            throws IOException {
        this.device = device;
        this.clock = clock;
        this.eraseDelayMillis = options.eraseDelayMillis();
        this.partitioning = options.partitioning();
        MetaFile meta = MetaFile.openOrCreate(device, options);
        this.format = new FeatureSet(meta.features(), meta.keyRule());
        boolean isCompressed = meta.features().contains(Features.COMPRESSED);
        if (isCompressed) {
            SegmentCodec.ZSTD.requireAvailable();
        }
        this.bulkWrites =
                new BulkWriteGate(device, options.segmentSizeBytes(), this::segmentCount, clock);
        this.compression = new StoreCompression(buckets, background, bulkWrites);
        bulkWrites.add(compression);
        this.mappings = new MappingCache(device, options.maxMappings());
        this.background = background;
        this.writers = new EmbeddedWritePath(partitioning, buckets, background, clock);
        try {
            recoverBuckets(meta, options, lengths, seed, secrets, quorum);
            Bucket.load(buckets, options.maxRebuildBytesAtOpen());
        } catch (IOException | RuntimeException | Error e) {
            closeQuietly(e);
            throw e;
        }
        this.reader = newReader(quorum != Quorum.ALONE);
        if (isCompressed) {
            compression.start();
        }
    }

    /**
     * Opens the store in a directory, or creates one.
     *
     * @throws IOException if the store is already open, was created with other options, or the disk
     *     fails
     */
    public static EventStore open(Path directory, StoreOptions options) throws IOException {
        return open(FileDevice.open(directory), options);
    }

    /**
     * Settings that the store in a directory was created with; empty if there is no store.
     *
     * @throws IOException if the store cannot be read
     */
    public static Optional<MetaFile> meta(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Optional.empty();
        }
        try (Device device = FileDevice.open(directory)) {
            return device.exists(MetaFile.PATH)
                    ? Optional.of(MetaFile.read(device))
                    : Optional.empty();
        }
    }

    /**
     * Number of buckets of the store in a directory; empty if there is no store.
     *
     * @throws IOException if the store cannot be read
     */
    public static OptionalInt bucketCount(Path directory) throws IOException {
        return meta(directory).stream().mapToInt(MetaFile::bucketCount).findFirst();
    }

    /** Opens the store on a device. The device is closed with the store, or if opening fails. */
    public static EventStore open(Device device, StoreOptions options) throws IOException {
        return open(device, options, InstantSource.system());
    }

    /** Like {@link #open(Device, StoreOptions)}, with a custom clock. */
    public static EventStore open(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        return open(device, options, BackgroundExecutors.threads(), clock, Quorum.ALONE);
    }

    /** Opens the store with custom background executors, which are closed with the store. */
    static EventStore open(
            Device device, StoreOptions options, BackgroundExecutors background, Quorum quorum)
            throws IOException {
        return open(device, options, background, InstantSource.system(), quorum);
    }

    private static EventStore open(
            Device device,
            StoreOptions options,
            BackgroundExecutors background,
            InstantSource clock,
            Quorum quorum)
            throws IOException {
        SecureRandom secrets = Salts.newSource();
        return open(
                device,
                options,
                SegmentLengths.DEFAULT.within(
                        options.indexBytes(), options.partitioning().bucketCount()),
                background,
                clock,
                secrets.nextLong(),
                secrets,
                quorum);
    }

    /**
     * Opens a replicated store, whose bucket threads decide when entries are committed. Afterwards,
     * releases without replication refuse to open the store.
     */
    public static EventStore openReplica(Device device, StoreOptions options) throws IOException {
        return openReplica(device, options, InstantSource.system());
    }

    /** Like {@link #openReplica(Device, StoreOptions)}, with a custom clock. */
    public static EventStore openReplica(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        EventStore store =
                open(
                        device,
                        options,
                        BackgroundExecutors.threads(),
                        clock,
                        /* quorum= */ (_, _) -> 0);
        try {
            store.addFeature(Features.REPLICAS);
            return store;
        } catch (IOException e) {
            store.closeQuietly(e);
            throw e;
        }
    }

    /**
     * Opens a deterministic store for tests, with a custom clock and a seed for generated ids.
     *
     * @param background is closed with the store, or if opening fails
     */
    static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            BackgroundExecutors background,
            InstantSource clock,
            long seed)
            throws IOException {
        return open(device, options, lengths, background, clock, seed, Quorum.ALONE);
    }

    /** Opens a deterministic store for tests, in which {@code quorum} decides what is committed. */
    static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            BackgroundExecutors background,
            InstantSource clock,
            long seed,
            Quorum quorum)
            throws IOException {
        RandomGenerator secrets = new SplittableRandom(seed); // predictable, for tests
        return open(device, options, lengths, background, clock, seed, secrets, quorum);
    }

    private static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            BackgroundExecutors background,
            InstantSource clock,
            long seed,
            RandomGenerator secrets,
            Quorum quorum)
            throws IOException {
        try {
            device.lock();
            return result(
                    background,
                    () ->
                            new EventStore(
                                    device,
                                    options,
                                    lengths,
                                    background,
                                    clock,
                                    seed,
                                    secrets,
                                    quorum));
        } catch (IOException | RuntimeException | Error e) {
            try (device) {
                background.close();
            }
            throw e;
        }
    }

    private void recoverBuckets(
            MetaFile meta,
            StoreOptions options,
            SegmentLengths lengths,
            long seed,
            RandomGenerator secrets,
            Quorum quorum)
            throws IOException {
        BucketFiles files =
                new BucketFiles(
                        device,
                        mappings,
                        meta.storeId(),
                        options.segmentSizeBytes(),
                        lengths,
                        background.allocation(),
                        EventClock.of(clock), // shared, to order events across buckets
                        new StoreFeatureGate(),
                        secrets,
                        options.eraseDelayMillis());
        int count = partitioning.bucketCount();
        IndexOptions indexOptions =
                background
                        .indexes()
                        .within(options.indexBytes(), count, options.segmentSizeBytes());
        TombstoneBudget tombstones =
                new TombstoneBudget(
                        count, TombstoneBudget.bytesOfHeap(), readCacheBudget::displace);
        if (device.exists(MissingBucketDevice.DIRECTORY)) {
            BucketSwap.deleteTree(device, MissingBucketDevice.DIRECTORY);
        }
        StoreFiles found = StoreFiles.of(device, meta);
        List<FutureTask<Bucket>> recoveries = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            int bucketId = id;
            RandomGenerator random =
                    RandomGeneratorFactory.of("L64X128MixRandom").create(seed + bucketId);
            recoveries.add(
                    new FutureTask<>(() ->
                            BucketRecovery.recover(
                                    bucketId,
                                    partitioning,
                                    files,
                                    indexOptions,
                                    options.cacheBytes() / count,
                                    random,
                                    quorum,
                                    new DamageForwarder(),
                                    tombstones,
                                    bulkWrites,
                                    found::isMissing)));
        }
        background.runAll(recoveries);
        addRecovered(recoveries);
        if (buckets.stream().allMatch(bucket -> bucket.recoveredSegments() > 0)) {
            new CreatedBuckets(device).recordIfPossible();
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
    public void onDamage(DamageListener listener) {
        damageListener = listener;
    }

    /** Forwards the corruption reports of all buckets to the current listener. */
    private final class DamageForwarder implements DamageListener {
        @Override
        public void onPartitionFailed(int partitionId) {
            anyDamage = true;
            damageListener.onPartitionFailed(partitionId);
        }

        @Override
        public void onDamagedFrame(int bucketId, long frameLocation) {
            healer.suspect(bucketId, FrameLocation.segmentNumber(frameLocation));
            damageListener.onDamagedFrame(bucketId, frameLocation);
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
                    public BucketReader of(int partitionId) throws IOException {
                        return bucketOf(partitionId).state().reader(partitionId);
                    }

                    @Override
                    public <T> T read(int partitionId, MappedPages.Read<T> read)
                            throws IOException {
                        return isReplica
                                ? bucketOf(partitionId).read(read)
                                : MappedPages.read(read);
                    }
                },
                watermarks,
                id -> bucketOf(id).damageOf(id),
                () -> anyDamage,
                readCacheBudget);
    }

    /**
     * Returns the settings that the store was created with.
     *
     * @throws IOException if {@code meta.json} cannot be read
     */
    public MetaFile meta() throws IOException {
        return MetaFile.read(device);
    }

    /** Returns the delay between a tombstone and the compaction that applies it. */
    public long eraseDelayMillis() {
        return eraseDelayMillis;
    }

    /** Returns the format features that a release must support to open this store. */
    public Set<String> features() {
        return format.features;
    }

    /** Persists the store's format features. Call this before writing data that needs them. */
    public void setFeatures(Set<String> changed) throws IOException {
        synchronized (changingFeatures) {
            if (!changed.equals(features())) { // no needless write: the disk may be full
                meta().with(changed).write(device);
                format = new FeatureSet(Set.copyOf(changed), Features.keyRule(changed));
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

    /** Sets the callback that decides whether a needed format feature may be enabled. */
    public void onNewFeature(NewFeature decision) {
        newFeature = decision;
    }

    private final class StoreFeatureGate implements FeatureGate {
        @Override
        public boolean has(String feature) {
            return features().contains(feature);
        }

        @Override
        public @Nullable Failure allow(String feature, boolean isNew) throws IOException {
            // A cluster node can have a feature before its peers agree to it. Routing checks most
            // features, but the takeover of a system stream is detected only here.
            boolean isDecided = has(feature) && !feature.equals(Features.TAKEOVERS);
            return isDecided ? null : newFeature.allow(feature, isNew);
        }
    }

    /** Returns the rule that derives a stream's default partition key. */
    public KeyRule keyRule() {
        return format.keyRule;
    }

    /** Returns a stream's default partition key, which a {@link KeyRule#TAG tag} can share. */
    public PartitionKey partitionKeyOf(StreamId streamId) {
        return keyRule().keyOf(streamId);
    }

    public Partitioning partitioning() {
        return partitioning;
    }

    /** Returns the data directory's path, for messages. */
    public String directory() {
        return device.describe("");
    }

    /**
     * Atomically appends a transaction to the partition of the key. Waits uninterruptibly, and
     * preserves the interrupt status.
     *
     * @param events at least one event. Do not modify their arrays until the call returns
     * @return the positions of the events, or why nothing was written
     */
    public AppendResult append(PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure rejection = validate(partitionKey, own);
        return rejection == null
                ? writers.append(partitionKey, own, /* checks= */ List.of())
                : new AppendResult.Refused(rejection);
    }

    /**
     * Appends a transaction asynchronously; the future completes in the common pool. One thread's
     * appends to a partition are stored in call order. Blocks while about 16,000 appends are
     * queued.
     */
    public CompletableFuture<AppendResult> appendAsync(
            PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure rejection = validate(partitionKey, own);
        return rejection == null
                ? writers.appendAsync(partitionKey, own)
                : CompletableFuture.completedFuture(new AppendResult.Refused(rejection));
    }

    private @Nullable Failure validate(PartitionKey partitionKey, List<NewEvent> events) {
        for (NewEvent event : events) {
            requireFields(event);
            String problem = keyRule().problemWith(event.streamId(), partitionKey);
            if (problem != null) {
                return new Failure.InvalidArgument(problem);
            }
        }
        int partitionId = partitioning.partitionOf(partitionKey);
        Bucket.State state = bucketOf(partitionId).state();
        return state instanceof Bucket.Open ? null : state.failureOf(partitionId);
    }

    /** Rejects null fields in the calling thread; on the bucket thread they would be fatal. */
    private static void requireFields(NewEvent event) {
        Objects.requireNonNull(event.streamId(), "an event needs a streamId");
        Objects.requireNonNull(event.name(), "an event needs a name");
        Objects.requireNonNull(event.expectedVersion(), "an event needs an expectedVersion");
        Objects.requireNonNull(event.payload(), "an event needs a payload, which may be empty");
        Objects.requireNonNull(event.metadata(), "an event needs metadata, which may be empty");
    }

    /** Like {@link #append(NewEvent)}, without waiting for the result. */
    public CompletableFuture<AppendResult> appendAsync(NewEvent event) {
        return appendAsync(partitionKeyOf(event.streamId()), List.of(event));
    }

    /** Appends one event under the key of {@link #partitionKeyOf}. */
    public AppendResult append(NewEvent event) {
        return append(partitionKeyOf(event.streamId()), List.of(event));
    }

    /**
     * Permanently erases the metadata and payload of a stream's events. When this method returns,
     * readers see the events at their positions, but empty and renamed. Compaction removes the
     * bytes after {@link StoreOptions#eraseDelayMillis}, once an append or {@link #eraseWhatIsDue}
     * has started the bucket threads. The range from 0 to {@link Long#MAX_VALUE} also erases the
     * stream's snapshots.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive; events that are appended later are not affected
     * @return number of events in that range
     * @throws IOException if the tombstone could not be stored
     */
    public long erase(StreamId streamId, long firstVersion, long lastVersion) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        long events = erase(streamId, key, firstVersion, lastVersion, "erased");
        StreamId snapshots = SnapshotStreamNaming.erasedWith(streamId, firstVersion, lastVersion);
        if (snapshots != null) {
            var _ = erase(snapshots, key, firstVersion, lastVersion, "erased from " + snapshots);
        }
        return events;
    }

    private long erase(
            StreamId streamId, PartitionKey key, long firstVersion, long lastVersion, String effect)
            throws IOException {
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        return appendTombstone(
                () ->
                        EraseOrder.includingTrimmed(
                                reader,
                                partitionId,
                                streamId,
                                key,
                                reader.watermark(partitionId),
                                firstVersion,
                                lastVersion,
                                /* id= */ null,
                                /* user= */ null),
                effect);
    }

    /**
     * Removes the oldest events of a stream. When this method returns, readers skip the events;
     * versions are not reused. The disk space is freed after one to two {@link
     * StoreOptions#eraseDelayMillis}. Releases without expiry refuse to open the store afterwards.
     *
     * @param beforeVersion the first version to keep
     * @return number of removed events
     * @throws IOException if the tombstone could not be stored
     * @throws IllegalArgumentException if the stream is reserved for the server, or if the version
     *     is beyond the stream's end and is a Unix time over a minute before the last event
     */
    public long trim(StreamId streamId, long beforeVersion) throws IOException {
        StreamTrimOperation trim = trimOf(streamId);
        int partitionId = partitioning.partitionOf(trim.key());
        trim.rejectTimestamp(beforeVersion, reader, reader.watermark(partitionId));
        return appendTombstone(
                () ->
                        trim.before(
                                beforeVersion,
                                reader,
                                partitionId,
                                reader.watermark(partitionId),
                                /* user= */ null),
                "trimmed");
    }

    /**
     * Deletes a stream and its snapshots, like {@code ETRIM ALL}, including the events that other
     * threads append before the tombstone. The next event starts a new stream generation.
     *
     * @return number of removed events
     * @throws IllegalArgumentException if the stream is reserved for the server or holds a consumer
     *     checkpoint
     */
    public long trimAll(StreamId streamId) throws IOException {
        StreamTrimOperation trim = trimOf(streamId);
        int partitionId = partitioning.partitionOf(trim.key());
        return appendTombstone(
                () ->
                        trim.all(
                                reader,
                                partitionId,
                                reader.watermark(partitionId),
                                /* user= */ null),
                "trimmed");
    }

    private StreamTrimOperation trimOf(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        StreamTrimOperation trim = new StreamTrimOperation(streamId, key, /* id= */ null);
        if (StreamTrimOperation.isReserved(streamId, key)
                || trim.holdsDeadlines(reader, reader.watermark(partitionId))) {
            throw new IllegalArgumentException(
                    "stream " + streamId + " is reserved for the server");
        }
        return trim;
    }

    /** Stores a tombstone, and returns the number of events that it covers. */
    private long appendTombstone(StreamTrimOperation.TombstoneFactory factory, String effect)
            throws IOException {
        StreamTrimOperation.Outcome outcome =
                StreamTrimOperation.append(
                        factory,
                        (tombstone, checks) ->
                                writers.append(
                                        tombstone.partitionKey(),
                                        List.of(tombstone.event()),
                                        checks));
        if (outcome != null && outcome.result() instanceof AppendResult.Refused(Failure failure)) {
            throw new IOException("nothing was %s: %s".formatted(effect, failure));
        }
        return outcome == null ? 0 : outcome.tombstone().events();
    }

    /**
     * Starts any due compaction in the background. Call this periodically if the application has
     * not appended since opening the store; after an append it runs once a second anyway.
     *
     * @throws IOException if the store is closed, or a bucket has failed
     */
    public void eraseWhatIsDue() throws IOException {
        if (!writers.runMaintenance()) {
            throw new IOException("the store is closed");
        }
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open) && open.failure() != null) {
                throw new IOException(
                        "bucket %d has failed: %s".formatted(bucket.bucketId(), open.failure()));
            }
        }
    }

    /**
     * Returns the progress of compaction.
     *
     * @param streamId restricts the status to this stream's tombstones; null for all streams
     */
    public EraseStatus eraseStatus(@Nullable StreamId streamId) {
        EraseStatus all = EraseStatus.NOTHING;
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                all = all.and(open.eraseStatus(streamId));
            }
            PartitionRemoval removal = bucket.removal();
            if (removal != null && removal.isDeleting() && Features.hasOrders(features())) {
                all = all.and(new EraseStatus(1, 0, clock.millis(), null));
            }
        }
        return all;
    }

    /**
     * Passes the event with this id to the visitor. Returns false if there is no such event.
     *
     * @throws IOException if the event was not found, but an offline partition may have lost it
     */
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return reader.get(id, visitor);
    }

    /**
     * Visits up to {@code count} events of a stream that has its default partition key.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @return true if more events remain up to {@code lastVersion}
     */
    public boolean scanStream(
            StreamId streamId,
            long firstVersion,
            long lastVersion,
            long count,
            EventVisitor visitor)
            throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(
                streamId, key, firstVersion, lastVersion, count, watermark, visitor);
    }

    /**
     * Visits up to {@code count} events of a stream that has its default partition key, forwards or
     * backwards.
     *
     * @return the version at which to continue, or {@link ScanRange#NO_MORE}
     */
    public long scanStream(StreamId streamId, ScanRange versions, long count, EventVisitor visitor)
            throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(streamId, key, versions, count, watermark, visitor);
    }

    /** Returns the last version of a stream that has its default partition key, or -1 if none. */
    public long streamVersion(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireOnline(partitionId);
        return reader.streamVersion(streamId, key, reader.watermark(partitionId));
    }

    /**
     * Visits up to {@code count} events of a partition.
     *
     * @param firstSequence inclusive
     * @param lastSequence inclusive
     * @return true if more events remain up to {@code lastSequence}
     */
    public boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            EventVisitor visitor)
            throws IOException {
        requireOnline(partitionId);
        return reader.scanPartition(
                partitionId,
                firstSequence,
                lastSequence,
                count,
                reader.watermark(partitionId),
                visitor);
    }

    /**
     * Visits up to {@code count} events of a partition, forwards or backwards.
     *
     * @return the sequence at which to continue, or {@link ScanRange#NO_MORE}
     */
    public long scanPartition(
            int partitionId, ScanRange sequences, long count, EventVisitor visitor)
            throws IOException {
        requireOnline(partitionId);
        return reader.scanPartition(
                partitionId, sequences, count, reader.watermark(partitionId), visitor);
    }

    /** Throws if the partition is offline, so that its surviving events do not appear complete. */
    private void requireOnline(int partitionId) throws IOException {
        String damage = bucketOf(partitionId).damageOf(partitionId);
        if (damage != null) {
            throw new PartitionFailedException(partitionId, damage, null);
        }
    }

    /**
     * Returns the low-level reader, to which the caller passes keys and watermarks. The caller must
     * check {@link #failureOf}: an offline partition returns only the events before its corruption.
     */
    public EventReader reader() {
        return reader;
    }

    /**
     * Sets the size of the cache behind {@link EventReader#cached}, before its first use; 0 turns
     * the cache off. The other reads of an embedded store do not use the cache.
     */
    public void setReadCacheBytes(long bytes) {
        reader.setCacheBytes(bytes);
    }

    /**
     * Sets how sealed segments, including existing ones, are compressed in the background. A store
     * opens with {@link SegmentCodec#NONE}. Once compression has begun, the store always needs the
     * codec's library, and releases before 0.5.0 refuse to open the store.
     *
     * @throws IOException if the codec's library cannot be loaded
     */
    public void setSegmentCodec(SegmentCodec codec) throws IOException {
        setSegmentCodec(codec, () -> true);
    }

    /**
     * Like {@link #setSegmentCodec(SegmentCodec)}, for a node of a cluster.
     *
     * @param isAgreed whether {@link Features#COMPRESSED} may be used; polled while a segment waits
     */
    @Internal
    public void setSegmentCodec(SegmentCodec codec, BooleanSupplier isAgreed) throws IOException {
        codec.requireAvailable();
        if (codec == SegmentCodec.NONE) {
            compression.setGate(null);
            return;
        }
        compression.setGate(() -> {
            boolean isOpen = isAgreed.getAsBoolean();
            if (isOpen) {
                addFeature(Features.COMPRESSED);
            }
            return isOpen;
        });
        compression.start();
    }

    /** Returns the progress of compression, as of the last second or segment. Never blocks. */
    @Internal
    public CompressionStatus compressionStatus() {
        return compression.status();
    }

    /** Tries to compress one segment on this thread, without pauses; false if none is due. */
    @Internal
    public boolean compressNextSegment() throws IOException {
        return compression.compressNext(WritePace.PROMPT);
    }

    /** Compresses a segment that is about to move to cold storage, if compression is on. */
    @Internal
    public void compressBeforeArchiving(SegmentId segment, BooleanSupplier isCancelled) {
        compression.compressNow(segment, isCancelled);
    }

    /** Returns the gate that keeps copies and compactions from filling the disk. */
    @Internal
    public BulkWriteGate bulkWrites() {
        return bulkWrites;
    }

    private long segmentCount() {
        long segments = 0;
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                segments += open.segments();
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
        return buckets.get(bucketId).findings();
    }

    /**
     * Takes a partition offline until repair, after data loss in sealed segments. Thread-safe.
     *
     * @throws IOException if the corruption could not be recorded for the next startup
     */
    public void reportDamage(int partitionId, String damage) throws IOException {
        Bucket bucket = bucketOf(partitionId);
        bucket.store().failPartition(partitionId, damage);
        DamageNotes notes = bucket.notes();
        notes.add(partitionId, damage);
        notes.save();
    }

    /** Returns the corruption that remains, and what resolves it. Never blocks. */
    @Internal
    public HealingStatus healingStatus() {
        return healer.status();
    }

    /** Returns the healer, which does nothing until a cluster node starts it. */
    @Internal
    public StoreHealer healer() {
        return healer;
    }

    /** Returns statistics of the memory-mapped files. */
    public MappingCache.Counters mappings() {
        return mappings.counters();
    }

    /**
     * Closes an empty store and recreates it with another partition count and segment size.
     *
     * @throws IOException also if the store is not empty; it is then closed but unchanged
     */
    public void closeWithLayout(int partitionCount, long segmentSizeBytes) throws IOException {
        writers.close();
        boolean isEmpty = buckets.stream().allMatch(Bucket::isEmpty);
        try (device) {
            closeFiles();
            if (!isEmpty) {
                throw new IOException(
                        directory()
                                + " already contains events, so its partition count, bucket count"
                                + " and segment size cannot change");
            }
            new CreatedBuckets(device).forget(); // so that startup creates the buckets again
            BucketSwap.deleteTree(device, "buckets");
            device.syncDirectory("");
            MetaFile.create(
                    device,
                    new Partitioning(
                            partitionCount, Math.min(partitioning.bucketCount(), partitionCount)),
                    segmentSizeBytes);
        }
    }

    /** See {@link Bucket#isBlank}. */
    @Internal
    public boolean isBlank() {
        return buckets.stream().allMatch(Bucket::isBlank);
    }

    /** Changes the files of a store that is closed, but still locked. */
    @Internal
    public interface Replacement {
        void apply() throws IOException;
    }

    /**
     * Closes a blank store and replaces its files.
     *
     * @throws IOException also if the store is not blank; it is then closed but unchanged
     */
    @Internal
    public void closeAndReplace(Replacement replacement) throws IOException {
        writers.close();
        try (device) {
            closeFiles();
            if (!isBlank()) {
                throw new IOException(
                        directory() + " has log entries or votes, so its files cannot be replaced");
            }
            new CreatedBuckets(device).forget();
            replacement.apply();
        }
    }

    /** Completes accepted appends, syncs and closes the files. Later appends and reads fail. */
    @Override
    public void close() throws IOException {
        synchronized (closing) {
            writers.close();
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

    private Bucket bucketOf(int partitionId) {
        return buckets.get(partitioning.bucketOf(partitionId));
    }
}
