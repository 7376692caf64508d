package io.sierra.server.commands;

import io.sierra.server.access.AccessControl;
import io.sierra.server.access.Account;
import io.sierra.server.access.User;
import io.sierra.server.connection.ClientPermissions;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/** Checks the command permissions of clients whose user is restricted or unconfirmed. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class CommandAuthorizer {
    private final CommandDispatcher client;

    /**
     * The version of the user under which all unfinished work began, or null if there are several.
     */
    private @Nullable User userOfWork;

    CommandAuthorizer(CommandDispatcher client) {
        this.client = client;
    }

    /** Notes the current version of the user. Call before each request is authorized. */
    @SuppressWarnings("ReferenceEquality") // each change creates a new user
    void trackUser() {
        Account account = client.permissions().account();
        User user = account == null ? null : account.user();
        if (user != userOfWork) {
            userOfWork = client.isBusy() ? null : user;
        }
    }

    /** The notice of a change can arrive after a request that already had the new permissions. */
    boolean hasOutdatedWork() {
        trackUser();
        return userOfWork == null && client.isBusy();
    }

    /** Returns true if the request may run, or false if it must wait for the users. */
    boolean authorizes(CommandEntry command, Arguments request) {
        if (client.permissions().mustWaitForUsers(command.spec(), request)) {
            awaitUsers(command, request);
            return false;
        }
        String rejection = client.permissions().authorizationError(command.spec(), request);
        if (rejection == null) {
            return true;
        }
        if (rejection.equals(ClientPermissions.UNCONFIRMED_USERS)
                && command.name().equals("exec")
                && client.transaction().isOpen()) {
            client.transaction().discard(); // clients take any reply to EXEC for the end
            throw new CommandRejectedException("EXECABORT " + rejection);
        }
        throw new CommandRejectedException(rejection);
    }

    private void awaitUsers(CommandEntry command, Arguments request) {
        AccessControl access = client.connectionServices().access();
        client.asyncCommand()
                .beginBlocking(() -> {
                    if (access.areUsersLoaded()) {
                        access.awaitUserConfirmation();
                    }
                    boolean usersLoaded = access.awaitUsers(AccessControl.PATIENCE_MILLIS);
                    return () -> {
                        if (usersLoaded) {
                            client.handle(request);
                        } else {
                            client.reject(command, AccessControl.UNKNOWN_USERS);
                        }
                    };
                });
    }
}
