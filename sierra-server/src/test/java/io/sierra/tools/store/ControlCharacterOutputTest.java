package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that names cannot send commands to the terminal in which a tool runs. */
@IntegrationTest
final class ControlCharacterOutputTest {
    @TempDir Path home;

    @Test
    void tools_printNoControlCharactersFromNames() throws IOException {
        Path data = home.resolve("data");
        String stream = "客户\n\u001b[2J";
        Path lines = home.resolve("events.jsonl");
        Files.writeString(
                lines, "{\"stream\":\"s\",\"name\":\"E\",\"event_id\":\"a\\n\\u001b\"}", UTF_8);
        try (RealServer server = RealServer.withSmallSegmentsIn(data);
                RespClient client = server.connect()) {
            client.callWithText("EAPPEND", stream, "größe\u202e");
            String address = "127.0.0.1:" + server.address().getPort();

            assertThat(
                            CommandLineResult.of(
                                            home, "import", lines.toString(), "--address", address)
                                    .err())
                    .contains("a\\n\\u001b");
        }

        assertThat(CommandLineResult.onStore(home, data.toString(), "stats").out())
                .contains("客户\\n\\u001b[2J");
        assertThat(
                        CommandLineResult.onStore(home, data.toString(), "dump", "--stream", stream)
                                .out())
                .contains("base64")
                .doesNotContain("\u001b", "\u202e");
    }
}
