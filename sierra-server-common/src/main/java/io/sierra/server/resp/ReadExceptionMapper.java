package io.sierra.server.resp;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.StreamListNotReadyException;

/**
 * Maps the exceptions that occur while reading stored events to the errors that clients receive.
 */
public final class ReadExceptionMapper {
    private ReadExceptionMapper() {}

    public static Failure toFailure(Throwable e) {
        return switch (e) {
            case PartitionFailedException failed ->
                    new Failure.PartitionFailed(failed.partitionId(), failed.reason());
            case PartitionLoadingException loading ->
                    new Failure.PartitionLoading(loading.bucketId(), loading.percentComplete());
            case StreamListNotReadyException listing ->
                    new Failure.ListIncomplete(listing.bucketId(), listing.segmentsLeft());
            case PartitionUnreachableException unreachable ->
                    new Failure.PartitionUnreachable(unreachable.partitionId());
            default -> new Failure.ReadFailed(String.valueOf(e.getMessage()));
        };
    }
}
