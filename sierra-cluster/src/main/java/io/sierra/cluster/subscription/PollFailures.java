package io.sierra.cluster.subscription;

import io.sierra.cluster.remote.OlderReleaseException;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.PartitionUnreachableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the exception of a poll's read into the failure that its client gets. */
final class PollFailures {
    private static final Logger LOG = LoggerFactory.getLogger(PollFailures.class);

    private PollFailures() {}

    /** Returns the failure, and logs an exception that is not an expected rejection. */
    static Failure of(Throwable exception) {
        String message = String.valueOf(exception.getMessage());
        return switch (exception) {
            case PartitionUnreachableException e ->
                    new Failure.PartitionUnreachable(e.partitionId());
            case OlderReleaseException _ -> new Failure.InvalidArgument(message);
            default -> {
                LOG.warn("a poll failed to read the log", exception);
                yield new Failure.ReadFailed(message);
            }
        };
    }
}
