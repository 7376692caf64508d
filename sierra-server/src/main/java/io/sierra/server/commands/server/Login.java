package io.sierra.server.commands.server;

import io.sierra.server.access.Access;
import io.sierra.server.access.Logins.Outcome;
import io.sierra.server.commands.AsyncCommand;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.follow.ClientSubscriptions;
import io.sierra.server.connection.RefusedException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Login of a client, by AUTH or HELLO. */
final class Login {
    private static final String WRONG_PASSWORD =
            "WRONGPASS invalid username-password pair or user is disabled.";
    private static final String OTHER_USER =
            "NOPERM the client has logged in as another user: subscribe again";
    private static final String TOO_MANY =
            "ERR too many failed logins from this address, try again later";

    private Login() {}

    /** Logs a client in and then does the rest of the command, or answers why not. */
    static void of(Client client, String user, byte[] password, Runnable rest) {
        Access access = client.frontEnd().access();
        client.async()
                .begin(work -> {
                    if (access.areUsersKnown()) {
                        check(client, user, password, rest, work);
                        return;
                    }
                    Thread.startVirtualThread(() -> {
                        if (access.awaitUsers(Access.PATIENCE_MILLIS)) {
                            check(client, user, password, rest, work);
                        } else { // the user may need a password
                            work.goOn(() -> {
                                throw new RefusedException(Access.UNKNOWN_USERS);
                            });
                        }
                    });
                });
    }

    private static void check(
            Client client, String user, byte[] password, Runnable rest, AsyncCommand.Run work) {
        client.frontEnd()
                .access()
                .logins()
                .check(
                        addressOf(client),
                        user,
                        password,
                        outcome -> work.goOn(() -> finish(client, outcome, rest)));
    }

    private static void finish(Client client, Outcome outcome, Runnable rest) {
        switch (outcome) {
            case Outcome.LoggedIn(var account) -> {
                if (!client.access().accepts(account)) {
                    throw new RefusedException(client.access().noLogin());
                }
                if (client.access().logIn(account)) {
                    boolean mayTell = !client.async().isInTransaction(); // one array
                    ClientSubscriptions.of(client).endAll(mayTell ? OTHER_USER : null);
                }
                rest.run();
            }
            case Outcome.Refused() -> throw new RefusedException(WRONG_PASSWORD);
            case Outcome.TooMany() -> throw new RefusedException(TOO_MANY);
        }
    }

    /** The client's address, or the loopback address if the client is gone already. */
    private static InetAddress addressOf(Client client) {
        return client.connection().remoteAddress() instanceof InetSocketAddress address
                ? address.getAddress()
                : InetAddress.getLoopbackAddress();
    }
}
