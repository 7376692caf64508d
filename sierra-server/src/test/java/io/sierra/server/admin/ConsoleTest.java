package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.info.InfoReplyBuilder;
import io.sierra.server.info.ServerFacts;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the web console in a real browser. */
@SystemTest
final class ConsoleTest {
    private static final int EVENTS = 30_000;

    /** A script that returns the saved login from session storage, and its ciphertext as text. */
    private static final String STORED_TEXT =
            "sessionStorage.login +"
                    + " String.fromCharCode(...JSON.parse(sessionStorage.login).ciphertext)";

    private static HeadlessBrowser browser;
    private static ConsoleServer server;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        server = new ConsoleServer(directory, AccessControlOptions.OPEN);
        server.append(EVENTS, 300);
        browser = new HeadlessBrowser();
        browser.look(1400, 900, /* isDark= */ false);
    }

    @AfterAll
    static void stop() throws IOException {
        if (browser != null) {
            browser.close();
        }
        if (server != null) {
            server.close();
        }
    }

    @Test
    void streamSearch_filtersWhileTypingAndOpensEvents() {
        browser.open(server.page());
        browser.await(".streams .said", "streams");

        browser.type("input[type=search]", "user-012");

        browser.await(".streams a.row", "user-0120"); // "310 streams" contains "10 streams"
        browser.await(".streams .said", "10 streams");
        browser.click("a.row[href*='user-0123']");
        browser.await("#timeline-title", "user-0123");
        browser.await(".timeline .body .row", "n: 29823");
        browser.click(".timeline .body .row");
        browser.await(".event .tree", "n: 29823");
        assertThat(browser.evaluate("location.hash"))
                .startsWith("#/streams/user-0123?prefix=user-012&key=")
                .endsWith("&event=99");
    }

    @Test
    void eventUrl_selectsTheEventsRow() {
        browser.open(server.page() + "#/streams/user-0123?event=3");

        browser.await(".timeline [aria-current]", "n: 1023");
    }

    @Test
    void keyboardFocus_followsNavigationInANarrowWindow() {
        browser.look(390, 844, /* isDark= */ false);
        browser.open(server.page() + "#/streams?prefix=user-012");
        browser.await(".streams .said", "10 streams");

        assertThat(browser.evaluate("document.querySelectorAll('.rows a[tabindex=\"0\"]').length"))
                .isEqualTo("1");
        browser.evaluate("document.querySelector('a.row').focus()");
        browser.click("a.row");

        browser.await("#timeline-title", "user-0120");
        assertThat(browser.evaluate("document.activeElement.className")).isEqualTo("pane timeline");
        browser.look(1400, 900, /* isDark= */ false);
    }

    @Test
    void listOfAMillionRows_rendersOnlyTheVisibleRows() {
        browser.open(server.page());
        browser.await(".streams .said", "streams");
        String list =
                """
                (async () => {
                    const {VirtualList} = await import('/console/virtual-list.js');
                    let rowsCreated = 0;
                    const list = new VirtualList({name: 'Million', rowHeight: 52, row: (index) => {
                        rowsCreated++;
                        const link = document.createElement('a');
                        link.href = '#';
                        link.textContent = `row ${index}`;
                        return link;
                    }});
                    list.element.style.height = '520px';
                    document.querySelector('main').replaceChildren(list.element);
                    list.show(1000000);
                    list.element.querySelector('a').focus();
                    list.element.querySelector('a').dispatchEvent(
                            new KeyboardEvent('keydown', {key: 'End', bubbles: true}));
                    return [document.activeElement.textContent,
                            list.element.querySelectorAll('a').length < 50,
                            rowsCreated < 100].join();
                })()
                """;

        assertThat(browser.evaluate(list)).isEqualTo("row 999999,true,true");
    }

    @Test
    void htmlInAnEvent_isShownAsText() throws IOException {
        String markup = "<img src=x onerror=\"document.title='run'\"><script>alert(1)</script>";
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "markup", markup, "PAYLOAD", markup, "METADATA", markup);
            client.call("EAPPEND", markup.substring(0, 60), "Named");
        }

        browser.open(server.page() + "#/streams/markup?event=0");

        browser.await(".event pre", markup);
        browser.await(".event h2", markup);
        assertThat(browser.evaluate("document.querySelectorAll('main img, main script').length"))
                .isEqualTo("0");
        assertThat(browser.evaluate("document.title")).isEqualTo("markup · SierraDB");
    }

    @Test
    void streamSearch_matchesUnicodeSubstrings() throws IOException {
        try (RespClient client = server.client()) {
            client.call(
                    "EAPPEND",
                    asBytes("客户-Zürich-0001"),
                    asBytes("größer"),
                    "PAYLOAD",
                    "{\"Preis\": 12.50}");
        }
        browser.open(server.page());
        browser.await(".streams .said", "streams");

        browser.type("input[type=search]", "zÜRich");

        browser.await(".streams a.row", "客户-Zürich-0001"); // "311 streams" contains "1 stream"
        browser.await(".streams .said", "1 stream");
        browser.click("a.row");
        browser.await("#timeline-title", "客户-Zürich-0001");
        browser.await(".timeline .body .row", "größer");
        browser.await(".timeline .body .row code", "Preis: 12.50");
    }

    @Test
    void streamsWithTheSameId_areDistinguishedByPartitionKey() throws IOException {
        String key = "11111111-1111-4111-8111-111111111111";
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "twin", "Elder");
            client.call("EAPPEND", "twin", "Younger", "PARTITION_KEY", key);
            client.call("EAPPEND", "{twin}:only", "Single");
            client.call("EAPPEND", "keyed", "Alone", "PARTITION_KEY", key);
        }
        browser.open(server.page() + "#/streams?prefix=twin");
        browser.await(".streams .said", "3 streams");
        assertThat(browser.textOf(".streams .rows")).containsOnlyOnce("1 event · key " + key);

        browser.click("a.row[href*='" + key + "']");
        browser.await(".timeline .body .row", "Younger");
        browser.open(server.page() + "#/streams/%7Btwin%7D%3Aonly");
        browser.await(".timeline .body .row", "Single");
        browser.open(server.page() + "#/streams/keyed?event=0");
        browser.await(".event h2", "Alone");
    }

    /** Encodes text as UTF-8 for the test client, which sends one byte per character. */
    private static String asBytes(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    @Test
    void pastedEventId_opensTheEvent() throws IOException {
        String id = "0198c0de-0000-7000-8000-00000000beef";
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "found-by-id", "Found", "EVENT_ID", id);
        }
        browser.open(server.page());
        browser.await(".streams .said", "streams");

        browser.type("input[type=search]", " " + id);

        browser.await(".event h2", "Found");
        browser.evaluate("navigator.clipboard.writeText = async text => { window.copied = text; }");
        assertThat(labelAfterClick(".event header button + button")).isEqualTo("Copied");
        assertThat(browser.evaluate("copied")).matches("redis-cli -p \\d+ EGET " + id);
    }

    /** Observes the button, because polling can miss a label that is shown only briefly. */
    private String labelAfterClick(String selector) {
        browser.evaluate(
                """
                window.label = new Promise(resolve => addEventListener('click', ({target}) =>
                    new MutationObserver(() => resolve(target.textContent))
                        .observe(target, {childList: true}), {capture: true, once: true})); 0
                """);
        browser.click(selector);
        return browser.evaluate("label");
    }

    @Test
    void copiedCommand_escapesGlobAndControlCharacters() {
        browser.open(server.page() + "#/events?prefix=a%5Cb%5B1%5D*%3F'%03z&find=a%5Cb");
        browser.await(".events .said", "updating live");

        browser.evaluate("navigator.clipboard.writeText = async text => { window.copied = text; }");
        assertThat(labelAfterClick(".events .buttons button:last-child")).isEqualTo("Copied");

        assertThat(browser.evaluate("copied"))
                .endsWith(
                        " 'sierra:stream:a\\\\b\\[1\\]\\*\\?'\\'''$'\\x03''z*?from=0'"
                                + " | grep --line-buffered -iF -e 'a\\b' -e 'a\\\\b'");
    }

    @Test
    void eventList_showsStoredEventsAndUpdatesLive() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "live-0", "Wanted", "PAYLOAD", "before");
            browser.open(server.page() + "#/events?prefix=live-&names=Wanted");
            browser.await(".events .said", "1 event, updating live");

            client.call("EAPPEND", "other", "Wanted");
            client.call("EAPPEND", "live-1", "Unwanted");
            client.call("EAPPEND", "live-1", "Wanted", "PAYLOAD", "here it is");
        }

        browser.await(".events .said", "2 events, updating live");
        assertThat(browser.textOf(".events .rows"))
                .containsSubsequence("here it is", "before")
                .doesNotContain("Unwanted");
        browser.evaluate("navigator.clipboard.writeText = async text => { window.copied = text; }");
        assertThat(labelAfterClick(".events .buttons button:last-child")).isEqualTo("Copied");
        assertThat(browser.evaluate("copied"))
                .endsWith(
                        " PSUBSCRIBE 'sierra:stream:live-*?from=0'"
                                + " | grep --line-buffered -F -e '\"event_name\":\"Wanted\"'");
    }

    @Test
    void search_findsTextAcrossAllStreams() {
        browser.open(server.page() + "#/events?find=%22n%22%3A%2017%7D");

        browser.await(".events .said", "1 event, updating live");

        assertThat(browser.textOf(".events .rows")).contains("user-0017", "n: 17");
    }

    @Test
    void search_matchesStreamIdsOfStoredAndLiveEvents() throws IOException {
        try (RespClient client = server.client()) {
            client.callWithText("EAPPEND", "Maßband-客户-1", "Stored");
            browser.open(server.page() + "#/events");
            browser.await(".events .said", "updating live");

            browser.type(".events input[type=search]", "MASSBAND-客户");

            browser.await(".events .said", "1 event, updating live");
            client.callWithText("EAPPEND", "Maßband-2", "Other");
            client.callWithText("EAPPEND", "Maßband-客户-3", "Arrived");
        }
        browser.await(".events .rows", "Arrived");
        assertThat(browser.textOf(".events .rows")).contains("Stored").doesNotContain("Other");
    }

    @Test
    void searchInAStream_matchesTextBeyondThePreview() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "haystack", "Hidden", "PAYLOAD", "x".repeat(9_000) + "Needle");
            client.call("EAPPEND", "haystack", "Plain", "PAYLOAD", "hay");
        }

        browser.open(server.page() + "#/streams/haystack?find=needle");

        browser.await(".timeline .said", "1 event");
        assertThat(browser.textOf(".timeline .rows")).contains("Hidden").doesNotContain("Plain");
    }

    /** Simulates two partitions of a million events each, where only the newest event matches. */
    @Test
    void search_showsARecentMatchBeforeScanningAllEvents() {
        browser.open(server.page());
        browser.await(".streams .said", "streams");
        String search =
                """
                (async () => {
                    const {inOrder} = await import('/console/in-order.js');
                    const call = async (_, partition, start, ...words) => {
                        const at = start === '+' ? 999999 : start;
                        const event = {partition_id: partition, partition_sequence: at, timestamp: at,
                                stream_id: 's', event_name: 'E'};
                        return !words.includes('CONTAINS') ? {events: [event], has_more: true}
                                : {events: partition === 1 && start === '+' ? [event] : [],
                                        next: at < 10000 ? null : at - 10000};
                    };
                    let searched = 0;
                    for await (const events of inOrder({partitionCount: 2, call},
                            {find: 'x', newestFirst: true}, (count) => searched += count)) {
                        if (events.length > 0) {
                            return searched;
                        }
                    }
                })()
                """;

        assertThat(browser.evaluate(search)).isEqualTo("20000");
    }

    @Test
    void copyToClipboard_startsSynchronouslyAndReportsFailure() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "copied", "Grown", "PAYLOAD", "x".repeat(3 << 20));
        }
        browser.open(server.page() + "#/streams/copied?event=0");
        browser.await(".event .part", "Showing the first 64.0 KiB");
        String command = ".event header button + button";
        String copiedByClick =
                """
                (() => {
                    let copied = 'nothing';
                    navigator.clipboard.writeText = async text => { copied = text; };
                    navigator.clipboard.write = async ([item]) => { copied = item.types[0]; };
                    [...document.querySelectorAll('%s')].find(b => /^Copy/.test(b.innerText)).click();
                    return copied;
                })()
                """;

        assertThat(browser.evaluate(copiedByClick.formatted(command))).startsWith("redis-cli -p ");
        assertThat(browser.evaluate(copiedByClick.formatted(".event .part button")))
                .isEqualTo("text/plain");

        browser.evaluate("Object.defineProperty(navigator, 'clipboard', {value: undefined})");
        browser.evaluate("document.execCommand = () => false");
        assertThat(labelAfterClick(command)).isEqualTo("Copy failed");
    }

    @Test
    void eventsWithTheSameCorrelationId_areListedInOrder() throws IOException {
        try (RespClient client = server.client()) {
            for (String stream : List.of("cause-order", "cause-payment", "cause-parcel")) {
                client.call(
                        "EAPPEND", stream, "Did", "METADATA", "{\"correlation_id\": \"client 7\"}");
            }
        }
        browser.open(server.page() + "#/streams/cause-payment?event=0");
        browser.await(".event .links", "events with client 7");

        browser.click(".event .links button");

        browser.await(".events .said", "3 events");
        assertThat(browser.textOf(".events .rows"))
                .containsSubsequence("cause-order", "cause-payment", "cause-parcel");
    }

    @Test
    void correlationSearch_coversAnHourAroundTheEvent_andOffersAllHistory() throws IOException {
        try (RespClient client = server.client()) {
            String metadata = "{\"correlation_id\": \"req-7f3a\"}";
            for (String time : List.of("10:59", "11:00", "12:00", "13:00", "13:01")) {
                String timestamp = "2024-05-06T" + time + "Z";
                client.call(
                        "EAPPEND",
                        "cause-slow",
                        "Did",
                        "METADATA",
                        metadata,
                        "TIMESTAMP",
                        timestamp);
            }
        }
        browser.open(server.page() + "#/streams/cause-slow?event=2");
        browser.await(".event .links", "req-7f3a");

        browser.click(".event .links button");

        browser.await(".events .said", "3 events");
        assertThat(browser.textOf(".events .range"))
                .containsSubsequence(
                        "only the events from 2024-05", "until 2024-05", "Search all history");

        browser.click(".events .range a");

        browser.await(".events .said", "5 events");
        assertThat(browser.evaluate("String(document.querySelector('.events .range').hidden)"))
                .isEqualTo("true");
    }

    @Test
    void diffView_comparesAnEventWithAnEarlierOneOfTheSameName() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "prices", "Priced", "PAYLOAD", "{\"cents\": 1250}");
            client.call("EAPPEND", "prices", "Sold", "PAYLOAD", "{\"cents\": 1}");
            client.call("EAPPEND", "prices", "Priced", "PAYLOAD", "{\"cents\": 990}");
        }

        browser.open(server.page() + "#/streams/prices?event=2");

        browser.await(".event details.part > summary", "1 difference from version 0");
        browser.evaluate(
                "(e => { e.value = 1; e.dispatchEvent(new Event('change')); })"
                        + "(document.querySelector('.compared input'))");
        browser.await(
                ".event details.part > summary", "Version 1 has a different event name: Sold");
    }

    @Test
    void erasingAnEvent_requiresTypingTheStreamId() throws IOException {
        try (RespClient client = server.client()) {
            for (String name : List.of("Ann", "Bob", "Cleo")) {
                client.call(
                        "EAPPEND", "erase-one", "Named", "PAYLOAD", "{\"name\": \"" + name + "\"}");
            }
        }
        browser.open(server.page() + "#/streams/erase-one?event=1");
        browser.await(".event .tree", "name: \"Bob\"");
        browser.await(".event .erase:not([hidden])", "Erase");

        browser.click(".event .erase");
        assertThat(browser.textOf("dialog"))
                .contains("Permanently erase 1 event?", "erase-one, version 1, will be erased");
        browser.type("dialog input", "erase-on");
        browser.click("dialog button.main");
        browser.type("dialog input", "erase-one");
        browser.click("dialog button.main");

        browser.await(".event", "The payload and metadata have been erased.");
        browser.await(".timeline .row.erased code", "erased");
        browser.await(".timeline .said", "3 events");
        assertThat(browser.textOf("main")).contains("Ann", "Cleo").doesNotContain("Bob");
        assertThat(browser.textOf(".event .erase:not([hidden])")).isEmpty();
    }

    @Test
    void erasingAStream_includesEventsAppendedBeforeTheConfirmation() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "erase-all", "Named", "PAYLOAD", "Ann");
            client.call("EAPPEND", "erase-all", "Named", "PAYLOAD", "Bob");
            browser.open(server.page() + "#/streams/erase-all");
            browser.await(".timeline .rows", "Bob");
            browser.await(".timeline .erase:not([hidden])", "Erase");

            browser.click(".timeline .erase");
            browser.await("dialog", "Permanently erase the whole stream?");
            client.call("EAPPEND", "erase-all", "Named", "PAYLOAD", "Cleo");
        }
        assertThat(browser.textOf("dialog"))
                .contains(
                        "erase-all, which now has 2 events",
                        "events that arrive before you confirm");
        browser.type("dialog input", "erase-all");
        browser.click("dialog button.main");

        browser.await(".timeline .row.erased code", "erased");
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "erase-all", "Named", "PAYLOAD", "Dora");
        }
        assertThat(browser.textOf(".timeline .rows")).doesNotContain("Ann", "Bob", "Cleo");
        browser.click(".timeline a[href*='state']");
        browser.await(".state .said", "1 event in");
    }

    @Test
    void erasingAStream_failsIfSnapshotsWouldRemain(@TempDir Path directory) throws IOException {
        AccessControlOptions access = new AccessControlOptions("open sesame", null, null, true);
        try (ConsoleServer protectedServer = new ConsoleServer(directory, access);
                RespClient client = protectedServer.client()) {
            client.call("AUTH", "open sesame");
            String key = StreamId.of("user-1").defaultPartitionKey().toString();
            client.call("EMAPPEND", key, "user-1", "Named", "user-1~", "Snapshot");
            client.call("ACL", "SETUSER", "clerk", "on", ">secret", "%R~*", "~user-1", "+@all");
            browser.open(protectedServer.page() + "#/streams/user-1");
            browser.await("h1", "Log in");
            browser.type("input[name=user]", "clerk");
            browser.type("input[type=password]", "secret");
            browser.click(".login button");
            browser.await(".timeline .erase:not([hidden])", "Erase");

            browser.click(".timeline .erase");
            browser.await("dialog", "user-1");
            browser.type("dialog input", "user-1");
            browser.click("dialog button.main");

            browser.await("dialog .problem", "user-1~");
        }
    }

    @Test
    void userWithoutPermission_seesNoEraseButton(@TempDir Path directory) throws IOException {
        AccessControlOptions access = new AccessControlOptions("open sesame", null, null, true);
        try (ConsoleServer protectedServer = new ConsoleServer(directory, access);
                RespClient client = protectedServer.client()) {
            client.call("AUTH", "open sesame");
            client.call("EAPPEND", "user-1", "Named", "PAYLOAD", "Ann");
            client.call("ACL", "SETUSER", "writer", "on", ">secret", "~*", "+@all", "-@erase");
            browser.open(protectedServer.page() + "#/streams/user-1?event=0");
            browser.await("h1", "Log in");
            browser.type("input[name=user]", "writer");
            browser.type("input[type=password]", "secret");
            browser.click(".login button");
            browser.await(".event pre", "Ann");
            browser.await(".timeline .said", "1 event");
            assertThat(browser.textOf(":is(.erase, .trim):not([hidden])")).isEmpty();
        }
    }

    /** Rendering the whole event would block the browser for a minute. */
    @Test
    void largeEvent_isShownTruncated() throws IOException {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "large", "Grown", "PAYLOAD", "[" + "1,".repeat(4 << 20) + "1]");
        }

        browser.open(server.page() + "#/streams/large?event=0");

        browser.await(".event .part", "Showing the first 64.0 KiB of 8.0 MiB.");
        assertThat(browser.evaluate("document.querySelector('.event pre').innerText.length"))
                .isEqualTo("65536");
        browser.click(".event .part p button");
        browser.await(
                ".event .part",
                "Showing the first 2.0 MiB of 8.0 MiB. Download it to see the rest.");
    }

    @Test
    void liveEvents_doNotMoveTheKeyboardFocus() throws IOException {
        browser.open(server.page() + "#/events?prefix=focus-");
        browser.await(".events .said", "No events yet");
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "focus-1", "Read");
            browser.await(".events .said", "1 event,");
            browser.evaluate("document.querySelector('.events .row').focus()");

            client.call("EAPPEND", "focus-2", "New");
            browser.await(".events .said", "2 events,");
        }

        assertThat(browser.evaluate("document.activeElement.innerText")).startsWith("focus-1");
    }

    /** Simulates the shutdown, because the server is shared by all tests. */
    @Test
    void liveEventList_showsTheErrorThatEndedIt() {
        browser.open(server.page() + "#/events");
        browser.await(".events .said", "updating live");

        browser.evaluate(
                """
                (async () => {
                    const {EventsView} = await import('/console/events-view.js');
                    const connection = Object.assign(new EventTarget(), {partitionCount: 1, close: () => {},
                            call: async (name) => name === 'EPSUB' ? 1 : {events: [], has_more: false}});
                    const view = new EventsView({another: async () => connection});
                    document.querySelector('main').replaceChildren(view.element);
                    view.update({options: new URLSearchParams()});
                    await new Promise((done) => setTimeout(done, 50));
                    const reason = new TextEncoder().encode('ACTORSTOPPED server is shutting down');
                    connection.dispatchEvent(
                            new CustomEvent('push', {detail: ['error', 1, reason]}));
                })()
                """);

        browser.await(".events .problem", "ACTORSTOPPED server is shutting down");
    }

    /** Daylight saving time ends that night, so 02:30 occurs twice. */
    @Test
    void times_useTheBrowserTimeZoneOrUtc() {
        browser.timeZone("Europe/Berlin");
        browser.open(server.page());
        browser.await("#zone", "Europe/Berlin");
        String times =
                """
                (async () => {
                    const {parseTime} = await import('/console/time-field.js');
                    const {time} = await import('/console/text.js');
                    const second = Date.parse('2024-10-27T01:30:00Z');
                    return [time(second), parseTime('2024-10-27 02:30').last - second,
                        parseTime('1970').first, parseTime('2024-13'), parseTime('2024-02-30')].join();
                })()
                """;

        assertThat(browser.evaluate(times)).isEqualTo("2024-10-27 02:30:00,59999,0,,");

        browser.click("#zone");
        assertThat(browser.textOf("#zone")).isEqualTo("UTC");
        assertThat(browser.evaluate(times)).startsWith("2024-10-27 01:30:00,3659999,0,,");
        browser.click("#zone");
        browser.timeZone("");
    }

    @Test
    void stateLink_showsTheFoldedStateOfAStream() throws IOException {
        try (RespClient client = server.client()) {
            client.call(
                    "EAPPEND", "basket", "Filled", "PAYLOAD", "{\"apples\": 2, \"of\": \"Ana\"}");
            client.call("EAPPEND", "basket", "Filled", "PAYLOAD", "{\"apples\": 5}");
        }
        browser.open(server.page() + "#/streams/basket");
        browser.await("#timeline-title", "basket");

        browser.click(".timeline a[href*='state']");

        browser.await(".state .result", "apples: 5");
        assertThat(browser.textOf(".state .result")).contains("Ana");
        assertThat(browser.textOf(".state output")).startsWith("2, at ");
    }

    @Test
    void fold_processesAllEventsAndCanRewind() {
        browser.open(
                server.page()
                        + "#/state?prefix=user-&code=(state%3D0,event)%3D%3Estate%2Bevent.payload.n");
        browser.await(".state .result", "Nothing computed yet");

        boolean isTimed = isMachineFree();
        double seconds = bestSecondsOfFold(isTimed ? 3 : 1);
        if (isTimed && isMachineFree()) {
            assertThat(seconds).isLessThan(3);
        }
        browser.evaluate(
                "(e => { e.value = 3; e.dispatchEvent(new Event('input')); })"
                        + "(document.querySelector('input[type=range]'))");
        browser.await(".state output", "3, at ");
        assertThat(browser.textOf(".state .tree")).doesNotContain("449985000");
    }

    @Test
    void fold_receivesAllEventFieldsAndReportsTheFailingEvent() throws IOException {
        String id = "0198c0de-0000-7000-8000-00000000f01d";
        try (RespClient client = server.client()) {
            client.callWithText(
                    "EAPPEND",
                    "folded-客户",
                    "Größe😀",
                    "EVENT_ID",
                    id,
                    "TIMESTAMP",
                    "1700000000000",
                    "METADATA",
                    "a\r\n+payload\r\n$1",
                    "PAYLOAD",
                    " {\"ö\": [1]}");
            for (String payload : List.of("-1.5e3", "null", "nullify", "2024-01-01", "\"a\"", "")) {
                client.callWithText("EAPPEND", "folded-客户", "Next", "PAYLOAD", payload);
            }
        }
        browser.open(server.page() + "#/state?stream=folded-%E5%AE%A2%E6%88%B7");
        browser.await(".state .result", "Nothing computed yet");

        browser.type(
                ".state textarea",
                "(all = [], e) => { if (all.push(e) < 7) return all;"
                        + " throw JSON.stringify([all[0], all.map(one => one.payload)]); }");
        browser.click(".state button.main");

        browser.await(".state .problem", "folded-客户, version 6");
        assertThat(browser.textOf(".state .problem"))
                .contains("{\"event_id\":\"" + id + "\",\"partition_key\":\"")
                .containsPattern(
                        "\"partition_id\":\\d+,\"transaction_id\":\"[-0-9a-f]{36}\",\"partition_sequence\":\\d+,")
                .contains(
                        """
                        "stream_version":0,"timestamp":1700000000000,"stream_id":"folded-客户",\
                        "event_name":"Größe😀","metadata":"a\\r\\n+payload\\r\\n$1","payload":{"ö":[1]}},\
                        [{"ö":[1]},-1500,null,"nullify","2024-01-01","a",""]]\
                        """);
    }

    @Test
    void respReader_decodesEventsIdenticallyAtEverySplitPoint() throws IOException {
        String reply;
        try (RespClient client = server.client()) {
            client.call("HELLO", "3");
            client.callWithText("EAPPEND", "cut-客户", "Größe", "PAYLOAD", "a\r\nb");
            client.call("EAPPEND", asBytes("cut-客户"), "Next", "METADATA", "%11");
            reply = client.call("ESCAN", asBytes("cut-客户"), "-", "+");
        }
        browser.open(server.page());
        browser.await(".streams .said", "streams");
        String readings =
                """
                (async () => {
                    const {Reader} = await import('/console/resp.js');
                    const {readEvent} = await import('/console/event-reader.js');
                    const letters = %s;
                    const bytes = Uint8Array.from(letters, (letter) => letter.charCodeAt(0));
                    const values = new Set();
                    for (let cut = 0; cut < bytes.length; cut++) {
                        const reader = new Reader({inText: true});
                        [bytes.subarray(0, cut), bytes.subarray(cut)].forEach((piece) =>
                                reader.feed(piece, (value) => values.add(JSON.stringify(value))));
                    }
                    return [values.size, readEvent(letters, letters.indexOf('%%11'), () => '') !== null,
                            ...JSON.parse([...values][0]).events.map((event) => event.event_name)].join();
                })()
                """
                        .formatted(new ObjectMapper().writeValueAsString(reply));

        assertThat(browser.evaluate(readings)).isEqualTo("1,true,Größe,Next");
    }

    /** Returns the best of several runs, because the machine may be shared. */
    private static double bestSecondsOfFold(int runs) {
        double best = Double.MAX_VALUE;
        for (int i = 0; i < runs && best >= 3; i++) {
            long start = System.nanoTime();
            browser.click(".state button.main");
            browser.await(".state .result", "449985000");
            best = Math.min(best, (System.nanoTime() - start) / 1e9);
        }
        return best;
    }

    /** Returns true if the load is low enough for timings to be meaningful. */
    private static boolean isMachineFree() {
        OperatingSystemMXBean system = ManagementFactory.getOperatingSystemMXBean();
        return system.getSystemLoadAverage() < 2 * system.getAvailableProcessors();
    }

    @Test
    void fold_hasNoNetworkAccessAndCanBeStopped() {
        String page = server.page() + "#/state?stream=user-0001&code=";

        browser.open(page + "async()=>fetch('/metrics')");
        browser.await(".state .result", "Nothing computed yet");
        browser.click(".state button.main");
        browser.await(".state .result .problem", "could not be cloned");

        browser.open(page + "()=>%7Bnew%20WebSocket('ws://'%2Blocation.host)%7D");
        browser.await(".state .result", "Nothing computed yet");
        browser.click(".state button.main");
        browser.await(".state .result", "The function returned undefined");

        browser.open(page + "()=>%7Bfor(;;);%7D");
        browser.await(".state .result", "Nothing computed yet");
        browser.click(".state button.main");
        browser.click(".state button.main + button");
        browser.await(".state .said", "Stopped");
    }

    @Test
    void consumersPage_showsLagAndAFullWindow() throws IOException {
        try (RespClient mailer = server.client()) {
            mailer.call("HELLO", "3", "SETNAME", "mailer");
            mailer.call("ESUB", "user-0001", "FROM", "0", "WINDOW", "10");

            browser.open(server.page() + "#/consumers");

            browser.await("[aria-label=Subscriptions] tbody", "full\n10 unacknowledged");
            assertThat(browser.textOf("[aria-label=Subscriptions] tbody tr"))
                    .contains("mailer", "user-0001: 10 of 100")
                    .contains("\t90\t");
        }
    }

    @Test
    void events_areCountedByName() {
        browser.open(server.page() + "#/health");

        browser.await("[aria-label='Events by name'] tbody", "Counted\t30,000");
    }

    /** Simulates the cluster through the text of INFO. */
    @Test
    void healthPage_showsNodesAndLeaders() throws IOException {
        String info;
        try (FakeNode node = new FakeNode()) {
            ClusterStatusFixture cluster = new ClusterStatusFixture();
            cluster.down = Set.of(2);
            cluster.wanted = List.of(0, 1);
            cluster.lags = List.of(0L, 1234L, 0L);
            node.join(cluster.status());
            ServerFacts facts =
                    ServerFacts.create(() -> 9090, /* requiresTls= */ false, 100, "nio");
            info =
                    new InfoReplyBuilder(
                                    facts,
                                    new ServerMetrics(
                                            List.of(),
                                            1,
                                            new StateMemoryBudget(/* memoryBytes= */ 0),
                                            /* subscriptions= */ () -> 0),
                                    node)
                            .build(List.of("all"));
        }
        browser.open(server.page() + "#/health");
        browser.await(".notes", "The store has no backup.");

        browser.evaluate(
                """
                (async () => {
                    const {HealthView} = await import('/console/health-view.js');
                    const view = new HealthView(Object.assign(new EventTarget(),
                            {call: async () => %s, another: () => new Promise(() => {})}));
                    document.querySelector('main').replaceChildren(view.element);
                    view.update();
                })()
                """
                        .formatted(new ObjectMapper().writeValueAsString(info)));

        browser.await(".notes", "Node 2 is down.");
        assertThat(browser.textOf(".tiles")).contains("Partitions to move\n6");
        assertThat(browser.textOf("[aria-label=Nodes] tbody")).contains("0\nthis node\n\tup");
        assertThat(browser.textOf("[aria-label='All partitions'] tbody"))
                .contains("node 1\t0, 1, 2, moving to 0, 1\t0");
        assertThat(browser.textOf("[aria-label='All partitions'] tbody")).contains("no leader");
        assertThat(browser.textOf("[aria-label=Nodes] tbody")).contains("\t2\t1,234\t");
        assertThat(browser.textOf(".page"))
                .contains("Rolling restart status: wait, partition 2 has no leader");
    }

    @Test
    void login_isRequiredAndSurvivesAReload(@TempDir Path directory) throws IOException {
        AccessControlOptions access = new AccessControlOptions("open sesame", null, null, true);
        try (ConsoleServer protectedServer = new ConsoleServer(directory, access)) {
            browser.open(protectedServer.page());
            browser.await("h1", "Log in");
            browser.type("input[type=password]", "wrong");
            browser.click(".login button");
            browser.await(".login .problem", "Wrong user name or password");

            browser.type("input[type=password]", "open sesame");
            browser.click(".login button");

            browser.await(".streams .said", "There are no streams yet");

            browser.open(protectedServer.page());
            browser.await(".streams .said", "There are no streams yet");
            assertThat(browser.evaluate(STORED_TEXT)).isNotEmpty().doesNotContain("sesame");

            browser.clickAndAwaitLoad("#log-out");
            browser.await("h1", "Log in");
        }
    }

    @Test
    void login_onANodeThatLacksItsPassword_namesTheSetting(@TempDir Path directory)
            throws IOException {
        new ConsoleServer(directory, new AccessControlOptions("open sesame", null, null, true))
                .close();
        try (ConsoleServer lockedServer = new ConsoleServer(directory, AccessControlOptions.OPEN)) {
            browser.open(lockedServer.page());
            browser.await("h1", "Log in");
            browser.type("input[type=password]", "open sesame");
            browser.click(".login button");

            browser.await(".login .problem", "restart the node with access.password");
        }
    }
}
