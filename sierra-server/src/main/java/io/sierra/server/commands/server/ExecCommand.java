package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Transaction;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;

/** {@code EXEC}: executes the commands queued since MULTI. */
public final class ExecCommand implements ServerCommand {
    @Override
    public boolean isNeverQueued() {
        return true;
    }

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        Transaction transaction = client.transaction();
        return new Request.Now(transaction::execute, transaction::mustWait);
    }
}
