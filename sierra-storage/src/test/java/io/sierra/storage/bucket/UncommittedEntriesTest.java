package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a replicated store whose entries are waiting for a quorum, or never get one. */
final class UncommittedEntriesTest {
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 1);

    /** The partition whose other replicas do not respond. */
    private static final int CUT_OFF = 0;

    private static final int HEALTHY = 1;

    private final Map<Integer, Long> confirmed = new HashMap<>();
    private long seed;
    private MemoryDevice disk = new MemoryDevice();
    private FaultyDevice device = new FaultyDevice(disk);
    private EventStore store = open();

    private EventStore open() {
        try {
            return TestStores.open(
                    device,
                    OPTIONS,
                    SegmentSizeThresholds.DEFAULT,
                    BackgroundExecutors.withDedicatedThreads(),
                    InstantSource.system(),
                    seed++,
                    (id, durable) -> id == CUT_OFF ? confirmed.getOrDefault(id, 0L) : durable);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void restart() {
        device.faults().crashAfter(0);
        closeQuietly();
        device = new FaultyDevice(disk);
        store = open();
    }

    private void losePower() {
        MemoryDevice killed = disk;
        disk = killed.crashLosingAllUnsynced();
        closeQuietly();
        device = new FaultyDevice(disk);
        store = open();
    }

    private void closeQuietly() {
        try {
            store.close();
        } catch (IOException _) {
            return; // expected after the crash
        }
    }

    private BucketStore bucket() {
        return store.engine().bucket(0);
    }

    /** Appends one batch. Entries that have a quorum become visible. */
    private AppendResult append(int partitionId, String payload) throws IOException {
        AppendResult result =
                bucket().stageAppend(
                                TestStore.key(partitionId),
                                List.of(TestStore.event(partitionId, payload)),
                                BucketStore.ALONE_TERM,
                                0);
        bucket().write();
        bucket().sync();
        bucket().drainStagedLogEnds((id, index) -> {
            if (id != CUT_OFF) {
                bucket().commit(id, index);
            }
        });
        bucket().endBatch();
        return result;
    }

    private void appendUntilSegments(int count) throws IOException {
        String payload = "x".repeat(4_000);
        while (bucket().status().segments() < count) {
            AppendResult result = append(HEALTHY, payload);
            if (result instanceof AppendResult.Refused(Failure failure)) {
                assertThat(failure).isInstanceOf(Failure.MailboxFull.class); // index back-pressure
                PollingSupport.pause();
            }
        }
    }

    private List<String> payloads(int partitionId) throws IOException {
        return TestStore.payloads(store, partitionId);
    }

    private List<StoreCheckFinding> findings() throws IOException {
        return List.copyOf(CheckFindingRecorder.ofVerify(disk).findings);
    }

    @Test
    void restart_keepsUncommittedEntriesInvisibleUntilTheyCommit() throws IOException {
        append(CUT_OFF, "first");
        append(CUT_OFF, "second");
        restart();
        assertThat(payloads(CUT_OFF)).isEmpty();
        bucket().commit(CUT_OFF, 2);
        assertThat(payloads(CUT_OFF)).containsExactly("first", "second");
    }

    @Test
    void restart_commitsEntriesThatALaterFrameProvesCommitted() throws IOException {
        append(CUT_OFF, "first");
        append(CUT_OFF, "second");
        bucket().commit(CUT_OFF, 1);
        append(CUT_OFF, "third");
        restart();
        assertThat(payloads(CUT_OFF)).containsExactly("first");
        bucket().commit(CUT_OFF, 3);
        assertThat(payloads(CUT_OFF)).containsExactly("first", "second", "third");
    }

    @Test
    void segmentRoll_copiesUncommittedEntriesWithoutBlockingIndexes() throws IOException {
        append(CUT_OFF, "first");
        append(CUT_OFF, "second");
        appendUntilSegments(8);
        awaitIndexes();
        assertThat(payloads(CUT_OFF)).isEmpty();
        assertThat(findings()).isEmpty();

        losePower();
        assertThat(store.engine().recoveryFindings(0)).isEmpty();
        bucket().commit(CUT_OFF, 2);
        assertThat(payloads(CUT_OFF)).containsExactly("first", "second");
        appendUntilSegments(9);
        awaitIndexes();
        assertThat(findings()).isEmpty();
        assertThat(payloads(CUT_OFF)).containsExactly("first", "second");
    }

    private void awaitIndexes() {
        while (bucket().status().index().pendingSeals() > 0) {
            PollingSupport.pause();
        }
    }

    @Test
    void rebuiltIndex_omitsEntriesCarriedOverToTheNextSegment() throws IOException {
        append(CUT_OFF, "first");
        appendUntilSegments(3);
        awaitIndexes();
        int healthy = payloads(HEALTHY).size();
        store.close();
        IndexCorrupter.deleteAll(disk);
        device = new FaultyDevice(disk);
        store = open();
        assertThat(store.engine().failureOf(CUT_OFF)).isNull();
        assertThat(payloads(HEALTHY)).hasSize(healthy);
        bucket().commit(CUT_OFF, 1);
        assertThat(payloads(CUT_OFF)).containsExactly("first");
        assertThat(findings()).isEmpty();
    }

    /** Cuts the power after each I/O operation of a segment roll in turn. */
    @Test
    @SystemTest
    void powerLossDuringSegmentRoll_losesNoUncommittedEntry() throws IOException {
        append(CUT_OFF, "first");
        append(CUT_OFF, "second");
        appendUntilSegments(2);
        String payload = "x".repeat(4_000);
        for (int i = 0; i < 30; i++) {
            append(HEALTHY, payload);
        }
        awaitIndexes();
        store.close();
        MemoryDevice before = disk;
        boolean ended = false;
        for (int operations = 0; !ended; operations++) {
            disk = before.copy();
            device = new FaultyDevice(disk);
            store = open();
            device.faults().crashAfter(operations);
            ended = rollsOver(payload);
            losePower();
            assertThat(store.engine().failureOf(CUT_OFF))
                    .as("after %d operations", operations)
                    .isNull();
            bucket().commit(CUT_OFF, 2);
            assertThat(payloads(CUT_OFF))
                    .as("after %d operations", operations)
                    .containsExactly("first", "second");
            store.close();
        }
        assertThat(findings()).isEmpty();
    }

    private boolean rollsOver(String payload) {
        int segments = bucket().status().segments();
        try {
            while (device.faults().isRunning() && bucket().status().segments() == segments) {
                append(HEALTHY, payload);
            }
            return device.faults().isRunning();
        } catch (IOException _) {
            return false;
        }
    }

    /** A leader has restored an entry with a lower term on this follower's disk. */
    @Test
    void laterFrameWithALowerTerm_replacesTheEarlierEntry() throws IOException {
        append(HEALTHY, "one");
        device.faults().crashAfter(0);
        closeQuietly();
        int chain = putEntry(1, 1, 0, 0, "one"); // in the partition without a quorum
        putEntry(2, 5, 1, chain, "wrong");
        putEntry(3, 5, 2, 0, "wrong too");
        int right = putEntry(2, 4, 1, chain, "right");
        putEntry(3, 7, 2, right, "last");
        assertThat(findings()).isEmpty();

        confirmed.put(CUT_OFF, 3L);
        device = new FaultyDevice(disk);
        store = open();
        assertThat(store.engine().failureOf(CUT_OFF)).isNull();
        assertThat(payloads(CUT_OFF)).containsExactly("one", "right", "last");
        appendUntilSegments(3);
        awaitIndexes();
        assertThat(findings()).isEmpty();
        store.close();
        IndexCorrupter.deleteAll(disk);
        device = new FaultyDevice(disk);
        store = open();
        assertThat(payloads(CUT_OFF)).containsExactly("one", "right", "last");
    }

    /** Digest of the last written frame, for the next frame's chain. */
    private int lastDigest;

    /** Appends a frame to the closed store's log, and returns its digest. */
    private int putEntry(long index, long term, long sequence, int chain, String payload)
            throws IOException {
        FrameScanner frames = new FrameScanner(disk);
        SegmentId segment = frames.segments(0).getLast();
        long[] end = {0};
        frames.visit(segment, (FrameReader frame) -> end[0] = frame.nextFileOffset());
        ByteBuffer buffer = ByteBuffer.allocate(4_096).order(ByteOrder.LITTLE_ENDIAN);
        lastDigest =
                new FrameEncoder()
                        .encodeEvents(
                                buffer,
                                new FrameStamp(segment, end[0], end[0], /* watermark= */ 0),
                                new LogEntry(
                                        FrameKind.EVENTS,
                                        CUT_OFF,
                                        1,
                                        index,
                                        term,
                                        sequence,
                                        chain == 0 ? index == 1 ? 0 : lastDigest : chain,
                                        1,
                                        2,
                                        TestStore.key(CUT_OFF),
                                        /* salt= */ 0),
                                List.of(TestStore.event(CUT_OFF, payload)),
                                new EventId[] {new EventId(index * 100 + term, 77)},
                                new long[] {sequence},
                                new long[] {0});
        try (DeviceFile file = disk.open(segment.dataFile())) {
            file.write(buffer.clear(), end[0]);
            file.sync();
        }
        return lastDigest;
    }
}
