package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the list of pending deadlines in the console. */
@SystemTest
final class ConsoleDeadlinesTest {
    @Test
    void deadlines_areListedAsText_pageByPage(@TempDir Path directory) throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser();
                ConsoleServer server = new ConsoleServer(directory, AccessControlOptions.OPEN);
                RespClient client = server.client()) {
            browser.look(1400, 900, /* isDark= */ false);
            for (int i = 100; i <= 201; i++) {
                String stream = "<b>größe-" + i;
                client.callWithText("EAPPEND", stream, "Placed");
                client.callWithText("ELATER", "+1h", stream, "<i>Expired", "<img src=x>");
            }
            client.callWithText("EAPPEND", "<b>größe-100", "Paid");

            browser.open(server.page() + "#/deadlines");
            browser.await("tbody tr:last-child", "größe-200");
            assertThat(browser.textOf("tbody tr"))
                    .contains("<b>größe-101", "<i>Expired", "<img src=x>");
            browser.click("a.next");
            browser.await("tbody tr", "größe-201");
            browser.type("[name=prefix]", "other");
            browser.await(".empty:not([hidden])", "No pending deadlines");

            client.callWithText("ELATER", "+2h", "bill-1", "Expired");
            client.callWithText("ELATER", "+1h", "bill-2", "Expired");
            browser.open(server.page() + "#/deadlines?prefix=bill-");
            browser.await(".said", "2 pending deadlines, sorted by due time");
            assertThat(browser.textOf("tbody tr:first-child")).contains("bill-2");
        }
    }
}
