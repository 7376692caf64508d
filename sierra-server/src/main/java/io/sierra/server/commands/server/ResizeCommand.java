package io.sierra.server.commands.server;

import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;
import java.io.IOException;

/** {@code ERESIZE N}: sets the target number of nodes in the cluster. */
public final class ResizeCommand extends ImmediateCommand {
    @Override
    protected void answer(Arguments request, Client client) {
        String nodes = request.text(1);
        if (!nodes.matches("\\d{1,9}")) {
            throw new RefusedException("ERR the number of nodes must be a positive integer");
        }
        int count = Integer.parseInt(nodes);
        client.async().beginBlocking(() -> resize(count, client));
    }

    /** Persists the new node count, which blocks. */
    private static Runnable resize(int count, Client client) {
        try {
            client.node().resize(count);
            return client::replyOk;
        } catch (IllegalArgumentException e) {
            return () -> client.connection().replyError("ERR " + e.getMessage());
        } catch (IOException | RuntimeException e) {
            return () -> client.connection().replyError("TRYAGAIN " + e.getMessage());
        }
    }
}
