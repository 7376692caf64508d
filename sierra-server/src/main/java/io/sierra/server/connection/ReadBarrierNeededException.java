package io.sierra.server.connection;

import java.io.IOException;

/**
 * Ends a read whose result depends on partitions that are not current yet, so that it runs again.
 */
final class ReadBarrierNeededException extends IOException {
    private final int[] partitionIds;

    ReadBarrierNeededException(int[] partitionIds) {
        this.partitionIds = partitionIds;
    }

    int[] partitionIds() {
        return partitionIds;
    }

    /** Omits the stack trace, because every lookup of a missing key throws this exception. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
