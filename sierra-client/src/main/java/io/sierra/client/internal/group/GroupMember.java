package io.sierra.client.internal.group;

import io.sierra.client.RefusedException;
import io.sierra.client.Subscription.State;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.NodeConnector.OpenedConnection;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.internal.subscription.SubscriptionTask;
import io.sierra.client.resp.RespConnection;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** One worker, with its own thread and connection. Moves to the next node after a failure. */
abstract class GroupMember {
    static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** The read timeout, after which the node is considered dead. All commands can be retried. */
    private static final int READ_TIMEOUT_MILLIS = 5_000;

    private static final long PAUSE_MILLIS = 200;

    /** What a member receives from its pool. {@code onFailure} stops all members. */
    record Callbacks(
            GroupConsumerPool.EventProcessor work,
            CountDownLatch closing,
            Consumer<State> onState,
            Consumer<Throwable> onFailure) {}

    final String name;
    final Callbacks pool;
    private final ClientContext context;

    GroupMember(ClientContext context, String name, Callbacks pool) {
        this.context = context;
        this.name = name;
        this.pool = pool;
    }

    /** Handles events until the member is closed, and then leaves the group. */
    abstract void work(RespConnection connection) throws IOException;

    /** Returns true if a closed member still has to report something to a node. */
    abstract boolean hasUnreported();

    /** Consumes until closed, then tries each node once more to report the last outcome. */
    void run() {
        int node = context.firstNode();
        int finalAttempts = 0;
        while (!isClosed()
                || (hasUnreported() && finalAttempts++ < context.dispatcher().addresses().size())) {
            consumeFrom(context.node(++node));
            pause(PAUSE_MILLIS);
        }
    }

    final boolean isClosed() {
        return pool.closing.getCount() == 0;
    }

    /** Waits for a time, or until the member is closed. */
    final void pause(long millis) {
        try {
            var unused = pool.closing.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            pool.closing.countDown(); // an interrupt stops the member
        }
    }

    /** Stops the members if a handler has failed because of an interrupt. */
    final void stopIfInterrupted(Exception failure) {
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            pool.closing.countDown();
        }
    }

    private void consumeFrom(NodeAddress node) {
        try {
            OpenedConnection opened = context.connector().open(node);
            try (RespConnection connection = opened.connection()) {
                opened.socket().setSoTimeout(READ_TIMEOUT_MILLIS);
                work(connection);
            }
        } catch (IOException e) {
            if (e instanceof NodeConnector.LoginRejectedException
                    && context.connector().unreachable().isLoginRejected()) {
                throw new RefusedException(String.valueOf(e.getMessage()));
            }
            LOG.log(Level.DEBUG, "{0} is lost: {1}", node, e.getMessage());
            pool.onState.accept(SubscriptionTask.waiting(node + ": " + e.getMessage()));
        }
    }
}
