package io.sierra.tools.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.server.state.UserAccountStream;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.ServerQuery;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Detects a password that is set on only some nodes of a cluster. */
final class PasswordMismatchCheck {
    private PasswordMismatchCheck() {}

    /**
     * Connects to each node without credentials and returns a warning if only some nodes require
     * them. Logging in would not reveal this, since a node without a password accepts any password.
     */
    static Optional<String> warning(Map<Integer, RemoteServer> nodes, Duration timeout) {
        SortedSet<Integer> with = new TreeSet<>();
        SortedSet<Integer> without = new TreeSet<>();
        nodes.forEach((index, node) -> {
            try {
                var _ = ServerQuery.ask(node.withoutCredentials(), timeout, "PING");
                without.add(index);
            } catch (RespValue.RefusedException e) {
                String error = String.valueOf(e.getMessage());
                if (error.contains(UserAccountStream.NO_PASSWORD)) {
                    without.add(index);
                } else if (error.startsWith("NOAUTH")) {
                    with.add(index);
                } else if (error.startsWith("DENIED") || error.startsWith("NOPERM")) {
                    without.add(index); // protected mode, or a restricted default user
                }
            } catch (IOException _) {
                // An unreachable node counts for neither side.
            }
        });
        if (with.isEmpty() || without.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "warning: a password is set on %s but not on %s: set the same access.password on all nodes"
                        .formatted(names(with), names(without)));
    }

    private static String names(SortedSet<Integer> nodes) {
        return (nodes.size() == 1 ? "node " : "nodes ") + StatusReport.indexes(nodes);
    }
}
