package io.sierra.server.commands;

import io.sierra.server.connection.RefusedException;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the commands of a transaction whose MULTI was rejected. These commands would otherwise
 * run one by one, without their checks. A client that has read the error may continue without a
 * transaction, so the rejections begin only if the client has pipelined a command or sends ECHECK.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class RejectedTransaction {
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
                    throw new RefusedException(error);
                }
                error = null;
            }
            default -> {
                isContinued |= command.name().equals("echeck");
                if (isContinued) {
                    throw new RefusedException(error);
                }
            }
        }
    }
}
