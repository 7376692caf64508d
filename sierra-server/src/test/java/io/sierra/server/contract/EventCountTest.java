package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the stream and event counts of ECOUNT, DBSIZE and INFO keyspace. */
@IntegrationTest
class EventCountTest extends AbstractServerTest<RealServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        append("EAPPEND order-1 Placed TIMESTAMP 0");
        append("EAPPEND order-1 Paid TIMESTAMP 86399999");
        append("EAPPEND order-2 Placed TIMESTAMP 86400000");
        append("EAPPEND user-1 Born TIMESTAMP 0");
        append("EAPPEND user-1 Married TIMESTAMP 1709164800000 PARTITION_KEY " + KEY);
    }

    private void append(String command) throws IOException {
        assertThat(client.call(command.split(" "))).startsWith("*12\r\n");
    }

    /** Returns the reply on one line, without the length prefixes of strings. */
    private static String call(RespClient by, String command) throws IOException {
        return by.call(command.split(" "))
                .replaceAll("\\$\\d+\r\n", "")
                .replace("\r\n", " ")
                .strip();
    }

    @ParameterizedTest
    @CsvSource({
        "ECOUNT, *4 streams :4 events :5",
        "ECOUNT BY NAME, "
                + "*6 streams :4 events :5 names *8 Born :1 Married :1 Paid :1 Placed :2",
        "ECOUNT BY DAY, "
                + "*6 streams :4 events :5 days *6 1970-01-01 :3 1970-01-02 :1 2024-02-29 :1",
        "ECOUNT PREFIX order-, *4 streams :2 events :3",
        "ECOUNT PREFIX user- BY NAME, *6 streams :2 events :2 names *4 Born :1 Married :1",
        "ecount by day prefix order-1, *6 streams :1 events :2 days *2 1970-01-01 :2",
        "ECOUNT PREFIX nosuch BY NAME, *6 streams :0 events :0 names *0",
        "DBSIZE, :4",
        "ECOUNT BY, -INVALIDARG unexpected end of input: expected NAME or DAY after BY",
        "ECOUNT PREFIX, -INVALIDARG unexpected end of input: expected text after PREFIX",
        "'ECOUNT orders', '-INVALIDARG unexpected string: expected PREFIX, BY or end of input, but"
                + " got ''orders'''"
    })
    void counts_matchTheStoredEvents(String command, String reply) throws IOException {
        assertThat(call(client, command)).isEqualTo(reply);
    }

    @Test
    void counts_inResp3_areMaps() throws IOException {
        try (RespClient resp3 = server.connect()) {
            resp3.call("HELLO", "3");
            assertThat(call(resp3, "ECOUNT PREFIX order- BY NAME"))
                    .isEqualTo("%3 +streams :2 +events :3 +names %2 +Paid :1 +Placed :2");
        }
    }

    @Test
    void infoKeyspace_countsStreamsAsKeys() throws IOException {
        assertThat(client.call("INFO", "keyspace"))
                .endsWith("# Keyspace\r\ndb0:keys=4,expires=0,avg_ttl=0\r\n\r\n");
        append("EAPPEND another E");
        assertThat(client.call("INFO")).contains("\r\ndb0:keys=5,expires=0,avg_ttl=0\r\n");
    }

    @Test
    void hiddenStreams_areNotCounted() throws IOException {
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~order-*", "%R~*r-1", "+@all");
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "%R~*", "+@read", "+info");
        client.call("ACL", "SETUSER", "eve", "on", "nopass", "%W~*", "+@all");
        append("EAPPEND $users-by-country E");
        try (RespClient user = server.connect()) {
            assertThat(user.call("AUTH", "alice", "")).isEqualTo("+OK\r\n");
            assertThat(call(user, "ECOUNT")).isEqualTo("*4 streams :4 events :5");
            assertThat(call(user, "ECOUNT PREFIX order-1 BY NAME"))
                    .isEqualTo("*6 streams :1 events :2 names *4 Paid :1 Placed :1");
            assertThat(call(user, "ECOUNT PREFIX $")).isEqualTo("*4 streams :0 events :0");
            assertThat(user.call("INFO")).doesNotContain("db0:");

            assertThat(user.call("AUTH", "bob", "")).isEqualTo("+OK\r\n");
            assertThat(call(user, "ECOUNT")).isEqualTo("*4 streams :5 events :6");
            assertThat(call(user, "ECOUNT BY NAME"))
                    .isEqualTo(
                            "*6 streams :5 events :6"
                                    + " names *10 Born :1 E :1 Married :1 Paid :1 Placed :2");
            assertThat(call(user, "DBSIZE")).isEqualTo(":5");
            assertThat(user.call("INFO")).contains("db0:keys=");

            assertThat(user.call("AUTH", "eve", "")).isEqualTo("+OK\r\n");
            assertThat(call(user, "ECOUNT BY DAY")).isEqualTo("*6 streams :0 events :0 days *0");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "order-, 2, 3",
        "$, 2, 2",
        "$u, 1, 1",
        "$users, 1, 1",
        "$users-, 1, 1",
        "$usersx, 0, 0"
    })
    void prefixCount_forReadOnlyUser_excludesTheUsersStream(String prefix, int streams, int events)
            throws IOException {
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "%R~*", "+@read");
        append("EAPPEND $users E");
        append("EAPPEND $users-by-country E");
        append("EAPPEND $other E");
        try (RespClient user = server.connect()) {
            assertThat(user.call("AUTH", "bob", "")).isEqualTo("+OK\r\n");
            assertThat(call(user, "ECOUNT PREFIX " + prefix))
                    .isEqualTo("*4 streams :%d events :%d".formatted(streams, events));
        }
    }

    @Test
    void fastCountCommand_isAnsweredAfterClientHalfClose() throws IOException {
        client.send("ECOUNT", "PREFIX", "order-", "BY", "NAME");
        client.endOutput();
        assertThat(client.readToEnd()).startsWith("*6\r\n");
    }

    @Test
    @SystemTest
    void slowCountCommand_isCanceledAfterClientHalfClose() throws IOException {
        for (int i = 0; i < 40; i++) {
            client.call(("EMAPPEND " + KEY + " long E".repeat(500)).split(" "));
        }
        assertThat(call(client, "ECOUNT PREFIX long BY NAME")).endsWith("names *2 E :20000");

        // Enough requests that some are still in flight when the server sees EOF.
        client.sendRaw(RespClient.request("ECOUNT", "PREFIX", "long", "BY", "NAME").repeat(50));
        client.endOutput();
        assertThat(client.readToEnd())
                .contains("-ERR the read was canceled because the client closed");
    }

    @Test
    void dbsizeInTransaction_includesTheTransactionsStreams() throws IOException {
        client.call("MULTI");
        client.call("DBSIZE");
        client.call("EAPPEND", "new", "E");
        assertThat(client.call("EXEC")).startsWith("*2\r\n:5\r\n");
        client.call("MULTI");
        assertThat(client.call("ECOUNT")).startsWith("-ERR Command not allowed inside");
    }
}
