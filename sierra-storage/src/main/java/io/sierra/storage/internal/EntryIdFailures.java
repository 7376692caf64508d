package io.sierra.storage.internal;

import io.sierra.protocol.reply.Failure;

/** Failures of {@code XADD} that the leader detects and the client's node has to recognize. */
public final class EntryIdFailures {
    private EntryIdFailures() {}

    /**
     * Rejects an id that is greater than the stream's last id, but whose second part is not the
     * next version. Redis would store such an entry, so it must not be reported as a duplicate.
     */
    public static Failure.InvalidArgument notNextVersion(long millis, long version) {
        return new Failure.InvalidArgument(
                "entry %d-%d was not stored, because the second part of an id must be the next stream version: use the id %d-*"
                        .formatted(millis, version, millis));
    }
}
