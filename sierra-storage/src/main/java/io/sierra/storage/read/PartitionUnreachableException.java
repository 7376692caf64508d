package io.sierra.storage.read;

import java.io.IOException;

/** Thrown when a partition is stored only on other nodes, and none of them has answered. */
public final class PartitionUnreachableException extends IOException {
    private final int partitionId;

    /** Creates an exception whose {@code reason} describes the attempts that were made. */
    public PartitionUnreachableException(int partitionId, String reason) {
        super("partition %d cannot be reached: %s".formatted(partitionId, reason));
        this.partitionId = partitionId;
    }

    public int partitionId() {
        return partitionId;
    }
}
