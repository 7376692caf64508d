package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that errors and replies name what a user needs for the next step. */
@IntegrationTest
final class DiagnosticRepliesTest {
    private static RealServer server;
    private RespClient client;

    @BeforeAll
    static void start() throws IOException {
        server = new RealServer();
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = server.connect();
        client.call("HELLO", "3");
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    private String call(String line) throws IOException {
        return client.callWithText(line.split(" "));
    }

    private String transaction(String commands, UUID id) throws IOException {
        call("MULTI");
        for (String command :
                commands.replace("ID", "EVENT_ID " + id).replace("S", "s-" + id).split("; ", -1)) {
            call(command);
        }
        return call("EXEC");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "EAPPEND s E EXPECTED_VERSON 3 | EXPECTED_VERSON | EXPECTED_VERSION",
                "EAPPEND s E {} expected_verson 3 | 'expected_verson' | EXPECTED_VERSION",
                "EAPPEND s E PAYLOAD {} METDATA {} | 'METDATA' | METADATA",
                "ELATER +1h s E EVENTID 3 | 'EVENTID' | EVENT_ID",
                "ESCAN s - + COUTN 3 | 'COUTN' | COUNT",
                "EFEED STREAM_PREFIX s | 'STREAM_PREFIX' | STREAMPREFIX",
                "EGROUP g MAXDELIVERES 3 | 'MAXDELIVERES' | MAXDELIVERIES"
            })
    void misspelledOption_isNamedWithTheNearestOption(String command, String typed, String option)
            throws IOException {
        assertThat(call(command))
                .startsWith("-INVALIDARG")
                .contains(typed, "did you mean " + option + "?");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "EAPPEND S E a ID | EAPPEND S E b ID | other content: the payload differs",
                "EAPPEND S E ID | EAPPEND S F ID | other content: the event name differs",
                "EAPPEND S E ID | EAPPEND S E ID METADATA m | other content: the metadata differs",
                "EAPPEND S E ID; ELATER +1h S T | EAPPEND S E ID; ELATER +2h S T | has another due"
                        + " time",
                "EAPPEND S E ID; EAPPEND S 客户 a | EAPPEND S E ID; EAPPEND S 客户 b | the event 客户 of"
                        + " stream",
                "EAPPEND S E ID | EAPPEND S E ID; ELATER +1h S T | does not have the deadline"
                        + " (ELATER)",
                "EAPPEND S E ID; EAPPEND S F; EAPPEND S G | EAPPEND S E ID; EAPPEND S F | has more"
                        + " events",
                "ELATER +1h S T a ID | ELATER +1h S T b ID | the payload differs"
            })
    void idConflict_namesWhatDiffers(String first, String second, String difference)
            throws IOException {
        UUID id = UUID.randomUUID();
        assertThat(transaction(first, id)).startsWith("*");

        assertThat(transaction(second, id)).contains("IDCONFLICT", difference);
    }

    @Test
    void erase_reportsAPendingDeadlineOnlyIfItErasesThatDeadline() throws IOException {
        call("ELATER +1h größe Due secret");
        call("EMAPPEND {kept} {kept} A {kept} B");
        call("ELATER +1h {kept} Due");

        assertThat(call("EERASE größe - +")).endsWith("deadlines\r\n:1\r\n");
        assertThat(call("EERASE größe - +")).doesNotContain("deadlines");
        assertThat(call("EERASE {kept} 0 0")).doesNotContain("deadlines");
        assertThat(call("EERASE {kept} - +")).endsWith("deadlines\r\n:1\r\n");
    }

    @Test
    @Timeout(60)
    void info_countsLikeEcount() throws IOException {
        call("EAPPEND counted E");
        call("ELATER +1h counted Due");
        call("XGROUP CREATE counted g 0");

        RespReply counts = RespReply.parse(call("ECOUNT"));
        String info;
        do {
            info = call("INFO"); // uses the previous count if the machine is slow
        } while (!info.contains("\nevents:" + counts.get("events").number() + "\r"));
        assertThat(info).contains("keys=" + counts.get("streams").number() + ",");
    }
}
