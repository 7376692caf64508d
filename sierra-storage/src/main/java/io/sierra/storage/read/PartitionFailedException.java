package io.sierra.storage.read;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A read needs a partition that is out of service, because entries of it are lost. */
public final class PartitionFailedException extends IOException {
    private static final long serialVersionUID = 1;

    private final int partitionId;
    private final String reason;

    /**
     * Says that a read would need this partition.
     *
     * @param reason for which it is out of service
     */
    public PartitionFailedException(int partitionId, String reason, @Nullable Throwable cause) {
        super("partition %d is offline: %s".formatted(partitionId, reason), cause);
        this.partitionId = partitionId;
        this.reason = reason;
    }

    public int partitionId() {
        return partitionId;
    }

    /** Reason why it is out of service. */
    public String reason() {
        return reason;
    }
}
