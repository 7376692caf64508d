package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console with a restored store, whose partition sequences jump. */
@SystemTest
final class ConsoleRestoreTest {
    private static final String STREAM = "order-7";

    private static HeadlessBrowser browser;
    private static ConsoleServer server;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (ConsoleServer original =
                        new ConsoleServer(home.resolve("original"), AccessControlOptions.OPEN);
                RespClient client = original.client()) {
            for (int i = 0; i < 3; i++) {
                client.call("EAPPEND", STREAM, "Kept", "needle");
            }
            client.call("ELATER", "+1h", "order-8", "OrderExpired");
            runTool(home, "backup", "target", "--address", original.address());
        }
        runTool(home, "restore", "target", "--dir", "restored");
        server = new ConsoleServer(home.resolve("restored"), AccessControlOptions.OPEN);
        try (RespClient client = server.client()) {
            for (int i = 0; i < 7; i++) {
                client.call("EAPPEND", STREAM, "New", "needle");
            }
        }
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
    void health_namesTheCommandThatEndsEachState() {
        browser.open(server.page() + "#/health");
        browser.await(".notes", "run ERESTORE DEADLINES");

        String problems =
                """
                (async () => {
                    const {serverProblems} = await import('/console/problems.js');
                    const fields = new Map([['sealed', '1'], ['restore_awaits_replicas', '1']]);
                    return serverProblems(fields).map(({sentence}) => sentence).join();
                })()
                """;
        assertThat(browser.evaluate(problems)).contains("ERESTORE UNSEAL", "ERESTORE ONECOPY");
    }

    @Test
    void consumerBeforeTheJump_showsItsLagAndSequence() throws IOException {
        try (RespClient mailer = server.client()) {
            mailer.call("HELLO", "3");
            mailer.call("EPSUB", "*", "FROM", "0", "WINDOW", "1", "WITH", "STREAMPREFIX", STREAM);

            browser.open(server.page() + "#/consumers");

            browser.await("[aria-label=Subscriptions] tbody", "at sequence 1");
            assertThat(browser.textOf("[aria-label=Subscriptions] tbody")).doesNotContain(",000,");
        }
    }

    @Test
    void search_readsAcrossTheJump_andDoesNotCountIt() {
        browser.open(server.page() + "#/health");
        browser.await(".tiles", "Events");
        String search =
                """
                (async () => {
                    const {Connection} = await import('/console/connection.js');
                    const {History} = await import('/console/history.js');
                    const results = [];
                    for (const newestFirst of [false, true]) {
                        const connection = await Connection.open();
                        const history = new History(connection, {find: 'needle', newestFirst}, () => false);
                        await history.more(100, () => {});
                        results.push(history.events.length, history.read <= 10);
                    }
                    return results.join();
                })()
                """;
        assertThat(browser.evaluate(search)).isEqualTo("10,true,10,true");
    }

    private static void runTool(Path home, String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }
}
