package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.EventId;
import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.ScratchDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Skipping index tables must save filter probes, and never hide an event id. */
class EventIdLookupTest {
    private static final String BUCKET = "buckets/00000";
    private static final int EVENTS_EACH = 10;
    private static final long YEAR_MILLIS = 365L * 24 * 3_600_000;
    private static final long MAX_MILLIS = (1L << 48) - 1;

    /** Gives the ids two filter halves with a capacity of 85 each. */
    private static final int FILTER_BYTES = 1_024;

    private final MemoryDevice device = new MemoryDevice();
    private final ManualExecutor background = new ManualExecutor();
    private final MappingCache mappings = new MappingCache(device, 1_000);
    private final List<List<Event>> segments = new ArrayList<>();
    private final Set<EventId> stored = new LinkedHashSet<>();
    private final Random random = new Random(1);
    private long nowMillis = 1_800_000_000_000L;
    private BucketIndex index;

    @BeforeEach
    void open() throws IOException {
        open(/* fanOut= */ 64);
    }

    private void open(int fanOut) throws IOException {
        IndexOptions options =
                new IndexOptions(
                        background,
                        background,
                        background,
                        background,
                        background,
                        fanOut,
                        0,
                        1,
                        1,
                        FILTER_BYTES,
                        64);
        SegmentEventSource frames =
                (segment, sink) -> {
                    segments.get(segment).forEach(sink::accept);
                    return 0;
                };
        index = BucketIndex.open(device, mappings, BUCKET, segments.size(), frames, options);
    }

