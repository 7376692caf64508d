package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class TransactionTest extends AbstractServerTest<RealServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final String ID = "0198c5f1-0000-7000-8000-00000000000";
    private static final String ABORTED =
            "-EXECABORT Transaction discarded because of previous errors.\r\n";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer(settings -> settings.maxBlockMillis = 20_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "3"})
    void exec_returnsEachCommandsUsualReply(String protocol) throws IOException {
        client.call("HELLO", protocol);
        RespReply reply =
                transaction(
                        words("EAPPEND a E PARTITION_KEY " + KEY),
                        words("EMAPPEND " + KEY + " b E c E"),
                        words("PING"),
                        words("EAPPEND a E PARTITION_KEY " + KEY));

        assertThat(reply.elements()).hasSize(4);
        char map = protocol.equals("3") ? '%' : '*';
        RespReply first = reply.elements().get(0);
        assertThat(first.type()).isEqualTo(map);
        assertThat(first.map())
                .containsOnlyKeys(
                        "event_id",
                        "partition_key",
                        "partition_id",
                        "partition_sequence",
                        "stream_version",
                        "timestamp");
        assertThat(first.get("partition_sequence").number()).isZero();
        RespReply many = reply.elements().get(1);
        assertThat(many.type()).isEqualTo(map);
        assertThat(many.get("first_partition_sequence").number()).isEqualTo(1);
        assertThat(many.get("last_partition_sequence").number()).isEqualTo(2);
        assertThat(many.events().stream().map(event -> event.get("stream_id").string()))
                .containsExactly("b", "c");
        assertThat(reply.elements().get(2).string()).isEqualTo("PONG");
        assertThat(reply.elements().get(3).get("partition_sequence").number()).isEqualTo(3);
        assertThat(reply.elements().get(3).get("stream_version").number()).isEqualTo(1);
    }

    /** Events that share a transaction id are stored in one frame. */
    @Test
    void exec_storesAllEventsAsOneTransaction() throws IOException {
        transaction(words("EAPPEND a E 1"), words("EAPPEND a E 2"), words("EAPPEND a E 3"));
        client.call("EAPPEND", "a", "E", "4");

        List<String> ids = new ArrayList<>();
        for (RespReply event : RespReply.parse(client.call("ESCAN", "a", "-", "+")).events()) {
            ids.add(event.get("transaction_id").string());
        }
        assertThat(ids).hasSize(4);
        assertThat(ids.subList(0, 3)).containsOnly(ids.get(0));
        assertThat(ids.get(3)).isNotEqualTo(ids.get(0));
    }

    @Test
    void exec_wrongVersion_abortsWithTheReason() throws IOException {
        client.call("EAPPEND", "a", "E");
        begin(words("EAPPEND a E EXPECTED_VERSION 0"), words("EAPPEND a E EXPECTED_VERSION 7"));

        assertThat(client.call("EXEC"))
                .startsWith("-EXECABORT WRONGVER current stream version is 1 but expected 7 for ")
                .endsWith(" and stream id a\r\n");
        assertThat(client.call("ESVER", "a")).isEqualTo(":0\r\n");
        assertThat(client.call("EXEC")).isEqualTo("-ERR EXEC without MULTI\r\n");
    }

    @Test
    void exec_conflictingEventId_abortsWithTheReason() throws IOException {
        client.call("EAPPEND", "a", "E", "x", "EVENT_ID", ID + 1);
        begin(words("EAPPEND a E"), words("EAPPEND a E other EVENT_ID " + ID + 1));

        assertThat(client.call("EXEC")).startsWith("-EXECABORT IDCONFLICT event " + ID + 1);
        assertThat(client.call("ESVER", "a")).isEqualTo(":0\r\n");
    }

    /** Different keys are rejected even if they happen to map to the same partition. */
    @Test
    void exec_severalPartitionKeys_abortsWithAHint() throws IOException {
        for (int other = 0; other < 40; other++) {
            begin(words("EAPPEND a E"));
            String rejection = client.call("EAPPEND", "other-" + other, "E");
            assertThat(rejection)
                    .startsWith("-INVALIDARG ")
                    .contains("stream a has ", "PARTITION_KEY", "pipeline(transaction=False)");
            assertThat(client.call("EAPPEND", "a", "E")).isEqualTo("+QUEUED\r\n");
            assertThat(client.call("EXEC")).isEqualTo("-EXECABORT " + rejection.substring(1));
        }
        assertThat(client.call("ESVER", "a")).isEqualTo("$-1\r\n");
        assertThat(client.call("DBSIZE")).isEqualTo(":0\r\n");
    }

    @Test
    void exec_retried_returnsTheOriginalRepliesWithoutDuplicates() throws IOException {
        client.call("EAPPEND", "a", "E", "before");
        String[][] commands = {
            words("ESVER a"),
            words("EAPPEND a E 1 EVENT_ID " + ID + 1),
            words("ESCAN a - +"),
            words("EAPPEND a E 2 EVENT_ID " + ID + 2),
            words("EGET " + ID + 2),
            words("EPSEQ 28")
        };
        begin(commands);
        String first = client.call("EXEC");
        client.call("EAPPEND", "a", "E", "after");
        begin(commands);

        assertThat(client.call("EXEC")).isEqualTo(first);
        assertThat(client.call("ESVER", "a")).isEqualTo(":3\r\n");
    }

    @Test
    void reads_atAnyPosition_seeTheStateBeforeTheTransaction() throws IOException {
        client.call("EAPPEND", "a", "E", "PARTITION_KEY", KEY);
        RespReply reply =
                transaction(
                        words("EAPPEND a E PARTITION_KEY " + KEY + " EVENT_ID " + ID + 1),
                        words("ESVER a PARTITION_KEY " + KEY),
                        words("ESCAN a - + PARTITION_KEY " + KEY),
                        words("EPSCAN " + KEY + " - +"),
                        words("EPSEQ " + KEY),
                        words("EGET " + ID + 1),
                        words("ESVER none"),
                        words("EAPPEND b E PARTITION_KEY " + KEY),
                        words("EXISTS a b"));

        assertThat(reply.elements().get(1).number()).isZero();
        assertThat(reply.elements().get(2).events()).hasSize(1);
        assertThat(reply.elements().get(3).events()).hasSize(1);
        assertThat(reply.elements().get(4).number()).isZero();
        assertThat(reply.elements().get(5).isNull()).isTrue();
        assertThat(reply.elements().get(6).isNull()).isTrue();
        assertThat(reply.elements().get(8).number()).isEqualTo(1);
        assertThat(client.call("EPSEQ", KEY)).isEqualTo(":2\r\n");
    }

    @Test
    void readOnlyTransaction_readsSucceedOrFailIndependently() throws IOException {
        client.call("EAPPEND", "a", "E");
        RespReply reply = transaction(words("ESVER a"), words("EPSEQ 4711"), words("ESVER a"));

        assertThat(reply.elements().get(0).number()).isZero();
        assertThat(reply.elements().get(1).text()).startsWith("INVALIDARG partition 4711 does not");
        assertThat(reply.elements().get(2).number()).isZero();
        assertThat(transaction().elements()).isEmpty();
    }

    @Test
    void slowLog_namesTheCommandOfTheTransaction() throws IOException {
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
        transaction(words("ESVER slow"), words("ECHO hello"));

        assertThat(client.call("SLOWLOG", "GET"))
                .contains("*2\r\n$5\r\nESVER\r\n$4\r\nslow\r\n")
                .contains("*2\r\n$4\r\nECHO\r\n$9\r\n(5 bytes)\r\n");
    }

    @Test
    void clientInfo_reportsTheQueuedCommandCount() throws IOException {
        try (RespClient other = server.connect()) {
            begin(words("EAPPEND a E"), words("PING"));
            assertThat(other.call("CLIENT", "LIST")).contains(" multi=2 ", " multi=-1 ");
            client.call("DISCARD");
            assertThat(other.call("CLIENT", "LIST")).doesNotContain(" multi=2 ");
        }
    }

    @Test
    void queuedCommands_areDroppedOnDiscardResetAndDisconnect() throws IOException {
        begin(words("EAPPEND a E"));
        assertThat(client.call("DISCARD")).isEqualTo("+OK\r\n");
        assertThat(client.call("EXEC")).isEqualTo("-ERR EXEC without MULTI\r\n");
        begin(words("EAPPEND a E"));
        assertThat(client.call("RESET")).isEqualTo("+RESET\r\n");
        assertThat(client.call("EXEC")).isEqualTo("-ERR EXEC without MULTI\r\n");
        begin(words("EAPPEND a E"));
        assertThat(client.call("QUIT")).isEqualTo("+OK\r\n");
        try (RespClient next = server.connect()) {
            assertThat(next.call("ESVER", "a")).isEqualTo("$-1\r\n");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "NOSUCH; ERR unknown command 'NOSUCH'",
                "EAPPEND a; INVALIDARG ",
                "EGET x; INVALIDARG ",
                "GET; ERR wrong number of arguments for 'get' command",
                "SUBSCRIBE sierra:all; ERR Command not allowed inside a transaction",
                "UNSUBSCRIBE; ERR Command not allowed inside a transaction",
                "ESUB a; ERR Command not allowed inside a transaction",
                "HELLO 3; ERR Command not allowed inside a transaction",
                "EREAD STREAMS a 0; ERR Command not allowed inside a transaction",
            })
    void exec_afterARejectedCommand_aborts(String rejected, String error) throws IOException {
        begin(words("EAPPEND a E"));
        assertThat(client.call(words(rejected))).startsWith("-" + error);
        assertThat(client.call("EAPPEND", "a", "E")).isEqualTo("+QUEUED\r\n");

        assertThat(client.call("EXEC")).isEqualTo(ABORTED);
        assertThat(client.call("ESVER", "a")).isEqualTo("$-1\r\n");
        assertThat(transaction(words("PING")).elements()).hasSize(1);
    }

    @Test
    void nestedMultiAndWatch_failWithoutAbortingTheTransaction() throws IOException {
        assertThat(client.call("DISCARD")).isEqualTo("-ERR DISCARD without MULTI\r\n");
        assertThat(client.call("UNWATCH")).isEqualTo("+OK\r\n");
        assertThat(client.call("WATCH", "a")).contains("EXPECTED_VERSION");
        begin(words("EAPPEND a E"));
        assertThat(client.call("MULTI")).isEqualTo("-ERR MULTI calls can not be nested\r\n");
        assertThat(client.call("WATCH", "a")).contains("EXPECTED_VERSION");
        assertThat(client.call("UNWATCH")).isEqualTo("+QUEUED\r\n");

        RespReply reply = RespReply.parse(client.call("EXEC"));
        assertThat(reply.elements()).hasSize(2);
        assertThat(reply.elements().get(1).string()).isEqualTo("OK");
    }

    /** An acknowledgement in a transaction takes effect only if the transaction commits. */
    @Test
    void abortedTransaction_doesNotApplyItsAcknowledgement() throws IOException {
        try (RespClient subscriber = server.connect()) {
            subscriber.call("HELLO", "3");
            String id = RespReply.parse(subscriber.call("ESUB", "s", "WINDOW", "1")).string();
            subscriber.readFrame();
            client.call("EAPPEND", "s", "E");
            client.call("EAPPEND", "s", "E");
            assertThat(subscriber.readFrame()).startsWith(">4");

            begin(words("EACK " + id + " 0"), words("EAPPEND a E EXPECTED_VERSION 7"));
            assertThat(client.call("EXEC")).startsWith("-EXECABORT WRONGVER ");
            assertThat(subscriber.call("PING")).isEqualTo("+PONG\r\n");

            RespReply done = transaction(words("EACK " + id + " 0"), words("EAPPEND a E"));
            assertThat(done.elements().get(0).string()).isEqualTo("OK");
            assertThat(subscriber.readFrame()).startsWith(">4");
        }
    }

    private RespReply transaction(String[]... commands) throws IOException {
        begin(commands);
        return RespReply.parse(client.call("EXEC"));
    }

    private void begin(String[]... commands) throws IOException {
        assertThat(client.call("MULTI")).isEqualTo("+OK\r\n");
        for (String[] command : commands) {
            assertThat(client.call(command)).isEqualTo("+QUEUED\r\n");
        }
    }

    private static String[] words(String command) {
        return command.split(" ");
    }
}
