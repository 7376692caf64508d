package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static io.sierra.storage.read.EventFieldCopier.nameOf;
import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.GroupProblemReport.Cause;
import io.sierra.consumers.groups.state.GroupProblemReport.Contents;
import io.sierra.consumers.groups.state.GroupProblemReport.Failed;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events that a consumer group has failed to process, to describe them to an operator or
 * to check whether they still need a retry. Use one instance for one listing or check.
 */
final class FailedEventReader {
    private final NodeReader reader;

    /** Partitions that are not tried again, so that an outage costs one timeout for each. */
    private final Set<Integer> unreadable;

    FailedEventReader(NodeReader reader) {
        this(reader.withoutRetries(), new HashSet<>());
    }

    private FailedEventReader(NodeReader reader, Set<Integer> unreadable) {
        this.reader = reader;
        this.unreadable = unreadable;
    }

    /** Returns a view that reads the events as a group with this start sees them. */
    FailedEventReader since(long startMillis) {
        return new FailedEventReader(reader.since(startMillis), unreadable);
    }

    /** Returns true if a parked event is known to be gone. An erased event still exists. */
    boolean isDeleted(int partitionId, FailedStream stream) {
        return read(partitionId, stream.sequence(), _ -> true).isEmpty() && isReadable(partitionId);
    }

    /** Returns true if a filter is known not to select a parked event. */
    boolean isExcluded(int partitionId, FailedStream stream, GroupFilter filter) {
        return SystemStreamKind.of(stream.id()) == null
                && read(partitionId, stream.sequence(), event -> !filter.matches(event))
                        .orElse(false);
    }

    boolean isReadable(int partitionId) {
        return !unreadable.contains(partitionId);
    }

    Failed describe(int partitionId, FailedStream stream, ConsumerGroup group) {
        FailedStream.Attempts attempts = stream.attempts();
        String reason =
                attempts.reason() != null && attempts.wasLastAttemptRejected()
                        ? reasonOf(partitionId, stream, attempts.reason().sequence())
                        : null;
        return new Failed(
                partitionId,
                attempts.wasLastAttemptRejected() ? Cause.REJECTED : Cause.UNACKNOWLEDGED,
                attempts.deliveryCount() == 0 ? group.maxDeliveries() : attempts.deliveryCount(),
                stream.failedAtMillis(),
                stream.dueMillis(),
                /* member= */ null,
                stream.id(),
                stream.version(),
                contentsOf(partitionId, stream.sequence(), reason));
    }

    /**
     * Returns the reason that is stored at a sequence, or null. A restore or a recovery may have
     * reused that sequence, so the record must name this stream and version.
     */
    private @Nullable String reasonOf(int partitionId, FailedStream stream, long sequence) {
        if (sequence >= reader.watermark(partitionId)) {
            return null;
        }
        StreamId reasons = RejectionReasonRecord.streamOf(StreamId.of(stream.id()));
        return read(
                        partitionId,
                        sequence,
                        event ->
                                streamIdOf(event).equals(reasons)
                                        ? RejectionReasonRecord.parse(
                                                payloadOf(event), metadataOf(event))
                                        : null)
                .filter(reason -> reason.streamVersion() == stream.version())
                .map(RejectionReasonRecord::text)
                .orElse(null);
    }

    Failed describePause(int partitionId, FailedStream released, @Nullable MemberState owner) {
        return new Failed(
                partitionId,
                Cause.UNACKNOWLEDGED,
                released.attempts().deliveryCount(),
                /* parkedMillis= */ 0,
                released.dueMillis(),
                owner == null ? null : owner.name(),
                released.id(),
                released.version(),
                contentsOf(partitionId, released.sequence(), /* reason= */ null));
    }

    Failed describePause(int partitionId, GroupPartitionState partition, ConsumerGroup group) {
        PartitionFailures failures = partition.failures();
        MemberState owner = partition.owner() == null ? null : group.memberOf(partition.owner());
        Contents contents = contentsOf(partitionId, failures.blamed(), /* reason= */ null);
        return new Failed(
                partitionId,
                failures.wasLastFailureRejection() ? Cause.PARKED_LIMIT : Cause.UNACKNOWLEDGED,
                failures.deliveries(),
                /* parkedMillis= */ 0,
                failures.retryAtMillis(),
                owner == null ? null : owner.name(),
                contents == null ? null : contents.stream(),
                contents == null ? 0 : contents.version(),
                contents);
    }

    private @Nullable Contents contentsOf(int partitionId, long sequence, @Nullable String reason) {
        return read(
                        partitionId,
                        sequence,
                        event ->
                                new Contents(
                                        streamIdOf(event).toString(),
                                        event.streamVersion(),
                                        new String(nameOf(event), UTF_8),
                                        partitionKeyOf(event).toString(),
                                        event.isErased() ? null : reason))
                .orElse(null);
    }

    private <T> Optional<T> read(
            int partitionId, long sequence, Function<EventView, @Nullable T> mapper) {
        long end = reader.watermark(partitionId);
        try {
            if (sequence < end && isReadable(partitionId)) {
                return FirstEventReader.readFromPartition(
                        reader, partitionId, ScanRange.ascending(sequence, sequence), end, mapper);
            }
        } catch (IOException _) {
            // The group is reported without the details, and the stream stays parked.
        }
        unreadable.add(partitionId);
        return Optional.empty();
    }
}
