package io.sierra.cluster.membership.internal;

import java.io.IOException;

/** A partition has no leader although most of its nodes are up, so an election may soon end. */
public final class NoLeaderException extends IOException {
    private static final long serialVersionUID = 1L;

    public NoLeaderException(String message) {
        super(message);
    }
}
