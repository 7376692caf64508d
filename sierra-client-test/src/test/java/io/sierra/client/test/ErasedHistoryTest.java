package io.sierra.client.test;

import static java.math.BigDecimal.ONE;
import static java.math.BigDecimal.TEN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.DecisionTransaction;
import io.sierra.client.ErasedEventException;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RequestKey;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.OrderFixture.Command;
import io.sierra.client.test.OrderFixture.Event;
import io.sierra.client.test.OrderFixture.Paid;
import io.sierra.client.test.OrderFixture.Pay;
import io.sierra.client.test.OrderFixture.Placed;
import io.sierra.client.test.OrderFixture.State;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that no decision runs without an erased event, unless the application allows it. */
@ParameterizedClass(name = "server: {0}")
@MethodSource("io.sierra.client.test.StoreUnderTest#kinds")
@ScaledTest
@IntegrationTest
class ErasedHistoryTest {
    private static final String ORDER = "order:{shop}";
    private static final Event PLACED = new Placed("ada", TEN, "EUR");
    private static final State UNPAID = new State(TEN, 1);

    private final StoreUnderTest store;
    private final TypedEvents<Event> orders;
    private final TypedEvents<RawEvent> raw;

    ErasedHistoryTest(boolean isReal) throws IOException {
        store = new StoreUnderTest(isReal);
        orders = store.client.store(OrderFixture.TYPES);
        raw = store.client.store(EventTypes.raw());
    }

    @BeforeEach
    void placeAndPay() {
        orders.append(ORDER, ExpectedVersion.empty(), List.of(PLACED, new Paid("p-1")));
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void erasePayment() {
        store.client.erase(ORDER, 1, 1, CommandId.of("erase"));
    }

    private CommandHandler<Command, State, Event> handler() {
        return orders.handler(OrderFixture.RULES).snapshots(2, State.class, 1);
    }

    private void awaitSnapshot() {
        ProcessorTest.await(() -> raw.read(ORDER + "~").stream().findAny().isPresent());
    }

    private static void assertFails(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOf(ErasedEventException.class)
                .hasMessageContainingAll("version 1 of stream " + ORDER, "allowErased()");
    }

    private static int count(DecisionTransaction<Event> tx) {
        return tx.fold(ORDER, () -> 0, (events, _) -> events + 1);
    }

    @Test
    void everyReadOfADecision_fails() {
        erasePayment();

        assertFails(() -> orders.decide(tx -> tx.read(ORDER)));
        assertFails(() -> orders.decide(tx -> tx.readRemaining(ORDER)));
        assertFails(() -> orders.decide(ErasedHistoryTest::count));
        assertFails(() -> raw.decide(tx -> tx.read(ORDER)));
        assertFails(() ->
                orders.execute(
                        RequestKey.of("request:{shop}", ""),
                        Integer.class,
                        ErasedHistoryTest::count));
        assertFails(() ->
                orders.within("shop")
                        .decide(OrderFixture.RULES, List.of(ORDER), new Pay("p-2"), ORDER));
    }

    @Test
    void allowErased_appliesOnlyToTheReadsOfItsView() {
        erasePayment();
        Function<DecisionTransaction<Event>, Integer> lenient = tx -> count(tx.allowErased());
        Function<DecisionTransaction<RawEvent>, List<Recorded<RawEvent>>> all =
                tx -> tx.allowErased().read(ORDER);

        assertThat(orders.decide(lenient)).isOne();
        assertThat(raw.decide(all))
                .extracting(stored -> stored.event().name())
                .containsExactly("OrderPlaced", "$erased");
        assertFails(() -> orders.decide(tx -> count(tx.allowErased()) + count(tx)));
    }

    @Test
    void allowErased_allowsNoTrim() {
        store.client.trim(ORDER, 1);

        assertThatThrownBy(() -> orders.decide(tx -> count(tx.allowErased())))
                .isInstanceOf(ExpiredEventsException.class);
    }

    @Test
    void newHandlerFails_andCachedStateKeepsTheWholeHistory() {
        var running = orders.handler(OrderFixture.RULES);
        State paid = running.state(ORDER);
        erasePayment();

        assertThat(running.state(ORDER)).isEqualTo(paid);
        assertThatThrownBy(() -> running.handle(ORDER, new Pay("p-2")))
                .hasMessage("nothing to pay");
        assertFails(() -> handler().handle(ORDER, new Pay("p-2")));
        assertFails(() -> handler().state(ORDER));
    }

    @Test
    void cachedState_failsAtAnErasedEventThatItHasNotSeen() {
        var running = orders.handler(OrderFixture.RULES);
        assertThat(running.state(ORDER).events()).isEqualTo(2);
        orders.append(ORDER, ExpectedVersion.any(), PLACED);
        store.client.erase(ORDER, 2, 2, CommandId.of("erase"));

        assertThatThrownBy(() -> running.handle(ORDER, new OrderFixture.Add(ONE)))
                .isInstanceOf(ErasedEventException.class);
    }

    @Test
    void snapshotWithoutAnErasedEvent_doesNotHideIt_evenAfterATrim() {
        erasePayment();
        assertThat(handler().allowErased().attempts(2).state(ORDER)).isEqualTo(UNPAID);
        awaitSnapshot();

        assertFails(() -> handler().state(ORDER));
        store.client.trim(ORDER, 0);
        assertFails(() -> handler().state(ORDER));
        assertThat(handler().allowErased().state(ORDER)).isEqualTo(UNPAID);
    }

    @Test
    void snapshotOfAnEarlierRelease_doesNotHideAnErasedEvent() {
        orders.append(ORDER, ExpectedVersion.any(), PLACED);
        erasePayment();
        raw.append(
                ORDER + "~",
                ExpectedVersion.any(),
                List.of(new RawEvent("Snapshot", "{\"open\":20,\"events\":2}".getBytes(UTF_8))),
                /* id= */ null,
                Metadata.NONE.with("event_version", "1").with("stream_version", "2"));

        assertFails(() -> handler().state(ORDER));
    }

    @Test
    void deletedStream_startsWithoutItsErasedEvents() {
        erasePayment();
        store.client.trimAll(ORDER, CommandId.of("delete"));
        orders.append(ORDER, ExpectedVersion.empty(), PLACED);

        assertThat(handler().state(ORDER)).isEqualTo(UNPAID);
    }
}
