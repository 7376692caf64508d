package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests XADD, and the rejection of unsupported Redis stream commands. */
@IntegrationTest
class XaddTest extends AbstractServerTest<RealServer> {
    static final String TAKEN =
            "ERR The ID specified in XADD is equal or smaller than the target stream top item";

    /** A Unix time in milliseconds in the year 2200. */
    static final String FUTURE = "7258118400000";

    private static final String ID = "11111111-2222-4333-8444-555555555555";

    private static final String REJECTIONS =
            """
            XADD s * a | ERR wrong number of arguments for 'xadd' command
            XADD s * a b c | ERR wrong number of arguments for 'xadd' command
            XADD s NOMKSTREAM MAXLEN 1 | ERR wrong number of arguments for 'xadd' command
            XADD s größe a b | ERR Invalid stream ID specified as stream command argument
            XADD s 1- a b | ERR Invalid stream ID specified as stream command argument
            XADD s -1 a b | ERR Invalid stream ID specified as stream command argument
            XADD s 1-2-3 a b | ERR Invalid stream ID specified as stream command argument
            XADD s 18446744073709551616-0 a b | ERR Invalid stream ID specified as stream command argument
            XADD s 9999999999999-0 a b | ERR The ID specified in XADD must be between 1970 and 2262, not 9999999999999 ms
            XADD s 0-18446744073709551615 a b | ERR entry ids must be consecutive: the next id is *-0
            XADD s MAXLEN -1 * a b | ERR The MAXLEN argument must be >= 0.
            XADD s MAXLEN ~ 客户 * a b | ERR value is not an integer or out of range
            XADD s MINID x * a b | ERR Invalid stream ID specified as stream command argument
            XADD s MAXLEN 1 MINID 1 * a b | ERR syntax error, MAXLEN and MINID options at the same time are not compatible
            XADD s MAXLEN 1 LIMIT 1 * a b | ERR syntax error, LIMIT cannot be used without the special ~ option
            XADD s LIMIT 1 * a b | ERR syntax error, LIMIT cannot be used without specifying a trimming strategy
            XADD s MAXLEN ~ 1 LIMIT -1 * a b | ERR The LIMIT argument must be >= 0.
            XADD s IDMP  1 * a b | ERR syntax error, IDMP requires a non-empty producer ID
            XADD s IDMP p 1 IDMP p 2 * a b | ERR syntax error, IDMP/IDMPAUTO specified multiple times
            XADD s IDMPAUTO p * a b | ERR IDMPAUTO is not supported: IDMP ids never expire on this server, so every later entry with the same contents would be dropped; use IDMP <producer> <id>
            XADD s * name E payload p metadata m event_id 7 | INVALIDARG unexpected string: expected UUID after the field event_id (such as 550e8400-e29b-41d4-a716-446655440000), but got '7'
            XADD s IDMP p 1 * name E payload p metadata m event_id 7 | INVALIDARG IDMP and the field event_id both set the event id: omit IDMP
            XADD $erased * a b | INVALIDARG stream $erased is a system stream: use EERASE
            XSETID s 1-0 | ERR XSETID is not supported: the server assigns stream versions automatically
            XCFGSET s IDMP-DURATION 1 | ERR XCFGSET is not supported: IDMP ids never expire on this server
            EVAL x 0 | ERR scripting is not supported
            evalsha x 0 | ERR scripting is not supported
            SCRIPT LOAD x | ERR scripting is not supported
            xdel s 1-0 | ERR deleting single entries is not supported: use XACK to acknowledge an entry, XTRIM to remove the oldest entries, or EERASE to erase contents permanently
            XDELEX s IDS 1 1-0 | ERR deleting single entries is not supported: use XACK to acknowledge an entry, XTRIM to remove the oldest entries, or EERASE to erase contents permanently
            XACKDEL s g IDS 1 1-0 | ERR deleting single entries is not supported: use XACK to acknowledge an entry, XTRIM to remove the oldest entries, or EERASE to erase contents permanently
            FLUSHDB | ERR unknown command 'FLUSHDB': use ETRIM to delete one stream at a time; in tests, use new stream ids or a separate server
            """;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    private String call(String line) throws IOException {
        return StreamEntryCommandHelper.call(client, line);
    }

    @Test
    void xadd_storesFieldsAsJsonPayload() throws IOException {
        long before = System.currentTimeMillis();
        String id =
                StreamEntryCommandHelper.call(
                        client,
                        List.of("XADD", "客户", "*", "größe", "客户", "data", "{\"total\": 12.50}"));

        assertThat(id).endsWith("-0");
        assertThat(Long.parseLong(id.replace("-0", "")))
                .isBetween(before, System.currentTimeMillis());
        String entries = "[[" + id + " [größe 客户 data {\"total\": 12.50}]]]";
        assertThat(call("XRANGE 客户 - +")).isEqualTo(entries);
        assertThat(call("XREVRANGE 客户 + -")).isEqualTo(entries);
        assertThat(call("ESCAN 客户 - +"))
                .contains(
                        "event_name $entry",
                        "payload {\"größe\":\"客户\",\"data\":{\"total\": 12.50}}");
    }

