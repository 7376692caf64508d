package io.sierra.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.FakeNode;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the State view is exact, complete and current, or says how it is not. */
@SystemTest
final class ConsoleStateTest extends ConsoleBrowserFixture {
    private static final String SUM = "(sum = 0, event) => sum + event.payload.n";
    private static final String RUN = ".state button.main";
    private static final String SAVE = ".state .buttons + .buttons button";
    private static final String RESULT = ".state .result";
    private static final String CAVEATS = ".state .caveats";

    private boolean isLoaded;

    @Test
    void values_areExactOrReportedAsInexact() throws IOException {
        run("EAPPEND", "exact", "Set", "{\"a\":0.0004,\"b\":1.23456,\"c\":1e-30,\"d\":-0}");
        openState("stream=exact&run=1");
        browser.await(RESULT, "1.23456");
        assertThat(browser.textOf(RESULT)).contains("a\t0.0004", "c\t1e-30", "d\t-0");
        assertThat(browser.textOf(CAVEATS)).isEmpty();

        run("EAPPEND", "exact", "Set", "{\"e\":12345678901234567890,\"f\":0.1234567890123456789}");
        run("EAPPEND", "exact", "Set", "{\"g\":1e999,\"h\":1.500000000000000000}");
        run("EAPPEND", "exact", "Set", "plain text");
        browser.click(RUN);
        browser.await(RESULT, "e: 12345678901234567890");
        assertThat(browser.textOf(RESULT)).doesNotContain("\"p\"");
        assertThat(browser.textOf(CAVEATS))
                .contains("2 numbers in the events were rounded", "1 payload is not JSON");

        browser.type(".state textarea", "() => ({a: NaN, b: new Set([7]), c: new Date(0)})");
        browser.click(RUN);
        browser.await(RESULT, "a: NaN");
        assertThat(browser.textOf(RESULT)).contains("0: 7", "c: 1970-01-01T00:00:00.000Z");
    }

