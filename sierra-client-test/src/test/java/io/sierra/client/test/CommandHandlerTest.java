package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.IdConflictException;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.Metadata;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests deciders that mutate or throw, and retried commands. */
class CommandHandlerTest {
    private static final CommandId ID = CommandId.of("request");
    private static final String BILL = "{t}:bill";
    private static final String GUEST = "{t}:guest";

    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<Added> events =
            client.store(EventTypes.of(Added.class, new Jackson3Codec()));
    private final AtomicInteger clock = new AtomicInteger();

    /** Every decision has a new time. A sum above 10 makes {@code evolve} throw. */
    private final Decider<Integer, Integer, Added> sum =
            Decider.of(
                    0,
                    (_, amount) ->
                            amount == 0
                                    ? List.of()
                                    : List.of(new Added(amount, clock.incrementAndGet())),
                    CommandHandlerTest::add);

    @EventName("Added")
    record Added(int amount, int time) {}

    /** A record, so only its list shows that it is mutable. */
    record Account(List<Integer> amounts) {}

    static class InPlace implements Decider<Integer, Account, Added> {
        @Override
        public Account initial() {
            return new Account(new ArrayList<>());
        }

        @Override
        public List<Added> decide(Account account, Integer amount) {
            return List.of(new Added(amount, 0));
        }

        @Override
        public Account evolve(Account account, Added event) {
            account.amounts().add(event.amount());
            if (event.amount() < 0) {
                throw new IllegalArgumentException("negative");
            }
            return new Account(account.amounts());
        }
    }

