package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.LongRunningTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the path from a symptom to its cause, and every control, at a desktop and a phone width.
 */
@SystemTest
final class ConsoleDiagnosisTest {
    private static final String PARKED = ".reasons";
    private static final String GROUP_PAGE = "#/consumers?group=billing";
    private static final String ROW_POSITIONS =
            "[...document.querySelectorAll('.reasons tr')].map(row =>"
                    + " row.getBoundingClientRect().top + content.scrollTop).join()";

    /** Stops the refreshes, numbers the visible controls, and records clicks instead of acting. */
    private static final String MARK_CONTROLS =
            """
            (async () => {
                const {Reader} = await import('/console/resp.js');
                Reader.prototype.feed = () => {}; // a late reply would redraw the controls
                for (let id = setTimeout(() => {}); id > 0; id--) clearInterval(id);
                const scope = document.querySelector('dialog[open]') ?? document;
                const controls = [...scope.querySelectorAll('a[href], button, input, select, textarea, summary')]
                        .filter(each => each.checkVisibility() && !each.disabled && !each.matches('.skip-link'));
                controls.forEach((each, index) => each.dataset.control = index);
                window.clicked = new Set();
                for (const type of ['mousedown', 'click']) {
                    addEventListener(type, event => {
                        event.preventDefault();
                        event.stopPropagation();
                        clicked.add(event.target.closest('[data-control]'));
                    }, true);
                }
                return controls.length;
            })()
            """;

    private static HeadlessBrowser browser;

    private @TempDir Path directory;
    private ConsoleServer server;
    private RespClient client;

