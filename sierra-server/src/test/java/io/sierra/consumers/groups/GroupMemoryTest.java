package io.sierra.consumers.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests what clients see when {@code EPSUB} consumer groups reach their memory limits. */
@IntegrationTest
final class GroupMemoryTest {
    private static final String NAME = "n".repeat(1000);

    @Test
    void groupsBeyondTheBudget_areRejected_untilMembersLeave() throws Exception {
        try (RealServer server = new RealServer(settings -> settings.memoryBytes = 512 << 10);
                RespClient other = server.connect()) {
            String unused = stateMemory(other);
            try (RespClient client = server.connect()) {
                client.call("HELLO", "3");
                String reply = "";
                for (int i = 0; i < 100 && !reply.startsWith("-"); i++) {
                    reply = join(client, "g" + i);
                }
                assertThat(reply).startsWith("-OOM").contains("limits.memory_bytes");
                assertThat(other.call("ESUBS", "GROUPS")).contains("g0");
            }

            while (!stateMemory(other).equals(unused)) {
                PollingSupport.pause();
            }
            other.call("HELLO", "3");
            assertThat(join(other, "later")).startsWith("+");
        }
    }

    @Test
    void storedStateThatIsTooLarge_makesOnlyItsGroupUnavailable_andCanBeDeleted() throws Exception {
        try (RealServer server = RealServer.withLongSegments();
                RespClient client = server.connect()) {
            server.appendUnchecked(
                    "$group-large",
                    GroupManager.stateStreamOf("large").defaultPartitionKey(),
                    SystemStreamWriteGuard.GROUP_CHANGED,
                    "[" + "{},".repeat(400_000) + "{}]");
            client.call("HELLO", "3");

            assertThat(join(client, "large")).startsWith("-OOM").contains("EGROUP");
            assertThat(call(client, "ESUBS", "GROUPS")).isEqualTo("*0\r\n");
            assertThat(client.call("EGROUP", "large", "DELETE")).isEqualTo("+OK\r\n");
            assertThat(join(client, "large")).startsWith("+");
        }
    }

    @Test
    void listsThatWouldBeTooLarge_fail() throws Exception {
        try (RealServer server = new RealServer(settings -> settings.memoryBytes = 512 << 10);
                RespClient client = server.connect()) {
            client.call("HELLO", "3", "SETNAME", NAME);
            for (int i = 0; i < 70; i++) {
                assertThat(call(client, "ESUB", "stream")).startsWith("+");
            }

            assertThat(call(client, "ESUBS")).startsWith("-OOM the reply would exceed");
        }
    }

    private static String stateMemory(RespClient client) throws IOException {
        return client.call("INFO", "memory")
                .lines()
                .filter(line -> line.startsWith("state_memory:"))
                .findFirst()
                .orElseThrow();
    }

    private static String join(RespClient client, String group) throws IOException {
        return call(client, "EPSUB", "*", "WINDOW", "1", "WITH", "GROUP", group);
    }

    /** Returns the reply to a command, skipping pushes. */
    private static String call(RespClient client, String... command) throws IOException {
        String frame = client.call(command);
        while (frame.startsWith(">")) {
            frame = client.readFrame();
        }
        return frame;
    }
}
