package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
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
            write(client.node().restoreState(), client.replyWriter());
        } else if (hasOneWord && request.isKeyword(1, "ONECOPY")) {
            change(client, RestoreState::withFirstCopyWaived, "accepts appends with a single copy");
        } else if (hasOneWord && request.isKeyword(1, "DEADLINES")) {
            change(client, RestoreState::withOldDeadlinesEnabled, "fires its restored deadlines");
        } else if (hasOneWord && request.isKeyword(1, "UNSEAL")) {
            change(client, RestoreState::withSealRemoved, "accepts appends despite the takeover");
        } else {
            throw new CommandRejectedException(
                    "ERR syntax error, expected ERESTORE [ONECOPY|DEADLINES|UNSEAL]");
        }
    }

    private static void write(RestoreState state, RespWriter out) {
        RestoreOrigin origin = state.origin();
        out.writeMapHeader(FIELDS);
        out.writeField("restored_at", origin == null ? 0 : origin.restoredAtMillis());
        out.writeField("recovery_point", origin == null ? 0 : origin.recoveryPointMillis());
        out.writeField("awaits_replicas", state.awaitsReplicas());
        out.writeField("holds_deadlines", state.areOldDeadlinesPaused());
        out.writeField("sealed", state.isSealed());
    }

    private static void change(
            CommandDispatcher client, UnaryOperator<RestoreState> change, String effect) {
        Node node = client.node();
        client.asyncCommand()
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