    private static int add(int total, Added event) {
        if (total + event.amount() > 10) {
            throw new IllegalArgumentException("too much");
        }
        return total + event.amount();
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void mutableState_isThatOfTheStoredEvents() {
        var handler = events.handler(new InPlace()).attempts(1000);
        Account first = handler.handle(BILL, 1).state();
        assertThatThrownBy(() -> handler.handle(BILL, -1)).hasMessage("negative");
        IntStream.range(0, 20).parallel().forEach(_ -> handler.handle(BILL, 2));
        handler.handle(BILL, 3, ID, Metadata.NONE);

        assertThat(handler.handle(BILL, 3, ID, Metadata.NONE).state().amounts())
                .hasSize(22)
                .isEqualTo(events.read(BILL).stream().map(one -> one.event().amount()).toList());
        assertThat(first.amounts()).containsExactly(1);
        assertThat(handler.state(GUEST).amounts()).isEmpty();
    }

    @Test
    void stateModifiedByCaller_isNotReused() {
        var handler =
                events.handler(
                        Decider.of(
                                new Account(List.of()),
                                new InPlace()::decide,
                                (_, event) ->
                                        new Account(new ArrayList<>(List.of(event.amount())))));
        handler.handle(BILL, 1).state().amounts().clear();

        assertThat(handler.state(BILL).amounts()).containsExactly(1);
    }

    @Test
    void modifiedSharedInitialState_isRejected() {
        InPlace rules = new InPlace();
        var shared = Decider.of(rules.initial(), rules::decide, rules::evolve);
        var handler = events.handler(shared);

        assertThatIllegalStateException()
                .isThrownBy(() -> handler.handle(BILL, 1))
                .withMessageContaining("initial state");
        assertThatIllegalStateException().isThrownBy(() -> handler.state(GUEST));
        assertThatIllegalStateException()
                .isThrownBy(() -> events.within("t").decide(shared, List.of(BILL), 1, BILL));
        assertThat(events.read(BILL)).isEmpty();
    }

    @Test
    void decideThatModifiesTheState_leavesNoTraceInTheResult() {
        InPlace rules =
                new InPlace() {
                    @Override
                    public List<Added> decide(Account account, Integer amount) {
                        account.amounts().add(amount);
                        return amount == 0 ? List.of() : super.decide(account, amount);
                    }
                };
        var handler = events.handler(rules);
        var boundary = events.within("t");

        assertThat(handler.handle(BILL, 1).state().amounts()).containsExactly(1);
        assertThat(handler.handle(BILL, 2).state().amounts()).containsExactly(1, 2);
        assertThat(handler.handle(BILL, 0).state().amounts()).containsExactly(1, 2);
        assertThat(boundary.decide(rules, List.of(BILL), 0, BILL).state().amounts())
                .containsExactly(1, 2);
        assertThat(boundary.decide(rules, List.of(BILL), 3, BILL).state().amounts())
                .containsExactly(1, 2, 3);
    }

    /** Immutable, apart from the results that it caches. */
    static final class Basket {
        private final List<Integer> amounts;
        private @Nullable Integer cachedTotal;

        Basket(List<Integer> amounts) {
            this.amounts = amounts;
        }

        int total() {
            if (cachedTotal == null) {
                cachedTotal = amounts.stream().mapToInt(amount -> amount).sum();
            }
            return cachedTotal;
        }
    }

    @Test
    void stateThatCachesAResult_isSharedAndCached() {
        AtomicInteger evolved = new AtomicInteger();
        var handler =
                events.handler(
                        Decider.<Integer, Basket, Added>of(
                                new Basket(List.of()),
                                (basket, amount) -> List.of(new Added(basket.total() + amount, 0)),
                                (_, event) -> {
                                    evolved.incrementAndGet();
                                    return new Basket(List.of(event.amount()));
                                }));

        for (int total = 1; total <= 3; total++) {
            assertThat(handler.handle(BILL, 1).state().total()).isEqualTo(total);
        }
        assertThat(evolved).hasValue(3);
    }

    /** A collection of a library, which the client cannot inspect. */
    static final class Unknown extends AbstractList<Integer> {
        private transient List<Integer> contents = List.of();

        @Override
        public boolean add(Integer amount) {
            contents = new ArrayList<>(contents);
            return contents.add(amount);
        }

        @Override
        public Integer get(int index) {
            return contents.get(index);
        }

        @Override
        public int size() {
            return contents.size();
        }
    }

    static final class Hidden {
        final transient List<Integer> amounts = new ArrayList<>();
    }

    @Test
    void stateWithHiddenContents_keepsNoUnstoredEvent() {
        assertKeepsNoUnstoredEvent(BILL, Unknown::new, state -> state);
        assertKeepsNoUnstoredEvent(GUEST, Hidden::new, state -> state.amounts);
    }

    private <S> void assertKeepsNoUnstoredEvent(
            String stream, Supplier<S> initial, Function<S, List<Integer>> amounts) {
        var handler =
                events.handler(
                        new Decider<Integer, S, Added>() {
                            @Override
                            public S initial() {
                                return initial.get();
                            }

                            @Override
                            public List<Added> decide(S state, Integer amount) {
                                return amounts.apply(state).contains(amount)
                                        ? List.of()
                                        : List.of(new Added(amount, 0));
                            }

                            @Override
                            public S evolve(S state, Added event) {
                                new InPlace().evolve(new Account(amounts.apply(state)), event);
                                return state;
                            }
                        });
        handler.handle(stream, 1, ID, Metadata.NONE);
        events.append(stream, ExpectedVersion.any(), new Added(2, 0));

        assertThat(amounts.apply(handler.handle(stream, 3).state())).containsExactly(1, 2, 3);
        assertThatThrownBy(() -> handler.handle(stream, -1)).hasMessage("negative");
        assertThatThrownBy(() -> handler.handle(stream, 4, ID, Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
        assertThat(amounts.apply(handler.state(stream))).containsExactly(1, 2, 3);
    }

    static final class Label {
        private @Nullable String text;

        Label filled() {
            text = text == null ? "computed" : text;
            return this;
        }
    }

    @Test
    void sharedInitialState_mayFillAFieldLazily_butNotBecomeTheNextState() {
        Decider<Integer, Label, Added> lazy =
                Decider.of(
                        new Label(),
                        (label, _) -> List.of(new Added(label.filled().hashCode(), 0)),
                        (_, _) -> new Label());
        Decider<Integer, Label, Added> inPlace =
                Decider.of(
                        new Label(),
                        (_, _) -> List.of(new Added(1, 0)),
                        (label, _) -> label.filled());

        assertThat(events.handler(lazy).handle(BILL, 1).version()).isZero();
        assertThatIllegalStateException()
                .isThrownBy(() -> events.handler(inPlace).handle(GUEST, 1));
        assertThat(events.read(GUEST)).isEmpty();
    }

    record Wrapped(int amount, Object part) {}

    @Test
    void retry_isRecognizedAcrossReleases_andWithOpaqueParts() {
        Decider<Wrapped, Integer, Added> rules =
                Decider.of(0, (total, command) -> sum.decide(total, command.amount()), sum::evolve);
        var handler = events.handler(rules);
        List<Object> known =
                List.of(
                        Instant.EPOCH,
                        new BigDecimal("1.50"),
                        Optional.of(Set.of("a")),
                        new byte[] {1},
                        Collections.unmodifiableMap(Map.of("k", new int[] {2})));
        Map<String, Object> storedByRelease040 =
                Map.of(
                        "d7ea9b1d",
                        known,
                        "08bc8e25",
                        new Unknown(),
                        "7a4a826f",
                        new Basket(List.of(1)));
        storedByRelease040.forEach((digest, part) -> {
            Metadata stored = Metadata.NONE.with("command_digest", digest);
            events.append(digest, ExpectedVersion.any(), List.of(new Added(1, 0)), ID, stored);
            assertThat(handler.handle(digest, new Wrapped(1, part), ID, Metadata.NONE).repeated())
                    .isTrue();
            assertThatThrownBy(
                            () -> handler.handle(digest, new Wrapped(2, part), ID, Metadata.NONE))
                    .isInstanceOf(IdConflictException.class);

            String fresh = "new-" + digest;
            handler.handle(fresh, new Wrapped(1, part), ID, Metadata.NONE);
            assertThat(handler.handle(fresh, new Wrapped(1, part), ID, Metadata.NONE).repeated())
                    .isTrue();
            assertThatThrownBy(() -> handler.handle(fresh, new Wrapped(2, part), ID, Metadata.NONE))
                    .isInstanceOf(IdConflictException.class);
        });
    }

    static final class Note {
        private @Nullable String text;

        String getText() {
            text = text == null ? "computed" : text;
            return text;
        }
    }

    @EventName("Stamped")
    record Stamped(int amount, Instant time, long millis, int random) {}

    @Test
    void retry_isRecognized_whetherOrNotALazyFieldIsFilled() {
        AtomicInteger days = new AtomicInteger(20_000);
        Decider<Wrapped, Integer, Stamped> rules =
                Decider.of(
                        0,
                        (_, command) -> {
                            Instant now = Instant.EPOCH.plus(Duration.ofDays(days.get()));
                            return List.of(
                                    new Stamped(
                                            command.amount(),
                                            now,
                                            now.toEpochMilli(),
                                            clock.incrementAndGet()));
                        },
                        (count, _) -> count + 1);
        var handler =
                client.store(EventTypes.of(Stamped.class, new Jackson3Codec())).handler(rules);
        Note filled = new Note();
        assertThat(filled.getText()).as("0.4.0 calls the getter").isNotEmpty();
        handler.handle(BILL, new Wrapped(1, filled), ID, Metadata.NONE);
        handler.handle(GUEST, new Wrapped(1, new Note()), ID, Metadata.NONE);
        days.incrementAndGet();

        assertThat(handler.handle(BILL, new Wrapped(1, new Note()), ID, Metadata.NONE).repeated())
                .isTrue();
        assertThat(handler.handle(GUEST, new Wrapped(1, filled), ID, Metadata.NONE).repeated())
                .isTrue();
        assertThatThrownBy(
                        () -> handler.handle(BILL, new Wrapped(2, new Note()), ID, Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
    }

    @Test
    void retry_isRecognized_ifDecideFillsAFieldThatTheFirstCommandHad() {
        Decider<Label, Integer, Added> rules =
                Decider.of(
                        0,
                        (total, label) ->
                                sum.decide(total, String.valueOf(label.filled().text).length()),
                        (count, _) -> count + 1);
        var handler = events.handler(rules);
        handler.handle(BILL, new Label().filled(), ID, Metadata.NONE);

        assertThat(handler.handle(BILL, new Label(), ID, Metadata.NONE).repeated()).isTrue();
    }

    @Test
    void commandThatDecideModifies_isComparedAsItWasPassed() {
        Decider<AtomicInteger, Integer, Added> rules =
                Decider.of(
                        0, (total, amount) -> sum.decide(total, amount.getAndSet(0)), sum::evolve);
        var handler = events.handler(rules);
        AtomicInteger command = new AtomicInteger(1);
        handler.handle(BILL, command, ID, Metadata.NONE);

        assertThat(handler.handle(BILL, command, ID, Metadata.NONE).repeated()).isTrue();
        assertThat(handler.handle(BILL, new AtomicInteger(1), ID, Metadata.NONE).repeated())
                .isTrue();
        assertThatThrownBy(() -> handler.handle(BILL, new AtomicInteger(2), ID, Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
    }

    static final class Room {
        private @Nullable String guest;

        List<Added> setGuest(String name) {
            guest = name;
            return List.of(new Added(guest.length(), 0));
        }
    }

    @Test
    void sharedInitialState_isRejected_ifDecideSetsAFieldThatIsNoCache() {
        var rooms =
                events.handler(
                        Decider.<String, Room, Added>of(
                                new Room(), Room::setGuest, (room, _) -> room));
        var labels =
                events.handler(
                        Decider.<String, Label, Added>of(
                                new Label(),
                                (label, text) -> {
                                    label.text = text;
                                    return List.of(new Added(1, 0));
                                },
                                (label, _) -> label));
        labels.handle(BILL, "first");

        assertThatIllegalStateException().isThrownBy(() -> rooms.handle(GUEST, "first"));
        assertThatIllegalStateException().isThrownBy(() -> labels.handle(GUEST, "second"));
        assertThat(events.read(GUEST)).isEmpty();
    }

    @Test
    void stateThatCannotBeInspected_failsNoCommand() {
        List<Integer> list = new ArrayList<>(List.of(1));
        List<Integer> staleView = list.subList(0, 1);
        list.add(2);
        var handler =
                events.handler(
                        Decider.<Integer, Wrapped, Added>of(
                                new Wrapped(0, ""),
                                (state, amount) -> sum.decide(state.amount(), amount),
                                (state, event) ->
                                        new Wrapped(state.amount() + event.amount(), staleView)));
        handler.handle(BILL, 1);

        assertThat(handler.handle(BILL, 2).state().amount()).isEqualTo(3);
    }

    record Add(int amount, String traceId) {}

    @Test
    void retryThatDiffersOnlyInAnUnusedField_isARepeat() {
        Decider<Add, Integer, Added> limited =
                Decider.of(
                        0,
                        (total, add) -> List.of(new Added(add.amount(), total)),
                        CommandHandlerTest::add);
        var handler = events.handler(limited).snapshots(1, Integer.class, 1);
        handler.handle(BILL, new Add(1, ""));
        handler.handle(BILL, new Add(6, "first"), ID, Metadata.NONE);

        assertThat(handler.handle(BILL, new Add(6, "second"), ID, Metadata.NONE).repeated())
                .isTrue();
        assertThatThrownBy(() -> handler.handle(BILL, new Add(2, "first"), ID, Metadata.NONE))
                .isInstanceOf(IdConflictException.class);
    }

    @Test
    void failingEvolve_storesNothing_andRejectsOnlyOnTheCurrentState() {
        var handler = events.handler(sum);
        handler.handle(BILL, 6, ID, Metadata.NONE);

        assertThatThrownBy(() -> handler.handle(BILL, 6)).hasMessage("too much");
        assertThatThrownBy(() -> events.within("t").decide(sum, List.of(BILL), 6, BILL))
                .hasMessage("too much");
        assertThat(handler.handle(BILL, 6, ID, Metadata.NONE).repeated()).isTrue();
        assertThat(events.read(BILL)).hasSize(1);

        events.handler(sum).handle(BILL, -6);
        assertThat(handler.handle(BILL, 7).state()).isEqualTo(7);
    }

    @Test
    void retryAcrossStreams_returnsTheFirstAnswer() {
        events.append(GUEST, ExpectedVersion.any(), new Added(1, 0));
        for (String writeTo : List.of(BILL, "{t}:unread")) {
            Function<Integer, Outcome<Integer, Added>> call =
                    amount ->
                            events.within("t")
                                    .decide(
                                            sum,
                                            List.of(GUEST, BILL),
                                            amount,
                                            writeTo,
                                            ID,
                                            Metadata.NONE);
            Outcome<Integer, Added> first = call.apply(2);
            events.append(GUEST, ExpectedVersion.any(), new Added(1, 0));
            events.append(writeTo, ExpectedVersion.any(), new Added(1, 0));

            assertThat(call.apply(2))
                    .isEqualTo(new Outcome<>(first.state(), first.events(), 0, true));
            assertThatThrownBy(() -> call.apply(3)).isInstanceOf(IdConflictException.class);
        }
    }

    @Test
    void differentCommandWithUsedId_isRejected() {
        var handler = events.handler(sum);
        handler.handle(BILL, 1, ID, Metadata.NONE);

        for (int amount : new int[] {2, 0, 11}) { // with events, without events, and rejected
            assertThatThrownBy(() -> handler.handle(BILL, amount, ID, Metadata.NONE))
                    .isInstanceOf(IdConflictException.class)
                    .hasMessageContaining("different command");
        }
        events.append(GUEST, ExpectedVersion.any(), List.of(new Added(1, 0)), ID, Metadata.NONE);
        assertThat(handler.handle(GUEST, 1, ID, Metadata.NONE).repeated())
                .as("events of an older client have no digest")
                .isTrue();
    }

    @Test
    void metadataOfACommand_readsBackAsItWasWritten() {
        Metadata written = Metadata.correlation("checkout");
        events.handler(sum).handle(BILL, 1, ID, written);

        assertThat(events.read(BILL).stream().map(Recorded::metadata)).containsExactly(written);
    }

    @Test
    void awaitPast_waitsForAnOutcome() {
        var handler = events.handler(sum);
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        try (Subscription subscription = events.follow().start(_ -> gate.join())) {
            assertThat(subscription.awaitPast(handler.handle(GUEST, 0), Duration.ZERO)).isTrue();
            List<Outcome<Integer, Added>> outcomes =
                    List.of(
                            handler.handle(BILL, 1, ID, Metadata.NONE),
                            handler.handle(BILL, 1, ID, Metadata.NONE),
                            handler.handle(BILL, 0),
                            events.within("t").decide(sum, List.of(BILL), 1, BILL));

            assertThat(outcomes).noneMatch(one -> subscription.awaitPast(one, Duration.ZERO));
            gate.complete(true);
            assertThat(outcomes)
                    .allMatch(one -> subscription.awaitPast(one, Duration.ofSeconds(20)));
        }
    }
}
