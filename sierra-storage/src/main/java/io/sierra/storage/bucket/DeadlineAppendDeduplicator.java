package io.sierra.storage.bucket;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an append that sets a deadline (a scheduled event) is a client's retry of a
 * stored transaction, or a new request with the same contents. The deadline's event id cannot tell,
 * because applications reuse it when they set the deadline again. If no other id identifies the
 * request, it is a retry only if its timestamps and expected versions also match the stored
 * transaction.
 */
record DeadlineAppendDeduplicator(
        NewTransaction request,
        Appended stored,
        EventReader reader,
        Function<StreamId, @Nullable PendingDeadline> uncommitted) {
    /** Returns the stored result for a retry, and otherwise a rejection. */
    AppendResult result() {
        AppendedEvent record = null;
        for (int i = 0; i < request.events().size(); i++) {
            NewEvent event = request.events().get(i);
            if (event.id() != null) {
                if (!Deadline.isRecord(event, request.partitionKey())) {
                    return stored;
                }
                record = stored.events().get(i);
            }
        }
        try {
            return record == null || fits()
                    ? stored
                    : new Refused(
                            new Failure.EventIdConflict(
                                    Deadline.pairedId(record.id()),
                                    record.streamId(),
                                    record.streamVersion()));
        } catch (IOException e) {
            return new Refused(new Failure.ReadFailed(String.valueOf(e.getMessage())));
        }
    }

    private boolean fits() throws IOException {
        for (int i = 0; i < request.events().size(); i++) {
            NewEvent event = request.events().get(i);
            AppendedEvent first = stored.events().get(i);
            if ((event.timestampMillis() >= 0 && event.timestampMillis() != first.timestampMillis())
                    || !wasMet(
                            event.expectedVersion(), event.streamId(), first.streamVersion() - 1)) {
                return false;
            }
        }
        for (StreamCheck check : request.checks()) {
            if (!wasMet(check.expectedVersion(), check.streamId(), versionAt(check))) {
                return false;
            }
        }
        return true;
    }

    private boolean wasMet(ExpectedVersion expected, StreamId stream, long version)
            throws IOException {
        if (version >= 0 && expected instanceof ExpectedVersion.Empty) {
            long first = reader.firstVersion(stream, stored.partitionKey(), watermark());
            return first < 0 || first > version; // the earlier events have expired
        }
        return expected.isMetBy(version < 0 ? CurrentVersion.EMPTY : new CurrentVersion(version));
    }

    /** Returns the version that a check would have found in the stored transaction. */
    private long versionAt(StreamCheck check) throws IOException {
        StreamId stream = check.streamId();
        long version = -1;
        for (int i = 0; i < stored.events().size(); i++) {
            AppendedEvent event = stored.events().get(i);
            if (event.streamId().equals(stream)) {
                version = event.streamVersion();
                if (i >= check.eventsBefore()) {
                    return version - 1;
                }
            }
        }
        if (version >= 0) {
            return version;
        }
        long start = stored.firstPartitionSequence();
        PendingDeadline staged = uncommitted.apply(stream);
        return staged != null
                        && staged.sequence() >= start
                        && staged.sequence() < start + stored.events().size()
                ? staged.streamVersion()
                : reader.streamVersion(stream, stored.partitionKey(), Math.min(start, watermark()));
    }

    private long watermark() {
        return reader.watermark(stored.partitionId());
    }
}
