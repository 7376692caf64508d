package io.sierra.server.resp;

import io.sierra.cluster.remote.OlderReleaseException;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;

/** Maps the exceptions of a reader to the failures that clients see. */
public final class ReadFailures {
    private ReadFailures() {}

    public static Failure of(Throwable e) {
        return switch (e) {
            case PartitionFailedException failed ->
                    new Failure.PartitionFailed(failed.partitionId(), failed.reason());
            case PartitionLoadingException loading ->
                    new Failure.PartitionLoading(loading.bucketId(), loading.percent());
            case ListIncompleteException listing ->
                    new Failure.ListIncomplete(listing.bucketId(), listing.segmentsLeft());
            case PartitionUnreachableException unreachable ->
                    new Failure.PartitionUnreachable(unreachable.partitionId());
            case OlderReleaseException older ->
                    new Failure.InvalidArgument(String.valueOf(older.getMessage()));
            default -> new Failure.ReadFailed(String.valueOf(e.getMessage()));
        };
    }
}
