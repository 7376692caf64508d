package io.sierra.server.commands;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.ConsumerPosition;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Delays a subscription or poll while a {@link DivergenceCheck} runs on a virtual thread. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class DivergencePrecheck implements AsyncRequestPrecheck {
    private boolean isRunning = true;
    private @Nullable String error;

    private DivergencePrecheck() {}

    /** Resumes the connection when the check has finished. */
    static DivergencePrecheck start(
            DivergenceCheck check, List<ConsumerPosition> positions, ClientConnection connection) {
        DivergencePrecheck precheck = new DivergencePrecheck();
        Thread.startVirtualThread(() -> {
            String found = errorOf(check, positions);
            connection.resumeAfter(() -> precheck.onDone(found));
        });
        return precheck;
    }

    private static @Nullable String errorOf(
            DivergenceCheck check, List<ConsumerPosition> positions) {
        try {
            return check.errorOf(positions);
        } catch (IOException | RuntimeException | Error e) { // the client must get a reply
            return ErrorReplies.of(ReadExceptionMapper.toFailure(e));
        }
    }

    private void onDone(@Nullable String found) {
        isRunning = false;
        error = found;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public void requirePassed() {
        CommandRejectedException.throwIfPresent(error);
    }
}
