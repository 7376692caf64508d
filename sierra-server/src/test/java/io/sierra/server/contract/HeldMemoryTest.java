package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests commands whose state or reply is much larger than the command. */
@IntegrationTest
final class HeldMemoryTest extends AbstractServerTest<RealServer> {
    private static final String PADDING = "x".repeat(200);

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer(settings -> settings.memoryBytes = 1 << 20);
    }

    @Test
    void users_areLimited_butCanStillBeRestrictedAndDeleted() throws IOException {
        String reply = "+OK\r\n";
        for (int i = 0; i < 100 && reply.startsWith("+"); i++) {
            reply = client.call("ACL", "SETUSER", "u" + i, "on", "~" + PADDING.repeat(10));
        }
        assertThat(reply).startsWith("-OOM").contains("limits.memory_bytes");

        assertThat(client.call("ACL", "SETUSER", "u0", "off", "-eappend")).isEqualTo("+OK\r\n");
        assertThat(client.call("ACL", "DELUSER", "u0")).isEqualTo(":1\r\n");
        assertThat(client.call("ACL", "SETUSER", "new", "on")).isEqualTo("+OK\r\n");
    }

    @Test
    void patternsOfOneCommand_areRejectedTogether_ifTheirSubscriptionsDoNotFit()
            throws IOException {
        assertThat(call("PSUBSCRIBE", 100, i -> "sierra:stream:" + i + "*"))
                .contains("limits.memory_bytes");

        assertThat(client.call("PUBSUB", "NUMPAT")).isEqualTo(":0\r\n");
        assertThat(client.call("ESUBS")).isEqualTo("*0\r\n");
    }

    @Test
    void eventNamesOfSubscriptions_countAgainstTheBudget() throws IOException {
        client.call("HELLO", "3");
        String reply = "";
        for (int i = 0; i < 50 && !reply.startsWith("-"); i++) {
            reply = call("ESUB s WITH NAMES 200", 200, name -> name + PADDING);
            while (reply.startsWith(">")) {
                reply = client.readFrame();
            }
        }

        assertThat(reply).contains("limits.memory_bytes");
    }

    @Test
    void keys_failsIfTheReplyDoesNotFit() throws IOException {
        for (int batch = 0; batch < 3; batch++) {
            String prefix = batch + PADDING;
            assertThat(
                            call(
                                    "EMAPPEND 550e8400-e29b-41d4-a716-446655440000",
                                    400,
                                    i -> i % 2 == 0 ? prefix + i : "E"))
                    .startsWith("*");
        }

        assertThat(client.call("KEYS", "*")).startsWith("-OOM").contains("use SCAN");
        assertThat(client.call("KEYS", "0*")).startsWith("*200\r\n");
    }

    @Test
    void commandDocs_limitsTheNumberOfNames() throws IOException {
        assertThat(call("COMMAND DOCS", 1001, _ -> "epsub")).startsWith("-ERR at most 1000");
    }

    private String call(String start, int count, IntFunction<String> argument) throws IOException {
        return client.call(
                Stream.concat(
                                Stream.of(start.split(" ", -1)),
                                IntStream.range(0, count).mapToObj(argument))
                        .toArray(String[]::new));
    }
}
