package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests the parking of poison events, which crash every group member that receives them. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class PoisonEventParkingTest {
    /** A partition key shared by all streams, so that they are in one partition. */
    private static final String KEY = "7e124fe8-fe28-5398-bb95-53973100148f";

    private @TempDir Path directory;

    /** Payloads of the events that workers processed, in order. */
    private final List<String> done = new ArrayList<>();

    private final List<String> crashedOn = new ArrayList<>();

    private interface Connector {
        RespClient connect() throws IOException;
    }

    private static String textOf(RespReply reply) {
        return new String(reply.text().getBytes(ISO_8859_1), UTF_8);
    }

    private static RespReply call(Connector connector, String... words) throws IOException {
        try (RespClient client = connector.connect()) {
            client.call("HELLO", "3");
            return RespReply.parse(
                    new String(client.callWithText(words).getBytes(UTF_8), ISO_8859_1));
        }
    }

    /** Appends one event per payload; {@code a@0}, for example, goes to stream {@code a}. */
    private static void append(Connector connector, String... events) throws IOException {
        for (String event : events) {
            String stream = event.substring(0, event.indexOf('@'));
            RespReply reply =
                    call(connector, "EAPPEND", stream, "E", "PARTITION_KEY", KEY, "PAYLOAD", event);
            assertThat(reply.isError()).as(reply.text()).isFalse();
        }
    }

    private static void create(Connector connector, int maxDeliveries) throws Exception {
        new TestGroupMember(connector.connect(), "first").close();
        awaitNoMembers(connector);
        assertThat(
                        call(
                                        connector,
                                        "EGROUP",
                                        "g",
                                        "MAXDELIVERIES",
                                        "" + maxDeliveries,
                                        "BACKOFF",
                                        "10")
                                .text())
                .isEqualTo("OK");
    }

    private static RespReply group(Connector connector) throws IOException {
        return call(connector, "ESUBS", "GROUPS").elements().getFirst();
    }

    private static void awaitNoMembers(Connector connector) throws Exception {
        while (!group(connector).get("members").elements().isEmpty()) {
            Thread.sleep(5);
        }
    }

    private static List<String> parked(Connector connector) throws IOException {
        RespReply group = group(connector);
        return !group.map().containsKey("set_aside")
                ? List.of()
                : group.get("set_aside").elements().stream()
                        .map(one ->
                                textOf(one.get("stream_id"))
                                        + "@"
                                        + one.get("stream_version").number())
                        .toList();
    }

    /** Starts a new worker after each crash on a poison event, until {@code last} is processed. */
    private void work(Connector connector, Predicate<String> isPoison, String last)
            throws Exception {
        while (!done.contains(last)) {
            try (Worker worker = new Worker(connector)) {
                worker.workUntil(isPoison, last);
            }
            awaitNoMembers(connector);
        }
    }

    private final class Worker implements AutoCloseable {
        private final Connector connector;
        private final RespClient connection;
        private final String id;

        Worker(Connector connector) throws IOException {
            this.connector = connector;
            connection = connector.connect();
            connection.call("HELLO", "3");
            id =
                    RespReply.parse(
                                    connection.call(
                                            "EPSUB * FROM 0 WITH GROUP g NAMES 1 E".split(" ")))
                            .string();
        }

        void workUntil(Predicate<String> isPoison, String last) throws IOException {
            while (!done.contains(last)) {
                List<RespReply> push = RespReply.read(connection).elements();
                if (push.getFirst().string().equals("message")) {
                    String event = textOf(push.get(3).get("payload"));
                    if (isPoison.test(event)) {
                        crashedOn.add(event);
                        return;
                    }
                    done.add(event);
                    assertThat(call(connector, "EACK", id, "" + push.get(2).number()).text())
                            .isEqualTo("OK");
                }
            }
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }

    @Test
    void poisonEvent_parksItsStreamAcrossRestarts_andIsRedeliveredInOrder() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger("io.sierra.consumers.groups");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);
        try (RealServer server = RealServer.withSmallSegmentsIn(directory)) {
            create(server::connect, 3);
            append(server::connect, "客户@0", "b@0", "客户@1", "b@1", "客户@2", "größe@0");

            work(server::connect, "客户@1"::equals, "größe@0");
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }
        assertThat(done).containsExactly("客户@0", "b@0", "b@1", "größe@0");
        assertThat(crashedOn).as("once among others, unless it came alone").hasSizeBetween(3, 4);
        assertThat(log.list.toString())
                .containsOnlyOnce("3 members ended without acknowledging version 1 of stream");

        done.clear();
        try (RealServer server = RealServer.withSmallSegmentsIn(directory);
                Worker worker = new Worker(server::connect)) {
            append(server::connect, "客户@3", "b@2");
            worker.workUntil(_ -> false, "b@2");
            assertThat(parked(server::connect)).containsExactly("客户@1");
            assertThat(call(server::connect, "EGROUP", "g", "RETRY", "b").number()).isZero();

            assertThat(call(server::connect, "EGROUP", "g", "RETRY", "客户").number()).isEqualTo(1);
            append(server::connect, "客户@4");
            worker.workUntil(_ -> false, "客户@4");

            assertThat(done).containsExactly("b@2", "客户@1", "客户@2", "客户@3", "客户@4");
            assertThat(parked(server::connect)).isEmpty();
        }
    }

    @Test
    void redeliveredPoisonEvent_isParkedAgain_untilSkipped() throws Exception {
        try (RealServer server = new RealServer()) {
            Connector connector = server::connect;
            create(connector, 2);
            append(connector, "a@0", "a@1", "b@0");
            work(connector, "a@0"::equals, "b@0");

            assertThat(call(connector, "EGROUP", "g", "RETRY").number()).isEqualTo(1);
            append(connector, "b@1");
            work(connector, "a@0"::equals, "b@1");
            assertThat(parked(connector)).containsExactly("a@0");

            assertThat(call(connector, "EGROUP", "g", "SKIP", "a").number()).isEqualTo(1);
            work(connector, "a@0"::equals, "a@1");
            assertThat(done).containsExactly("b@0", "b@1", "a@1");
            assertThat(parked(connector)).isEmpty();
        }
    }

    @Test
    void subscriber_receivesAFailedEventOnlyAfterTheBackoff() throws Exception {
        try (RealServer server = new RealServer()) {
            call(server::connect, "EGROUP", "g", "MAXDELIVERIES", "2", "BACKOFF", "100");
            append(server::connect, "a@0");
            List<Long> times = new ArrayList<>();

            work(
                    server::connect,
                    _ -> times.add(System.currentTimeMillis()) && times.size() == 1,
                    "a@0");

            assertThat(times.getLast() - times.getFirst()).isGreaterThanOrEqualTo(500);
        }
    }

    @Test
    void groupWithoutDeliveryLimit_parksNothing() throws Exception {
        try (RealServer server = new RealServer()) {
            append(server::connect, "a@0");

            work(server::connect, _ -> crashedOn.size() < 6, "a@0");

            assertThat(group(server::connect).map())
                    .containsOnlyKeys("group", "lag", "members", "filter", "backoff");
        }
    }

    @Test
    void memberTimeout_countsAsAFailedDelivery() throws Exception {
        try (RealServer server = new RealServer(settings -> settings.memberTimeoutMillis = 50)) {
            create(server::connect, 2);
            append(server::connect, "a@0");
            List<Worker> silent = new ArrayList<>();
            while (parked(server::connect).isEmpty()) {
                if (group(server::connect).get("members").elements().size() < 2) {
                    silent.add(new Worker(server::connect));
                }
                Thread.sleep(5);
            }

            assertThat(parked(server::connect)).containsExactly("a@0");
            for (Worker worker : silent) {
                worker.close();
            }
        }
    }

    @Test
    @SystemTest
    void parkedEvents_surviveNodeFailure() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            Connector first = () -> cluster.connect(0);
            Connector second = () -> cluster.connect(1);
            create(first, 2);
            append(first, "a@0", "a@1", "b@0");
            work(first, "a@0"::equals, "b@0");

            cluster.stop(0);
            append(second, "a@2", "b@1");
            work(second, _ -> false, "b@1");
            assertThat(call(second, "EGROUP", "g", "RETRY").number()).isEqualTo(1);
            work(() -> cluster.connect(2), _ -> false, "a@2");

            assertThat(done).containsExactly("b@0", "b@1", "a@0", "a@1", "a@2");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "MAXDELIVERIES | INVALIDARG unexpected end of input: expected number after"
                        + " MAXDELIVERIES",
                "MAXDELIVERIES 1 | INVALIDARG MAXDELIVERIES must be 2 to 1000, or 0 for no limit,"
                        + " but got 1",
                "MAXDELIVERIES 1001 | INVALIDARG MAXDELIVERIES must be 2 to 1000",
                "MAXDELIVERIES 5 BACKOFF 3600001 | INVALIDARG BACKOFF must be 0 to 3600000",
                "EXTEND a | INVALIDARG unexpected end of input: expected milliseconds after EXTEND",
                "EXTEND a 5 | NOTFOUND there is no group 'größe'",
                "SKIP | INVALIDARG unexpected end of input: expected stream id",
                "RETRY a b | INVALIDARG unexpected string: expected end of input",
                "RETRY | NOTFOUND there is no group 'größe'"
            })
    void invalidArguments_areRejected(String words, String error) throws IOException {
        try (RealServer server = new RealServer()) {
            assertThat(textOf(call(server::connect, ("EGROUP größe " + words).split(" "))))
                    .startsWith(error);
        }
    }
}
