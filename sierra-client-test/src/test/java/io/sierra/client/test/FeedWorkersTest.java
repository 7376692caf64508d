package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Appended;
import io.sierra.client.Execution;
import io.sierra.client.Recorded;
import io.sierra.client.RequestKey;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.Workers;
import io.sierra.client.resp.RespValue;
import io.sierra.client.test.OrderFixture.Event;
import io.sierra.client.test.OrderFixture.Paid;
import io.sierra.client.test.OrderFixture.Placed;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests the workers that join a group of the feed, against a real server. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class FeedWorkersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final RealServer server = new RealServer();
    private final SierraClient client =
            SierraClient.builder().nodes("127.0.0.1:" + server.address().getPort()).connect();
    private final TypedEvents<Event> orders = client.store(OrderFixture.TYPES);
    private final Workers<Event> workers =
            orders.workers("emails").streamsWithPrefix("order-").only(Paid.class);
    private final List<String> received = new CopyOnWriteArrayList<>();

    FeedWorkersTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
    }

    private Appended pay(String stream, String payment) {
        return orders.append(stream, ExpectedVersion.any(), new Paid(payment));
    }

    private void receive(Recorded<Event> stored) {
        received.add(((Paid) stored.event()).payment());
    }

    private static void finish(Subscription running, Appended last) {
        assertThat(running.awaitPast(last, TIMEOUT)).as("%s", running.state()).isTrue();
        running.close();
        running.join();
    }

    private RespValue.Dictionary info() throws IOException {
        return client.command("EGROUP", "emails", "INFO").join().asDictionary();
    }

    @Test
    void workers_handleTheSelectedEvents_andLeaveWithTheirCheckpoints() throws Exception {
        pay("invoice-1", "other stream");
        pay("order-1{a}", "erased");
        client.command("EERASE", "order-1{a}", "-", "+").join();
        orders.append("order-2{a}", ExpectedVersion.any(), new Placed("c", BigDecimal.ONE, "EUR"));
        finish(workers.forEach(this::receive), pay("order-2{a}", "first"));
        RealCluster.awaitValue("the members", () -> info().number("members"), 0L);

        finish(workers.forEach(this::receive), pay("order-2{a}", "second"));

        assertThat(received).containsExactly("first", "second");
    }

    @Test
    void awaitPast_repeatedRequest_waitsForItsEvents() {
        Supplier<Execution<String>> request =
                () ->
                        orders.execute(
                                RequestKey.of("request:{a}", "pay"),
                                String.class,
                                transaction -> {
                                    transaction.append("order-{a}", new Paid("p"));
                                    transaction.append(
                                            "order-{a}", new Placed("c", BigDecimal.ONE, "EUR"));
                                    return "paid";
                                });
        assertThat(request.get().repeated()).isFalse();
        Execution<String> repeated = request.get();
        CountDownLatch mayReturn = new CountDownLatch(1);
        Subscription running = workers.forEach(_ -> mayReturn.await());

        boolean isPastEarly = running.awaitPast(repeated, Duration.ofMillis(100));
        mayReturn.countDown();

        assertThat(isPastEarly).isFalse();
        assertThat(running.awaitPast(repeated, TIMEOUT)).isTrue();
    }

    @Test
    void fromLatest_receivesTheNextAppend() {
        pay("order-1", "old");

        finish(workers.fromLatest().forEach(this::receive), pay("order-1", "new"));

        assertThat(received).containsExactly("new");
    }

    @Test
    @SystemTest
    void failedEvent_isParkedWithTheRestOfItsStream() throws Exception {
        pay("order-1{a}", "poison");
        Appended later = pay("order-1{a}", "later");
        Subscription running =
                workers.maxDeliveries(2)
                        .retryAfter(Duration.ZERO)
                        .forEach(stored -> {
                            receive(stored);
                            if (stored.event().equals(new Paid("poison"))) {
                                throw new IOException("down");
                            }
                        });
        RealCluster.awaitValue(
                "the event is parked", () -> received.size() >= 2 && isParked(), true);
        assertThat(running.awaitPast(pay("order-2{a}", "other"), TIMEOUT)).isTrue();

        client.command("EGROUP", "emails", "SKIP", "order-1{a}").join();
        finish(running, later);

        assertThat(received).containsExactly("poison", "poison", "other", "later");
    }

    private boolean isParked() throws IOException {
        RespValue groups = client.command("ESUBS", "GROUPS").join();
        RespValue.Dictionary group =
                ((RespValue.Array) groups).elements().getFirst().asDictionary();
        return new RespValue.Int(1).equals(group.entries().get("parked_streams"));
    }

    @Test
    void close_releasesTheEventsThatHaveNotBegun() {
        pay("order-1", "first");
        Appended last = pay("order-1", "second");
        CompletableFuture<Subscription> first = new CompletableFuture<>();
        first.complete(
                workers.forEach(stored -> {
                    receive(stored);
                    first.join().close();
                }));
        first.join().join();
        assertThat(received).containsExactly("first");

        finish(workers.forEach(this::receive), last);

        assertThat(received).containsExactly("first", "second");
    }

    @Test
    void workers_startAtWhatExists_andReceiveTheEventsOfLaterTrims() throws Exception {
        pay("order-1{a}", "deleted earlier");
        client.command("ETRIM", "order-1{a}", "ALL").join();
        Appended first = pay("order-2{a}", "before");
        finish(workers.forEach(this::receive), first);

        pay("order-3{a}", "deleted later");
        client.command("ETRIM", "order-3{a}", "ALL", "FORCE").join();
        Appended last = pay("order-4{a}", "after");
        finish(workers.allowExpired(Instant.now()).forEach(this::receive), last);

        assertThat(received).containsExactly("before", "deleted later", "after");
    }

    @Test
    void supersededWorkers_waitForARollback() throws Exception {
        Subscription newer = workers.only(Event.class).filterVersion(2).forEach(_ -> {});
        assertThat(newer.awaitPast(pay("order-1", "first"), TIMEOUT)).isTrue();

        Subscription older = workers.filterVersion(1).forEach(this::receive);
        RealCluster.await("they wait", () -> older.state().toString().contains("superseded"));
        newer.close();
        newer.join();
        older.close();
        older.join();

        assertThat(info().number("filter_version")).isEqualTo(2);
        assertThat(received).isEmpty();
    }

    @Test
    @SystemTest
    void intoStreams_storesOneResult_ifAnEventIsDeliveredAgain() {
        Appended paid = pay("order-{a}", "p");
        for (String result : List.of("first", "second")) {
            finish(
                    workers.intoStreams((_, out) ->
                            out.append("mail-{a}", ExpectedVersion.empty(), new Paid(result))),
                    paid);
            client.command("EGROUP", "emails", "FROM", "START").join();
        }

        assertThat(orders.read("mail-{a}")).map(Recorded::event).containsExactly(new Paid("first"));
    }
}
