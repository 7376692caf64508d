package io.sierra.cluster.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.testing.ErasurePayloads;
import io.sierra.storage.testing.ManuallySteppedReplica;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

final class StoreBackedLogTest {
    private static final StreamId PERSON = StreamId.of("person");
    private static final String SECRET = "lives in Größe street 7";
    private static final long TERM = 1_024;
    private static final long HOUR = 3_600_000;
    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(HOUR);

    private final Random random = new Random(1);
    private long nowMillis = 1_700_000_000_000L;

    private void append(
            BucketStore bucket,
            StoreBackedLog log,
            PartitionKey key,
            StreamId stream,
            byte[] payload)
            throws IOException {
        NewEvent event =
                new NewEvent(
                        stream,
                        "Named".getBytes(UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        payload,
                        new byte[0]);
        assertThat(bucket.stageAppend(key, List.of(event), TERM, nowMillis))
                .isInstanceOf(AppendResult.Appended.class);
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
        log.onWritten(/* sharedIndex= */ 0);
        log.commitUpTo(log.end().index());
        bucket.endBatch();
    }

    /** Cold storage is unmounted after the entries are located and before they are read. */
    @ParameterizedTest(name = "asks for the term: {0}")
    @ValueSource(booleans = {false, true})
    void entriesInColdStorage_areSentOnceItIsAvailableAgain(boolean asksForTerm)
            throws IOException {
        MemoryDevice disk = new MemoryDevice();
        MemoryDevice archive = new MemoryDevice();
        AtomicFile.write(archive, ColdStorageRoot.MARKER, new byte[0]);
        FaultyDevice mount = new FaultyDevice(archive);
        disk.mount("/mnt", mount);
        InstantSource clock = () -> Instant.ofEpochMilli(nowMillis);
        try (ManuallySteppedReplica replica =
                ManuallySteppedReplica.open(
                        disk, OPTIONS, SegmentSizeThresholds.DEFAULT, clock, random)) {
            BucketStore bucket = replica.store().engine().buckets().getFirst().store();
            StoreBackedLog writer = new StoreBackedLog(0, bucket, /* recentBytes= */ 0);
            bucket.setAppendListener(writer::noteAdded);
            while (bucket.status().segments() < 3) {
                append(bucket, writer, PERSON.defaultPartitionKey(), PERSON, new byte[4_000]);
                while (replica.step(random)) {
                    nowMillis++;
                }
            }
            new Archiver(
                            replica.store().engine(),
                            disk,
                            new ArchiveOptions("/mnt", Duration.ZERO),
                            clock,
                            new ArchiveGracePeriod(Duration.ZERO, System::nanoTime))
                    .archiveDueSegments();
            assertThat(bucket.archiver().isArchived(0)).isTrue();
            StoreBackedLog log = new StoreBackedLog(0, bucket, /* recentBytes= */ 0);
            while (!bucket.replicatedLogs()
                    .catchUpReader()
                    .checkOrStartLocate(0, 2)) { // located, but not in memory
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            }

            disk.mount("/mnt", null);
            mount.faults()
                    .failFrom(
                            DiskFaultInjector.Operation.READ,
                            1); // files that are already open keep failing
            if (asksForTerm) {
                assertThat(log.isTermReadyToRead(2)).isFalse();
                while (!bucket.replicatedLogs()
                        .catchUpReader()
                        .poll()) { // until the read has failed
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                }
                assertThat(log.isEntryReadyToRead(2)).isFalse();
                assertThat(log.isTermReadyToRead(2)).isFalse();
            } else {
                assertThat(log.entriesFrom(2)).isEmpty();
            }
            assertThat(log.isEntryReadyToRead(2)).isFalse();
            disk.mount("/mnt", archive);
            awaitAtHand(bucket, log);

            assertThat(log.failure()).isNull();
            assertThat(log.isTermReadyToRead(2)).isTrue();
            assertThat(log.entriesFrom(2)).isNotEmpty();
        }
    }

    private ManuallySteppedReplica open() throws IOException {
        return open(new MemoryDevice());
    }

    private ManuallySteppedReplica open(MemoryDevice disk) throws IOException {
        return ManuallySteppedReplica.open(
                disk,
                OPTIONS,
                SegmentSizeThresholds.DEFAULT,
                () -> Instant.ofEpochMilli(nowMillis),
                random);
    }

    private static BucketStore bucketOf(ManuallySteppedReplica replica) {
        return replica.store().engine().buckets().getFirst().store();
    }

    private StoreBackedLog logWithEvents(BucketStore bucket, int count) throws IOException {
        StoreBackedLog log = new StoreBackedLog(0, bucket, /* recentBytes= */ 0);
        bucket.setAppendListener(log::noteAdded);
        for (int i = 0; i < count; i++) {
            append(bucket, log, PERSON.defaultPartitionKey(), PERSON, new byte[1]);
        }
        return log;
    }

    /** Returns a lost run of a log's first events, whose end is guessed if the digest is 0. */
    private static ReplicaLog.Entry lost(int count, int digest, LostEntries.Versions... versions) {
        return new ReplicatedEntry(
                EncodedEntry.ofLostRange(
                        new LostEntries(0, 1, count, 0, 0, count, 0, digest, List.of(versions))));
    }

    @Test
    void lostRun_isStoredWithoutTheLocalEvents_andSent() throws IOException {
        try (ManuallySteppedReplica replica = open()) {
            BucketStore bucket = bucketOf(replica);
            StoreBackedLog log = logWithEvents(bucket, 2);
            StreamKey key = StreamKey.of(PERSON, 0);
            ReplicaLog.Entry run =
                    lost(5, 7, new LostEntries.Versions(key.high(), key.low(), 0, 5));

            assertThat(log.write(3, List.of(run.withoutFirst(2)))).isOne();
            bucket.write();

            List<ReplicaLog.Entry> stored = log.entriesFrom(3);
            assertThat(((ReplicatedEntry) stored.getFirst()).encoded().decodeRange().versions())
                    .containsExactly(new LostEntries.Versions(key.high(), key.low(), 2, 3));
            assertThat(log.entriesFrom(1)).hasSize(2).noneMatch(ReplicaLog.Entry::isLost);
            assertThat(log.termAt(5)).isNegative();
            assertThat(log.prepareForSending(stored)).hasSize(1);
        }
    }

    @Test
    void lostRun_isDatedWhenItArrives() throws IOException {
        try (ManuallySteppedReplica replica = open()) {
            BucketStore bucket = bucketOf(replica);
            StoreBackedLog log = logWithEvents(bucket, 0);
            nowMillis += HOUR;

            assertThat(log.write(1, List.of(lost(2, 7)))).isOne();
            append(bucket, log, PERSON.defaultPartitionKey(), PERSON, new byte[1]);

            assertThat(replica.store().engine().reader().findLoss(0, 0, 2).lostMillis())
                    .isEqualTo(nowMillis);
        }
    }

    @Test
    void lostRunWithGuessedEnd_isRejectedByAReplicaWithItsEvents() throws IOException {
        try (ManuallySteppedReplica replica = open()) {
            StoreBackedLog log = logWithEvents(bucketOf(replica), 2);

            assertThat(log.write(3, List.of(lost(5, 0).withoutFirst(2)))).isNegative();
            assertThat(log.end().index()).isEqualTo(2);
        }
    }

    @Test
    void reusedStreamVersion_isRejectedByAReplicaWithTheLostEvent() throws IOException {
        try (ManuallySteppedReplica intact = open();
                ManuallySteppedReplica repaired = open()) {
            StoreBackedLog follower = logWithEvents(bucketOf(intact), 1);
            StoreBackedLog leader = logWithEvents(bucketOf(repaired), 0);
            assertThat(follower.write(2, List.of(lost(2, 7).withoutFirst(1)))).isOne();
            assertThat(leader.write(1, List.of(lost(2, 7)))).isOne();
            append(bucketOf(repaired), leader, PERSON.defaultPartitionKey(), PERSON, new byte[1]);

            assertThat(follower.write(3, leader.entriesFrom(3))).isNegative();
            assertThat(follower.end().index()).isEqualTo(2);
        }
    }

    @Test
    void receivedLostRun_inAnOldSegment_isRememberedAfterARestart() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (ManuallySteppedReplica replica = open(disk)) {
            BucketStore bucket = bucketOf(replica);
            StoreBackedLog log = logWithEvents(bucket, 0);
            assertThat(bucket.replicatedLogs().mayLackStreamVersions(0)).isFalse();
            assertThat(log.write(1, List.of(lost(2, 7)))).isOne();
            while (bucket.status().segments() < 4) {
                append(bucket, log, PERSON.defaultPartitionKey(), PERSON, new byte[4_000]);
                while (replica.step(random)) {
                    nowMillis++;
                }
            }
        }
        try (ManuallySteppedReplica replica = open(disk)) {
            assertThat(bucketOf(replica).replicatedLogs().mayLackStreamVersions(0)).isTrue();
        }
    }

