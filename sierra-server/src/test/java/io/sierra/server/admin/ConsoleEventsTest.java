package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests that the Events view lists exactly the matching events, or says that it does not. */
@SystemTest
final class ConsoleEventsTest extends ConsoleBrowserFixture {
    private static final String STATUS = ".events .said";
    private static final String ROWS = ".events .rows";

    @Test
    void liveSearch_matchesAsTheServerDoes() throws IOException {
        open("events?find=K%C3%B6ln");
        browser.await(STATUS, "No events yet, updating live");

        run("EAPPEND", "city", "Other", "{\"c\":\"Koln\"}");
        run("EAPPEND", "city", "Escaped", "{\"c\":\"K\\u00f6ln\"}");
        run("EAPPEND", "city", "Upper", "METADATA", "{\"c\":\"K\\u00d6LN\"}");
        run("EAPPEND", "city", "Long", "x".repeat(9000) + "köln");

        browser.await(STATUS, "3 events, updating live");
        assertThat(browser.textOf(ROWS))
                .containsSubsequence("Long", "x…", "Upper", "Escaped")
                .doesNotContain("Other");
    }

    @Test
    void correlationLink_findsExactlyThatId_liveAndAfterAReload() throws IOException {
        run("EAPPEND", "order", "Wanted", "METADATA", "{\"correlation_id\":\"req-12\"}");
        run("EAPPEND", "order", "Longer", "METADATA", "{\"correlation_id\":\"req-120\"}");
        run("EAPPEND", "order", "Upper", "METADATA", "{\"correlation_id\":\"REQ-12\"}");
        run("EAPPEND", "order", "Mentioned", "{\"note\":\"req-12\"}");
        open("streams/order?event=0");

        browser.click(".event .links button");

        browser.await(STATUS, "1 event, updating live");
        run("EAPPEND", "order", "Longer", "METADATA", "{\"correlation_id\":\"req-121\"}");
        String padded = "{\"pad\":\"%s\",\"correlationId\":\"req-12\"}".formatted("x".repeat(9000));
        run("EAPPEND", "order", "Padded", "METADATA", padded);
        browser.await(ROWS, "Padded");
        browser.await(STATUS, "2 events, updating live");

        browser.open(browser.evaluate("location.href"));

        browser.await(STATUS, "2 events, updating live");
        assertThat(browser.textOf(ROWS)).containsSubsequence("Wanted", "Padded");
        assertThat(browser.textOf(".events .correlation")).contains("correlation ID req-12");
    }

    @Test
    void liveEvents_outsideTheTimeRange_areNotListed() throws IOException {
        open("events?since=1700000000000");
        browser.await(STATUS, "updating live");

        run("EAPPEND", "order", "Backdated", "TIMESTAMP", "2020-01-01");
        run("EAPPEND", "order", "Current");

        browser.await(ROWS, "Current");
        assertThat(browser.textOf(ROWS)).doesNotContain("Backdated");
    }

    @Test
    void eventsDuringAPause_allArriveAfterIt() throws IOException {
        open("events");
        browser.await(STATUS, "updating live");
        browser.click(".events [aria-pressed]");
        browser.await(STATUS, "live updates paused");
        server.append(3000, 10);

        browser.click(".events [aria-pressed]");

        browser.await(STATUS, "3,000 events, updating live");
    }

    @Test
    void eventsDuringALostConnection_areListedAfterIt() throws IOException {
        run("EAPPEND", "order", "Before");
        open("events");
        browser.await(STATUS, "1 event, updating live");

        run("CLIENT", "KILL", "USER", "default");
        run("EAPPEND", "order", "Meanwhile");

        browser.await(STATUS, "2 events, updating live");
    }

    @Test
    void silentSubscription_isNotCalledLive() {
        open("events");
        browser.await(STATUS, "updating live");

        browser.evaluate(
                "import('/console/resp.js').then(({Reader}) => { Reader.prototype.feed = () => {};"
                        + " })");

        browser.await(STATUS, "waiting for the server");
        assertThat(browser.textOf(STATUS)).contains("as of").doesNotContain("updating live");
    }

    @Test
    void userWhoMayNotSubscribe_seesStoredEventsAndTheMissingPermission() throws IOException {
        run("EAPPEND", "order", "Stored", "{\"id\":123456789012345678901234,\"rate\":0.00040}");
        run("ACL", "SETUSER", "default", "-epsub");

        open("events");

        browser.await(STATUS, "1 event, as of");
        assertThat(browser.textOf(ROWS)).contains("id: 123456789012345678901234 · rate: 0.00040");
        assertThat(browser.textOf(".events .gap"))
                .contains("has not been updated", "ACL SETUSER default +epsub");
    }
}
