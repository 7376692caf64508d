package io.sierra.server.commands.events;

import static io.sierra.server.commands.Requests.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.Command.Append;
import io.sierra.protocol.command.Command.AppendMany;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandParserOptions;
import io.sierra.server.commands.Requests;
import io.sierra.server.connection.Request;
import io.sierra.storage.read.ScanRange;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the parsing of EAPPEND and EMAPPEND. RustProtocolCompatibilityTest covers further errors.
 */
class AppendCommandTest {
    private static final String SOME_UUID = "550e8400-e29b-41d4-a716-446655440000";
    private static final UUID UUID_VALUE = UUID.fromString(SOME_UUID);
    private static final String TOO_LARGE = "18446744073709551615";
    private static final CommandParserOptions STRICT =
            new CommandParserOptions(
                    /* strictVersioning= */ true, Set.of(), () -> PartitionKeyRule.TAG);

    @Test
    void append_withoutOptions_hasDefaults() {
        Append append = (Append) command("EAPPEND s E");

        assertThat(append.partitionKey()).isEqualTo(StreamId.of("s").defaultPartitionKey());
        assertThat(append.event().streamId()).isEqualTo(StreamId.of("s"));
        assertThat(text(append.event().name())).isEqualTo("E");
        assertThat(append.event().id()).isNull();
        assertThat(append.event().expectedVersion()).isEqualTo(new ExpectedVersion.Any());
        assertThat(append.event().timestampMillis()).isEqualTo(NewEvent.NOW);
        assertThat(append.event().payload()).isEmpty();
        assertThat(append.event().metadata()).isEmpty();
    }

    @Test
    void append_optionsInAnyOrderAndCase_areParsed() {
        Append append =
                (Append)
                        command(
                                "eappend s E timestamp 5 Metadata m PARTITION_KEY "
                                        + SOME_UUID
                                        + " event_id "
                                        + SOME_UUID
                                        + " payload PAYLOAD expected_version 3");

        assertThat(append.partitionKey()).isEqualTo(PartitionKey.of(UUID_VALUE));
        assertThat(append.event().id()).isEqualTo(EventId.of(UUID_VALUE));
        assertThat(append.event().expectedVersion()).isEqualTo(new ExpectedVersion.Exactly(3));
        assertThat(append.event().timestampMillis()).isEqualTo(5);
        assertThat(text(append.event().payload())).isEqualTo("PAYLOAD");
        assertThat(text(append.event().metadata())).isEqualTo("m");
    }

    @Test
    void append_positionalPayload_canBeFollowedByOptions() {
        Append append = (Append) command("EAPPEND s E {\"a\":1} METADATA m");

        assertThat(text(append.event().payload())).isEqualTo("{\"a\":1}");
        assertThat(text(append.event().metadata())).isEqualTo("m");
    }

    @Test
    void append_tooManyArguments_errorShowsTheSyntax() {
        assertThat(rejection("EAPPEND orders order-456 OrderCreated {}"))
                .startsWith(
                        "too many values: the form is EAPPEND <stream_id> <event_name> [PAYLOAD")
                .contains("[TIMESTAMP <time>]");
    }

