package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.CommandId;
import io.sierra.client.DecisionTransaction;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Execution;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.JacksonCodec;
import io.sierra.client.KeyReusedException;
import io.sierra.client.Later;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.RequestKey;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnreadableEventException;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests {@code decide} and {@code execute}, against both the in-memory store and a server. */
@ParameterizedClass(name = "server: {0}")
@MethodSource("io.sierra.client.test.StoreUnderTest#kinds")
@ScaledTest
@IntegrationTest
class DecisionTest {
    private static final String CHECKING = "checking:{ada}";
    private static final String SAVINGS = "savings:{ada}";
    private static final RequestKey KEY = RequestKey.of("request:{ada}:1", "abc");
    private static final String DIGEST =
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    sealed interface Event {}

    @EventName("Booked")
    record Booked(int amount) implements Event {}

    record Balance(int left) {}

    private static final EventTypes<Event> TYPES =
            EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper()));

    private final StoreUnderTest store;
    private final TypedEvents<Event> accounts;
    private final TypedEvents<RawEvent> raw;
    private final AtomicInteger attempts = new AtomicInteger();

    DecisionTest(boolean isReal) throws IOException {
        store = new StoreUnderTest(isReal);
        accounts = store.client.store(TYPES);
        raw = store.client.store(EventTypes.raw());
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void book(String stream, int amount) {
        accounts.append(stream, ExpectedVersion.any(), new Booked(amount));
    }

    private List<Integer> amounts(String stream) {
        return accounts.read(stream).stream().map(stored -> amountOf(stored.event())).toList();
    }

    private static int amountOf(Event event) {
        return ((Booked) event).amount();
    }

    private static int balance(DecisionTransaction<Event> tx, String stream) {
        return tx.fold(stream, () -> 0, (sum, event) -> sum + amountOf(event));
    }

    private static Balance transfer(DecisionTransaction<Event> tx) {
        int left = balance(tx, CHECKING) - 30;
        if (left < 0) {
            throw new IllegalStateException("insufficient funds");
        }
        tx.append(CHECKING, new Booked(-30));
        tx.append(SAVINGS, List.of(new Booked(10), new Booked(20)));
        return new Balance(left);
    }

    private void inFirstAttempt(Runnable otherWriter) {
        if (attempts.getAndIncrement() == 0) {
            otherWriter.run();
        }
    }

    private Execution<Balance> executeTransfer() {
        return accounts.execute(KEY, Balance.class, DecisionTest::transfer);
    }

    private void storeReceipt(String json) {
        raw.append(
                KEY.stream(),
                ExpectedVersion.any(),
                new RawEvent("RequestCompleted", json.getBytes(UTF_8)));
    }

    @Test
    void decide_appendsToSeveralStreams_orStoresNothing() {
        book(CHECKING, 40);

        assertThat(accounts.decide(DecisionTest::transfer)).isEqualTo(new Balance(10));
        assertThatThrownBy(() ->
                        accounts.decide(tx -> {
                            tx.append(SAVINGS, new Booked(1));
                            return transfer(tx);
                        }))
                .hasMessage("insufficient funds");

        assertThat(amounts(CHECKING)).containsExactly(40, -30);
        assertThat(amounts(SAVINGS)).containsExactly(10, 20);
    }

    @Test
    void decide_streamThatWasOnlyReadChanges_runsAgain() {
        accounts.decide(tx -> {
            int checking = balance(tx, CHECKING);
            inFirstAttempt(() -> book(CHECKING, 5));
            tx.append(SAVINGS, new Booked(checking));
            return checking;
        });

        assertThat(amounts(SAVINGS)).containsExactly(5);
    }

    @Test
    void decide_readAfterAppend_omitsTheAppendAndIsChecked() {
        int seen =
                accounts.decide(tx -> {
                    tx.append(CHECKING, new Booked(1));
                    int events = tx.read(CHECKING).size();
                    inFirstAttempt(() -> book(CHECKING, 5));
                    assertThat(tx.read(CHECKING)).hasSize(events);
                    return events;
                });

        assertThat(seen).isOne();
        assertThat(amounts(CHECKING)).containsExactly(5, 1);
    }

    @Test
    void decide_streamIsDeletedAfterTheRead_runsAgain() {
        for (String target : List.of(CHECKING, SAVINGS)) {
            attempts.set(0);
            book(CHECKING, 40);

            accounts.decide(tx -> {
                int checking = balance(tx, CHECKING);
                inFirstAttempt(() -> store.client.trimAll(CHECKING, CommandId.of(target)));
                tx.append(target, List.of(new Booked(checking), new Booked(1)));
                return checking;
            });

            assertThat(amounts(target)).containsExactly(0, 1);
        }
    }

    @Test
    void decide_withoutWrites_returnsOrThrowsOnlyForOneInstant() {
        book(CHECKING, 100);
        Function<DecisionTransaction<Event>, Integer> total =
                tx -> {
                    int checking = balance(tx, CHECKING);
                    inFirstAttempt(() -> accounts.decide(DecisionTest::transfer));
                    return checking + balance(tx, SAVINGS);
                };

        assertThat(accounts.decide(total)).isEqualTo(100);
        attempts.set(0);
        Function<DecisionTransaction<Event>, Integer> audit =
                total.andThen(sum -> {
                    if (sum != 100) {
                        throw new IllegalStateException("money has appeared");
                    }
                    return sum;
                });
        assertThat(accounts.decide(audit)).isEqualTo(100);
    }

    @Test
    void decide_concurrently_losesNoUpdate() {
        try (ExecutorService threads = Executors.newFixedThreadPool(8)) {
            for (int i = 0; i < 40; i++) {
                threads.execute(() ->
                        accounts.decide(tx -> {
                            tx.append(CHECKING, new Booked(tx.read(CHECKING).size()));
                            return true;
                        }));
            }
        }

        assertThat(amounts(CHECKING)).hasSize(40).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void decide_trimmedStream_failsUnlessItReadsTheRemainingEvents() {
        book(CHECKING, 1);
        book(CHECKING, 2);
        for (int keep : new int[] {1, 0}) {
            store.client.trim(CHECKING, keep);

            assertThatThrownBy(() -> accounts.decide(tx -> balance(tx, CHECKING)))
                    .isInstanceOf(ExpiredEventsException.class)
                    .hasMessageContaining("readRemaining()");
            List<Recorded<Event>> remaining =
                    accounts.decide(tx -> {
                        tx.append(CHECKING, new Booked(3));
                        return tx.readRemaining(CHECKING);
                    });
            assertThat(remaining).hasSize(keep);
        }
    }

    @Test
    void decide_onlyDeadlines_dependsOnItsReads() throws InterruptedException {
        Later<Event> due = Later.at(Instant.parse("2020-01-01T00:00:00Z"), new Booked(7));
        accounts.decide(tx -> {
            tx.later(SAVINGS, Duration.ofDays(1), new Booked(1));
            return true;
        });
        accounts.decide(tx -> {
            tx.cancelLater(SAVINGS);
            return true;
        });
        accounts.decide(tx -> {
            var _ = tx.read(CHECKING);
            inFirstAttempt(() -> book(CHECKING, 5));
            tx.later(CHECKING, due, Metadata.NONE);
            return true;
        });

        assertThat(attempts).hasValue(2);
        RealCluster.await("the deadline fires", () -> amounts(CHECKING).equals(List.of(5, 7)));
    }

    @Test
    void decide_misuse_storesNothing() {
        DecisionTransaction<Event> ended = accounts.decide(tx -> tx);

        assertThatThrownBy(() -> ended.append(CHECKING, new Booked(1)))
                .hasMessageContaining("the transaction has ended");
        assertThatThrownBy(() ->
                        accounts.decide(tx -> {
                            tx.append(CHECKING, new Booked(1));
                            return tx.read("checking:{bob}");
                        }))
                .hasMessageContaining("must share a tag");
        assertThat(amounts(CHECKING)).isEmpty();
    }

    @Test
    void execute_storesAReceipt_thatAnswersARepetition() {
        book(CHECKING, 40);
        book(SAVINGS, 0);

        Execution<Balance> first =
                accounts.withMetadata(given -> given.with("user", "ada"))
                        .execute(KEY, Balance.class, DecisionTest::transfer);
        Execution<Balance> second = executeTransfer();

        assertThat(List.of(first, second))
                .allSatisfy(done -> {
                    assertThat(done.result()).isEqualTo(new Balance(10));
                    assertThat(done.versions()).isEqualTo(Map.of(CHECKING, 1L, SAVINGS, 2L));
                })
                .extracting(Execution::repeated)
                .containsExactly(false, true);
        Recorded<RawEvent> receipt = raw.read(KEY.stream()).iterator().next();
        assertThat(receipt.event().name()).isEqualTo("RequestCompleted");
        assertThat(receipt.metadata().entries()).isEqualTo(Map.of("user", "ada"));
        assertThat(new String(receipt.event().payload(), UTF_8))
                .isEqualTo(
                        "{\"fingerprint\":\"%s\",\"result\":{\"left\":10},\"versions\":{\"%s\":1,\"%s\":2}}",
                        DIGEST, CHECKING, SAVINGS);
        try (Subscription all = accounts.follow().start(_ -> {})) {
            assertThat(all.awaitPast(second, Duration.ofMinutes(1))).isTrue();
        }
    }

    @Test
    void execute_concurrentRepetition_getsTheOtherOutcome_evenAfterARejection() {
        book(CHECKING, 40);

        Execution<Balance> done =
                accounts.execute(
                        KEY,
                        Balance.class,
                        tx -> {
                            inFirstAttempt(this::executeTransfer);
                            return transfer(tx);
                        });

        assertThat(done.repeated()).isTrue();
        assertThat(amounts(CHECKING)).containsExactly(40, -30);
    }

    @Test
    void execute_concurrentRepetitionWithoutReads_storesOnce() {
        Function<DecisionTransaction<Event>, String> deposit =
                tx -> {
                    tx.append(CHECKING, new Booked(1));
                    return "a \"quoted\", {text}";
                };

        Execution<String> done =
                accounts.execute(
                        KEY,
                        String.class,
                        tx -> {
                            inFirstAttempt(() -> accounts.execute(KEY, String.class, deposit));
                            return deposit.apply(tx);
                        });

        assertThat(done.repeated()).isTrue();
        assertThat(done.result()).isEqualTo("a \"quoted\", {text}");
        assertThat(amounts(CHECKING)).containsExactly(1);
    }

    @Test
    void execute_replyIsLost_storesOnce() throws IOException {
        book(CHECKING, 100);
        try (ReplyCutter proxy = new ReplyCutter();
                SierraClient client = TestStore.open(proxy.address())) {
            Execution<Balance> done =
                    client.store(TYPES).execute(KEY, Balance.class, DecisionTest::transfer);

            assertThat(proxy.hasCut).isTrue();
            assertThat(done.repeated()).isFalse();
            assertThat(amounts(CHECKING)).containsExactly(100, -30);
        }
    }

    /** Closes the connections instead of passing on the first reply to an append. */
    private final class ReplyCutter extends TcpProxy {
        final AtomicBoolean hasCut = new AtomicBoolean();

        ReplyCutter() throws IOException {
            super(List.of(store.address));
            start();
        }

        @Override
        protected void beforeCopy(byte[] buffer, int length) {
            if (new String(buffer, 0, length, ISO_8859_1).contains("last_partition_sequence")
                    && !hasCut.getAndSet(true)) {
                cut();
            }
        }
    }

    @Test
    void execute_receiptOfAnotherClient_needsTheSameFingerprintOrNone() {
        String rest = ", \"result\": {\"left\": 3}, \"versions\": {\"\\u00e4:{ada}\": 4}}";
        RequestKey other = RequestKey.of(KEY.stream(), new byte[0]);
        storeReceipt("{\"fingerprint\": \"" + DIGEST + "\"" + rest);

        assertThat(executeTransfer().versions()).isEqualTo(Map.of("ä:{ada}", 4L));
        assertThatThrownBy(() -> accounts.execute(other, Balance.class, DecisionTest::transfer))
                .isInstanceOf(KeyReusedException.class);
        assertThatThrownBy(() -> accounts.execute(KEY, Integer.class, _ -> 1))
                .isInstanceOf(UnreadableEventException.class)
                .hasMessageContaining("was completed");

        storeReceipt("{\"fingerprint\": null" + rest);
        assertThat(accounts.execute(other, Balance.class, DecisionTest::transfer).result())
                .isEqualTo(new Balance(3));
    }

    @Test
    void execute_afterAnErasureOfItsEvents_fails() {
        book(CHECKING, 100);
        executeTransfer();

        store.client.erase(CHECKING, 0, 0, CommandId.of("other event"));
        assertThat(executeTransfer().repeated()).isTrue();

        store.client.erase(SAVINGS, CommandId.of("erase"));
        assertThatThrownBy(this::executeTransfer)
                .isInstanceOfSatisfying(
                        RefusedException.class, e -> assertThat(e.code()).isEqualTo("ERASED"));
    }

    @Test
    void execute_erasedReceiptFails_andExpiredReceiptFreesTheKey() {
        book(CHECKING, 100);
        executeTransfer();

        store.client.erase(KEY.stream(), CommandId.of("erase"));
        assertThatThrownBy(this::executeTransfer)
                .isInstanceOfSatisfying(
                        RefusedException.class, e -> assertThat(e.code()).isEqualTo("ERASED"));

        store.client.trim(KEY.stream(), 0);
        assertThat(executeTransfer().repeated()).isFalse();
        assertThat(executeTransfer().repeated()).isTrue();
        assertThat(amounts(CHECKING)).containsExactly(100, -30, -30);
    }

    @Test
    void execute_unsuitableKeyOrResult_storesNothing() {
        book(CHECKING, 100);
        Map<String, String> problems =
                Map.of(
                        CHECKING,
                        "has other events",
                        SAVINGS,
                        "writes to its key",
                        "request:{bob}:1",
                        "must share a tag");

        problems.forEach((key, problem) ->
                assertThatThrownBy(() ->
                                accounts.execute(
                                        RequestKey.of(key, "abc"),
                                        Balance.class,
                                        DecisionTest::transfer))
                        .hasMessageContaining(problem));
        assertThatThrownBy(() -> accounts.execute(KEY, Event.class, _ -> new Booked(1)))
                .hasMessageContaining("was not stored");
        assertThatThrownBy(() -> raw.execute(KEY, byte[].class, _ -> "{1}".getBytes(UTF_8)))
                .hasMessageContaining("not JSON");

        assertThat(raw.readTag("ada")).hasSize(1);
    }

    @Test
    void execute_withoutEventsOrCodec_storesTheResult() {
        byte[] json = "[1.5, null, {\"a\": \"\\n\"}]".getBytes(UTF_8);

        assertThat(raw.execute(KEY, byte[].class, _ -> json).versions()).isEmpty();

        assertThat(raw.execute(KEY, byte[].class, _ -> new byte[0]).result()).isEqualTo(json);
    }
}