    @AfterEach
    void close() {
        index.close();
        mappings.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void lookups_matchAPlainSet(long seed) throws IOException {
        random.setSeed(seed);
        int fanOut = 1 << seed;
        index.close();
        open(fanOut);
        List<Supplier<EventId>> sources = List.of(this::freshId, this::randomId, this::anyId);
        for (int step = 0; step < 40; step++) {
            addSegments(1, sources.get(random.nextInt(sources.size())));
            background.runAll(random.nextInt(6));
            switch (random.nextInt(12)) {
                case 0 -> {
                    index.close();
                    open(fanOut);
                }
                case 1 -> addSegmentOfOlderRelease(fanOut);
                case 2 -> {
                    int segment = random.nextInt(segments.size());
                    index.rebuild(segment, segment);
                }
                case 3 -> {
                    background.runAll(100);
                    index.reindexAfterCompaction(random.nextInt(segments.size()));
                    index.scheduleStaleIndexRewrites();
                }
                default -> {}
            }
            assertMatchesSet();
        }
    }

    @Test
    void freshId_probesOnlyTheTablesThatCanHoldIt() throws IOException {
        addSegments(5, this::freshId);
        addSegments(5, this::randomId);
        assertThat(probesFor(this::freshId)).isZero();

        addSegments(1, () -> idAt(nowMillis + YEAR_MILLIS));
        addSegmentOfOlderRelease(/* fanOut= */ 64);
        addSegments(5, this::freshId);
        assertThat(probesFor(this::freshId)).isEqualTo(2);

        index.rebuild(11, 11);
        assertThat(probesFor(this::freshId)).isEqualTo(1);
    }

    @Test
    void randomId_skipsTheNewestTables() throws IOException {
        addSegments(12, this::randomId);

        assertThat(probesFor(this::randomId)).isLessThan(0.5);
    }

    @Test
    void mergeWithATableOfAnOlderRelease_staysUnknown() throws IOException {
        addSegmentOfOlderRelease(/* fanOut= */ 4);
        addSegments(7, this::freshId);

        assertThat(probesFor(this::freshId)).isEqualTo(1);
        assertThat(index.status().runs()).isEqualTo(2);
        assertThat(index.status().rebuilds()).isZero();
    }

    @Test
    void check_acceptsAnUnknownTime_butNotAWrongOne() throws IOException {
        addSegmentOfOlderRelease(/* fanOut= */ 64);
        IndexCheck check = new IndexCheck(device, BUCKET);
        TemporarySegmentIndex frames =
                new TemporarySegmentIndex(check, 0, new ScratchDirectory(), Long.MAX_VALUE);
        segments.getFirst().forEach(frames.writableIndex()::accept);
        assertThat(check.verifySegmentIndex(frames, 0)).isEmpty();

        IndexFileId id = new IndexFileId(BUCKET, IndexKind.EVENT, 0, 0);
        new IndexBuilder(device, () -> false)
                .writeEvents(
                        IndexFileHeader.of(id, 0, EVENTS_EACH, 0)
                                .withNewestIdTime(EventIdTimestamp.NONE),
                        frames.writableIndex().events().cursor(0));

        assertThat(check.verifySegmentIndex(frames, 0))
                .extracting(IndexCheck.Problem::fileOffset)
                .containsExactly(56L);
    }

    private EventId idAt(long millis) {
        return EventId.generate(millis, /* partitionHash= */ 0, random);
    }

    private EventId freshId() {
        return idAt(++nowMillis);
    }

    private EventId randomId() {
        return new EventId((random.nextLong() & ~0xF000L) | 0x4000L, random.nextLong());
    }

    private EventId anyId() {
        return switch (random.nextInt(20)) {
            case 0 -> idAt(0);
            case 1 -> idAt(MAX_MILLIS);
            case 2, 3 -> idAt(nowMillis + random.nextLong(-9 * YEAR_MILLIS, 9 * YEAR_MILLIS));
            case 4, 5, 6 -> new EventId(random.nextLong(), random.nextLong());
            default -> idAt(nowMillis);
        };
    }

    private void addSegments(int count, Supplier<EventId> ids) {
        for (int i = 0; i < count; i++) {
            index.seal(fill(index.beginSegment(segments.size()), ids), 0);
        }
    }

    private void addSegmentOfOlderRelease(int fanOut) throws IOException {
        index.close();
        int segment = segments.size();
        OpenIndex open = fill(new OpenIndex(segment), this::freshId);
        device.createDirectories(IndexPaths.directory(BUCKET, segment, segment));
        for (IndexKind kind : IndexKind.values()) {
            new IndexBuilder(device, () -> false)
                    .withoutIdTimes()
                    .write(new IndexFileId(BUCKET, kind, segment, segment), open, 0);
        }
        open(fanOut);
    }

    private OpenIndex fill(OpenIndex open, Supplier<EventId> ids) {
        List<Event> events = new ArrayList<>();
        for (int i = 0; i < EVENTS_EACH; i++) {
            long n = stored.size();
            EventId id = ids.get();
            stored.add(id);
            events.add(
                    new Event(
                            0,
                            n,
                            1,
                            1,
                            n,
                            true,
                            id.mostSignificantBits(),
                            id.leastSignificantBits(),
                            64 + 8L * i));
        }
        events.forEach(open::accept);
        segments.add(events);
        return open;
    }

    /** Looks up all stored ids and some others, singly and in one batch. */
    private void assertMatchesSet() throws IOException {
        List<EventId> ids = new ArrayList<>(stored);
        Stream.generate(this::anyId).limit(20).forEach(ids::add);
        IndexPrefetchBatch batch = new IndexPrefetchBatch(ids.size());
        ids.forEach(
                id -> batch.addEventLookup(id.mostSignificantBits(), id.leastSignificantBits()));
        index.prefetch(batch);
        for (int n = 0; n < ids.size(); n++) {
            EventId id = ids.get(n);
            assertThat(stored.contains(id))
                    .as("%s", id)
                    .isEqualTo(isFound(id))
                    .isEqualTo(batch.location(n) != FrameLocation.NONE);
        }
    }

    private boolean isFound(EventId id) throws IOException {
        return index.findEvent(id.mostSignificantBits(), id.leastSignificantBits(), _ -> true);
    }

    private double probesFor(Supplier<EventId> newIds) throws IOException {
        background.runAll(200);
        IndexLookupCounters cost = index.lookups().count();
        for (int i = 0; i < 1_000; i++) {
            assertThat(isFound(newIds.get())).isFalse();
        }
        return cost.filterProbes() / 1_000.0;
    }
}