    @Test
    void erasedAndTrimmedEvents_areCountedInEveryScope() throws IOException {
        appendTens("cart-1", 5);
        assertThat(sumOf("stream=cart-1")).isEqualTo("50");
        assertThat(browser.textOf(CAVEATS)).isEmpty();

        run("EERASE", "cart-1", "3", "3");
        run("ETRIM", "cart-1", "KEEP", "3");

        for (String scope : List.of("stream=cart-1", "prefix=cart-", "")) {
            assertThat(sumOf(scope)).isEqualTo("20");
            assertThat(browser.textOf(CAVEATS))
                    .contains("1 event is missing (erased)", "2 events are missing (trimmed");
        }
        assertThat(sumOf("stream=cart-1&since=1700000000000")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS)).contains("Up to 2 events are missing");
        assertThat(sumOf("prefix=cart-&since=1700000000000")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS)).contains("are missing (trimmed");
    }

    @Test
    void deletedStream_isReportedOnlyInScopesThatIncludeIt() throws IOException {
        appendTens("cart-1", 1);
        appendTens("cart-2", 3);
        appendTens("order-1", 1);
        run("ETRIM", "cart-2", "ALL");

        assertThat(sumOf("stream=cart-2")).startsWith("No events");
        assertThat(browser.textOf(CAVEATS)).contains("3 events are missing");
        assertThat(sumOf("prefix=cart-")).isEqualTo("10");
        assertThat(browser.textOf(CAVEATS)).contains("are missing (trimmed, expired, deleted");
        assertThat(sumOf("")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS)).contains("are missing (trimmed, expired, deleted");
        assertThat(sumOf("prefix=order-")).isEqualTo("10");
        assertThat(browser.textOf(CAVEATS)).isEmpty();
    }

    @Test
    void snapshotsAndSystemStreams_areFoldedOnlyIfNamed() throws IOException {
        appendTens("cart-1", 2);
        for (int i = 0; i < 3; i++) {
            run("EAPPEND", "cart-1~", "Snapshot", "{\"n\":10}");
        }
        appendTens("$console", 1);
        appendTens("$processor-totals-1", 1);
        run("ETRIM", "cart-1~", "KEEP", "1");

        assertThat(sumOf("prefix=cart-")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS)).isEmpty();
        assertThat(sumOf("")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS + ":not(:empty), .unwatched")).isEmpty();
        assertThat(sumOf("stream=cart-1~")).isEqualTo("10");

        appendTens("notes~", 1);
        assertThat(sumOf("")).isEqualTo("20");
        assertThat(browser.textOf(CAVEATS)).contains("1 event is not included");
    }

    @Test
    void changesThatTheServerCannotReport_areNamed() throws IOException {
        client.call("EAPPEND", "request:a", "Added", "{\"n\":10,\"city\":\"Köln\"}"); // Latin-1

        assertThat(sumOf("prefix=request:")).isEqualTo("10");
        assertThat(browser.textOf(CAVEATS)).contains("does not report whether", "not UTF-8");
    }

    @Test
    void slider_replaysAFunctionThatKeepsItsOwnData() throws IOException {
        appendTens("cart-1", 5);
        String code = "let sum = 0; function project(_, event) { return sum += event.payload.n; }";
        openState("stream=cart-1&run=1&code=" + URLEncoder.encode(code, UTF_8));
        browser.await(RESULT, "50");

        browser.evaluate(
                """
                for (const position of [4, 3, 2]) {
                    const slider = document.querySelector('.state input[type=range]');
                    slider.value = position;
                    slider.dispatchEvent(new Event('input'));
                }
                """);

        browser.await(".state output", "2, at");
        assertThat(browser.textOf(RESULT)).isEqualTo("20");
    }

    @Test
    void restrictedUser_learnsWhatIsMissingAndHowToGrantIt() throws IOException {
        appendTens("order-1", 1);
        appendTens("cart-1", 1);
        run("ACL", "SETUSER", "default", "resetkeys", "~order-*");

        assertThat(sumOf("")).isEqualTo("10");
        assertThat(browser.textOf(CAVEATS))
                .contains("may not read are missing", "ACL SETUSER default %R~*");
        assertThat(browser.textOf(".unwatched")).contains("later erasures", "%R~$erased");
        browser.await(".load-status", "ACL SETUSER default %R~$console");

        assertThat(sumOf("prefix=order-")).isEqualTo("10");
        assertThat(browser.textOf(".state [aria-label=Result]")).doesNotContain("lacks", "missing");

        openState("stream=cart-1&run=1");
        browser.await(RESULT, "ACL SETUSER default %R~cart-1");
        assertThat(browser.textOf(".state .said")).contains("no result");

        run("ACL", "SETUSER", "default", "-efeed");
        assertThat(sumOf("prefix=order-")).isEqualTo("10");
        assertThat(browser.textOf(CAVEATS)).contains("Events may be missing", "+efeed");
    }

    @Test
    void offlinePartition_failsTheRun() throws IOException {
        FakeNode node = new FakeNode();
        try (ConsoleServer degraded = new ConsoleServer(node, AccessControlOptions.OPEN)) {
            node.failPartition(0);

            for (String scope : List.of("", "prefix=cart-")) {
                browser.open(degraded.page() + "#/state?run=1&" + scope);
                browser.await(".state .said", "The run failed");
                assertThat(browser.textOf(RESULT)).contains("partition 0 is offline");
            }
        }
    }

    @Test
    void emptyField_isRequested() throws IOException {
        appendTens("cart-1", 1);
        openState("");
        choose("stream");
        browser.click(RUN);
        browser.await(RESULT, "Enter a stream ID.");

        choose("prefix");
        browser.click(RUN);
        browser.await(RESULT, "Enter a prefix");

        browser.type(".state textarea", " ");
        browser.click(RUN);
        browser.await(RESULT, "Enter a function.");

        browser.open(server.page() + "#/state?stream=&run=1");
        browser.await(RESULT, "Enter a stream ID.");
    }

    @Test
    void result_isDatedAndMarkedWhileTheInputsDiffer() throws IOException {
        appendTens("cart-1", 1);
        assertThat(sumOf("stream=cart-1")).isEqualTo("10");
        assertThat(browser.textOf(".state .said")).containsPattern("as of \\d{4}-\\d\\d-\\d\\d ");
        assertThat(browser.textOf(".outdated:not([hidden])")).isEmpty();

        browser.type(".state .fields input", "cart-2");
        browser.await(".outdated:not([hidden])", "The inputs have changed");

        browser.type(".state .fields input", "cart-1");
        assertThat(browser.textOf(".outdated:not([hidden])")).isEmpty();
    }

    @Test
    void erasureOrDeletion_removesTheResult() throws IOException {
        appendTens("cart-1", 2);
        assertThat(sumOf("stream=cart-1")).isEqualTo("20");
        run("EERASE", "cart-1", "0", "0");
        browser.await(RESULT, "Result removed");

        assertThat(sumOf("")).isEqualTo("10");
        run("ETRIM", "cart-1", "ALL");
        browser.await(RESULT, "Result removed");
    }

    @Test
    void savingUnderAUsedName_asksAboutEachFunctionThatItWouldReplace() throws IOException {
        openState("");
        browser.evaluate("window.prompt = () => 'total'");
        saveAsTotalElsewhere("() => 'first'");

        browser.type(".state textarea", "() => 'mine'");
        browser.click(SAVE);
        browser.await("dialog", "() => 'first'");
        saveAsTotalElsewhere("() => 'second'");
        browser.click("dialog button.main");
        browser.await("body:not(:has(dialog ~ dialog)) dialog", "() => 'second'");
        assertThat(client.call("ESCAN", "$console", "-", "+")).doesNotContain("mine");

        browser.click("dialog button.main");
        browser.await("body:not(:has(dialog)) .save-status", "1 function saved");
        assertThat(client.call("ESCAN", "$console", "+", "-", "COUNT", "1")).contains("mine");

        browser.click(SAVE);
        browser.await("body:not(:has(dialog)) .save-status", "1 function saved");
        assertThat(client.call("ESVER", "$console")).isEqualTo(":2\r\n");
    }

    @Test
    void comparison_namesAnErasedVersionAndRequestsAMissingOne() throws IOException {
        appendTens("cart-1", 3);
        run("EERASE", "cart-1", "0", "0");
        browser.open(server.page() + "#/streams/cart-1?event=2");
        browser.await(".event details.part > summary", "Same payload as version 1");

        change(".compared input", "0");
        browser.await(".event details.part > summary", "Version 0 is erased");
        change(".compared input", "");
        browser.await(".event details.part > summary", "Enter a version");
    }

    private void appendTens(String stream, int events) throws IOException {
        for (int i = 0; i < events; i++) {
            run("EAPPEND", stream, "Added", "{\"n\":10}");
        }
    }

    private void saveAsTotalElsewhere(String code) throws IOException {
        run("EAPPEND", "$console", "FoldSaved", "{\"name\":\"total\",\"code\":\"" + code + "\"}");
    }

    /** Loads the console only once per test, because a load is slow. */
    private void openState(String options) {
        if (isLoaded) {
            browser.evaluate(
                    """
                    new Promise(resolve => {
                        addEventListener('hashchange', () => resolve(), {once: true});
                        location.hash = '#/state?%s';
                    })
                    """
                            .formatted(options));
            return;
        }
        isLoaded = true;
        browser.open(server.page() + "#/state?" + options);
        browser.await("#state-title", "State");
    }

    private String sumOf(String scope) {
        openState(scope + "&run=1&code=" + URLEncoder.encode(SUM, UTF_8));
        browser.await(".state .said", "as of");
        return browser.textOf(RESULT);
    }

    private static void choose(String scope) {
        change(".state .fields select", scope);
    }

    private static void change(String selector, String value) {
        browser.evaluate(
                """
                (e => { e.value = '%s'; e.dispatchEvent(new Event('change')); })(document.querySelector('%s'))
                """
                        .formatted(value, selector));
    }
}
