package io.sierra.server.commands.events;

import static io.sierra.server.commands.Requests.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Requests;
import io.sierra.server.commands.events.PartitionScanCommand.ScanPartition;
import io.sierra.server.commands.events.ScanCommand.ScanStream;
import io.sierra.server.commands.events.VersionCommand.StreamVersion;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.storage.read.ScanRange;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the parsing of ESCAN, EPSCAN and ESVER. RustProtocolCompatibilityTest covers further
 * errors.
 */
class ScanCommandTest {
    private static final String SOME_UUID = "550e8400-e29b-41d4-a716-446655440000";
    private static final PartitionKey SOME_KEY = PartitionKey.of(UUID.fromString(SOME_UUID));
    private static final String TOO_LARGE = "18446744073709551615";
    private static final StreamId STREAM = StreamId.of("s");

    @Test
    void rangeAndCount_areParsed() {
        PartitionKey key = STREAM.defaultPartitionKey();

        assertThat(stream("ESCAN s - +"))
                .isEqualTo(plainScan(STREAM, key, forwards(0, Long.MAX_VALUE, 100)));
        assertThat(stream("ESCAN s 5 3 COUNT 0 PARTITION_KEY " + SOME_UUID))
                .isEqualTo(plainScan(STREAM, SOME_KEY, forwards(5, 3, 0)));
        assertThat(partition("EPSCAN 65535 1 +7 COUNT 10"))
                .isEqualTo(
                        new ScanPartition(new PartitionSelector.ById(65_535), forwards(1, 7, 10)));
        assertThat(partition("EPSCAN " + SOME_UUID + " - +"))
                .isEqualTo(
                        new ScanPartition(
                                new PartitionSelector.ByKey(SOME_KEY),
                                forwards(0, Long.MAX_VALUE, 100)));
    }

    /** Two numeric bounds scan backwards only with REV. */
    @ParameterizedTest
    @CsvSource({
        "+ -, 0, 9223372036854775807",
        "+ 5, 5, 9223372036854775807",
        "9 -, 0, 9",
        "9 5 REV, 5, 9",
        "+ - rev, 0, 9223372036854775807",
        "5 9 REV, 9, 5"
    })
    void backwardRanges_areParsed(String range, long first, long last) {
        ScanRange backwards = new ScanRange(first, last, /* isBackwards= */ true);

        assertThat(stream("ESCAN s " + range))
                .isEqualTo(
                        plainScan(
                                STREAM,
                                STREAM.defaultPartitionKey(),
                                new ScanRequest(
                                        backwards,
                                        100,
                                        ScanRequest.WHOLE,
                                        EventReplyFormat.MAP,
                                        List.of())));
        assertThat(partition("EPSCAN 1 " + range + " COUNT 3"))
                .isEqualTo(
                        new ScanPartition(
                                new PartitionSelector.ById(1),
                                new ScanRequest(
                                        backwards,
                                        3,
                                        ScanRequest.WHOLE,
                                        EventReplyFormat.MAP,
                                        List.of())));
    }

    @ParameterizedTest
    @CsvSource({
        "FROMTIME 1970-01-01T00:00:00.005Z, 5, 9223372036854775807",
        "fromtime 1970-01-01T00:00:01Z TOTIME 1970-01-01T00:00:02Z, 1000, 2000",
        "TOTIME 1970-01-02, -9223372036854775808, 86400000",
        "FROMTIME 1970-01-01T01:00+01:00 TOTIME 1970-01-01T00:00:00.5Z, 0, 500",
        "FROMTIME 1969-12-31, 0, 9223372036854775807"
    })
    void timeFilters_areParsed(String options, long from, long to) {
        ScanRange times =
                new ScanRange(
                        0, Long.MAX_VALUE, /* isBackwards= */ false, new EventSelection(from, to));

        assertThat(partition("EPSCAN 1 - + " + options).scan())
                .isEqualTo(
                        new ScanRequest(
                                times, 100, ScanRequest.WHOLE, EventReplyFormat.MAP, List.of()));
        assertThat(stream("ESCAN s - + COUNT 1 " + options).scan())
                .isEqualTo(
                        new ScanRequest(
                                times, 1, ScanRequest.WHOLE, EventReplyFormat.MAP, List.of()));
    }

