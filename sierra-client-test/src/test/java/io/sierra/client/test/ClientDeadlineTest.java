package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Later;
import io.sierra.client.Metadata;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests deadlines in transactions and deciders, with the in-memory store and with a server. */
@IntegrationTest
class ClientDeadlineTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");

    sealed interface Event {}

    @EventName("Billed")
    record Billed(int amount) implements Event {}

    @EventName("Expired")
    record Expired(int amount) implements Event {}

    private static final EventTypes<Event> TYPES =
            EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper()));

    /** The state is the open amount, and a command adds to it. */
    private static final Decider<Integer, Integer, Event> BILLING =
            Decider.of(
                    0,
                    (_, amount) -> amount == 0 ? List.of() : List.of(new Billed(amount)),
                    (open, event) -> event instanceof Billed billed ? open + billed.amount() : 0);

    private static final Decider<Integer, Integer, Event> RULES =
            BILLING.later(open -> open == 0 ? null : Later.in(HOUR, new Expired(open)));

    private static List<Event> eventsOf(TypedEvents<Event> events, String stream) {
        return events.read(stream).stream().map(Recorded::event).toList();
    }

    @Test
    void scenario_checksTheDeadlineOfTheStateAfterTheCommand() {
        var billed = Scenario.of(RULES, TYPES).given(new Billed(5));
        billed.when(2).thenLater(HOUR, new Expired(7));
        billed.when(-5).thenLater(null);
        billed.when(0).thenLater(null);
        assertThatThrownBy(() -> billed.when(2).thenLater(HOUR.plus(HOUR), new Expired(7)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("PT2H", "PT1H");
    }

    @Test
    void advance_firesOnlyTheDeadlinesThatAreStillPending() {
        try (SierraClient client = TestStore.open(/* nodes= */ null)) {
            TypedEvents<Event> events = client.store(TYPES);
            var handler = events.handler(RULES);
            for (String stream : List.of("unpaid", "paid", "partly", "erased", "deleted")) {
                handler.handle(stream, 5);
            }
            events.within("t").decide(RULES, List.of("{t}"), 3, "{t}");
            handler.handle("paid", -5);
            events.transaction()
                    .append("{o}", ExpectedVersion.any(), new Billed(1))
                    .later("{o}:kept", HOUR, new Expired(1))
                    .later("{o}:cancelled", HOUR, new Expired(1))
                    .commit();
            events.transaction()
                    .append("{o}", ExpectedVersion.any(), new Billed(1))
                    .cancelLater("{o}:cancelled")
                    .commit();
            client.erase("erased", CommandId.of("erase"));
            client.trimAll("deleted", CommandId.of("delete"));
            TestStore.advance(client, HOUR.dividedBy(2));
            handler.handle("partly", -1);
            assertThat(eventsOf(events, "unpaid")).hasSize(1);

            TestStore.advance(client, HOUR.dividedBy(2));

            assertThat(eventsOf(events, "unpaid")).containsExactly(new Billed(5), new Expired(5));
            assertThat(eventsOf(events, "{t}")).endsWith(new Expired(3));
            assertThat(eventsOf(events, "{o}:kept")).containsExactly(new Expired(1));
            assertThat(eventsOf(events, "{o}:cancelled")).isEmpty();
            assertThat(eventsOf(events, "paid")).hasSize(2);
            assertThat(eventsOf(events, "partly")).hasSize(2);
            assertThat(eventsOf(events, "erased")).isEmpty();
            assertThat(eventsOf(events, "deleted")).isEmpty();
            TestStore.advance(client, HOUR);
            assertThat(eventsOf(events, "partly")).hasSize(3).endsWith(new Expired(4));
            assertThat(eventsOf(events, "unpaid")).hasSize(2);
        }
    }

    @Test
    void clock_isTheRealTimePlusAdvances_unlessFrozen() throws InterruptedException {
        try (SierraClient running = TestStore.open(/* nodes= */ null);
                SierraClient frozen = TestStore.openFrozen()) {
            Instant start = timeOfAppend(frozen);
            RealCluster.await("the clock runs", () -> timeOfAppend(running).isAfter(start));

            TestStore.advance(running, HOUR);
            TestStore.advance(frozen, HOUR);

            assertThat(timeOfAppend(running)).isAfter(start.plus(HOUR));
            assertThat(timeOfAppend(frozen)).isEqualTo(start.plus(HOUR));
        }
    }

    private static Instant timeOfAppend(SierraClient client) {
        TypedEvents<Event> events = client.store(TYPES);
        events.append("clock", ExpectedVersion.any(), new Billed(1));
        return events.read("clock").backwards().iterator().next().time();
    }

    @Test
    void serverAndInMemoryStore_storeDeadlinesAtomicallyAndOnce() throws IOException {
        try (RealServer server = new RealServer();
                SierraClient real = TestStore.open("127.0.0.1:" + server.address().getPort());
                SierraClient memory = TestStore.open(/* nodes= */ null)) {
            for (SierraClient client : List.of(real, memory)) {
                checkCommands(client.store(TYPES));
                checkTransactions(client.store(TYPES));
            }
            assertThat(real.command("ELATER", "+1h", "{c}:timer", "Expired").join()).isNotNull();
            real.store(TYPES)
                    .transaction()
                    .append("{c}", ExpectedVersion.any(), new Billed(1))
                    .cancelLater("{c}:timer")
                    .commit();
            assertThat(real.command("ELATERS", "PREFIX", "{c}").join())
                    .isEqualTo(real.command("ELATERS", "PREFIX", "none").join());
            assertThatThrownBy(() -> TestStore.advance(real, HOUR))
                    .isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void records_reachNoQueryAndDelayNoProcessor() throws Exception {
        try (RealServer server = new RealServer();
                SierraClient client = TestStore.open("127.0.0.1:" + server.address().getPort())) {
            Appended billed =
                    client.store(TYPES)
                            .transaction()
                            .append("{客户}:größe", ExpectedVersion.empty(), new Billed(1))
                            .later("{客户}:größe", HOUR, new Expired(1))
                            .commit();
            TypedEvents<RawEvent> raw = client.store(EventTypes.raw());
            Processor<RawEvent> processor = raw.processor("all", 1);

            assertThat(raw.readTag("客户")).hasSize(1);
            assertThat(raw.readPartition(billed.partition())).hasSize(1);
            int share = billed.partition() % 2;
            try (Subscription owner = processor.share(share, 2).forEach(stored -> {})) {
                assertThat(owner.awaitPast(billed, Duration.ofSeconds(30))).isTrue();
            }
            client.command("ELATER", "never", billed.stream()).join();
            try (Subscription other = processor.share(1 - share, 2).forEach(stored -> {})) {
                RealCluster.await("only records follow the checkpoint", other::hasCaughtUp);
            }
        }
    }

    private static void checkCommands(TypedEvents<Event> events) {
        // The deadline is overdue at once, so the next append finds its event.
        var overdue = BILLING.later(open -> open == 0 ? null : Later.at(PAST, new Expired(open)));
        var handler = events.handler(overdue);
        CommandId id = CommandId.of("bill");
        handler.handle("a", 5, id, Metadata.correlation("request"));
        assertThat(handler.handle("a", 2).state()).isEqualTo(2);
        events.append("a", ExpectedVersion.any(), new Billed(1));

        for (var retrying : List.of(handler, events.handler(overdue), events.handler(BILLING))) {
            var retry = retrying.handle("a", 5, id, Metadata.NONE);
            assertThat(retry.repeated()).isTrue();
            assertThat(retry.events()).containsExactly(new Billed(5));
        }
        assertThat(eventsOf(events, "a"))
                .containsExactly(
                        new Billed(5),
                        new Expired(5),
                        new Billed(2),
                        new Expired(2),
                        new Billed(1));
        assertThat(events.read("a").stream().toList().get(1).metadata().correlationId())
                .isEqualTo("request");
    }

    private static void checkTransactions(TypedEvents<Event> events) {
        assertThatThrownBy(() -> events.transaction().later("{b}", HOUR, new Expired(1)))
                .hasMessageContaining("call append before later");

        Function<Duration, Appended> commit =
                delay ->
                        events.transaction(CommandId.of("place"))
                                .append("{b}", ExpectedVersion.empty(), new Billed(1))
                                .append("{b}:fee", ExpectedVersion.empty(), new Billed(2))
                                .later("{b}", delay, new Expired(1))
                                .later("{b}:fee", Duration.ofDays(14).plusNanos(1), new Expired(2))
                                .commit();
        Appended first = commit.apply(HOUR);
        assertThat(events.read("{b}:fee").stream().map(Recorded::sequence))
                .containsExactly(first.lastSequence());
        assertThat(commit.apply(HOUR)).isEqualTo(first);
        assertThat(commit.apply(Duration.ZERO)).isEqualTo(first);
        assertThat(events.append("{b}", ExpectedVersion.any(), new Billed(3)).lastVersion())
                .isEqualTo(1);

        for (Map.Entry<String, Duration> invalid :
                Map.of("${c}", HOUR, "{c}", Duration.ofDays(4000)).entrySet()) {
            Transaction<Event> transaction =
                    events.transaction()
                            .append("{c}", ExpectedVersion.any(), new Billed(1))
                            .later(invalid.getKey(), invalid.getValue(), new Expired(1));
            assertThatThrownBy(transaction::commit)
                    .isInstanceOf(RefusedException.class)
                    .hasMessageStartingWith("INVALIDARG");
        }
        for (String time : List.of("soon", "+P1M", Instant.EPOCH.toString())) {
            Transaction<Event> transaction =
                    events.transaction()
                            .append("{c}", ExpectedVersion.any(), new Billed(1))
                            .later("{c}", new Later<>(time, new Expired(1)), Metadata.NONE);
            assertThatThrownBy(transaction::commit)
                    .isInstanceOf(RefusedException.class)
                    .hasMessageStartingWith("INVALIDARG");
        }
        assertThat(eventsOf(events, "{c}")).isEmpty();
    }
}
