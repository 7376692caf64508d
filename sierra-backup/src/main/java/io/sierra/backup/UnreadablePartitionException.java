package io.sierra.backup;

import java.io.IOException;

/** Thrown if the source of a backup cannot supply a partition's events, but may supply others. */
public final class UnreadablePartitionException extends IOException {
    public UnreadablePartitionException(String reason) {
        super(reason);
    }
}
