package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Trimmed;
import io.sierra.client.TypedEvents;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the verification, cleanup and upcasting of snapshots, and trimming behind them. */
class SnapshotTest {
    private static final String STREAM = "{a}";

    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<Ticked> events =
            client.store(EventTypes.of(Ticked.class, new Jackson3Codec()));

    @EventName("Ticked")
    record Ticked() {}

    @EventName(value = "Ticked", version = 2)
    record TickedV2() {}

    record Count(int ticks) {}

    record Total(long sum) {}

    /** JSON omits {@code hidden}, which is 0 except after the first event. */
    static final class Hollow {
        public int ticks;
        private int hidden;
    }

    @AfterEach
    void close() {
        client.close();
    }

    private <S> CommandHandler<String, S, Ticked> handler(
            int every, Class<S> type, S initial, UnaryOperator<S> next) {
        Decider<String, S, Ticked> rules =
                Decider.of(
                        initial, (_, _) -> List.of(new Ticked()), (state, _) -> next.apply(state));
        return events.handler(rules).snapshots(every, type, 1);
    }

    private CommandHandler<String, Count, Ticked> counts(int every) {
        return handler(every, Count.class, new Count(0), count -> new Count(count.ticks() + 1));
    }

    private CommandHandler<String, Total, Ticked> totals(int every) {
        return handler(every, Total.class, new Total(0), total -> new Total(total.sum() + 1));
    }

    private List<Recorded<RawEvent>> snapshots() {
        return client.store(EventTypes.raw()).read(STREAM + "~").allowTrimmed().stream().toList();
    }

    /** Sends commands, and waits for the snapshot of the last one. */
    private void tick(CommandHandler<String, ?, Ticked> handler, int commands) {
        for (int i = 1; i < commands; i++) {
            handler.handle(STREAM, "tick");
        }
        String version = Long.toString(handler.handle(STREAM, "tick").version());
        ProcessorTest.await(() ->
                snapshots().stream()
                        .anyMatch(one ->
                                version.equals(one.metadata().entries().get("stream_version"))));
    }

    @Test
    void stateThatDoesNotReadBack_isNotStored() {
        tick(
                handler(
                        1,
                        Hollow.class,
                        new Hollow(),
                        before -> {
                            Hollow after = new Hollow();
                            after.ticks = before.ticks + 1;
                            after.hidden = before.hidden == 0 ? 1 : 0;
                            return after;
                        }),
                2);

        assertThat(snapshots()).hasSize(1);
    }

    @Test
    void failedSnapshot_isReportedUntilItsStreamSucceeds() {
        var handler =
                handler(
                        1,
                        Hollow.class,
                        new Hollow(),
                        before -> {
                            Hollow after = new Hollow();
                            after.hidden = 1 - before.hidden;
                            return after;
                        });
        handler.handle(STREAM, "tick");
        ProcessorTest.await(() -> !client.snapshotFailures().isEmpty());
        assertThat(client.snapshotFailures().get(Hollow.class.getName() + "-1"))
                .contains(STREAM, "Hollow.hidden");

        handler.handle(STREAM, "tick");
        ProcessorTest.await(() -> client.snapshotFailures().isEmpty());
    }

    static final class Stock {
        public Map<String, Object> items = Map.of();
        transient int total;
    }

    private CommandHandler<String, Stock, Ticked> stocks(Object tea) {
        return handler(
                3,
                Stock.class,
                new Stock(),
                _ -> {
                    Stock next = new Stock();
                    next.items = new TreeMap<>(Map.of("tea", tea));
                    next.total = 1;
                    return next;
                });
    }

    @Test
    void snapshot_ignoresCollectionClassesAndTransientFields() {
        tick(stocks(1), 3);

        assertThat(stocks(1).trimToSnapshots(STREAM).events()).isEqualTo(2);
        assertThat(stocks(1).state(STREAM).items).containsEntry("tea", 1);
        assertThat(stocks(1).state(STREAM).total).isZero();
    }

    @Test
    void snapshotThatMayBehaveDifferently_isUsedOnlyForExpiredEvents() {
        tick(stocks(1L), 3);

        assertThat(stocks(1L).state(STREAM).items).containsEntry("tea", 1L);
        assertThat(stocks(1L).trimToSnapshots(STREAM).events()).isZero();
        client.trimBefore(STREAM, 2);
        assertThat(stocks(1L).state(STREAM).items).containsEntry("tea", 1);
    }

    @Test
    void trimToSnapshots_keepsCommandsWithinTheRetryWindow() {
        var handler = counts(4);
        CommandId id = CommandId.of("request");
        handler.handle(STREAM, "tick");
        handler.handle(STREAM, "tick", id, Metadata.NONE);
        tick(handler, 2);

        assertThat(handler.trimToSnapshots(STREAM).events()).isOne();
        assertThat(handler.handle(STREAM, "tick", id, Metadata.NONE).repeated()).isTrue();
        assertThat(handler.retryWindow(Duration.ofNanos(1)).trimToSnapshots(STREAM).events())
                .isEqualTo(2);
        assertThatThrownBy(() -> handler.retryWindow(Duration.ofDays(-1)))
                .hasMessageContaining("retry window");
    }

    @Test
    void upcast_neverChoosesBetweenTheSnapshotsOfTwoHandlers() {
        tick(counts(3), 3);
        var doubled = handler(4, Count.class, new Count(0), count -> new Count(count.ticks() + 2));
        tick(doubled.snapshots(4, Count.class, 2), 1);
        counts(3).trimToSnapshots(STREAM);
        var next = counts(100).snapshots(100, Count.class, 3);

        assertThatThrownBy(() ->
                        next.upcastSnapshots(1, _ -> {}).upcastSnapshots(2, _ -> {}).state(STREAM))
                .isInstanceOf(ExpiredEventsException.class);
        assertThat(next.upcastSnapshots(1, 3, _ -> {}).state(STREAM)).isEqualTo(new Count(4));
    }