    @Test
    void binaryValuesAndDuplicateFields_roundTrip() throws IOException {
        client.call("XADD", "s", "5-0", "a", "\u00ff\0", "a", "");

        assertThat(client.call("XRANGE", "s", "-", "+"))
                .isEqualTo(
                        "*1\r\n*2\r\n$3\r\n5-0\r\n" + RespClient.request("a", "\u00ff\0", "a", ""));
    }

    @Test
    void xadd_withTheFourEventFields_storesAnOrdinaryEvent() throws IOException {
        String fields = "name Größe payload p metadata m event_id " + ID;

        assertThat(call("XADD s 5-* " + fields)).isEqualTo("5-0");
        assertThat(call("XADD s * " + fields)).isEqualTo("5-0");
        assertThat(call("EGET " + ID)).contains("event_name Größe metadata m payload p");
        assertThat(call("XRANGE s - +")).isEqualTo("[[5-0 [" + fields + "]]]");

        String likeAnEntry = "name $entry payload {\"a\":\"b\"} metadata  event_id " + ID;
        call("XADD t 5-* " + likeAnEntry);
        assertThat(call("XRANGE t - +")).isEqualTo("[[5-0 [" + likeAnEntry + "]]]");
        call("EAPPEND u $entry PAYLOAD größe");
        assertThat(call("XRANGE u - +")).contains("[name $entry payload größe metadata  event_id ");
    }

    @Test
    void explicitId_actsAsExpectedVersion() throws IOException {
        assertThat(call("XADD s 0-1 a b"))
                .isEqualTo("ERR entry ids must be consecutive: the next id is *-0");
        assertThat(call("XADD s 0-0 a b")).matches("\\d{13}-0");
        assertThat(call("XADD s 0-0 a b")).isEqualTo(TAKEN);
        assertThat(call("XADD s 0-1 a b")).endsWith("-1");
        assertThat(call("XADD s 0-1 a b")).isEqualTo(TAKEN);
        assertThat(call("XADD s 0-3 a b"))
                .isEqualTo("ERR entry ids must be consecutive: the next id is *-2");
        assertThat(call("XADD s *-2 a b")).matches("\\d{13}-2");
    }

    @Test
    void idGreaterThanTheLastId_isNeverCalledADuplicate() throws IOException {
        assertThat(call("XADD s 101-0 a b")).isEqualTo("101-0");
        assertThat(call("XADD s 101-1 a b")).isEqualTo("101-1");
        for (String id : List.of("102-0", "102-1", "102-7", "101-3")) {
            assertThat(call("XADD s " + id + " a b"))
                    .startsWith("ERR entry " + id + " was not stored")
                    .endsWith("use the id " + id.substring(0, 3) + "-*");
        }
        for (String id : List.of("101-0", "101-1", "100-0", "100-2", "100-7", "*-0", "0-1")) {
            assertThat(call("XADD s " + id + " a b")).as(id).isEqualTo(TAKEN);
        }
        assertThat(transaction("XADD s 102-2 a b", "XADD s 103-0 a b")).endsWith("103-*");

        call("XTRIM s MAXLEN 0");
        assertThat(call("XADD s 102 a b")).endsWith("use the id 102-*");
        assertThat(call("XADD s 101-1 a b")).isEqualTo(TAKEN);
    }

    @Test
    void entryTimestamp_neverPrecedesTheLastEvent() throws IOException {
        assertThat(call("XADD s 7 a b")).isEqualTo("7-0");
        assertThat(call("XADD s 7-* a b")).isEqualTo("7-1");
        assertThat(call("XADD s 6-* a b")).isEqualTo(TAKEN);
        assertThat(call("XADD s 6-2 a b")).isEqualTo(TAKEN);
        call("EAPPEND s E TIMESTAMP " + FUTURE);
        assertThat(call("XADD s * a b")).isEqualTo(FUTURE + "-3");
        call("EAPPEND s E TIMESTAMP 3");
        assertThat(call("XADD s 4-5 a b")).isEqualTo("4-5");
    }

    @Test
    void noMkStream_missingStream_returnsNil() throws IOException {
        assertThat(client.call("XADD", "s", "NOMKSTREAM", "*", "a", "b")).isEqualTo("$-1\r\n");
        assertThat(call("XADD s NOMKSTREAM 0-0 a b")).isEqualTo("nil");
        assertThat(call("XADD s NOMKSTREAM 0-1 a b")).isEqualTo("nil");
        assertThat(call("EXISTS s")).isEqualTo("0");
        assertThat(call("INFO errorstats")).doesNotContain("errorstat_");

        call("XADD s * a b");
        assertThat(call("XADD s NOMKSTREAM 0-0 a b")).isEqualTo(TAKEN);
        assertThat(call("XADD s nomkstream * a b")).endsWith("-1");
    }

