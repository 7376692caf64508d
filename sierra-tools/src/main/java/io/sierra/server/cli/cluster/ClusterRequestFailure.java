package io.sierra.server.cli.cluster;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.RemoteServer;
import io.sierra.server.internal.UserAccountStream;
import java.io.IOException;

/** Explains why a node has not executed a request of a cluster command. */
final class ClusterRequestFailure {
    private ClusterRequestFailure() {}

    /** An empty node loads the users from a leader, so without a quorum no retry succeeds. */
    static CommandFailedException of(RemoteServer server, IOException cause) {
        return UserAccountStream.NOT_LOADED.equals(cause.getMessage())
                ? new CommandFailedException(
                        "the node at %s has not loaded the user accounts from the cluster yet: connect to a node that has kept its data. If the cluster is new, start all of its nodes first"
                                .formatted(server),
                        cause)
                : server.failure(cause);
    }
}
