package io.sierra.server.commands.server;

import io.sierra.server.access.Access;
import io.sierra.server.access.Logins.Outcome;
import io.sierra.server.commands.AsyncCommand;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.follow.ClientSubscriptions;
import io.sierra.server.connection.RefusedException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Authenticates a client for AUTH and HELLO. */
final class LoginFlow {
    private static final String WRONG_PASSWORD =
            "WRONGPASS invalid username-password pair or user is disabled.";
    private static final String OTHER_USER =
            "NOPERM the client has logged in as another user: subscribe again";
    private static final String TOO_MANY =
            "ERR too many failed logins from this address, try again later";

    private LoginFlow() {}

    /** Authenticates the client and then runs {@code onSuccess}, or replies with an error. */
    static void of(Client client, String user, byte[] password, Runnable onSuccess) {
        Access access = client.frontEnd().access();
        client.async()
                .begin(work -> {
                    if (access.areUsersKnown()) {
                        check(client, user, password, onSuccess, work);
                        return;
                    }
                    Thread.startVirtualThread(() -> {
                        if (access.awaitUsers(Access.PATIENCE_MILLIS)) {
                            check(client, user, password, onSuccess, work);
                        } else { // without the users, it is unknown whether a password is required
                            work.goOn(() -> {
                                throw new RefusedException(Access.UNKNOWN_USERS);
                            });
                        }
                    });
                });
    }

    private static void check(
            Client client,
            String user,
            byte[] password,
            Runnable onSuccess,
            AsyncCommand.Run work) {
        client.frontEnd()
                .access()
                .logins()
                .check(
                        addressOf(client),
                        user,
                        password,
                        outcome -> work.goOn(() -> finish(client, outcome, onSuccess)));
    }

    private static void finish(Client client, Outcome outcome, Runnable onSuccess) {
        switch (outcome) {
            case Outcome.LoggedIn(var account) -> {
                if (!client.access().accepts(account)) {
                    throw new RefusedException(client.access().noLogin());
                }
                if (client.access().logIn(account)) {
                    boolean mayNotify =
                            !client.async().isInTransaction(); // no pushes inside EXEC's reply
                    ClientSubscriptions.of(client).endAll(mayNotify ? OTHER_USER : null);
                }
                onSuccess.run();
            }
            case Outcome.Refused() -> throw new RefusedException(WRONG_PASSWORD);
            case Outcome.TooMany() -> throw new RefusedException(TOO_MANY);
        }
    }

    /** Returns the client's address, or the loopback address if the client has disconnected. */
    private static InetAddress addressOf(Client client) {
        return client.connection().remoteAddress() instanceof InetSocketAddress address
                ? address.getAddress()
                : InetAddress.getLoopbackAddress();
    }
}