    @Test
    void noMkStream_streamCreatedByXgroup_appends() throws IOException {
        assertThat(call("XADD 客户 NOMKSTREAM * a b")).isEqualTo("nil");
        assertThat(call("XGROUP CREATE 客户 größe $ MKSTREAM")).isEqualTo("OK");

        assertThat(call("EAPPEND 客户 E EXPECTED_VERSION exists")).startsWith("WRONGVER");
        assertThat(call("XADD 客户 NOMKSTREAM * a b")).endsWith("-0");
    }

    @Test
    void idempotentRetry_returnsTheOriginalId() throws IOException {
        String first = call("XADD s IDMP größe 客户 * a b");
        call("XADD s " + FUTURE + "-* a b");

        assertThat(call("XADD s IDMP größe 客户 * a b")).isEqualTo(first);
        assertThat(call("XADD s IDMP größe 客户 * a c")).startsWith("IDCONFLICT");
        assertThat(call("XADD s IDMP größe客 户 * a b")).endsWith("-2");
        assertThat(call("XADD {s}:b IDMP größe 客户 * a b")).endsWith("-0");
    }

    @Test
    void idempotencyKey_mapsToAStableEventId() throws IOException {
        call("XADD s IDMP p 1 * a b");

        assertThat(call("ESCAN s - +")).contains("event_id 21470960-8662-8d55-a5cb-0f893c06c710");
    }

    @Test
    void maxLenAndMinId_doNotTrim_andAreCountedInInfo() throws IOException {
        call("XADD s * a b");
        call("XADD s MAXLEN 1 * a b");
        call("XADD s KEEPREF MAXLEN = 0 * a b");
        call("XADD s MINID ~ " + FUTURE + " LIMIT 10 * a b");
        call("XADD t maxlen ~ 1 * a b");

        assertThat(call("XLEN s")).isEqualTo("4");
        assertThat(call("INFO stats"))
                .contains("untrimmed_streams:2\r\n", "untrimmed_appends:4\r\n");
    }

    @Test
    void pipelinedEntries_areStoredInOrder() throws IOException {
        for (int i = 0; i < 500; i++) {
            client.send("XADD", "s", "0-" + i, "n", "" + i);
        }
        long last = 0;
        for (int i = 0; i < 500; i++) {
            String id = RespReply.read(client).string();
            long millis = Long.parseLong(id.substring(0, id.indexOf('-')));
            assertThat(id).endsWith("-" + i);
            assertThat(millis).isGreaterThanOrEqualTo(last);
            last = millis;
        }
    }

    @Test
    void transaction_storesAllOrNothing() throws IOException {
        assertThat(
                        transaction(
                                "XADD {a}:x " + FUTURE + "-0 a b",
                                "XADD {a}:x * a b",
                                "XADD {a}:y 5-* a b",
                                "EAPPEND {a}:y E"))
                .startsWith("[" + FUTURE + "-0 " + FUTURE + "-1 5-0 [event_id ");

        String good = "XADD {a}:z * a b";
        assertThat(transaction(good, "XADD {a}:x 0-1 a b")).isEqualTo("EXECABORT " + TAKEN);
        assertThat(transaction(good, "XADD {a}:z 5-* a b")).isEqualTo("EXECABORT " + TAKEN);
        assertThat(transaction(good, "XADD {a}:n NOMKSTREAM * a b"))
                .isEqualTo("EXECABORT ERR no such key");
        assertThat(transaction(good, "EAPPEND {a}:x E EXPECTED_VERSION 0"))
                .startsWith("EXECABORT WRONGVER");
        assertThat(call("XLEN {a}:z")).isEqualTo("0");
    }

    private String transaction(String... lines) throws IOException {
        call("MULTI");
        for (String line : lines) {
            assertThat(call(line)).isEqualTo("QUEUED");
        }
        return call("EXEC");
    }

    @Test
    void strictVersioning_requiresAnExplicitVersion() throws IOException {
        try (RealServer strict = new RealServer(settings -> settings.strict = true);
                RespClient writer = strict.connect()) {
            assertThat(StreamEntryCommandHelper.call(writer, "XADD s * a b"))
                    .startsWith("INVALIDARG strict versioning");
            assertThat(StreamEntryCommandHelper.call(writer, "XADD s 0-0 a b")).endsWith("-0");
        }
    }

    @Test
    void invalidInput_isRejected_andStoresNothing() throws IOException {
        for (String row : REJECTIONS.lines().toList()) {
            String[] parts = row.split(" \\| ", -1);
            assertThat(call(parts[0])).as(parts[0]).isEqualTo(parts[1]);
        }
        assertThat(call("EXISTS s")).isEqualTo("0");
    }
}