    @ParameterizedTest
    @CsvSource({
        "any, any",
        "EXISTS, exists",
        "Empty, empty",
        "007, 7",
        TOO_LARGE + ',' + TOO_LARGE
    })
    void append_expectedVersion_isParsed(String word, String meaning) {
        Append append = (Append) command("EAPPEND s E EXPECTED_VERSION " + word);

        assertThat(append.event().expectedVersion()).hasToString(meaning);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "9223372036854, 9223372036854",
        "2024-05-06T07:08:09.5+02:00, 1714972089500",
        "2024-05-06, 1714953600000"
    })
    void append_timestamp_acceptsTheSameFormatsAsScans(String time, long millis) {
        assertThat(((Append) command("EAPPEND s E TIMESTAMP " + time)).event().timestampMillis())
                .isEqualTo(millis);
        assertThat(ScanCommandTest.stream("ESCAN s - + FROMTIME " + time).scan().range())
                .isEqualTo(
                        new ScanRange(
                                0,
                                Long.MAX_VALUE,
                                /* isBackwards= */ false,
                                new EventSelection(millis, Long.MAX_VALUE)));
    }

    @ParameterizedTest
    @CsvSource({
        "9223372036855, 9223372036855 ms",
        "253402300799000, 253402300799000 ms", // the year 9999
        TOO_LARGE + ',' + TOO_LARGE + " ms",
        "9999-12-31, 9999-12-31",
        "1969-12-31T23:59:59Z, 1969-12-31T23:59:59Z"
    })
    void append_timestampOutOfRange_isRejected(String time, String shown) {
        assertThat(rejection("EAPPEND s E TIMESTAMP " + time))
                .isEqualTo("TIMESTAMP must be between 1970 and 2262, not " + shown);
        assertThat(ScanCommandTest.stream("ESCAN s - + TOTIME " + time)).isNotNull();
    }

    @Test
    void append_timestampInNanoseconds_isRejected() {
        assertThat(rejection("EAPPEND s E TIMESTAMP 1700000000123456789"))
                .isEqualTo("TIMESTAMP must be between 1970 and 2262, not 1700000000123456789 ms");
    }

    @Test
    void append_eventName_hasAtMost255Bytes() {
        Append longest = (Append) command("EAPPEND s " + "é".repeat(127) + "x");

        assertThat(longest.event().name()).hasSize(255);
        assertThat(rejection("EAPPEND s " + "é".repeat(128)))
                .isEqualTo("event name must be at most 255 bytes in length, but got 256");
        assertThat(rejection("EMAPPEND " + SOME_UUID + " s " + "x".repeat(256)))
                .isEqualTo("event name must be at most 255 bytes in length, but got 256");
    }

    @Test
    void appendMany_optionsBelongToTheirEvent() {
        AppendMany append =
                (AppendMany)
                        command(
                                "EMAPPEND "
                                        + SOME_UUID
                                        + " s1 A EXPECTED_VERSION EMPTY PAYLOAD p s2 B METADATA m"
                                        + " s1 C EXPECTED_VERSION 0");

        assertThat(append.partitionKey()).isEqualTo(PartitionKey.of(UUID_VALUE));
        assertThat(append.events())
                .map(event -> event.streamId() + " " + text(event.name()))
                .containsExactly("s1 A", "s2 B", "s1 C");
        assertThat(append.events())
                .map(event -> event.expectedVersion().toString())
                .containsExactly("empty", "any", "0");
        assertThat(append.events())
                .map(event -> text(event.payload()) + "," + text(event.metadata()))
                .containsExactly("p,", ",m", ",");
    }

    @Test
    void appendMany_streamNamedLikeAnOption_isAcceptedOnlyForTheFirstEvent() {
        assertThat(command("EMAPPEND " + SOME_UUID + " PAYLOAD E")).isInstanceOf(AppendMany.class);
        assertThat(rejection("EMAPPEND " + SOME_UUID + " s E payload"))
                .isEqualTo("unexpected end of input: expected data after PAYLOAD");
    }

    @ParameterizedTest
    @CsvSource({
        "EXPECTED_VERSON 3, EXPECTED_VERSION",
        "PAYLOAD x EXPECTED-VERSION 3, EXPECTED_VERSION",
        "EXPECTEDVERSION empty, EXPECTED_VERSION",
        "EVENTID 550e8400-e29b-41d4-a716-446655440000, EVENT_ID",
        "TIMESTAMPS 5 s2 E, TIMESTAMP",
        "METADATE 客户, METADATA",
        "PAYLAOD {}, PAYLOAD",
        "paylod text, PAYLOAD",
        "--payload text, PAYLOAD",
        "expected_verson 5, EXPECTED_VERSION",
        "expectedVerson any, EXPECTED_VERSION",
        "PARTITION_KY 550e8400-e29b-41d4-a716-446655440000, PARTITION_KEY"
    })
    void appendMany_misspeltOption_isRejectedWithAHint(String options, String intended) {
        assertThat(rejection("EMAPPEND " + SOME_UUID + " s E " + options))
                .startsWith("did you mean " + intended + " instead of '");
        assertThat(rejection("EMAPPEND " + SOME_UUID + " s E s2 E " + options))
                .startsWith("did you mean " + intended + " instead of '");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s E payloads x",
                "s E Payloads x",
                "s E EVENTS-ID 550e8400-e29b-41d4-a716-446655440000", // two typos away from an
                // option
                "s E TIMESTAMPS Placed", // not a valid value for that option
                "s E EVENT_IDS Placed PAYLOAD x",
                "s E EXPECTED_VERSIONS größe",
                "s E PAYLOADS x",
                "s E METADATA2 客户",
                "s E ORDER-1 x",
                "s PAYLOADS",
                "s E PAYLOAD PAYLOADS",
                "PAYLOADS E s E" // only a stream id can come first
            })
    void appendMany_argumentsThatOnlyResembleOptions_areAccepted(String events) {
        assertThat(command("EMAPPEND " + SOME_UUID + " " + events)).isInstanceOf(AppendMany.class);
    }

    @Test
    void idsLikeOptionsSetting_exemptsStreamIdsFromTypoDetection() {
        CommandParserOptions options =
                new CommandParserOptions(false, Set.of("TIMESTAMPS"), () -> PartitionKeyRule.TAG);
        String events = "EMAPPEND " + SOME_UUID + " s E TIMESTAMPS 5 PAYLOAD x";

        AppendMany command = (AppendMany) command(Requests.words(events, options));

        assertThat(command.events())
                .map(event -> event.streamId().toString())
                .containsExactly("s", "TIMESTAMPS");
        assertThat(Requests.rejection(Requests.words(events + " s E TIMESTAMS 5", options)))
                .startsWith("did you mean TIMESTAMP");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " EXPECTED_VERSION any", " EXPECTED_VERSION exists"})
    void strictVersioning_rejectsAnyAndExists(String option) {
        String word = option.endsWith("exists") ? "exists" : "any";
        String expected = "strict versioning mode rejects EXPECTED_VERSION " + word;

        assertThat(Requests.rejection(Requests.words("EAPPEND s E" + option, STRICT)))
                .isEqualTo(expected);
        assertThat(
                        Requests.rejection(
                                Requests.words(
                                        "EMAPPEND "
                                                + SOME_UUID
                                                + " a A EXPECTED_VERSION 0 s E"
                                                + option,
                                        STRICT)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"empty", "0"})
    void strictVersioning_acceptsEmptyAndExactVersions(String word) {
        assertThat(command(Requests.words("EAPPEND s E EXPECTED_VERSION " + word, STRICT)))
                .isInstanceOf(Append.class);
    }

    private static Command.Write command(String line) {
        return command(Requests.words(line));
    }

    private static Command.Write command(ArgumentCursor words) {
        return ((Request.Append) Requests.parse(words)).write();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
