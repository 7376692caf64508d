package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A cluster client that connects to one node at a time, and fails over when that node does not
 * reply. Not thread-safe.
 */
final class FailoverClient implements AutoCloseable {
    private static final int RETRY_DELAY_MILLIS = ScenarioScale.choose(100, 10);
    private static final int RETRY_TIMEOUT_SECONDS = 90;

    /** Limits the doubling of the timeout, without which a slow machine might never get a reply. */
    private static final int MAX_DOUBLINGS = 4;

    /** Consecutive timeouts after which the timeout doubles. */
    private static final int TIMEOUTS_PER_DOUBLING = 3;

    private final List<InetSocketAddress> nodes;
    private final SplittableRandom random;
    private final int timeoutMillis;
    private int timeoutsInARow;
    private int node;
    private boolean isPinned;
    private long connections;
    private @Nullable ScenarioConnection connection;

    /**
     * Creates a client, which connects on first use.
     *
     * @param timeoutMillis read timeout after which the client fails over
     */
    FailoverClient(List<InetSocketAddress> nodes, SplittableRandom random, int timeoutMillis) {
        this.nodes = List.copyOf(nodes);
        this.random = random;
        this.timeoutMillis = timeoutMillis;
        this.node = random.nextInt(nodes.size());
    }

    interface ReplyHandler {
        /** Called with the reply to the command at this index. */
        void onReply(int index, RespValue reply) throws IOException;
    }

    /** Makes a new client connect only to one node. */
    FailoverClient pinnedTo(int index) {
        node = index;
        isPinned = true;
        return this;
    }

    int node() {
        return node;
    }

    /** Returns the number of connections opened so far, which identifies the current connection. */
    long connections() {
        return connections;
    }

    /** Returns the reply to a command, or null if none arrived and the outcome is unknown. */
    @Nullable RespValue call(Object... words) throws InterruptedException {
        RespValue[] answer = new RespValue[1];
        callAll(List.<Object[]>of(words), (_, reply) -> answer[0] = reply);
        return answer[0];
    }

    /** Repeats an idempotent command until it succeeds. */
    RespValue callWithRetry(List<Object> command) throws InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(RETRY_TIMEOUT_SECONDS);
        while (true) {
            RespValue reply = call(command.toArray());
            if (reply != null && !(reply instanceof RespValue.Failed)) {
                return reply;
            }
            require(
                    !deadline.isExpired() && !isFinal(reply),
                    "%s %s is answered with %s",
                    command.get(0),
                    command.get(1),
                    reply);
            TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
        }
    }

    private static boolean isFinal(@Nullable RespValue reply) {
        return reply instanceof RespValue.Failed rejection
                && !ErrorCode.isTemporary(rejection.code())
                && !ErrorCode.isOutcomeUnknown(rejection.code());
    }

    /** Sends commands in one pipeline. A command that gets no reply has an unknown outcome. */
    void callAll(List<Object[]> commands, ReplyHandler handler) throws InterruptedException {
        try {
            ScenarioConnection open = connection;
            if (open == null) {
                int doublings = Math.min(timeoutsInARow / TIMEOUTS_PER_DOUBLING, MAX_DOUBLINGS);
                open = new ScenarioConnection(nodes.get(node), timeoutMillis << doublings);
                connection = open;
                connections++;
            }
            for (int i = 0; i < commands.size(); i++) {
                int index = i;
                open.send(reply -> handler.onReply(index, reply), commands.get(i));
            }
            open.awaitReplies();
            timeoutsInARow = 0;
        } catch (IOException e) {
            timeoutsInARow += e instanceof SocketTimeoutException ? 1 : 0;
            failOver();
            TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
        }
    }

    void failOver() {
        close();
        if (!isPinned && nodes.size() > 1) {
            node = (node + 1 + random.nextInt(nodes.size() - 1)) % nodes.size();
        }
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