    @BeforeAll
    static void openBrowser() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        browser = new HeadlessBrowser();
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (browser != null) {
            browser.close();
        }
    }

    @BeforeEach
    void parkAnEvent() throws IOException {
        server = new ConsoleServer(directory, AccessControlOptions.OPEN);
        client = server.client();
        client.call("HELLO", "3");
        client.call("EAPPEND", "order-7", "OrderPlaced", "{\"total\":12}");
        client.call("ELATER", "+1h", "order-7", "OrderExpired");
        client.call("XGROUP", "CREATE", "order-7", "packers", "0");
        client.call("ERETAIN", "session-*", "DAYS", "3");
        String poll = "EFEED GROUP billing w NAMES 1 OrderPlaced";
        RespReply page = RespReply.parse(client.call(poll.split(" ")));
        RespReply event = page.get("events").elements().getFirst();
        client.callWithText(
                "%s ACK %s REJECT %d %d <b>größe DELAY 3600000"
                        .formatted(
                                poll,
                                page.get("token").text(),
                                event.get("partition_id").number(),
                                event.get("partition_sequence").number())
                        .split(" "));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1400, 390})
    void health_leadsToTheFailedEventInTwoClicks_whichCanBeSkipped(int width) {
        browser.look(width, 844, /* isDark= */ false);
        browser.open(server.page() + "#/health");
        browser.await(".notes", "Consumer group billing: 1 stream delayed.");
        browser.await(".tiles", "Free disk space"); // arrives on another connection
        assertThat(browser.textOf(".verdict")).endsWith("problems need attention");
        assertThat(browser.textOf(".tiles"))
                .containsPattern("(?s)Free disk space\n\\d.*Version\n\\w");

        browser.click(".notes a[href*=billing]");
        browser.await(PARKED, "<b>größe");
        assertThat(browser.textOf("[aria-label=Summary]")).contains("OrderPlaced");
        browser.click(PARKED + " a");
        browser.await(".event .tree", "total: 12");
        browser.await(".set-aside", "This event is delayed until");

        browser.click(".set-aside a");
        browser.await(PARKED, "Skip");
        browser.click(PARKED + " .skip");
        browser.click("dialog button.main");
        browser.await(PARKED, "Skipped");
        browser.click(".refresh");
        browser.await(".empty", "No streams are parked or delayed");
    }

    @ParameterizedTest
    @ValueSource(ints = {1280, 390})
    void redeliver_confirmsItsResult_andMovesNoRow(int width) throws IOException {
        park(4, n -> n == 0 ? "<b>größe" : "客户");
        browser.look(width, 844, /* isDark= */ false);
        browser.open(server.page() + "#/streams/user-0000?event=0");
        browser.await(".set-aside", "This event is parked in the group billing");
        browser.open(server.page() + GROUP_PAGE);
        browser.await(PARKED + " summary", "客户 3 parked");
        browser.await(PARKED, "<b>größe 1 parked, 1 delayed");
        String positions = browser.evaluate(ROW_POSITIONS);

        browser.click(PARKED + " td button");
        browser.await("#announcement", "1 stream will be redelivered.");
        browser.await(PARKED + " tbody tr", "Redelivery requested");
        assertThat(browser.evaluate(ROW_POSITIONS)).isEqualTo(positions);

        browser.click(".redeliver-all");
        browser.click("dialog button.main");
        browser.await("#announcement", "4 streams will be redelivered.");
        assertThat(browser.evaluate(ROW_POSITIONS)).isEqualTo(positions);
    }

    @Test
    void groupPage_withManyReasons_countsAllStreams_andShowsFew() throws IOException {
        park(1100, n -> "客户-" + n);
        browser.open(server.page() + GROUP_PAGE);
        browser.await(PARKED, "1,081 other reasons");
        assertThat(browser.textOf("[aria-label=Summary]"))
                .contains("1,100 streams parked. 1 stream delayed.");
        assertThat(browser.evaluate("document.querySelectorAll('.reasons tbody tr').length"))
                .isEqualTo("40");

        browser.click("details:last-child summary");
        browser.click("details:last-child .next");
        browser.await(PARKED, "21–40 of 1,081");
        browser.type(".group input", "user-1099");
        browser.await(PARKED + " tbody", "user-1099");
    }

    private void park(int streams, IntFunction<String> reasons) throws IOException {
        for (int n = 0; n < streams; n++) {
            client.call("EAPPEND", "user-%04d".formatted(n), "OrderPlaced", "{}");
        }
        String poll = "EFEED GROUP billing w NAMES 1 OrderPlaced";
        RespReply page = RespReply.parse(client.call(poll.split(" ")));
        for (int parked = 0; parked < streams; ) {
            StringBuilder request = new StringBuilder(poll + " ACK " + page.get("token").text());
            for (RespReply event : page.get("events").elements()) {
                request.append(
                        " REJECT %d %d %s PARK"
                                .formatted(
                                        event.get("partition_id").number(),
                                        event.get("partition_sequence").number(),
                                        reasons.apply(parked++)));
            }
            page = RespReply.parse(client.callWithText(request.toString().split(" ")));
        }
    }

    @Test
    void skip_ofAnEventThatIsNoLongerParked_saysSo() throws IOException {
        browser.open(server.page() + GROUP_PAGE);
        browser.await(PARKED, "Skip");
        browser.click(PARKED + " .skip");
        client.call("EGROUP", "billing", "RETRY");
        browser.click("dialog button.main");
        browser.await("dialog", "Nothing was skipped");
    }

    @Test
    void everyControl_receivesAMouseClick_onAPhone() {
        clickEveryControl(390);
    }

    @Test
    @LongRunningTest
    void everyControl_receivesAMouseClick_onADesktop() {
        clickEveryControl(1400);
    }

    private void clickEveryControl(int width) {
        browser.look(width, 844, /* isDark= */ false);
        clickAll("streams", ".streams:has(a.row):has(.append:not([hidden])) .upkeep", "behind", "");
        String stream =
                ".timeline:has(.row):has(.trim:not([hidden])):has(.erase:not([hidden])) .deadline";
        for (String dialog : List.of("", ".timeline .erase", ".timeline .trim")) {
            clickAll("streams/order-7", stream, "OrderExpired is due at", dialog);
        }
        clickAll("streams/order-7?event=0", ".event:has(.erase:not([hidden])) .tree", "total", "");
        clickAll("streams", "button.append:not([hidden])", "Append", "button.append");
        clickAll("events", ".events .rows", "OrderPlaced", "");
        clickAll("state?stream=order-7&run=1", ".state .result", "total", "");
        clickAll("health", ".notes", "billing", "");
        for (String dialog : List.of("", ".skip", ".redeliver-all")) {
            clickAll("consumers?group=billing", PARKED, "Skip", dialog);
        }
        for (String dialog : List.of("", ".reset", ".delete")) {
            clickAll("consumers", "[aria-label$='(XREADGROUP)']", "packers", dialog);
        }
        clickAll("deadlines", ".said", "1 pending deadline", "");
        clickAll("retention", "tbody", "session-*", "");
    }

    /**
     * Opens a view, waits for a text, opens the dialog of a button if any, and clicks each control.
     */
    private void clickAll(String view, String selector, String text, String dialogButton) {
        browser.open(server.page() + "#/" + view);
        browser.await(selector, text);
        if (!dialogButton.isEmpty()) {
            browser.click(dialogButton);
            browser.await("dialog", "Cancel");
        }
        int count = Integer.parseInt(browser.evaluate(MARK_CONTROLS));
        for (int index = 0; index < count; index++) {
            browser.clickOnce("[data-control='" + index + "']");
        }
        assertThat(browser.evaluate("[...clicked].filter(Boolean).length"))
                .as(view)
                .isEqualTo("" + count)
                .isNotEqualTo("0");
    }
}
