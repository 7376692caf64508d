package io.sierra.server.commands;

import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of a client command. {@code commands.json} gives the command's class,
 * documentation and ACL categories. One instance serves all clients, so it must be stateless.
 */
public interface ServerCommand {
    /** A command that is not allowed between MULTI and EXEC. */
    interface NonTransactional extends ServerCommand {
        @Override
        default String transactionRejectionHint() {
            return "";
        }
    }

    /**
     * Parses the arguments into a request. Must have no side effects, because the request may be
     * deferred, or be parsed only for its {@link Request#streams}.
     *
     * @throws io.sierra.server.resp.CommandRejectedException if the arguments are invalid
     */
    Request parse(ArgumentCursor words, CommandDispatcher client);

    /**
     * Returns null if the command is allowed in a transaction, or else a hint (possibly empty) to
     * add to the error. Commands that block or send several replies are not allowed.
     */
    default @Nullable String transactionRejectionHint() {
        return null;
    }

    default boolean runsImmediatelyInTransaction() {
        return false;
    }

    /** Returns true if requests after EXEC may run before this queued command. */
    default boolean allowsLaterRequestsToRunFirst() {
        return false;
    }

    default boolean isAllowedInSubscriberMode() {
        return false;
    }

    /** Returns true if the request shows the user accounts, which must then be current. */
    default boolean readsUsers(Arguments request) {
        return false;
    }

    /** Returns false if the slow log must omit the command altogether. */
    default boolean isLoggedIfSlow() {
        return true;
    }
}
