package io.sierra.server.commands;

import io.sierra.cluster.Node;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.Completion;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Delays a command that starts at LATEST until this node has caught up with the leaders. Otherwise
 * the command could deliver events that its client has already seen on another node.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class LatestPositionWaiter {
    /** Timeout for the leaders' replies. Client libraries time out after 500 ms. */
    private static final long TIMEOUT_MILLIS = 300;

    private final Node node;
    private final ClientConnection connection;
    private @Nullable ReadIndexLookup lookup;
    private boolean isCaughtUp;

    LatestPositionWaiter(Node node, ClientConnection connection) {
        this.node = node;
        this.connection = connection;
    }

    /**
     * Returns true if the command may run now. Otherwise the connection is woken later and must
     * call this method again.
     *
     * @param partitions the partitions that the command reads from LATEST
     */
    boolean isReached(Supplier<IntStream> partitions) {
        if (isCaughtUp || node.seesLatest()) {
            isCaughtUp = false;
            return true;
        }
        int[] ids = partitions.get().toArray();
        if (ids.length > 0) {
            begin(ids);
        }
        return ids.length == 0;
    }

    private void begin(int[] partitionIds) {
        ReadIndexLookup started = new ReadIndexLookup(partitionIds.length);
        lookup = started;
        for (int id : partitionIds) {
            node.readIndex(id, (_, _) -> started.signal());
        }
        var _ =
                connection
                        .eventLoop()
                        .schedule(started::onTimeout, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    boolean isSearching() {
        return lookup != null;
    }

    void drop() {
        lookup = null;
        isCaughtUp = false;
    }

    /** Asks the leaders for the end of several partitions. Each reply wakes the event loop. */
    private final class ReadIndexLookup implements Completion {
        private int pendingReplies;

        private ReadIndexLookup(int partitions) {
            pendingReplies = partitions;
        }

        private void onTimeout() {
            if (lookup == this) {
                pendingReplies = 0;
                signal();
            }
        }

        /** Wakes the event loop. May be called from any thread. */
        private void signal() {
            connection.completions().completed(this);
            connection.completions().flush();
        }

        @Override
        public void onEventLoop() {
            pendingReplies--;
            if (lookup == this && pendingReplies <= 0) {
                lookup = null;
                isCaughtUp = true;
            }
        }

        @Override
        public int heldBytes() {
            return 0;
        }

        @Override
        public ClientConnection connection() {
            return connection;
        }
    }
}
