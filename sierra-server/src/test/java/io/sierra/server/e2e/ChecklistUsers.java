package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The users of the production checklist. */
final class ChecklistUsers {
    private ChecklistUsers() {}

    /** Creates the users, and returns the URL with which the application connects. */
    static String createOn(ServerProcess server) throws IOException {
        try (RespClient client = new RespClient(server.address())) {
            for (String line : Files.readAllLines(Path.of("../docs/operate/checklist.md"))) {
                if (line.startsWith("ACL SETUSER")) {
                    assertThat(client.call(line.split(" "))).isEqualTo("+OK\r\n");
                }
            }
        }
        return "redis://shop:shop-secret@127.0.0.1:" + server.address().getPort();
    }
}
