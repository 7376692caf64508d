package io.sierra.server.commands;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delays a request until a read barrier has passed: a subscription or poll that starts at {@code
 * LATEST}, or a command that shows the users.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadBarrierPrecheck implements AsyncRequestPrecheck {
    private final ClientConnection connection;
    private final boolean isPubSub;

    private boolean isRunning = true;
    private @Nullable Failure failure;

    private ReadBarrierPrecheck(ClientConnection connection, boolean isPubSub) {
        this.connection = connection;
        this.isPubSub = isPubSub;
    }

    /**
     * Resumes the connection when the barrier completes.
     *
     * @param isPubSub whether a failure also closes the connection, because pub/sub libraries
     *     subscribe again only after they reconnect
     */
    static ReadBarrierPrecheck await(
            CompletableFuture<@Nullable Failure> barrier,
            ClientConnection connection,
            boolean isPubSub) {
        ReadBarrierPrecheck check = new ReadBarrierPrecheck(connection, isPubSub);
        var _ = barrier.thenAccept(result -> connection.resumeAfter(() -> check.onDone(result)));
        return check;
    }

    private void onDone(@Nullable Failure result) {
        isRunning = false;
        failure = result;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public void requirePassed() {
        if (failure == null) {
            return;
        }
        if (isPubSub) {
            connection.closeAfterReplies();
        }
        throw new CommandRejectedException(failure);
    }
}
