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
 * Delays a command that begins at LATEST until readers of this node see all that was confirmed
 * before it on any node. Else it would begin with events that its client knows from another node.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class LatestStart {
    /** Longest wait for answers of other nodes: client libraries give up at 500. */
    private static final long PATIENCE_MILLIS = 300;

    private final Node node;
    private final ClientConnection connection;
    private @Nullable Search search;
    private boolean isFound;

    LatestStart(Node node, ClientConnection connection) {
        this.node = node;
        this.connection = connection;
    }

    /**
     * Whether a command may be carried out now. If not, the connection is touched once it may, and
     * has to ask again.
     *
     * @param partitions that the command reads from LATEST on
     */
    boolean isReached(Supplier<IntStream> partitions) {
        if (isFound || node.seesLatest()) {
            isFound = false;
            return true;
        }
        int[] ids = partitions.get().toArray();
        if (ids.length > 0) {
            begin(ids);
        }
        return ids.length == 0;
    }

    private void begin(int[] partitionIds) {
        Search begun = new Search(partitionIds.length);
        search = begun;
        for (int id : partitionIds) {
            node.readIndex(id, (_, _) -> begun.tell());
        }
        var _ = connection.eventLoop().schedule(begun::end, PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Whether a command waits. */
    boolean isSearching() {
        return search != null;
    }

    /** Forgets the command that waits. */
    void drop() {
        search = null;
        isFound = false;
    }

    /** Search for the ends of some partitions. It comes to the event loop once for each answer. */
    private final class Search implements Completion {
        private int missing;

        private Search(int partitions) {
            missing = partitions;
        }

        private void end() {
            if (search == this) {
                missing = 0;
                tell();
            }
        }

        /** Any thread. */
        private void tell() {
            connection.completions().completed(this);
            connection.completions().flush();
        }

        @Override
        public void onEventLoop() {
            missing--;
            if (search == this && missing <= 0) {
                search = null;
                isFound = true;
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
