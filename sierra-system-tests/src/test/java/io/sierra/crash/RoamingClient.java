package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client that knows all nodes of a cluster. It uses one of them, and another one if that does not
 * answer. For one thread at a time.
 */
final class RoamingClient implements AutoCloseable {
    private static final int REST_MILLIS = 10;

    /** Most doublings of the timeout: on a slow machine no reply might ever come within it. */
    private static final int MAX_DOUBLINGS = 4;

    /** Silent nodes in a row after which the timeout doubles. */
    private static final int TIMEOUTS_OF_DOUBLING = 3;

    private final List<InetSocketAddress> nodes;
    private final SplittableRandom random;
    private final int timeoutMillis;
    private int timeoutsInARow;
    private int node;
    private long connections;
    private @Nullable Connection connection;

    /**
     * Creates a client without a connection.
     *
     * @param timeoutMillis silence after which it gives up a node
     */
    RoamingClient(List<InetSocketAddress> nodes, SplittableRandom random, int timeoutMillis) {
        this.nodes = List.copyOf(nodes);
        this.random = random;
        this.timeoutMillis = timeoutMillis;
        this.node = random.nextInt(nodes.size());
    }

    /** Receives the replies to several commands. */
    interface ReplyHandler {
        /** Called with the reply to the command at this index. */
        void onReply(int index, RespValue reply) throws IOException;
    }

    /** Index of the present node. */
    int node() {
        return node;
    }

    /** Number of the present connection; the next one may be to another node. */
    long connections() {
        return connections;
    }

    /** Returns the reply to a command, or null if there is none: the outcome is unknown. */
    @Nullable RespValue call(Object... words) throws InterruptedException {
        RespValue[] answer = new RespValue[1];
        callAll(List.<Object[]>of(words), (_, reply) -> answer[0] = reply);
        return answer[0];
    }

    /** Sends commands together; those without a reply have an unknown outcome. */
    void callAll(List<Object[]> commands, ReplyHandler handler) throws InterruptedException {
        try {
            Connection open = connection;
            if (open == null) {
                int doublings = Math.min(timeoutsInARow / TIMEOUTS_OF_DOUBLING, MAX_DOUBLINGS);
                open = new Connection(nodes.get(node), timeoutMillis << doublings);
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
            move();
            TimeUnit.MILLISECONDS.sleep(REST_MILLIS);
        }
    }

    void move() {
        close();
        if (nodes.size() > 1) {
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
