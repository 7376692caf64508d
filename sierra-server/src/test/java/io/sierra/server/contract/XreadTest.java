package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

@IntegrationTest
class XreadTest extends AbstractServerTest<RealServer> {
    private static final Pattern ID = Pattern.compile("(?<=\\[)\\d+-\\d+");

    private static final String REJECTIONS =
            """
            XREAD STREAMS s | ERR wrong number of arguments for 'xread' command
            XREAD STREAMS s t 0 | ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified.
            XREAD COUNT 1 STREAMS | ERR syntax error
            XREAD größe STREAMS s 0 | ERR syntax error
            XREAD COUNT 客户 STREAMS s 0 | ERR value is not an integer or out of range
            XREAD BLOCK x STREAMS s 0 | ERR timeout is not an integer or out of range
            XREAD BLOCK -1 STREAMS s 0 | ERR timeout is negative
            XREAD STREAMS s - | ERR Invalid stream ID specified as stream command argument
            XREAD STREAMS s 1-x | ERR Invalid stream ID specified as stream command argument
            XREAD STREAMS s > | ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.
            XREAD NOACK STREAMS s 0 | ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.
            XREAD GROUP g c STREAMS s 0 | ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.
            """;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer(settings -> settings.maxBlockMillis = 1);
    }

    private String call(String line) throws IOException {
        return StreamEntryCommandHelper.call(client, line);
    }

    private String ids(String line) throws IOException {
        return ID.matcher(call(line))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.joining(" "));
    }

    private void append(String stream, long... times) throws IOException {
        for (long millis : times) {
            call("EAPPEND " + stream + " $entry PAYLOAD {\"a\":\"b\"} TIMESTAMP " + millis);
        }
    }

    private void awaitBlocked() throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!call("INFO clients").contains("blocked_clients:1")) {
            assertThat(end - System.nanoTime()).isPositive();
        }
    }

    @Test
    void reply_hasTheRedisFormat() throws IOException {
        append("größe", 5, 6);
        append("客户", 7);
        String read = "XREAD COUNT 1 STREAMS größe none 客户 0 0 0-0";

        assertThat(call(read)).isEqualTo("[[größe [[5-0 [a b]]]] [客户 [[7-0 [a b]]]]]");
        assertThat(client.call("XREAD", "STREAMS", "none", "0")).isEqualTo("*-1\r\n");
        call("HELLO 3");
        assertThat(call(read)).isEqualTo("{größe [[5-0 [a b]]] 客户 [[7-0 [a b]]]}");
        assertThat(client.call("XREAD", "BLOCK", "1", "STREAMS", "none", "$")).isEqualTo("_\r\n");
        assertThat(call("COMMAND GETKEYS " + read)).isEqualTo("[größe none 客户]");
    }

    @Test
    void startId_resolvesAsEntryId_incrementedId_orTimestamp() throws IOException {
        append("s", 10, 30, 30, 20, 40);

        assertThat(ids("XREAD COUNT 0 STREAMS s 0")).isEqualTo("10-0 30-1 30-2 20-3 40-4");
        assertThat(ids("XREAD STREAMS s 30-1")).isEqualTo("30-2 20-3 40-4");
        assertThat(ids("XREAD STREAMS s 20-3")).isEqualTo("40-4");
        assertThat(ids("XREAD STREAMS s 30-3")).as("one more").isEqualTo("20-3 40-4");
        assertThat(ids("XREAD COUNT 1 STREAMS s 9-0")).as("from elsewhere").isEqualTo("10-0");
        assertThat(ids("XREAD COUNT 1 STREAMS s 9-999")).isEqualTo("10-0");
        assertThat(ids("XREAD STREAMS s 25")).isEqualTo("30-1 30-2 20-3 40-4");
        assertThat(ids("XREAD STREAMS s 30-9")).isEqualTo("40-4");
        assertThat(ids("XREAD STREAMS s +")).isEqualTo("40-4");
        assertThat(call("XREAD STREAMS s s s none 40-4 $ 18446744073709551615-0 +"))
                .isEqualTo("nil");
    }

    @Test
    @SystemTest
    void timestampDeepInALongStream_isResolvedInAMultiStreamRead() throws IOException {
        String key = StreamId.of("long").defaultPartitionKey().toString();
        for (int part = 0; part < 25; part++) {
            call("EMAPPEND " + key + " long E TIMESTAMP 5".repeat(1_000));
        }
        append("long", 7);
        append("short", 1);

        assertThat(ids("XREAD STREAMS long short 6-0 0")).isEqualTo("7-25000 1-0");
    }

    @Test
    void streamWithABacklog_leavesRoomForLaterStreams() throws IOException {
        for (int i = 0; i < 15; i++) {
            client.call("XADD", "busy", "*", "a", "x".repeat(100_000));
        }
        append("quiet", 7);

        assertThat(call("XREAD STREAMS busy quiet 0 0").endsWith("[quiet [[7-0 [a b]]]]]"))
                .isTrue();
    }

    @Test
    void streamsThatAFullReplyLeftOut_areReadFirstByTheNextCall() throws IOException {
        for (String stream : List.of("a", "b", "c")) {
            for (int millis = 1; millis <= 2; millis++) {
                client.call("XADD", stream, millis + "-*", "f", "x".repeat(600_000));
            }
        }

        for (String start : List.of("a [[1-0", "b [[2-1", "c [[1-0", "a [[1-0")) {
            assertThat(call("XREAD STREAMS a b c 0 1-0 0").substring(2, 9)).isEqualTo(start);
        }
    }

    @Test
    void repeatedLastId_findsEntriesThatWereAddedSince() throws IOException {
        append("{t}a", 5);
        append("{t}b", 4, 6);
        for (int call = 0; call < 3; call++) {
            assertThat(ids("XREAD STREAMS {t}a {t}b 5-0 6-1")).isEmpty();
            assertThat(ids("XREAD STREAMS {t}b 5-0")).isEqualTo("6-1");
            append("{t}other", call);
        }
        append("{t}a", 1);
        assertThat(ids("XREAD STREAMS {t}a {t}b 5-0 6-1")).isEqualTo("1-1");
        assertThat(ids("XREAD STREAMS {t}a {t}b 5-0 6-1")).isEqualTo("1-1");
    }

    @Test
    void erasedEntries_areSkipped() throws IOException {
        append("s", 1, 2, 3, 4);
        call("EERASE s 1 1");
        call("EERASE s 3 3");

        assertThat(ids("XREAD COUNT 1 STREAMS s 1-0")).isEqualTo("3-2");
        assertThat(ids("XREAD STREAMS s 2-1")).isEqualTo("3-2");
        assertThat(ids("XREAD STREAMS s +")).isEqualTo("3-2");
        assertThat(call("XREAD STREAMS s 3-2")).isEqualTo("nil");
        assertThat(ids("XRANGE s - + COUNT 2")).isEqualTo("1-0 3-2");
        assertThat(ids("XREVRANGE s + - COUNT 1")).isEqualTo("3-2");
    }

    @Test
    void rangeAfterTheZeroId_excludesOnlyAnEntryWithThatId() throws IOException {
        append("s", 1, 2);
        append("epoch", 0, 2);

        assertThat(ids("XRANGE s (0-0 +")).isEqualTo("1-0 2-1");
        assertThat(ids("XRANGE s (0 +")).isEqualTo("1-0 2-1");
        assertThat(ids("XREVRANGE s + (0-0")).isEqualTo("2-1 1-0");
        assertThat(ids("XREVRANGE s + (0")).isEqualTo("2-1 1-0");
        assertThat(ids("XRANGE epoch (0-0 +")).as("paging must end").isEqualTo("2-1");
    }

    @Test
    void trimmedEntryIds_remainValidStartPositions() throws IOException {
        append("s", 1, 2, 3);
        call("ETRIM s KEEP 1");
        assertThat(ids("XREAD STREAMS s 0")).isEqualTo("3-2");
        assertThat(ids("XREAD STREAMS s 1-0")).isEqualTo("3-2");

        call("ETRIM s ALL");
        assertThat(call("XREAD STREAMS s s s 0 + 3-2")).isEqualTo("nil");
        assertThat(call("XADD s 0-0 a b")).isEqualTo(XaddTest.TAKEN);
        assertThat(call("XADD s 4-3 a b")).isEqualTo("4-3");
        assertThat(ids("XREAD STREAMS s 3-2")).isEqualTo("4-3");
        assertThat(ids("XREAD STREAMS s +")).isEqualTo("4-3");
    }

    @Test
    void block_waitsLongerThanThePollTimeLimit() throws Exception {
        append("s", 1);
        try (RespClient reader = server.connect()) {
            reader.send("XREAD", "BLOCK", "0", "STREAMS", "s", "new", "$", "+");
            awaitBlocked();
            assertThat(call("EREAD BLOCK 0 STREAMS s $")).isEqualTo("nil");
            append("new", 2);

            assertThat(StreamEntryCommandHelper.next(reader)).isEqualTo("[[new [[2-0 [a b]]]]]");
        }
    }

    @Test
    void idOfAFutureVersion_blocksUntilALaterEntryExists() throws Exception {
        append("s", 1);
        try (RespClient reader = server.connect()) {
            reader.send("XREAD", "BLOCK", "0", "STREAMS", "s", "5-2");
            awaitBlocked();
            append("s", 4, 5, 3);

            assertThat(StreamEntryCommandHelper.next(reader)).isEqualTo("[[s [[3-3 [a b]]]]]");
        }
    }

    @Test
    void pipeline_readsItsOwnEntries() throws IOException {
        client.sendRaw(
                RespClient.request("XADD", "s", "5-0", "a", "b")
                        + RespClient.request("XREAD", "STREAMS", "s", "+"));

        assertThat(StreamEntryCommandHelper.next(client)).isEqualTo("5-0");
        assertThat(StreamEntryCommandHelper.next(client)).isEqualTo("[[s [[5-0 [a b]]]]]");
    }

    @Test
    void invalidInput_isRejected() throws IOException {
        for (String row : REJECTIONS.lines().toList()) {
            String[] parts = row.split(" \\| ", -1);
            assertThat(call(parts[0])).as(parts[0]).isEqualTo(parts[1]);
        }
        call("MULTI");
        assertThat(call("XREAD STREAMS s 0"))
                .startsWith("ERR Command not allowed inside a transaction");
    }
}
