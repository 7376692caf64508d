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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests SCAN, KEYS, XLEN, XRANGE, XREVRANGE and XINFO, which present streams to Redis tools. */
@IntegrationTest
class RedisKeyspaceCommandsTest extends AbstractServerTest<RealServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final String EVENT_ID = "11111111-2222-4333-8444-555555555555";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    private void append(String stream, long millis, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("EAPPEND", stream, "E"));
        command.addAll(List.of("TIMESTAMP", Long.toString(millis)));
        command.addAll(List.of(options));
        assertThat(client.call(command.toArray(String[]::new))).startsWith("*12\r\n");
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(command.split(" ")));
    }

    private static List<String> strings(RespReply array) {
        return array.elements().stream().map(RespReply::string).toList();
    }

    private static List<String> ids(RespReply entries) {
        return entries.elements().stream()
                .map(entry -> entry.elements().getFirst().string())
                .toList();
    }

    /** Runs SCAN to completion and returns all keys, including duplicates. */
    private static List<String> scan(RespClient by, String options) throws IOException {
        List<String> found = new ArrayList<>();
        String cursor = "0";
        do {
            String command = "SCAN " + cursor + options;
            List<RespReply> reply = RespReply.parse(by.call(command.split(" "))).elements();
            cursor = reply.getFirst().string();
            found.addAll(strings(reply.getLast()));
        } while (!cursor.equals("0"));
        return found;
    }

    @Test
    void scan_findsEveryStreamOnce() throws IOException {
        List<String> streams = new ArrayList<>();
        for (int i = 1000; i < 1250; i++) {
            streams.add("order-" + i);
            client.send("EAPPEND", "order-" + i, "E");
        }
        for (int i = 0; i < 250; i++) {
            assertThat(client.readFrame()).startsWith("*12\r\n");
        }
        append("twice", 1, "PARTITION_KEY", KEY);
        append("twice", 1);

        assertThat(scan(client, " MATCH order-*")).isEqualTo(streams);
        assertThat(scan(client, " MATCH *9 COUNT 20 TYPE stream")).hasSize(25);
        assertThat(scan(client, "")).hasSize(251).endsWith("twice");
        assertThat(scan(client, " TYPE string")).isEmpty();
        assertThat(strings(call("KEYS *-12?9")))
                .containsExactly(
                        "order-1209", "order-1219", "order-1229", "order-1239", "order-1249");
    }

    @Test
    void scan_resumesAtItsCursor_whileStreamsAreAdded() throws IOException {
        for (int i = 100; i < 220; i++) {
            append("s" + i, i);
        }
        List<RespReply> first = call("SCAN 0").elements();
        String cursor = first.getFirst().string();
        assertThat(strings(first.getLast())).hasSize(100).endsWith("s199");
        append("s000", 1);
        append("s199", 1);
        append("s205x", 1);

        List<RespReply> second = call("SCAN " + cursor).elements();
        assertThat(second.getFirst().string()).isEqualTo("0");
        assertThat(strings(second.getLast())).hasSize(21).startsWith("s200").contains("s205x");
        assertThat(client.call("SCAN", "18446744073709551615"))
                .isEqualTo("-ERR invalid cursor\r\n");
    }

    @Test
    void event_isReturnedAsAStreamEntry() throws IOException {
        append("s", 1700, "PAYLOAD", "{}", "METADATA", "m", "EVENT_ID", EVENT_ID);

        RespReply entry = call("XRANGE s - +").elements().getFirst();
        assertThat(entry.elements().getFirst().string()).isEqualTo("1700-0");
        assertThat(strings(entry.elements().getLast()))
                .containsExactly(
                        "name", "E", "payload", "{}", "metadata", "m", "event_id", EVENT_ID);
    }

    /** The timestamps are out of order: 3000, 1000, 2000, 2000. */
    @ParameterizedTest
    @CsvSource({
        "XRANGE s - +, '3000-0,1000-1,2000-2,2000-3'",
        "XRANGE s - + COUNT 2, '3000-0,1000-1'",
        "XRANGE s - + COUNT 0, ''",
        "XRANGE s (1000-1 +, '2000-2,2000-3'",
        "XRANGE s 1000-1 2000-2, '1000-1,2000-2'",
        "XRANGE s - (2000-2, '3000-0,1000-1'",
        "XRANGE s - (3000-0, ''",
        "XRANGE s 0 +, '3000-0,1000-1,2000-2,2000-3'",
        "XRANGE s 2000 +, '3000-0,2000-2,2000-3'",
        "XRANGE s (2000 +, '3000-0'",
        "XRANGE s 1000 2000, '1000-1,2000-2,2000-3'",
        "XRANGE s 2000 2000-2, '3000-0,2000-2'",
        "XREVRANGE s + -, '2000-3,2000-2,1000-1,3000-0'",
        "XREVRANGE s + - COUNT 1, '2000-3'",
        "XREVRANGE s (2000-2 - COUNT 1, '1000-1'",
        "XREVRANGE s 2000 1001 COUNT 1, '2000-3'",
        "XRANGE nosuch - +, ''"
    })
    void rangeBounds_areResolvedByVersion_withTimestampAsFallback(String command, String ids)
            throws IOException {
        for (long millis : new long[] {3000, 1000, 2000, 2000}) {
            append("s", millis);
        }
        assertThat(String.join(",", ids(call(command)))).isEqualTo(ids);
    }

    @ParameterizedTest
    @CsvSource({
        "XRANGE s 1500-0 3500-0, '2000-1,3000-2'",
        "XRANGE s 3500-0 +, '4000-3'",
        "XRANGE s - 2000-18446744073709551615, '1000-0,2000-1'",
        "XRANGE s 77777-3 77777-3, ''",
        "XREVRANGE s 999-18446744073709551615 - COUNT 2, ''"
    })
    void rangeBound_thatNoEntryHas_isPlacedByTime(String command, String ids) throws IOException {
        for (long millis = 1000; millis <= 4000; millis += 1000) {
            append("s", millis);
        }
        assertThat(String.join(",", ids(call(command)))).isEqualTo(ids);
    }

    @ParameterizedTest
    @CsvSource({
        "XTRIM s MAXLEN 2, 2, 2-1",
        "ETRIM s KEEP 1, 1, 3-2",
        "XTRIM s MINID 9, 0, 0-0",
        "ETRIM s BEFORE 3, 0, 0-0"
    })
    void xinfoStream_afterATrim_isAsInRedis(String trim, int length, String firstId)
            throws IOException {
        for (long millis = 1; millis <= 3; millis++) {
            append("s", millis);
        }
        assertThat(call(trim).isError()).isFalse();

        List<RespReply> info = call("XINFO STREAM s").elements();
        assertThat(info.get(1).number()).isEqualTo(length);
        assertThat(info.get(7).string()).as("last-generated-id").isEqualTo("3-2");
        assertThat(info.get(9).string()).as("max-deleted-entry-id").isEqualTo("0-0");
        assertThat(info.get(11).number()).as("entries-added").isEqualTo(3);
        assertThat(info.get(13).string()).isEqualTo(firstId);
        assertThat(info.get(17).isNull()).isEqualTo(length == 0);
    }

    @Test
    void xinfoStream_describesTheStream() throws IOException {
        append("s", 5);
        append("s", 4);
        append("own", 7, "PARTITION_KEY", KEY);

        assertThat(client.call("XLEN", "s")).isEqualTo(":2\r\n");
        assertThat(client.call("XLEN", "nosuch")).isEqualTo(":0\r\n");
        assertThat(client.call("XLEN", "own")).isEqualTo(":1\r\n");
        assertThat(ids(call("XRANGE own - +"))).containsExactly("7-0");
        List<RespReply> info = call("XINFO STREAM s").elements();
        assertThat(info).hasSize(20);
        assertThat(info.get(1).number()).isEqualTo(2);
        assertThat(info.get(7).string()).isEqualTo("4-1");
        assertThat(info.get(13).string()).isEqualTo("5-0");
        assertThat(info.get(17).elements().getFirst().string()).isEqualTo("5-0");
        assertThat(info.get(19).elements().getFirst().string()).isEqualTo("4-1");
        assertThat(client.call("XINFO", "GROUPS", "s")).isEqualTo("*0\r\n");
        assertThat(client.call("XINFO", "CONSUMERS", "s", "g"))
                .isEqualTo("-NOGROUP No such consumer group 'g' for key name 's'\r\n");
        assertThat(client.call("XINFO", "STREAM", "nosuch")).isEqualTo("-ERR no such key\r\n");
    }

    @Test
    void xinfoStreamFull_describesTheStream() throws IOException {
        for (int version = 0; version < 12; version++) {
            append("s", 7);
        }
        List<RespReply> full = call("XINFO STREAM s FULL").elements();
        assertThat(full).hasSize(18);
        assertThat(full.get(14).string()).isEqualTo("entries");
        assertThat(ids(full.get(15))).hasSize(10).startsWith("7-0", "7-1");
        assertThat(full.get(17).elements()).isEmpty();
        assertThat(ids(call("XINFO STREAM s FULL COUNT 1").elements().get(15)))
                .containsExactly("7-0");
        assertThat(ids(call("XINFO STREAM s FULL COUNT 0").elements().get(15))).hasSize(12);
    }

    @Test
    void pipelinedRead_seesOnlyEarlierAppends() throws IOException {
        client.sendRaw(
                RespClient.request("EAPPEND", "s", "E")
                        + RespClient.request("XLEN", "s")
                        + RespClient.request("EAPPEND", "s", "E")
                        + RespClient.request("XLEN", "s"));

        assertThat(client.readFrame()).startsWith("*12\r\n");
        assertThat(client.readFrame()).isEqualTo(":1\r\n");
        assertThat(client.readFrame()).startsWith("*12\r\n");
        assertThat(client.readFrame()).isEqualTo(":2\r\n");
    }

    @Test
    void hiddenStreams_areNotListed() throws IOException {
        for (int i = 100; i < 350; i++) {
            append((i % 2 == 0 ? "order-" : "hidden-") + i, i);
        }
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~order-*", "~*-x", "+@all");
        String ofHidden = call("SCAN 0 MATCH hidden-*").elements().getFirst().string();
        try (RespClient alice = server.connect()) {
            assertThat(alice.call("AUTH", "alice", "")).isEqualTo("+OK\r\n");

            assertThat(scan(alice, "")).hasSize(125).allMatch(name -> name.startsWith("order-"));
            assertThat(alice.call("KEYS", "hidden*")).isEqualTo("*0\r\n");
            assertThat(alice.call("XLEN", "hidden-101")).startsWith("-NOPERM");
            assertThat(alice.call("XLEN", "order-100")).isEqualTo(":1\r\n");
            assertThat(alice.call("SCAN", ofHidden)).isEqualTo("-ERR invalid cursor\r\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SCAN x, 'INVALIDARG unexpected string: expected cursor'",
        "SCAN 0 COUNT 0, INVALIDARG number 0 must not be less than 1",
        "SCAN 0 MATCH, 'INVALIDARG unexpected end of input: expected MATCH pattern'",
        "XRANGE s x +, 'INVALIDARG unexpected string: expected id of an entry'",
        "XRANGE s 1-2-3 +, 'INVALIDARG unexpected string: expected id of an entry'",
        "XRANGE s -, 'INVALIDARG unexpected end of input: expected id of an entry'",
        "XRANGE s - + 5, 'INVALIDARG unexpected string: expected end of input'",
        "XINFO HELPERS s, 'INVALIDARG unexpected string: expected STREAM, GROUPS or CONSUMERS'",
        "XINFO CONSUMERS s, 'INVALIDARG unexpected end of input: expected group name'",
        "XINFO STREAM s FULL COUNT, 'INVALIDARG unexpected end of input: expected number after"
                + " COUNT'",
        "XINFO STREAM s FULL 5, 'INVALIDARG unexpected string: expected end of input'",
        "del s, 'ERR unknown command ''DEL'': use ETRIM <stream_id> ALL to delete a stream'",
        "SET a b, 'ERR unknown command ''SET'': this server stores only event streams; use EAPPEND"
                + " to append an event'"
    })
    void invalidArguments_returnASpecificError(String command, String problem) throws IOException {
        assertThat(client.call(command.split(" "))).startsWith("-" + problem);
    }

    @Test
    void patterns_areLimitedInLength_andDoNotBacktrackExponentially() throws IOException {
        append("a".repeat(255), 1);
        String longest = "*a".repeat(4095) + "*b";

        for (String command :
                List.of("KEYS ", "SCAN 0 MATCH ", "PUBSUB CHANNELS ", "CONFIG GET ")) {
            assertThat(call(command + longest).isError()).as(command).isFalse();
            assertThat(client.call((command + longest + "*").split(" ", -1)))
                    .startsWith("-INVALIDARG")
                    .contains("at most 8192 characters");
        }
        assertThat(client.call("CONFIG", "GET", longest, "*")).startsWith("-INVALIDARG");
    }
}
