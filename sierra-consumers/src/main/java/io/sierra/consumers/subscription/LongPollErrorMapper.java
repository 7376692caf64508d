package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.PartitionUnreachableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts an exception from a long poll (a read that waits for new events) into the error that the
 * client receives.
 */
final class LongPollErrorMapper {
    private static final Logger LOG = LoggerFactory.getLogger(LongPollErrorMapper.class);

    private LongPollErrorMapper() {}

    /** Returns the failure, and logs an exception that is not an expected rejection. */
    static Failure of(Throwable exception) {
        String message = String.valueOf(exception.getMessage());
        return switch (exception) {
            case PartitionUnreachableException e ->
                    new Failure.PartitionUnreachable(e.partitionId());
            default -> {
                LOG.warn("a poll failed to read the log", exception);
                yield new Failure.ReadFailed(message);
            }
        };
    }
}
