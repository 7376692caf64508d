package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.Decider;
import io.sierra.client.EventTypes;
import io.sierra.client.IdConflictException;
import io.sierra.client.Metadata;
import io.sierra.client.Positions;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnreadableEventException;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests typical uses of the client, against both the in-memory store and a real server. */
@ParameterizedClass(name = "server: {0}")
@ValueSource(booleans = {false, true})
@IntegrationTest
class ClientTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("客户-9", new BigDecimal("12.50"), "EUR");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static RealServer server;

    private final SierraClient client;
    private final TypedEvents<OrderFixture.Event> orders;
    private final String stream = "größe-" + UUID.randomUUID();

    ClientTest(boolean isReal) {
        client =
                TestStore.open(
                        isReal ? "127.0.0.1:" + server.address().getPort() : /* nodes= */ null);
        orders = client.store(OrderFixture.TYPES);
    }

    @BeforeAll
    static void startServer() throws IOException {
        server = new RealServer();
    }

    @AfterAll
    static void stopServer() throws IOException {
        server.close();
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void append_thenRead_returnsEventPositionAndMetadata() {
        Instant before = Instant.now().truncatedTo(java.time.temporal.ChronoUnit.MILLIS);
        Appended placed = orders.append(stream, ExpectedVersion.empty(), PLACED);
        Appended paid =
                orders.append(
                        stream,
                        ExpectedVersion.at(placed.lastVersion()),
                        List.of(new OrderFixture.Paid("p-1")),
                        CommandId.of("request" + stream),
                        Metadata.correlation("basket \"3\"\n").with("traceparent", "00-ü"));

        List<Recorded<OrderFixture.Event>> events = orders.read(stream).listAsync().join();
        assertThat(events)
                .extracting(Recorded::event)
                .containsExactly(PLACED, new OrderFixture.Paid("p-1"));
        Recorded<OrderFixture.Event> last = events.getLast();
        assertThat(last.stream()).isEqualTo(stream);
        assertThat(last.version()).isEqualTo(paid.lastVersion()).isOne();
        assertThat(last.sequence()).isEqualTo(paid.lastSequence());
        assertThat(last.partition()).isEqualTo(paid.partition());
        assertThat(last.id()).isEqualTo(paid.ids().getFirst());
        assertThat(last.time()).isBetween(before, Instant.now());
        assertThat(last.metadata().correlationId()).isEqualTo("basket \"3\"\n");
        assertThat(last.metadata().entries()).containsEntry("traceparent", "00-ü");
        assertThat(Metadata.causedBy(last).causationId()).isEqualTo(last.id().toString());
        assertThat(Metadata.causedBy(last).correlationId()).isEqualTo("basket \"3\"\n");
    }

    @Test
    void append_wrongExpectedVersion_throwsWithCurrentVersion() {
        orders.append(stream, ExpectedVersion.empty(), List.of(PLACED, PLACED, PLACED));
        assertThatThrownBy(() -> orders.append(stream, ExpectedVersion.empty(), PLACED))
                .isInstanceOfSatisfying(
                        ConflictException.class,
                        conflict -> assertThat(conflict.currentVersion()).isEqualTo(2));
        assertThatThrownBy(() -> orders.append("new" + stream, ExpectedVersion.at(3), PLACED))
                .isInstanceOfSatisfying(
                        ConflictException.class,
                        conflict -> assertThat(conflict.currentVersion()).isEqualTo(-1));
    }

    @Test
    void append_sameCommandId_isStoredOnce() {
        CommandId id = CommandId.of("request-4711" + stream);
        List<OrderFixture.Event> both = List.of(PLACED, new OrderFixture.Paid("p-1"));
        Appended first = orders.append(stream, ExpectedVersion.empty(), both, id, Metadata.NONE);
        orders.append(stream, ExpectedVersion.any(), PLACED);

        assertThat(orders.append(stream, ExpectedVersion.empty(), both, id, Metadata.NONE))
                .isEqualTo(first);
        assertThat(
                        orders.append(
                                stream,
                                ExpectedVersion.empty(),
                                both,
                                id,
                                Metadata.correlation("another way here")))
                .isEqualTo(first);
        assertThatThrownBy(() ->
                        orders.append(
                                stream,
                                ExpectedVersion.any(),
                                List.of(new OrderFixture.Paid("p-2")),
                                id,
                                Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
        assertThat(orders.read(stream).stream()).hasSize(3);
    }

    @Test
    void transaction_isAtomic_andRequiresSharedTag() {
        String order = "{" + stream + "}";
        Appended stored =
                orders.transaction()
                        .append(order, ExpectedVersion.empty(), PLACED)
                        .append(
                                order + ":payment",
                                ExpectedVersion.empty(),
                                new OrderFixture.Paid("p"))
                        .commit();
        assertThat(stored.stream()).isEqualTo(order + ":payment");
        assertThat(orders.read(order).stream()).hasSize(1);

        assertThatThrownBy(() ->
                        orders.transaction()
                                .append(order, ExpectedVersion.at(0), PLACED)
                                .append(order + ":payment", ExpectedVersion.empty(), PLACED)
                                .commit())
                .isInstanceOf(ConflictException.class);
        assertThat(orders.read(order).stream()).hasSize(1);
        assertThatThrownBy(() ->
                        orders.transaction()
                                .append(order, ExpectedVersion.any(), PLACED)
                                .append("other", ExpectedVersion.any(), PLACED))
                .hasMessageContaining("must share a tag");
        assertThatThrownBy(() -> orders.transaction().commit())
                .hasMessage("the transaction has no events to append");
    }

    @Test
    void read_paginatesForwardsAndBackwards() {
        int count = 2_500;
        List<CompletableFuture<Appended>> appended = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            appended.add(
                    orders.appendAsync(
                            stream,
                            i == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(i - 1),
                            List.of(i % 2 == 0 ? PLACED : new OrderFixture.Paid("p" + i))));
            if (i >= 100) {
                appended.get(i - 100)
                        .join(); // the timeout of an append includes its time in the queue
            }
        }
        appended.forEach(CompletableFuture::join);

        assertThat(orders.read(stream)).extracting(Recorded::version).hasSize(count).isSorted();
        assertThat(orders.read(stream).backwards().stream().map(Recorded::version))
                .containsExactlyElementsOf(
                        IntStream.range(0, count).mapToObj(i -> count - 1L - i).toList());
        assertThat(
                        orders
                                .read(stream)
                                .only(OrderFixture.Paid.class)
                                .from(1001)
                                .limit(1200)
                                .stream())
                .hasSize(750)
                .extracting(Recorded::event)
                .startsWith(new OrderFixture.Paid("p1001"));
        assertThat(orders.read(stream).backwards().from(7).limit(3).listAsync().join())
                .extracting(Recorded::version)
                .containsExactly(7L, 6L, 5L);
        assertThat(orders.read(stream).until(Instant.now().minusSeconds(60))).isEmpty();
        assertThat(orders.read(stream).until(Instant.now().plusSeconds(60))).hasSize(count);
        assertThat(orders.read(stream).limit(0)).isEmpty();
        assertThat(orders.read("nothing" + stream)).isEmpty();
    }

    @Test
    void read_upcastsOldEvents_andReportsUnreadableEvents() {
        TypedEvents<RawEvent> raw = client.store(EventTypes.raw());
        raw.append(
                stream,
                ExpectedVersion.empty(),
                event("OrderPlaced", "{\"customer\":\"c\",\"total\":1.10}"));
        Appended settled =
                raw.append(
                        stream,
                        ExpectedVersion.at(0),
                        event("OrderSettled", "{\"payment\":\"p\"}"));
        assertThat(orders.read(stream).notBefore(settled))
                .extracting(Recorded::event)
                .containsExactly(
                        new OrderFixture.Placed("c", new BigDecimal("1.10"), "EUR"),
                        new OrderFixture.Paid("p"));

        raw.append(stream, ExpectedVersion.at(1), event("OrderPaid", "{\"payment\":{}}"));
        assertThatThrownBy(() -> orders.read(stream).from(2).stream().toList())
                .isInstanceOf(UnreadableEventException.class)
                .hasMessageContaining("event 2 of stream " + stream + ", OrderPaid: ")
                .message()
                .doesNotContain("\n");
        raw.append(stream, ExpectedVersion.at(2), event("OrderLost", "{}"));
        assertThatThrownBy(() -> orders.read(stream).from(3).stream().toList())
                .hasMessageContaining("event 3 of stream " + stream + " has the name OrderLost")
                .hasMessageContaining("formerly");
    }

    private static RawEvent event(String name, String json) {
        return new RawEvent(name, json.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void follow_deliversStoredAndLiveEvents_andResumesFromCheckpoint() throws InterruptedException {
        orders.append(stream, ExpectedVersion.empty(), List.of(PLACED, PLACED));
        BlockingQueue<Recorded<OrderFixture.Event>> events = new LinkedBlockingQueue<>();
        BlockingQueue<Positions> caughtUp = new LinkedBlockingQueue<>();
        Positions left;
        try (Subscription subscription =
                orders.follow()
                        .streamsWithPrefix(stream)
                        .onCaughtUp(caughtUp::add)
                        .start(events::add)) {
            assertThat(next(events).version()).isZero();
            assertThat(next(events).version()).isOne();
            assertThat(caughtUp.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotNull();
            client.store(EventTypes.raw())
                    .append(stream, ExpectedVersion.any(), event("Unknown", ""));
            Appended later =
                    orders.append(stream, ExpectedVersion.any(), new OrderFixture.Paid("客"));
            assertThat(next(events).event()).isEqualTo(new OrderFixture.Paid("客"));
            assertThat(subscription.awaitPast(later, TIMEOUT)).isTrue();
            left = subscription.positions();
        }
        Appended missed = orders.append(stream, ExpectedVersion.any(), PLACED);
        try (Subscription subscription =
                orders.follow()
                        .streamsWithPrefix(stream)
                        .from(Positions.parse(left.toString()))
                        .start(events::add)) {
            assertThat(next(events).id()).isEqualTo(missed.ids().getFirst());
            assertThat(subscription.awaitPast(missed, TIMEOUT)).isTrue();
        }
        assertThat(events).isEmpty();
    }

    private static <T> T next(BlockingQueue<T> events) throws InterruptedException {
        T next = events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    @Test
    void follow_fromLatest_deliversOnlyNewEvents() throws InterruptedException {
        orders.append(stream, ExpectedVersion.empty(), PLACED);
        BlockingQueue<Recorded<OrderFixture.Event>> events = new LinkedBlockingQueue<>();
        try (var _ = orders.follow().from(Positions.latest()).start(events::add)) {
            Appended first = orders.append(stream, ExpectedVersion.at(0), PLACED);
            assertThat(next(events).id()).isEqualTo(first.ids().getFirst());
        }
    }

    @Test
    void followStream_startsAtVersion_andEndsWhenHandlerThrows() {
        orders.append(
                stream,
                ExpectedVersion.empty(),
                List.of(PLACED, PLACED, new OrderFixture.Paid("x")));
        List<Long> versions = new ArrayList<>();
        Subscription subscription =
                orders.follow().stream(stream, 1)
                        .start(event -> {
                            versions.add(event.version());
                            if (event.event() instanceof OrderFixture.Paid) {
                                throw new IllegalArgumentException("no");
                            }
                        });
        assertThatThrownBy(subscription::join).hasMessage("no");
        assertThat(versions).containsExactly(1L, 2L);
    }

    @Test
    void handler_afterConcurrentWrite_decidesOnCurrentState() {
        CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> one =
                orders.handler(OrderFixture.RULES);
        CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> other =
                orders.handler(OrderFixture.RULES);
        one.handle(stream, new OrderFixture.Place("c", BigDecimal.TEN));
        other.handle(stream, new OrderFixture.Add(BigDecimal.ONE));
        Outcome<OrderFixture.State, OrderFixture.Event> added =
                one.handle(stream, new OrderFixture.Add(BigDecimal.ONE));
        assertThat(added.state()).isEqualTo(new OrderFixture.State(BigDecimal.valueOf(12), 3));
        assertThat(added.version()).isEqualTo(2);

        one.handle(stream, new OrderFixture.Pay("p"));
        assertThatThrownBy(() -> other.handle(stream, new OrderFixture.Pay("p")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("nothing to pay");
        other.handle(stream, new OrderFixture.Add(BigDecimal.ONE));
        assertThat(one.handle(stream, new OrderFixture.Pay("q")).events())
                .as("a refusal by a state that has passed")
                .containsExactly(new OrderFixture.Paid("q"));
        assertThat(one.handle(stream, new OrderFixture.Place("c", BigDecimal.TEN)).events())
                .isEmpty();
        assertThat(other.state(stream).events()).isEqualTo(6);
    }

    @Test
    void handler_sameCommandTwice_executesOnce() {
        CommandId id = CommandId.of("pay" + stream);
        var handler = orders.handler(OrderFixture.RULES);
        handler.handle(stream, new OrderFixture.Place("c", BigDecimal.TEN));
        assertThat(handler.handle(stream, new OrderFixture.Pay("p"), id, Metadata.NONE).repeated())
                .isFalse();
        handler.handle(stream, new OrderFixture.Add(BigDecimal.ONE));

        for (var repeating : List.of(handler, orders.handler(OrderFixture.RULES))) {
            Outcome<OrderFixture.State, OrderFixture.Event> again =
                    repeating.handle(
                            stream, new OrderFixture.Pay("p"), id, Metadata.correlation("another"));
            assertThat(again.repeated()).isTrue();
            assertThat(again.events()).containsExactly(new OrderFixture.Paid("p"));
            assertThat(again.state()).isEqualTo(new OrderFixture.State(BigDecimal.ONE, 3));
        }
        assertThat(orders.read(stream)).hasSize(3);
    }

    @Test
    void consistencyBoundary_includesReadOnlyStreamsInDecision() {
        String customer = "{" + stream + "}:客户";
        String order = "{" + stream + "}:order";
        List<String> both = List.of(customer, order);
        orders.append(customer, ExpectedVersion.empty(), PLACED);
        CommandId id = CommandId.of("pay" + stream);

        Outcome<OrderFixture.State, OrderFixture.Event> paid =
                orders.within(stream)
                        .decide(
                                OrderFixture.RULES,
                                both,
                                new OrderFixture.Pay("p"),
                                order,
                                id,
                                Metadata.NONE);
        assertThat(paid.events()).containsExactly(new OrderFixture.Paid("p"));
        assertThat(paid.state()).isEqualTo(new OrderFixture.State(BigDecimal.ZERO, 2));
        assertThat(orders.read(order)).hasSize(1);
        assertThat(orders.read(customer)).hasSize(1);

        assertThatThrownBy(() ->
                        orders.within(stream)
                                .decide(OrderFixture.RULES, both, new OrderFixture.Pay("q"), order))
                .hasMessage("nothing to pay");
        assertThat(
                        orders.within(stream)
                                .decide(
                                        OrderFixture.RULES,
                                        both,
                                        new OrderFixture.Pay("p"),
                                        order,
                                        id,
                                        Metadata.NONE)
                                .repeated())
                .isTrue();
        assertThatThrownBy(() ->
                        orders.transaction()
                                .check(customer, ExpectedVersion.empty())
                                .append(order, ExpectedVersion.any(), PLACED)
                                .commit())
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining(customer);
        assertThat(orders.read(order)).hasSize(1);
        assertThatThrownBy(() ->
                        orders.within("other")
                                .decide(OrderFixture.RULES, both, new OrderFixture.Pay("q"), order))
                .hasMessage(
                        "stream "
                                + customer
                                + " does not have the tag {other}: every stream of this boundary"
                                + " must contain that tag in its id");
    }

    /** Each decision writes to its own stream, so only the preconditions can cause conflicts. */
    @Test
    void boundary_concurrentDecisions_onlyOneSucceeds() {
        String customer = "{" + stream + "}";
        List<String> all = new ArrayList<>(List.of(customer));
        IntStream.range(0, 8).forEach(i -> all.add(customer + i));
        orders.append(customer, ExpectedVersion.empty(), PLACED);

        List<CompletableFuture<Boolean>> decisions =
                IntStream.range(0, 8)
                        .mapToObj(i -> CompletableFuture.supplyAsync(() -> pays(all, i)))
                        .toList();

        assertThat(decisions.stream().filter(CompletableFuture::join)).hasSize(1);
    }

    private boolean pays(List<String> streams, int i) {
        try {
            orders.within(stream)
                    .decide(
                            OrderFixture.RULES,
                            streams,
                            new OrderFixture.Pay("p" + i),
                            streams.get(i + 1));
            return true;
        } catch (IllegalStateException e) {
            assertThat(e).hasMessage("nothing to pay");
            return false;
        }
    }

    @Test
    void handler_withSnapshots_resumesFromLatestSnapshot() throws InterruptedException {
        String tagged = "{" + stream + "}"; // the tag puts the snapshots in the same partition
        var handler = orders.handler(OrderFixture.RULES).snapshots(10, OrderFixture.State.class, 1);
        for (int i = 0; i < 25; i++) {
            handler.handle(tagged, new OrderFixture.Add(BigDecimal.ONE));
        }
        TypedEvents<RawEvent> raw = client.store(EventTypes.raw());
        BlockingQueue<Recorded<RawEvent>> stored = new LinkedBlockingQueue<>();
        try (var _ = raw.follow().stream(tagged + "~", 0).start(stored::add)) {
            assertThat(next(stored).metadata().entries()).containsEntry("stream_version", "9");
            assertThat(next(stored).metadata().entries()).containsEntry("stream_version", "19");
        }
        raw.append(
                tagged + "~",
                ExpectedVersion.any(),
                List.of(event("Snapshot", "{\"open\":1000,\"events\":1000}")),
                /* id= */ null,
                Metadata.NONE.with("event_version", "1").with("stream_version", "23"));

        assertThat(handler(1).state(tagged).events())
                .as("the snapshot and one event")
                .isEqualTo(1001);
        assertThat(handler(2).state(tagged).events()).as("none of this version").isEqualTo(25);
    }

    @Test
    void snapshots_areStoredInVersionOrder_evenIfFirstIsSlow() throws InterruptedException {
        String tagged = "{" + stream + "}";
        Thread caller = Thread.currentThread();
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Decider<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> rules =
                Decider.of(
                        OrderFixture.RULES.initial(),
                        OrderFixture.RULES::decide,
                        (state, event) -> {
                            if (!Thread.currentThread().equals(caller)
                                    && isFirst.getAndSet(false)) {
                                // Block in join(), as a page read does, so that the pool adds a
                                // thread.
                                var _ =
                                        new CompletableFuture<Boolean>()
                                                .completeOnTimeout(true, 500, TimeUnit.MILLISECONDS)
                                                .join();
                            }
                            return OrderFixture.RULES.evolve(state, event);
                        });
        var handler = orders.handler(rules).snapshots(1, OrderFixture.State.class, 1);
        handler.handle(tagged, new OrderFixture.Add(BigDecimal.ONE));
        handler.handle(tagged, new OrderFixture.Add(BigDecimal.ONE));
        BlockingQueue<Recorded<RawEvent>> stored = new LinkedBlockingQueue<>();
        try (var _ =
                client.store(EventTypes.raw()).follow().stream(tagged + "~", 0)
                        .start(stored::add)) {
            assertThat(next(stored).metadata().entries()).containsEntry("stream_version", "0");
            assertThat(next(stored).metadata().entries()).containsEntry("stream_version", "1");
        }
    }

    private CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> handler(
            int stateVersion) {
        return orders.handler(OrderFixture.RULES)
                .snapshots(100, OrderFixture.State.class, stateVersion);
    }
}
