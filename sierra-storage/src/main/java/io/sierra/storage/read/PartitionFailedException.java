package io.sierra.storage.read;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when a read needs a partition that is offline because it has lost entries. */
public final class PartitionFailedException extends IOException {
    private final int partitionId;
    private final String reason;

    public PartitionFailedException(int partitionId, String reason, @Nullable Throwable cause) {
        super("partition %d is offline: %s".formatted(partitionId, reason), cause);
        this.partitionId = partitionId;
        this.reason = reason;
    }

    public int partitionId() {
        return partitionId;
    }

    public String reason() {
        return reason;
    }
}
