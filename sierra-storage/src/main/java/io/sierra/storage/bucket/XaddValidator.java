package io.sierra.storage.bucket;

import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.bucket.StreamHeadCache.StreamHead;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.StreamKey;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The Redis rules that {@link AppendValidator} additionally applies to events from {@code XADD}.
 * Such an event is recognized by the encoding of its timestamp, see {@link MonotonicTimestamp}.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class XaddValidator {
    private final StreamHeadCache heads;

    XaddValidator(StreamHeadCache heads) {
        this.heads = heads;
    }

    static boolean appliesTo(NewEvent event) {
        return MonotonicTimestamp.is(event.timestampMillis());
    }

    /** Returns any event's timestamp without the XADD marker; may be {@link NewEvent#NOW}. */
    static long requestedMillis(NewEvent event) {
        return MonotonicTimestamp.plain(event.timestampMillis());
    }

    /**
     * Rejects an explicit timestamp that is older than the stream's last event.
     *
     * @param monotonicMillis the timestamp after raising it to that of the last event
     */
    static @Nullable Failure validateTimestamp(long requestedMillis, long monotonicMillis) {
        return requestedMillis == NewEvent.NOW || requestedMillis == monotonicMillis
                ? null
                : MonotonicTimestamp.TOO_EARLY;
    }

    /**
     * Rejects an event that expects an empty stream if the stream ever had an event. For XADD,
     * "empty" asks for version 0, which stays taken after all events have expired.
     */
    static @Nullable Failure validateFirstEntry(
            NewEvent event, PartitionKey key, @Nullable StreamHead head) {
        ExpectedVersion expected = event.expectedVersion();
        if (expected instanceof ExpectedVersion.Empty
                && head != null
                && head.partitionKey().equals(key)) {
            return new Failure.WrongExpectedVersion(
                    event.streamId(), key, expected, new CurrentVersion(head.streamVersion()));
        }
        return null;
    }

    /**
     * Explains the version conflict of an id {@code <ms>-<n>} by its order relative to the stream's
     * last id. Returns {@code conflict} for any other id, and for a duplicate.
     */
    Failure explain(
            Failure.WrongExpectedVersion conflict,
            int partitionId,
            NewEvent event,
            @Nullable StreamHead head)
            throws IOException {
        long millis = requestedMillis(event);
        long version =
                switch (event.expectedVersion()) {
                    case ExpectedVersion.Empty _ -> 0;
                    case ExpectedVersion.Exactly(long last) -> last + 1;
                    default -> -1;
                };
        if (millis == NewEvent.NOW || version < 0 || head == null || conflict.actual().isEmpty()) {
            return conflict;
        }
        long lastMillis = heads.notBeforeLast(millis - 1, partitionId, event.streamId(), head);
        if (version <= head.streamVersion()) {
            return millis > lastMillis
                    ? XaddIdFailures.versionMismatchError(millis, version)
                    : conflict;
        }
        return millis < lastMillis ? MonotonicTimestamp.TOO_EARLY : conflict;
    }

    /**
     * Returns true if the event expects an existing stream and the stream has had consumer groups.
     * As in Redis, such a stream exists even without events.
     */
    boolean existsThroughGroups(int partitionId, NewEvent event, PartitionKey key)
            throws IOException {
        if (!(event.expectedVersion() instanceof ExpectedVersion.Exists)
                || !RedisGroupStateStreams.canHaveGroups(event.streamId())) {
            return false;
        }
        StreamId pending = RedisGroupStateStreams.of(event.streamId());
        StreamHead head = heads.find(partitionId, pending, StreamKey.of(pending, partitionId), key);
        return head != null && head.partitionKey().equals(key);
    }
}
