package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.write.FormatFeatureGate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An append being staged, with the ids, versions and timestamps assigned to its events. */
final class StagedTransaction {
    private final PartitionKey partitionKey;
    private final int partitionId;
    private final List<NewEvent> events;
    private final long frameLengthBytes;
    private final List<StreamCheck> checks;
    private int checked;
    final StreamKey[] streams;
    final long[] streamVersions;
    final EventId[] ids;
    final long[] timestampsNanos;

    StagedTransaction(
            PartitionKey partitionKey,
            int partitionId,
            List<NewEvent> events,
            List<StreamCheck> checks) {
        this.partitionKey = partitionKey;
        this.partitionId = partitionId;
        this.events = events;
        this.checks = checks;
        this.frameLengthBytes = FrameEncoder.lengthOf(events);
        this.streams = new StreamKey[events.size()];
        this.streamVersions = new long[events.size()];
        this.ids = new EventId[events.size()];
        this.timestampsNanos = new long[events.size()];
        for (int i = 0; i < streams.length; i++) {
            StreamId stream = events.get(i).streamId();
            boolean continuesStream = i > 0 && stream.equals(events.get(i - 1).streamId());
            streams[i] = continuesStream ? streams[i - 1] : StreamKey.of(stream, partitionId);
        }
    }

    /**
     * Returns true if an event with this index exists, and has the stream of the event before it.
     */
    @SuppressWarnings("ReferenceEquality") // such events share their key
    boolean continuesStream(int event) {
        return event > 0 && event < streams.length && streams[event] == streams[event - 1];
    }

    PartitionKey partitionKey() {
        return partitionKey;
    }

    int partitionId() {
        return partitionId;
    }

    List<NewEvent> events() {
        return events;
    }

    /** Returns the size of the transaction's frame, including padding. */
    long frameLengthBytes() {
        return frameLengthBytes;
    }

    /**
     * Returns the format feature that the transaction needs, or null. See {@link
     * FormatFeatureGate}.
     */
    @Nullable String neededFeature() {
        return FormatFeatures.neededBy(partitionId, partitionKey, events);
    }

    boolean isTombstone() {
        return size() == 1 && Tombstone.isTombstone(partitionId, partitionKey, events.getFirst());
    }

    /** Parses the tombstone, stored in the given segment. Returns null for other events. */
    @Nullable Tombstone erasure(int segmentNumber) {
        return isTombstone()
                ? Tombstone.parseEffective(
                        partitionId,
                        streamVersions[0],
                        segmentNumber,
                        timestampsNanos[0],
                        events.getFirst().payload())
                : null;
    }

    int size() {
        return streams.length;
    }

    /** Returns true if an event or check may depend on an earlier event of this transaction. */
    boolean hasInternalDependencies() {
        return size() > 1 || hasChecks();
    }

    boolean hasChecks() {
        return !checks.isEmpty();
    }

    /** Consumes the next check if it precedes the event with this index, otherwise returns null. */
    @Nullable StreamCheck nextCheck(int event) {
        return checked < checks.size() && checks.get(checked).eventsBefore() <= event
                ? checks.get(checked++)
                : null;
    }

    /** Returns the events' index data, in the layout of {@link UncommittedEntry#events}. */
    long[] uncommittedEvents() {
        long[] unconfirmed = UncommittedEntry.allocateEventArray(size());
        boolean hasDefaultKey = false;
        for (int i = 0; i < size(); i++) {
            if (!continuesStream(i)) {
                hasDefaultKey = events.get(i).streamId().defaultPartitionKey().equals(partitionKey);
            }
            UncommittedEntry.putEvent(
                    unconfirmed,
                    i,
                    streams[i],
                    streamVersions[i],
                    hasDefaultKey,
                    ids[i].mostSignificantBits(),
                    ids[i].leastSignificantBits());
            UncommittedEntry.flagDeadlineRecord(unconfirmed, i, events.get(i).streamId());
        }
        return unconfirmed;
    }

    /** Returns the result that the client receives once the transaction is committed. */
    AppendResult.Appended appendedAt(long firstSequence) {
        List<AppendedEvent> appended = new ArrayList<>(size());
        for (int i = 0; i < size(); i++) {
            appended.add(
                    new AppendedEvent(
                            ids[i],
                            events.get(i).streamId(),
                            streamVersions[i],
                            timestampsNanos[i] / BucketStore.NANOS_PER_MILLI));
        }
        return new AppendResult.Appended(partitionKey, partitionId, firstSequence, appended);
    }
}
