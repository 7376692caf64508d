package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.gaps.GapCheck;
import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.GapPolicy.Completeness;
import io.sierra.consumers.gaps.RequiredEvents;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.feed.RespFeedEventEncoder;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs consumers against random appends, deletions, compactions and restarts. A consumer receives
 * each event that it needs or fails, and fails only if such an event may be gone.
 */
@ScaledTest
final class GapModelTest {
    private static final long DELAY_MILLIS = StoreOptions.DEFAULT_ERASE_DELAY_MILLIS;
    private static final long NEVER = Long.MAX_VALUE;
    private static final List<String> STREAMS =
            List.of("cart-1", "cart-2", "cart-3", "cart-4", "cart-1~", "other-1", "other-2");

    private final SteppedStore fixture = new SteppedStore(1, 20);
    private final List<Event> events = new ArrayList<>();

    GapModelTest() throws IOException {}

    private static final class Event {
        String stream = "";
        String name = "";
        long sequence;
        long version;
        long trimMillis = NEVER;
        long streamDeletionMillis = NEVER;
    }

    static IntStream seeds() {
        return IntStream.range(0, TestScale.choose(4, 50, 500));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void consumer_receivesWhatItNeeds_orFailsWithCause(int seed) throws IOException {
        Random random = new Random(seed);
        List<Consumer> consumers = new ArrayList<>();
        try (fixture) {
            for (int step = 0; step < 300; step++) {
                fixture.nowMillis += random.nextInt(10) == 0 ? DELAY_MILLIS / 8 : 1;
                String stream = STREAMS.get(random.nextInt(STREAMS.size()));
                int action = random.nextInt(100);
                if (action < 45) {
                    append(stream, random.nextBoolean() ? "A" : "B");
                } else if (action < 55) {
                    trim(stream, random.nextBoolean());
                } else if (action < 60) {
                    consumers.add(new Consumer(random));
                } else if (action < 61) {
                    fixture.restart();
                } else if (!consumers.isEmpty()) {
                    consumers.get(random.nextInt(consumers.size())).poll();
                }
                fixture.store.engine().bucket(0).runMaintenance();
                fixture.settle();
            }
        }
    }

    private void append(String stream, String name) throws IOException {
        Event event = new Event();
        event.stream = stream;
        event.name = name;
        event.sequence = fixture.store.engine().reader().watermark(0);
        event.version = events.stream().filter(each -> each.stream.equals(stream)).count();
        events.add(event);
        StreamId id = StreamId.of(stream);
        var _ =
                fixture.store.append(
                        fixture.store.partitionKeyOf(id),
                        List.of(CompletenessGuardTest.newEvent(id, name)));
    }

    private void trim(String stream, boolean isAll) throws IOException {
        List<Event> own = events.stream().filter(each -> each.stream.equals(stream)).toList();
        long end = isAll ? own.size() : Math.max(0, own.size() - 1);
        var _ =
                isAll
                        ? fixture.store.trimAll(StreamId.of(stream))
                        : fixture.store.trim(StreamId.of(stream), end);
        for (Event event : own) {
            if (event.version < end) {
                event.trimMillis = Math.min(event.trimMillis, fixture.nowMillis);
            }
            if (isAll) {
                event.streamDeletionMillis =
                        Math.min(event.streamDeletionMillis, fixture.nowMillis);
            }
        }
    }

    private final class Consumer {
        private final FeedReadCache session = new FeedReadCache();
        private final long startMillis = fixture.nowMillis;
        private final Completeness completeness;
        private final List<String> names;
        private final int pageEvents;
        private long allowedMillis = GapPolicy.ALLOWS_NONE;
        private FeedToken token = FeedToken.atStart(0, 1);

        Consumer(Random random) {
            completeness =
                    List.of(Completeness.SINCE_START, Completeness.STREAMS, Completeness.HISTORY)
                            .get(random.nextInt(3));
            names = random.nextBoolean() ? List.of("A") : List.of("A", "B");
            pageEvents = 1 + random.nextInt(8);
        }

        void poll() throws IOException {
            GapPolicy policy =
                    GapPolicy.withoutStart(completeness, allowedMillis)
                            .withStart(startMillis, DELAY_MILLIS);
            FeedMerger merger = newMerger(policy);
            long position = token.next()[0];
            long[] ends = {fixture.store.engine().reader().watermark(0)};
            FeedPage page = merger.merge(token, ends, PrefetchedPage.NONE);
            token = page.token();
            List<Long> received = page.events().stream().map(FeedPage.Entry::sequence).toList();
            for (Event event : events) {
                if (position <= event.sequence && event.sequence < token.next()[0]) {
                    checkPassed(event, received.contains(event.sequence), policy);
                }
            }
            String error = errorOf(merger);
            if (error != null) {
                assertThat(events).as(error).anyMatch(event -> mayMiss(event, policy));
                allowedMillis = fixture.nowMillis;
            }
        }

        private FeedMerger newMerger(GapPolicy policy) {
            NodeReader reader =
                    NodeReader.standalone(fixture.store.engine().reader())
                            .since(policy.deliveryMillis());
            List<byte[]> utf8 = names.stream().map(name -> name.getBytes(UTF_8)).toList();
            EventFilter filter = EventFilterFactory.of(utf8, "cart-".getBytes(UTF_8));
            RequiredEvents required =
                    RequiredEvents.of(StreamPrefixes.of("cart-"), utf8, null, null);
            GapCheck check = session.gapCheck(policy, required, ConsumerClock.SYSTEM);
            session.useDeliveryTime(policy.deliveryMillis());
            return new FeedMerger(
                    reader,
                    filter,
                    new PageLimit(pageEvents, 1 << 20),
                    session,
                    new RespFeedEventEncoder(EventReplyFormat.JSON, RespVersion.RESP3),
                    check.newGuard(reader));
        }

        private static @Nullable String errorOf(FeedMerger merger) {
            try {
                merger.throwIfStoppedAtGap();
                return null;
            } catch (CommandRejectedException e) {
                return e.errorReply();
            }
        }

        private void checkPassed(Event event, boolean isReceived, GapPolicy policy) {
            if (event.trimMillis < policy.deliveryMillis()) {
                assertThat(isReceived).as("hidden event %d", event.sequence).isFalse();
            }
            if (needs(event)) {
                assertThat(isReceived).as("needed event %d", event.sequence).isTrue();
            }
        }

        /** An earlier trim of a stream that is deleted later may count as a gap or not. */
        private boolean needs(Event event) {
            boolean isDeleted =
                    completeness == Completeness.STREAMS
                            && event.trimMillis < startMillis
                            && event.streamDeletionMillis != NEVER;
            return mayNeed(event) && !isDeleted;
        }

        private boolean mayNeed(Event event) {
            long earlierMillis =
                    switch (completeness) {
                        case HISTORY, NONE -> NEVER;
                        case STREAMS -> event.streamDeletionMillis;
                        case SINCE_START -> event.trimMillis;
                    };
            return event.stream.matches("cart-\\d")
                    && names.contains(event.name)
                    && event.trimMillis > allowedMillis
                    && earlierMillis >= startMillis;
        }

        private boolean mayMiss(Event event, GapPolicy policy) {
            return event.sequence >= token.next()[0]
                    && mayNeed(event)
                    && (event.trimMillis < policy.deliveryMillis()
                            || event.trimMillis <= fixture.nowMillis - DELAY_MILLIS);
        }
    }
}
