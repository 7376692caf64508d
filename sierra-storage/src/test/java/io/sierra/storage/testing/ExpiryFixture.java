package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckTotals;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventCountAccumulator;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A one-bucket store with a manual clock and background work, and a model of its events. */
public final class ExpiryFixture implements AutoCloseable {
    public static final long DELAY_MILLIS = 3_600_000;
    public static final String BUCKET = "buckets/00000";
    private static final long DAY_MILLIS = 86_400_000;
    private static final int SETTLE_LIMIT = 5_000;
    private static final byte[] NOTHING = {};

    /** An event that the store must still have. */
    private record LiveEvent(
            String stream, long version, int partitionId, long sequence, String name, long day) {}

    private final List<LiveEvent> kept = new ArrayList<>();
    private final int partitions;
    private final Random random;
    private long nowMillis = 1_700_000_000_000L;
    private long expired;

    public MemoryDevice disk = new MemoryDevice();
    public FaultyDevice device = new FaultyDevice(disk);
    public ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    public EventStore store;

    public ExpiryFixture(int partitions, long seed) throws IOException {
        this.partitions = partitions;
        this.random = new Random(seed);
        store = open();
    }

    private EventStore open() throws IOException {
        device = new FaultyDevice(disk);
        background = new ManuallySteppedExecutors(2);
        return TestStores.open(
                device,
                TestOptions.smallSegments(partitions, 1).withEraseDelayMillis(DELAY_MILLIS),
                new SegmentSizeThresholds(
                        Long.MAX_VALUE, Long.MAX_VALUE, /* maxEvents= */ 5, /* maxParts= */ 2),
                background,
                (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                random.nextLong());
    }

    public void restart() throws IOException {
        store.close();
        store = open();
    }

    /** Simulates a power loss and reopens the store. */
    public void crash() throws IOException {
        device.faults().crashAfter(0);
        try {
            store.close();
        } catch (IOException _) {
            // expected after the crash
        }
        disk = disk.crash(random);
        store = open();
    }

    /** Appends one transaction, to streams of one partition key. */
    public void append(String... streams) {
        settleIndexes();
        List<NewEvent> events = new ArrayList<>();
        for (String stream : streams) {
            events.add(
                    new NewEvent(
                            StreamId.of(stream),
                            TestEventFactory.utf8("Named" + random.nextInt(3)),
                            null,
                            ExpectedVersion.any(),
                            random.nextInt(3) * DAY_MILLIS,
                            new byte[random.nextInt(1_000)],
                            NOTHING));
        }
        PartitionKey key = store.partitionKeyOf(events.getFirst().streamId());
        var result = (AppendResult.Appended) store.append(key, events);
        for (int i = 0; i < streams.length; i++) {
            kept.add(
                    new LiveEvent(
                            streams[i],
                            result.events().get(i).streamVersion(),
                            store.partitioning().partitionOf(key),
                            result.firstPartitionSequence() + i,
                            new String(events.get(i).name(), StandardCharsets.UTF_8),
                            events.get(i).timestampMillis() / DAY_MILLIS));
        }
    }

    private void settleIndexes() {
        boolean hasMore = true;
        while (hasMore) hasMore = background.stepSealing();
    }

    public void trim(String stream, int keep) throws IOException {
        settleIndexes();
        long before = store.streamVersion(StreamId.of(stream)) + 1 - keep;
        store.trim(StreamId.of(stream), before);
        forget(event -> event.stream.equals(stream) && event.version < before);
    }

    public void trimAll(String stream) throws IOException {
        settleIndexes();
        store.trimAll(StreamId.of(stream));
        forget(event -> event.stream.equals(stream) || event.stream.equals(stream + "~"));
    }

    /** Expires a partition's events with a stream prefix, except within its newest events. */
    public void expire(String prefix, int partitionId, int newest) {
        settleIndexes();
        long end = store.engine().reader().watermark(partitionId) - newest;
        assertThat(
                        store.append(
                                Tombstone.partitionKeyOf(partitionId),
                                List.of(
                                        ExpiryTombstoneFactory.createPrefixExpiry(
                                                partitionId, prefix, List.of(), 0, end))))
                .isInstanceOf(AppendResult.Appended.class);
        forget(event ->
                event.partitionId == partitionId
                        && event.sequence < end
                        && event.stream.startsWith(prefix));
    }

    private void forget(Predicate<LiveEvent> isExpired) {
        expired += kept.stream().filter(isExpired).count();
        kept.removeIf(isExpired);
    }

    /** Advances the clock and runs the bucket's maintenance. */
    public void pass(long millis) throws IOException {
        nowMillis += millis;
        store.engine().bucket(0).runMaintenance();
    }

    public void settle() {
        assertThat(background.settle(SETTLE_LIMIT)).isTrue();
    }

    /** Compacts until all tombstones are applied and no longer in effect for readers. */
    public void compactAll() throws IOException {
        for (int i = 0; i < 4; i++) {
            settle();
            pass(DELAY_MILLIS);
        }
        settle();
        assertThat(store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
    }

    private EventCounts count(String prefix, EventGrouping by) throws IOException {
        return store.engine()
                .reader()
                .countEvents(
                        TestEventFactory.utf8(prefix),
                        by,
                        store.engine().reader().watermarks(store.partitioning()));
    }

    /** Counts events, excluding system streams. */
    public EventCounts count(EventGrouping by) throws IOException {
        EventCountAccumulator tally = new EventCountAccumulator();
        tally.add(count("", by));
        tally.subtract(count("$", by));
        return tally.counts();
    }

    private EventCounts expected(String prefix, EventGrouping by) throws IOException {
        List<LiveEvent> events =
                kept.stream().filter(event -> event.stream.startsWith(prefix)).toList();
        EventCountAccumulator tally = new EventCountAccumulator();
        tally.add(events.stream().map(LiveEvent::stream).distinct().count(), events.size());
        for (LiveEvent event : events) {
            if (by == EventGrouping.NAME)
                tally.addCountForName(TestEventFactory.utf8(event.name), 1);
            if (by == EventGrouping.DAY) tally.addCountForDay(event.day, 1);
        }
        return tally.counts();
    }

    /** Compares the stream list, which never lags, with the model. */
    public void compareList() throws IOException {
        Map<String, Long> listed = new HashMap<>();
        StreamListPage page =
                store.engine()
                        .reader()
                        .listStreams(
                                StreamNameRange.ALL,
                                1_000,
                                store.engine().reader().watermarks(store.partitioning()));
        page.streams().forEach(stream -> listed.put(stream.streamId().toString(), stream.events()));
        listed.remove(Tombstone.STREAM.toString());
        assertThat(listed)
                .isEqualTo(
                        kept.stream()
                                .collect(
                                        Collectors.groupingBy(
                                                LiveEvent::stream, Collectors.counting())));
    }

    /** Compares the list and the totals, which are exact while few tombstones are pending. */
    public void compareTotals() throws IOException {
        compareList();
        assertThat(count(EventGrouping.NONE)).isEqualTo(expected("", EventGrouping.NONE));
        assertThat(count("t-", EventGrouping.NONE)).isEqualTo(expected("t-", EventGrouping.NONE));
        assertThat(count("t-", EventGrouping.NAME)).isEqualTo(expected("t-", EventGrouping.NAME));
    }

    /** Compares everything with the model. All tombstones must have been applied. */
    public void compareAll() throws IOException {
        compareTotals();
        assertThat(count(EventGrouping.NAME)).isEqualTo(expected("", EventGrouping.NAME));
        assertThat(count(EventGrouping.DAY)).isEqualTo(expected("", EventGrouping.DAY));
        StoreCheckTotals counts = verify();
        EventCounts all = count("", EventGrouping.NONE);
        assertThat(counts.events()).isEqualTo(all.events());
        assertThat(counts.streams()).isEqualTo(all.streams());
        assertThat(counts.gone()).isEqualTo(expired);
    }

    /** Asserts that {@code verify} and the scrub find no corruption. */
    public StoreCheckTotals verify() throws IOException {
        CheckFindingRecorder recorder = new CheckFindingRecorder();
        StoreCheck check = new StoreCheck(StoreFiles.open(disk), recorder);
        StoreCheckTotals counts = check.verify(1);
        var _ = check.scrub();
        assertThat(recorder.findings).isEmpty();
        assertThat(recorder.notes).noneMatch(note -> note.contains("lost"));
        return counts;
    }

    public List<String> files(String directory) throws IOException {
        List<String> paths = new ArrayList<>();
        for (String name : disk.list(directory)) {
            String path = directory + "/" + name;
            paths.addAll(name.contains(".") ? List.of(path) : files(path));
        }
        return paths;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
