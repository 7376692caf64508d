package io.sierra.storage.erase;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompactionCheckpoint;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that expired events are hidden at once and compacted later, without reuse of versions. */
final class ExpiryTest {
    private static final StreamId SENSOR = StreamId.of("sensor-größe-客户");
    private static final StreamId ORDER = StreamId.of("order-1");
    private static final long HOUR = 3_600_000;
    private static final int SETTLE_LIMIT = 2_000;

    private final MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private long nowMillis = 1_700_000_000_000L;
    private int partitions = 1;
    private int ids;

    private EventStore open() throws IOException {
        background = new ManuallySteppedExecutors(2);
        return TestStores.open(
                disk,
                TestOptions.smallSegments(partitions, 1).withEraseDelayMillis(HOUR),
                new SegmentSizeThresholds(
                        Long.MAX_VALUE, Long.MAX_VALUE, /* maxEvents= */ 50, /* maxParts= */ 1),
                background,
                (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                /* seed= */ 1);
    }

    private static EventId id(int number) {
        return new EventId(0x0190_0000_0000_7000L, Long.MIN_VALUE | number);
    }

    private static NewEvent event(StreamId stream, int id, ExpectedVersion expected) {
        return new NewEvent(
                stream,
                TestEventFactory.utf8("Measured"),
                id(id),
                expected,
                NewEvent.NOW,
                TestEventFactory.utf8("reading " + id + "." + "x".repeat(id % 7 * 100)),
                new byte[0]);
    }

    private AppendResult tryToAppend(EventStore store, StreamId stream, ExpectedVersion expected) {
        background.settle(SETTLE_LIMIT);
        return store.append(event(stream, ids++, expected));
    }

    private void append(EventStore store, StreamId stream, int count) {
        for (int i = 0; i < count; i++) {
            assertThat(tryToAppend(store, stream, ExpectedVersion.any()))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static List<Long> versions(EventStore store, StreamId stream) throws IOException {
        List<Long> forwards = new ArrayList<>();
        List<Long> backwards = new ArrayList<>();
        store.scanStream(
                stream,
                new ScanRange(0, Long.MAX_VALUE, false),
                Long.MAX_VALUE,
                e -> forwards.add(e.streamVersion()));
        store.scanStream(
                stream,
                new ScanRange(0, Long.MAX_VALUE, true),
                Long.MAX_VALUE,
                e -> backwards.add(e.streamVersion()));
        assertThat(backwards.reversed()).isEqualTo(forwards);
        return forwards;
    }

    private void pass(EventStore store, long millis) throws IOException {
        nowMillis += millis;
        for (int i = 0; i < 4; i++) {
            nowMillis += 1_000;
            store.engine().bucket(0).runMaintenance();
            assertThat(background.settle(SETTLE_LIMIT)).isTrue();
        }
    }

    private void compactAll(EventStore store) throws IOException {
        pass(store, HOUR);
        pass(store, HOUR); // until readers no longer need the tombstones
        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
    }

    private void deleteIndexes() throws IOException {
        for (int segment = 0; disk.exists(new SegmentId(0, segment, 0).dataFile()); segment++) {
            OfflineIndexFileManager.deleteEventIdIndex(disk, SegmentId.bucketDirectory(0), segment);
        }
    }

    @Test
    void trim_hidesEventsImmediatelyAndRemovesTheirBytesLater() throws IOException {
        try (EventStore store = open()) {
            append(store, SENSOR, 400);
            append(store, ORDER, 1);
            assertThat(store.engine().features()).doesNotContain(FormatFeatures.EXPIRED);

            assertThat(store.trim(SENSOR, 398)).isEqualTo(398);

            assertThat(store.engine().features()).contains(FormatFeatures.EXPIRED);
            assertThat(versions(store, SENSOR)).containsExactly(398L, 399L);
            assertThat(store.get(id(7), _ -> true)).isFalse();
            assertThat(store.trim(SENSOR, 398)).isZero();
            assertThat(DiskContentSearcher.in(disk, "reading 7.")).isNotEmpty();
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, "reading 7.")).isEmpty();
            assertThat(versions(store, SENSOR)).containsExactly(398L, 399L);
            try (DeviceFile file = disk.open(new SegmentId(0, 0, 0).dataFile())) {
                assertThat(file.size()).isLessThan(1_000);
            }
        }
    }

    @Test
    void deletedStream_continuesAfterItsLastVersion() throws IOException {
        try (EventStore store = open()) {
            append(store, SENSOR, 58);
            assertThat(tryToAppend(store, SENSOR, ExpectedVersion.empty()))
                    .isInstanceOf(AppendResult.Refused.class);
            assertThat(store.trimAll(SENSOR)).isEqualTo(58);
            assertThat(tryToAppend(store, SENSOR, ExpectedVersion.exists()))
                    .isInstanceOf(AppendResult.Refused.class);
            compactAll(store);
        }
        deleteIndexes();
        try (EventStore store = open()) {
            background.settle(SETTLE_LIMIT);
            assertThat(store.streamVersion(SENSOR)).isEqualTo(57);
            assertThat(
                            store.engine()
                                    .reader()
                                    .hasStream(
                                            SENSOR,
                                            store.engine()
                                                    .reader()
                                                    .watermarks(store.partitioning())))
                    .isFalse();
            assertThat(
                            store.engine()
                                    .reader()
                                    .generationStartVersion(
                                            SENSOR, SENSOR.defaultPartitionKey(), Long.MAX_VALUE))
                    .isEqualTo(58);
            assertThat(
                            store.engine()
                                    .reader()
                                    .generationStartVersion(
                                            ORDER, ORDER.defaultPartitionKey(), Long.MAX_VALUE))
                    .isZero();
            assertThat(tryToAppend(store, SENSOR, ExpectedVersion.empty()))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(tryToAppend(store, SENSOR, ExpectedVersion.empty()))
                    .isInstanceOf(AppendResult.Refused.class);
            assertThat(versions(store, SENSOR)).containsExactly(58L);
        }
    }

    @Test
    void trimAll_ofAnEmptiedStream_deletesSnapshotsAndEndsTheGeneration() throws IOException {
        StreamId snapshots = StreamId.of(ORDER + "~");
        PartitionKey key = ORDER.defaultPartitionKey();
        try (EventStore store = open()) {
            append(store, ORDER, 3);
            store.append(key, List.of(event(snapshots, 77, ExpectedVersion.any())));
            store.trim(ORDER, 3);
            assertThat(store.get(id(77), _ -> true)).isTrue();
            assertThat(store.engine().reader().generationStartVersion(ORDER, key, Long.MAX_VALUE))
                    .isZero();

            assertThat(store.trimAll(ORDER)).isZero();
            store.append(key, List.of(event(snapshots, 78, ExpectedVersion.empty())));

            assertThat(store.get(id(77), _ -> true)).isFalse();
            assertThat(store.engine().reader().generationStartVersion(ORDER, key, Long.MAX_VALUE))
                    .isEqualTo(3);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, "reading 77.")).isEmpty();
            assertThat(store.get(id(78), _ -> true)).isTrue();
        }
    }

    @Test
    void retryOfATrimmedEvent_isDeduplicatedUntilCompactionIsDue() throws IOException {
        try (EventStore store = open()) {
            append(store, SENSOR, 5);
            store.trim(SENSOR, 1);
            pass(store, HOUR / 2);
            store.trim(SENSOR, 3);
            pass(store, HOUR / 2);
            assertThat(DiskContentSearcher.in(disk, "reading 0.")).isEmpty();

            store.append(event(SENSOR, 2, ExpectedVersion.any()));
            assertThat(store.streamVersion(SENSOR)).isEqualTo(4);
        }
        try (EventStore store = open()) {
            assertThat(versions(store, SENSOR)).containsExactly(3L, 4L);
            compactAll(store);
            store.append(event(SENSOR, 2, ExpectedVersion.any()));
            assertThat(versions(store, SENSOR)).containsExactly(3L, 4L, 5L);
        }
    }

    @Test
    @SystemTest
    void startupWithoutCompactionCheckpoint_skipsAppliedTombstones() throws IOException {
        int tombstones = 1_200;
        try (EventStore store = open()) {
            for (int i = 1; i <= tombstones; i++) {
                append(store, SENSOR, 1);
                store.trim(SENSOR, i);
            }
            compactAll(store);
            append(store, SENSOR, 2);
            store.trim(SENSOR, tombstones + 1);
        }
        CompactionCheckpoint.delete(disk, 0);
        nowMillis += 2 * HOUR;

        try (EventStore store = open()) {
            assertThat(store.eraseStatus(null).waiting()).isEqualTo(1);
            assertThat(versions(store, SENSOR)).containsExactly(tombstones + 1L);
            compactAll(store);
            assertThat(versions(store, SENSOR)).containsExactly(tombstones + 1L);
        }
    }

    private record ModelEvent(
            StreamId stream, long version, int partitionId, long sequence, int id) {}

    /** Checks random appends, trims, compactions and restarts against a model. */
    @ParameterizedTest
    @MethodSource("seeds")
    @SystemTest
    void readers_seeExactlyTheEventsThatNoTombstoneCovers(long seed) throws IOException {
        partitions = 3;
        Random random = new Random(seed);
        List<StreamId> streams =
                Stream.of("t-{1}a", "t-{1}b", "t-{1}keep", "t-2", "t-3", "u-{1}", "u-5", "u-6")
                        .map(StreamId::of)
                        .toList();
        List<ModelEvent> live = new ArrayList<>();
        Map<StreamId, Long> lastVersions = new HashMap<>();
        for (int start = 0; start < 4; start++) {
            try (EventStore store = open()) {
                background.settle(SETTLE_LIMIT);
                for (int step = 0; step < 250; step++) {
                    StreamId stream = streams.get(random.nextInt(streams.size()));
                    int partitionId =
                            store.partitioning().partitionOf(store.partitionKeyOf(stream));
                    long last = lastVersions.getOrDefault(stream, -1L);
                    switch (random.nextInt(60)) {
                        case 0, 1, 2 -> {
                            long before = last + 1 - random.nextInt(4);
                            store.trim(stream, before);
                            live.removeIf(e -> e.stream.equals(stream) && e.version < before);
                        }
                        case 3 -> {
                            store.trimAll(stream);
                            live.removeIf(e -> e.stream.equals(stream));
                        }
                        case 4 -> {
                            long end =
                                    store.engine().reader().watermark(partitionId)
                                            - random.nextInt(9);
                            store.append(
                                    Tombstone.partitionKeyOf(partitionId),
                                    List.of(
                                            ExpiryTombstoneFactory.createPrefixExpiry(
                                                    partitionId,
                                                    "t-",
                                                    List.of("t-{1}k*", "t-3"),
                                                    0,
                                                    end)));
                            live.removeIf(e ->
                                    e.partitionId == partitionId
                                            && e.sequence < end
                                            && e.stream.toString().matches("t-(2|.1.[ab])"));
                        }
                        case 5, 6 -> {
                            pass(store, HOUR / 2);
                            compare(store, streams, live, lastVersions);
                        }
                        default -> live.addAll(appendSome(store, stream, random, lastVersions));
                    }
                }
                compare(store, streams, live, lastVersions);
            }
            if (random.nextBoolean()) {
                deleteIndexes();
            }
        }
        try (EventStore store = open()) {
            compactAll(store);
            compare(store, streams, live, lastVersions);
            Set<Integer> kept = live.stream().map(ModelEvent::id).collect(Collectors.toSet());
            for (int id = 0; id < ids; id += 5) {
                assertThat(store.get(id(id), _ -> true)).isEqualTo(kept.contains(id));
                assertThat(DiskContentSearcher.in(disk, "reading " + id + ".").isEmpty())
                        .isEqualTo(!kept.contains(id));
            }
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 4);
    }

    /** Appends an event, sometimes in a transaction with other streams of the same tag. */
    private List<ModelEvent> appendSome(
            EventStore store, StreamId stream, Random random, Map<StreamId, Long> lastVersions) {
        List<StreamId> streams = new ArrayList<>(List.of(stream));
        while (stream.toString().contains("{") && random.nextInt(3) == 0) {
            streams.add(StreamId.of(random.nextBoolean() ? "t-{1}a" : "u-{1}"));
        }
        int firstId = ids;
        background.settle(SETTLE_LIMIT);
        var appended =
                (AppendResult.Appended)
                        store.append(
                                store.partitionKeyOf(stream),
                                streams.stream()
                                        .map(s -> event(s, ids++, ExpectedVersion.any()))
                                        .toList());
        List<ModelEvent> given = new ArrayList<>();
        for (int i = 0; i < streams.size(); i++) {
            long version = lastVersions.merge(streams.get(i), 0L, (last, _) -> last + 1);
            assertThat(appended.events().get(i).streamVersion()).isEqualTo(version);
            given.add(
                    new ModelEvent(
                            streams.get(i),
                            version,
                            appended.partitionId(),
                            appended.firstPartitionSequence() + i,
                            firstId + i));
        }
        return given;
    }

    private void compare(
            EventStore store,
            List<StreamId> streams,
            List<ModelEvent> live,
            Map<StreamId, Long> lastVersions)
            throws IOException {
        for (StreamId stream : streams) {
            assertThat(versions(store, stream))
                    .isEqualTo(
                            live.stream()
                                    .filter(e -> e.stream.equals(stream))
                                    .map(ModelEvent::version)
                                    .toList());
            assertThat(store.streamVersion(stream))
                    .isEqualTo(lastVersions.getOrDefault(stream, -1L));
        }
        for (int partitionId = 0; partitionId < partitions; partitionId++) {
            int id = partitionId;
            List<Long> expected =
                    live.stream()
                            .filter(e -> e.partitionId == id)
                            .map(ModelEvent::sequence)
                            .toList();
            for (boolean isBackwards : new boolean[] {false, true}) {
                List<Long> seen = new ArrayList<>();
                store.scanPartition(
                        id,
                        new ScanRange(0, Long.MAX_VALUE, isBackwards),
                        Long.MAX_VALUE,
                        e ->
                                e.partitionKeyMostSignificantBits()
                                                == Tombstone.partitionKeyOf(id)
                                                        .mostSignificantBits()
                                        || seen.add(e.partitionSequence()));
                assertThat(isBackwards ? seen.reversed() : seen).isEqualTo(expected);
            }
        }
    }
}
