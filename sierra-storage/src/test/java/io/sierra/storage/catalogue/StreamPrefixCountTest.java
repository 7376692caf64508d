package io.sierra.storage.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests counts and lists of many streams, whose catalogue spans parts, merged files and memory. */
@SystemTest
final class StreamPrefixCountTest {
    private static final int PARTITIONS = 5;
    private static final int MAX_STEPS = 10_000;
    private static final String DIRECTORY = "buckets/00000/catalogue";
    private static final List<String> BEGINNINGS =
            List.of(
                    "order-",
                    "order-1",
                    "größe-",
                    "客户",
                    "o",
                    "order-with-a-long-common-beginning-");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(PARTITIONS, 1)
                    .withSegmentSizeBytes(4 << 20)
                    .withIndexBytes(2 << 20);
    private static final SegmentSizeThresholds LENGTHS =
            new SegmentSizeThresholds(Long.MAX_VALUE, Long.MAX_VALUE, 3_000, /* maxParts= */ 4);

    /** For each stream name, the number of events in each partition. */
    private final NavigableMap<String, int[]> streams = new TreeMap<>();

    private MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private EventStore store;

    @BeforeEach
    void open() throws IOException {
        background = new ManuallySteppedExecutors(2);
        store =
                TestStores.open(
                        disk, OPTIONS, LENGTHS, background, InstantSource.system(), streams.size());
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void append(Random random) {
        int partitionId = random.nextInt(PARTITIONS);
        List<NewEvent> events = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            String name = name(random);
            events.add(TestEventFactory.event(name, ""));
            streams.computeIfAbsent(name, _ -> new int[PARTITIONS])[partitionId]++;
        }
        assertThat(store.append(TestStore.key(partitionId), events))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static String name(Random random) {
        return BEGINNINGS.get(random.nextInt(BEGINNINGS.size()))
                + random.nextInt(random.nextBoolean() ? 30 : 1_000_000);
    }

    private void check(Random random) throws IOException {
        for (int i = 0; i < 12; i++) {
            String name = name(random);
            long[] ends = new long[PARTITIONS];
            Arrays.setAll(
                    ends, id -> random.nextInt(4) == 0 ? 0 : store.engine().reader().watermark(id));
            check(name.substring(0, 1 + random.nextInt(name.length())), ends);
        }
    }

    private void check(String prefix, long[] ends) throws IOException {
        List<String> expected = new ArrayList<>();
        long events = 0;
        for (var stream : streams.subMap(prefix, prefix + Character.MAX_VALUE).entrySet()) {
            for (int id = 0; id < PARTITIONS; id++) {
                int count = ends[id] == 0 ? 0 : stream.getValue()[id];
                if (count > 0) expected.add(stream.getKey() + " " + id + " " + (count - 1));
                events += count;
            }
        }
        byte[] utf8 = TestEventFactory.utf8(prefix);
        assertThat(store.engine().reader().countEvents(utf8, EventGrouping.NONE, ends))
                .as(prefix)
                .isEqualTo(new EventCounts(expected.size(), events, new TreeMap<>()));
        List<String> listed =
                store
                        .engine()
                        .reader()
                        .listStreams(new StreamNameRange(utf8, new byte[0]), 200, ends)
                        .streams()
                        .stream()
                        .map(s -> s.streamId() + " " + s.partitionId() + " " + s.lastVersion())
                        .toList();
        assertThat(listed).hasSizeGreaterThanOrEqualTo(Math.min(200, expected.size()));
        assertThat(listed).isEqualTo(expected.subList(0, listed.size()));
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(1, 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void eachEventIsCountedOnce_acrossMergesCrashesAndCorruption(long seed) throws IOException {
        Random random = new Random(seed);
        for (int round = 0; round < TestScale.sampled(52, 130); round++) {
            append(random);
            for (int steps = random.nextInt(4); steps > 0; steps--) {
                var _ = background.step(random);
            }
            var _ = background.stepSealing();
            if (round % 10 == 0) check(random);
            if (round % 17 == 16) crash(random);
        }
        assertThat(background.settle(MAX_STEPS)).isTrue();
        check(random);
    }

    private void crash(Random random) throws IOException {
        MemoryDevice after = disk.crash(random);
        try {
            store.close();
        } catch (IOException _) {
            // expected after the crash
        }
        disk = after;
        List<String> files =
                disk.list(DIRECTORY).stream().filter(name -> !name.endsWith(".sel")).toList();
        if (!files.isEmpty() && random.nextBoolean()) {
            disk.delete(DIRECTORY + "/" + files.get(random.nextInt(files.size())));
        }
        open();
    }

    /** A corrupt block in the middle of the range would fail the count if it were read. */
    @Test
    void prefixCount_readsOnlyTheFirstAndLastBlocksOfItsRange() throws IOException {
        Random random = new Random(1);
        while (!disk.list(DIRECTORY).contains("0000000000-0000000003.cidx")) {
            append(random);
            assertThat(background.settle(MAX_STEPS)).isTrue();
        }
        String path = DIRECTORY + "/0000000000-0000000003.cidx";
        String bytes = new String(AtomicFile.read(disk, path), StandardCharsets.ISO_8859_1);
        long[] ends = new long[PARTITIONS];
        Arrays.setAll(ends, store.engine().reader()::watermark);
        check("o", ends); // caches the first rows of some blocks
        disk.flipBits(path, bytes.indexOf("order-5"), 1);

        check("o", ends);
        check("o".repeat(300), ends);
    }
}
