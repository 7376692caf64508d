package io.sierra.server.commands.subscriptions;

import static io.sierra.server.commands.Requests.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandParserOptions;
import io.sierra.server.commands.PartitionSetParser;
import io.sierra.server.commands.Requests;
import io.sierra.server.connection.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the parsing of subscription commands. RustProtocolCompatibilityTest covers further errors.
 */
class SubscribeArgumentsTest {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final String TOO_LARGE = "18446744073709551615";
    private static final String OPTION =
            "CAUGHTUP, HEARTBEAT, NAMES, STREAMPREFIX, FORMAT, PUSH or GROUP";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ESUB a                                  | a latest",
                "esub a b c                              | a latest, b latest, c latest",
                "ESUB a a b a                            | a latest, b latest",
                "ESUB a FROM LATEST                      | a latest",
                "ESUB a b from 7                         | a 7, b 7",
                "ESUB a FROM 0                           | a 0",
                "ESUB FROM FROM 3                        | FROM 3",
                "ESUB a b FROM TIME 0 WINDOW 3           | a time 0, b time 0",
                "ESUB a FROM time 1970-01-01T00:00:01Z   | a time 1000",
                "ESUB a FROM TIME 1970-01-20T16:13:20Z   | a time 1700000000",
                "ESUB a FROM 1700000000                  | a 1700000000",
                "ESUB WITH WINDOW 1                      | WITH latest",
                "ESUB latest map                         | latest latest, map latest",
                "ESUB AAPL FROG                          | AAPL latest, FROG latest",
                "ESUB a FORM TIME x FROM 3               | a 3, FORM 3, TIME 3, x 3",
                "ESUB a WITS größe WINDOWS 客户          | a latest, WITS latest, größe latest,"
                        + " WINDOWS latest, 客户 latest",
                "ESUB a b c FROM MAP a=1 b=2             | a 1, b 2, c latest",
                "ESUB a b FROM map b=2 x=9 a=1           | a 1, b 2",
                "ESUB COUNT 5                            | COUNT latest, 5 latest",
                "ESUB a count b 5                        | a latest, count latest, b latest, 5"
                        + " latest",
                "ESUB a FORMAT caughtup                  | a latest, FORMAT latest, caughtup"
                        + " latest",
                "ESUB a FROM MAP a=1 a=5                 | a 5",
                "ESUB a FROM MAP a=+05 WINDOW 3          | a 5",
                "ESUB a FROM 18446744073709551615        | a 9223372036854775807",
                "ESUB a FROM MAP a=18446744073709551615  | a 9223372036854775807"
            })
    void streamStartPositions_areParsed(String line, String starts) {
        SubscribeStreams subscribe = (SubscribeStreams) command(line);

        assertThat(
                        subscribe.streams().stream()
                                .map(stream -> stream.streamId() + " " + text(stream.start()))
                                .collect(Collectors.joining(", ")))
                .isEqualTo(starts);
        assertThat(subscribe.streams())
                .allSatisfy(stream ->
                        assertThat(stream.partitionKey())
                                .isEqualTo(stream.streamId().defaultPartitionKey()));
    }

    @ParameterizedTest
    @CsvSource({
        "a FORM 0, FROM",
        "a WINDWO 5, WINDOW",
        "a WIHT PUSH sierra, WITH",
        "a FORM MAP a=5, FROM",
        "a PARTITIONKEY 550e8400-e29b-41d4-a716-446655440000, PARTITION_KEY"
    })
    void misspeltOption_isRejectedWithAHint(String arguments, String intended) {
        assertThat(rejection("ESUB " + arguments))
                .startsWith("did you mean " + intended + " instead of '");
        assertThat(command("ESUB " + arguments.substring(2))).isInstanceOf(SubscribeStreams.class);
    }

    @ParameterizedTest
    @CsvSource({
        "COUNT 5, COUNT is not an option of ESUB",
        "block 0 FROM 0, block is not an option of ESUB",
        "NAMES 1 Placed, write WITH before NAMES",
        "heartbeat 1000, write WITH before heartbeat",
        "FORMAT JSON, write WITH before FORMAT",
        "STREAMPREFIX order-, write WITH before STREAMPREFIX",
        "CAUGHTUP, write WITH before CAUGHTUP"
    })
    void misplacedOption_isRejected_unlessItIsKnownAsAStream(String arguments, String problem) {
        String word = arguments.split(" ", -1)[0];
        CommandParserOptions exempting =
                new CommandParserOptions(
                        /* strictVersioning= */ false, Set.of(word), Requests.DEFAULT.keyRule());

        assertThat(rejection("ESUB a " + arguments)).startsWith(problem);
        assertThat(command("ESUB " + arguments)).isInstanceOf(SubscribeStreams.class);
        assertThat(Requests.parse(Requests.words("ESUB a " + arguments, exempting)).streams())
                .contains(StreamId.of(word));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ESUB a FROM TIME",
                "EPSUB * FROM TIME",
                "EGROUP g FROM TIME",
                "EFEED GROUP g w FROM TIME",
                "ESCAN a - + FROMTIME",
                "EPSCAN 0 - + TOTIME",
                "ERETAIN CLOCK"
            })
    void timeInAnotherUnit_isRejected(String line) {
        assertThat(rejection(line + " 1700000000"))
                .contains("looks like seconds")
                .endsWith("write 2023-11-14T22:13:20Z");
        assertThat(rejection(line + " 1700000000000000"))
                .contains("looks like microseconds")
                .endsWith("write 2023-11-14T22:13:20Z");
        assertThat(rejection(line + " 28582988")).contains("gives no year from 1980 to 2299");
    }

    @Test
    void mistypedStreamIdInAMap_isRejected() {
        assertThat(rejection("ESUB user-1 user-2 FROM MAP user-1=10 usr-2=20"))
                .startsWith(
                        "FROM MAP lists 'usr-2', which is not subscribed, but not the subscribed"
                                + " stream 'user-2'");
    }

    @Test
    void sameStreamIdUnderTwoPartitionKeys_isTwoStreams() {
        SubscribeStreams subscribe =
                (SubscribeStreams)
                        command(
                                "ESUB a partition_key "
                                        + KEY
                                        + " a a PARTITION_KEY "
                                        + KEY
                                        + " FROM MAP a=4");
        StreamId a = StreamId.of("a");

        assertThat(subscribe.streams())
                .containsExactly(
                        new StreamStart(a, key(), new Start.At(4)),
                        new StreamStart(a, a.defaultPartitionKey(), new Start.At(4)));
    }

    @Test
    void everyKindOfPartitionSelector_isParsed() {
        assertThat(partitions("*")).isEqualTo(new PartitionSet.All());
        assertThat(partitions("65535")).isEqualTo(some(id(65_535)));
        assertThat(partitions(KEY)).isEqualTo(some(new PartitionSelector.ByKey(key())));
        assertThat(partitions("5,1,5,+1")).isEqualTo(some(id(5), id(1)));
        assertThat(partitions("1," + KEY))
                .isEqualTo(some(id(1), new PartitionSelector.ByKey(key())));
        assertThat(partitions("0-127")).isEqualTo(new PartitionSet.Span(0, 127));
        assertThat(partitions("3-3")).isEqualTo(new PartitionSet.Span(3, 3));
        // Parsed directly, because the test's command lines are split at spaces.
        assertThat(PartitionSetParser.parse(utf8(" 1 ,\t2"))).isEqualTo(some(id(1), id(2)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "**", "*,1", "1,", ",", "-1", "1-", "5-3", "1-65536", "1-2-3", "1-2,5"})
    void malformedPartitionSelector_isRejected(String selector) {
        assertThat(rejection("EPSUB " + selector))
                .isEqualTo(
                        "unexpected string: expected "
                                + PartitionSetParser.FORM
                                + ", but got '"
                                + selector
                                + "'");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "EPSUB *                                     | {}              | latest",
                "EPSUB * FROM LATEST                         | {}              | latest",
                "EPSUB * FROM 5                              | {}              | 5",
                "EPSUB * FROM MAP 1=100 2=200                | {1=100, 2=200}  | latest",
                "EPSUB * FROM MAP 1=100 1=7 default 3        | {1=7}           | 3",
                "EPSUB 5 FROM MAP 1=+1 DEFAULT 0 WINDOW 2    | {1=1}           | 0",
                "EPSUB * FROM MAP 65535=18446744073709551615 | {65535=9223372036854775807} | latest"
            })
    void partitionStartPositions_areParsed(String line, String starts, String otherwise) {
        SubscribePartitions subscribe = (SubscribePartitions) command(line);

        assertThat(
                        subscribe.starts().entrySet().stream()
                                .sorted(Map.Entry.comparingByKey())
                                .map(entry -> entry.getKey() + "=" + text(entry.getValue()))
                                .collect(Collectors.joining(", ", "{", "}")))
                .isEqualTo(starts);
        assertThat(text(subscribe.otherwise())).isEqualTo(otherwise);
    }

    @ParameterizedTest
    @CsvSource({
        "ESUB s, 1000",
        "EPSUB *, 1000",
        "ESUB s WINDOW 1, 1",
        "EPSUB * FROM 5 window 7, 7",
        "ESUB s WINDOW " + TOO_LARGE + ", 9223372036854775807"
    })
    void window_isParsed(String line, long window) {
        Subscribe subscribe = command(line);

        assertThat(subscribe.window()).isEqualTo(window);
        assertThat(subscribe.options()).isEqualTo(SubscriptionOptions.NONE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "ESUB s FROM | unexpected end of input: expected LATEST, number, TIME or MAP",
                "ESUB s FROM TIME | unexpected end of input: expected time after TIME",
                "ESUB s FROM TIME 0 6 | unexpected string: expected end of input, but got '6'",
                "ESUB s FROM x | unexpected string: expected LATEST, number, TIME or MAP, but got"
                        + " 'x'",
                "ESUB s FROM MAP | unexpected end of input: expected stream id version value",
                "ESUB s FROM MAP s | unexpected string: expected stream id version value, but got"
                        + " 's'",
                "ESUB s FROM MAP s= | unexpected string: expected stream id version value, but got"
                        + " 's='",
                "ESUB s FROM MAP =1 | unexpected string: expected stream id version value, but got"
                        + " '=1'",
                "ESUB s FROM MAP s=1 DEFAULT 5 | unexpected string: expected end of input, but got"
                        + " 'DEFAULT'",
                "ESUB s FROM MAP a=b=1 | unexpected string: expected stream id version value, but"
                        + " got 'a=b=1'",
                "ESUB s WINDOW 0 | number 0 must not be less than 1",
                "ESUB s WINDOW | unexpected end of input: expected number",
                "ESUB s WINDOW x | unexpected string: expected number, but got 'x'",
                "ESUB s WINDOW 5 FROM 5 | unexpected string: expected end of input, but got 'FROM'",
                "ESUB s FROM 5 s2 | unexpected string: expected end of input, but got 's2'",
                "ESUB s PARTITION_KEY bad | invalid partition key: expected a UUID"
                        + Requests.ABOUT_KEYS
                        + ", but got 'bad'",
                "EPSUB * DEFAULT 5 | unexpected string: expected end of input, but got 'DEFAULT'",
                "EPSUB * FROM 5 DEFAULT 5 | unexpected string: expected end of input, but got"
                        + " 'DEFAULT'",
                "EPSUB * FROM MAP 70000=5 | unexpected string: expected partition id sequence"
                        + " value, but got '70000=5'"
            })
    void invalidArguments_areRejected(String line, String problem) {
        assertThat(rejection(line)).isEqualTo(problem);
    }

    @Test
    void options_inAnyOrderAndCase_areParsed() {
        SubscriptionOptions options =
                command(
                                "EPSUB * WINDOW 5 with push My.kind_1- names 2 WITH Ünal"
                                        + " format json streamprefix order- heartbeat 100"
                                        + " caughtup")
                        .options();

        assertThat(options.caughtUp()).isTrue();
        assertThat(options.heartbeatMillis()).isEqualTo(100);
        assertThat(options.names()).containsExactly(utf8("WITH"), utf8("Ünal"));
        assertThat(options.streamPrefixes()).containsExactly(utf8("order-"));
        assertThat(options.json()).isTrue();
        assertThat(options.pushKind()).isEqualTo("My.kind_1-");
    }

    @Test
    void omittedOptions_areDisabled() {
        SubscriptionOptions options = command("ESUB s WITH HEARTBEAT 3600000").options();

        assertThat(options.caughtUp()).isFalse();
        assertThat(options.heartbeatMillis()).isEqualTo(3_600_000);
        assertThat(options.names()).isEmpty();
        assertThat(options.streamPrefixes()).isEmpty();
        assertThat(options.json()).isFalse();
        assertThat(options.pushKind()).isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                " | unexpected end of input: expected " + OPTION,
                "x | unexpected string: expected " + OPTION + ", but got 'x'",
                "CAUGHTUP x | unexpected string: expected " + OPTION + ", but got 'x'",
                "CAUGHTUP WITH | unexpected string: expected " + OPTION + ", but got 'WITH'",
                "CAUGHTUP CAUGHTUP | caughtup already specified",
                "HEARTBEAT | unexpected end of input: expected milliseconds after HEARTBEAT",
                "HEARTBEAT x | unexpected string: expected milliseconds after HEARTBEAT, but got"
                        + " 'x'",
                "HEARTBEAT 99 | heartbeat must be 100 to 3600000 milliseconds, but got 99",
                "HEARTBEAT 3600001 | heartbeat must be 100 to 3600000 milliseconds, but got"
                        + " 3600001",
                "HEARTBEAT 100 HEARTBEAT 100 | heartbeat already specified",
                "NAMES x | unexpected string: expected number of names after NAMES, but got 'x'",
                "NAMES 0 | number of names must be 1 to 1000, but got 0",
                "NAMES 1001 | number of names must be 1 to 1000, but got 1001",
                "NAMES 2 a | unexpected end of input: expected event name",
                "NAMES 1 a b | unexpected string: expected " + OPTION + ", but got 'b'",
                "NAMES 1 a NAMES 1 b | names already specified",
                "STREAMPREFIX | unexpected end of input: expected prefix after STREAMPREFIX",
                "FORMAT XML | unexpected string: expected JSON after FORMAT, but got 'XML'",
                "FORMAT JSON FORMAT JSON | format already specified",
                "PUSH | unexpected end of input: expected kind after PUSH",
                "PUSH a/b | push kind must be 1 to 32 letters, digits, '_', '-' or '.'",
                "PUSH a PUSH b | push kind already specified"
            })
    void malformedOptions_areRejected(String options, String problem) {
        String words = options == null ? "" : " " + options;

        assertThat(rejection("ESUB s WITH" + words)).isEqualTo(problem);
        assertThat(rejection("EPSUB * FROM 0 WINDOW 3 WITH" + words))
                .isEqualTo(
                        problem.replace(
                                " or GROUP",
                                ", GROUP, SINCE, COMPLETE, ALLOWEXPIRED or PARTITION_KEY"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ESUB s WITH STREAMPREFIX a STREAMPREFIX b | stream prefix already specified",
                "ESUB s WITH COMPLETE | unexpected string",
                "EPSUB * WITH SINCE FIRST | SINCE FIRST needs the token of EFEED",
                "EPSUB * WITH GROUP g SINCE 0 | SINCE cannot be combined with GROUP",
                "EPSUB * WITH COMPLETE HISTORY GROUP g | COMPLETE HISTORY cannot be combined",
                "EPSUB * WITH GROUP g PARTITION_KEY {a} | PARTITION_KEY cannot be combined",
                "EPSUB * WITH PARTITION_KEY {a} PARTITION_KEY {a} | partition key already specified"
            })
    void inapplicableOptions_areRejected(String line, String problem) {
        assertThat(rejection(line)).startsWith(problem);
    }

    @Test
    void optionLengthLimits_areEnforced() {
        assertThat(command("ESUB s WITH STREAMPREFIX " + "x".repeat(255))).isNotNull();
        assertThat(rejection("ESUB s WITH STREAMPREFIX " + "x".repeat(256)))
                .isEqualTo("stream prefix must be 1 to 255 bytes in length, but got 256");
        assertThat(rejection("ESUB s WITH STREAMPREFIX "))
                .isEqualTo("stream prefix must be 1 to 255 bytes in length, but got 0");
        assertThat(command("ESUB s WITH NAMES 1 ")).isNotNull();
        assertThat(command("ESUB s WITH NAMES 1000" + " e".repeat(1000))).isNotNull();
        assertThat(command("ESUB s WITH PUSH " + "x".repeat(32))).isNotNull();
        assertThat(rejection("ESUB s WITH PUSH " + "x".repeat(33))).startsWith("push kind must be");
        assertThat(rejection("ESUB s WITH PUSH ")).startsWith("push kind must be");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "message",
                "pmessage",
                "smessage",
                "subscribe",
                "unsubscribe",
                "psubscribe",
                "punsubscribe",
                "ssubscribe",
                "sunsubscribe",
                "invalidate",
                "pong",
                "MOVING",
                "Migrating",
                "migrated",
                "failing_over",
                "failed_over",
                "smigrating",
                "smigrated"
            })
    void pushKindsReservedByLibraries_areRejected(String kind) {
        assertThat(rejection("ESUB s WITH PUSH " + kind))
                .isEqualTo(
                        "push kind '"
                                + kind
                                + "' is reserved by Redis client libraries: choose another name");
    }

    @Test
    void eackAndEunsub_validateTheirArguments() {
        assertThat(Requests.parse("eack " + KEY + " 5")).isInstanceOf(Request.Now.class);
        assertThat(Requests.parse("EACK " + KEY + " " + TOO_LARGE)).isInstanceOf(Request.Now.class);
        assertThat(Requests.parse("eunsub " + KEY)).isInstanceOf(Request.Now.class);
        assertThat(rejection("EUNSUB"))
                .isEqualTo("unexpected end of input: expected subscription id");
        assertThat(rejection("EUNSUB x"))
                .isEqualTo(
                        "invalid subscription id: expected a UUID"
                                + Requests.ABOUT_UUIDS
                                + ", but got 'x'");
        assertThat(rejection("EUNSUB " + KEY + " 1"))
                .isEqualTo("unexpected string: expected end of input, but got '1'");
    }

    private static Subscribe command(String line) {
        ArgumentCursor words = Requests.words(line);
        return words.command().equals("esub")
                ? new SubscribeArguments(words).takeStreams()
                : new SubscribeArguments(words).takePartitions();
    }

    private static PartitionSet partitions(String selector) {
        return ((SubscribePartitions) command("EPSUB " + selector)).partitions();
    }

    private static PartitionSet some(PartitionSelector... selectors) {
        return new PartitionSet.Some(List.of(selectors));
    }

    private static PartitionSelector id(int partitionId) {
        return new PartitionSelector.ById(partitionId);
    }

    private static PartitionKey key() {
        return PartitionKey.of(UUID.fromString(KEY));
    }

    private static String text(Start start) {
        return switch (start) {
            case Start.Latest() -> "latest";
            case Start.At(long position) -> Long.toString(position);
            case Start.AtTime(long millis) -> "time " + millis;
        };
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
