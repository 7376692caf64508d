package io.sierra.storage.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.stats.StatsReader;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.ExpiryFixture;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests stream lists, event counts and {@code verify} after events have expired. */
@IntegrationTest
final class CatalogueExpiryTest {
    private static final String CATALOGUE = ExpiryFixture.BUCKET + "/catalogue";
    private static final List<String> STREAMS =
            List.of(
                    "t-{1}größe",
                    "t-{1}客户", "u-{1}", "t-2", "t-3", "u-4", "u-5", "u-6", "t-7", "u-8");

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @SystemTest
    void listsAndCounts_reflectTrimsAcrossMergesRestartsAndCrashes(long seed) throws IOException {
        Random random = new Random(seed);
        try (ExpiryFixture fixture = new ExpiryFixture(3, seed)) {
            for (int step = 0; step < 400; step++) {
                String stream = STREAMS.get(random.nextInt(1 + random.nextInt(STREAMS.size())));
                switch (random.nextInt(50)) {
                    case 0, 1, 2 -> fixture.trim(stream, random.nextInt(30));
                    case 3 -> fixture.trimAll(stream);
                    case 4 -> fixture.expire("t-", random.nextInt(3), random.nextInt(60));
                    case 5, 6, 7 ->
                            fixture.append(
                                    STREAMS.get(random.nextInt(3)), STREAMS.get(random.nextInt(3)));
                    case 8, 9, 10 -> fixture.pass(ExpiryFixture.DELAY_MILLIS / 2);
                    case 11, 12, 13, 14 -> fixture.compareTotals();
                    case 15 -> disturb(fixture, random);
                    default -> fixture.append(stream);
                }
                for (int i = random.nextInt(3); i > 0; i--) fixture.background.step(random);
            }
            fixture.compactAll();
            fixture.compareAll();
            assertThat(fixture.files(CATALOGUE)).noneMatch(path -> path.contains("expired"));
        }
    }

    private static void disturb(ExpiryFixture fixture, Random random) throws IOException {
        switch (random.nextInt(4)) {
            case 0 -> fixture.restart();
            case 1 -> {
                fixture.compactAll();
                fixture.compareAll();
            }
            default -> {
                fixture.pass(ExpiryFixture.DELAY_MILLIS);
                fixture.device.faults().crashAfter(random.nextInt(300));
                for (int i = 0; i < 40; i++) fixture.background.step(random);
                fixture.crash();
                var _ = fixture.verify();
            }
        }
    }

    /** Returns a store with trimmed, deleted and untouched streams in several segments. */
    private static ExpiryFixture withTombstones(long seed) throws IOException {
        ExpiryFixture fixture = new ExpiryFixture(1, seed);
        for (int i = 0; i < 15; i++) {
            fixture.append("t-größe");
            fixture.append(i < 10 ? "deleted-客户" : "u-1");
            fixture.append("t-größe");
            fixture.append("u-" + i % 3);
        }
        fixture.trim("t-größe", 5);
        fixture.trimAll("deleted-客户");
        fixture.settle();
        fixture.pass(ExpiryFixture.DELAY_MILLIS);
        return fixture;
    }

