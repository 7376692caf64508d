package io.sierra.year;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** A client that retries after temporary errors. The words of a command are separated by spaces. */
final class Connection implements AutoCloseable {
    private static final int PIPELINE_COMMANDS = 100;
    private static final Duration RETRY_TIME = Duration.ofMinutes(1);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(10);

    private final RespClient client;

    Connection(InetSocketAddress address) throws IOException {
        client = new RespClient(address);
        call("HELLO 3");
    }

    RespReply call(String command) throws IOException {
        return pipeline(List.of(command)).getFirst();
    }

    /** Sends commands that do not depend on each other, and that may be repeated. */
    List<RespReply> pipeline(List<String> commands) throws IOException {
        List<RespReply> replies = new ArrayList<>();
        for (int first = 0; first < commands.size(); first += PIPELINE_COMMANDS) {
            replies.addAll(
                    send(
                            commands.subList(
                                    first, Math.min(commands.size(), first + PIPELINE_COMMANDS))));
        }
        for (int i = 0; i < replies.size(); i++) {
            if (replies.get(i).isError()) {
                replies.set(i, retry(commands.get(i), replies.get(i)));
            }
        }
        return replies;
    }

    private List<RespReply> send(List<String> commands) throws IOException {
        StringBuilder requests = new StringBuilder();
        commands.forEach(command -> requests.append(RespClient.request(command.split(" ", -1))));
        client.sendRaw(requests.toString());
        List<RespReply> replies = new ArrayList<>();
        for (int i = 0; i < commands.size(); i++) {
            replies.add(RespReply.read(client));
        }
        return replies;
    }

    private RespReply retry(String command, RespReply error) throws IOException {
        long endNanos = System.nanoTime() + RETRY_TIME.toNanos();
        boolean mayBeStored = false;
        RespReply reply = error;
        while (reply.isError()) {
            String code = reply.text().split(" ", 2)[0];
            if (mayBeStored && code.equals("WRONGVER")) {
                break; // the first attempt has succeeded
            }
            mayBeStored |= ErrorCode.isOutcomeUnknown(code);
            boolean mayRetry = ErrorCode.isTemporary(code) || ErrorCode.isOutcomeUnknown(code);
            if (!mayRetry || System.nanoTime() - endNanos > 0) {
                throw new AssertionError(command + " failed: " + reply.text());
            }
            LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            reply = send(List.of(command)).getFirst();
        }
        return reply;
    }

    /**
     * Reads a feed up to its end, and returns the token. An empty token starts at the beginning.
     */
    String readFeed(String token, String filter, Consumer<RespReply> receiver) throws IOException {
        RespReply page = call("EFEED AFTER " + token + " " + filter);
        page.events().forEach(receiver);
        while (!page.get("caught_up").bool()) {
            page = call("EFEED AFTER " + page.get("token").string() + " " + filter);
            page.events().forEach(receiver);
        }
        return page.get("token").string();
    }

    /** Polls as a new consumer until a page has events. */
    void readFirstPage(String options) throws IOException {
        RespReply page = call("EFEED FROM START " + options);
        while (page.events().isEmpty()) {
            assertThat(page.get("caught_up").bool()).as("the feed has no events").isFalse();
            page = call("EFEED AFTER " + page.get("token").string() + " " + options);
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
