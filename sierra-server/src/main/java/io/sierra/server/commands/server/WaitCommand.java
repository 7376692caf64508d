package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.keys.RedisNumbers;
import io.sierra.server.commands.workers.ClientCalls;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;

/**
 * {@code WAIT <numreplicas> <timeout>}: returns the number of followers that are known to store the
 * connection's earlier writes. A write is on a quorum when it is acknowledged, and this node learns
 * of no further replicas, so the command waits only for the writes that are in flight.
 */
public final class WaitCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        return new Request.Now(
                () -> answer(words, client),
                () -> client.connection().hasAppends() || ClientCalls.of(client).isBusy());
    }

    /** Validates the arguments on execution, so that they do not abort a transaction. */
    private static void answer(Words words, Client client) {
        var _ = RedisNumbers.take(words);
        long timeoutMillis = RedisNumbers.take(words, "timeout");
        if (timeoutMillis < 0) {
            throw new RefusedException("ERR timeout is negative");
        }
        if (timeoutMillis > Long.MAX_VALUE - System.currentTimeMillis()) {
            throw new RefusedException("ERR timeout is out of range");
        }
        boolean isUncertain = client.connection().hasUncertainAppends();
        client.reply().integer(isUncertain ? 0 : client.node().guaranteedReplicas() - 1);
    }
}
