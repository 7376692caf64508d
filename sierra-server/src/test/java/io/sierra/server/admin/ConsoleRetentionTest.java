package io.sierra.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests trimming and retention policies in the console. */
@SystemTest
final class ConsoleRetentionTest extends ConsoleBrowserFixture {
    private static final String STREAM = "<b>größe";

    @BeforeEach
    void appendEvents() throws IOException {
        for (int i = 0; i < 5; i++) {
            client.callWithText("EAPPEND", STREAM, "Named", "number " + i);
        }
    }

    private static void choose(String selector, String value) {
        browser.evaluate(
                "(e => { e.value = '%s'; e.dispatchEvent(new Event('change')); })(document.querySelector('%s'))"
                        .formatted(value, selector));
    }

    @Test
    void trim_deletesExactlyTheEventsNamedInTheDialog() throws IOException {
        browser.open(server.page() + "#/streams/" + URLEncoder.encode(STREAM, UTF_8));
        browser.await(".timeline .trim:not([hidden])", "Trim");

        browser.click(".timeline .trim");
        browser.await("dialog", "No events will be deleted.");
        browser.type("dialog [name=number]", "2");
        assertThat(browser.textOf("dialog"))
                .contains(
                        "Permanently delete 3 events?",
                        "In " + STREAM + ", versions 0 to 2 will be permanently deleted.",
                        "2 events will remain.");
        assertThat(browser.textOf("dialog button.main:disabled")).isEqualTo("Trim 3 events");
        client.callWithText("EAPPEND", STREAM, "Named", "number 5");
        browser.type("dialog [name=stream]", STREAM);

        browser.click("dialog button.main");
        browser.await(".timeline .said", "3 events");
        browser.await(".pane:first-child .row[aria-current]", "3 events");

        browser.click(".timeline .erase");
        browser.await("dialog", "which now has 3 events");
        browser.click("dialog button[type=button]");
        browser.click(".timeline .trim");
        browser.await("dialog", "No events will be deleted.");
        browser.type(
                "dialog [name=number]", "-1"); // an invalid hidden field must not block the form
        choose("dialog select", "all");
        assertThat(browser.textOf("dialog")).contains("versions 3 to 5", "snapshots");
        browser.type("dialog [name=stream]", STREAM);
        browser.click("dialog button.main");

        browser.await(".timeline .said", "This stream has no events.");
        assertThat(client.callWithText("ESLIFE", STREAM)).contains("begins\r\n:6\r\n");
    }

    @Test
    void trimBeyondTheLastVersion_cannotBeConfirmed() {
        browser.open(server.page() + "#/streams/" + URLEncoder.encode(STREAM, UTF_8));
        browser.await(".timeline .trim:not([hidden])", "Trim");
        browser.click(".timeline .trim");
        browser.await("dialog", "No events will be deleted.");
        choose("dialog select", "before");
        browser.type("dialog [name=stream]", STREAM);

        browser.type("dialog [name=number]", "1798002956759");
        assertThat(browser.textOf("dialog")).contains("ends at version 4", "not a timestamp");
        assertThat(browser.textOf("dialog button.main:disabled")).isEqualTo("Trim 0 events");

        browser.type("dialog [name=number]", "5");
        assertThat(browser.textOf("dialog button.main:enabled")).isEqualTo("Trim 5 events");
    }

    @Test
    void mistypedPattern_submittedTwice_opensOneDialogWithAWarning() {
        browser.open(server.page() + "#/retention");
        browser.await(".empty:not([hidden])", "No retention policies");
        browser.type(".rule [name=pattern]", "grösse*");
        choose(".rule select", "forever");

        browser.evaluate(
                "(b => { b.click(); b.click(); })(document.querySelector('.rule button'))");

        browser.await("dialog .unmatched", "no existing stream");
        browser.type("dialog input", "grösse*");
        browser.click("dialog button.main");
        browser.await("body:not(:has(dialog)) tbody", "grösse*");
    }

    @Test
    void idlePolicy_isDescribedAsDeletingWholeStreams() {
        browser.open(server.page() + "#/retention");
        browser.await(".empty:not([hidden])", "No retention policies");
        browser.type(".rule [name=pattern]", STREAM);
        choose(".rule select", "idle");
        browser.type(".rule [name=count]", "30");

        browser.click(".rule button");

        browser.await(
                "dialog .preview", "each stream as a whole once it has been idle for 30 days");
        browser.type("dialog input", STREAM);
        browser.click("dialog button.main");
        browser.await("tbody", "each stream until it has been idle for 30 days");
    }

    @Test
    void clockJump_showsHowToResumeRetention() throws Exception {
        Files.writeString(directory.resolve("clock.txt"), "corrupt"); // treated as a clock jump
        client.call("ERETAIN", "t-*", "DAYS", "3");
        browser.open(server.page() + "#/health");
        browser.await(".notes", "send ERETAIN CLOCK");

        browser.open(server.page() + "#/retention");
        browser.await(".paused:not([hidden])", "send ERETAIN CLOCK");
    }

    @Test
    void retentionPolicies_areAddedAndRemovedAfterConfirmation() throws IOException {
        String pattern = "<b>grö*";
        client.callWithText("XADD", "客户", "MAXLEN", "5", "*", "a", "1");
        browser.open(server.page() + "#/retention");
        browser.await(".empty:not([hidden])", "No retention policies");
        browser.await(".untrimmed:not([hidden])", "ignored XADD trim options for 1 stream.");

        browser.type(".rule [name=pattern]", "$users");
        choose(".rule select", "forever");
        browser.click(".rule button");
        browser.await(".page .problem", "must not begin with $");

        browser.type(".rule [name=pattern]", pattern);
        browser.click(".rule button");
        browser.await("dialog", pattern + " will keep all events.");
        assertThat(browser.textOf("dialog .preview")).contains("applies to 1 stream.");
        browser.type("dialog input", pattern);
        browser.click("dialog button.main");
        browser.await("tbody", pattern);

        client.call(
                "EMAPPEND %s plain A plain A plain A"
                        .formatted(StreamId.of("plain").defaultPartitionKey())
                        .split(" "));
        browser.type(".rule [name=pattern]", "*");
        choose(".rule select", "events");
        browser.type(".rule [name=count]", "1");
        browser.click(".rule button");
        browser.await("dialog", "Add a policy for all streams?");
        assertThat(browser.textOf("dialog .warning"))
                .contains("It deletes 2 events of 1 stream, dated ", ": plain.");
        assertThat(RespReply.parse(client.call("ERETAIN")).elements()).hasSize(1);
        browser.type("dialog input", "*");
        browser.click("dialog button.main");
        browser.await(".page .said", "2 policies, 0 events expired");

        browser.evaluate(
                "[...document.querySelectorAll('tbody tr')].find(row =>"
                        + " row.innerText.startsWith('<b>')).querySelector('button').click()");
        browser.await(
                "dialog",
                "follows the policy *, which keeps the newest 1 event. All other events will be"
                        + " permanently deleted.");
        assertThat(browser.textOf("dialog .preview")).contains("4 events of 1 stream", STREAM);
        browser.click("dialog button.main");
        browser.await(".page .said", "1 policy,");
    }
}
