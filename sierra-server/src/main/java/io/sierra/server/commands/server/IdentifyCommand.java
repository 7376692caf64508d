package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.id.NodeProof;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;

/**
 * {@code EIDENTIFY <challenge>}: returns a {@link NodeProof}, so that a client can check a
 * discovered address before it sends credentials.
 */
final class IdentifyCommand extends EventLoopCommand {
    private static final int MAX_CHALLENGE_BYTES = 128;

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        byte[] challenge = request.bytes(1);
        if (challenge.length == 0 || challenge.length > MAX_CHALLENGE_BYTES) {
            throw new CommandRejectedException(
                    "ERR the challenge must have 1 to " + MAX_CHALLENGE_BYTES + " bytes");
        }
        Node node = client.node();
        Cluster cluster = node.cluster();
        String clusterId = HelloCommand.clusterIdOf(node);
        if (cluster == null || clusterId.isEmpty()) {
            throw new CommandRejectedException(
                    "ERR this server is not an active member of a cluster");
        }
        long startMillis = cluster.topology().startedAtMillis();
        client.replyWriter()
                .writeBulkString(
                        NodeProof.of(clusterId, cluster.nodeIndex(), startMillis, challenge));
    }
}