    record Doubled(int ticks) {}

    @Test
    void upcast_rejectsAnotherHandlersSnapshot_ifOnlyThatCoversTheStream() {
        tick(counts(2), 2);
        var doubled =
                handler(5, Doubled.class, new Doubled(0), old -> new Doubled(old.ticks() + 2));
        tick(doubled.snapshots(5, Doubled.class, 2), 3);
        client.trimBefore(STREAM, 4);
        var next = counts(100).snapshots(100, Count.class, 3).upcastSnapshots(2, _ -> {});

        assertThatThrownBy(() -> next.upcastSnapshots(1, _ -> {}).state(STREAM))
                .isInstanceOf(ExpiredEventsException.class);
    }

    @Test
    void upcast_acceptsTheSnapshotOfARenamedSuccessor() {
        tick(counts(2), 2);
        var renamed =
                handler(5, Doubled.class, new Doubled(0), old -> new Doubled(old.ticks() + 1));
        tick(renamed.snapshots(5, Doubled.class, 2).upcastSnapshots(1, _ -> {}), 3);
        client.trimBefore(STREAM, 4);
        var next = counts(100).snapshots(100, Count.class, 3).upcastSnapshots(2, _ -> {});

        assertThat(next.upcastSnapshots(1, _ -> {}).state(STREAM)).isEqualTo(new Count(5));
    }

    @Test
    void cleanup_keepsTheNewestSnapshotOfEachState() {
        tick(counts(3), 3);
        tick(totals(1), 1);
        client.trimBefore(STREAM, 3);
        tick(totals(1), 30);
        ProcessorTest.await(() -> snapshots().getFirst().version() >= 24);

        assertThat(counts(100).state(STREAM)).isEqualTo(new Count(34));
    }

    @Test
    void trimToSnapshots_stopsAtTheOldestStateThatIsStillNeeded() {
        assertThat(counts(3).trimToSnapshots(STREAM).events()).isZero();
        tick(counts(3), 3);
        tick(totals(6), 3);

        assertThat(totals(100).trimToSnapshots(STREAM)).isEqualTo(new Trimmed(STREAM, 2, 0, 1));
        tick(counts(9), 3);
        assertThat(counts(100).trimToSnapshots(STREAM)).isEqualTo(new Trimmed(STREAM, 3, 2, 4));
        assertThat(counts(100).state(STREAM)).isEqualTo(new Count(9));
        assertThat(totals(100).state(STREAM)).isEqualTo(new Total(9));
    }

    @Test
    void trimToSnapshots_rejectsASnapshotThatDiffersFromTheEvents() {
        tick(handler(3, Count.class, new Count(0), _ -> new Count(7)), 3);

        assertThatIllegalStateException()
                .isThrownBy(() -> counts(3).trimToSnapshots(STREAM))
                .withMessageContaining("Count.ticks");
        assertThat(events.read(STREAM)).hasSize(3);
    }

    @Test
    void trimToSnapshots_overtakenByANewerSnapshot_removesNothing() {
        tick(counts(3), 3);
        counts(3).trimToSnapshots(STREAM);
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Codec json = new Jackson3Codec();
        Codec overtaken =
                new Codec() {
                    @Override
                    public byte[] encode(Object value) {
                        return json.encode(value);
                    }

                    @Override
                    public <T> T decode(byte[] bytes, Class<T> type) {
                        if (isFirst.getAndSet(false)) {
                            tick(counts(3), 3);
                        }
                        return json.decode(bytes, type);
                    }
                };
        Decider<String, Count, Ticked> rules =
                Decider.of(
                        new Count(0),
                        (_, _) -> List.of(),
                        (count, _) -> new Count(count.ticks() + 1));
        var handler =
                client.store(EventTypes.of(Ticked.class, overtaken))
                        .handler(rules)
                        .snapshots(3, Count.class, 1);

        assertThat(handler.trimToSnapshots(STREAM).events()).isZero();
        assertThat(handler.trimToSnapshots(STREAM).events()).isEqualTo(3);
    }

    @Test
    void upcast_unlocksATrimmedStream_afterAnEventVersionChanged() {
        tick(counts(3), 3);
        counts(3).trimToSnapshots(STREAM);
        var newer =
                client.store(
                        EventTypes.of(TickedV2.class, new Jackson3Codec()).unchanged("Ticked", 1));
        Decider<String, Long, TickedV2> rules =
                Decider.of(0L, (_, _) -> List.of(), (ticks, _) -> ticks + 1);
        var handler = newer.handler(rules).snapshots(100, Long.class, 3);
        var toNumber = handler.upcastSnapshots(1, json -> json.put("sum", json.remove("ticks")));

        assertThatThrownBy(() -> toNumber.state(STREAM))
                .as("a missing step")
                .isInstanceOf(ExpiredEventsException.class);
        assertThat(
                        toNumber.upcastSnapshots(2, json -> json.put("value", json.remove("sum")))
                                .state(STREAM))
                .isEqualTo(3);
    }

    @Test
    void upcast_thatLeavesAFieldMissing_isNotUsed() {
        tick(counts(3), 3);
        counts(3).trimToSnapshots(STREAM);
        var handler = totals(100).snapshots(100, Total.class, 2);

        assertThatThrownBy(() ->
                        handler.upcastSnapshots(1, json -> json.remove("ticks")).state(STREAM))
                .isInstanceOf(ExpiredEventsException.class);
        assertThat(
                        handler.upcastSnapshots(1, json -> json.put("sum", json.remove("ticks")))
                                .state(STREAM))
                .isEqualTo(new Total(3));
    }
}
