package io.sierra.server.commands;

import io.sierra.server.access.Access;
import io.sierra.server.access.Account;
import io.sierra.server.access.User;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.concurrent.OwnedBy;
import org.jspecify.annotations.Nullable;

/** Checks the command permissions of clients whose user is restricted. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class CommandAuthorizer {
    private final Client client;

    /**
     * The version of the user under which all unfinished work began, or null if there are several.
     */
    private @Nullable User userOfWork;

    CommandAuthorizer(Client client) {
        this.client = client;
    }

    /** Notes the current version of the user. Call before each request is authorized. */
    @SuppressWarnings("ReferenceEquality") // each change creates a new user
    void trackUser() {
        Account account = client.access().account();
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

    /** Returns true if the request may run, or false if it must wait for the users to load. */
    boolean authorizes(CommandEntry command, Arguments request) {
        if (client.access().mustWait(command.spec(), request)) {
            awaitUsers(command, request);
            return false;
        }
        String refusal = client.access().refusal(command.spec(), request);
        if (refusal != null) {
            throw new RefusedException(refusal);
        }
        return true;
    }

    private void awaitUsers(CommandEntry command, Arguments request) {
        Access access = client.frontEnd().access();
        client.async()
                .beginBlocking(() -> {
                    boolean usersLoaded = access.awaitUsers(Access.PATIENCE_MILLIS);
                    return () -> {
                        if (usersLoaded) {
                            client.handle(request);
                        } else {
                            client.reject(command, Access.UNKNOWN_USERS);
                        }
                    };
                });
    }
}