    @Test
    void lostRun_thatReplacesEvents_warnsWithTheirSequences() throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger(ReplicatedLogs.class);
        Level level = logger.getLevel();
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.WARN);
        try (ManuallySteppedReplica leader = open();
                ManuallySteppedReplica follower = open()) {
            StoreBackedLog log = logWithEvents(bucketOf(follower), 0);
            assertThat(log.write(1, logWithEvents(bucketOf(leader), 2).entriesFrom(1)))
                    .isEqualTo(2);

            assertThat(log.write(1, List.of(lost(5, 7)))).isOne();

            assertThat(lines.list)
                    .anyMatch(
                            it -> it.getFormattedMessage().contains("events 0 to 1 are replaced"));
        } finally {
            logger.setLevel(level);
            logger.detachAppender(lines);
        }
    }

    @Test
    void lostRun_thatReplacesEvents_recordsTheirSequencesInAFile() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (ManuallySteppedReplica leader = open();
                ManuallySteppedReplica follower =
                        ManuallySteppedReplica.open(
                                disk,
                                OPTIONS,
                                SegmentSizeThresholds.DEFAULT,
                                () -> Instant.ofEpochMilli(nowMillis),
                                random)) {
            StoreBackedLog log = logWithEvents(bucketOf(follower), 0);
            assertThat(log.write(1, logWithEvents(bucketOf(leader), 2).entriesFrom(1)))
                    .isEqualTo(2);

            assertThat(log.write(1, List.of(lost(5, 7)))).isOne();

            assertThat(AtomicFile.read(disk, "replaced-events-0"))
                    .asString(UTF_8)
                    .contains("partition 0: sequences 0 to 1");
        }
    }

    private static void awaitAtHand(BucketStore bucket, StoreBackedLog log) {
        while (!log.isEntryReadyToRead(2)) {
            bucket.replicatedLogs().catchUpReader().poll();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /** A leader keeps its last entries cached until newer entries evict them. */
    @Test
    void entriesFrom_longAfterErasure_omitsErasedContents() throws IOException {
        try (ManuallySteppedReplica replica =
                ManuallySteppedReplica.open(
                        new MemoryDevice(),
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        () -> Instant.ofEpochMilli(nowMillis),
                        random)) {
            BucketStore bucket = replica.store().engine().buckets().getFirst().store();
            StoreBackedLog log = new StoreBackedLog(0, bucket, /* recentBytes= */ 1 << 20);
            bucket.setAppendListener(log::noteAdded);
            PartitionKey key = PERSON.defaultPartitionKey();
            append(bucket, log, key, PERSON, SECRET.getBytes(UTF_8));
            byte[] tombstone = ErasurePayloads.of(PERSON, key, 0, 0, 0, 0);
            append(bucket, log, Tombstone.partitionKeyOf(0), Tombstone.STREAM, tombstone);
            for (int i = 0; i < 5; i++) {
                nowMillis += HOUR;
                bucket.runMaintenance();
                while (replica.step(random)) {
                    nowMillis++;
                }
            }
            List<ReplicaLog.Entry> entries = log.entriesFrom(1);
            assertThat(entries)
                    .hasSize(2)
                    .noneMatch(entry ->
                            new String(((ReplicatedEntry) entry).encoded().frame(), UTF_8)
                                    .contains(SECRET));
        }
    }

    @ParameterizedTest(name = "cached bytes: {0}")
    @ValueSource(ints = {0, 1 << 20})
    void largeEntry_isSentFromItsSegment_withoutErasedContents(int recentBytes) throws IOException {
        StoreOptions options = OPTIONS.withSegmentSizeBytes(16 << 20);
        try (StoreEngine store =
                StoreEngine.openReplica(new MemoryDevice(), options, InstantSource.system())) {
            BucketStore bucket = store.bucket(0);
            StoreBackedLog log = new StoreBackedLog(0, bucket, recentBytes);
            bucket.setAppendListener(log::noteAdded);
            PartitionKey key = PERSON.defaultPartitionKey();
            String contents = SECRET.repeat(50_001);
            append(bucket, log, key, PERSON, contents.getBytes(UTF_8));
            EncodedEntry reference = ((ReplicatedEntry) log.entriesFrom(1).getFirst()).encoded();
            assertThat(reference.heapBytes()).isLessThan(1_000);
            assertThat(new String(sent(log, reference).frame(), UTF_8)).contains(contents);

            byte[] tombstone = ErasurePayloads.of(PERSON, key, 0, 0, 0, 0);
            append(bucket, log, Tombstone.partitionKeyOf(0), Tombstone.STREAM, tombstone);

            assertThat(new String(sent(log, reference).frame(), UTF_8)).doesNotContain(SECRET);
        }
    }

    private static EncodedEntry sent(StoreBackedLog log, EncodedEntry reference) {
        StreamedMessage frame =
                StreamedMessage.of(Objects.requireNonNull(log.openForSending(reference)));
        return new EncodedEntry(Objects.requireNonNull(frame.drain()));
    }

    @Test
    void guessedEnd_isFoundOnceItsFileIsAvailableAgain() throws IOException {
        FaultyDevice disk = new FaultyDevice(new MemoryDevice());
        try (StoreEngine store = StoreEngine.openReplica(disk, OPTIONS, InstantSource.system())) {
            BucketStore bucket = store.bucket(0);
            assertThat(logWithEvents(bucket, 0).write(1, List.of(lost(5, 0)))).isOne();
            bucket.write();
            bucket.sync();
            bucket.commit(0, 5);
            StoreBackedLog log = new StoreBackedLog(0, bucket, /* recentBytes= */ 0);
            Thread reader = Thread.currentThread();
            AtomicBoolean isExhausted = new AtomicBoolean(true);
            disk.faults()
                    .runBefore(
                            DiskFaultInjector.Operation.OPEN,
                            /* times= */ 1_000,
                            () -> {
                                if (isExhausted.get() && Thread.currentThread().equals(reader)) {
                                    throw new StorageUnavailableException("Too many open files");
                                }
                            });
            assertThat(log.firstEstimatedLostIndex()).isZero();

            isExhausted.set(false);
            awaitAtHand(bucket, log);

            assertThat(log.firstEstimatedLostIndex()).isOne();
        }
    }
}
