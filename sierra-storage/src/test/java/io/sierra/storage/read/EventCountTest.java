package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the event counts of a multi-bucket store against a list of all appended events. */
final class EventCountTest {
    private static final int FAN_OUT = 2;
    private static final int MAX_STEPS = 1_000;
    private static final long MILLIS_PER_DAY = 86_400_000;
    private static final List<String> DAYS = List.of("1970-01-01", "1970-01-02", "1970-01-03");
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(8, 3);

    private final MemoryDevice disk = new MemoryDevice();
    private final Random random = new Random(7);
    private final List<Appended> appended = new ArrayList<>();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(FAN_OUT);
    private EventStore store;

    private record Appended(String stream, PartitionKey key, String name, String day) {}

    @BeforeEach
    void open() throws IOException {
        background = new ManuallySteppedExecutors(FAN_OUT);
        store =
                TestStores.open(
                        disk,
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        InstantSource.system(),
                        1);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    /** Appends one to three events to streams that share a partition key. */
    private void append() {
        String category = random.nextBoolean() ? "order-" : "user-";
        PartitionKey key = keyIn(random.nextInt(5));
        List<NewEvent> events = new ArrayList<>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            String stream = category + random.nextInt(10);
            String name = "name-" + random.nextInt(4);
            int day = random.nextInt(DAYS.size());
            events.add(
                    new NewEvent(
                            StreamId.of(stream),
                            TestEventFactory.utf8(name),
                            null,
                            new ExpectedVersion.Any(),
                            day * MILLIS_PER_DAY + random.nextInt((int) MILLIS_PER_DAY),
                            new byte[(int) StoreOptions.MIN_SEGMENT_BYTES / 9],
                            new byte[0]));
            appended.add(new Appended(stream, key, name, DAYS.get(day)));
        }
        assertThat(store.append(key, events)).isInstanceOf(AppendResult.Appended.class);
    }

    private static PartitionKey keyIn(int partitionId) {
        return PartitionKey.of(new UUID(0, Long.MIN_VALUE | (long) partitionId << 46));
    }

    private EventCounts count(String prefix, EventGrouping by) throws IOException {
        long[] ends = new long[OPTIONS.partitioning().partitionCount()];
        for (int id = 0; id < ends.length; id++) ends[id] = store.engine().reader().watermark(id);
        return store.engine().reader().countEvents(TestEventFactory.utf8(prefix), by, ends);
    }

    private void check() throws IOException {
        for (String prefix : List.of("", "order-", "user-3", "nosuch")) {
            List<Appended> expected =
                    appended.stream().filter(event -> event.stream.startsWith(prefix)).toList();
            Set<String> streams = new HashSet<>();
            expected.forEach(event -> streams.add(event.stream + " " + event.key));
            assertThat(count(prefix, EventGrouping.NONE))
                    .isEqualTo(new EventCounts(streams.size(), expected.size(), new TreeMap<>()));
            assertThat(count(prefix, EventGrouping.NAME))
                    .isEqualTo(
                            new EventCounts(
                                    streams.size(),
                                    expected.size(),
                                    group(expected, Appended::name)));
            assertThat(count(prefix, EventGrouping.DAY))
                    .isEqualTo(
                            new EventCounts(
                                    streams.size(),
                                    expected.size(),
                                    group(expected, Appended::day)));
        }
    }

    private static SortedMap<String, Long> group(
            List<Appended> events, Function<Appended, String> by) {
        SortedMap<String, Long> groups = new TreeMap<>();
        events.forEach(event -> groups.merge(by.apply(event), 1L, Long::sum));
        return groups;
    }

    /** Some events are in catalogue files, and others are only in the log. */
    @Test
    void counts_alwaysMatchTheAppendedEvents() throws IOException {
        check();
        for (int n = 0; n < 120; n++) {
            append();
            for (int steps = random.nextInt(4); steps > 0; steps--) {
                var _ = background.step(random);
            }
            if (n % 5 == 0) check();
        }
        assertThat(background.settle(MAX_STEPS)).isTrue();
        assertThat(disk.list("buckets/00001/catalogue")).isNotEmpty();
        check();
    }

    @Test
    void counts_surviveARestart() throws IOException {
        for (int n = 0; n < 60; n++) {
            append();
            if (n % 20 == 0) {
                close();
                open();
                check();
            }
            assertThat(background.settle(MAX_STEPS)).isTrue();
        }
        check();
    }
}
