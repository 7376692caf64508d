package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import java.io.IOException;
import java.time.Duration;

/** Retries a command while small segments roll faster than they are indexed and cataloged. */
final class MailboxRetry {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private MailboxRetry() {}

    static String call(RespClient client, String... command) throws IOException {
        long start = System.nanoTime();
        String reply = client.call(command);
        while (reply.startsWith("-MAILBOXFULL") || reply.startsWith("-TRYAGAIN the stream list")) {
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .as("the wait until the mailbox accepts %s", command[0])
                    .isLessThan(TIMEOUT);
            reply = client.call(command);
        }
        return reply;
    }
}