    @Test
    void namesAndPreview_areParsed() {
        ScanRequest scan = partition("EPSCAN 1 + - NAMES 2 A B COUNT 7 PREVIEW 9").scan();

        assertThat(scan.count()).isEqualTo(7);
        assertThat(scan.previewBytes()).isEqualTo(9);
        assertThat(scan.range().isBackwards()).isTrue();
        assertThat(scan.range().selection().names())
                .map(name -> new String(name, StandardCharsets.UTF_8))
                .containsExactly("A", "B");
    }

    @Test
    void unsignedNumbersAboveLongMax_areCapped() {
        String arguments = TOO_LARGE + " " + TOO_LARGE + " COUNT " + TOO_LARGE;

        assertThat(partition("EPSCAN 0 " + arguments).scan())
                .isEqualTo(forwards(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "ESCAN s + + | start version cannot be '+'",
                "ESCAN s - - | end version cannot be '-'",
                "EPSCAN 1 + + | start sequence cannot be '+'",
                "EPSCAN 1 - - | end sequence cannot be '-'",
                "ESCAN s - + FROMTIME | unexpected end of input: expected time after FROMTIME",
                "ESCAN s - + TOTIME 1970-01-01T00:00:00.005Z TOTIME 1970-01-01T00:00:00.005Z |"
                        + " TOTIME already specified",
                "EPSCAN 1 - + FROMTIME 2026-02-30 | FROMTIME must be milliseconds since 1970"
                        + " or a time like 2024-05-06T07:08:09Z, not 2026-02-30",
                "ESCAN s - + TOTIME +999999999-01-01T00:00Z | TOTIME must be milliseconds since"
                        + " 1970 or a time like 2024-05-06T07:08:09Z, not +999999999-01-01T00:00Z",
                "EAPPEND s E TIMESTAMP größe | TIMESTAMP must be milliseconds since 1970 or a time"
                        + " like 2024-05-06T07:08:09Z, not größe",
                "EPSCAN 1 - + TOTIME 2026-02-03T04:05 | TOTIME must have an offset, as in"
                    + " 2024-05-06T07:08:09Z or 2024-05-06T07:08:09+02:00, not 2026-02-03T04:05",
                "ESCAN s - + NAMES 2 A | unexpected end of input: expected event name",
                "ESCAN s - + NAMES 0 | number of names must be 1 to 1000, but got 0",
                "ESCAN s - + NAMES 1 A NAMES 1 B | names already specified",
                "ESCAN s - + REV | with REV, the range must go from newest to oldest, such as + -"
                        + " REV or 100 50 REV",
                "EPSCAN 1 5 + REV | with REV, the range must go from newest to oldest, such as + -"
                        + " REV or 100 50 REV",
                "ESCAN s - + COUNT PARTITION_KEY "
                        + SOME_UUID
                        + "| unexpected string: expected number after COUNT, but got"
                        + " 'PARTITION_KEY'"
            })
    void invalidArguments_areRejected(String line, String problem) {
        assertThat(rejection(line)).isEqualTo(problem);
    }

    @Test
    void streamVersion_usesTheGivenOrDefaultPartitionKey() {
        assertThat(Requests.parse("ESVER s"))
                .isEqualTo(new StreamVersion(STREAM, STREAM.defaultPartitionKey()));
        assertThat(Requests.parse("ESVER s partition_key " + SOME_UUID))
                .isEqualTo(new StreamVersion(STREAM, SOME_KEY));
    }

    private static ScanStream plainScan(StreamId stream, PartitionKey key, ScanRequest scan) {
        return new ScanStream(stream, key, scan, /* isConsistent= */ false);
    }

    static ScanStream stream(String line) {
        return (ScanStream) Requests.parse(line);
    }

    private static ScanPartition partition(String line) {
        return (ScanPartition) Requests.parse(line);
    }

    private static ScanRequest forwards(long first, long last, long count) {
        return new ScanRequest(
                new ScanRange(first, last, /* isBackwards= */ false),
                count,
                ScanRequest.WHOLE,
                EventReplyFormat.MAP,
                List.of());
    }
}
