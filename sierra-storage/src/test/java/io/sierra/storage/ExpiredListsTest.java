package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.storage.check.CheckListener;
import io.sierra.storage.check.Finding;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.Faults;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.stats.StatsReader;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Indexes, the catalogue and checks follow when events expire. */
@DisplayName("lists, counts and checks of expired events")
@IntegrationTest
final class ExpiredListsTest {
    private static final String CATALOGUE = ExpiringStore.BUCKET + "/catalogue";
    private static final List<String> STREAMS =
            List.of(
                    "t-{1}größe",
                    "t-{1}客户", "u-{1}", "t-2", "t-3", "u-4", "u-5", "u-6", "t-7", "u-8");

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @SystemTest
    void listsAndCounts_followOrders_acrossMergesStartsAndCrashes(long seed) throws IOException {
        Random random = new Random(seed);
        try (ExpiringStore world = new ExpiringStore(3, seed)) {
            for (int step = 0; step < 400; step++) {
                String stream = STREAMS.get(random.nextInt(1 + random.nextInt(STREAMS.size())));
                switch (random.nextInt(50)) {
                    case 0, 1, 2 -> world.trim(stream, random.nextInt(30));
                    case 3 -> world.trimAll(stream);
                    case 4 -> world.expire("t-", random.nextInt(3), random.nextInt(60));
                    case 5, 6, 7 ->
                            world.append(
                                    STREAMS.get(random.nextInt(3)), STREAMS.get(random.nextInt(3)));
                    case 8, 9, 10 -> world.pass(ExpiringStore.DELAY_MILLIS / 2);
                    case 11, 12, 13, 14 -> world.compareTotals();
                    case 15 -> disturb(world, random);
                    default -> world.append(stream);
                }
                for (int i = random.nextInt(3); i > 0; i--) world.background.step(random);
            }
            world.carryOut();
            world.compareAll();
            assertThat(world.files(CATALOGUE)).noneMatch(path -> path.contains("expired"));
        }
    }

    private static void disturb(ExpiringStore world, Random random) throws IOException {
        switch (random.nextInt(4)) {
            case 0 -> world.restart();
            case 1 -> {
                world.carryOut();
                world.compareAll();
            }
            default -> {
                world.pass(ExpiringStore.DELAY_MILLIS);
                world.device.faults().crashAfter(random.nextInt(300));
                for (int i = 0; i < 40; i++) world.background.step(random);
                world.crash();
                var _ = world.verify();
            }
        }
    }

    /** Streams that lose their beginning, all of their events, and nothing, in several files. */
    private static ExpiringStore withOrders(long seed) throws IOException {
        ExpiringStore world = new ExpiringStore(1, seed);
        for (int i = 0; i < 15; i++) {
            world.append("t-größe");
            world.append(i < 10 ? "deleted-客户" : "u-1");
            world.append("t-größe");
            world.append("u-" + i % 3);
        }
        world.trim("t-größe", 5);
        world.trimAll("deleted-客户");
        world.settle();
        world.pass(ExpiringStore.DELAY_MILLIS);
        return world;
    }

