package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console of a server process that freezes, dies or has no plaintext client port. */
@SystemTest
final class ConsoleProcessTest {
    private static final String OUTAGE = "#outage";

    private @TempDir Path directory;
    private final int adminPort = TestPorts.forNodes(1);
    private HeadlessBrowser browser;

    @BeforeEach
    void openBrowser() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        browser = new HeadlessBrowser();
    }

    @AfterEach
    void closeBrowser() throws IOException {
        if (browser != null) {
            browser.close();
        }
    }

    @Test
    void frozenServer_isReportedOnEveryPage_untilItAnswersAgain() throws Exception {
        try (ServerProcess server = start("--client-address=127.0.0.1:0");
                RespClient client = new RespClient(server.address())) {
            client.call("EAPPEND", "order-1", "Placed");
            open("health");
            browser.await(".tiles", "Partitions");

            server.signal("STOP");

            browser.await(OUTAGE, "The server does not answer");
            browser.await(".verdict", "The server does not answer");
            for (String view :
                    List.of(
                            "events",
                            "state",
                            "consumers",
                            "deadlines",
                            "retention",
                            "health",
                            "streams/order-1")) {
                browser.evaluate("location.hash = '#/" + view + "'");
                assertThat(browser.textOf("body"))
                        .as(view)
                        .contains("The server does not answer")
                        .doesNotContain("No problems found", "updating live");
            }
            server.signal("CONT");
            browser.await("main", "Placed");
            awaitEndOfOutage();
        }
    }

    @Test
    void killedServer_isReported_untilItIsBack() throws Exception {
        try (ServerProcess server = start("--client-address=127.0.0.1:0")) {
            open("health");
            browser.await(".tiles", "Partitions");
            server.kill();
            browser.await(OUTAGE, "Reconnecting");
        }
        try (ServerProcess _ = start("--client-address=127.0.0.1:0")) {
            awaitEndOfOutage();
            browser.await(".notes", "The store has no backup");
        }
    }

    @Test
    void serverWithOnlyATlsPort_offersACommandThatReachesIt() throws Exception {
        ProgramAssumptions.assumeInstalled("redis-cli", "the copied command");
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "server");
        try (ServerProcess _ =
                start(
                        "--client-address=off",
                        "--tls-address=127.0.0.1:0",
                        "--tls-certificate=" + identity.certificate(),
                        "--tls-key=" + identity.key())) {
            open("health");
            browser.await(".notes", "The store has no backup");
            String id =
                    browser.evaluate(
                            """
                            (async () => {
                                const {Connection} = await import('/console/connection.js');
                                const connection = await Connection.open(null);
                                return (await connection.call('EAPPEND', 'order-1', 'Placed')).event_id;
                            })()
                            """);
            open("streams");
            browser.await(".streams", "order-1");
            browser.type("input[type=search]", id);
            browser.await(".event h2", "Placed");
            browser.evaluate(
                    "navigator.clipboard.writeText = async text => { window.copied = text; }");

            browser.click(".event header button + button");

            // The certificate is self-signed, so the system does not trust it.
            String command =
                    browser.evaluate("copied")
                            .replace("--tls", "--tls --cacert " + identity.certificate());
            Process cli = new ProcessBuilder("sh", "-c", command).redirectErrorStream(true).start();
            assertThat(new String(cli.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .as(command)
                    .contains("order-1", "Placed");
        }
    }

    private ServerProcess start(String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.add("--dir=" + directory.resolve("data"));
        arguments.add("--admin-address=127.0.0.1:" + adminPort);
        ServerProcess server = ServerLauncher.launch(arguments.toArray(String[]::new));
        server.requireReady();
        return server;
    }

    private void open(String view) {
        browser.open("http://127.0.0.1:%d/#/%s".formatted(adminPort, view));
    }

    private void awaitEndOfOutage() {
        browser.await("body:has(#outage[hidden])", "SierraDB");
    }
}
