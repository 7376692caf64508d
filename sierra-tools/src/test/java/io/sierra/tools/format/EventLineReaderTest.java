package io.sierra.tools.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.protocol.argument.TimestampUnit;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class EventLineReaderTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    ``                                              | a line must hold a JSON object
                    []                                              | a line must hold a JSON object
                    {"stream":"s"}                                  | name is missing
                    {"name":"n"}                                    | stream is missing
                    {"stream":1.5}                                  | stream must be a string
                    {"stream":""                                    | not JSON: Unexpected end
                    {"stream":"s","name":"n"} x                     | not JSON: Unrecognized token 'x'
                    {"stream":"s","name":"n"} {}                    | unexpected text after the JSON object
                    {"stream":"","name":"n"}                        | stream id must be between 1 and 255
                    {"stream":"a\\u0000b","name":"n"}               | stream id cannot contain null
                    {"stream":"\\ud800","name":"n"}                 | a string contains an unpaired UTF-16 surrogate
                    {"stream":"s","name":"n","timestamp":-1}        | timestamp must be milliseconds
                    {"stream":"s","name":"n","timestamp":1.5}       | timestamp must be milliseconds
                    {"stream":"s","name":"n","timestamp":99999999999999999999} | timestamp must be
                    {"stream":"s","name":"n","event_id":"1-2-3-4-5"} | event_id must be a UUID
                    {"stream":"s","name":"n","paylaod":{}}          | unknown field paylaod
                    {"stream":"s","stream":"t"}                     | stream is given twice
                    {"payload":1,"payload_base64":""}               | payload_base64 is given twice
                    {"stream":"s","name":"n","payload_base64":"?"}  | payload_base64 is not base64
                    {"stream":"s","name":"n","payload":{"a":}}      | not JSON:
                    [{"stream":"s","name":"n"}]                     | a line must hold a JSON object, not an array
                    {                                               | not JSON: Unexpected end of the line: each event must be on a single line
                    {"payload_base64":"AAA                          | not JSON: Unexpected end of the line
                    {"payload":"é😀",x                              | not JSON: Unexpected character ('x' (code 120)): was expecting double-quote to start field name, column 17
                    {"stream":"s","name":"n","timestamp":"31/02/2024"} | timestamp must be milliseconds since 1970 or a time like 2024-05-06T07:08:09Z, not 31/02/2024
                    {"stream":"s","name":"n","timestamp":"31-Jan-24"} | timestamp 31-Jan-24 is ambiguous, because its year has two digits
                    {"stream":"s","name":"n","timestamp":"1/31/24 14:05"} | timestamp 1/31/24 14:05 is ambiguous, because its year has two digits
                    {"stream":"s","name":"n","timestamp":"01. 02. 2024"} | timestamp 01. 02. 2024 is ambiguous, because no date of the file, or no earlier date of a pipe,
                    {"stream":"s","name":"n","timestamp":"Jan 12024"} | timestamp must be milliseconds
                    {"stream":"s","name":"n","timestamp":"2024031"} | timestamp must be milliseconds since 1970, but 2024031 gives no year
                    {"stream":"s","name":"n","timestamp":"2024013114"} | timestamp must be milliseconds since 1970, but 2024013114 gives no year
                    {"stream":"s","name":"n","timestamp":"20240131140500123"} | timestamp must be milliseconds since 1970, but 20240131140500123 gives no year
                    {"timestamp":{}}                                | timestamp must be a number or a string
                    {"stream":"s","name":"n","timestamp":1700000000} | timestamp must be milliseconds since 1970, but 1700000000 looks like seconds, which give 2023-11-14T22:13:20Z; if that is the time, pass --timestamps s
                    {"stream":"s","name":"n","timestamp":"1700000000.5"} | timestamp must be milliseconds since 1970, but 1700000000.5 looks like seconds
                    {"stream":"s","name":"n","timestamp":1700000000000000} | timestamp must be milliseconds since 1970, but 1700000000000000 looks like microseconds, which give 2023-11-14T22:13:20Z; if that is the time, pass --timestamps us
                    {"stream":"s","name":"n","timestamp":"2024-05-06T07:08:09"} | timestamp must have an offset, as in 2024-05-06T07:08:09Z
                    {"stream":"s","name":"n","timestamp":"2024-02-30T07:08:09Z"} | timestamp must be milliseconds since 1970 or a time like
                    {"stream":"s","name":"n","timestamp":"1969-12-31T23:59:59Z"} | timestamp must be between 1970 and 2262
                    """)
    void read_invalidEvent_throwsWithReason(String line, String reason) {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> read(line))
                .withMessageStartingWith(reason);
    }

    /** Jackson's messages for these mistakes mention parser features, which users cannot set. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"payload\":NaN}",
                "{\"payload\":-Infinity}",
                "{\"payload\":+1}",
                "{\"payload\":01}",
                "{\"payload\":.5}",
                "{\"payload\":True}",
                "{\"payload\":[1}",
                "{'payload':1}",
                "{payload:1}",
                "{\"payload\":1,}",
                "{\"payload\":1} // x",
                "/* x */ {}",
                "# x",
                "{\"payload\":{\"a\":\"tab\there\"}}",
                "{\"payload\":[",
                "}"
            })
    void read_malformedJson_omitsJacksonInternalsFromMessage(String line) {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> read(line))
                .withMessageMatching("not JSON: [^\\n]+, column \\d+")
                .withMessageNotContainingAny("Feature", "Source", "REDACTED");
    }

    @Test
    void read_bareCarriageReturns_throwsWithLineEndingHint() {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> read("{\"stream\":\"s\"}\r{\"stream\":\"s\"}\r"))
                .withMessageStartingWith(
                        "unexpected text after the JSON object: lines must end with LF, not with CR"
                                + " alone");
    }

    @ParameterizedTest
    @CsvSource({
        "1700000000123, , 1700000000123",
        "0, , 0",
        "99999999, ms, 99999999",
        "1700000000000.0, , 1700000000000",
        "1700000000, ms, 1700000000",
        "1700000000, s, 1700000000000",
        "1700000000.1239, s, 1700000000123",
        "1700000000123456, us, 1700000000123",
        "1700000000123456789, ns, 1700000000123",
        "2023-11-14T22:13:20Z, , 1700000000000",
        "2023-11-14T22:13:20.123456789Z, , 1700000000123",
        "2023-11-15T00:13:20+02:00, , 1700000000000",
        "2023-11-14 17:13:20-0500, , 1700000000000",
        "2023-11-14t22:13z, s, 1699999980000",
        "45418, ms, 45418",
        "2023/11/14, , 1699920000000",
        "14.11.2023, , 1699920000000",
        "14 Nov 2023, , 1699920000000",
        "14-NOV-2023, , 1699920000000",
        "'14NOV2023', , 1699920000000",
        "'2023-Nov-14', , 1699920000000",
        "'Nov-14-2023', , 1699920000000",
        "'Tuesday, November 14th, 2023', , 1699920000000",
        "'14th November 2023', , 1699920000000",
        "'14. 11. 2023', , 1699920000000",
        "'2023. 11. 14.', , 1699920000000",
        "'2023年11月14日', , 1699920000000",
        "' 2023-11-14 ', , 1699920000000",
        "'14\u00a0Nov  2023', , 1699920000000",
        "'2023-11-14 22:13:20 utc', , 1700000000000",
        "'2023-11-14 22:13:20,000 Z', , 1700000000000",
        "'Tue, 14 Nov 2023 22:13:20 GMT', , 1700000000000",
        "'Tue Nov 14 22:13:20 UTC 2023', , 1700000000000",
        "'14/Nov/2023:23:13:20 +0100', , 1700000000000",
        "'Nov 14, 2023 at 10:13:20 p.m. UTC', , 1700000000000",
        "'November 14, 2023', , 1699920000000",
        "11/14/2023 10:13:20 PM UTC, , 1700000000000",
        "11/14/2023 12:00 am +00:00, , 1699920000000",
        "14/11/2023 0:00Z, , 1699920000000",
        "2023-11-14, s, 1699920000000"
    })
    void read_timestamp_isConvertedToUnixMillis(String text, @Nullable String unit, long millis)
            throws Exception {
        String line = "{\"stream\":\"s\",\"name\":\"n\",\"timestamp\":\"%s\"}".formatted(text);

        TimestampUnit given =
                unit == null ? null : new TimestampParser.UnitConverter().convert(unit);
        assertThat(read(line, given).timestampMillis()).isEqualTo(millis);
        if (text.matches("\\d+(\\.\\d+)?")) {
            String number = line.replace("\"%s\"".formatted(text), text);
            assertThat(read(number, given).timestampMillis()).isEqualTo(millis);
        }
    }

    /** Stored events can have any timestamp, so the check for seconds must not apply. */
    @Test
    void read_exportedTimestamp_isMillisecondsByDefault() throws Exception {
        String line =
                "{\"stream\":\"s\",\"name\":\"n\",\"timestamp\":1700000000,\"partition_sequence\":0,\"partition_id\":0,\"stream_version\":0,\"event_id\":\"%1$s\",\"partition_key\":\"%1$s\"}"
                        .formatted(new UUID(0, 1));

        assertThat(read(line).timestampMillis()).isEqualTo(1_700_000_000L);
        assertThat(read(line, TimestampUnit.SECONDS).timestampMillis())
                .isEqualTo(1_700_000_000_000L);
    }

    @Test
    void read_nestedPayload_isLimitedTo1000Levels() throws Exception {
        String line = "{\"stream\":\"s\",\"name\":\"n\",\"payload\":%s}";
        String deep = "[".repeat(1_000) + "]".repeat(1_000);

        assertThat(read(line.formatted(deep)).payload()).asString().isEqualTo(deep);
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> read(line.formatted("[" + deep + "]")))
                .withMessageStartingWith("payload is nested deeper than 1,000 levels");
    }

    @Test
    void read_invalidUtf8_throws() {
        byte[] line = "{\"stream\":\"é\",\"name\":\"n\"}".getBytes(StandardCharsets.ISO_8859_1);

        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(
                        () -> EventLineReader.read(bufferOf(line), syntax(null), _ -> {}, _ -> {}))
                .withMessage("the line is not UTF-8: save the file as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 511, 8_191, 20_000})
    void truncatedLastCharacter_isNotUtf8(int precedingBytes) {
        byte[] line = ("x".repeat(precedingBytes) + "客").getBytes(StandardCharsets.UTF_8);

        assertThat(bufferOf(line).isUtf8()).isTrue();
        assertThat(bufferOf(Arrays.copyOf(line, line.length - 1)).isUtf8()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"1", "-0.50", "1E400", "true", "[]", "{ }", "[ {\"a\" : [null]} ,\t2 ]"})
    void read_jsonPayload_isKeptVerbatim(String payload) throws Exception {
        String line = "{\"stream\":\"s\",\"payload\" : %s , \"name\":\"n\"}".formatted(payload);

        EventLine event = read(line);

        assertThat(event.payload()).asString(StandardCharsets.UTF_8).isEqualTo(payload);
    }

    @Test
    void read_longLine_extractsPayloadExactly() throws Exception {
        String payload = "{\"é😀\":\"" + "x".repeat(200_000) + "\", \"n\":1.0}";
        String line = "{\"payload\":%s,\"stream\":\"s\",\"name\":\"n\"}".formatted(payload);

        EventLine event = read(line);

        assertThat(new String(event.payload(), StandardCharsets.UTF_8)).isEqualTo(payload);
    }

    @ParameterizedTest
    @CsvSource({
        "json, '{ }', '{ }'",
        "json, \"a\", \"a\"",
        "json, null, null",
        "text, \"a\", a",
        "base64, \"YQ==\", a"
    })
    void read_eventOfAReply_followsItsEncoding(String encoding, String value, String stored)
            throws Exception {
        EventLine event =
                read(
                        "{\"transaction_id\":\"t\",\"payload\":%s,\"stream_id\":\"s\",\"event_name\":\"n\",\"payload_encoding\":\"%s\"}"
                                .formatted(value, encoding));

        assertThat(event.stream()).isEqualTo("s");
        assertThat(event.name()).isEqualTo("n");
        assertThat(event.payload()).asString(StandardCharsets.UTF_8).isEqualTo(stored);
    }

    @ParameterizedTest
    @CsvSource({
        "stream, unknown field stream_id",
        "payload_bytes, unknown field payload_bytes",
        "payload_encoding, payload_encoding must be"
    })
    void read_ambiguousOrShortenedReply_isRejected(String field, String problem) {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() ->
                        read(
                                "{\"stream_id\":\"s\",\"event_name\":\"n\",\"%s\":\"9\"}"
                                        .formatted(field)))
                .withMessageStartingWith(problem);
    }

    private static EventLine read(String line) throws BadLineException {
        return read(line, null);
    }

    private static EventLine read(String line, @Nullable TimestampUnit unit)
            throws BadLineException {
        return EventLineReader.read(
                bufferOf(line.getBytes(StandardCharsets.UTF_8)), syntax(unit), _ -> {}, _ -> {});
    }

    private static ImportParsingOptions syntax(@Nullable TimestampUnit unit) {
        return new ImportParsingOptions(
                unit,
                null,
                Map.of(),
                null,
                false,
                false,
                new DateNormalizer(() -> {}),
                new ImportValueOptions(),
                new ConcurrentHashMap<>());
    }

    private static ChunkedBuffer bufferOf(byte[] bytes) {
        ChunkedBuffer buffer = new ChunkedBuffer();
        buffer.write(bytes, 0, bytes.length);
        return buffer;
    }
}
