package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.feed.RespFeedEventEncoder;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares indexed reads with scans, under trims, erasures, compaction, compression and corrupt
 * index files.
 */
@SampledTest
final class IndexedFeedTest {
    private static final int PARTITIONS = 3;
    private static final List<String> RARE_STREAMS = List.of("invoice-", "größe:", "plain");
    private static final List<String> PREFIXES =
            List.of("invoice-", "invoice-1", "größe:", "inv", "none-", "order-");
    private static final List<String> NAMES =
            List.of("Refunded", "$erased", "StreamTrimmed", "Missing");

    private final List<StreamId> streams = new ArrayList<>();
    private final FeedReadCache sharedSession = new FeedReadCache();
    private SplittableRandom random = new SplittableRandom(0);
    private long indexedReads;
    private long scannedReads;

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(2, 10));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @SystemTest
    void indexedReads_equalScans(long seed) throws IOException {
        random = new SplittableRandom(seed);
        try (SteppedStore fixture = new SteppedStore(PARTITIONS, 100)) {
            for (int round = 0; round < 8; round++) {
                int datedPercent = pick(List.of(0, 5, 50, 100));
                for (int i = 0; i < 200; i++) {
                    append(fixture, datedPercent);
                }
                for (int i = 0; i < round; i++) {
                    disturb(fixture);
                }
                for (int i = 0; i < 6; i++) {
                    List<byte[]> names = some(NAMES);
                    compareFeeds(fixture.store, filterOf(names, some(PREFIXES)));
                    compareScans(fixture.store, names);
                }
            }
        }
        assertThat(indexedReads).isLessThan(scannedReads);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void preparedPages_equalUnpreparedPages(long seed) throws IOException {
        random = new SplittableRandom(seed);
        try (SteppedStore fixture = new SteppedStore(PARTITIONS, 100)) {
            for (int round = 0; round < 6; round++) {
                for (int i = 0; i < 100; i++) {
                    append(fixture, /* datedPercent= */ 20);
                }
                comparePreparation(
                        fixture, filterOf(List.of(), round % 2 == 0 ? List.of() : some(PREFIXES)));
            }
        }
        assertThat(indexedReads)
                .as("events that requests had to read")
                .isLessThan(scannedReads / 2);
    }

    /** Changes the store between the preparation of each page and its request. */
    private void comparePreparation(SteppedStore fixture, EventFilter filter) throws IOException {
        EventStore store = fixture.store;
        FeedToken token = FeedToken.atStart(0, PARTITIONS);
        PrefetchedPage prepared = PrefetchedPage.NONE;
        EventFilter preparing = filter.and(_ -> ++indexedReads > 0);
        EventFilter reading = filter.and(_ -> ++scannedReads > 0);
        for (boolean isCaughtUp = false; !isCaughtUp; ) {
            long[] ends = store.engine().reader().watermarks(store.partitioning());
            PageLimit limit = new PageLimit(random.nextInt(4, 12), 1 << 20);
            FeedMerger merger =
                    new FeedMerger(
                            readerOf(store),
                            preparing,
                            limit,
                            new FeedReadCache(),
                            newEncoder(),
                            /* guard= */ null);
            FeedPage actual = merger.merge(token, ends, prepared);
            FeedPage expected =
                    new FeedMerger(
                                    readerOf(store),
                                    reading,
                                    limit,
                                    new FeedReadCache(),
                                    newEncoder(),
                                    /* guard= */ null)
                            .merge(token, ends, PrefetchedPage.NONE);
            assertThat(textsOf(actual)).isEqualTo(textsOf(expected));
            assertThat(actual.isCaughtUp()).isEqualTo(expected.isCaughtUp());
            checkTokenAndFlag(store, token, actual);
            if (filter.query().matchesAll()) {
                assertThat(actual.token().encode()).isEqualTo(expected.token().encode());
            }

            token = actual.token();
            isCaughtUp = actual.isCaughtUp();
            prepared = Objects.requireNonNullElse(merger.cursorsForNextPage(), PrefetchedPage.NONE);
            long requestReads = indexedReads;
            prepared.readAhead();
            indexedReads = requestReads;
            changeNextEvent(fixture, token);
        }
    }

    private void changeNextEvent(SteppedStore fixture, FeedToken token) throws IOException {
        int id = random.nextInt(PARTITIONS);
        StreamId[] next = {pick(streams)};
        fixture.store.scanPartition(
                id,
                ScanRange.ascending(token.next()[id], Long.MAX_VALUE),
                1,
                event -> {
                    StreamId stream = EventFieldCopier.streamIdOf(event);
                    next[0] = streams.contains(stream) ? stream : next[0];
                    return false;
                });
        switch (random.nextInt(20)) {
            case 0 -> fixture.store.trimAll(next[0]);
            case 1, 2 -> fixture.store.erase(next[0], 0, Long.MAX_VALUE);
            case 3 -> {
                long end =
                        Math.min(
                                token.next()[id] + 2,
                                fixture.store.engine().reader().watermark(id));
                NewEvent expiry =
                        ExpiryTombstoneFactory.createPrefixExpiry(
                                id, next[0].toString(), List.of(), 0, end);
                assertThat(fixture.store.append(Tombstone.partitionKeyOf(id), List.of(expiry)))
                        .isInstanceOf(AppendResult.Appended.class);
            }
            case 4 -> fixture.compact();
            default -> append(fixture, /* datedPercent= */ 50);
        }
        fixture.settle();
    }

    private static List<String> textsOf(FeedPage page) {
        return page.events().stream()
                .map(event -> new String(Objects.requireNonNull(event.encoded()), UTF_8))
                .toList();
    }

    /**
     * Every copy of an event beyond the reused buffers is an allocation, so the limit also bounds
     * the copies.
     */
    @Test
    void replay_readsAndEncodesEachEventOnce() throws IOException {
        int count = 3_000;
        byte[] payload = ("{\"note\":\"" + "x".repeat(1_000) + "\"}").getBytes(UTF_8);
        try (SteppedStore fixture = new SteppedStore(PARTITIONS, count)) {
            for (int i = 0; i < count; i++) {
                NewEvent event =
                        new NewEvent(
                                StreamId.of("order-" + i),
                                new byte[] {'A'},
                                null,
                                ExpectedVersion.any(),
                                NewEvent.NOW,
                                payload,
                                new byte[0]);
                assertThat(
                                fixture.store.append(
                                        fixture.store.partitionKeyOf(event.streamId()),
                                        List.of(event)))
                        .isInstanceOf(AppendResult.Appended.class);
                fixture.settle();
            }
            var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
            long replyBytes = replay(fixture.store); // loads the classes
            long before = threads.getCurrentThreadAllocatedBytes();
            assertThat(replay(fixture.store)).isEqualTo(replyBytes);

            assertThat((threads.getCurrentThreadAllocatedBytes() - before - replyBytes) / count)
                    .isLessThan(500);
            assertThat(scannedReads).isEqualTo(2L * count);
        }
    }

    /** Returns the length of the encoded events. */
    private long replay(EventStore store) throws IOException {
        long[] ends = store.engine().reader().watermarks(store.partitioning());
        FeedToken token = FeedToken.atStart(0, PARTITIONS);
        long bytes = 0;
        for (PrefetchedPage prepared = PrefetchedPage.NONE; prepared != null; ) {
            prepared.readAhead();
            FeedMerger merger =
                    new FeedMerger(
                            readerOf(store),
                            _ -> ++scannedReads > 0,
                            new PageLimit(300, 1 << 20),
                            sharedSession,
                            newEncoder(),
                            /* guard= */ null);
            FeedPage page = merger.merge(token, ends, prepared);
            bytes +=
                    page.events().stream()
                            .mapToLong(event -> Objects.requireNonNull(event.encoded()).length)
                            .sum();
            token = page.token();
            prepared = merger.cursorsForNextPage();
        }
        return bytes;
    }

    /** Beyond the lookahead, only the indexed feed still delivers in the order of the appends. */
    @ParameterizedTest
    @CsvSource({"2048,false", "2048,true", "3000,true"})
    void futureDatedEvents_doNotHoldTheirPartitionBack(int count, boolean isIndexed)
            throws IOException {
        try (SteppedStore fixture = new SteppedStore(2, 500)) {
            appendTo(fixture, 1, "invoice-1", NewEvent.NOW);
            for (int i = 0; i < count; i++) {
                appendTo(fixture, 0, "order-1", fixture.nowMillis + 1_000_000);
            }
            appendTo(fixture, 1, "invoice-1", NewEvent.NOW);
            appendTo(fixture, 0, "invoice-2", NewEvent.NOW);
            appendTo(fixture, 1, "invoice-1", NewEvent.NOW);
            assertThat(positionsOf(invoices(fixture.store, isIndexed, 0, count + 1, 3)))
                    .containsExactly("1:0", "1:1", "0:" + count, "1:2");
        }
    }

    @Test
    void pageWithinADeletedStreamsRange_isExpiredAsWithAScan() throws IOException {
        try (SteppedStore fixture = new SteppedStore(1, 100)) {
            for (int i = 0; i <= 100; i++) {
                appendTo(
                        fixture,
                        0,
                        i % 40 == 7 ? "account-1" : i == 30 ? "$processor-1" : "order-1",
                        NewEvent.NOW);
            }
            fixture.store.trimAll(StreamId.of("account-1"));
            fixture.store.trimAll(StreamId.of("$processor-1"));
            fixture.compact(); // a page ignores the tombstones beyond its end

            for (int first = 0; first < 90; first++) {
                assertThat(
                                invoices(fixture.store, /* isIndexed= */ true, first, first + 10)
                                        .skipsExpired())
                        .as("from %d", first)
                        .isEqualTo(
                                invoices(fixture.store, /* isIndexed= */ false, first, first + 10)
                                        .skipsExpired());
            }
            assertThat(invoices(fixture.store, /* isIndexed= */ true, 40, 50).skipsExpired())
                    .isTrue();
        }
    }

    private static void appendTo(SteppedStore fixture, int partitionId, String stream, long time) {
        fixture.nowMillis++;
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        "Added".getBytes(UTF_8),
                        null,
                        ExpectedVersion.any(),
                        time,
                        new byte[0],
                        new byte[0]);
        PartitionKey key =
                fixture.store.partitioning().partitionCount() == 1
                        ? fixture.store.partitionKeyOf(event.streamId())
                        : SteppedStore.keyOf(partitionId);
        assertThat(fixture.store.append(key, List.of(event)))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    private static FeedPage invoices(EventStore store, boolean isIndexed, long first, long... ends)
            throws IOException {
        EventFilter filter = EventFilterFactory.of(List.of(), List.of("invoice-".getBytes(UTF_8)));
        FeedToken token = FeedToken.atStart(0, ends.length);
        Arrays.fill(token.next(), first);
        PageLimit limit = new PageLimit(100, 1 << 20);
        return new FeedMerger(
                        readerOf(store),
                        isIndexed ? filter : filter.withQuery(IndexQuery.ALL),
                        limit,
                        new FeedReadCache(),
                        newEncoder(),
                        /* guard= */ null)
                .merge(token, ends, PrefetchedPage.NONE);
    }

    private static FeedEventEncoder newEncoder() {
        return new RespFeedEventEncoder(EventReplyFormat.JSON, RespVersion.RESP3);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private List<byte[]> some(List<String> choices) {
        return Stream.generate(() -> pick(choices).getBytes(UTF_8))
                .limit(random.nextInt(3))
                .toList();
    }

    private EventFilter filterOf(List<byte[]> names, List<byte[]> prefixes) {
        EventFilter filter =
                EventFilterFactory.of(names, prefixes)
                        .and(new SystemStreamExcludingFilter(List.of()));
        return prefixes.isEmpty() || random.nextBoolean()
                ? filter
                : new TombstoneIncludingFilter(filter, prefixes, /* limits= */ null);
    }

    private void append(SteppedStore fixture, int datedPercent) {
        fixture.nowMillis += random.nextInt(3);
        String id = "1{" + (streams.size() / 10 + random.nextInt(5)) + "}";
        boolean isState = random.nextInt(20) == 0;
        List<NewEvent> events = new ArrayList<>();
        do {
            String category =
                    isState
                            ? "$processor-"
                            : random.nextInt(12) == 0 ? pick(RARE_STREAMS) : "order-";
            long skew = random.nextInt(15) == 0 ? random.nextInt(-100, 100) : 0;
            long time =
                    random.nextInt(100) < datedPercent ? fixture.nowMillis + skew : NewEvent.NOW;
            String name = random.nextInt(25) == 0 ? "Refunded" : "Added";
            events.add(
                    new NewEvent(
                            StreamId.of(category + id),
                            name.getBytes(UTF_8),
                            null,
                            ExpectedVersion.any(),
                            time,
                            new byte[0],
                            new byte[0]));
            if (!isState) {
                streams.add(events.getLast().streamId());
            }
        } while (random.nextInt(5) == 0);
        assertThat(
                        fixture.store.append(
                                fixture.store.partitionKeyOf(events.getFirst().streamId()), events))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    private void disturb(SteppedStore fixture) throws IOException {
        EventStore store = fixture.store;
        fixture.settle();
        switch (random.nextInt(12)) {
            case 0, 1 -> store.trim(pick(streams), 1);
            case 2, 3 -> store.trimAll(pick(streams));
            case 4 -> store.erase(pick(streams), 0, 0);
            case 5 -> fixture.compact();
            case 6 -> {
                store.setSegmentCodec(SegmentCodec.ZSTD);
                store.engine().compressNextSegment();
            }
            case 7 -> fixture.restart();
            case 8 -> fixture.disk.delete(pick(fixture.selectionFiles()));
            case 9, 10 -> expireOrders(fixture);
            default -> {
                for (String path : fixture.selectionFiles()) {
                    fixture.disk.flipBits(path, random.nextInt(1_000), 1);
                }
            }
        }
    }

    /** Removes most early events, so that reads jump over whole segments. */
    private void expireOrders(SteppedStore fixture) throws IOException {
        for (int id = 0; id < PARTITIONS; id++) {
            long end = random.nextLong(1, fixture.store.engine().reader().watermark(id) + 1);
            NewEvent tombstone =
                    ExpiryTombstoneFactory.createPrefixExpiry(id, "order-", List.of(), 0, end);
            assertThat(fixture.store.append(Tombstone.partitionKeyOf(id), List.of(tombstone)))
                    .isInstanceOf(AppendResult.Appended.class);
        }
        fixture.compact();
    }

    /** Reads each page in both ways, and continues with the token of either page. */
    private void compareFeeds(EventStore store, EventFilter filter) throws IOException {
        EventFilter counting = event -> ++indexedReads > 0 && filter.matches(event);
        EventFilter indexing = counting.withQuery(filter.query());
        EventFilter scanning = event -> ++scannedReads > 0 && filter.matches(event);
        NodeReader reader = readerOf(store);
        long[] ends = reader.watermarks(store.partitioning());
        FeedToken token = FeedToken.atStart(0, PARTITIONS);
        Arrays.setAll(
                token.next(), id -> random.nextInt(4) == 0 ? random.nextLong(ends[id] + 1) : 0);
        for (boolean isCaughtUp = false; !isCaughtUp; ) {
            PageLimit limit = new PageLimit(random.nextInt(1, 40), 1 << 20);
            FeedPage indexed =
                    new FeedMerger(
                                    reader,
                                    indexing,
                                    limit,
                                    sharedSession,
                                    newEncoder(),
                                    /* guard= */ null)
                            .merge(token, ends, PrefetchedPage.NONE);
            FeedPage scanned =
                    new FeedMerger(
                                    reader,
                                    scanning,
                                    limit,
                                    new FeedReadCache(),
                                    newEncoder(),
                                    /* guard= */ null)
                            .merge(token, ends, PrefetchedPage.NONE);
            assertThat(positionsOf(indexed)).isEqualTo(positionsOf(scanned));
            assertThat(indexed.isCaughtUp()).isEqualTo(scanned.isCaughtUp());

            checkTokenAndFlag(store, token, indexed);
            checkTokenAndFlag(store, token, scanned);
            isCaughtUp = indexed.isCaughtUp();
            token = random.nextBoolean() ? indexed.token() : scanned.token();
        }
    }

    /** Two pages with the same events may end at different unselected events. */
    private static void checkTokenAndFlag(EventStore store, FeedToken start, FeedPage page)
            throws IOException {
        long[] missing = {0};
        for (int id = 0; id < PARTITIONS; id++) {
            long end = page.token().next()[id];
            if (end > start.next()[id]) {
                missing[0] += end - start.next()[id];
                store.scanPartition(
                        id,
                        ScanRange.ascending(start.next()[id], end - 1),
                        Long.MAX_VALUE,
                        _ -> --missing[0] >= 0);
                assertThat(page.token().hashes()[id])
                        .isEqualTo(FeedEventHeader.hashBefore(readerOf(store), id, end));
            }
        }
        assertThat(page.skipsExpired()).isEqualTo(missing[0] > 0);
    }

    private static List<String> positionsOf(FeedPage page) {
        return page.events().stream()
                .map(event -> event.partitionId() + ":" + event.sequence())
                .toList();
    }

    private void compareScans(EventStore store, List<byte[]> names) throws IOException {
        int id = random.nextInt(PARTITIONS);
        ScanRange range =
                new ScanRange(random.nextInt(100), random.nextInt(1_000), random.nextBoolean());
        EventFilter filter = EventFilterFactory.of(names, List.of());
        List<Long> expected = new ArrayList<>();
        store.scanPartition(
                id,
                range,
                Long.MAX_VALUE,
                event -> !filter.matches(event) || expected.add(event.partitionSequence()));
        List<Long> found = new ArrayList<>();
        ScanRange rest = range.selecting(new EventSelection(Long.MIN_VALUE, Long.MAX_VALUE, names));
        for (long next = 0; next != ScanRange.NO_MORE; rest = rest.from(next)) {
            next =
                    store.scanPartition(
                            id,
                            rest,
                            random.nextInt(1, 9),
                            event -> found.add(event.partitionSequence()));
        }
        assertThat(found).isEqualTo(expected);
    }

    private static NodeReader readerOf(EventStore store) {
        return NodeReader.standalone(store.engine().reader());
    }
}