    @Test
    @SystemTest
    void crashAtAnyPoint_subtractsExpiredEventsExactlyOnce() throws IOException {
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations += 23) {
            try (ExpiryFixture fixture = withTombstones(operations)) {
                fixture.device.faults().crashAfter(operations);
                isFinished = fixture.background.settle(60) && fixture.device.faults().isRunning();
                fixture.crash();
                var _ = fixture.verify();
                fixture.compareTotals();

                fixture.compactAll();
                fixture.compareAll();
            }
        }
    }

    /** The directory has a file for each segment, so a listing is slow in an old store. */
    @Test
    void laterCompaction_doesNotListTheDirectory() throws IOException {
        try (ExpiryFixture fixture = withTombstones(1)) {
            fixture.compactAll();
            fixture.trim("t-größe", 10);
            fixture.settle();
            fixture.device.faults().failAt(DiskFaultInjector.Operation.LIST, CATALOGUE);

            fixture.compactAll();

            assertThat(fixture.device.faults().hits()).isZero();
            fixture.device.faults().heal();
            fixture.compareAll();
        }
    }

    @Test
    @SystemTest
    void failingWrites_delayCompactionUntilTheDiskRecovers() throws IOException {
        for (int steps = 0; steps < 12; steps += 2) {
            try (ExpiryFixture fixture = withTombstones(steps)) {
                fixture.background.settle(steps);
                fixture.device.faults().failFrom(DiskFaultInjector.Operation.WRITE, 1);
                fixture.background.settle(20);
                fixture.compareTotals();
                fixture.device.faults().heal();

                fixture.compactAll();
                fixture.compareAll();
            }
        }
    }

    @Test
    void deletedStream_isUnlistedAndCountedOnceWhenRecreated() throws IOException {
        try (ExpiryFixture fixture = withTombstones(1)) {
            assertThat(DiskContentSearcher.in(fixture.disk, "deleted-"))
                    .anyMatch(path -> path.endsWith(".cidx"));
            fixture.compactAll();

            assertThat(DiskContentSearcher.in(fixture.disk, "deleted-"))
                    .as("the tombstone")
                    .hasSize(1)
                    .allMatch(path -> path.endsWith(".evts"));
            for (int i = 0; i < 25; i++) {
                fixture.append("deleted-客户");
                fixture.settle();
                fixture.compareTotals();
            }
            fixture.store.close();
            for (String path : fixture.files(CATALOGUE)) fixture.disk.delete(path);
            fixture.restart();
            fixture.settle();
            fixture.compareAll();
        }
    }

    @Test
    void compaction_doesNotReadUnaffectedSegments() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            for (int i = 0; i < 200; i++) fixture.append(i < 20 ? "t-1" : "u-" + i % 7);
            fixture.trim("t-1", 0);
            fixture.restart();
            fixture.settle();
            for (int segment = 3; segment < 16; segment++) {
                fixture.device
                        .faults()
                        .failAt(
                                DiskFaultInjector.Operation.OPEN,
                                new SegmentId(0, segment, 0).dataFile());
            }

            fixture.compactAll();

            assertThat(fixture.device.faults().hits()).isZero();
            fixture.compareAll();
        }
    }

    @Test
    @SystemTest
    void withManyPendingExpiries_totalsLagButStreamListsStayExact() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            for (int i = 0; i < 300; i++) fixture.append("t-" + i);
            fixture.settle();
            fixture.compareTotals();
            fixture.expire("t-", 0, 10);

            fixture.compareList();
            assertThat(fixture.count(EventGrouping.NONE).streams()).isEqualTo(300);
            fixture.compactAll();
            fixture.compareAll();
        }
    }

    @Test
    @SystemTest
    void fullyTrimmedSegments_takeLittleDiskSpace() throws IOException {
        int rounds = 20;
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            for (int round = 0; round < rounds; round++) {
                for (int i = 0; i < 30; i++) fixture.append("t-1");
                fixture.trim("t-1", 1);
                fixture.compactAll();
            }
            fixture.restart();
            fixture.settle();

            fixture.compareAll();
            int segments = fixture.store.engine().bucket(0).status().segments();
            long bytes = 0;
            for (String path : fixture.files(ExpiryFixture.BUCKET)) {
                if (path.endsWith("spare.evts")
                        || path.equals(new SegmentId(0, segments - 1, 0).dataFile())) continue;
                try (DeviceFile file = fixture.disk.open(path)) {
                    bytes += file.size();
                }
            }
            assertThat(segments).isGreaterThanOrEqualTo(rounds);
            assertThat(bytes / segments).isLessThan(2_000);
        }
    }

    private static byte[] read(Device disk, String path) throws IOException {
        try (DeviceFile file = disk.open(path)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    private static void write(Device disk, String path, byte[] bytes) throws IOException {
        disk.delete(path);
        try (DeviceFile file = disk.create(path)) {
            file.write(ByteBuffer.wrap(bytes), 0);
        }
    }

    private static ExpiryFixture withEvents(int count) throws IOException {
        ExpiryFixture fixture = new ExpiryFixture(1, 1);
        for (int i = 0; i < count; i++) fixture.append("t-1");
        fixture.settle();
        return fixture;
    }

    /** Simulates missing index entries by using the index from a later compaction. */
    @ParameterizedTest(name = "{0} events")
    @ValueSource(ints = {8, 15})
    void verify_indexThatLacksALiveEvent_isReportedAsCorrupt(int events) throws IOException {
        try (ExpiryFixture fixture = withEvents(events)) {
            String path = new SegmentId(0, 0, 0).dataFile();
            fixture.trim("t-1", events - 2);
            fixture.compactAll();
            byte[] earlier = read(fixture.disk, path);
            fixture.trim("t-1", events - 3);
            fixture.compactAll();
            write(fixture.disk, path, earlier);

            assertThat(CheckFindingRecorder.ofVerify(fixture.disk).findings)
                    .isNotEmpty()
                    .allMatch(finding -> finding.kind() == StoreCheckFinding.Kind.INDEX);
        }
    }

    @Test
    void verify_removedEventsWithoutATombstone_areReportedAsCorrupt() throws IOException {
        try (ExpiryFixture trimmed = withEvents(25)) {
            MemoryDevice twin = new MemoryDevice();
            write(twin, StoreMetadata.PATH, read(trimmed.disk, StoreMetadata.PATH));
            for (String path : trimmed.files(ExpiryFixture.BUCKET)) {
                twin.createDirectories(path.substring(0, path.lastIndexOf('/')));
                write(twin, path, read(trimmed.disk, path));
            }
            String path = new SegmentId(0, 0, 0).dataFile();
            trimmed.trim("t-1", 20);
            trimmed.compactAll();
            assertThat(CheckFindingRecorder.ofVerifyWithoutHeap(trimmed.disk).findings).isEmpty();
            write(twin, path, read(trimmed.disk, path));

            assertThat(CheckFindingRecorder.ofVerify(twin).findings)
                    .singleElement()
                    .asString()
                    .contains("events of partition 0 were removed by compaction, but no tombstone");
        }
    }

    @Test
    void stats_listOnlyStreamsThatHaveEvents() throws IOException {
        try (ExpiryFixture fixture = withTombstones(1)) {
            fixture.compactAll();

            assertThat(
                            StatsReader.read(StoreFiles.open(fixture.disk), 20, _ -> {})
                                    .largestStreams())
                    .extracting(stream -> stream.name())
                    .containsExactlyInAnyOrder("t-größe", "u-0", "u-1", "u-2", "$erased");
            assertThat(CheckFindingRecorder.ofVerifyWithoutHeap(fixture.disk).findings).isEmpty();
        }
    }

    @Test
    void corruptExpiryRecord_triggersACatalogueRebuild() throws IOException {
        try (ExpiryFixture fixture = withTombstones(1)) {
            List<String> notes = List.of();
            while (notes.size() < 3 && fixture.background.stepRebuilding()) {
                notes =
                        fixture.files(CATALOGUE).stream()
                                .filter(path -> path.contains("expired"))
                                .toList();
            }
            write(fixture.disk, notes.getLast(), new byte[10]);

            fixture.compactAll();
            fixture.compareAll();
        }
    }

    @Test
    @SystemTest
    void verify_duringCompaction_reportsNoCorruption() throws IOException {
        for (int reads = 1; reads < 12; reads += 2) {
            try (ExpiryFixture fixture = withTombstones(reads)) {
                int[] left = {reads};
                List<StoreCheckFinding> findings = new ArrayList<>();
                StoreCheckListener listener =
                        new StoreCheckListener() {
                            @Override
                            public void onBytesRead(long lengthBytes) {
                                if (--left[0] == 0) fixture.settle();
                            }

                            @Override
                            public void onFinding(StoreCheckFinding finding) {
                                findings.add(finding);
                            }

                            @Override
                            public void onNote(String note) {}
                        };

                var _ = new StoreCheck(StoreFiles.open(fixture.disk), listener).verify(1);

                assertThat(findings).isEmpty();
            }
        }
    }
}