    @Test
    @SystemTest
    void crashAtAnyPoint_takesEventsOffOnce() throws IOException {
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations += 23) {
            try (ExpiringStore world = withOrders(operations)) {
                world.device.faults().crashAfter(operations);
                isFinished = world.background.settle(60) && world.device.faults().isRunning();
                world.crash();
                var _ = world.verify();
                world.compareTotals();

                world.carryOut();
                world.compareAll();
            }
        }
    }

    @Test
    void fullDisk_holdsOrdersUp_untilThereIsRoom() throws IOException {
        for (int steps = 0; steps < 12; steps += 2) {
            try (ExpiringStore world = withOrders(steps)) {
                world.background.settle(steps);
                world.device.faults().failFrom(Faults.Operation.WRITE, 1);
                world.background.settle(20);
                world.compareTotals();
                world.device.faults().heal();

                world.carryOut();
                world.compareAll();
            }
        }
    }

    @Test
    void nameOfADeletedStream_leavesAllFiles_andCountsOnceInItsNextLife() throws IOException {
        try (ExpiringStore world = withOrders(1)) {
            assertThat(Markers.in(world.disk, "deleted-")).anyMatch(path -> path.endsWith(".cidx"));
            world.carryOut();

            assertThat(Markers.in(world.disk, "deleted-"))
                    .as("the order")
                    .hasSize(1)
                    .allMatch(path -> path.endsWith(".evts"));
            for (int i = 0; i < 25; i++) {
                world.append("deleted-客户");
                world.settle();
                world.compareTotals();
            }
            world.store.close();
            for (String path : world.files(CATALOGUE)) world.disk.delete(path);
            world.restart();
            world.settle();
            world.compareAll();
        }
    }

    @Test
    void otherSegments_areNotRead() throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            for (int i = 0; i < 200; i++) world.append(i < 20 ? "t-1" : "u-" + i % 7);
            world.trim("t-1", 0);
            world.restart();
            world.settle();
            for (int segment = 3; segment < 16; segment++) {
                world.device
                        .faults()
                        .failAt(Faults.Operation.OPEN, new SegmentId(0, segment, 0).dataFile());
            }

            world.carryOut();

            assertThat(world.device.faults().hits()).isZero();
            world.compareAll();
        }
    }

    @Test
    void totals_lagIfManyStreamsWait_butListsDoNot() throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            for (int i = 0; i < 300; i++) world.append("t-" + i);
            world.settle();
            world.compareTotals();
            world.expire("t-", 0, 10);

            world.compareList();
            assertThat(world.count(EventGrouping.NONE).streams()).isEqualTo(300);
            world.carryOut();
            world.compareAll();
        }
    }

    @Test
    void emptiedSegments_leaveLittle() throws IOException {
        int rounds = 20;
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            for (int round = 0; round < rounds; round++) {
                for (int i = 0; i < 30; i++) world.append("t-1");
                world.trim("t-1", 1);
                world.carryOut();
            }
            world.restart();
            world.settle();

            world.compareAll();
            int segments = world.store.bucket(0).status().segments();
            long bytes = 0;
            for (String path : world.files(ExpiringStore.BUCKET)) {
                if (path.endsWith("spare.evts")
                        || path.equals(new SegmentId(0, segments - 1, 0).dataFile())) continue;
                try (DeviceFile file = world.disk.open(path)) {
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

    private static ExpiringStore withEvents(int count) throws IOException {
        ExpiringStore world = new ExpiringStore(1, 1);
        for (int i = 0; i < count; i++) world.append("t-1");
        world.settle();
        return world;
    }

    /** The index of a later rewrite stands for one that lacks events. */
    @ParameterizedTest(name = "{0} events")
    @ValueSource(ints = {8, 15})
    void verify_indexWithoutALiveEvent_isDamage(int events) throws IOException {
        try (ExpiringStore world = withEvents(events)) {
            String path = new SegmentId(0, 0, 0).dataFile();
            world.trim("t-1", events - 2);
            world.carryOut();
            byte[] earlier = read(world.disk, path);
            world.trim("t-1", events - 3);
            world.carryOut();
            write(world.disk, path, earlier);

            assertThat(Heard.ofVerify(world.disk).findings)
                    .isNotEmpty()
                    .allMatch(finding -> finding.kind() == Finding.Kind.INDEX);
        }
    }

    @Test
    void verify_goneFramesWithoutAnOrder_areDamage() throws IOException {
        try (ExpiringStore trimmed = withEvents(25)) {
            MemoryDevice twin = new MemoryDevice();
            write(twin, MetaFile.PATH, read(trimmed.disk, MetaFile.PATH));
            for (String path : trimmed.files(ExpiringStore.BUCKET)) {
                twin.createDirectories(path.substring(0, path.lastIndexOf('/')));
                write(twin, path, read(trimmed.disk, path));
            }
            String path = new SegmentId(0, 0, 0).dataFile();
            trimmed.trim("t-1", 20);
            trimmed.carryOut();
            assertThat(Heard.ofVerifyWithoutHeap(trimmed.disk).findings).isEmpty();
            write(twin, path, read(trimmed.disk, path));

            assertThat(Heard.ofVerify(twin).findings)
                    .singleElement()
                    .asString()
                    .contains("events of partition 0 were removed by compaction, but no tombstone");
        }
    }

    @Test
    void stats_nameOnlyStreamsWithEvents() throws IOException {
        try (ExpiringStore world = withOrders(1)) {
            world.carryOut();

            assertThat(StatsReader.read(StoreFiles.open(world.disk), 20, _ -> {}).largestStreams())
                    .extracting(stream -> stream.name())
                    .containsExactlyInAnyOrder("t-größe", "u-0", "u-1", "u-2", "$erased");
            assertThat(Heard.ofVerifyWithoutHeap(world.disk).findings).isEmpty();
        }
    }

    @Test
    void damagedNoteOfExpiredEvents_hasTheCatalogueMadeAgain() throws IOException {
        try (ExpiringStore world = withOrders(1)) {
            List<String> notes = List.of();
            while (notes.size() < 3 && world.background.stepRebuilding()) {
                notes =
                        world.files(CATALOGUE).stream()
                                .filter(path -> path.contains("expired"))
                                .toList();
            }
            write(world.disk, notes.getLast(), new byte[10]);

            world.carryOut();
            world.compareAll();
        }
    }

    @Test
    void verify_besideARewrite_findsNothing() throws IOException {
        for (int reads = 1; reads < 12; reads += 2) {
            try (ExpiringStore world = withOrders(reads)) {
                int[] left = {reads};
                List<Finding> findings = new ArrayList<>();
                CheckListener listener =
                        new CheckListener() {
                            @Override
                            public void read(long lengthBytes) {
                                if (--left[0] == 0) world.settle();
                            }

                            @Override
                            public void found(Finding finding) {
                                findings.add(finding);
                            }

                            @Override
                            public void noted(String note) {}
                        };

                var _ = new StoreCheck(StoreFiles.open(world.disk), listener).verify(1);

                assertThat(findings).isEmpty();
            }
        }
    }
}
