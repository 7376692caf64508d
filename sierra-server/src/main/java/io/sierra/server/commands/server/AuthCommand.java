package io.sierra.server.commands.server;

import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/** {@code AUTH [user] password}: logs the client in. */
final class AuthCommand extends EventLoopCommand {
    private static final String NO_PASSWORD =
            "ERR AUTH <password> called without any password configured for the default user. Are"
                    + " you sure your configuration is correct?";

    /** Hides the command from the slow log, because it contains a password. */
    @Override
    public boolean isLoggedIfSlow() {
        return false;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        boolean isOpen =
                client.connectionServices()
                        .access()
                        .accounts()
                        .defaultAccount()
                        .user()
                        .allowsPasswordlessLogin();
        if (request.count() == 2 && isOpen) {
            throw new CommandRejectedException(
                    client.permissions().account() == null
                            ? client.permissions().authRequiredError()
                            : NO_PASSWORD);
        }
        if (request.count() > 3) {
            throw ArgumentCursor.wrongArityError("auth");
        }
        String user = request.count() == 2 ? User.DEFAULT : request.text(1);
        ClientAuthenticator.of(client, user, request.bytes(request.count() - 1), client::replyOk);
    }
}
