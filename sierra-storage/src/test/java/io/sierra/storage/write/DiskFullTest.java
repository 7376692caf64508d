package io.sierra.storage.write;

import static io.sierra.storage.testing.TestEventFactory.utf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a full disk rejects appends cleanly, resumes without a restart, and can start. */
@IntegrationTest
public final class DiskFullTest {
    /** Less free space than the store's reserve, but enough to overwrite existing data. */
    private static final long LITTLE = 31L << 20;

    private static final long PLENTY = 1L << 40;

    private static final StoreOptions LARGE_SEGMENTS =
            StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(64 << 20);

    private static final String LARGE_DIGEST = StoredEvent.digest(utf8("x".repeat(50_000)));

    /** Appends until the disk is full; returns how many succeeded. */
    private static int fill(TestStore disk) {
        int appended = 0;
        while (true) {
            AppendResult result = disk.tryAppend(0, "x".repeat(50_000));
            if (result instanceof AppendResult.Appended) {
                appended++;
            } else if (result instanceof AppendResult.Refused(Failure.DiskFull _)) {
                return appended;
            } else {
                assertThat(result)
                        .as("indexes that are being written")
                        .isEqualTo(new AppendResult.Refused(new Failure.MailboxFull(0)));
            }
        }
    }

    @Test
    void fullDisk_rejectsAppendsAndResumesAutomatically() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS)) {
            disk.faults().setUsableBytes(LITTLE);
            int appended = fill(disk);
            assertThat(disk.bucket().failure()).isNull();
            assertThat(disk.bucket().status().readOnly()).isEqualTo("disk full");
            assertThat(disk.payloads(0)).hasSize(appended);
            assertThat(fill(disk)).isZero();
            disk.faults().setUsableBytes(Long.MAX_VALUE);
            assertThat(disk.append(0, "room").firstPartitionSequence()).isEqualTo(appended);
            assertThat(disk.bucket().status().readOnly()).isNull();
            disk.restart();
            assertThat(disk.payloads(0)).hasSize(appended + 1).endsWith("room");
            assertThat(disk.findings()).isEmpty();
        }
    }

    /** Other processes may use up the space at any moment, down to the last block. */
    @ParameterizedTest(name = "{0} bytes are left")
    @ValueSource(longs = {0, 4_096, 8_192, 100_000, 1 << 20, (32 << 20) + (1 << 20)})
    void anyAmountOfFreeSpace_leavesNoPartialFrameAndAllowsARestart(long freeBytes)
            throws IOException {
        try (TestStore disk = new TestStore(1)) {
            List<String> told = new ArrayList<>();
            for (int round = 0; round < 3; round++) {
                disk.disk().setUsableBytes(freeBytes);
                int appended = fill(disk);
                told.addAll(Collections.nCopies(appended, LARGE_DIGEST));
                assertThat(disk.bucket().failure()).isNull();
                assertThat(disk.bucket().status().readOnly()).isNotNull();
                assertThat(disk.payloads(0)).isEqualTo(told);

                disk.restart();
                assertThat(disk.findings()).isEmpty();
                assertThat(disk.payloads(0)).isEqualTo(told);
                told.addAll(Collections.nCopies(fill(disk), LARGE_DIGEST));

                disk.disk().setUsableBytes(1L << 40);
                disk.append(0, "room");
                told.add("room");
                assertThat(disk.bucket().status().readOnly()).isNull();
            }
            disk.awaitIndexes();
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).isEqualTo(told);
        }
    }

    /** A cluster whose disks are all full still needs a leader. */
    @ParameterizedTest(name = "segments of {0} bytes")
    @ValueSource(longs = {StoreOptions.MIN_SEGMENT_BYTES, 64 << 20})
    void fullDisk_stillStoresElectionFrames(long segmentBytes) throws IOException {
        StoreOptions options =
                StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(segmentBytes);
        try (TestStore disk = new TestStore(options)) {
            disk.disk().setUsableBytes(0);
            fill(disk);
            for (int term = 1; term <= 200; term++) {
                assertThat(disk.bucket().replicatedLogs().promiseTerm(0, term)).isTrue();
                disk.commit();
            }
            disk.disk().setUsableBytes(LITTLE);
            disk.restart();
            assertThat(disk.bucket().replicatedLogs().promisedTerm(0)).isEqualTo(200);
            assertThat(disk.bucket().replicatedLogs().promiseTerm(0, 201)).isTrue();
        }
    }

    @Test
    void replicaOnAFullDisk_canBeOpened() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        StoreOptions options = LARGE_SEGMENTS.withPartitioning(1, 1);
        TestStores.openReplica(disk, options).close();
        disk.setUsableBytes(0);
        try (EventStore store = TestStores.openReplica(disk, options)) {
            assertThat(store.engine().buckets()).hasSize(1);
        }
    }

    /** Preallocation reserves no space on a copy-on-write file system. */
    @Test
    void fullCopyOnWriteDisk_rejectsAppendsAndResumesAutomatically() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS, MemoryDevice.copyingOnWrite())) {
            disk.append(0, "told");
            disk.disk().setUsableBytes(LITTLE);
            assertThat(rejection(disk)).isInstanceOf(Failure.DiskFull.class);
            assertThat(disk.bucket().status().readOnly()).isEqualTo("disk full");
            disk.disk().setUsableBytes(PLENTY);
            disk.append(0, "room");
            assertThat(disk.bucket().status().readOnly()).isNull();
            disk.restart();
            assertThat(disk.payloads(0)).containsExactly("told", "room");
        }
    }

    /** Fills the disk between the store's space check and its write. */
    private static AppendResult appendAsTheDiskGetsFull(
            TestStore disk, NewEvent event, long usableBytes) throws IOException {
        BucketStore bucket = disk.bucket();
        AppendResult staged =
                bucket.stageAppend(TestStore.key(0), List.of(event), BucketStore.ALONE_TERM, 0);
        assertThat(staged).isInstanceOf(AppendResult.Appended.class);
        disk.disk().setUsableBytes(usableBytes);
        disk.commit();
        assertThat(bucket.isWaitingForDiskSpace()).isTrue();
        return bucket.diskFullResult(staged);
    }

    @Test
    void diskFullDuringAWrite_completesTheWriteOnceSpaceIsFreed() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS, MemoryDevice.copyingOnWrite())) {
            disk.append(0, "told");
            NewEvent event = TestEventFactory.event("stream-0", TestEventFactory.id(1), "delayed");
            AppendResult unknown = new AppendResult.Refused(new Failure.WriteDelayed(0));
            assertThat(appendAsTheDiskGetsFull(disk, event, 0)).isEqualTo(unknown);

            assertThat(disk.bucket().failure()).isNull();
            assertThat(disk.bucket().status().readOnly()).isEqualTo("disk full");
            disk.bucket().writeDurableEndMarker();
            assertThat(rejection(disk)).isInstanceOf(Failure.DiskFull.class);
            assertThat(disk.store().append(TestStore.key(0), List.of(event))).isEqualTo(unknown);
            assertThat(disk.payloads(0)).containsExactly("told");

            disk.disk().setUsableBytes(PLENTY);
            assertThat(disk.append(TestStore.key(0), List.of(event)).firstPartitionSequence())
                    .isEqualTo(1);
            disk.append(0, "room");
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("told", "delayed", "room");
            assertThat(disk.findings()).isEmpty();
        }
    }

    /** The process ends before space is freed. The delayed append must be atomic. */
    @ParameterizedTest(name = "clean shutdown: {0}")
    @ValueSource(booleans = {true, false})
    void diskFullDuringAWriteThenShutdown_losesNoAcknowledgedEvent(boolean isOrderly)
            throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS, MemoryDevice.copyingOnWrite())) {
            disk.append(0, "told");
            NewEvent event = TestStore.event(0, "x".repeat(50_000));
            assertThat(appendAsTheDiskGetsFull(disk, event, /* usableBytes= */ 8_192))
                    .isEqualTo(new AppendResult.Refused(new Failure.WriteDelayed(0)));
            if (isOrderly) {
                disk.shutDown();
            } else {
                disk.kill();
            }
            disk.disk().setUsableBytes(PLENTY);
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("told");
            disk.append(0, "room");
            assertThat(disk.payloads(0)).containsExactly("told", "room");
        }
    }

    @Test
    void diskFullDuringASegmentRoll_rejectsAppendsAndResumes() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.faults().setUsableBytes(LITTLE);
            int appended = fill(disk);
            assertThat(disk.bucket().status().readOnly()).isEqualTo("disk full");
            assertThat(disk.bucket().status().segments()).isEqualTo(1);
            long creates = disk.faults().count(Operation.CREATE);
            assertThat(fill(disk)).isZero();
            assertThat(disk.faults().count(Operation.CREATE)).isEqualTo(creates);
            disk.faults().setUsableBytes(Long.MAX_VALUE);
            disk.append(0, "room");
            assertThat(disk.bucket().status().readOnly()).isNull();
            disk.restart();
            assertThat(disk.payloads(0)).hasSize(appended + 1).endsWith("room");
        }
    }

    @Test
    void restartOnAFullDisk_servesReads() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS)) {
            disk.append(0, "a");
            disk.append(1, "b");
            disk.shutDown();
            disk.startWithUsableBytes(0);
            assertThat(disk.payloads(0)).containsExactly("a");
            assertThat(disk.payloads(1)).containsExactly("b");
            assertThat(disk.tryAppend(0, "c")).isInstanceOf(AppendResult.Refused.class);
            disk.faults().setUsableBytes(Long.MAX_VALUE);
            disk.append(0, "c");
        }
    }

    /** Truncating the tail only overwrites bytes that the file has. */
    @Test
    void restartOnAFullDisk_truncatesATornTail() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS)) {
            disk.append(0, "a");
            disk.writeUnsynced(0, "torn");
            long torn = disk.entry(0, 1).start();
            disk.kill();
            disk.flip(0, torn + 12);
            disk.startWithUsableBytes(8_192);
            assertThat(disk.findings()).hasSize(1);
            assertThat(disk.payloads(0)).containsExactly("a");
        }
    }

    @Test
    void restartOnAFullDisk_servesReadsAndWritesMissingIndexesLater() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.faults().failAt(Operation.CREATE, "idx");
            while (disk.bucket().status().segments() < 4) {
                disk.append(0, "x".repeat(50_000));
            }
            int events = disk.payloads(0).size();
            disk.append(0, "last");
            disk.bucket().writeDurableEndMarker();
            disk.kill();
            disk.startWithUsableBytes(0);
            assertThat(disk.payloads(0)).hasSize(events + 1).endsWith("last");
            assertThat(disk.bucket().status().index().pendingSeals()).isEqualTo(3);
            disk.faults().setUsableBytes(Long.MAX_VALUE);
            disk.awaitIndexes();
            assertThat(disk.payloads(0)).hasSize(events + 1).endsWith("last");
            disk.append(0, "more");
        }
    }

    /** A kill may leave a new segment with its full size but no data: an entirely sparse file. */
    @Test
    void sparseSegment_isNotMemoryMapped() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "told");
            disk.kill();
            disk.disk().createDirectories(new SegmentId(0, 1, 0).directory());
            disk.create(1, new byte[1 << 16]);
            disk.startWithUnreadableMappings(TestStore.dataFile(1));
            assertThat(disk.payloads(0)).containsExactly("told");
            assertThat(disk.findings()).isEmpty();
            disk.faults().heal();
            disk.append(0, "more");
        }
    }

    @Test
    void newStoreOnAFullDisk_failsWithAClearMessage() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.kill();
            disk.disk().delete(TestStore.dataFile(0));
            disk.disk().delete(BucketsCreatedMarker.PATH);
            assertThatThrownBy(() -> disk.startWithUsableBytes(LITTLE))
                    .isInstanceOf(IOException.class)
                    .hasMessageEndingWith(
                            "cannot allocate disk space for a new segment: disk full");
            disk.start();
            disk.append(0, "room");
        }
    }

    @Test
    void failedAllocation_reportsTheIoErrorAndDoesNotFailTheBucket() throws IOException {
        try (TestStore disk = new TestStore(LARGE_SEGMENTS)) {
            disk.faults().failFrom(Operation.SET_SIZE, 1);
            requireAllocationFailed(disk, "SET_SIZE fails as told");
            disk.faults().setUsableBytes(LITTLE);
            assertThat(rejection(disk)).isInstanceOf(Failure.DiskFull.class);
            disk.faults().heal();
            disk.append(0, "room");
            assertThat(disk.bucket().failure()).isNull();
            assertThat(disk.bucket().status().readOnly()).isNull();
        }
    }

    /** Creating a segment can fail, for example, when the process has too many open files. */
    @ParameterizedTest
    @EnumSource(names = {"CREATE", "OPEN", "CREATE_DIRECTORIES", "SYNC", "SYNC_DIRECTORY"})
    void failedSegmentCreation_reportsTheIoErrorAndIsRetried(Operation operation)
            throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.faults().failAt(operation, "segments/0000000001");
            requireAllocationFailed(disk, operation + " fails as told");
            int events = disk.payloads(0).size();
            disk.faults().heal();
            disk.append(0, "room");
            assertThat(disk.bucket().status().readOnly()).isNull();
            disk.restart();
            assertThat(disk.payloads(0)).hasSize(events + 1).endsWith("room");
        }
    }

    private static void requireAllocationFailed(TestStore disk, String reason) {
        Failure rejection = rejection(disk);
        while (rejection == null) {
            rejection = rejection(disk);
        }
        assertThat(rejection)
                .isInstanceOfSatisfying(
                        Failure.AllocationFailed.class,
                        failed -> assertThat(failed.reason()).contains(reason));
        assertThat(disk.bucket().status().readOnly()).contains(reason);
        assertThat(disk.bucket().failure()).isNull();
    }

    @Test
    void failedIndexWrites_areRetried() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.faults().failAt(Operation.CREATE, "idx");
            while (disk.bucket().status().segments() < 4) {
                disk.append(0, "x".repeat(50_000));
            }
            int events = disk.payloads(0).size();
            assertThat(disk.bucket().status().index().pendingSeals()).isEqualTo(3);
            disk.faults().heal();
            disk.awaitIndexes();
            assertThat(disk.payloads(0)).hasSize(events);
            disk.restart();
            assertThat(disk.payloads(0)).hasSize(events);
        }
    }

    @Test
    void failedIndexWrites_makeTheBucketReadOnlyUntilTheySucceed() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.faults().failAt(Operation.CREATE, "idx");
            Failure rejection = fillUntilIndexesAreMissed(disk);

            assertThat(rejection).isInstanceOf(Failure.IndexingFailed.class);
            assertThat(disk.bucket().status().readOnly()).contains("CREATE fails as told");
            assertThat(disk.bucket().failure()).isNull();
            disk.faults().setUsableBytes(LITTLE);
            assertThat(rejection(disk)).isInstanceOf(Failure.DiskFull.class);
            int events = disk.payloads(0).size();
            disk.faults().heal();
            disk.awaitIndexes();
            assertThat(disk.bucket().status().readOnly()).isNull();
            disk.append(0, "resumed");
            assertThat(disk.payloads(0)).hasSize(events + 1).endsWith("resumed");
        }
    }

    /** Appends until a rejection has a cause other than temporary index back-pressure. */
    private static Failure fillUntilIndexesAreMissed(TestStore disk) {
        Failure failure = null;
        while (failure == null || failure instanceof Failure.MailboxFull) {
            failure = rejection(disk);
        }
        return failure;
    }

    private static @Nullable Failure rejection(TestStore disk) {
        return disk.tryAppend(0, "x".repeat(50_000)) instanceof AppendResult.Refused(Failure why)
                ? why
                : null;
    }
}
