package io.sierra.server.commands;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the command table and the reply to {@code COMMAND}. */
@IntegrationTest
class CommandsTest {
    private static final Set<String> WRITES =
            Set.of(
                    "eappend",
                    "emappend",
                    "elater",
                    "xadd",
                    "xgroup",
                    "xreadgroup",
                    "xack",
                    "xnack",
                    "xclaim",
                    "xautoclaim",
                    "eerase",
                    "etrim",
                    "xtrim");

    private static final String UNKNOWN = "-ERR unknown command";

    private final CommandTable table = CommandTable.load();

    @Test
    void commandNames_areCaseInsensitive() throws IOException {
        try (RealServer server = new RealServer()) {
            for (String name : table.names()) {
                String mixed = name.substring(0, 2) + name.substring(2).toUpperCase(Locale.ROOT);
                for (String spelling : List.of(name, name.toUpperCase(Locale.ROOT), mixed)) {
                    assertThat(answer(server, spelling)).doesNotStartWith(UNKNOWN);
                }
            }
            for (String name : List.of("", "eget ", "ege", "egets", "größe")) {
                assertThat(answer(server, name)).startsWith(UNKNOWN);
            }
        }
    }

    private static String answer(RealServer server, String name) throws IOException {
        try (RespClient client = server.connect()) {
            return client.call(name);
        }
    }

    @Test
    void onlyAppendsAndErasures_areFlaggedAsWrites() {
        for (CommandSpec spec : table.all()) {
            List<String> flags = spec.flags();
            assertThat(flags.contains("write"))
                    .as(spec.name())
                    .isEqualTo(WRITES.contains(spec.name()));
            assertThat(flags.contains("write") && flags.contains("readonly")).isFalse();
        }
    }

    /** Each element of the reply starts with the name, arity and flags. */
    @Test
    void commandReply_matchesTheCommandTable() throws IOException {
        try (RealServer server = new RealServer();
                RespClient client = server.connect()) {
            Map<String, RespReply> listed = new HashMap<>();
            for (RespReply command : RespReply.parse(client.call("COMMAND")).elements()) {
                listed.put(command.elements().getFirst().string(), command);
            }
            assertThat(listed.keySet())
                    .containsExactlyInAnyOrderElementsOf(
                            table.all().stream().map(CommandSpec::name).toList());
            for (CommandSpec spec : table.all()) {
                List<RespReply> command = requireNonNull(listed.get(spec.name())).elements();
                assertThat(command.get(1).number()).as(spec.name()).isEqualTo(spec.arity());
                assertThat(command.get(2).elements().stream().map(RespReply::text))
                        .as(spec.name())
                        .containsExactlyElementsOf(spec.flags());
            }
        }
    }

    @Test
    void requestsWithTooFewArguments_areRejected() throws IOException {
        try (RealServer server = new RealServer();
                RespClient client = server.connect()) {
            for (CommandSpec spec : table.all()) {
                int shorter = Math.abs(spec.arity()) - 1;
                if (shorter > 0) {
                    String[] request =
                            Stream.concat(
                                            Stream.of(spec.name()),
                                            Stream.generate(() -> "x").limit(shorter - 1))
                                    .toArray(String[]::new);
                    assertThat(client.call(request)).as("%s", (Object) request).startsWith("-");
                }
            }
        }
    }
}
