package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestStore.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventView;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.IndexCorrupter;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Kills the process or cuts the power at every I/O operation of each critical scenario. The store
 * must then open with all acknowledged events, and accept appends.
 */
@IntegrationTest
final class CrashPointsTest {
    private static final String LARGE = "x".repeat(20_000);
    private static final int FAN_OUT = 2;
    private static final int SETTLE_LIMIT = 500;
    private static final long NO_SPARE = Long.MAX_VALUE;
    private static final long SEAL_AT_CLOSE_BYTES = 50_000;

    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 1);

    private enum CrashKind {
        KILL,
        POWER_LOSS,
        POWER_LOSS_KEEPING_SOME;

        MemoryDevice of(MemoryDevice disk, int operations) {
            return switch (this) {
                case KILL -> disk;
                case POWER_LOSS -> disk.crashLosingAllUnsynced();
                case POWER_LOSS_KEEPING_SOME -> disk.crash(new Random(operations));
            };
        }
    }

    /** An open store, and the payloads that it has acknowledged. */
    private static final class RunningStore {
        final ManuallySteppedExecutors background = new ManuallySteppedExecutors(FAN_OUT);
        final EventStore store;
        final List<String> acked;

        RunningStore(Device device, long spareAfterBytes, List<String> acked) throws IOException {
            this.acked = acked;
            this.store =
                    TestStores.open(
                            device,
                            OPTIONS,
                            new SegmentSizeThresholds(
                                    spareAfterBytes,
                                    SEAL_AT_CLOSE_BYTES,
                                    Integer.MAX_VALUE,
                                    /* maxParts= */ 1),
                            background,
                            InstantSource.system(),
                            acked.size());
        }

        void append(String payload) {
            List<NewEvent> events =
                    List.of(event(0, payload), event(0, "second of " + acked.size()));
            if (store.append(key(0), events) instanceof AppendResult.Appended) {
                acked.add(StoredEvent.digest(TestEventFactory.utf8(payload)));
                acked.add("second of " + (acked.size() - 1));
            }
        }

        void settle() {
            background.settle(SETTLE_LIMIT);
        }

        List<String> payloads() throws IOException {
            List<String> payloads = new ArrayList<>();
            store.scanPartition(
                    0, 0, Long.MAX_VALUE, Long.MAX_VALUE, e -> payloads.add(payload(e)));
            return payloads;
        }

        private static String payload(EventView event) {
            return StoredEvent.of(event).payload();
        }
    }

    /** An operation that writes a tombstone. */
    private interface Deletion {
        void apply(DeletionFixture store) throws IOException;
    }

    private static final List<Deletion> DELETIONS =
            List.of(
                    store -> store.trim(DeletionFixture.TRIMMED, 9),
                    store -> store.trimAll(DeletionFixture.ENDED),
                    store -> store.expire("telemetry-"));

    /** The steps during which the store is crashed. */
    private interface Scenario {
        void play(RunningStore running) throws IOException;
    }

    /** True for a slow scenario, which uses the kinds of crash in turn. */
    private boolean usesOneKindPerPoint;

    @Test
    @SystemTest
    void crashDuringFirstStartup_isRecoverable() throws IOException {
        int points = atEveryOperation(new MemoryDevice(), NO_SPARE, List.of(), _ -> {});
        assertThat(points).isGreaterThan(15);
    }

    @Test
    @SystemTest
    void crashDuringSegmentRoll_losesNoEvents() throws IOException {
        atEveryOperation(0, NO_SPARE, CrashPointsTest::fillASegment);
    }

    @Test
    @SystemTest
    void crashDuringRollIntoASpareFile_losesNoEvents() throws IOException {
        atEveryOperation(
                0,
                10_000,
                running -> {
                    running.append("a little");
                    running.settle();
                    fillASegment(running);
                });
    }

    @Test
    @SystemTest
    void crashDuringIndexWriteAndMerge_losesNoEvents() throws IOException {
        usesOneKindPerPoint = !TestScale.isExhaustive();
        atEveryOperation(
                1,
                NO_SPARE,
                running -> {
                    fillASegment(running);
                    running.settle();
                });
    }

    @Test
    @SystemTest
    void crashDuringDurableEndMarkerAndClose_losesNoEvents() throws IOException {
        atEveryOperation(
                0,
                NO_SPARE,
                running -> {
                    running.append("a");
                    running.store.engine().bucket(0).writeDurableEndMarker();
                    running.append("b");
                    running.store.close();
                });
    }

    @Test
    @SystemTest
    void crashWhileSealingOnClose_losesNoEvents() throws IOException {
        atEveryOperation(
                0,
                NO_SPARE,
                running -> {
                    for (int i = 0; i < 3; i++) {
                        running.append(LARGE);
                    }
                    running.store.close();
                });
    }

    /** A SIGTERM during a batch closes the store after a write but before its sync. */
    @Test
    void crashWhileClosingMidBatch_losesNoEvents() throws IOException {
        atEveryOperation(
                0,
                NO_SPARE,
                running -> {
                    running.append("a");
                    running.store
                            .engine()
                            .bucket(0)
                            .stageAppend(key(0), List.of(event(0, "b")), BucketStore.ALONE_TERM, 0);
                    running.store.engine().bucket(0).write();
                    running.store.close();
                });
    }

    @Test
    @SystemTest
    void crashDuringRecovery_losesNoEvents() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        List<String> acked = new ArrayList<>();
        RunningStore running = new RunningStore(disk, NO_SPARE, acked);
        for (int i = 0; i < 3; i++) {
            fillASegment(running);
        }
        running.settle();
        long torn = new FrameScanner(disk).of(lastSegment(disk)).getLast().end();
        running.store
                .engine()
                .bucket(0)
                .stageAppend(key(0), List.of(event(0, "torn")), BucketStore.ALONE_TERM, 0);
        running.store
                .engine()
                .bucket(0)
                .stageAppend(key(1), List.of(event(1, "old")), BucketStore.ALONE_TERM, 0);
        running.store.engine().bucket(0).write();
        MemoryDevice killed = disk.copy();
        killed.flipBits(lastSegment(disk).dataFile(), torn + 20, 1);
        killed.delete("buckets/00000/segments/0000000002/stream.sidx");
        atEveryOperation(
                killed,
                NO_SPARE,
                acked,
                started -> {
                    started.append("next");
                    started.settle();
                });
    }

    /** Writes every kind of expiry tombstone, and compacts the segments. */
    @Test
    @SystemTest
    void crashDuringTrimAndCompaction_keepsAcknowledgedTombstones() throws IOException {
        MemoryDevice prepared = new MemoryDevice();
        try (DeletionFixture store = new DeletionFixture(prepared)) {
            store.fill(6);
        }
        List<DeletionFixture.State> states = new ArrayList<>();
        FaultyDevice whole = new FaultyDevice(prepared.copy());
        try (DeletionFixture store = new DeletionFixture(whole)) {
            states.add(store.state());
            for (Deletion deletion : DELETIONS) {
                deletion.apply(store);
                states.add(store.state());
            }
            store.compactAll();
        }
        assertThat(states).doesNotHaveDuplicates();
        int[] points = whole.faults().crashPoints();
        assertThat(points).hasSizeGreaterThan(30);
        int ends = 0;

        // Samples the crash points, as each takes three startups and a compaction.
        int stride = Math.ceilDiv(points.length, TestScale.sampled(12, 40));
        for (int i = 0; i < points.length; i += stride) {
            int operations = points[i];
            CrashKind end = CrashKind.values()[ends++ % CrashKind.values().length];
            MemoryDevice disk = prepared.copy();
            int given = expireUntilCrash(disk, operations);
            // The tombstone that was in flight may or may not have been stored.
            checkAfterExpiry(
                    end.of(disk, operations),
                    states.subList(given, Math.min(given + 2, states.size())),
                    "after %d operations, %s".formatted(operations, end));
        }
    }

    /** Returns the number of tombstones that were acknowledged before the crash. */
    private static int expireUntilCrash(MemoryDevice disk, int operations) {
        FaultyDevice device = new FaultyDevice(disk);
        device.faults().crashAfter(operations);
        int given = 0;
        try (DeletionFixture store = new DeletionFixture(device)) {
            for (; given < DELETIONS.size(); given++) {
                DELETIONS.get(given).apply(store);
            }
            store.runDueCompaction();
        } catch (IOException _) {
            // the injected crash
        }
        return given;
    }

    private static void checkAfterExpiry(
            MemoryDevice disk, List<DeletionFixture.State> possible, String when)
            throws IOException {
        DeletionFixture.State state;
        try (DeletionFixture next = new DeletionFixture(disk)) {
            state = next.state();
            assertThat(state).as(when).isIn(possible);
            next.compactAll();
            assertThat(next.state()).as(when).isEqualTo(state);
        }
        IndexCorrupter.deleteAll(disk);
        try (DeletionFixture again = new DeletionFixture(disk)) {
            assertThat(again.state()).as("%s, with new indexes", when).isEqualTo(state);
            again.append(DeletionFixture.RULED);
            assertThat(again.versions(DeletionFixture.RULED)).as(when).endsWith(6L);
        }
    }

    private static SegmentId lastSegment(MemoryDevice disk) throws IOException {
        return new FrameScanner(disk).segments(0).getLast();
    }

    private static void fillASegment(RunningStore running) {
        for (int i = 0; i < 7; i++) {
            running.append(LARGE);
        }
    }

    private int atEveryOperation(int segments, long spareAfterBytes, Scenario scenario)
            throws IOException {
        MemoryDevice prepared = new MemoryDevice();
        List<String> acked = new ArrayList<>();
        RunningStore running = new RunningStore(prepared, spareAfterBytes, acked);
        running.append("first");
        for (int i = 0; i < segments; i++) {
            fillASegment(running);
        }
        running.settle();
        running.store.close();
        int points = atEveryOperation(prepared, spareAfterBytes, acked, scenario);
        assertThat(points).as("operations").isGreaterThan(5);
        return points;
    }

    /** Runs the scenario with a crash before each disk write in turn. Returns the crash count. */
    private int atEveryOperation(
            MemoryDevice prepared,
            long spareAfterBytes,
            List<String> ackedBefore,
            Scenario scenario)
            throws IOException {
        FaultyDevice whole = new FaultyDevice(prepared.copy());
        play(scenario, whole, spareAfterBytes, new ArrayList<>(ackedBefore));
        int[] points = whole.faults().crashPoints();
        for (int i = 0; i < points.length; i++) {
            int operations = points[i];
            for (CrashKind end : crashKindsAt(i)) {
                MemoryDevice disk = prepared.copy();
                FaultyDevice device = new FaultyDevice(disk);
                device.faults().crashAfter(operations);
                List<String> acked = new ArrayList<>(ackedBefore);
                play(scenario, device, spareAfterBytes, acked);
                checkAfter(end.of(disk, operations), spareAfterBytes, acked, operations, end);
            }
        }
        return points.length;
    }

    private List<CrashKind> crashKindsAt(int point) {
        List<CrashKind> all = List.of(CrashKind.values());
        return usesOneKindPerPoint ? List.of(all.get(point % all.size())) : all;
    }

    private static void play(
            Scenario scenario, FaultyDevice device, long spareAfterBytes, List<String> acked) {
        RunningStore running = null;
        try {
            running = new RunningStore(device, spareAfterBytes, acked);
            scenario.play(running);
        } catch (IOException _) {
            // the injected crash
        }
        try {
            device.faults().crashAfter(0);
            if (running != null) {
                running.store.close();
            }
        } catch (IOException _) {
            // expected after the crash
        }
    }

    private static void checkAfter(
            MemoryDevice disk,
            long spareAfterBytes,
            List<String> acked,
            int operations,
            CrashKind end)
            throws IOException {
        RunningStore next = new RunningStore(disk, spareAfterBytes, new ArrayList<>(acked));
        List<String> payloads = next.payloads();
        assertThat(payloads)
                .as("after %d operations, %s", operations, end)
                .startsWith(acked.toArray(String[]::new));
        next.settle();
        next.append("next");
        assertThat(next.payloads()).contains("next").hasSize(payloads.size() + 2);
        assertThat(next.store.engine().bucket(0).status().index().pendingSeals()).isZero();
        next.store.close();

        RunningStore again = new RunningStore(disk, spareAfterBytes, acked);
        assertThat(again.payloads()).hasSize(payloads.size() + 2);
        StreamId stream = StreamId.of("stream-0");
        assertThat(again.store.engine().reader().streamVersion(stream, key(0), Long.MAX_VALUE))
                .isEqualTo(payloads.size() + 1);
        assertThat(again.store.engine().bucket(0).status().index().rebuilds()).isZero();
        again.store.close();
    }
}
