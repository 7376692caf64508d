package io.sierra.tools.cluster;

import io.sierra.server.state.UserAccountStream;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;

/**
 * Builds the error that a {@code sierradb cluster} subcommand shows when its request to a node
 * fails. It adds advice if the node has not loaded the user accounts yet.
 */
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
