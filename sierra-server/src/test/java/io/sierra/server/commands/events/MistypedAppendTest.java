package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.server.commands.Requests;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which appends count as mistyped. A {@code ·} stands for a space inside an argument. */
final class MistypedAppendTest {
    private static final String ID = "550e8400-e29b-41d4-a716-446655440000";
    private static final List<String> COMMANDS = List.of("EAPPEND", "ELATER +1m", "EMAPPEND {1}");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"email\":\"ada@example.com\"}",
                "·{·\"a\":1} EXPECTED_VERSION 3",
                "{'a':1}",
                "'{\"a\":1}'",
                "{a:1}",
                "{}",
                "[1,2]",
                "[{\"a\":1}]",
                "\"text\"",
                "EXPECTED_VERSION empty",
                "EXPECTED_VERSION PAYLOAD x",
                "EXPECTED_VERSION=empty PAYLOAD x",
                "expected_version 5",
                "expectedVersion 5",
                "EVENT_ID " + ID,
                "PAYLOAD",
                "PAYLOAD text",
                "PAYLAOD text",
                "payload text",
                "METADATA=m",
                "TIMESTAMP 1700000000000"
            })
    void missingName_isRejected(String rest) {
        for (String command : COMMANDS) {
            assertRejected(command + " s " + rest, "the event name is missing");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EXPECTED_VERSION=empty",
                "EXPECTED_VERSION=",
                "EXPECTED_VERSION·empty METADATA m",
                "EXPECTED_VERSION:·5",
                "EXPECTED_VERSON",
                "EXPECTED_VERSION\t5",
                "expected_version=5",
                "--expected-version=5",
                "event_id=" + ID,
                "PARTITION_KEY={1}",
                "PAYLOAD·{}",
                "PAYLAOD={}",
                "TIMESTAMP=1700000000000",
                "IF_EXISTS"
            })
    void optionAsPositionalPayload_isRejectedUnlessItFollowsPayload(String rest) {
        for (String command : List.of("EAPPEND", "ELATER +1m")) {
            assertRejected(command + " s E " + rest, "write PAYLOAD before it");
            assertThat(parse(command + " s E PAYLOAD " + rest)).hasSize(1);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    EXPECTED_VERSION empty s E         | the stream id is missing
                    s E {"a":1} {"b":2}                | write PAYLOAD before each payload
                    s E EXPECTED_VERSION=3 METADATA=m  | write EXPECTED_VERSION and its value as two
                    s E IF_EXISTS true                 | takes no value
                    s E EXPECTED_VERSON none           | EXPECTED_VERSION
                    s E EVENTID 42                     | EVENT_ID
                    s E TIMESTAMP 5 FRACTION 1         | EMAPPEND has no FRACTION option
                    s E DATA {"a":1}                   | looks like a JSON payload
                    s E TIMESTAMP 1700000000           | write 2023-11-14T22:13:20Z
                    """)
    void mistypedAppendMany_isRejected(String events, String advice) {
        assertRejected("EMAPPEND {1} " + events, advice);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "payloads Timestamped",
                "payment payment",
                "PAYLOAD Metadata",
                "timestamp timestamp",
                "s METADATA PAYLOAD x",
                "s event_id PAYLOAD x",
                "s METADATA·UPDATED",
                "s PAYLOAD_RECEIVED",
                "s [legacy]·Placed",
                "s {urn:shop}Placed",
                "[\"tenant\",1] Placed"
            })
    void namesThatResembleMistakes_areAccepted(String event) {
        for (String command : COMMANDS) {
            assertThat(parse(command + " " + event)).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Metadata {\"a\":1}",
                "Timestamp 1700000000000",
                "payloads text",
                "E payload·too·large",
                "E timestamp=5&level=info",
                "E event_id=7",
                "E METADATA:1",
                "E TRACTION",
                "E FRICTION·0.3",
                "E verbatim"
            })
    void positionalPayloadsThatResembleMistakes_areStored(String rest) {
        NewEvent event = parse("EAPPEND s " + rest).getFirst();

        assertThat(event.payload()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s E payment Received",
                "s E metadata~ Snapshot",
                "s E METADATA:7 Changed",
                "s E event_id:" + ID + " Seen",
                "s E {1} Seen",
                "s E verbatim Seen",
                "s E PAYLAOD {} VERBATIM",
                "meta_data Created meta_data Changed"
            })
    void laterStreamsThatResembleMistakes_startAnEvent(String events) {
        assertThat(parse("EMAPPEND {1} " + events)).hasSize(2);
    }

    @Test
    void verbatim_storesTheNameAsGiven() {
        NewEvent event = parse("EAPPEND s EXPECTED_VERSION VERBATIM empty").getFirst();

        assertThat(new String(event.name(), UTF_8)).isEqualTo("EXPECTED_VERSION");
        assertThat(new String(event.payload(), UTF_8)).isEqualTo("empty");
    }

    @Test
    void timestampInSeconds_isRejectedWithBothCorrectForms() {
        assertRejected(
                "EAPPEND s E TIMESTAMP 1700000000",
                "if that is the time, write 2023-11-14T22:13:20Z");
        assertThat(parse("EAPPEND s E TIMESTAMP 1970-01-20T16:13:20Z").getFirst().timestampMillis())
                .isEqualTo(1_700_000_000L);
        assertThat(parse("EMAPPEND {1} s E TIMESTAMP 999999999 s E TIMESTAMP 10000000000"))
                .hasSize(2);
    }

    private static void assertRejected(String line, String advice) {
        assertThatThrownBy(() -> parse(line))
                .as(line)
                .isInstanceOf(CommandRejectedException.class)
                .hasMessageContaining(advice);
    }

    private static List<NewEvent> parse(String line) {
        String[] words = line.split(" ", -1);
        for (int i = 0; i < words.length; i++) {
            words[i] = words[i].replace('·', ' ');
        }
        return ((Request.Append) Requests.parse(Requests.words(words, Requests.DEFAULT)))
                .write()
                .events();
    }
}
