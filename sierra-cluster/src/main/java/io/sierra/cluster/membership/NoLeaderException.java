package io.sierra.cluster.membership;

import java.io.IOException;

/**
 * Thrown if a partition has no leader although most of its nodes are up, so that an election may
 * soon provide one.
 */
public final class NoLeaderException extends IOException {
    public NoLeaderException(String message) {
        super(message);
    }
}
