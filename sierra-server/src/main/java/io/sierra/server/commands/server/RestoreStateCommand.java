package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RefusedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import java.io.IOException;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code ERESTORE [ONECOPY | DEADLINES | UNSEAL]}: shows or ends the states that follow a restore
 * or a takeover.
 */
final class RestoreStateCommand extends EventLoopCommand {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreStateCommand.class);

    private static final int FIELDS = 5;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        boolean hasOneWord = request.count() == 2;
        if (request.count() == 1) {
            write(client.node().restoreState(), client.reply());
        } else if (hasOneWord && request.is(1, "ONECOPY")) {
            change(client, RestoreState::endingReplicaWait, "accepts appends with a single copy");
        } else if (hasOneWord && request.is(1, "DEADLINES")) {
            change(client, RestoreState::firingOldDeadlines, "fires its restored deadlines");
        } else if (hasOneWord && request.is(1, "UNSEAL")) {
            change(client, RestoreState::unsealed, "accepts appends despite the takeover");
        } else {
            throw new RefusedException(
                    "ERR syntax error, expected ERESTORE [ONECOPY|DEADLINES|UNSEAL]");
        }
    }

    private static void write(RestoreState state, RespWriter out) {
        RestoreOrigin origin = state.origin();
        out.mapHeader(FIELDS);
        out.bulk("restored_at");
        out.integer(origin == null ? 0 : origin.restoredAtMillis());
        out.bulk("recovery_point");
        out.integer(origin == null ? 0 : origin.recoveryPointMillis());
        out.bulk("awaits_replicas");
        out.bool(state.awaitsReplicas());
        out.bulk("holds_deadlines");
        out.bool(state.holdsDeadlines());
        out.bulk("sealed");
        out.bool(state.isSealed());
    }

    private static void change(
            CommandDispatcher client, UnaryOperator<RestoreState> change, String effect) {
        Node node = client.node();
        client.async()
                .beginBlocking(() -> {
                    try {
                        if (node.changeRestoreState(change)) {
                            LOG.warn("after ERESTORE, the store {}", effect);
                        }
                        return client::replyOk;
                    } catch (IOException e) {
                        String problem = "ERR cannot save the change: " + e.getMessage();
                        return () -> client.connection().replyError(problem);
                    }
                });
    }
}
