package io.sierra.server.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TransactionTest {
    private static final Set<String> NEVER_QUEUED =
            Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    /** Covers every command, because an immediate reply would shift all later replies. */
    @Test
    void commandInsideMulti_isQueuedOrRejected() throws IOException {
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            client.call("MULTI");
            List<String> others = new ArrayList<>(CommandTable.load().names());
            others.removeAll(NEVER_QUEUED);
            for (String name : others) {
                for (String[] request :
                        new String[][] {
                            {name}, {name, "1"}, {name, "1", "1"}, {name, "a", "0", "+"}
                        }) {
                    assertThat(client.call(request)).as(name).matches("(?s)\\+QUEUED.*|-.*");
                }
            }
        }
    }
}
