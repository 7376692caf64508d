package io.sierra.storage.write;

import static io.sierra.storage.testing.TestStore.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.DiskOperationPause;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests writes and syncs that fail, either once or permanently. */
final class WriteFaultsTest {
    /** Three payloads of this size fit in a segment. */
    private static final String LARGE = "x".repeat(40_000);

    private static void assertWriteFailed(AppendResult result) {
        assertThat(result)
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.WriteFailed.class));
    }

    @ParameterizedTest
    @EnumSource(
            value = Operation.class,
            names = {"WRITE", "SYNC"})
    void singleIoFailure_stopsWritesUntilRestart(Operation operation) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            disk.append(0, "told");
            disk.faults().failOnce(operation, 1);
            assertWriteFailed(disk.tryAppend(0, "failed"));
            for (int i = 0; i < 3; i++) {
                assertWriteFailed(disk.tryAppend(i % 2, "refused"));
                assertThat(disk.payloads(0)).containsExactly("told");
                assertThat(disk.payloads(1)).isEmpty();
            }
            assertThat(disk.bucket().status().failure()).isNotNull();
            disk.losePower();
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("told");
            assertThat(disk.append(0, "again").firstPartitionSequence()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Operation.class,
            names = {"WRITE", "SYNC"})
    void failedBatch_acknowledgesNoneOfItsAppends(Operation operation) throws IOException {
        try (TestStore disk = new TestStore(2)) {
            BucketStore bucket = disk.bucket();
            disk.faults().failOnce(operation, 1);
            for (int i = 0; i < 5; i++) {
                NewEvent event = event(i % 2, "batch" + i);
                assertThat(bucket.stageAppend(key(i % 2), List.of(event), 1, 0))
                        .isInstanceOf(AppendResult.Appended.class);
            }
            assertThatThrownBy(
                            () -> {
                                bucket.write();
                                bucket.sync();
                            })
                    .isInstanceOf(IOException.class);
            assertThatThrownBy(bucket::write).isInstanceOf(IOException.class);
            assertThatThrownBy(bucket::sync).isInstanceOf(IOException.class);
            bucket.drainStagedLogEnds(bucket::commit);
            bucket.endBatch();
            bucket.writeDurableEndMarker();
            assertThat(disk.payloads(0)).isEmpty();
            assertThat(disk.payloads(1)).isEmpty();
            assertWriteFailed(bucket.stageAppend(key(0), List.of(event(0, "x")), 1, 0));
        }
    }

    /** After a roll, the next startup would find the new segment but not its predecessor. */
    @Test
    void deletedOpenSegment_stopsWritesAndIsNotRolled() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            for (int i = 0; i < 3; i++) {
                disk.append(0, LARGE);
            }
            disk.disk().delete(TestStore.dataFile(0));
            assertWriteFailed(disk.tryAppend(0, LARGE));
            assertThat(disk.disk().exists(TestStore.dataFile(1))).isFalse();
            assertWriteFailed(disk.tryAppend(0, "small"));
        }
    }

    @Test
    void shortWrite_leavesATornTail() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "told");
            disk.faults().shortenWrite(1, 70);
            assertWriteFailed(disk.tryAppend(0, "failed"));
            disk.restart();
            assertThat(disk.findings()).hasSize(1);
            assertThat(disk.payloads(0)).containsExactly("told");
            assertThat(disk.append(0, "again").firstPartitionSequence()).isEqualTo(1);
        }
    }

    @Test
    void failedSync_doesNotAffectOtherBuckets() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        FaultyDevice device = new FaultyDevice(disk);
        StoreOptions options = TestOptions.smallSegments(2, 2);
        try (EventStore store = EventStore.open(device, options)) {
            device.faults().failOnce(Operation.SYNC, 1);
            assertWriteFailed(store.append(key(0), List.of(event(0, "a"))));
            assertThat(store.append(key(1), List.of(event(1, "b"))))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(store.engine().reader().watermark(1)).isEqualTo(1);
            assertWriteFailed(store.append(key(0), List.of(event(0, "a"))));
        }
    }

    /** The kernel marks a page as clean after a failed write, so the page must be rewritten. */
    @Test
    void restartAfterAFailedSync_rewritesUnsyncedData() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.append(0, "told");
            long end = disk.frames(0).getLast().end();
            disk.faults().failOnce(Operation.SYNC, 1);
            assertWriteFailed(disk.tryAppend(0, "unknown"));
            disk.kill();
            long writes = disk.faults().count(Operation.WRITE);
            disk.start();
            assertThat(disk.payloads(0)).containsExactly("told", "unknown");
            assertThat(disk.faults().count(Operation.WRITE)).isPositive().isLessThan(writes + 3);
            assertThat(disk.frames(0).getLast().start()).isEqualTo(end);
        }
    }

    /** Leaves a durable-end marker only in the page cache, in a page that no later frame shares. */
    private static void killAfterFailedSyncOfMarker(TestStore disk) throws IOException {
        disk.append(0, "a");
        Frame first = disk.entry(0, 0);
        long overhead = first.end() - first.start() - 8;
        disk.append(
                0,
                "x"
                        .repeat(
                                (int)
                                        (4_096
                                                - FrameEncoder.lengthOfEmptyFrame()
                                                - first.end()
                                                - overhead)));
        disk.faults().failOnce(Operation.SYNC, 1);
        assertThatThrownBy(disk.bucket()::writeDurableEndMarker).isInstanceOf(IOException.class);
        assertThat(disk.frames(0).getLast().end()).isEqualTo(4_096);
        disk.kill();
    }

    private static void assertAppendSurvivesPowerLoss(TestStore disk, String payload)
            throws IOException {
        disk.append(0, payload);
        disk.losePower();
        disk.start();
        assertThat(disk.findings()).isEmpty();
        assertThat(disk.payloads(0)).hasSize(3);
        disk.shutDown();
        assertThat(CheckFindingRecorder.ofVerify(disk.disk()).findings).isEmpty();
    }

    @Test
    void restartAfterAFailedSyncOfTheMarker_leavesNoHoleBeforeLaterEvents() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            killAfterFailedSyncOfMarker(disk);
            disk.start();

            assertAppendSurvivesPowerLoss(disk, "told");
        }
    }

    /** The longer payload does not fit in the segment, so that nothing more is appended to it. */
    @ParameterizedTest
    @ValueSource(ints = {4, 128_000})
    void restartOnAFullDiskAfterAFailedSyncOfTheMarker_leavesNoHoleOnceSpaceIsFreed(
            int payloadBytes) throws IOException {
        try (TestStore disk =
                new TestStore(TestOptions.smallSegments(1, 1), MemoryDevice.copyingOnWrite())) {
            killAfterFailedSyncOfMarker(disk);
            try (DeviceFile file = disk.disk().open(TestStore.dataFile(0))) {
                file.sync(); // from now on, overwriting the marker needs space
            }
            disk.disk().setUsableBytes(0);
            disk.start();
            assertThat(disk.payloads(0)).hasSize(2);
            assertThat(disk.tryAppend(0, "refused")).isInstanceOf(AppendResult.Refused.class);
            disk.disk().setUsableBytes(1L << 30);

            assertAppendSurvivesPowerLoss(disk, "x".repeat(payloadBytes));
        }
    }

    @Test
    void event_isInvisibleUntilItsSyncCompletes() throws Exception {
        try (TestStore disk = new TestStore(1);
                ExecutorService writer = Executors.newSingleThreadExecutor()) {
            disk.append(0, "first");
            Future<AppendResult> result;
            try (DiskOperationPause pause = disk.faults().pauseNext(Operation.SYNC)) {
                result = writer.submit(() -> disk.tryAppend(0, "second"));
                pause.awaitReached();
                assertThat(disk.payloads(0)).containsExactly("first");
                assertThat(result.isDone()).isFalse();
            }
            assertThat(result.get()).isInstanceOf(AppendResult.Appended.class);
            assertThat(disk.payloads(0)).containsExactly("first", "second");
        }
    }

    /** The new segment may already be on disk, and recovery would start at its checkpoint. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @SystemTest
    void segmentRollFailingAtAnyStep_losesNoLaterAcknowledgedEvent(boolean powerIsLost)
            throws IOException {
        int failed = 0;
        for (Operation operation : Operation.values()) {
            for (int nth = 1; nth <= 4; nth++) {
                for (List<String> payloads :
                        List.of(List.of(LARGE, "a", "b"), List.of(LARGE, "a", LARGE, "b"))) {
                    failed += rollOverWith(operation, nth, payloads, powerIsLost);
                }
            }
        }
        assertThat(failed).as("roll-overs that were hit").isGreaterThan(10);
    }

    /** Appends across a segment roll with one failing operation. Returns 1 if an append fails. */
    private static int rollOverWith(
            Operation operation, int nth, List<String> payloads, boolean powerIsLost)
            throws IOException {
        try (TestStore disk = new TestStore(2)) {
            List<String> told = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                disk.append(0, LARGE);
                told.add(StoredEvent.digest(TestEventFactory.utf8(LARGE)));
            }
            disk.faults().failOnce(operation, nth);
            boolean failed = false;
            for (String payload : payloads) {
                if (disk.tryAppend(0, payload) instanceof AppendResult.Appended) {
                    told.add(StoredEvent.digest(TestEventFactory.utf8(payload)));
                } else {
                    failed = true;
                }
            }
            if (powerIsLost) {
                disk.losePower();
            } else {
                disk.kill();
            }
            disk.start();
            assertThat(disk.payloads(0))
                    .as("%s %d", operation, nth)
                    .startsWith(told.toArray(new String[0]));
            disk.append(0, "after");
            return failed ? 1 : 0;
        }
    }
}
