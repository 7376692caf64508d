package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that Health, Consumers, Deadlines and Retention say what they omit or only estimate. */
@SystemTest
final class ConsoleCoverageTest {
    private static final String DENIAL = ".coverage .problem p";
    private static final String OMISSION = ".coverage .limitation";
    private static final String GROUPS = "[aria-label='Consumer groups (EFEED, EPSUB)']";
    private static final String GROUPS_CARD = "[aria-label='Consumer groups']";
    private static final String NAMES = "[aria-label='Events by name']";

    private static HeadlessBrowser browser;

    private @TempDir Path directory;
    private ConsoleServer server;
    private RespClient client;

    @BeforeAll
    static void openBrowser() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        browser = new HeadlessBrowser();
        browser.look(1400, 900, /* isDark= */ false);
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (browser != null) {
            browser.close();
        }
    }

    @BeforeEach
    void start() throws IOException {
        StoreOptions store = StoreOptions.defaults().withSegmentSizeBytes(1 << 20);
        LocalNode node = LocalNode.open(NodeOptions.in(directory).withStore(store));
        server = new ConsoleServer(node, AccessControlOptions.OPEN);
        new BackupTimestampFiles(directory).recordSuccess(Instant.now());
        client = server.client();
        client.call("HELLO", "3");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({
        "PARK, 50 events waiting in parked streams",
        "DELAY 3600000, at least 50 events behind"
    })
    void rejectedStream_isABacklogEverywhere(String rejection, String backlog) throws IOException {
        for (int i = 0; i < 50; i++) {
            run("EAPPEND order-1 Placed");
        }
        String poll = "EFEED GROUP billing worker";
        RespReply page = RespReply.parse(run(poll));
        RespReply first = page.get("events").elements().getFirst();
        page =
                RespReply.parse(
                        run(
                                "%s ACK %s REJECT %d %d broken %s"
                                        .formatted(
                                                poll,
                                                page.get("token").text(),
                                                first.get("partition_id").number(),
                                                first.get("partition_sequence").number(),
                                                rejection)));
        run(poll + " ACK " + page.get("token").text());

        open("health");
        browser.await(GROUPS_CARD, "billing: " + backlog);
        browser.await(".notes", "Backlog: " + backlog);
        open("consumers");
        browser.await(GROUPS, backlog);
        browser.await("[aria-label=Subscriptions]", "its group: " + backlog);
        open("consumers?group=billing");
        browser.await("[aria-label=Summary]", backlog);
    }

    @Test
    void pendingEntries_areABacklog() throws IOException {
        for (int i = 0; i < 50; i++) {
            run("XADD jobs * n 1");
        }
        run("XGROUP CREATE jobs packers 0");
        run("XREADGROUP GROUP packers worker STREAMS jobs >");

        open("streams");

        browser.await(GROUPS_CARD, "packers: 50 entries pending");
        assertThat(browser.textOf(GROUPS_CARD)).doesNotContain("behind");
    }

    @ParameterizedTest
    @CsvSource({
        "health, +eerased, .upkeep, packers",
        "consumers, +esubs, .page, packers",
        "deadlines, +info, tbody, cart-1",
        "retention, +eretain, tbody, cart-*"
    })
    void restrictedUser_seesTheWholePage_afterThePrintedCommands(
            String view, String permission, String selector, String text) throws IOException {
        run("EAPPEND cart-1 Opened");
        run("ELATER +1h cart-1 Expired");
        run("XGROUP CREATE cart-1 packers 0");
        run("ERETAIN cart-* FOREVER");
        restrictTheBrowser();

        open(view);
        browser.await(DENIAL, permission);
        browser.await(OMISSION, "streams that you may not read");
        assertThat(browser.textOf("main")).doesNotContain("NOPERM", text);

        runCommandIn(DENIAL);
        browser.evaluate("document.querySelector('.coverage button')?.click()");
        browser.await(".coverage:not(:has(.problem))", "streams that you may not read");
        assertThat(browser.textOf("main")).doesNotContain(text);

        runCommandIn(OMISSION);
        open(view);
        browser.await(selector, text);
        assertThat(browser.textOf(DENIAL)).isEmpty();
    }

    @Test
    void deniedCard_returnsAfterAGrant() throws IOException {
        restrictTheBrowser();
        open("health");
        browser.await(DENIAL, "+eerased");
        assertThat(browser.textOf(".verdict")).isEqualTo("Not everything could be checked");

        runCommandIn(DENIAL);
        browser.evaluate("document.querySelector('.coverage button')?.click()");

        browser.await("[aria-label='Pending deletions']:not([hidden])", "None");
    }

    @Test
    void verdict_isGoodOnlyIfAllStreamsWereChecked() throws IOException {
        FileStore disk = Files.getFileStore(directory);
        assumeTrue(disk.getUsableSpace() > disk.getTotalSpace() / 8, "low disk space is a problem");
        restrictTheBrowser();
        run("ACL SETUSER default +info +esubs +eerased");
        open("health");
        browser.await(OMISSION, "ACL SETUSER default %R~*");
        assertThat(browser.textOf(".verdict")).isEqualTo("Not everything could be checked");

        runCommandIn(OMISSION);
        open("health");

        browser.await(".verdict", "No problems found");
    }

    @Test
    void hiddenGroup_isNotReportedAsMissing() throws IOException {
        run("EFEED GROUP billing worker");
        restrictTheBrowser();
        run("ACL SETUSER default +esubs +info");

        open("consumers?group=billing");

        browser.await(DENIAL, "ACL SETUSER default %R~$group-billing");
        assertThat(browser.textOf("main")).doesNotContain("group has this name");
        runCommandIn(DENIAL);
        browser.click(".refresh");
        browser.await("[aria-label=Summary]", "worker");
    }

    @Test
    void failedRefresh_removesTheTable() throws IOException {
        run("EFEED GROUP billing worker");
        open("consumers");
        browser.await(GROUPS, "billing");

        run("ACL SETUSER default -esubs");

        browser.await(DENIAL, "+esubs");
        assertThat(browser.textOf("main")).doesNotContain("billing");
    }

    @Test
    void countsAfterATrim_areLabelledAsEstimates() throws IOException {
        String appends =
                RespClient.request("EAPPEND", "big-1", "Grown", "x".repeat(1000)).repeat(100);
        for (int batch = 0; batch < 30; batch++) {
            client.sendRaw(appends);
            for (int i = 0; i < 100; i++) {
                assertThat(client.readFrame()).doesNotStartWith("-");
            }
        }
        open("health");
        browser.await(NAMES, "Grown\t3,000");
        browser.await(".tiles", "Events\n3,000");
        assertThat(browser.textOf("main")).doesNotContain("estimate");

        run("ETRIM big-1 KEEP 10");
        open("health");

        browser.await(".tiles", "estimate: may include expired events");
        browser.await(NAMES, "Events (estimate)");
        browser.await(".names", "include trimmed and expired events");
    }

    @Test
    void wrongBrowserClock_makesNothingLate() throws IOException {
        run("ELATER +1h cart-1 Expired");
        open("retention");
        browser.await(".empty:not([hidden])", "No retention policies");
        browser.evaluate("(now => { Date.now = () => now() + 3 * 86_400_000; })(Date.now)");

        browser.click("#views a[href='#/deadlines']");
        browser.await("tbody", "cart-1");
        assertThat(browser.textOf("tbody")).doesNotContain("overdue");

        browser.click("#views a[href='#/health']");
        browser.await(".tiles", "Partitions");
        browser.await("[aria-label='Last successful backup'] span:not(.warning)", "ago");
        assertThat(browser.textOf(".notes")).doesNotContain("backup");
    }

    @Test
    void newPolicy_namesThePolicyThatAnotherUserHasJustSet() throws IOException {
        open("retention");
        browser.await(".empty:not([hidden])", "No retention policies");
        run("ERETAIN cart-* FOREVER");

        browser.type(".rule [name=pattern]", "cart-*");
        browser.type(".rule [name=count]", "3");
        browser.click(".rule button");

        browser.await("dialog", "instead of all events");
    }

    @Test
    void policyForOtherStreams_namesThePermissionToAppend() throws IOException {
        restrictTheBrowser();
        run("ACL SETUSER default +eretain +etrim +info");
        open("retention");
        browser.await(OMISSION, "streams that you may not read");
        browser.type(".rule [name=pattern]", "cart-*");
        browser.type(".rule [name=count]", "3");
        browser.click(".rule button");
        browser.await(".problem p", "ACL SETUSER default %W~cart-*");

        runCommandIn(".problem p");
        browser.click(".rule button");

        browser.await("dialog", "will keep events for 3 days");
    }

    /** The browser is the user {@code default}, so the client continues as another user. */
    private void restrictTheBrowser() throws IOException {
        run("ACL SETUSER admin on >secret ~* +@all");
        run("AUTH admin secret");
        run("ACL SETUSER default resetkeys -@all ~order-* +@read +@connection");
    }

    private void runCommandIn(String selector) throws IOException {
        String message = browser.textOf(selector);
        run(message.substring(message.indexOf("ACL SETUSER")));
    }

    private String run(String command) throws IOException {
        String reply = client.call(command.split(" "));
        assertThat(reply).as(command).doesNotStartWith("-");
        return reply;
    }

    private void open(String view) {
        browser.open(server.page() + "#/" + view);
    }
}
