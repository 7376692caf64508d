package io.sierra.backup.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.UncheckedBackup;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CorruptionKind;
import io.sierra.storage.testing.FrameAuditor;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that accepting a loss that no backup covers brings all surviving events back online. */
@IntegrationTest
final class AcceptedLossTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final ScanRange BACKWARDS =
            new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);

    private static final int PARTITIONS = 3;
    private static final int SEGMENTS = 4;

    private static final StoreOptions OPTIONS = TestOptions.smallSegments(PARTITIONS, 1);

    private TestStore disk;

    /** Every event that was ever acknowledged, without its content. */
    private final List<StoredEvent> acknowledged = new ArrayList<>();

    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(PARTITIONS);
        fillUpTo(SEGMENTS);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void fillUpTo(int segments) {
        for (int i = 0; disk.bucket().status().segments() < segments; i++) {
            append(i % PARTITIONS, 1 + i % 3, "x".repeat(4_000));
        }
        for (int i = 0; i < 6; i++) {
            append(i % PARTITIONS, 2, "in the last of " + segments);
        }
    }

    /** Appends a transaction with one event for each of several streams. */
    private void append(int partitionId, int events, String payload) {
        if (disk.bucket().corruptionOf(partitionId) == null) {
            acknowledged.addAll(
                    eventsOf(
                            disk.append(
                                    TestStore.key(partitionId),
                                    transaction(partitionId, events, payload))));
        }
        disk.awaitIndexes();
    }

    private static List<StoredEvent> eventsOf(AppendResult.Appended appended) {
        List<StoredEvent> events = new ArrayList<>();
        for (AppendedEvent event : appended.events()) {
            events.add(
                    new StoredEvent(
                            event.id(),
                            appended.partitionKey(),
                            appended.partitionId(),
                            appended.firstPartitionSequence() + events.size(),
                            event.streamId().toString(),
                            event.streamVersion(),
                            TimeUnit.MILLISECONDS.toNanos(event.timestampMillis()),
                            "",
                            "",
                            ""));
        }
        return events;
    }

    private static List<NewEvent> transaction(int partitionId, int events, String payload) {
        List<NewEvent> transaction = new ArrayList<>();
        for (int i = 0; i < events; i++) {
            transaction.add(TestEventFactory.event(stream(partitionId, i), payload));
        }
        return transaction;
    }

    private static String stream(int partitionId, int n) {
        return "stream-%d-of-%d".formatted(n, partitionId);
    }

    private void corrupt(CorruptionKind corruption) throws IOException {
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        corruption.applyTo(disk);
    }

    private static List<StoredEvent> eventsOf(EventStore store, int partitionId)
            throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        store.scanPartition(
                partitionId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> events.add(StoredEvent.of(event)));
        List<StoredEvent> backwards = new ArrayList<>();
        long next =
                store.scanPartition(
                        partitionId,
                        BACKWARDS,
                        Long.MAX_VALUE,
                        event -> backwards.add(StoredEvent.of(event)));
        assertThat(next).isEqualTo(ScanRange.NO_MORE);
        assertThat(backwards.reversed()).isEqualTo(events);
        return events;
    }

    private static List<StoredEvent> eventsOf(EventStore store, String stream, int partitionId)
            throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        boolean more =
                store.engine()
                        .reader()
                        .scanStream(
                                StreamId.of(stream),
                                TestStore.key(partitionId),
                                0,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                store.engine().reader().watermark(partitionId),
                                event -> events.add(StoredEvent.of(event)));
        assertThat(more).isFalse();
        List<StoredEvent> backwards = new ArrayList<>();
        long next =
                store.engine()
                        .reader()
                        .scanStream(
                                StreamId.of(stream),
                                TestStore.key(partitionId),
                                BACKWARDS,
                                Long.MAX_VALUE,
                                store.engine().reader().watermark(partitionId),
                                event -> backwards.add(StoredEvent.of(event)));
        assertThat(next).isEqualTo(ScanRange.NO_MORE);
        assertThat(backwards.reversed()).isEqualTo(events);
        return events;
    }

    private void deleteIndexes(int segment) throws IOException {
        String directory = new SegmentId(0, segment, 0).directory();
        for (String name : disk.disk().list(directory)) {
            if (name.endsWith("idx")) {
                disk.disk().delete(directory + "/" + name);
            }
        }
    }

    /** Makes a server detect the loss by rebuilding indexes, then fills two more segments. */
    private void detectLossInServer() throws IOException {
        deleteIndexes(0);
        deleteIndexes(1); // keeps segment 2's index, which proves that segment 3 exists
        disk.start();
        disk.awaitIndexes();
        int segments = disk.bucket().status().segments();
        for (int id = 0; id < PARTITIONS; id++) {
            while (disk.bucket().corruptionOf(id) == null
                    && disk.bucket().status().segments() < segments + 2) {
                append(id, 2, "y".repeat(4_000));
            }
        }
        disk.shutDown();
    }

    /** Returns the events of all valid frames, in order. */
    private static List<StoredEvent> survivors(Device device) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        FrameScanner frames = new FrameScanner(device);
        StoreFiles files = StoreFiles.open(device);
        for (SegmentFile segment : files.segments(0)) {
            if (segment.hasFrames()) {
                frames.visit(
                        segment.id(),
                        frame -> {
                            while (frame.kind() == FrameKind.EVENTS && frame.nextEvent()) {
                                events.add(FrameAuditor.eventAt(frame));
                            }
                        });
            }
        }
        return events;
    }

    /** The end of the log was unreadable, and a rescue copy of the disk has zeros there. */
    @ParameterizedTest(name = "at {0} of the last frame")
    @ValueSource(ints = {0, 4_096})
    void acceptLoss_unreadableLogEnd_worksOnACopyOfTheDisk(int place) throws IOException {
        try (TestStore copied = new TestStore(2)) {
            copied.append(0, "a0");
            copied.append(1, "x".repeat(9_000));
            copied.append(1, "x".repeat(9_000));
            long bad = (copied.entry(0, 2).start() + place) & -4_096;
            copied.kill();
            copied.startWithBadSectors(0, bad, bad + 4_096);
            copied.assertOffline(1);
            copied.kill();
            copied.overwrite(0, bad, 4_096, 0);

            assertThat(repair(copied.disk()).isEmpty()).isFalse();
            for (int start = 0; start < 2; start++) {
                copied.start();
                assertThat(copied.bucket().corruptionOf(0)).isNull();
                assertThat(copied.bucket().corruptionOf(1)).isNull();
                copied.append(0, "more");
                copied.append(1, "more");
                copied.kill();
            }
        }
    }

    private static RepairPlan plan(Device device) throws IOException {
        return RepairPlanner.plan(
                StoreFiles.open(device), Optional.empty(), Optional.of(NOON), _ -> {});
    }

    private static RepairPlan repair(Device device) throws IOException {
        RepairPlan plan = plan(device);
        if (!plan.isEmpty()) {
            RepairExecutor.execute(
                    StoreFiles.open(device),
                    plan,
                    NOON,
                    RestoreSettings.DEFAULT,
                    BackupListener.NONE);
        }
        return plan;
    }

    private static Stream<Arguments> harms() {
        List<Arguments> harms = new ArrayList<>();
        for (CorruptionKind corruption : CorruptionKind.values()) {
            harms.add(Arguments.of(corruption, true, false)); // with indexes, before detection
            harms.add(Arguments.of(corruption, false, false));
            harms.add(Arguments.of(corruption, false, true));
        }
        // The sample has one variant of each kind of corruption, in rotation.
        return IntStream.range(0, harms.size())
                .filter(i -> TestScale.isExhaustive() || i % 3 == i / 3 % 3)
                .mapToObj(harms::get);
    }

    @ParameterizedTest(name = "{0}, indexed: {1}, noticed: {2}")
    @MethodSource("harms")
    @SystemTest
    void acceptLoss_servesAllSurvivingEvents(
            CorruptionKind corruption, boolean indexed, boolean noticed) throws IOException {
        corrupt(corruption);
        if (!indexed) {
            deleteIndexes(1);
        }
        if (noticed) {
            detectLossInServer();
        }
        List<StoredEvent> survivors = survivors(disk.disk());
        RepairPlan plan = repair(disk.disk());

        assertThat(plan.lost()).isEmpty();
        assertThat(plan.problems()).isEmpty();
        assertServed(disk.disk(), survivors, indexed && !noticed && isIndexed(corruption));
    }

    @Test
    void acceptLoss_streamListCountsOnlySurvivingEvents() throws IOException {
        corrupt(CorruptionKind.SEVERAL_FRAMES);
        repair(disk.disk());
        disk.start();
        EventReader reader = disk.store().engine().reader();

        List<ListedStream> listed =
                reader.listStreams(
                                new StreamNameRange(new byte[0], new byte[0]),
                                100,
                                reader.watermarks(OPTIONS.partitioning()))
                        .streams();

        assertThat(listed).anyMatch(stream -> stream.events() <= stream.lastVersion());
        for (ListedStream stream : listed) {
            assertThat(eventsOf(disk.store(), stream.streamId().toString(), stream.partitionId()))
                    .hasSize((int) stream.events());
        }
    }

    static LongStream seeds() {
        String seed = System.getProperty("sierra.seed");
        return seed == null
                ? new Random().longs(Integer.getInteger("sierra.seeds", 10))
                : LongStream.of(Long.parseLong(seed));
    }

    /** Corrupts random places twice. A server may detect some corruption before a repair. */
    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @SystemTest
    void acceptLoss_succeedsAfterRandomCorruption(long seed) throws IOException {
        Random random = new Random(seed);
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        for (int round = 0; round < 2; round++) {
            for (int places = 1 + random.nextInt(4); places > 0; places--) {
                corruptAnything(random);
            }
            if (random.nextInt(3) == 0) {
                detectLossInServer();
            }
            List<StoredEvent> survivors = survivors(disk.disk());
            RepairPlan plan = repair(disk.disk());
            assertThat(plan.lost()).isEmpty();
            assertThat(plan.problems()).isEmpty();
            assertServed(disk.disk(), survivors, /* versionsKnown= */ false);
            disk.start();
            disk.shutDown();
        }
    }

    /** Corrupts a random place other than the last frame, which records the log's durable end. */
    private void corruptAnything(Random random) throws IOException {
        List<SegmentFile> segments = StoreFiles.open(disk.disk()).segments(0);
        int segment = random.nextInt(segments.size());
        if (!segments.get(segment).hasFrames()) {
            return;
        }
        List<Frame> frames = new FrameScanner(disk.disk()).of(segments.get(segment).id());
        if (frames.size() < 3) {
            return;
        }
        Frame frame = frames.get(random.nextInt(frames.size() - 1));
        Frame last = frames.get(frames.size() - 2);
        int length = (int) Math.min(last.end() - frame.start(), 100 + random.nextInt(20_000));
        switch (random.nextInt(6)) {
            case 0 -> disk.flip(segment, frame.start() + random.nextInt(100));
            case 1 -> disk.flip(segment, frame.end() - 8);
            case 2 -> disk.overwrite(segment, frame.start(), length, 0);
            case 3 -> disk.overwrite(segment, frame.start() + 60, length - 60, 0xEE);
            case 4 -> disk.flip(segment, random.nextInt(64));
            default -> {
                if (segment < segments.size() - 1 && random.nextBoolean()) {
                    disk.disk().delete(TestStore.dataFile(segment));
                    disk.disk().syncDirectory(new SegmentId(0, segment, 0).directory());
                }
            }
        }
    }

    private static boolean isIndexed(CorruptionKind corruption) {
        Set<CorruptionKind> others =
                EnumSet.of(
                        CorruptionKind.DIRECTORY_MISSING,
                        CorruptionKind.OPEN_DIRECTORY_MISSING,
                        CorruptionKind.OPEN_BODY,
                        CorruptionKind.OPEN_HEADER_OF_A_FRAME,
                        CorruptionKind.OPEN_CHECKPOINT,
                        CorruptionKind.LAST_ACKNOWLEDGED,
                        CorruptionKind.LAST_BUT_ONE,
                        CorruptionKind.OPEN_CUT_OFF,
                        CorruptionKind.OPEN_CUT_BEHIND_AN_ENTRY,
                        CorruptionKind.OPEN_MISSING,
                        CorruptionKind.OPEN_ZEROED);
        return !others.contains(corruption);
    }

    /** Asserts that reads and appends work, also after a reindex and after a restore. */
    private void assertServed(
            MemoryDevice device, List<StoredEvent> survivors, boolean versionsKnown)
            throws IOException {
        assertThat(RepairTest.verify(device)).isEmpty();
        assertThat(plan(device).isEmpty()).isTrue();
        List<StoredEvent> served = new ArrayList<>(survivors);
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            assertServes(store, served);
            for (StoredEvent lost : lost(survivors)) {
                assertScanSkips(store, lost, survivors);
            }
            for (int id = 0; id < PARTITIONS; id++) {
                List<StoredEvent> appended = appendTo(store, id, survivors, versionsKnown);
                served.addAll(appended);
                acknowledged.addAll(appended);
            }
            assertServes(store, served);
        }
        assertThat(RepairTest.verify(device)).isEmpty();
        assertServes(device, served);
        assertThat(TestStore.reindex(device)).isEmpty();
        assertThat(RepairTest.verify(device)).isEmpty();
        assertServes(device, served);

        MemoryDevice restored = new MemoryDevice();
        backUpAndRestore(device, new MemoryDevice(), restored);
        assertThat(RepairTest.verify(restored)).isEmpty();
        assertServes(restored, served);
    }

    /** Asserts that a scan that starts at a lost event continues with the next surviving event. */
    private static void assertScanSkips(
            EventStore store, StoredEvent lost, List<StoredEvent> survivors) throws IOException {
        List<StoredEvent> found = new ArrayList<>();
        store.scanPartition(
                lost.partitionId(),
                lost.partitionSequence(),
                Long.MAX_VALUE,
                1,
                event -> found.add(StoredEvent.of(event).withoutContent()));
        assertThat(found)
                .isEqualTo(
                        survivors.stream()
                                .filter(e -> e.partitionId() == lost.partitionId())
                                .filter(e -> e.partitionSequence() > lost.partitionSequence())
                                .limit(1)
                                .toList());
        assertThat(store.get(lost.id(), _ -> true)).isFalse();
        int id = lost.partitionId();
        long end = store.engine().reader().watermark(id);
        for (long first : new long[] {0, Math.min(end, lost.partitionSequence())}) {
            assertThat(store.engine().reader().findLoss(id, first, end).lostSequence())
                    .isEqualTo(store.engine().reader().expiredRange(id, first, end).lostSequence());
        }
        ExpiredRange loss = store.engine().reader().findLoss(id, 0, end);
        assertThat(loss.lostMillis())
                .isEqualTo(loss.lostSequence() == ExpiredRange.NONE ? 0 : NOON.toEpochMilli());
    }

    private static void assertServes(MemoryDevice device, List<StoredEvent> events)
            throws IOException {
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            assertServes(store, events);
        }
    }

    private static void assertServes(EventStore store, List<StoredEvent> events)
            throws IOException {
        Map<String, List<StoredEvent>> streams = new HashMap<>();
        for (int id = 0; id < PARTITIONS; id++) {
            int partitionId = id;
            assertThat(store.engine().bucket(0).corruptionOf(id)).isNull();
            assertThat(eventsOf(store, id).stream().map(StoredEvent::withoutContent))
                    .containsExactlyElementsOf(
                            events.stream().filter(e -> e.partitionId() == partitionId).toList());
            for (int n = 0; n < 3; n++) {
                String stream = stream(id, n);
                streams.put(stream, eventsOf(store, stream, id));
                assertThat(streams.get(stream).stream().map(StoredEvent::withoutContent))
                        .containsExactlyElementsOf(
                                events.stream().filter(e -> e.streamId().equals(stream)).toList());
            }
        }
        for (StoredEvent event : events) {
            assertThat(store.get(event.id(), _ -> true)).isTrue();
        }
    }

    /** Appends, and asserts that no sequence or known version is reused. */
    private List<StoredEvent> appendTo(
            EventStore store, int partitionId, List<StoredEvent> survivors, boolean versionsKnown)
            throws IOException {
        AppendResult result =
                store.append(TestStore.key(partitionId), transaction(partitionId, 3, "appended"));
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        AppendResult.Appended appended = (AppendResult.Appended) result;
        assertThat(appended.firstPartitionSequence())
                .isGreaterThan(last(acknowledged, partitionId, StoredEvent::partitionSequence));
        for (AppendedEvent event : appended.events()) {
            List<StoredEvent> known = versionsKnown ? acknowledged : survivors;
            long used =
                    known.stream()
                            .filter(e -> e.streamId().equals(event.streamId().toString()))
                            .mapToLong(StoredEvent::streamVersion)
                            .max()
                            .orElse(-1);
            assertThat(event.streamVersion()).isGreaterThan(used);
        }
        return eventsOf(appended);
    }

    private static long last(
            List<StoredEvent> events,
            int partitionId,
            java.util.function.ToLongFunction<StoredEvent> number) {
        return events.stream()
                .filter(event -> event.partitionId() == partitionId)
                .mapToLong(number)
                .max()
                .orElse(-1);
    }

    private static void backUpAndRestore(Device device, Device target, Device restored)
            throws IOException {
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, StoreMetadata.read(device).storeId())) {
            UncheckedBackup.make(StoreFiles.open(device), backups, BackupListener.NONE, () -> NOON);
        }
        BackupTarget backups = BackupTarget.open(target);
        DirectRestore.restore(
                backups, backups.manifest(Optional.empty()), restored, BackupListener.NONE);
    }

    @ParameterizedTest
    @EnumSource(
            value = CorruptionKind.class,
            names = {"TWO_PLACES", "MISSING", "LAST_BUT_ONE"})
    @SystemTest
    void repairKilledAtAnyStep_isCompletedByTheNextRepair(CorruptionKind corruption)
            throws IOException {
        corrupt(corruption);
        if (corruption != CorruptionKind.TWO_PLACES) { // for TWO_PLACES, the index records the loss
            detectLossInServer();
        }
        List<StoredEvent> survivors = survivors(disk.disk());
        Random random = new Random(corruption.name().hashCode());
        killAnywhere(
                random,
                found -> {
                    if (random.nextBoolean()) {
                        assertReusesNoSequence(found);
                    }
                    assertThat(repair(found).lost()).isEmpty();
                    assertThat(RepairTest.verify(found)).isEmpty();
                    assertAppends(found, survivors, corruption == CorruptionKind.TWO_PLACES);
                });
    }

    private interface CrashCheck {
        void of(MemoryDevice found) throws IOException;
    }

    /** Repairs copies of the disk, killing each repair one step later than the previous one. */
    private void killAnywhere(Random random, CrashCheck aftermath) throws IOException {
        RepairCrashRunner.carryOut(
                disk.disk(),
                StoreMetadata.read(disk.disk()),
                plan(disk.disk()),
                NOON,
                /* fullStride= */ 7,
                (killed, _) -> aftermath.of(killed.crash(random)));
    }

    /** Only the segment's index records the loss, and the repair invalidates that index. */
    @Test
    @SystemTest
    void repairKilledAtAnyStep_stillRecordsTheLostVersions() throws IOException {
        loseAWholeStream();
        killAnywhere(
                new Random(1),
                found -> {
                    repair(found);
                    try (EventStore store = EventStore.open(found, OPTIONS)) {
                        assertThat(versionAppendedTo(store)).isEqualTo(2);
                    }
                });
    }

    /** Asserts that a server started between two repairs reuses no sequence. */
    private void assertReusesNoSequence(MemoryDevice device) throws IOException {
        MemoryDevice copy = device.copy();
        try (EventStore store = EventStore.open(copy, OPTIONS)) {
            for (int id = 0; id < PARTITIONS; id++) {
                AppendResult result =
                        store.append(TestStore.key(id), transaction(id, 1, "in between"));
                if (result instanceof AppendResult.Appended appended) {
                    assertThat(appended.firstPartitionSequence())
                            .isGreaterThan(last(acknowledged, id, StoredEvent::partitionSequence));
                }
            }
        }
    }

    private void assertAppends(
            MemoryDevice device, List<StoredEvent> survivors, boolean versionsKnown)
            throws IOException {
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            assertServes(store, survivors);
            for (int id = 0; id < PARTITIONS; id++) {
                appendTo(store, id, survivors, versionsKnown);
            }
        }
        assertThat(RepairTest.verify(device)).isEmpty();
    }

    @Test
    void lostVersionsKnownToTheIndex_areReportedAndNotReused() throws IOException {
        corrupt(CorruptionKind.LAST_FRAME); // several streams, and the last of its partition in the
        // segment
        List<StoredEvent> survivors = survivors(disk.disk());
        List<StoredEvent> lost = lost(survivors);
        RepairPlan plan = repair(disk.disk());

        List<String> lines = new RepairReport(StoreFiles.open(disk.disk()), plan).lines();
        assertThat(lines)
                .contains("nothing else is lost")
                .noneMatch(l -> l.contains("are unknown"));
        for (StoredEvent event : lost) {
            assertThat(lines)
                    .contains(
                            "  lost: stream '%s' version %d"
                                    .formatted(event.streamId(), event.streamVersion()));
        }
        assertThat(lines).anyMatch(line -> line.startsWith("accepted as lost: memory:/buckets/"));
    }

    private List<StoredEvent> lost(List<StoredEvent> survivors) {
        return acknowledged.stream().filter(e -> !survivors.contains(e)).toList();
    }

    /** The stream's partition key is lost, so the next append determines it. */
    @Test
    void completelyLostStream_continuesAfterItsLastVersion() throws IOException {
        loseAWholeStream();
        repair(disk.disk());
        disk.start();

        assertThat(disk.store().streamVersion(StreamId.of("gone"))).isEqualTo(-1); // other key
        StreamProbe gone = new StreamProbe(disk.store(), "gone", 1);
        assertThat(gone.version()).isEqualTo(1);
        assertThat(eventsOf(disk.store(), "gone", 1)).isEmpty();
        assertThat(versionAppendedTo(disk.store())).isEqualTo(2);
        assertThat(gone.version()).isEqualTo(2);
        assertThat(eventsOf(disk.store(), "gone", 1)).hasSize(1);
    }

    /** Corrupts both events of a two-event stream in a sealed segment. */
    private void loseAWholeStream() throws IOException {
        disk.close();
        disk = new TestStore(PARTITIONS);
        for (String payload : List.of("0", "1")) {
            disk.append(TestStore.key(1), List.of(TestEventFactory.event("gone", payload)));
        }
        fillUpTo(3);
        disk.shutDown();
        Frame first = disk.entry(0, 0);
        Frame second = disk.entry(0, 1);
        disk.flip(0, first.start() + 20);
        disk.flip(0, second.start() + 20);
    }

    /** Only an earlier segment's index knows the lost versions; the last segment is cut short. */
    @Test
    void truncatedLastSegment_isExtendedToRecordLostVersions() throws IOException {
        disk.close();
        disk = new TestStore(PARTITIONS);
        for (String payload : List.of("0", "1")) {
            disk.append(TestStore.key(1), List.of(TestEventFactory.event("gone", payload)));
        }
        while (disk.bucket().status().segments() < 2) {
            disk.append(0, "x".repeat(4_000));
            disk.awaitIndexes();
        }
        disk.shutDown();
        Frame first = disk.entry(0, 0);
        Frame second = disk.entry(0, 1);
        disk.flip(0, first.start() + 20);
        disk.flip(0, second.start() + 20);
        disk.cut(1, SegmentHeader.LENGTH_BYTES + 10);

        repair(disk.disk());
        disk.start();
        assertThat(versionAppendedTo(disk.store())).isEqualTo(2);
    }

    private static long versionAppendedTo(EventStore store) {
        AppendResult result =
                store.append(TestStore.key(1), List.of(TestEventFactory.event("gone", "2")));
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return ((AppendResult.Appended) result).events().getFirst().streamVersion();
    }

    private record StreamProbe(EventStore store, String stream, int partitionId) {
        long version() throws IOException {
            return store.engine()
                    .reader()
                    .streamVersion(
                            StreamId.of(stream),
                            TestStore.key(partitionId),
                            store.engine().reader().watermark(partitionId));
        }
    }

    /** The backup target already has the segment from before the corruption. */
    @Test
    void backupAfterAcceptedLoss_copiesTheRepairedSegmentAgain() throws IOException {
        MemoryDevice target = new MemoryDevice();
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        backUpAndRestore(disk.disk(), target, new MemoryDevice());
        disk.start();
        corrupt(CorruptionKind.BODY);
        List<StoredEvent> survivors = survivors(disk.disk());
        repair(disk.disk());

        MemoryDevice restored = new MemoryDevice();
        backUpAndRestore(disk.disk(), target, restored);
        assertServes(restored, survivors);
        assertThat(RepairTest.verify(restored)).isEmpty();
    }

    @Test
    void repairWithBackup_acceptsOnlyTheLossesThatTheBackupLacks() throws IOException {
        MemoryDevice target = new MemoryDevice();
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        backUpAndRestore(disk.disk(), target, new MemoryDevice());
        disk.start();
        fillUpTo(SEGMENTS + 2);
        corrupt(CorruptionKind.BODY); // in segment 1, which is in the backup
        disk.flip(SEGMENTS, disk.entry(SEGMENTS, 2).end() - 20); // not backed up
        List<StoredEvent> lost = lost(survivors(disk.disk()));
        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()),
                        Optional.of(BackupTarget.open(target)),
                        Optional.of(NOON),
                        _ -> {});
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);

        List<StoredEvent> survivors = survivors(disk.disk());
        assertThat(lost(survivors)).isNotEmpty();
        assertThat(lost).hasSizeGreaterThan(lost(survivors).size());
        assertThat(acknowledged).containsAll(survivors);
        assertServed(disk.disk(), survivors, true);
    }

    /** The second corruption hits intact frames, and in one case also the first loss marker. */
    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "3, false", "3, true"})
    @SystemTest
    void backupFromBeforeAcceptedLoss_repairsOnlyLaterCorruption(int segment, boolean hitsTheHole)
            throws IOException {
        MemoryDevice target = new MemoryDevice();
        for (int i = 0; i < 6; i++) {
            append(i % PARTITIONS, 1, "after the damage");
        }
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        backUpAndRestore(disk.disk(), target, new MemoryDevice());
        Frame first = disk.entry(segment, 1);
        Frame next = disk.entry(segment, 4);
        Frame last = disk.entry(segment, 5);
        disk.overwrite(segment, first.start(), (int) (next.start() - first.start()), 0xEE);
        assertThat(repair(disk.disk()).accepted()).isNotEmpty();
        List<StoredEvent> survivors = survivors(disk.disk());
        byte[] accepted = disk.bytesOf(segment);
        long start =
                hitsTheHole
                        ? disk.frames(segment).stream()
                                .filter(frame -> frame.kind() == FrameKind.FILLER)
                                .findFirst()
                                .orElseThrow()
                                .start()
                        : next.start();
        disk.overwrite(segment, start, (int) (last.end() - start), 0xEE);

        RepairPlan plan =
                RepairPlanner.plan(
                        StoreFiles.open(disk.disk()),
                        Optional.of(BackupTarget.open(target)),
                        Optional.empty(),
                        _ -> {});
        RepairExecutor.execute(
                StoreFiles.open(disk.disk()),
                plan,
                NOON,
                RestoreSettings.DEFAULT,
                BackupListener.NONE);

        assertThat(plan.problems()).isEmpty();
        assertThat(plan.lost()).isEmpty();
        assertThat(disk.bytesOf(segment)).isEqualTo(accepted);
        assertServed(disk.disk(), survivors, /* versionsKnown= */ segment == 1);
    }

    @Test
    @SystemTest
    void lostEventsInMergedIndexes_areSkippedByReads() throws IOException {
        fillUpTo(20);
        corrupt(CorruptionKind.SEVERAL_FRAMES);
        disk.flip(9, disk.entry(9, 3).start() + 20);
        List<StoredEvent> survivors = survivors(disk.disk());
        assertThat(repair(disk.disk()).lost()).isEmpty();
        disk.start();
        disk.awaitMerges();
        disk.shutDown();

        assertServed(disk.disk(), survivors, true);
    }

    /** Verification tolerates a missing newest index, so it never reads the stale merged one. */
    @Test
    void acceptLoss_unindexedSegment_deletesItsStaleMergedIndex() throws IOException {
        fillUpTo(IndexOptions.DEFAULT_FAN_OUT + 1);
        disk.awaitMerges();
        disk.bucket().writeDurableEndMarker();
        disk.shutDown();
        int last = IndexOptions.DEFAULT_FAN_OUT - 1;
        deleteIndexes(last);
        for (Frame frame :
                disk.frames(last).subList(3, 12)) { // one LOST per partition, then filler
            disk.flip(last, frame.start() + 20);
        }
        List<StoredEvent> survivors = survivors(disk.disk());
        assertThat(lost(survivors)).isNotEmpty();
        assertThat(repair(disk.disk()).lost()).isEmpty();

        assertThat(StoreFiles.open(disk.disk()).mergedIndexFiles(0)).isEmpty();
        assertServed(disk.disk(), survivors, /* versionsKnown= */ false);
    }

    @Test
    void repair_keepsACopyOfTheReplacedFiles() throws IOException {
        corrupt(CorruptionKind.TWO_PARTITIONS);
        byte[] corrupted = disk.bytesOf(1);
        RepairPlan plan = plan(disk.disk());
        String side =
                RepairExecutor.execute(
                        StoreFiles.open(disk.disk()),
                        plan,
                        NOON,
                        RestoreSettings.DEFAULT,
                        BackupListener.NONE);

        String directory = side + "/" + new SegmentId(0, 1, 0).directory();
        assertThat(AtomicFile.read(disk.disk(), directory + "/data.evts")).isEqualTo(corrupted);
        assertThat(disk.disk().list(directory))
                .contains("index.eidx", "partition.pidx", "stream.sidx");
    }
}
