package io.sierra.server.commands.server;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Transaction;
import io.sierra.server.connection.Request;

/** {@code EXEC}: executes the commands queued since MULTI. */
final class ExecCommand implements ServerCommand {
    @Override
    public boolean runsImmediatelyInTransaction() {
        return true;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        Transaction transaction = client.transaction();
        return new Request.Now(transaction::execute, transaction::mustWaitForEarlierRequests);
    }
}
