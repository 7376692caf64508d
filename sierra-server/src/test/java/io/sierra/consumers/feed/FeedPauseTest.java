package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.feed.RespFeedEventEncoder;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the pages of a feed whose events lie among more expired events than a page may skip. */
final class FeedPauseTest {
    private static final int PARTITIONS = 3;
    private static final int TRANSACTION_EVENTS = 100;
    private static final EventFilter KEPT =
            EventFilterFactory.of(List.of(), List.of("kept-".getBytes(UTF_8)));
    private static final EventFilter SCANNED = KEPT.withQuery(IndexQuery.ALL);

    private final SteppedStore fixture = new SteppedStore(PARTITIONS, 2_000);

    /** The positions of the events that do not expire, in the order of their appends. */
    private final List<String> kept = new ArrayList<>();

    FeedPauseTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        fixture.close();
    }

    @Test
    void pageBeforeManyExpiredEvents_isEmpty_andAllPartitionsShareItsBudget() throws IOException {
        for (int id = 0; id < PARTITIONS; id++) {
            appendExpiring(id, ScanSkipBudget.SLICE_STEPS / 2);
            append(id, List.of("kept-1"));
        }
        expire();

        List<FeedPage> pages = replay(SCANNED, /* count= */ 100, /* keepsSession= */ false);

        FeedPage first = pages.getFirst();
        assertThat(first.events()).isEmpty();
        assertThat(first.isCaughtUp()).isFalse();
        assertThat(first.skipsExpired()).isTrue();
        assertThat(LongStream.of(first.token().next()).sum())
                .isBetween(10_000L, 10_000L + PARTITIONS * TRANSACTION_EVENTS);
        assertThat(pages).hasSize(2);
    }

    @Test
    void pause_neverSplitsATransaction() throws IOException {
        appendExpiring(0, ScanSkipBudget.SLICE_STEPS - TRANSACTION_EVENTS);
        List<String> streams = new ArrayList<>(Collections.nCopies(300, "old-1"));
        streams.set(0, "kept-1");
        streams.set(299, "kept-2");
        append(0, streams);
        expire();

        assertThat(replay(SCANNED, /* count= */ 100, /* keepsSession= */ false))
                .extracting(page -> page.events().size())
                .containsOnlyOnce(2);
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(1, 8));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void events_keepTheirOrder_beforeAndAfterCompaction(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 60; i++) {
            int expiring = i % 20 == 3 ? 11_000 : random.nextInt(3) * random.nextInt(40);
            appendExpiring(random.nextInt(PARTITIONS), expiring);
            append(random.nextInt(PARTITIONS), List.of(i % 3 == 0 ? "other-1" : "kept-" + i));
        }
        expire();

        for (int round = 0; round < 2; round++) {
            for (EventFilter filter : List.of(KEPT, SCANNED)) {
                replay(filter, random.nextInt(1, 4), random.nextBoolean());
                replay(filter, /* count= */ 100, random.nextBoolean());
            }
            fixture.compact();
        }
    }

    /** Reads all pages on a shared thread, and checks their events, tokens and flags. */
    private List<FeedPage> replay(EventFilter filter, int count, boolean keepsSession)
            throws IOException {
        EventReader reader = fixture.store.engine().reader();
        long[] ends = reader.watermarks(fixture.store.partitioning());
        FeedReadCache session = new FeedReadCache();
        FeedToken token = FeedToken.atStart(0, PARTITIONS);
        List<FeedPage> pages = new ArrayList<>();
        while (pages.isEmpty() || !pages.getLast().isCaughtUp()) {
            FeedToken start = token;
            FeedMerger merger =
                    new FeedMerger(
                            NodeReader.standalone(reader),
                            filter,
                            new PageLimit(count, 1 << 20),
                            keepsSession ? session : new FeedReadCache(),
                            new RespFeedEventEncoder(EventReplyFormat.JSON, RespVersion.RESP3),
                            /* guard= */ null);
            FeedPage page =
                    ReaderPoolGuard.callWithoutColdStorage(
                            () -> merger.merge(start, ends, PrefetchedPage.NONE));
            token = page.token();
            assertThat(token.next()).isNotEqualTo(start.next());
            checkTokenAndFlag(start, page);
            pages.add(page);
        }
        assertThat(pages)
                .flatExtracting(FeedPage::events)
                .map(event -> event.partitionId() + ":" + event.sequence())
                .isEqualTo(kept);
        return pages;
    }

    private void checkTokenAndFlag(FeedToken start, FeedPage page) throws IOException {
        long[] missing = {0};
        for (int id = 0; id < PARTITIONS; id++) {
            long end = page.token().next()[id];
            missing[0] += end - start.next()[id];
            fixture.store.scanPartition(
                    id,
                    ScanRange.ascending(start.next()[id], end - 1),
                    Long.MAX_VALUE,
                    _ -> --missing[0] >= 0);
            assertThat(page.token().hashes()[id])
                    .isEqualTo(
                            FeedEventHeader.hashBefore(fixture.store.engine().reader(), id, end));
        }
        assertThat(page.skipsExpired()).isEqualTo(missing[0] > 0);
    }

    private void appendExpiring(int partitionId, int count) {
        for (int left = count; left > 0; left -= TRANSACTION_EVENTS) {
            append(partitionId, Collections.nCopies(Math.min(left, TRANSACTION_EVENTS), "old-1"));
        }
    }

    private void append(int partitionId, List<String> streams) {
        fixture.nowMillis++;
        long sequence = fixture.store.engine().reader().watermark(partitionId);
        List<NewEvent> events = new ArrayList<>();
        for (String stream : streams) {
            if (stream.startsWith("kept-")) {
                kept.add(partitionId + ":" + (sequence + events.size()));
            }
            events.add(
                    new NewEvent(
                            StreamId.of(stream + "-" + partitionId),
                            new byte[] {'E'},
                            null,
                            ExpectedVersion.any(),
                            NewEvent.NOW,
                            new byte[0],
                            new byte[0]));
        }
        assertThat(fixture.store.append(SteppedStore.keyOf(partitionId), events))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    private void expire() {
        for (int id = 0; id < PARTITIONS; id++) {
            long end = fixture.store.engine().reader().watermark(id);
            if (end > 0) {
                NewEvent tombstone =
                        ExpiryTombstoneFactory.createPrefixExpiry(id, "old-", List.of(), 0, end);
                assertThat(fixture.store.append(Tombstone.partitionKeyOf(id), List.of(tombstone)))
                        .isInstanceOf(AppendResult.Appended.class);
            }
        }
        fixture.settle();
    }
}
