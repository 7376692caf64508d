package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.GapPolicy.Completeness;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.feed.RespFeedEventEncoder;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests where the guard ends a feed, with the selection index, before and after compaction. */
final class CompletenessGuardTest {
    private final SteppedStore fixture = new SteppedStore(1, 100);
    private final FeedReadCache session = new FeedReadCache();
    private GapPolicy policy =
            GapPolicy.withoutStart(Completeness.SINCE_START, GapPolicy.ALLOWS_NONE);

    CompletenessGuardTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        fixture.close();
    }

    @Test
    void trim_stopsTheFeedAtItsFirstUnreadEvent_alsoAfterUnrelatedGaps() throws IOException {
        for (int i = 0; i < 400; i++) {
            append(i % 100 == 50 ? "cart-1" : i % 100 == 7 ? "cart-2" : "other-" + i % 3, 1);
        }
        fixture.store.trimAll(StreamId.of("other-0"));
        fixture.store.trim(StreamId.of("cart-1"), 3);

        for (int round = 0; round < 2; round++) {
            assertThat(follow("cart-", 0)).containsExactly("7", "stream 'cart-1'");
            assertThat(follow("cart-2", 0)).containsExactly("7", "107", "207", "307");
            assertThat(follow("cart-", 251)).containsExactly("307", "350");
            assertThat(follow("cart-", 250)).containsExactly("stream 'cart-1'");
            assertThat(follow("cart-", 151)).last().isEqualTo("stream 'cart-1'");
            fixture.compact();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "cart-, cart-, cart-vip-*, streams with the prefix 'cart-'",
        "cart-, '', cart-vip-*, streams with the prefix 'cart-'",
        "'', cart-1, none, streams with the prefix 'cart-1'",
        "'', '', none, the selected streams",
        "cart-, order-, none,",
        "cart-, cart-vip-, cart-vip-*,",
        "request:, '', none,",
        "'', request:, none,"
    })
    void policy_countsIfItCouldCoverASelectedStream(
            String policy, String prefix, String except, String expected) throws IOException {
        append(policy + "cart-1", 3);
        expire(policy, except);

        for (int round = 0; round < 2; round++) {
            assertThat(follow(prefix, 0))
                    .isEqualTo(expected == null ? List.of() : List.of(expected));
            fixture.compact();
        }
    }

    @Test
    @SystemTest
    void gapsThatExceedAPage_arePassedOnlyIfUnrelated() throws IOException {
        for (int i = 0; i < ScanSkipBudget.SLICE_STEPS * 3 / 200; i++) {
            append("old-1", 100);
        }
        append("cart-1", 1);
        expire("old-", "none");

        assertThat(follow("cart-", 0)).hasSize(1).allMatch(each -> each.matches("\\d+"));
        assertThat(follow("old-", 0)).containsExactly("streams with the prefix 'old-'");
    }

    @Test
    void lostEvent_countsAmongUnrelatedGaps() throws IOException {
        for (int i = 0; i < 3; i++) {
            append("other-1", 1);
            append("cart-1", 1);
        }
        fixture.store.trimAll(StreamId.of("other-1"));
        long lost = 2;
        long lostMillis = fixture.nowMillis;
        EventReader real = fixture.store.engine().reader();
        InvocationHandler reportsLoss =
                (_, method, arguments) ->
                        method.getName().equals("findLoss")
                                        && (long) arguments[1] <= lost
                                        && lost < (long) arguments[2]
                                ? new ExpiredRange(lost + 1, lost, List.of(), lostMillis)
                                : method.invoke(real, arguments);
        EventReader reader =
                (EventReader)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {EventReader.class},
                                reportsLoss);

        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "partition 0");
        assertThat(follow(reader, "cart-", 3)).containsExactly("3", "5");

        policy = GapPolicy.withoutStart(Completeness.SINCE_START, lostMillis - 1);
        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "partition 0");
        policy = GapPolicy.withoutStart(Completeness.SINCE_START, lostMillis);
        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "3", "5");

        policy = startingAt(lostMillis, Completeness.SINCE_START);
        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "partition 0");
        policy = startingAt(lostMillis + 1, Completeness.SINCE_START);
        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "3", "5");
        policy = startingAt(lostMillis + 1, Completeness.STREAMS);
        assertThat(follow(reader, "cart-", 0)).containsExactly("1", "partition 0");
    }

    @Test
    void trimThatIsCompactedDuringAPage_isAGap() throws IOException {
        for (String stream : List.of("other-1", "kept-1", "cart-1", "other-1")) {
            append(stream, 1);
        }
        fixture.store.trimAll(StreamId.of("other-1"));
        EventReader reader = fixture.store.engine().reader();
        RequiredEvents required =
                RequiredEvents.of(StreamPrefixes.of("cart-"), List.of(), null, null);
        CompletenessGuard guard =
                session.gapCheck(policy, required, ConsumerClock.SYSTEM).newGuard(reader);
        assertThat(guard.check(0, new SequenceRange(0, 1), /* readEnd= */ 2).mayPass()).isTrue();

        fixture.store.trimAll(StreamId.of("cart-1"));
        fixture.compact();

        assertThat(guard.check(0, new SequenceRange(2, 4), /* readEnd= */ 5).error())
                .contains("'cart-1'");
    }

    private static GapPolicy startingAt(long millis, Completeness completeness) {
        return GapPolicy.withoutStart(completeness, GapPolicy.ALLOWS_NONE)
                .withStart(millis, /* eraseDelayMillis= */ 0);
    }

    private List<String> follow(String prefix, long from) throws IOException {
        return follow(fixture.store.engine().reader(), prefix, from);
    }

    /** Returns the sequences of the events, followed by the streams that the error names. */
    private List<String> follow(EventReader reader, String prefix, long from) throws IOException {
        EventFilter filter =
                EventFilterFactory.of(List.of(new byte[] {'E'}), List.of(prefix.getBytes(UTF_8)));
        RequiredEvents required =
                RequiredEvents.of(StreamPrefixes.of(prefix), List.of(), null, null);
        FeedToken token = FeedToken.atStart(0, 1);
        token.next()[0] = from;
        List<String> result = new ArrayList<>();
        for (boolean isCaughtUp = false; !isCaughtUp; ) {
            FeedMerger merger =
                    new FeedMerger(
                            NodeReader.standalone(reader),
                            filter,
                            new PageLimit(2, 1 << 20),
                            session,
                            new RespFeedEventEncoder(EventReplyFormat.JSON, RespVersion.RESP3),
                            session.gapCheck(policy, required, ConsumerClock.SYSTEM)
                                    .newGuard(reader));
            FeedPage page =
                    merger.merge(token, new long[] {reader.watermark(0)}, PrefetchedPage.NONE);
            page.events().forEach(event -> result.add(Long.toString(event.sequence())));
            try {
                merger.throwIfStoppedAtGap();
            } catch (CommandRejectedException e) {
                result.add(
                        e.errorReply()
                                .replaceAll("EXPIRED events of | (have expired|were lost).*", ""));
                break;
            }
            token = page.token();
            isCaughtUp = page.isCaughtUp();
        }
        return result;
    }

    private void append(String stream, int count) {
        fixture.nowMillis++;
        NewEvent event = newEvent(StreamId.of(stream), "E");
        assertThat(
                        fixture.store.append(
                                fixture.store.partitionKeyOf(event.streamId()),
                                Collections.nCopies(count, event)))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    static NewEvent newEvent(StreamId stream, String name) {
        return new NewEvent(
                stream,
                name.getBytes(UTF_8),
                null,
                ExpectedVersion.any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }

    private void expire(String prefix, String except) {
        long end = fixture.store.engine().reader().watermark(0);
        NewEvent tombstone =
                ExpiryTombstoneFactory.createPrefixExpiry(0, prefix, List.of(except), 0, end);
        assertThat(fixture.store.append(Tombstone.partitionKeyOf(0), List.of(tombstone)))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }
}
