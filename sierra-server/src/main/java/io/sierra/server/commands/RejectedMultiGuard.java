package io.sierra.server.commands;

import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/**
 * Remembers that the server rejected a client's MULTI, and fails the commands that the client meant
 * to be part of that transaction with the same error. They would otherwise execute one by one,
 * neither atomically nor conditionally.
 *
 * <p>A client that has read the error may deliberately continue without a transaction. Commands
 * therefore fail only if the client pipelined them behind the MULTI, or once it sends ECHECK, the
 * version check of a transaction.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class RejectedMultiGuard {
    /** The error of MULTI, until the client ends the transaction. */
    private @Nullable String error;

    private boolean isContinued;

    void begin(String multiError, boolean isPipelined) {
        error = multiError;
        isContinued = isPipelined;
    }

    /**
     * Throws the error of MULTI if the command belongs to the rejected transaction. A login ends
     * the transaction, unless the login is in the middle of the transaction's pipeline.
     *
     * @param isPipelined true if the client has sent more after this command
     */
    void requireOutside(CommandEntry command, boolean isPipelined) {
        if (error == null) {
            return;
        }
        switch (command.name()) {
            case "multi", "exec", "discard", "reset", "quit" -> error = null;
            case "auth", "hello" -> {
                if (isContinued && isPipelined) {
                    throw new CommandRejectedException(error);
                }
                error = null;
            }
            default -> {
                isContinued |= command.name().equals("echeck");
                if (isContinued) {
                    throw new CommandRejectedException(error);
                }
            }
        }
    }
}
