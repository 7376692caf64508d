package io.sierra.server.commands.server;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.AccessControl;
import io.sierra.server.access.PasswordVerifier.Outcome;
import io.sierra.server.access.User;
import io.sierra.server.commands.AsyncCommand;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.subscriptions.ClientSubscriptionManager;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.UserAccountStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Consumer;

/**
 * Authenticates a client for AUTH and HELLO. While the node cannot confirm its user list, only an
 * operator's login succeeds, and every other attempt may be retried.
 */
final class ClientAuthenticator {
    private static final String WRONG_PASSWORD =
            "WRONGPASS invalid username-password pair or user is disabled.";
    private static final String OTHER_USER =
            "NOPERM the client has logged in as another user: subscribe again";
    private static final String TOO_MANY =
            "ERR too many failed logins from this address, try again later";

    private ClientAuthenticator() {}

    /** Authenticates the client and then runs {@code onSuccess}, or replies with an error. */
    static void of(CommandDispatcher client, String user, byte[] password, Runnable onSuccess) {
        AccessControl access = client.connectionServices().access();
        client.asyncCommand()
                .begin(work -> {
                    if (access.areUsersLoaded()) {
                        check(client, user, password, onSuccess, work);
                        return;
                    }
                    Thread.startVirtualThread(() -> {
                        if (access.awaitUsers(AccessControl.PATIENCE_MILLIS)) {
                            check(client, user, password, onSuccess, work);
                        } else { // without the users, it is unknown whether a password is required
                            work.complete(() -> {
                                throw new CommandRejectedException(AccessControl.UNKNOWN_USERS);
                            });
                        }
                    });
                });
    }

    private static void check(
            CommandDispatcher client,
            String user,
            byte[] password,
            Runnable onSuccess,
            AsyncCommand.Run work) {
        AccessControl access = client.connectionServices().access();
        boolean isConfirmed = access.areUsersConfirmed();
        Consumer<Outcome> onOutcome =
                outcome -> {
                    if (isConfirmed || isOperator(outcome)) {
                        work.complete(() -> finish(client, user, outcome, onSuccess));
                        return;
                    }
                    Thread.startVirtualThread(() -> {
                        access.awaitUserConfirmation();
                        if (access.areUsersConfirmed()) {
                            check(client, user, password, onSuccess, work);
                        } else {
                            work.complete(() -> {
                                throw new CommandRejectedException(new Failure.UnconfirmedUsers());
                            });
                        }
                    });
                };
        access.passwordVerifier().check(addressOf(client), user, password, onOutcome);
    }

    private static boolean isOperator(Outcome outcome) {
        return outcome instanceof Outcome.LoggedIn(var account)
                && AccessControl.isOperator(account.user());
    }

    private static void finish(
            CommandDispatcher client, String user, Outcome outcome, Runnable onSuccess) {
        switch (outcome) {
            case Outcome.LoggedIn(var account) -> {
                if (!client.permissions().mayLogInAs(account)) {
                    throw new CommandRejectedException(client.permissions().authRequiredError());
                }
                if (client.permissions().logIn(account)) {
                    boolean mayNotify =
                            !client.asyncCommand()
                                    .isInTransaction(); // no pushes inside EXEC's reply
                    ClientSubscriptionManager.of(client).endAll(mayNotify ? OTHER_USER : null);
                }
                onSuccess.run();
            }
            case Outcome.Rejected() ->
                    throw new CommandRejectedException(wrongPassword(client, user));
            case Outcome.TooMany() -> throw new CommandRejectedException(TOO_MANY);
        }
    }

    private static String wrongPassword(CommandDispatcher client, String user) {
        return user.equals(User.DEFAULT)
                        && client.connectionServices().access().isDefaultUserLocked()
                ? "WRONGPASS " + UserAccountStream.NO_PASSWORD
                : WRONG_PASSWORD;
    }

    /** Returns the client's address, or the loopback address if the client has disconnected. */
    private static InetAddress addressOf(CommandDispatcher client) {
        return client.connection().remoteAddress() instanceof InetSocketAddress address
                ? address.getAddress()
                : InetAddress.getLoopbackAddress();
    }
}
