package io.sierra.server.commands.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class EraseCommandTest {
    /** The node may lack events of the stream, so reporting 0 erased events could be wrong. */
    @Test
    void erase_withoutALeader_isRejected() throws IOException {
        Failure failure = new Failure.NoLeader(3);
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            server.node.follow((receiver, _) -> receiver.onResult(0, failure));

            assertThat(client.callWithText("EERASE", "客户-1", "-", "+"))
                    .isEqualTo("-" + ErrorReplies.of(failure) + "\r\n");
        }
    }
}
