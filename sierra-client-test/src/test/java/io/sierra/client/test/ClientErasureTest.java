package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.Erased;
import io.sierra.client.EventTypes;
import io.sierra.client.IdConflictException;
import io.sierra.client.Metadata;
import io.sierra.client.Processor;
import io.sierra.client.Processor.EventHandler;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests erasure, against both the in-memory store and a real server. */
@ParameterizedClass(name = "server: {0}")
@ValueSource(booleans = {false, true})
@IntegrationTest
class ClientErasureTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("客户-9", BigDecimal.TEN, "EUR");
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("p-1");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static RealServer server;

    private final SierraClient client;
    private final TypedEvents<OrderFixture.Event> orders;
    private final TypedEvents<RawEvent> raw;
    private final String stream = "größe-\"" + UUID.randomUUID();
    private final CommandId request = CommandId.of("request" + stream);

    ClientErasureTest(boolean isReal) {
        client =
                TestStore.open(
                        isReal ? "127.0.0.1:" + server.address().getPort() : /* nodes= */ null);
        orders = client.store(OrderFixture.TYPES);
        raw = client.store(EventTypes.raw());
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

    private void append(int events) {
        orders.append(stream, ExpectedVersion.any(), Collections.nCopies(events, PLACED));
    }

    @Test
    void erasedEvents_areSkippedByTypedReads_andKeepTheirVersions() {
        append(4);
        Erased erased = client.erase(stream, 1, 2, request);
        assertThat(erased).isEqualTo(new Erased(stream, 2, 1, 2));
        assertThat(orders.read(stream)).extracting(Recorded::version).containsExactly(0L, 3L);
        assertThat(raw.read(stream))
                .extracting(stored -> stored.event().name())
                .containsExactly("OrderPlaced", "$erased", "$erased", "OrderPlaced");
        Recorded<RawEvent> erasedEvent = raw.read(stream).from(2).iterator().next();
        assertThat(erasedEvent.event().payload()).isEmpty();
        assertThat(erasedEvent.metadata()).isEqualTo(Metadata.NONE);
        assertThat(client.isErasedFromFiles(stream)).as("that takes its time").isFalse();
    }

    @Test
    void erase_afterTheLastEvent_storesNoTombstone() {
        append(4);
        client.erase(stream, 4, Long.MAX_VALUE, request);
        client.erase(stream, 100, Long.MAX_VALUE, request);

        // A stored tombstone would make this request a duplicate.
        assertThat(client.erase(stream, request)).isEqualTo(new Erased(stream, 4, 0, 3));
    }

    @Test
    void append_afterErase_continuesVersions() {
        append(2);
        assertThat(client.erase(stream, request)).isEqualTo(new Erased(stream, 2, 0, 1));
        assertThat(orders.read(stream)).isEmpty();
        assertThatThrownBy(() -> orders.append(stream, ExpectedVersion.empty(), PAID))
                .isInstanceOfSatisfying(
                        ConflictException.class,
                        conflict -> assertThat(conflict.currentVersion()).isOne());
        orders.append(stream, ExpectedVersion.at(1), PAID);

        assertThat(client.erase(stream, request)).as("once").isEqualTo(new Erased(stream, 2, 0, 1));
        assertThat(orders.read(stream)).extracting(Recorded::event).containsExactly(PAID);
    }

    @Test
    void erase_emptyRangeOrSystemStream_erasesNothing() {
        Erased nothing = new Erased(stream, 0, -1, -1);
        assertThat(client.erase(stream, request)).isEqualTo(nothing);
        append(1);
        assertThat(client.erase(stream, 1, 9, request)).isEqualTo(nothing);
        assertThat(orders.read(stream)).hasSize(1);
        assertThatThrownBy(() -> client.erase("$erased", request))
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("is a system stream");
    }

    @Test
    void limit_doesNotCountErasedEvents() {
        append(1);
        orders.append(stream, ExpectedVersion.any(), PAID);
        append(2500);
        client.erase(stream, 2, Long.MAX_VALUE, request);
        assertThat(orders.read(stream).backwards().limit(1))
                .extracting(Recorded::event)
                .containsExactly(PAID);
        assertThat(orders.read(stream).backwards().limit(1).listAsync().join()).hasSize(1);
        assertThat(orders.read(stream).backwards().limit(3).listAsync().join()).hasSize(2);
        append(1);
        assertThat(orders.read(stream).from(1).limit(2))
                .extracting(Recorded::version)
                .containsExactly(1L, 2502L);
    }

    @Test
    void retriedAppend_afterErase_isStillDeduplicated() {
        CommandId id = CommandId.of("payment" + stream);
        List<OrderFixture.Event> both = List.of(PLACED, PAID);
        Appended first = orders.append(stream, ExpectedVersion.empty(), both, id, Metadata.NONE);
        client.erase(stream, 0, 0, request);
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
                                List.of(PLACED, PLACED),
                                id,
                                Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
        assertThat(raw.read(stream)).hasSize(2);
    }

    @Test
    void commandHandler_withAllowErased_skipsErasedEvents() {
        CommandId add = CommandId.of("add" + stream);
        append(3);
        orders.handler(OrderFixture.RULES)
                .handle(stream, new OrderFixture.Add(BigDecimal.ONE), add, Metadata.NONE);
        client.erase(stream, 1, Long.MAX_VALUE, request);

        CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> handler =
                orders.handler(OrderFixture.RULES).allowErased();
        assertThat(handler.state(stream)).isEqualTo(new OrderFixture.State(BigDecimal.TEN, 1));
        var repeated =
                handler.handle(stream, new OrderFixture.Add(BigDecimal.ONE), add, Metadata.NONE);
        assertThat(repeated.repeated()).isTrue();
        assertThat(repeated.events()).isEmpty();
        assertThat(handler.handle(stream, new OrderFixture.Pay("p")).version()).isEqualTo(4);
        assertThat(handler.handle(stream, new OrderFixture.Add(BigDecimal.ONE)).version())
                .isEqualTo(5);
        assertThat(orders.handler(OrderFixture.RULES).allowErased().state(stream))
                .isEqualTo(new OrderFixture.State(BigDecimal.ONE, 3));
    }

    @Test
    void consistencyBoundary_withAllowErased_skipsErasedEvents() {
        String customer = "{" + stream + "}";
        String order = customer + ":order";
        orders.append(customer, ExpectedVersion.empty(), List.of(PLACED, PLACED));
        orders.append(order, ExpectedVersion.empty(), List.of(PLACED, PLACED));
        client.erase(customer, request);
        client.erase(order, 1, 1, request);
        var outcome =
                orders.within(stream)
                        .allowErased()
                        .decide(
                                OrderFixture.RULES,
                                List.of(customer, order),
                                new OrderFixture.Add(BigDecimal.ONE),
                                order);
        assertThat(outcome.state()).isEqualTo(new OrderFixture.State(BigDecimal.valueOf(11), 2));
        assertThat(outcome.version()).isEqualTo(2);
    }

    @Test
    void snapshots_areErased_andNotRebuiltFromCachedState() throws InterruptedException {
        var handler =
                orders.handler(OrderFixture.RULES)
                        .allowErased()
                        .snapshots(4, OrderFixture.State.class, 1);
        String tagged = "{" + stream + "}"; // the tag puts the snapshots in the same partition
        String snapshots = tagged + "~";
        BlockingQueue<Recorded<RawEvent>> stored = new LinkedBlockingQueue<>();
        try (var _ = raw.follow().stream(snapshots, 0).start(stored::add)) {
            for (int i = 0; i < 4; i++) {
                handler.handle(tagged, new OrderFixture.Add(BigDecimal.TEN));
            }
            assertThat(text(next(stored))).isEqualTo("{\"open\":40,\"events\":4}");
            client.erase(tagged, 0, 2, request);
            assertThat(raw.read(snapshots)).allMatch(s -> s.event().name().equals("$erased"));
            for (int i = 0; i < 4; i++) {
                handler.handle(tagged, new OrderFixture.Add(BigDecimal.ONE));
            }
            assertThat(text(next(stored))).isEqualTo("{\"open\":14,\"events\":5}");
        }
    }

    @Test
    void eraseCommand_includesSnapshots_alsoForARange() throws IOException {
        String tagged = "{" + stream + "}";
        orders.append(tagged, ExpectedVersion.any(), PLACED);
        orders.append(tagged + "~", ExpectedVersion.any(), PLACED);

        client.command("EERASE", tagged, 0, 0).join();

        assertThat(orders.read(tagged + "~")).isEmpty();
        assertThat(progressOf(tagged, "snapshots_remain")).isZero();
        assertThat(progressOf(tagged, "waiting")).isEqualTo(2);
    }

    @Test
    void snapshotsUnderTheirOwnKey_areErased() throws IOException {
        orders.append(stream, ExpectedVersion.any(), PLACED);
        client.command("EAPPEND", stream + "~", "Snapshot", "state").join();
        client.command("EAPPEND", stream + "~", "Other", "unrelated").join();

        client.command("EERASE", stream, "-", "+").join();

        assertThat(progressOf(stream, "snapshots_remain")).isZero();
    }

    @Test
    void snapshotsUnderTheirOwnKey_belongToTheStreamUnderTheDefaultKey() throws IOException {
        String other = otherPartitionThan(stream);
        append(1);
        client.command("EAPPEND", stream + "~", "Snapshot", "state").join();
        client.command("EAPPEND", stream, "Placed", "{}", "PARTITION_KEY", other).join();

        client.command("EERASE", stream, "-", "+", "PARTITION_KEY", other).join();

        assertThat(progressOf(stream, "snapshots_remain")).isOne();
    }

    @Test
    void rangeWithoutEvents_keepsTheSnapshots() throws IOException {
        String key = StreamId.of(stream).defaultPartitionKey().toString();
        append(3);
        client.command("EAPPEND", stream + "~", "Snapshot", "state", "PARTITION_KEY", key).join();

        assertThatThrownBy(() -> client.erase(stream, 2, 1, request))
                .hasMessageContaining("is reversed");
        assertThatThrownBy(() -> client.command("EERASE", stream, 3, 3).join())
                .hasMessageContaining("last version is 2");
        assertThat(client.erase(stream, 3, 3, request).events()).isZero();

        assertThat(progressOf(stream, "snapshots_remain")).isOne();
        assertThat(progressOf(stream, "waiting")).isZero();
        assertThat(client.isErasedFromFiles(stream)).isFalse();
    }

    @Test
    void erase_failsIfTheIdHasEventsUnderAnotherKey() {
        String key = StreamId.of(stream).defaultPartitionKey().toString();
        String other = otherPartitionThan(stream);
        orders.append(stream, ExpectedVersion.any(), PLACED);
        client.command("EAPPEND", stream, "Placed", "{}", "PARTITION_KEY", other).join();

        assertThatThrownBy(() -> client.erase(stream, CommandId.of("request 1")))
                .hasMessageContainingAll(key, other);

        client.command("EERASE", stream, "-", "+", "PARTITION_KEY", other).join();
        assertThat(client.erase(stream, CommandId.of("request 1")).events()).isOne();
    }

    /** Returns a key whose hash differs in the lowest bit from that of the stream's default key. */
    private static String otherPartitionThan(String stream) {
        int hash = StreamId.of(stream).defaultPartitionKey().hash();
        return SystemStreams.keyOfOrders(hash ^ 1).toString().replaceFirst("^6", "1");
    }

    private long progressOf(String id, String field) throws IOException {
        var nodes = (RespValue.Array) client.command("EERASED", id).join();
        return nodes.elements().get(0).asDictionary().number(field);
    }

    @Test
    void streamWithMaximumIdLength_hasNoSnapshots_andCanBeErased() {
        String longest = "x".repeat(255 - 36) + UUID.randomUUID();
        var handler = orders.handler(OrderFixture.RULES).snapshots(1, OrderFixture.State.class, 1);
        handler.handle(longest, new OrderFixture.Add(BigDecimal.ONE));
        assertThat(
                        orders.handler(OrderFixture.RULES)
                                .snapshots(1, OrderFixture.State.class, 1)
                                .state(longest))
                .isEqualTo(new OrderFixture.State(BigDecimal.ONE, 1));
        assertThat(client.erase(longest, request).events()).isOne();
        assertThat(client.isErasedFromFiles(longest)).isFalse();
    }

    private static <T> T next(BlockingQueue<T> events) throws InterruptedException {
        T next = events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    private static String text(Recorded<RawEvent> stored) {
        return new String(stored.event().payload(), UTF_8);
    }

    @Test
    void follow_skipsErasedEvents_andDeliversTombstones() throws InterruptedException {
        append(3);
        client.erase(stream, 1, Long.MAX_VALUE, request);
        BlockingQueue<Recorded<OrderFixture.Event>> events = new LinkedBlockingQueue<>();
        BlockingQueue<Recorded<RawEvent>> all = new LinkedBlockingQueue<>();
        BlockingQueue<Recorded<RawEvent>> tombstones = new LinkedBlockingQueue<>();
        try (Subscription typed = orders.follow().streamsWithPrefix(stream).start(events::add);
                var _ = raw.follow().stream(stream, 0).start(all::add);
                var _ = raw.follow().streamsWithPrefix("$erased").start(tombstones::add)) {
            Appended last = orders.append(stream, ExpectedVersion.at(2), PAID);
            assertThat(typed.awaitPast(last, TIMEOUT)).isTrue();
            assertThat(events).extracting(Recorded::version).containsExactly(0L, 3L);
            assertThat(next(all).event().name()).isEqualTo("OrderPlaced");
            assertThat(next(all).event().name()).isEqualTo("$erased");
            String name = "\"stream\":\"" + stream.replace("\"", "\\\"") + "\"";
            Recorded<RawEvent> order = next(tombstones);
            while (!text(order).contains(name)) { // skip the tombstones of other tests
                order = next(tombstones);
            }
            assertThat(order.event().name()).isEqualTo("StreamErased");
            assertThat(text(order)).contains("\"first_version\":1,\"last_version\":2,");
        }
    }

    /** A failed email leaves no address in the checkpoint stream, and erasure resends no email. */
    @Test
    void checkpointStream_containsNoExceptionMessages_andCanBeErased() {
        String name = "mails" + UUID.randomUUID();
        String positions = "$processor-" + name + "-1";
        Processor<OrderFixture.Event> mails =
                orders.processor(name, 1).streamsWithPrefix(stream).retry(0, Duration.ZERO);
        Queue<Long> sent = new ConcurrentLinkedQueue<>();
        EventHandler<OrderFixture.Event> send =
                stored -> {
                    if (stored.event().equals(PAID)) {
                        throw new IllegalStateException("550 <ann@example.com>: no such user");
                    }
                    sent.add(stored.version());
                };
        append(2);
        Appended last = orders.append(stream, ExpectedVersion.any(), PAID);
        Subscription running = mails.forEach(send);
        ProcessorTest.awaitHandledOrParked(running, List.of(last));
        running.close();
        running.join();
        assertThat(mails.parked().list()).hasSize(1);
        assertThat(raw.read(positions)).noneMatch(state -> text(state).contains("ann@"));

        long states = raw.read(positions).stream().count();
        assertThat(client.erase(positions, request).events()).isEqualTo(states);
        mails.parked().skipFirst(stream);
        running = mails.forEach(send);
        last = orders.append(stream, ExpectedVersion.any(), PLACED);
        assertThat(running.awaitPast(last, TIMEOUT)).isTrue();
        assertThat(sent).containsExactly(0L, 1L, 3L);
    }
}
