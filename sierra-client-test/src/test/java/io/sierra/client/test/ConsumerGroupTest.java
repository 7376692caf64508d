package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transaction;
import io.sierra.client.TypedEvents;
import io.sierra.client.Workers;
import io.sierra.client.resp.RespValue;
import io.sierra.client.test.OrderFixture.Event;
import io.sierra.client.test.OrderFixture.Paid;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests consumer groups against a real server. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class ConsumerGroupTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String IN = "{客户}:in";
    private static final String OUT = "{客户}:out";
    private static final String GROUP = "größe";

    private final RealServer server = new RealServer();
    private final SierraClient client =
            SierraClient.builder().nodes("127.0.0.1:" + server.address().getPort()).connect();
    private final TypedEvents<Event> orders = client.store(OrderFixture.TYPES);
    private final Workers<Event> workers =
            orders.workers(GROUP).stream(IN).retryAfter(Duration.ZERO);

    /** The versions of the events that the handlers received. */
    private final List<Long> received = new CopyOnWriteArrayList<>();

    ConsumerGroupTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
    }

    private static Appended append(TypedEvents<Event> to, int count) {
        return to.append(IN, ExpectedVersion.any(), Collections.nCopies(count, new Paid("p")));
    }

    private static void finish(Subscription running, Appended last) {
        assertThat(running.awaitPast(last, TIMEOUT)).as("%s", running.state()).isTrue();
        running.close();
        running.join();
    }

    private List<RespValue> list(String command, Object... words) {
        return ((RespValue.Array) client.command(command, words).join()).elements();
    }

    private List<RespValue> pending() {
        return list("XPENDING", IN, GROUP, "-", "+", 100);
    }

    private static List<String> results(TypedEvents<Event> of) {
        return of.read(OUT).stream().map(stored -> ((Paid) stored.event()).payment()).toList();
    }

    private static void pay(Recorded<Event> stored, Transaction<Event> result) {
        result.append(OUT, ExpectedVersion.any(), new Paid("for " + stored.version()));
    }

    @Test
    void eachEvent_goesToOneWorker_andCloseRemovesConsumers() {
        append(orders, 20);
        client.command("XADD", IN, "*", "not", "typed").join();
        Appended last = append(orders, 20);

        finish(workers.parallel(4).forEach(stored -> received.add(stored.version())), last);

        assertThat(received).hasSize(40).doesNotHaveDuplicates().doesNotContain(20L);
        assertThat(pending()).isEmpty();
        assertThat(list("XINFO", "CONSUMERS", IN, GROUP)).isEmpty();
    }

    @Test
    void trimmedEvents_stopTheWorkersBeforeTheyPassThem_unlessHandledOrAllowed() {
        Workers.Handler<Event> receive = stored -> received.add(stored.version());
        finish(workers.forEach(receive), append(orders, 1));
        client.command("ETRIM", IN, "KEEP", 0).join();
        append(orders, 1);
        client.command("EERASE", IN, 1, 1).join();
        finish(workers.forEach(receive), append(orders, 1));
        Appended last = append(orders, 3);
        client.command("ETRIM", IN, "KEEP", 1, "FORCE").join();

        for (int start = 0; start < 2; start++) {
            assertThatThrownBy(workers.forEach(receive)::join)
                    .isInstanceOf(ExpiredEventsException.class)
                    .hasMessageContainingAll("events 3 to 4", "allowExpired()");
        }
        finish(workers.allowExpired().forEach(receive), last);

        assertThat(received).containsExactly(0L, 2L, 5L);
    }

    @Test
    void fromLatest_deliversOnlyNewEvents_withAllFields() {
        append(orders, 2);
        List<Recorded<Event>> events = new CopyOnWriteArrayList<>();
        Subscription running = workers.fromLatest().forEach(events::add);

        finish(running, append(orders, 1));

        assertThat(events).isEqualTo(orders.read(IN).from(2).stream().toList());
        assertThat(running.state().status()).isEqualTo(Subscription.Status.ENDED);
    }

    @Test
    @SystemTest
    void failingEvent_isParkedAfterFiveDeliveries_untilRequeued() {
        Appended bad = append(orders, 1);
        Subscription running =
                workers.forEach(stored -> {
                    received.add(stored.version());
                    if (stored.version() == 0) {
                        throw new IOException("no such account");
                    }
                });
        assertThat(running.awaitPast(bad, TIMEOUT)).isTrue();
        finish(running, append(orders, 1));
        finish(workers.forEach(stored -> received.add(stored.version())), append(orders, 1));
        assertThat(received).containsExactly(0L, 0L, 0L, 0L, 0L, 1L, 2L);

        RespValue id = ((RespValue.Array) pending().getFirst()).elements().getFirst();
        client.command("XNACK", IN, GROUP, "FAIL", "IDS", 1, id, "RETRYCOUNT", 0).join();
        finish(workers.forEach(stored -> received.add(stored.version())), bad);

        assertThat(received).endsWith(2L, 0L);
        assertThat(pending()).isEmpty();
    }

    @Test
    void failingEvent_duringBackoff_doesNotBlockOthers() {
        Duration hour = Duration.ofHours(1);
        Appended last = append(orders, 3);

        finish(
                workers.retryAfter(hour)
                        .claimAfter(hour)
                        .forEach(stored -> {
                            received.add(stored.version());
                            if (stored.version() == 0) {
                                throw new IOException("later");
                            }
                        }),
                last);

        assertThat(received).containsExactly(0L, 1L, 2L);
        assertThat(pending()).hasSize(1);
    }

    @Test
    void poisonEvent_isClaimed_andThenParked() {
        Appended deadly = append(orders, 1);
        Workers<Event> quick = workers.maxDeliveries(2).claimAfter(Duration.ofMillis(1));
        Workers.Handler<Event> dying =
                stored -> {
                    received.add(stored.version());
                    throw new StackOverflowError();
                };
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(quick.forEach(dying)::join)
                    .hasCauseInstanceOf(StackOverflowError.class);
        }

        finish(quick.forEach(dying), deadly);

        assertThat(received).containsExactly(0L, 0L);
        assertThat(pending()).hasSize(1);
    }

    @Test
    void eventHandledByTwoWorkers_storesOnlyOneResult() throws InterruptedException {
        Appended only = append(orders, 1);
        CountDownLatch isTaken = new CountDownLatch(1);
        CountDownLatch isOvertaken = new CountDownLatch(1);
        Subscription slow =
                workers.intoStreams((_, result) -> {
                    isTaken.countDown();
                    isOvertaken.await();
                    result.append(OUT, ExpectedVersion.any(), new Paid("late"));
                });
        isTaken.await();

        finish(workers.claimAfter(Duration.ofMillis(1)).intoStreams(ConsumerGroupTest::pay), only);
        slow.close();
        isOvertaken.countDown();
        slow.join();

        assertThat(results(orders)).containsExactly("for 0");
        assertThat(pending()).isEmpty();
    }

    @Test
    void streamWithCustomPartitionKey_isConsumed() throws InterruptedException {
        UUID key = UUID.fromString("0194d0f0-0000-7000-8000-000000000001");
        client.command("EAPPEND", "größe", "Placed", "PARTITION_KEY", key, "PAYLOAD", "x").join();
        BlockingQueue<Recorded<RawEvent>> events = new LinkedBlockingQueue<>();

        try (Subscription _ =
                client.store(EventTypes.raw()).workers(GROUP).stream("größe")
                        .forEach(events::add)) {
            assertThat(events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .extracting(stored -> stored.event().name())
                    .isEqualTo("Placed");
        }
    }

    /** Makes events pending for an hour with the consumer {@code dead}, and returns their ids. */
    private List<RespValue> abandon(int count) {
        append(orders, count);
        client.command("XGROUP", "CREATE", IN, GROUP, 0).join();
        client.command("XREADGROUP", "GROUP", GROUP, "dead", "STREAMS", IN, ">").join();
        List<RespValue> ids = pending().stream().map(entry -> fieldOf(entry, 0)).toList();
        ids.forEach(id -> claim("dead", id, "IDLE", 3_600_000));
        return ids;
    }

    private void claim(Object consumer, RespValue id, String option, long value) {
        client.command("XCLAIM", IN, GROUP, consumer, 0, id, option, value, "JUSTID").join();
    }

    private static RespValue fieldOf(RespValue entry, int index) {
        return ((RespValue.Array) entry).elements().get(index);
    }

    @Test
    void eventParkedAfterPendingListScan_isNotClaimed() {
        RespValue second = abandon(2).get(1);
        Appended last = append(orders, 1);
        long before = ((RespValue.Int) client.command("XLEN", "$pending-" + IN).join()).value();

        finish(
                workers.forEach(stored -> {
                    if (stored.version() == 0) {
                        client.command("XNACK", IN, GROUP, "FATAL", "IDS", 1, second).join();
                    }
                }),
                last);

        // One claim, one read, their two acknowledgements, the XNACK, and the consumer's removal.
        assertThat(client.command("XLEN", "$pending-" + IN).join())
                .isEqualTo(new RespValue.Int(before + 6));
    }

    /** A read with an unknown outcome may take effect later, so a worker can hold two events. */
    @Test
    void worker_doesNotRequeueEventClaimedByAnotherWorker() {
        List<RespValue> ids = abandon(2);
        claim("dead", ids.get(1), "IDLE", 0);
        Appended last = append(orders, 1);

        finish(
                workers.claimAfter(Duration.ofMinutes(10))
                        .forEach(stored -> {
                            received.add(stored.version());
                            if (received.size() == 1) {
                                claim(fieldOf(pending().getFirst(), 1), ids.get(1), "IDLE", 0);
                                claim("other", ids.getFirst(), "IDLE", 0);
                                throw new IOException("late");
                            }
                        }),
                last);

        assertThat(received).containsExactly(0L, 2L);
        assertThat(fieldOf(pending().getFirst(), 1)).hasToString("other");
    }

    @Test
    void slowFailingWorker_doesNotReviveEventParkedByAnother() throws InterruptedException {
        Appended only = append(orders, 1);
        CountDownLatch isTaken = new CountDownLatch(1);
        CountDownLatch isOvertaken = new CountDownLatch(1);
        Subscription slow =
                workers.forEach(_ -> {
                    isTaken.countDown();
                    isOvertaken.await();
                    throw new IOException("late");
                });
        isTaken.await();

        finish(workers.maxDeliveries(1).claimAfter(Duration.ofMillis(1)).forEach(_ -> {}), only);
        slow.close();
        isOvertaken.countDown();
        slow.join();

        List<RespValue> entry = ((RespValue.Array) pending().getFirst()).elements();
        assertThat(entry.get(1)).as("its consumer").hasToString("");
    }

    @Test
    void rejectedResult_leavesEventUnacknowledged() {
        Appended only = append(orders, 1);

        finish(
                workers.maxDeliveries(2)
                        .intoStreams((stored, result) -> {
                            received.add(stored.version());
                            result.append(
                                    received.size() == 1 ? OUT : "no-tag",
                                    ExpectedVersion.at(7),
                                    new Paid("p"));
                        }),
                only);

        assertThat(received).hasSize(2);
        assertThat(results(orders)).isEmpty();
        assertThat(pending()).hasSize(1);
    }

    @Test
    void close_waitsForRunningHandler_andAcknowledgesItsEvent() throws InterruptedException {
        append(orders, 2);
        CountDownLatch isTaken = new CountDownLatch(1);
        CountDownLatch isClosed = new CountDownLatch(1);
        Subscription running =
                workers.forEach(stored -> {
                    isTaken.countDown();
                    isClosed.await();
                    received.add(stored.version());
                });
        isTaken.await();

        running.close();
        isClosed.countDown();
        running.join();

        assertThat(received).containsExactly(0L);
        assertThat(pending()).isEmpty();
    }

    @Test
    void closingTheClient_letsRunningHandlerUseTheStore() throws Exception {
        append(orders, 1);
        SierraClient stopping =
                SierraClient.builder().nodes("127.0.0.1:" + server.address().getPort()).connect();
        TypedEvents<Event> events = stopping.store(OrderFixture.TYPES);
        Thread closer = Thread.ofPlatform().unstarted(stopping::close);
        Subscription running =
                events.workers(GROUP).stream(IN)
                        .forEach(_ -> {
                            closer.start();
                            ProcessorTest.await(() ->
                                    closer.getState() == Thread.State.WAITING || !closer.isAlive());
                            events.append(OUT, ExpectedVersion.any(), new Paid("while closing"));
                        });

        running.join();
        closer.join();

        assertThat(results(orders)).containsExactly("while closing");
        assertThat(pending()).isEmpty();
        assertThat(list("XINFO", "CONSUMERS", IN, GROUP)).isEmpty();
    }

    @Test
    void errorInHandler_handsTheEventBack_andLeavesTheGroup() {
        Appended only = append(orders, 1);
        Workers<Event> patient = workers.claimAfter(Duration.ofHours(1));
        Subscription dying =
                patient.forEach(_ -> {
                    throw new StackOverflowError();
                });
        assertThatThrownBy(dying::join).hasCauseInstanceOf(StackOverflowError.class);
        assertThat(list("XINFO", "CONSUMERS", IN, GROUP))
                .singleElement()
                .asString()
                .contains("retry");

        finish(patient.forEach(stored -> received.add(stored.version())), only);

        assertThat(received).containsExactly(0L);
    }

    @Test
    void invalidSettings_andMissingPermission_areRejected() {
        assertThatThrownBy(() -> workers.streamsWithPrefix("a").forEach(_ -> {}))
                .hasMessageContaining("cannot be combined");
        assertThatThrownBy(() -> workers.maxDeliveries(0))
                .hasMessage("maxDeliveries must be at least 1, but got 0");

        client.command("ACL", "SETUSER", "default", "-xreadgroup").join();

        assertThatThrownBy(workers.forEach(_ -> {})::join)
                .isInstanceOf(RefusedException.class)
                .hasMessageStartingWith("NOPERM");
    }

    @Test
    @SystemTest
    void workers_surviveNodeRestarts_andStoreEachResultOnce(@TempDir Path directory)
            throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            try (SierraClient three =
                    SierraClient.builder()
                            .nodes(cluster.address(0), cluster.address(1), cluster.address(2))
                            .connect()) {
                TypedEvents<Event> shared = three.store(OrderFixture.TYPES);
                append(shared, 60);
                Subscription running =
                        shared.workers(GROUP).stream(IN)
                                .parallel(6)
                                .claimAfter(Duration.ofSeconds(2))
                                .maxDeliveries(100)
                                .intoStreams(ConsumerGroupTest::pay);

                // A node that starts again has another port, which the client does not know.
                for (int node = 0; node < 2; node++) {
                    int wanted = 10 + 60 * node;
                    RealCluster.await("they work", () -> results(shared).size() >= wanted);
                    cluster.stop(node);
                    append(shared, 60);
                    cluster.start(node);
                    cluster.startAll();
                }

                RealCluster.await("all is done", () -> results(shared).size() >= 180);
                running.close();
                running.join();
                assertThat(results(shared)).hasSize(180).doesNotHaveDuplicates();
            }
        }
    }
}
