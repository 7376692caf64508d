package io.sierra.storage.bucket;

import io.sierra.protocol.reply.Failure;

/**
 * Creates the error for an {@code XADD} whose explicit entry id does not end in the next stream
 * version. The partition's leader returns this error, and the node that serves the client has to
 * recognize it.
 */
public final class XaddIdFailures {
    private XaddIdFailures() {}

    /**
     * Rejects an id that is greater than the stream's last id, but whose second part is not the
     * next version. Redis would store such an entry, so it must not be reported as a duplicate.
     */
    public static Failure.InvalidArgument versionMismatchError(long millis, long version) {
        return new Failure.InvalidArgument(
                "entry %d-%d was not stored, because the second part of an id must be the next stream version: use the id %d-*"
                        .formatted(millis, version, millis));
    }
}
