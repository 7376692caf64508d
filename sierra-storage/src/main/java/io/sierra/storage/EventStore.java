package io.sierra.storage;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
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
import io.sierra.storage.bucket.Quorum;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StoreReader;
import io.sierra.storage.read.Watermark;
import io.sierra.storage.read.internal.StreamTrim;
import io.sierra.storage.segment.Salts;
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
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * A store of events in a directory, for use inside a program. Open it, append transactions, read
 * them back:
 *
 * {@snippet class="io.sierra.storage.EmbeddedExample" region="example"}
 *
 * <p>What a program has to know:
 *
 * <ul>
 *   <li>An append returns when its events are on the disk and visible. Appends of many threads
 *       share a sync; one thread gets as far with {@link #appendAsync(NewEvent) appendAsync}.
 *   <li>Any thread may append, read and {@link #close}, and may be interrupted meanwhile: the
 *       answer still comes, and it is true.
 *   <li>A directory is open once at a time, in one process: close the store before a reload.
 *   <li>An append that answers {@link Failure.WriteFailed} may be stored or not. After a disk error
 *       or an {@link OutOfMemoryError} its bucket takes no more until the store is opened again. If
 *       it then tells of a {@link LinkageError}, the program has to start again.
 *   <li>{@link StoreOptions#defaults} takes a sixth of the heap, 160 MiB at most.
 * </ul>
 *
 * <p>The indexes of sealed segments may be missing: somebody deleted them, or the process was
 * killed before they were written. They are then rebuilt, which takes as long as reading the
 * segments does, and {@link #open(Path, StoreOptions) open} waits for it unless {@link
 * StoreOptions#maxRebuildBytesAtOpen} says otherwise. Then the buckets concerned are {@link
 * Bucket.Loading}: appends to them are refused with {@link Failure.PartitionLoading}, reads fail
 * with a {@link PartitionLoadingException}, and both work as soon as it is done.
 *
 * <p>An owner of a bucket's thread, such as a server, uses {@link #bucket} instead and must not
 * call {@link #append}, {@link #erase} or {@link #eraseWhatIsDue}: they start threads that write.
 */
public final class EventStore implements AutoCloseable {
    /** Term of everything that is written without a cluster. */
    public static final long ALONE_TERM = 1;

    private final Device device;
    private final Partitioning partitioning;
    private final MappingCache mappings;
    private final Background background;
    private final InstantSource clock;
    private final long eraseDelayMillis;
    private final List<Bucket> buckets = new ArrayList<>();
    private final StoreReader reader;
    private final EmbeddedWriters writers;

    private final Object closing = new Object();

    /** Not the store's monitor, which a program may hold while it waits for a bucket's thread. */
    private final Object changingFeatures = new Object();

    @Published private volatile Format format;

    @Published
    private volatile NewFeature newFeature =
            (feature, _) -> {
                addFeature(feature);
                return null;
            };

    /** Whether a partition is out of service because it is damaged. Stays true. */
    @Published private volatile boolean anyDamage;

    @Published private volatile DamageListener damageListener = DamageListener.NONE;

    /** Features of the store, and the rule for keys that follows from them. */
    private record Format(Set<String> features, KeyRule keyRule) {}

    /** Decision whether the store may have a feature that it lacks. */
    @FunctionalInterface
    public interface NewFeature {
        /** Adds the feature, or says why not; see {@link FeatureGate#allow}. */
        @Nullable Failure allow(String feature, boolean isNew) throws IOException;
    }

    private EventStore(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            Background background,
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
        this.format = new Format(meta.features(), meta.keyRule());
        this.mappings = new MappingCache(device, options.maxMappings());
        this.background = background;
        this.writers = new EmbeddedWriters(partitioning, buckets, background, clock);
        try {
            recoverBuckets(meta, options, lengths, seed, secrets, quorum);
            Bucket.load(buckets, options.maxRebuildBytesAtOpen());
        } catch (IOException | RuntimeException | Error e) {
            closeQuietly(e);
            throw e;
        }
        this.reader = newReader();
    }

    /**
     * Opens the store in a directory, or creates one.
     *
     * @throws IOException if this process or another one has it open, if it was created with other
     *     options, or if the disk fails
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

    /** Opens the store on a device and closes the device with it, also if this fails. */
    public static EventStore open(Device device, StoreOptions options) throws IOException {
        return open(device, options, InstantSource.system());
    }

    /** Does the same with another clock than the system's. */
    public static EventStore open(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        return open(device, options, Background.threads(), clock, Quorum.ALONE);
    }

    /** Opens the store with a background of its own, which is closed with it. */
    static EventStore open(
            Device device, StoreOptions options, Background background, Quorum quorum)
            throws IOException {
        return open(device, options, background, InstantSource.system(), quorum);
    }

    private static EventStore open(
            Device device,
            StoreOptions options,
            Background background,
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
     * Opens a store whose partitions have replicas elsewhere. The owners of its buckets tell what
     * is confirmed. From then on only programs that know of replicas can open it.
     */
    public static EventStore openReplica(Device device, StoreOptions options) throws IOException {
        return openReplica(device, options, InstantSource.system());
    }

    /** Does the same with another clock than the system's. */
    public static EventStore openReplica(Device device, StoreOptions options, InstantSource clock)
            throws IOException {
        EventStore store =
                open(device, options, Background.threads(), clock, /* quorum= */ (_, _) -> 0);
        try {
            store.addFeature(Features.REPLICAS);
            return store;
        } catch (IOException e) {
            store.closeQuietly(e);
            throw e;
        }
    }

    /**
     * Opens the store with a given clock and seed of the ids that it makes.
     *
     * @param lengths length of a segment at which the next one is prepared, and at which it is
     *     sealed at close
     * @param background is closed with the store, also if this fails
     */
    static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            Background background,
            InstantSource clock,
            long seed)
            throws IOException {
        return open(device, options, lengths, background, clock, seed, Quorum.ALONE);
    }

    /**
     * The same for a store that is one of several replicas.
     *
     * @param quorum tells how far the store is confirmed
     */
    static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            Background background,
            InstantSource clock,
            long seed,
            Quorum quorum)
            throws IOException {
        RandomGenerator secrets = new SplittableRandom(seed); // which are none in a test
        return open(device, options, lengths, background, clock, seed, secrets, quorum);
    }

    private static EventStore open(
            Device device,
            StoreOptions options,
            SegmentLengths lengths,
            Background background,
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
                        clock,
                        new Gate(),
                        secrets,
                        options.eraseDelayMillis());
        int count = partitioning.bucketCount();
        IndexOptions indexOptions =
                background
                        .indexes()
                        .within(options.indexBytes(), count, options.segmentSizeBytes());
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
                                    new Damage())));
        }
        background.runAll(recoveries);
        addRecovered(recoveries);
    }

    /** Keeps the recovered buckets, to be closed, also if others could not be recovered. */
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

    /** Does work with files on another thread, where no interrupt of the caller closes them. */
    private static <T extends @Nullable Object> T result(Background background, Callable<T> work)
            throws IOException {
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

    /** Sets the listener to damage that is found from now on. */
    public void onDamage(DamageListener listener) {
        damageListener = listener;
    }

    /** Damage of all buckets, from the first recovery on. */
    private final class Damage implements DamageListener {
        @Override
        public void onPartitionFailed(int partitionId) {
            anyDamage = true;
            damageListener.onPartitionFailed(partitionId);
        }

        @Override
        public void onDamagedFrame(int bucketId, long frameLocation) {
            damageListener.onDamagedFrame(bucketId, frameLocation);
        }
    }

    private StoreReader newReader() {
        List<Watermark> watermarks = new ArrayList<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            watermarks.add(bucketOf(id).watermark(id));
        }
        return new StoreReader(
                partitioning,
                id -> bucketOf(id).state().reader(id),
                watermarks,
                id -> bucketOf(id).damageOf(id),
                () -> anyDamage);
    }

    /**
     * Settings that the store was created with.
     *
     * @throws IOException if the file that says so cannot be read
     */
    public MetaFile meta() throws IOException {
        return MetaFile.read(device);
    }

    /** Time from an order to erase events until files are written again without them. */
    public long eraseDelayMillis() {
        return eraseDelayMillis;
    }

    /** Features that a program has to know to work with the store, see {@link Features}. */
    public Set<String> features() {
        return format.features;
    }

    /**
     * Stores the features that programs have to know from now on. To be called before anything is
     * stored that others would misread.
     */
    public void setFeatures(Set<String> changed) throws IOException {
        synchronized (changingFeatures) {
            if (!changed.equals(features())) { // a start has to work on a full disk
                meta().with(changed).write(device);
                format = new Format(Set.copyOf(changed), Features.keyRule(changed));
            }
        }
    }

    /** Adds one more feature. */
    public void addFeature(String feature) throws IOException {
        synchronized (changingFeatures) {
            Set<String> more = new TreeSet<>(features());
            more.add(feature);
            setFeatures(more);
        }
    }

    /** Sets the decision on features that the store lacks and needs. */
    public void onNewFeature(NewFeature decision) {
        newFeature = decision;
    }

    private final class Gate implements FeatureGate {
        @Override
        public boolean has(String feature) {
            return features().contains(feature);
        }

        @Override
        public @Nullable Failure allow(String feature, boolean isNew) throws IOException {
            // A node of several has a feature before the others have confirmed it. Only here it
            // shows that an append is a takeover; the other features were judged on their way.
            boolean isDecided = has(feature) && !feature.equals(Features.TAKEOVERS);
            return isDecided ? null : newFeature.allow(feature, isNew);
        }
    }

    /** Rule by which streams have their partition keys. */
    public KeyRule keyRule() {
        return format.keyRule;
    }

    /**
     * Partition key of a stream that was not given another one: what {@link #append(PartitionKey,
     * List)} needs. Streams with a common tag have a common key, see {@link KeyRule#TAG}.
     */
    public PartitionKey partitionKeyOf(StreamId streamId) {
        return keyRule().keyOf(streamId);
    }

    /** Numbers of partitions and buckets. */
    public Partitioning partitioning() {
        return partitioning;
    }

    /** The directory, for people. */
    public String directory() {
        return device.describe("");
    }

    /**
     * Appends a transaction: all events or none, in the partition of the key. An interrupt does not
     * end the wait for the answer, and is there after it.
     *
     * @param events at least one. What they hold belongs to the store until the answer
     * @return where the events stand, or why nothing was written
     */
    public AppendResult append(PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure refusal = refusal(partitionKey, own);
        return refusal == null
                ? writers.append(partitionKey, own, /* checks= */ List.of())
                : new AppendResult.Refused(refusal);
    }

    /**
     * Does the same for callers that have many appends under way, whose results come in the common
     * pool. Appends of one caller to one partition are stored in the order of these calls. If some
     * ten thousand wait already, the call itself waits for room.
     */
    public CompletableFuture<AppendResult> appendAsync(
            PartitionKey partitionKey, List<NewEvent> events) {
        List<NewEvent> own = List.copyOf(events);
        Failure refusal = refusal(partitionKey, own);
        return refusal == null
                ? writers.appendAsync(partitionKey, own)
                : CompletableFuture.completedFuture(new AppendResult.Refused(refusal));
    }

    private @Nullable Failure refusal(PartitionKey partitionKey, List<NewEvent> events) {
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

    /** Throws on the caller's thread what would fail a whole bucket on the thread that writes. */
    private static void requireFields(NewEvent event) {
        Objects.requireNonNull(event.streamId(), "an event needs a streamId");
        Objects.requireNonNull(event.name(), "an event needs a name");
        Objects.requireNonNull(event.expectedVersion(), "an event needs an expectedVersion");
        Objects.requireNonNull(event.payload(), "an event needs a payload, which may be empty");
        Objects.requireNonNull(event.metadata(), "an event needs metadata, which may be empty");
    }

    /** Appends one event as {@link #append(NewEvent)} does, without waiting for the answer. */
    public CompletableFuture<AppendResult> appendAsync(NewEvent event) {
        return appendAsync(partitionKeyOf(event.streamId()), List.of(event));
    }

    /** Appends one event under the key of {@link #partitionKeyOf}. */
    public AppendResult append(NewEvent event) {
        return append(partitionKeyOf(event.streamId()), List.of(event));
    }

    /**
     * Erases metadata and payload of a stream's events for good. Readers see them no more when this
     * returns: the events stay in their places, with another name and without contents. The bytes
     * leave the files after {@link StoreOptions#eraseDelayMillis}, in the background of appends and
     * of {@link #eraseWhatIsDue}.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive; what is appended later stays
     * @return number of events in that range
     * @throws IOException if the order to erase them could not be stored
     */
    public long erase(StreamId streamId, long firstVersion, long lastVersion) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireService(partitionId);
        return appendTombstone(
                () ->
                        EraseOrder.of(
                                reader,
                                partitionId,
                                streamId,
                                key,
                                reader.watermark(partitionId),
                                firstVersion,
                                lastVersion,
                                /* id= */ null,
                                /* user= */ null),
                "erased");
    }

    /**
     * Takes the oldest events of a stream away altogether. Readers pass over them when this
     * returns; versions go on. Their room comes back after one to two {@link
     * StoreOptions#eraseDelayMillis}. Releases that know no expiry refuse the store afterwards.
     *
     * @param beforeVersion first one that stays
     * @return number of events that went
     * @throws IOException if the tombstone could not be stored
     * @throws IllegalArgumentException if the stream is reserved for the server
     */
    public long trim(StreamId streamId, long beforeVersion) throws IOException {
        StreamTrim trim = trimOf(streamId);
        int partitionId = partitioning.partitionOf(trim.key());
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
        StreamTrim trim = trimOf(streamId);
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

    private StreamTrim trimOf(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        if (StreamTrim.isReserved(streamId, key)) {
            throw new IllegalArgumentException(
                    "stream " + streamId + " is reserved for the server");
        }
        requireService(partitioning.partitionOf(key));
        return new StreamTrim(streamId, key, /* id= */ null);
    }

    /** Stores a tombstone, and returns the number of events that it covers. */
    private long appendTombstone(StreamTrim.TombstoneFactory factory, String effect)
            throws IOException {
        StreamTrim.Outcome outcome =
                StreamTrim.append(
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
     * Goes on with erasures that are due, in the background. To be called now and then by a program
     * that has not appended since it opened the store; otherwise that happens once a second.
     *
     * @throws IOException if the store is closed, or a bucket has failed
     */
    public void eraseWhatIsDue() throws IOException {
        if (!writers.look()) {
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
     * How far erasures are carried out.
     *
     * @param streamId whose erasures count; null for all
     */
    public EraseStatus eraseStatus(@Nullable StreamId streamId) {
        EraseStatus all = EraseStatus.NOTHING;
        for (Bucket bucket : buckets) {
            if (bucket.state() instanceof Bucket.Open(BucketStore open)) {
                all = all.and(open.eraseStatus(streamId));
            }
        }
        return all;
    }

    /**
     * Looks an event up; true if there is one and {@code visitor} was called with it.
     *
     * @throws IOException if it was not found, but a partition may have lost it
     */
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return reader.get(id, visitor);
    }

    /**
     * Visits the events of a stream under the key of {@link #partitionKeyOf}.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @param count most events to visit
     * @return whether there are more up to {@code lastVersion}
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
        requireService(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(
                streamId, key, firstVersion, lastVersion, count, watermark, visitor);
    }

    /**
     * Visits the events of a stream under the key of {@link #partitionKeyOf}, forwards or
     * backwards.
     *
     * @param versions that are wanted
     * @param count most events to visit
     * @return version to go on at, or {@link ScanRange#NO_MORE}
     */
    public long scanStream(StreamId streamId, ScanRange versions, long count, EventVisitor visitor)
            throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireService(partitionId);
        long watermark = reader.watermark(partitionId);
        return reader.scanStream(streamId, key, versions, count, watermark, visitor);
    }

    /** Version of the last event of a stream under the key of {@link #partitionKeyOf}, or -1. */
    public long streamVersion(StreamId streamId) throws IOException {
        PartitionKey key = partitionKeyOf(streamId);
        int partitionId = partitioning.partitionOf(key);
        requireService(partitionId);
        return reader.streamVersion(streamId, key, reader.watermark(partitionId));
    }

    /**
     * Visits the events of a partition.
     *
     * @param firstSequence inclusive
     * @param lastSequence inclusive
     * @param count most events to visit
     * @return whether there are more up to {@code lastSequence}
     */
    public boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            EventVisitor visitor)
            throws IOException {
        requireService(partitionId);
        return reader.scanPartition(
                partitionId,
                firstSequence,
                lastSequence,
                count,
                reader.watermark(partitionId),
                visitor);
    }

    /**
     * Visits the events of a partition, forwards or backwards.
     *
     * @param sequences that are wanted
     * @param count most events to visit
     * @return sequence to go on at, or {@link ScanRange#NO_MORE}
     */
    public long scanPartition(
            int partitionId, ScanRange sequences, long count, EventVisitor visitor)
            throws IOException {
        requireService(partitionId);
        return reader.scanPartition(
                partitionId, sequences, count, reader.watermark(partitionId), visitor);
    }

    /** Refuses a damaged partition: its rest must not be taken for all of it. */
    private void requireService(int partitionId) throws IOException {
        String damage = bucketOf(partitionId).damageOf(partitionId);
        if (damage != null) {
            throw new PartitionFailedException(partitionId, damage, null);
        }
    }

    /**
     * All reads, with keys and watermarks given by the caller. The caller also asks for damage:
     * reads of a partition that is out of service see the events before the damage.
     */
    public EventReader reader() {
        return reader;
    }

    /** Reason why a partition is not served, or null. */
    public @Nullable Failure failureOf(int partitionId) {
        return bucketOf(partitionId).state().failureOf(partitionId);
    }

    /**
     * The bucket with this id, for the thread that owns it.
     *
     * @throws IllegalStateException if it is not open
     */
    public BucketStore bucket(int bucketId) {
        return buckets.get(bucketId).store();
    }

    /** All buckets by their ids, open or not. */
    public List<Bucket> buckets() {
        return Collections.unmodifiableList(buckets);
    }

    /** Findings of the recovery of a bucket; empty if everything was as it should be. */
    public List<String> recoveryFindings(int bucketId) {
        return buckets.get(bucketId).findings();
    }

    /**
     * Takes a partition out of service for good: entries of it in a sealed segment are lost. May be
     * called from any thread.
     *
     * @throws IOException if that could not be written down for the next start
     */
    public void reportDamage(int partitionId, String damage) throws IOException {
        Bucket bucket = bucketOf(partitionId);
        bucket.store().failPartition(partitionId, damage);
        DamageNotes notes = bucket.notes();
        notes.add(partitionId, damage);
        notes.save();
    }

    /** Counters of the mapped files. */
    public MappingCache.Counters mappings() {
        return mappings.counters();
    }

    /**
     * Closes the store and, if it is empty, gives it another layout. The next program that opens it
     * finds a new store.
     *
     * @throws IOException also if it is not empty; then it is closed and stays as it is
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
            delete("buckets"); // first: buckets that are missing are made again
            device.syncDirectory("");
            MetaFile.create(
                    device,
                    new Partitioning(
                            partitionCount, Math.min(partitioning.bucketCount(), partitionCount)),
                    segmentSizeBytes);
        }
    }

    private void delete(String path) throws IOException {
        try {
            device.delete(path);
        } catch (IOException _) { // a directory that is not empty
            for (String name : device.list(path).reversed()) {
                delete(path + "/" + name);
            }
            device.syncDirectory(path);
            device.delete(path);
        }
    }

    /**
     * Answers the appends that were accepted, makes everything durable and closes the files. Later
     * appends are refused, and later reads fail.
     */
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
        buckets.forEach(Bucket::stopLoading); // no useless work while others are closed
        Throwable failure = null;
        for (Bucket bucket : buckets) {
            try {
                bucket.close();
            } catch (IOException | RuntimeException | Error e) {
                failure = e; // the others must not be at work when the directory is free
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
