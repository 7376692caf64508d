package io.sierra.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.backup.Backup;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.Restore;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.RepairPlan;
import io.sierra.storage.repair.RepairPlanner;
import io.sierra.storage.repair.RepairRun;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentId;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that erased contents are hidden immediately, and removed from the files later. */
@IntegrationTest
final class EventErasureTest {
    private static final StreamId PERSON = StreamId.of("person-größe-客户");
    private static final StreamId OTHER = StreamId.of("order-1");
    private static final String SECRET = "secret of a person ";
    private static final String MORE = "y".repeat(3_000);
    private static final long HOUR = 3_600_000;
    private static final int SETTLE_LIMIT = 500;

    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(HOUR);

    private final MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private long nowMillis = 1_700_000_000_000L;

    private EventStore open(Device device) throws IOException {
        background = new ManuallySteppedExecutors(2);
        return EventStore.open(
                device,
                OPTIONS,
                new SegmentLengths(Long.MAX_VALUE, Long.MAX_VALUE, /* maxEvents= */ 20),
                background,
                (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                /* seed= */ 1);
    }

    private static NewEvent event(StreamId streamId, String payload, EventId id) {
        return new NewEvent(
                streamId,
                TestEventFactory.utf8("Named"),
                id,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                TestEventFactory.utf8(payload),
                TestEventFactory.utf8("by " + payload));
    }

    private static EventId id(int number) {
        return new EventId(0x0190_0000_0000_7000L, Long.MIN_VALUE | number);
    }

    private void append(EventStore store, int from, int to) {
        for (int i = from; i < to; i++) {
            background.settle(SETTLE_LIMIT);
            assertThat(store.append(event(PERSON, SECRET + i, id(i))))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(store.append(event(OTHER, "kept " + i + MORE, id(1_000 + i))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static List<StoredEvent> read(EventStore store, StreamId streamId) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        store.scanStream(
                streamId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> events.add(StoredEvent.of(event)));
        return events;
    }

    private void compactAll(EventStore store) throws IOException {
        runDueCompaction(store);
        assertThat(store.bucket(0).eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
    }

    /** Advances the clock past the erase delay, and runs the background work. */
    private void runDueCompaction(EventStore store) throws IOException {
        for (int i = 0; i < 5; i++) {
            nowMillis += HOUR;
            store.bucket(0).runMaintenance();
            assertThat(background.settle(SETTLE_LIMIT)).isTrue();
        }
    }

    private static void assertVerifies(Device device) throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        try (StoreFiles files = StoreFiles.open(device)) {
            new StoreCheck(files, recorder).verify(1);
        }
        assertThat(recorder.findings).isEmpty();
    }

    @Test
    void erase_hidesContentsImmediatelyAndKeepsPositions() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 5);
            List<StoredEvent> before = read(store, PERSON);
            List<StoredEvent> others = read(store, OTHER);

            assertThat(store.erase(PERSON, 1, 3)).isEqualTo(3);

            List<StoredEvent> after = read(store, PERSON);
            assertThat(after).hasSize(5);
            assertThat(after.get(0)).isEqualTo(before.get(0));
            assertThat(after.get(4)).isEqualTo(before.get(4));
            for (int i = 1; i < 4; i++) {
                assertThat(after.get(i).withoutContent()).isEqualTo(before.get(i).withoutContent());
                assertThat(after.get(i).name()).isEqualTo("$erased");
                assertThat(after.get(i).payload()).isEmpty();
                assertThat(after.get(i).metadata()).isEmpty();
            }
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(store.append(event(PERSON, "next", id(77))))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(store.streamVersion(PERSON)).isEqualTo(5);
        }
        try (EventStore store = open(disk)) {
            assertThat(read(store, PERSON)).filteredOn(e -> e.name().equals("$erased")).hasSize(3);
        }
    }

    @Test
    void erase_ofAnEmptyRange_writesNoTombstone() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 2);
            assertThat(store.erase(StreamId.of("nobody"), 0, Long.MAX_VALUE)).isZero();
            assertThat(store.erase(PERSON, 2, Long.MAX_VALUE)).isZero();
            assertThat(store.erase(PERSON, 1, 0)).isZero();
            assertThat(store.features()).doesNotContain(Features.ERASURES);
        }
    }

    @Test
    void retryOfAnErasedEvent_returnsTheOriginalResult() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 2);
            AppendResult first = store.append(event(PERSON, SECRET, id(50)));
            store.erase(PERSON, 0, Long.MAX_VALUE);
            assertThat(store.append(event(PERSON, SECRET, id(50)))).isEqualTo(first);
            compactAll(store);
            assertThat(store.append(event(PERSON, SECRET, id(50)))).isEqualTo(first);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
    }

    @Test
    void compaction_removesErasedBytesFromAllSegmentsAfterTheDelay() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 100);
            background.settle(SETTLE_LIMIT);
            List<StoredEvent> others = read(store, OTHER);
            assertThat(store.erase(PERSON, 0, Long.MAX_VALUE)).isEqualTo(100);
            append(store, 100, 101); // not erased
            background.settle(SETTLE_LIMIT);
            store.bucket(0).runMaintenance();
            background.settle(SETTLE_LIMIT);
            assertThat(DiskContentSearcher.in(disk, SECRET + 7)).isNotEmpty();

            compactAll(store);

            assertThat(DiskContentSearcher.in(disk, SECRET))
                    .hasSize(1)
                    .allMatch(file -> DiskContentSearcher.count(disk, file, SECRET) == 2);
            assertThat(read(store, OTHER).subList(0, 100)).isEqualTo(others);
            assertThat(read(store, PERSON))
                    .hasSize(101)
                    .filteredOn(e -> e.name().equals("$erased"))
                    .hasSize(100);
        }
        assertVerifies(disk);
        try (EventStore store = open(disk)) {
            assertThat(store.recoveryFindings(0)).isEmpty();
            assertThat(read(store, PERSON)).hasSize(101);
            assertThat(store.bucket(0).eraseStatus(null).waiting()).isZero();
        }
    }

    @Test
    void compaction_freesTheDiskSpaceOfErasedEvents() throws IOException {
        int payloadBytes = 3_000;
        String long1 = "x".repeat(payloadBytes);
        try (EventStore store = open(disk)) {
            append(store, 0, 1);
            for (int i = 1; i < 12; i++) {
                store.append(event(PERSON, long1 + i, id(i)));
                store.append(event(OTHER, "kept " + i, id(1_000 + i)));
            }
            append(store, 12, 30);
            List<StoredEvent> others = read(store, OTHER);
            String file = new SegmentId(0, 0, 0).dataFile();
            long before = sizeOf(file);

            store.erase(PERSON, 1, 11);
            compactAll(store);

            assertThat(before - sizeOf(file)).isGreaterThan(9L * payloadBytes);
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON)).hasSize(30);

            store.erase(PERSON, 0, 0); // compacts an already packed file
            compactAll(store);
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON).getFirst().name()).isEqualTo("$erased");
        }
        assertVerifies(disk);
        try (EventStore store = open(disk)) {
            assertThat(store.recoveryFindings(0)).isEmpty();
            assertThat(read(store, PERSON)).hasSize(30);
        }
    }

    /** Returns the file's size on disk. */
    private long sizeOf(String path) throws IOException {
        try (DeviceFile file = disk.open(path)) {
            return file.size();
        }
    }

    @Test
    @SystemTest
    void crashAtAnyOperation_losesNoEventsAndCompletesTheErasure() throws IOException {
        List<StoredEvent> others;
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            others = read(store, OTHER);
            background.settle(SETTLE_LIMIT);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations += TestScale.sampled(11, 1)) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            device.faults().crashAfter(operations);
            try (EventStore store = open(device)) {
                for (int i = 0; i < 3; i++) {
                    nowMillis += HOUR;
                    store.bucket(0).runMaintenance();
                    background.settle(SETTLE_LIMIT);
                }
            } catch (IOException _) {
                // the injected crash
            }
            isFinished = device.faults().count() < operations;
            MemoryDevice left = operations % 2 == 0 ? copy : copy.crash(new Random(operations));
            try (EventStore store = open(left)) {
                assertThat(read(store, OTHER)).as("after %d", operations).isEqualTo(others);
                assertThat(read(store, PERSON))
                        .hasSize(30)
                        .allMatch(e -> e.name().equals("$erased") && e.payload().isEmpty());
                compactAll(store);
                assertThat(DiskContentSearcher.in(left, SECRET))
                        .as("after %d", operations)
                        .isEmpty();
                assertThat(read(store, OTHER)).isEqualTo(others);
            }
        }
    }

    @Test
    void failedDirectorySync_doesNotRestoreErasedContents() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            background.settle(SETTLE_LIMIT);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        for (int nth = 1; nth <= 8; nth++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            EventStore store = open(device);
            read(store, PERSON); // maps the files
            device.faults().failOnce(Operation.SYNC_DIRECTORY, nth);
            compactAll(store);
            assertThat(read(store, PERSON))
                    .as("after failure %d", nth)
                    .allMatch(e -> e.name().equals("$erased"));
            MemoryDevice left = copy.crashLosingAllUnsynced();
            assertThat(DiskContentSearcher.in(left, SECRET)).as("after failure %d", nth).isEmpty();
        }
    }

    @Test
    void scanStartedBeforeCompaction_returnsNoErasedContents() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 5);
            List<StoredEvent> seen = new ArrayList<>();
            store.scanStream(
                    PERSON,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> {
                        seen.add(StoredEvent.of(event));
                        if (seen.size() == 1) {
                            eraseAll(store);
                        }
                        return true;
                    });
            assertThat(seen).hasSize(5);
            assertThat(seen.subList(1, 5)).allMatch(e -> e.name().equals("$erased"));
        }
    }

    private void eraseAll(EventStore store) {
        try {
            store.erase(PERSON, 0, Long.MAX_VALUE);
            compactAll(store);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void fullDisk_delaysCompactionWithoutBlockingAppends() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            store.erase(PERSON, 0, 1);
            disk.setUsableBytes(0);
            append(store, 3, 4);
            for (int i = 0; i < 3; i++) {
                nowMillis += HOUR;
                store.bucket(0).runMaintenance();
                background.settle(SETTLE_LIMIT);
            }
            append(store, 4, 5);
            assertThat(store.bucket(0).eraseStatus(null).waiting()).isEqualTo(1);

            disk.setUsableBytes(Long.MAX_VALUE);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET + 1)).isEmpty();
        }
    }

    /** A replica rolls its open segment for each compaction, even if nothing in it is erased. */
    @Test
    void segmentRolledForCompaction_releasesItsUnusedSpace() throws IOException {
        try (EventStore store =
                openReplica(
                        OPTIONS.withSegmentSizeBytes(4 << 20), /* spareAfterBytes= */ 100_000)) {
            stage(store, OTHER.defaultPartitionKey(), event(OTHER, "kept", id(1)));
            stage(store, Erasure.keyOf(0), tombstone());
            store.bucket(0).confirm(0, 2);

            compactAll(store);

            assertThat(sizeOf(new SegmentId(0, 0, 0).dataFile())).isLessThan(2_000);
            assertThat(read(store, OTHER)).hasSize(1);
        }
        assertVerifies(disk);
    }

    /** Opens a replicated store, in which only {@link BucketStore#confirm} commits entries. */
    private EventStore openReplica(StoreOptions options) throws IOException {
        return openReplica(options, /* spareAfterBytes= */ Long.MAX_VALUE);
    }

    private EventStore openReplica(StoreOptions options, long spareAfterBytes) throws IOException {
        background = new ManuallySteppedExecutors(2);
        EventStore store =
                EventStore.open(
                        disk,
                        options,
                        new SegmentLengths(spareAfterBytes, Long.MAX_VALUE, /* maxEvents= */ 20),
                        background,
                        (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                        /* seed= */ 1,
                        (_, _) -> 0);
        store.addFeature(Features.REPLICAS);
        store.addFeature(Features.ERASURES);
        return store;
    }

    private void stage(EventStore store, PartitionKey key, NewEvent event) throws IOException {
        BucketStore bucket = store.bucket(0);
        assertThat(bucket.stage(key, List.of(event), /* term= */ 1, nowMillis))
                .isInstanceOf(AppendResult.Appended.class);
        bucket.write();
        bucket.sync();
        bucket.drainStaged((_, _) -> {});
        bucket.endBatch();
    }

    private static byte[] firstEventErasure() {
        return Erasure.payload(PERSON, PERSON.defaultPartitionKey(), 0, 0, 0, 0, /* user= */ null);
    }

    @Test
    void erasure_alsoErasesUncommittedEntriesOnARemovedReplica() throws IOException {
        try (EventStore store = openReplica(OPTIONS)) {
            stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
            store.bucket(0)
                    .follow(0, 0, nowMillis * 1_000_000, firstEventErasure(), Long.MAX_VALUE);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
            store.bucket(0).confirm(0, 1);
            assertThat(read(store, PERSON)).hasSize(1).allMatch(e -> e.name().equals("$erased"));
        }
        assertVerifies(disk);
    }

    /** The partition had left this node, which applied the other replicas' tombstones meanwhile. */
    @Test
    void partitionThatReturnsToTheNode_appliesItsTombstonesAgain() throws IOException {
        try (EventStore store = openReplica(OPTIONS)) {
            BucketStore bucket = store.bucket(0);
            bucket.follow(0, 0, nowMillis * 1_000_000, firstEventErasure(), Long.MAX_VALUE);
            compactAll(store);
            stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
            stage(store, Erasure.keyOf(0), tombstone());
            bucket.confirm(0, 2);
            assertThat(read(store, PERSON)).hasSize(1).allMatch(e -> e.name().equals("$erased"));
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
    }

    private static NewEvent tombstone() {
        return new NewEvent(
                Erasure.STREAM,
                TestEventFactory.utf8(Erasure.EVENT_NAME),
                id(2),
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                firstEventErasure(),
                new byte[0]);
    }

    @Test
    void compaction_erasesCopiesCarriedOverToLaterSegments() throws IOException {
        StoreOptions options = OPTIONS.withPartitioning(2, 1);
        PartitionKey key = PERSON.defaultPartitionKey();
        int partitionId = options.partitioning().partitionOf(key);
        try (EventStore store = openReplica(options)) {
            BucketStore bucket = store.bucket(0);
            stage(store, key, event(PERSON, SECRET, id(1)));
            stage(store, Erasure.keyOf(partitionId), tombstone());
            for (int i = 0; bucket.status().segments() < 5; i++) {
                stage(store, TestStore.key(1 - partitionId), event(OTHER, "o" + i, id(10 + i)));
                bucket.confirm(1 - partitionId, bucket.lastLogIndex(1 - partitionId));
                background.settle(SETTLE_LIMIT);
            }
            bucket.confirm(partitionId, 2);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
        assertVerifies(disk);
    }

    private static Backup.Result backUp(Device store, MemoryDevice target) throws IOException {
        try (StoreFiles files = StoreFiles.open(store);
                BackupTarget backups = BackupTarget.openOrCreate(target, files.meta().storeId())) {
            return Backup.make(files, backups, BackupListener.NONE, Instant::now);
        }
    }

    private MemoryDevice restore(MemoryDevice target, String id, boolean isAsItWas)
            throws IOException {
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget backups = BackupTarget.open(target)) {
            assertThat(
                            Restore.restore(
                                    backups,
                                    backups.manifest(Optional.of(id)),
                                    restored,
                                    BackupListener.NONE,
                                    isAsItWas))
                    .isEmpty();
        }
        return restored;
    }

    @Test
    void backupOfCompactedSegments_isAsSmallAsTheStore() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> left;
        try (EventStore store = open(disk)) {
            append(store, 0, 100);
            store.erase(OTHER, 0, Long.MAX_VALUE);
            compactAll(store);
            left = read(store, PERSON);
        }

        Backup.Result first = backUp(disk, target);

        assertThat(first.copiedBytes()).isLessThan(first.manifest().lengthBytes() / 4);
        assertThat(first.manifest().formatVersion()).as("older releases refuse it").isEqualTo(4);
        assertThat(backUp(disk, target).copiedFiles()).isZero();
        MemoryDevice restored = restore(target, first.manifest().id(), /* isAsItWas= */ false);
        try (DeviceFile file = restored.openForReading(TestStore.dataFile(0))) {
            assertThat(file.isPacked()).isTrue();
        }
        assertVerifies(restored);
        try (EventStore store = open(restored)) {
            assertThat(read(store, PERSON)).isEqualTo(left);
            append(store, 100, 101);
        }
    }

    @Test
    void backupAndRestoreAfterErasure_containNoErasedContents() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> others;
        String before;
        try (EventStore store = open(disk)) {
            append(store, 0, 40);
            others = read(store, OTHER);
            before = backUp(disk, target).manifest().id();
            store.erase(PERSON, 0, 38);
            compactAll(store);
        }
        BackupManifest after = backUp(disk, target).manifest();
        for (BackupManifest.SegmentCopy copy : after.segments()) {
            assertThat(DiskContentSearcher.count(target, copy.file(), SECRET + 7)).isZero();
        }
        for (String id : List.of(before, after.id())) {
            MemoryDevice restored = restore(target, id, /* isAsItWas= */ false);
            assertThat(DiskContentSearcher.in(restored, SECRET + 7)).as(id).isEmpty();
            assertVerifies(restored);
            try (EventStore store = open(restored)) {
                assertThat(store.features()).contains(Features.ERASURES);
                assertThat(read(store, OTHER)).isEqualTo(others);
                assertThat(read(store, PERSON))
                        .hasSize(40)
                        .filteredOn(e -> e.name().equals("$erased"))
                        .hasSize(39);
            }
        }
        try (EventStore store = open(restore(target, before, /* isAsItWas= */ true))) {
            assertThat(read(store, PERSON)).allMatch(e -> e.payload().startsWith(SECRET));
        }
    }

    /** The store was restored, then got different events at the same versions, and erased them. */
    @ParameterizedTest
    @ValueSource(ints = {2, 5, 9})
    void restore_ignoresTombstonesOfADivergedHistory(int otherEvents) throws IOException {
        MemoryDevice target = new MemoryDevice();
        String common;
        String first;
        List<StoredEvent> events;
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            common = backUp(disk, target).manifest().id();
            append(store, 3, 8);
            events = read(store, PERSON);
            first = backUp(disk, target).manifest().id();
        }
        MemoryDevice second = restore(target, common, /* isAsItWas= */ false);
        try (EventStore store = open(second)) {
            append(store, 100, 100 + otherEvents);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        backUp(second, target);

        try (EventStore store = open(restore(target, first, /* isAsItWas= */ false))) {
            assertThat(read(store, PERSON)).isEqualTo(events);
        }
        assertThat(DiskContentSearcher.in(restore(target, common, /* isAsItWas= */ false), SECRET))
                .isEmpty();
    }

    @Test
    void restore_appliesOwnTombstones_evenIfTheNewestBackupDiverged() throws IOException {
        MemoryDevice target = new MemoryDevice();
        String common;
        String middle;
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            common = backUp(disk, target).manifest().id();
            append(store, 3, 6);
            middle = backUp(disk, target).manifest().id();
            store.erase(PERSON, 0, 0);
            backUp(disk, target);
        }
        MemoryDevice second = restore(target, common, /* isAsItWas= */ true);
        try (EventStore store = open(second)) {
            store.erase(PERSON, 0, 1);
        }
        backUp(second, target);

        assertThat(erasedIn(restore(target, middle, /* isAsItWas= */ false))).isEqualTo(1);
        assertThat(erasedIn(restore(target, common, /* isAsItWas= */ false))).isEqualTo(2);
    }

    private long erasedIn(Device device) throws IOException {
        try (EventStore store = open(device)) {
            return read(store, PERSON).stream().filter(e -> e.name().equals("$erased")).count();
        }
    }

    /** Corrupts the header or body of the frame in the first segment that contains the text. */
    private void damageFrameWith(String text, boolean isInHeader) throws IOException {
        String file = new SegmentId(0, 0, 0).dataFile();
        int at = new String(AtomicFile.read(disk, file), ISO_8859_1).indexOf(text);
        long start = 0;
        try (StoreFiles files = StoreFiles.open(disk);
                FrameSearch search =
                        new FrameSearch(
                                new SegmentId(0, 0, SegmentId.saltOf(files.meta().storeId())),
                                disk.openForReading(file))) {
            for (long next = search.nextValid(0);
                    next >= 0 && next < at;
                    next = search.nextValid(next + 8)) {
                start = next;
            }
        }
        disk.flipBits(file, isInHeader ? start + 30 : at, 4);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void corruptFrame_blocksOnlyItsOwnErasureUntilRepaired(boolean isInHeader, boolean isFromBackup)
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            backUp(disk, target);
            damageFrameWith(SECRET + 3, isInHeader);
            store.erase(PERSON, 0, Long.MAX_VALUE);
            store.erase(OTHER, 0, 20);
            runDueCompaction(store);

            assertThat(store.eraseStatus(OTHER)).isEqualTo(EraseStatus.NOTHING);
            assertThat(DiskContentSearcher.in(disk, "kept 4y")).as("in the same file").isEmpty();
            assertThat(DiskContentSearcher.in(disk, SECRET + 4)).isEmpty();
            EraseStatus status = store.eraseStatus(null);
            assertThat(status.waiting()).isEqualTo(1);
            assertThat(status.problem())
                    .contains("version 3 of stream '" + PERSON + "'")
                    .contains("0000000000/data.evts at offset ")
                    .contains("sierradb repair");
            assertThat(status.withoutNames().problem()).doesNotContain(PERSON.toString());

            store.erase(OTHER, 21, 21);
            runDueCompaction(store);
            assertThat(store.eraseStatus(OTHER)).isEqualTo(EraseStatus.NOTHING);
        }
        try (EventStore store = open(disk)) {
            runDueCompaction(store);
            assertThat(store.eraseStatus(null).waiting()).as("after a restart").isEqualTo(1);
        }
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(
                            files,
                            Optional.of(backups).filter(_ -> isFromBackup),
                            Optional.of(Instant.now()).filter(_ -> !isFromBackup),
                            _ -> {});
            RepairRun.carryOut(files, plan, Instant.now(), _ -> {});
        }
        try (EventStore store = open(disk)) {
            compactAll(store);
            assertThat(read(store, PERSON))
                    .hasSize(isFromBackup ? 30 : 29)
                    .allMatch(e -> e.payload().isEmpty());
            assertThat(read(store, OTHER)).filteredOn(e -> !e.payload().isEmpty()).hasSize(8);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET))
                .allMatch(file -> file.startsWith("repair-"));
        assertVerifies(disk);
    }

    /** Fills segments while an event and its tombstone are uncommitted. Returns their partition. */
    private int carryOverEventAndTombstone(EventStore store) throws IOException {
        BucketStore bucket = store.bucket(0);
        int partitionId = store.partitioning().partitionOf(PERSON.defaultPartitionKey());
        int other = 1 - partitionId;
        stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
        stage(store, Erasure.keyOf(partitionId), tombstone());
        for (int i = 0; bucket.status().segments() < 3; i++) {
            stage(store, TestStore.key(other), event(OTHER, "kept " + i, id(10 + i)));
            bucket.confirm(other, bucket.lastLogIndex(other));
            background.settle(SETTLE_LIMIT);
        }
        return partitionId;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptFrameOnAReplica_blocksNoTombstoneOfAnotherPartition(boolean isInHeader)
            throws IOException {
        try (EventStore store = openReplica(OPTIONS.withPartitioning(2, 1))) {
            int partitionId = carryOverEventAndTombstone(store);
            damageFrameWith("kept 3", isInHeader);
            store.bucket(0).confirm(partitionId, 2);
            compactAll(store);

            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
            for (int i : new int[] {2, 4}) {
                assertThat(DiskContentSearcher.in(disk, "by kept " + i)).isNotEmpty();
            }
        }
    }

    /** The corrupt frame is in no index, because its entry was copied to the next segment. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptUnindexedCopyOfAnEvent_blocksItsErasure(boolean isInHeader) throws IOException {
        try (EventStore store = openReplica(OPTIONS.withPartitioning(2, 1))) {
            int partitionId = carryOverEventAndTombstone(store);
            damageFrameWith(SECRET, isInHeader);
            store.bucket(0).confirm(partitionId, 2);
            runDueCompaction(store);

            assertThat(store.eraseStatus(PERSON).problem())
                    .contains("copy of an event", "sierradb cluster status");
        }
    }

    @Test
    void repairFromAnOldBackup_doesNotRestoreErasedContents() throws IOException {
        MemoryDevice target = new MemoryDevice();
        List<StoredEvent> others;
        try (EventStore store = open(disk)) {
            append(store, 0, 40);
            others = read(store, OTHER);
            backUp(disk, target);
            store.erase(PERSON, 0, Long.MAX_VALUE);
            compactAll(store);
        }
        disk.flipBits("buckets/00000/segments/0000000001/data.evts", 5_000, 40);
        try (BackupTarget backups = BackupTarget.open(target);
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            assertThat(plan.segments()).hasSize(1);
            RepairRun.carryOut(files, plan, Instant.now(), _ -> {});
        }
        try (EventStore store = open(disk)) {
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON)).hasSize(40).allMatch(e -> e.payload().isEmpty());
            compactAll(store);
        }
        assertThat(DiskContentSearcher.in(disk, SECRET))
                .allMatch(file -> file.startsWith("repair-"));
    }
}
