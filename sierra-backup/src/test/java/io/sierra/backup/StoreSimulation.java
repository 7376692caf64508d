package io.sierra.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.agent.SyncPolicy;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.MemoryFile;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.testing.AppendGenerator;
import io.sierra.storage.testing.AppendGenerator.Append;
import io.sierra.storage.testing.BitRotInjector;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.DiskFault;
import io.sierra.storage.testing.FrameAuditor;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.ModelChecker;
import io.sierra.storage.testing.RandomTombstoneGenerator;
import io.sierra.storage.testing.SimulatedDisk;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.storage.testing.StoreModel;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one store on a simulated disk against a {@link StoreModel}, in one thread and from one seed.
 * Each process run starts with a full comparison against the model, and ends with a clean shutdown,
 * a kill or a power loss, possibly during an operation.
 *
 * <p>Faults stay within the store's guarantees: each run has one kind of fault (failing operations,
 * a full disk or a read-only disk), and bits flip only where {@link BitRotInjector} allows.
 *
 * <p>{@linkplain #withExpiry With expiry}, tombstones of all kinds are written, and backups and
 * repairs happen between runs. Some seeds end with a full disk that deletion has to free.
 */
final class StoreSimulation {
    private static final int MAX_STEPS = 25;

    /** Longer than any delay in compaction. */
    private static final long ERASE_MILLIS = 3_600_000;

    /** More background tasks than this indicate an endless loop. */
    private static final int SETTLE_LIMIT = 2_000;

    /** Free space below which appends are rejected. */
    private static final long RESERVE_BYTES = 33L << 20;

    private static final int MAX_FILLING_APPENDS = 300;

    /** Number of failed bucket loads after which the disk is healed. */
    private static final int MAX_LOADING_FAILURES = 3;

    private final RandomGenerator random;
    private final StoreOptions options;
    private final int fanOut;
    private final SyncPolicy syncPolicy;

    /** Segment thresholds, each either a fraction of a segment or too high to be reached. */
    private final SegmentSizeThresholds lengths;

    private final SimulationTrace trace;
    private final StoreModel model;
    private final AppendGenerator appends;
    private final BitRotInjector rot;
    private final SimulatedDisk disk;
    private final RandomTombstoneGenerator expiries;
    private final BackupSimulator backups;
    private boolean hasExpiry;
    private boolean hasCompression;
    private int compressedSegments;

    /** True if the current run has no injected fault. */
    private boolean isFaultFree;

    private long nowMillis = 1_700_000_000_000L;
    private ManuallySteppedExecutors background;

    /** True once any frame was corrupted, which can keep compaction from removing events. */
    private boolean isRotten;

    StoreSimulation(long seed, SimulationTrace trace) {
        this.trace = trace;
        this.random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        int partitions = random.nextInt(1, 7);
        Partitioning partitioning = new Partitioning(partitions, random.nextInt(1, partitions + 1));
        this.options =
                new StoreOptions(
                        partitioning,
                        StoreOptions.MIN_SEGMENT_BYTES,
                        random.nextInt(3) * 2_000L,
                        /* indexBytes= */ 1 << 20,
                        random.nextInt(10) == 0 ? random.nextInt(1, 5) : 200,
                        isEven(seed) ? 0 : Long.MAX_VALUE,
                        /* eraseDelayMillis= */ random.nextInt(3) * 2L);
        this.fanOut = random.nextInt(3) == 0 ? 8 : random.nextInt(2, 5);
        this.syncPolicy =
                random.nextBoolean()
                        ? SyncPolicy.ALWAYS
                        : random.nextBoolean() ? SyncPolicy.INTERVAL : SyncPolicy.OS;
        this.background = new ManuallySteppedExecutors(fanOut);
        this.model = new StoreModel(partitioning, options.segmentSizeBytes());
        this.appends = new AppendGenerator(random, partitioning, model);
        this.expiries = new RandomTombstoneGenerator(random, model);
        this.backups = new BackupSimulator(random, trace, clock());
        this.rot = new BitRotInjector(random, partitions, partitioning.bucketCount());
        this.disk = new SimulatedDisk(random, trace, /* copiesOnWrite= */ seed % 4 > 1);
        this.lengths =
                new SegmentSizeThresholds(
                        random.nextInt(3) == 0 ? Long.MAX_VALUE : random.nextInt(50_000),
                        random.nextInt(3) == 0 ? Long.MAX_VALUE : random.nextInt(50_000),
                        random.nextInt(3) == 0 ? random.nextInt(1, 50) : Integer.MAX_VALUE,
                        random.nextInt(1, 8));
        trace.note("%s, fan-out %d, %s, sync %s", options, fanOut, lengths, syncPolicy);
    }

    /** Creates the simulation of a seed. Half of the seeds compress segments. */
    static StoreSimulation of(long seed, SimulationTrace trace) {
        StoreSimulation simulation = new StoreSimulation(seed, trace);
        if ((seed & 4) != 0) { // the lower bits select other variants
            simulation.hasCompression = true;
            simulation.appends.makeCompressible();
        }
        return simulation;
    }

    /** Returns the number of compressed segments at the end of the simulation. */
    int compressedSegments() {
        return compressedSegments;
    }

    /** Enables expiry, which turns the same seed into a different simulation. */
    StoreSimulation withExpiry() {
        hasExpiry = true;
        appends.addSnapshots();
        return this;
    }

    /** Returns true for even seeds, which open the store before its indexes are rebuilt. */
    private static boolean isEven(long seed) {
        return (seed & 1) == 0;
    }

    void run() throws IOException {
        for (int life = random.nextInt(2, 6); life > 0; life--) {
            if (random.nextInt(4) == 0) {
                crashWhileStarting();
            }
            runProcess(random.nextInt(3) == 0 ? DiskFault.NONE : DiskFault.any(random));
        }
        runProcess(DiskFault.NONE);
        runProcess(DiskFault.NONE);
        if (hasExpiry || hasCompression) {
            disk.begin(DiskFault.NONE); // the last run may have ended with a power loss
        }
        if (hasExpiry && !isRotten && random.nextInt(3) == 0) {
            fillAndDelete();
        }
        requireErased();
        if (hasExpiry && !isRotten && random.nextInt(4) == 0) {
            disk.writeBack();
            backups.checkRestore(disk.memory(), options, model);
        }
    }

    /** Crashes the store several times during recovery. */
    private void crashWhileStarting() throws IOException {
        for (int start = random.nextInt(1, 5); start > 0; start--) {
            disk.begin(DiskFault.CRASH);
            endAbruptly(open());
        }
    }

    /** Simulates one process run, from startup to shutdown or crash. */
    private void runProcess(DiskFault trouble) throws IOException {
        if (hasExpiry && !isRotten && random.nextBoolean()) {
            disk.writeBack(); // a backup must not have data that a power loss can drop
            if (random.nextBoolean()) {
                backups.corruptAndRepair(disk.memory());
            }
            if (random.nextBoolean()) {
                nowMillis++; // gives the backup a unique name
                backups.make(disk.memory());
            }
            disk.writeBack();
        }
        isFaultFree = trouble == DiskFault.NONE;
        corruptFiles();
        disk.begin(trouble);
        EventStore store = open();
        if (store != null) {
            try {
                for (int step = random.nextInt(MAX_STEPS); step > 0 && !disk.isDown(); step--) {
                    nowMillis += random.nextInt(3);
                    step(store);
                    if (hasCompression && random.nextInt(3) == 0) {
                        compress(store);
                    }
                }
                if (!disk.isDown() && random.nextBoolean()) {
                    healAndCheck(store);
                }
            } catch (IOException e) {
                disk.requireExcuse(e);
            }
        }
        end(store);
    }

    /** Corrupts frames and indexes together, because often only a rebuild finds corrupt frames. */
    private void corruptFiles() throws IOException {
        boolean isRotten = random.nextInt(10) == 0 && plantRot();
        if (random.nextInt(isRotten ? 2 : 8) == 0) {
            List<String> done =
                    new IndexCorrupter(random)
                            .corrupt(disk.memory(), options.partitioning().bucketCount());
            trace.note("indexes: %s", done);
        }
    }

    private boolean plantRot() throws IOException {
        disk.writeBack(); // corruption on disk must survive a power loss
        BitRotInjector.InjectedCorruption planted = rot.plant(disk.memory());
        if (planted == null) {
            return false;
        }
        isRotten = true;
        trace.note("rot: %s", planted);
        model.rot(planted.concerned(), planted.rotten());
        return true;
    }

    /** Opens the store and compares it with the model. Returns null if a fault prevented that. */
    private @Nullable EventStore open() throws IOException {
        background = new ManuallySteppedExecutors(fanOut);
        EventStore store = null;
        try {
            store =
                    TestStores.open(
                            disk.device(),
                            options,
                            lengths,
                            background,
                            clock(),
                            random.nextLong());
            trace.note("open");
            if (hasCompression && random.nextInt(5) > 0) {
                store.setSegmentCodec(SegmentCodec.ZSTD);
            }
            finishLoading(store);
            if (isOfflineAfterReadErrors(store)) {
                trace.note("restart after read errors");
                disk.heal();
                close(store);
                return open();
            }
            new ModelChecker(store, model, random).adoptAndCheck();
            if (!disk.isDown()) {
                Partitioning partitioning = options.partitioning();
                new FrameAuditor(disk.memory(), model)
                        .check(partitioning.bucketCount(), partitioning.partitionCount());
            }
            return store;
        } catch (IOException e) {
            trace.note("did not open: %s", e);
            disk.requireExcuse(e);
            if (store != null && !disk.isDown()) {
                disk.heal(); // the fault hit a step that everything else depends on
                finishLoading(store);
                new ModelChecker(store, model, random).adoptAndCheck();
            }
            return store;
        }
    }

    /** Returns true if injected read errors have taken a partition offline until a restart. */
    private boolean isOfflineAfterReadErrors(EventStore store) {
        Partitioning partitioning = options.partitioning();
        return !disk.isDown()
                && IntStream.range(0, partitioning.partitionCount())
                        .filter(id -> !model.isConcerned(id))
                        .mapToObj(id ->
                                store.engine().bucket(partitioning.bucketOf(id)).corruptionOf(id))
                        .anyMatch(
                                reason -> reason != null && reason.endsWith("READ fails as told"));
    }

    /** Rebuilds missing indexes, and checks that their buckets serve nothing until then. */
    private void finishLoading(EventStore store) throws IOException {
        int failures = 0;
        for (Bucket bucket : store.engine().buckets()) {
            while (!(bucket.state() instanceof Bucket.Open)) {
                requireRejections(store, bucket.bucketId());
                assertThat(background.stepRebuilding()).as("somebody rebuilds").isTrue();
                String state = bucket.state().getClass().getSimpleName();
                trace.note("bucket %d: %s", bucket.bucketId(), state);
                if (bucket.state() instanceof Bucket.Failed(String reason)
                        && (disk.isDown() || ++failures == MAX_LOADING_FAILURES)) {
                    throw new IOException(reason);
                }
            }
        }
    }

    private void requireRejections(EventStore store, int bucketId) {
        int partitionId = partitionOf(bucketId);
        Failure failure = Objects.requireNonNull(store.engine().failureOf(partitionId));
        assertThat(failure)
                .isInstanceOfAny(Failure.PartitionLoading.class, Failure.PartitionFailed.class);
        NewEvent event = TestEventFactory.event("refused", "refused");
        assertThat(store.append(TestStore.key(partitionId), List.of(event)))
                .isEqualTo(new AppendResult.Refused(failure));
        assertThatThrownBy(() -> store.scanPartition(partitionId, 0, 1, 1, _ -> true))
                .isInstanceOfAny(PartitionLoadingException.class, PartitionFailedException.class);
        assertThatThrownBy(() -> store.get(new EventId(0x1234, 0x5678), _ -> true))
                .isInstanceOf(IOException.class);
    }

    private InstantSource clock() {
        return () -> Instant.ofEpochMilli(nowMillis);
    }

    private void step(EventStore store) throws IOException {
        int bucketId = random.nextInt(options.partitioning().bucketCount());
        switch (random.nextInt(hasExpiry ? 24 : 18)) {
            case 0, 1 -> appendDirectly(store, bucketId);
            case 2 -> check(store);
            case 3 -> sync(store.engine().bucket(bucketId), BucketStore::writeDurableEndMarker);
            case 4, 5, 6 -> stepBackground();
            case 7 -> disk.changeRoom();
            case 8 -> erase(store, bucketId);
            case 9 -> maintain(store.engine().bucket(bucketId));
            case 18, 19, 20 -> expire(store, bucketId);
            case 21, 22, 23 -> runDueCompaction(store.engine().bucket(bucketId));
            default -> appendBatch(store, bucketId);
        }
    }

    /** Seals segments early, because few runs would write enough to compress a segment. */
    private void compress(EventStore store) throws IOException {
        if (random.nextInt(3) == 0) {
            BucketStore bucket =
                    store.engine().bucket(random.nextInt(options.partitioning().bucketCount()));
            bucket.requestSegmentRoll(bucket.status().segments() - 1);
            maintain(bucket);
        }
        var _ = background.stepSealing();
        trace.note("compress: %b", store.engine().compressNextSegment());
    }

    /** Compresses the remaining segments, of which only corrupt segments may fail. */
    private void compressAll(EventStore store) throws IOException {
        settle();
        store.setSegmentCodec(SegmentCodec.ZSTD);
        while (store.engine().compressNextSegment()) {
            trace.note("compress");
        }
        CompressionStatus status = store.engine().compressionStatus();
        compressedSegments = status.compressedSegments();
        if (!isRotten) {
            assertThat(status.problem()).isEmpty();
            assertThat(status.pendingSegments()).isZero();
        }
        check(store);
    }

    private void stepBackground() {
        int done = 0;
        while (random.nextInt(4) != 0 && background.step(random)) {
            done++;
        }
        trace.note("background: %d", done);
    }

    private void check(EventStore store) throws IOException {
        trace.note("check");
        long hits = disk.hits();
        try {
            new ModelChecker(store, model, random).checkAll();
        } catch (IOException e) {
            if (disk.hits() == hits) {
                throw e;
            }
        }
    }

    private interface SyncAction {
        void run(BucketStore bucket) throws IOException;
    }

    /** Syncs between batches, as an idle bucket or the interval policy does. */
    private void sync(BucketStore bucket, SyncAction sync) {
        trace.note("sync %d", bucket.bucketId());
        try {
            sync.run(bucket);
            if (bucket.failure() == null) {
                partitionsOf(bucket).forEach(model::sync);
            }
        } catch (IOException e) {
            requireFailed(bucket);
        }
    }

    /** Runs the maintenance that a server runs once a second. */
    private void maintain(BucketStore bucket) {
        boolean hasDelayedBatch = bucket.isWaitingForDiskSpace();
        trace.note("look %d", bucket.bucketId());
        try {
            bucket.runMaintenance();
        } catch (IOException e) {
            requireFailed(bucket);
        }
        if (hasDelayedBatch) {
            noteVisible(bucket); // a segment roll writes and commits the batch
        }
    }

    private IntStream partitionsOf(BucketStore bucket) {
        Partitioning partitioning = options.partitioning();
        return IntStream.range(0, partitioning.partitionCount())
                .filter(id -> partitioning.bucketOf(id) == bucket.bucketId());
    }

    private void appendDirectly(EventStore store, int bucketId) {
        append(store, nextAppend(bucketId));
    }

    /** Returns the next append. If it may get no result, the model must be able to predict it. */
    private Append nextAppend(int bucketId) {
        Append append = appends.next(partitionOf(bucketId));
        while (!isFaultFree && model.dependsOnRewrites(append.key(), append.events())) {
            append = appends.next(partitionOf(bucketId));
        }
        return append;
    }

    /** Writes an expiry tombstone if the partition has events, and compares all stream heads. */
    private void expire(EventStore store, int bucketId) throws IOException {
        int partitionId = partitionOf(bucketId);
        if (model.eventsIn(partitionId).isEmpty() || model.isConcerned(partitionId)) {
            return;
        }
        NewEvent order;
        long hits = disk.hits();
        try {
            order = expiries.next(store.engine().reader(), partitionId);
        } catch (IOException e) {
            if (disk.hits() == hits) {
                throw e;
            }
            return;
        }
        if (order != null) {
            trace.note("order: %s", new String(order.payload(), StandardCharsets.UTF_8));
            var _ =
                    append(
                            store,
                            new Append(Tombstone.partitionKeyOf(partitionId), List.of(order)));
            check(store);
        }
    }

    /** Advances the clock so that tombstones become due, and runs some of the compaction. */
    private void runDueCompaction(BucketStore bucket) {
        nowMillis += random.nextInt(3) == 0 ? ERASE_MILLIS : 5;
        for (int i = random.nextInt(1, 4); i > 0 && !disk.isDown(); i--) {
            nowMillis += 5;
            maintain(bucket);
            var _ = background.settle(random.nextInt(20));
        }
    }

    /** Erases some events of a stream, if the partition has any. */
    private void erase(EventStore store, int bucketId) throws IOException {
        int partitionId = partitionOf(bucketId);
        List<StoredEvent> events = model.liveOf(model.eventsIn(partitionId));
        if (events.isEmpty() || model.isConcerned(partitionId)) {
            return;
        }
        StoredEvent some = events.get(random.nextInt(events.size()));
        if (some.streamId().equals(Tombstone.STREAM.toString())) {
            return;
        }
        long first = random.nextLong(some.streamVersion() + 1);
        NewTombstone order;
        long hits = disk.hits();
        try {
            order =
                    NewTombstone.createErasure(
                            store.engine().reader(),
                            partitionId,
                            StreamId.of(some.streamId()),
                            some.partitionKey(),
                            store.engine().reader().watermark(partitionId),
                            first,
                            random.nextBoolean() ? some.streamVersion() : Long.MAX_VALUE,
                            /* id= */ null,
                            /* user= */ null);
        } catch (IOException e) {
            if (disk.hits() == hits) {
                throw e;
            }
            return;
        }
        var _ =
                append(
                        store,
                        new Append(
                                Tombstone.partitionKeyOf(partitionId),
                                List.of(Objects.requireNonNull(order).event())));
    }

    /** Fills the disk, and asserts that tombstones are still compacted and appends resume. */
    private void fillAndDelete() throws IOException {
        isFaultFree = true;
        EventStore store = Objects.requireNonNull(open());
        settle();
        disk.limitRoom(RESERVE_BYTES + random.nextLong(1 << 19));
        int buckets = options.partitioning().bucketCount();
        for (int rejections = 0, i = 0; rejections < 3 * buckets && i < MAX_FILLING_APPENDS; i++) {
            rejections +=
                    append(store, nextAppend(random.nextInt(buckets)))
                                    instanceof AppendResult.Refused(Failure.DiskFull _)
                            ? 1
                            : 0;
            settle();
        }
        if (random.nextBoolean()) {
            disk.limitRoom(
                    random.nextLong(4 << 20, RESERVE_BYTES)); // another program uses the disk
        }
        for (int i = random.nextInt(1, 20); i > 0; i--) {
            int partitionId = partitionOf(random.nextInt(buckets));
            NewEvent tombstone =
                    model.eventsIn(partitionId).isEmpty()
                            ? null
                            : expiries.next(store.engine().reader(), partitionId);
            settle();
            if (tombstone != null) {
                assertThat(
                                append(
                                        store,
                                        new Append(
                                                Tombstone.partitionKeyOf(partitionId),
                                                List.of(tombstone))))
                        .as("tombstone on a full disk")
                        .isInstanceOf(AppendResult.Appended.class);
            }
            if (random.nextInt(3) == 0) {
                runDueCompaction(store.engine().bucket(random.nextInt(buckets)));
            }
        }
        for (int round = 0; round < 6; round++) {
            nowMillis += 5;
            store.engine().buckets().forEach(bucket -> maintain(bucket.store()));
            settle();
        }
        assertThat(store.eraseStatus(null))
                .as("compaction on a full disk")
                .isEqualTo(EraseStatus.NOTHING);
        check(store);
        healAndCheck(store);
        stop(store);
    }

    /** Asserts that erased payloads are gone from the disk once compaction has had time. */
    private void requireErased() throws IOException {
        disk.heal();
        EventStore store = open();
        if (store == null) {
            return;
        }
        if (hasCompression) {
            compressAll(store);
        }
        List<byte[]> erased = model.erasedPayloads();
        if (!erased.isEmpty() && !isRotten) {
            for (int i = 0; i < 3; i++) {
                nowMillis += ERASE_MILLIS;
                for (Bucket bucket : store.engine().buckets()) {
                    bucket.store().runMaintenance();
                }
                settle();
            }
            assertThat(DiskContentSearcher.in(disk.memory(), erased))
                    .as("files with erased events")
                    .isEmpty();
            new ModelChecker(store, model, random).checkCarriedOut();
        }
        stop(store);
    }

    private AppendResult append(EventStore store, Append append) {
        int partitionId = options.partitioning().partitionOf(append.key());
        BucketStore bucket = store.engine().bucket(options.partitioning().bucketOf(partitionId));
        long hits = disk.hits();
        AppendResult result = store.append(append.key(), append.events());
        checkResult(append, result, bucket, hits);
        if (bucket.failure() == null && !bucket.isWaitingForDiskSpace()) {
            partitionsOf(bucket).forEach(model::acknowledge);
            partitionsOf(bucket).forEach(model::sync);
        } else {
            noteVisible(bucket);
        }
        return result;
    }

    private void noteVisible(BucketStore bucket) {
        partitionsOf(bucket)
                .forEach(id -> model.acknowledgeBefore(id, bucket.watermark(id).endSequence()));
    }

    /** Appends a batch as a server does, and syncs either before or after the results. */
    private void appendBatch(EventStore store, int bucketId) {
        BucketStore bucket = store.engine().bucket(bucketId);
        for (int i = random.nextInt(1, 9); i > 0; i--) {
            Append append = nextAppend(bucketId);
            long hits = disk.hits();
            AppendResult result =
                    bucket.stageAppend(
                            append.key(), append.events(), BucketStore.ALONE_TERM, nowMillis);
            checkResult(append, result, bucket, hits);
        }
        disk.takeRoomBeforeAWrite();
        try {
            bucket.write();
            if (syncPolicy == SyncPolicy.ALWAYS) {
                bucket.sync();
            }
        } catch (IOException e) {
            trace.note("batch failed: %s", e);
            requireFailed(bucket);
            noteVisible(bucket);
            return;
        }
        bucket.drainStagedLogEnds(bucket::commit);
        bucket.endBatch();
        assertThat(bucket.failure()).isNull();
        if (bucket.isWaitingForDiskSpace()) {
            trace.note("batch waits for room");
            assertThat(disk.isShortOfSpace()).isTrue();
            noteVisible(bucket);
            return;
        }
        partitionsOf(bucket)
                .forEach(id -> {
                    model.acknowledge(id);
                    bucket.watermark(id).releaseOwnership();
                });
        if (syncPolicy == SyncPolicy.ALWAYS) {
            partitionsOf(bucket).forEach(model::sync);
        } else if (syncPolicy == SyncPolicy.INTERVAL && random.nextInt(4) == 0) {
            sync(bucket, BucketStore::sync);
        }
    }

    private int partitionOf(int bucketId) {
        Partitioning partitioning = options.partitioning();
        int count = (partitioning.partitionCount() - bucketId - 1) / partitioning.bucketCount() + 1;
        return bucketId + random.nextInt(count) * partitioning.bucketCount();
    }

    private void requireFailed(BucketStore bucket) {
        assertThat(bucket.failure()).as("failure of bucket %d", bucket.bucketId()).isNotNull();
        assertThat(disk.isDown() || disk.hits() > 0)
                .as("an injected fault explains: %s", bucket.failure())
                .isTrue();
    }

    /** Compares a result with the model's, unless an injected fault explains a difference. */
    private void checkResult(
            Append append, AppendResult actual, BucketStore bucket, long hitsBefore) {
        int partitionId = options.partitioning().partitionOf(append.key());
        trace.note("append to %d: %s -> %s", partitionId, append, actual);
        if (actual instanceof AppendResult.Refused(Failure failure)
                && isExcused(failure, append, partitionId, bucket, disk.hits() > hitsBefore)) {
            if (failure instanceof Failure.WriteFailed || failure instanceof Failure.WriteDelayed) {
                var _ = model.append(append.key(), append.events(), nowMillis, actual);
            }
            return;
        }
        AppendResult expected = model.append(append.key(), append.events(), nowMillis, actual);
        if (!actual.equals(expected)) {
            fail("%s was answered with %s, not %s", append, actual, expected);
        }
        if (!append.events().getFirst().streamId().equals(Tombstone.STREAM)) {
            appends.remember(append.key(), append.events());
        }
    }

    private boolean isExcused(
            Failure failure, Append append, int partitionId, BucketStore bucket, boolean isHit) {
        return switch (failure) {
            case Failure.MailboxFull _ -> bucket.status().index().pendingSeals() >= 4;
            case Failure.DiskFull _ -> disk.isShortOfSpace();
            case Failure.AllocationFailed _ -> isHit || disk.isDown() || disk.isShortOfSpace();
            case Failure.IndexingFailed _ -> disk.isDown() || disk.hits() > 0 || disk.wasShort();
            case Failure.ReadFailed _ -> isHit || disk.isDown() || isConcerned(append, partitionId);
            case Failure.WriteDelayed _ -> disk.isShortOfSpace();
            case Failure.WriteFailed _ -> {
                requireFailed(bucket);
                yield true;
            }
            case Failure.PartitionFailed _ -> {
                assertThat(bucket.corruptionOf(partitionId)).isNotNull();
                model.lose(partitionId);
                yield true;
            }
            default -> false;
        };
    }

    private boolean isConcerned(Append append, int partitionId) {
        return model.isConcerned(partitionId)
                || append.events().stream()
                        .map(NewEvent::id)
                        .filter(Objects::nonNull)
                        .anyMatch(model::isInConcerned);
    }

    /** Stops the faults, and asserts that every bucket that has not failed recovers by itself. */
    private void healAndCheck(EventStore store) throws IOException {
        trace.note("recuperate");
        disk.heal();
        settle();
        for (int id = 0; id < options.partitioning().partitionCount(); id++) {
            BucketStore bucket = store.engine().bucket(options.partitioning().bucketOf(id));
            if (bucket.failure() == null && bucket.corruptionOf(id) == null) {
                requireWritable(store, id);
            }
            settle();
            if (!disk.isDown()) {
                assertThat(bucket.status().index().lastError()).isNull();
            }
        }
        new ModelChecker(store, model, random).checkAll();
    }

    private void settle() {
        boolean isSettled = background.settle(SETTLE_LIMIT);
        assertThat(isSettled || disk.isDown()).as("background work ends").isTrue();
    }

    private void requireWritable(EventStore store, int partitionId) {
        NewEvent event =
                TestEventFactory.event(
                        "again-" + nowMillis,
                        (EventId) null,
                        new ExpectedVersion.Empty(),
                        TestEventFactory.utf8("again"));
        Append append = new Append(AppendGenerator.keyIn(partitionId, 0), List.of(event));
        nowMillis++;
        AppendResult result = append(store, append);
        BucketStore bucket = store.engine().bucket(options.partitioning().bucketOf(partitionId));
        // Preallocation may have hit an error that the writer sees only now.
        boolean isToldLate = String.valueOf(bucket.failure()).contains(MemoryFile.TOLD_LATE);
        if (!disk.isDown() && !model.isConcerned(partitionId) && !isToldLate) {
            assertThat(result).isInstanceOf(AppendResult.Appended.class);
        }
    }

    /** Ends the run with a clean shutdown, a kill or a power loss. */
    private void end(@Nullable EventStore store) throws IOException {
        if (random.nextInt(4) == 0) {
            stop(store);
            if (random.nextBoolean()) {
                trace.note("closed");
                return;
            }
        }
        endAbruptly(store);
    }

    /** Shuts down cleanly, which syncs under any policy. */
    private void stop(@Nullable EventStore store) throws IOException {
        if (close(store) && store != null) {
            store.engine().buckets().stream()
                    .filter(bucket -> bucket.state() instanceof Bucket.Open)
                    .map(Bucket::store)
                    .filter(bucket -> bucket.failure() == null)
                    .flatMapToInt(this::partitionsOf)
                    .forEach(model::sync);
        }
    }

    private void endAbruptly(@Nullable EventStore store) throws IOException {
        if (disk.end()) {
            model.losePower();
        }
        close(store);
    }

    /** Returns true if the store closed without an error. */
    private boolean close(@Nullable EventStore store) throws IOException {
        try {
            if (store != null) {
                store.close();
            }
            return true;
        } catch (IOException e) {
            disk.requireExcuse(e);
            return false;
        }
    }
}
