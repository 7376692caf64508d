package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.server.connection.ClientConnection;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.concurrent.TimeUnit;

/**
 * Delays a command that starts at LATEST until this node has caught up with the leaders. Otherwise
 * the command could deliver events that its client has already seen on another node.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class LatestPositionWaiter implements Precheck {
    /** Timeout for the leaders' replies. Client libraries time out after 500 ms. */
    private static final long TIMEOUT_MILLIS = 300;

    private final ClientConnection connection;
    private int pendingReplies;

    private LatestPositionWaiter(ClientConnection connection, int partitionCount) {
        this.connection = connection;
        this.pendingReplies = partitionCount;
    }

    /** Asks the leaders for the ends of the partitions that the command reads from LATEST. */
    static LatestPositionWaiter start(int[] partitionIds, Node node, ClientConnection connection) {
        LatestPositionWaiter waiter = new LatestPositionWaiter(connection, partitionIds.length);
        for (int id : partitionIds) {
            node.readIndex(id, (_, _) -> connection.resumeAfter(() -> waiter.pendingReplies--));
        }
        var _ =
                connection
                        .eventLoop()
                        .schedule(waiter::onTimeout, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        return waiter;
    }

    private void onTimeout() {
        if (isRunning()) {
            connection.resumeAfter(() -> pendingReplies = 0);
        }
    }

    @Override
    public boolean isRunning() {
        return pendingReplies > 0;
    }
}
