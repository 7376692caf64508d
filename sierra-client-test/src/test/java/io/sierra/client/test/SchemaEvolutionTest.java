package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.Codec;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Metadata;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnreadableEventException;
import io.sierra.protocol.version.ExpectedVersion;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how two releases of an application read each other's events and snapshots. */
class SchemaEvolutionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Codec CODEC = new JacksonCodec(new ObjectMapper());

    private final SierraClient client = TestStore.open(/* nodes= */ null);

    @AfterEach
    void close() {
        client.close();
    }

    private <E> TypedEvents<E> program(Class<E> events) {
        return client.store(EventTypes.of(events, CODEC));
    }

    sealed interface InEuros {
        @EventName("OrderPlaced")
        record Placed(BigDecimal total) implements InEuros {}
    }

    sealed interface InCents {
        @EventName(value = "OrderPlaced", version = 2)
        record Placed(BigDecimal total) implements InCents {}

        EventTypes<InCents> TYPES =
                EventTypes.of(InCents.class, CODEC)
                        .upcast(
                                "OrderPlaced",
                                1,
                                json ->
                                        json.computeIfPresent(
                                                "total",
                                                (_, euros) ->
                                                        new BigDecimal(euros.toString())
                                                                .movePointRight(2)));
    }

    @Test
    void eventWithNewerSchemaVersion_isLeftForNewerRelease() throws Exception {
        TypedEvents<InEuros> oldProgram = program(InEuros.class);
        TypedEvents<InCents> newProgram = client.store(InCents.TYPES);
        InEuros euros = new InEuros.Placed(new BigDecimal("12.50"));
        InCents cents = new InCents.Placed(new BigDecimal("1250"));
        Appended first = oldProgram.append("{a}1", ExpectedVersion.empty(), euros);
        Appended newer = newProgram.append("{a}1", ExpectedVersion.at(0), cents);
        Appended last = oldProgram.append("{a}2", ExpectedVersion.empty(), euros);
        assertThat(newProgram.read("{a}1")).extracting(Recorded::event).containsOnly(cents);
        assertThatThrownBy(() -> oldProgram.read("{a}1").stream().toList())
                .isInstanceOf(UnreadableEventException.class)
                .hasMessage(
                        "event 1 of stream {a}1 is a OrderPlaced of schema version 2, but this"
                                + " application supports only versions up to 1");

        DataSource database = TestDatabases.openH2();
        List<Object> handled = new CopyOnWriteArrayList<>();
        Subscription before = project(oldProgram, database, handled);
        assertThat(before.awaitPast(first, TIMEOUT)).isTrue();
        assertThat(before.awaitPast(newer, Duration.ofSeconds(2))).isFalse();
        before.close();
        before.join();
        assertThat(handled).containsExactly(euros);
        try (Subscription after = project(newProgram, database, handled)) {
            assertThat(after.awaitPast(last, TIMEOUT)).isTrue();
        }
        assertThat(handled).containsExactly(euros, cents, cents);
    }

    private static <E> Subscription project(
            TypedEvents<E> program, DataSource database, List<Object> handled) {
        return program.processor("totals", 1)
                .tables(TestDatabases.emptyTable(database))
                .intoSql(
                        database,
                        (_, events) -> events.forEach(stored -> handled.add(stored.event())));
    }

    @Test
    void copiedMetadata_doesNotCarryOverEventVersion() {
        TypedEvents<InCents> newProgram = client.store(InCents.TYPES);
        newProgram.append("a", ExpectedVersion.empty(), new InCents.Placed(BigDecimal.TEN));
        Metadata copied = newProgram.read("a").iterator().next().metadata();
        TypedEvents<InEuros> oldProgram = program(InEuros.class);
        InEuros euros = new InEuros.Placed(BigDecimal.TEN);
        oldProgram.append("b", ExpectedVersion.empty(), List.of(euros), /* id= */ null, copied);
        assertThat(oldProgram.read("b")).extracting(Recorded::event).containsExactly(euros);
    }

    sealed interface OldEvent {
        @EventName("OrderPlaced")
        record Placed(String customer, @Nullable Integer discount) implements OldEvent {}
    }

    sealed interface NewEvent {
        @EventName("OrderPlaced")
        record Placed(String customer, @Nullable String discount, @Nullable String coupon)
                implements NewEvent {}
    }

    @Test
    void unknownField_isIgnoredByOlderRelease() {
        TypedEvents<OldEvent> oldProgram = program(OldEvent.class);
        TypedEvents<NewEvent> newProgram = program(NewEvent.class);
        OldEvent placed = new OldEvent.Placed("c-9", null);
        NewEvent withCoupon = new NewEvent.Placed("c-9", null, "X");
        CommandId id = CommandId.of("request");
        Appended answer =
                newProgram.append(
                        "a", ExpectedVersion.any(), List.of(withCoupon), id, Metadata.NONE);
        assertThat(oldProgram.read("a")).extracting(Recorded::event).containsExactly(placed);
        assertThat(
                        oldProgram.append(
                                "a", ExpectedVersion.any(), List.of(placed), id, Metadata.NONE))
                .as("the same command by way of another release")
                .isEqualTo(answer);
    }

    sealed interface WithComputedField {
        @EventName("OrderPlaced")
        record Placed(int total) implements WithComputedField {
            public boolean isLarge() {
                return total > 1000;
            }
        }
    }

    sealed interface WithComputedAndNewField {
        @EventName("OrderPlaced")
        record Placed(int total, @Nullable String coupon) implements WithComputedAndNewField {
            public boolean isLarge() {
                return total > 1000;
            }
        }
    }

    @Test
    void newFieldNextToComputedField_isNotTreatedAsRename() {
        program(WithComputedField.class)
                .append("a", ExpectedVersion.any(), new WithComputedField.Placed(7));
        assertThat(program(WithComputedAndNewField.class).read("a"))
                .extracting(Recorded::event)
                .containsExactly(new WithComputedAndNewField.Placed(7, null));
    }

    @Test
    void errorInAHandler_endsTheSubscription() {
        TypedEvents<OldEvent> orders = program(OldEvent.class);
        orders.append("a", ExpectedVersion.any(), new OldEvent.Placed("c-9", null));
        Subscription subscription =
                orders.follow()
                        .start(_ -> {
                            throw new NoClassDefFoundError("Coupon");
                        });
        assertThatThrownBy(subscription::join).hasCauseInstanceOf(NoClassDefFoundError.class);
        assertThat(subscription.state().reason()).contains("Coupon");
    }

    sealed interface WithRenamedField {
        @EventName("OrderPlaced")
        record Placed(@Nullable String client) implements WithRenamedField {}
    }

    @Test
    void renamedField_makesEventUnreadable() {
        program(OldEvent.class)
                .append("a", ExpectedVersion.any(), new OldEvent.Placed("c-9", null));
        assertThatThrownBy(() -> program(WithRenamedField.class).read("a").stream().toList())
                .isInstanceOf(UnreadableEventException.class)
                .hasMessageContaining("client");
    }

    @Test
    void unreadableParkedEvent_isRetriedByNewerRelease(@TempDir Path folder) {
        List<Object> handled = new CopyOnWriteArrayList<>();
        NewEvent unclear = new NewEvent.Placed("c-9", "a tenth", null);
        NewEvent clear = new NewEvent.Placed("c-9", "10", null);
        TypedEvents<NewEvent> newProgram = program(NewEvent.class);
        Appended last = newProgram.append("a", ExpectedVersion.any(), List.of(unclear, clear));
        Processor<OldEvent> old =
                program(OldEvent.class).processor("mails", 1).retry(0, Duration.ZERO);
        Subscription before = old.forEach(folder, stored -> handled.add(stored.event()));
        ProcessorTest.awaitHandledOrParked(before, List.of(last));
        before.close();
        before.join();
        assertThat(handled).isEmpty();
        assertThat(old.parked(folder).list()).hasSize(2);
        Processor<NewEvent> mails = newProgram.processor("mails", 1);
        Subscription after = mails.forEach(folder, stored -> handled.add(stored.event()));
        ProcessorTest.await(() -> mails.parked(folder).list().isEmpty());
        after.close();
        after.join(); // before its folder is deleted
        assertThat(handled).containsExactly(unclear, clear);
    }

    sealed interface PatientEventV3 {
        @EventName(value = "PatientNamed", version = 3, formerly = "PatientRegistered")
        record FullName(String first, @Nullable String last) implements PatientEventV3 {}
    }

    sealed interface PatientEventV1 {
        @EventName("PatientNamed")
        record SingleName(String name) implements PatientEventV1 {}
    }

    @Test
    void missingUpcaster_isReportedWithVersions() {
        EventTypes<PatientEventV3> types = EventTypes.of(PatientEventV3.class, CODEC);
        assertThatThrownBy(() -> client.store(types))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(
                        "PatientNamed is at version 3, but has no upcaster from version 1 to 2");
        EventTypes<PatientEventV3> half =
                types.upcast("PatientNamed", 1, json -> json.put("first", json.remove("name")));
        assertThatThrownBy(() -> half.storedAndRead(new PatientEventV3.FullName("Ada", "Lovelace")))
                .hasMessageContaining("has no upcaster from version 2 to 3");

        program(PatientEventV1.class)
                .append("p-1", ExpectedVersion.empty(), new PatientEventV1.SingleName("Ada"));
        assertThat(client.store(half.unchanged("PatientRegistered", 2)).read("p-1"))
                .extracting(Recorded::event)
                .containsExactly(new PatientEventV3.FullName("Ada", null));
    }

    record Balance(BigDecimal total) {}

    record BalanceAndCount(BigDecimal total, int orders) {}

    record SameBalance(BigDecimal total) {}

    @Test
    void snapshotOfDifferentSchema_isIgnored() {
        TypedEvents<InEuros> oldProgram = program(InEuros.class);
        var rules =
                Decider.<BigDecimal, Balance, InEuros>of(
                        new Balance(BigDecimal.ZERO),
                        (_, total) -> List.of(new InEuros.Placed(total)),
                        (state, event) ->
                                new Balance(state.total().add(((InEuros.Placed) event).total())));
        CommandHandler<BigDecimal, Balance, InEuros> handler =
                oldProgram.handler(rules).snapshots(10, Balance.class, 1);
        IntStream.range(0, 10).forEach(_ -> handler.handle("{a}", BigDecimal.ONE));
        var raw = client.store(EventTypes.raw());
        ProcessorTest.await(() -> raw.read("{a}~").stream().findAny().isPresent());

        assertThat(stateOf(oldProgram, SameBalance.class, new SameBalance(BigDecimal.ZERO)))
                .as("the snapshot")
                .isEqualTo(new SameBalance(BigDecimal.TEN));
        BalanceAndCount nothing = new BalanceAndCount(BigDecimal.ZERO, 0);
        assertThat(stateOf(oldProgram, BalanceAndCount.class, nothing)).isEqualTo(nothing);
        Balance noCents = new Balance(BigDecimal.ZERO);
        assertThat(stateOf(client.store(InCents.TYPES), Balance.class, noCents))
                .as("a snapshot in euros")
                .isEqualTo(noCents);

        raw.append(
                "{a}~",
                ExpectedVersion.any(),
                List.of(new RawEvent("Snapshot", "{\"total\":7}".getBytes(StandardCharsets.UTF_8))),
                /* id= */ null,
                Metadata.NONE.with("event_version", "1").with("stream_version", "9"));
        assertThat(stateOf(oldProgram, Balance.class, noCents))
                .as("a snapshot by an earlier version of the client")
                .isEqualTo(new Balance(BigDecimal.valueOf(7)));
        assertThat(stateOf(oldProgram, BalanceAndCount.class, nothing)).isEqualTo(nothing);
    }

    /** Loads the state with a decider that ignores events, to reveal whether a snapshot is used. */
    private static <S, E> S stateOf(TypedEvents<E> program, Class<S> state, S initial) {
        return program.handler(Decider.<Void, S, E>of(initial, (_, _) -> List.of(), (s, _) -> s))
                .snapshots(1000, state, 1)
                .state("{a}");
    }

    sealed interface PaymentMethod {}

    record Card(String number) implements PaymentMethod {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(name = "gift", value = Gift.class))
    sealed interface Discount {}

    record Gift(String text) implements Discount {}

    sealed interface Event {
        @EventName("OrderPlaced")
        record Placed(BigDecimal total, Set<String> labels, Object note, byte[] scan)
                implements Event {
            public boolean isLarge() { // which Jackson stores as a field
                return total.intValue() > 1000;
            }
        }

        @EventName("OrderPaid")
        record Paid(@Nullable PaymentMethod means, @Nullable Discount discount) implements Event {}

        @EventName("OrderSent")
        record Sent(List<Parcel> parcels) implements Event {}
    }

    record Parcel(
            String code, @JsonProperty(access = JsonProperty.Access.READ_ONLY) String street) {}

    /** Has no property that Jackson detects. */
    static final class Money {
        private long cents;

        long cents() {
            return cents;
        }
    }

    @EventName("Charged")
    record Charged(Money amount) {}

    @Test
    void valueThatWouldBecomeAnEmptyObject_isNotStored() {
        Money amount = new Money();
        amount.cents = 5;
        for (Codec codec : List.of(CODEC, new Jackson3Codec())) {
            TypedEvents<Charged> charges = client.store(EventTypes.of(Charged.class, codec));

            assertThatThrownBy(
                            () -> charges.append("a", ExpectedVersion.any(), new Charged(amount)))
                    .hasMessageContaining("Money");
            assertThat(charges.read("a")).isEmpty();
        }
    }

    @Test
    void eventThatCannotBeRead_isNotStored() {
        TypedEvents<Event> orders = program(Event.class);
        Set<String> labels = Set.of("a", "b", "c", "d", "e", "f");
        Event placed = new Event.Placed(BigDecimal.TEN, labels, new Card("4711"), new byte[9]);
        orders.append("a", ExpectedVersion.empty(), placed);
        assertThat(orders.read("a")).hasSize(1);

        orders.append("b", ExpectedVersion.empty(), new Event.Paid(null, new Gift("of a friend")));
        assertThatThrownBy(() ->
                        orders.append(
                                "b", ExpectedVersion.any(), new Event.Paid(new Card("1"), null)))
                .as("an event of a class that was stored before")
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(
                        "OrderPaid was not stored because it cannot be deserialized: means: ");
        Event sent = new Event.Sent(List.of(new Parcel("1", ""), new Parcel("2", "Main Street")));
        assertThatThrownBy(() -> orders.append("b", ExpectedVersion.any(), sent))
                .hasMessageEndingWith("deserialization loses the field parcels.street");
        assertThat(orders.read("b")).hasSize(1);
    }
}
