package io.sierra.server.commands.server;

import io.sierra.cluster.node.Cluster;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.streamgroups.InFlightGroupCalls;
import io.sierra.server.commands.streams.RedisIntegerParser;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;

/**
 * {@code WAIT <numreplicas> <timeout>}: returns the number of followers that are known to store the
 * connection's earlier writes. A write is on a quorum when it is acknowledged, and this node learns
 * of no further replicas, so the command waits only for the writes that are in flight.
 */
final class WaitCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        return new Request.Now(
                () -> answer(words, client),
                () ->
                        client.connection().hasAppendsInFlight()
                                || InFlightGroupCalls.of(client).isBusy());
    }

    /** Validates the arguments on execution, so that they do not abort a transaction. */
    private static void answer(ArgumentCursor words, CommandDispatcher client) {
        var _ = RedisIntegerParser.take(words);
        long timeoutMillis = RedisIntegerParser.takeTimeout(words);
        if (timeoutMillis > Long.MAX_VALUE - System.currentTimeMillis()) {
            throw new CommandRejectedException("ERR timeout is out of range");
        }
        boolean isUncertain = client.connection().hasUnresolvedAppends();
        Cluster cluster = client.node().cluster();
        client.replyWriter()
                .writeInteger(
                        isUncertain || cluster == null ? 0 : cluster.guaranteedReplicaCount() - 1);
    }
}
