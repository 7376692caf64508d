package io.sierra.server.admin;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives a test class one browser, and each test an empty server with a client. */
abstract class ConsoleBrowserFixture {
    static HeadlessBrowser browser;

    @TempDir Path directory;
    ConsoleServer server;
    RespClient client;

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
    void startServer() throws IOException {
        server = new ConsoleServer(directory, AccessControlOptions.OPEN);
        client = server.client();
    }

    @AfterEach
    void stopServer() throws IOException {
        client.close();
        server.close();
    }

    void open(String view) {
        browser.open(server.page() + "#/" + view);
    }

    /** Sends a command, and fails if the server rejects it. */
    void run(String... words) throws IOException {
        String reply = client.callWithText(words);
        if (reply.startsWith("-")) {
            throw new AssertionError(String.join(" ", words) + ": " + reply);
        }
    }
}
