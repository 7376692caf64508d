package io.sierra.storage.bucket;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.storage.Features;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.FrameEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A transaction with all that the bucket's thread has decided about it. */
final class Transaction {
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

    Transaction(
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
            streams[i] = StreamKey.of(events.get(i).streamId(), partitionId);
        }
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

    /** Bytes that its frame takes, the gap to the next one included. */
    long frameLengthBytes() {
        return frameLengthBytes;
    }

    /** Feature that {@link FeatureGate} has to allow; null if there is none. */
    @Nullable String neededFeature() {
        return Features.neededBy(partitionId, partitionKey, events);
    }

    /** Whether it is an order to erase events or to let them expire. */
    boolean isErasure() {
        return size() == 1 && Erasure.isOrder(partitionId, partitionKey, events.getFirst());
    }

    /**
     * The erasure that it orders; null if it does not.
     *
     * @param segmentNumber in which it is stored
     */
    @Nullable Erasure erasure(int segmentNumber) {
        return isErasure()
                ? Erasure.parse(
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

    /** Whether an event or condition may rest on an earlier event of the transaction. */
    boolean restsOnItself() {
        return size() > 1 || !checks.isEmpty();
    }

    /** Takes the next condition if it comes before the event with this index. */
    @Nullable StreamCheck nextCheck(int event) {
        return checked < checks.size() && checks.get(checked).eventsBefore() <= event
                ? checks.get(checked++)
                : null;
    }

    /** Data of the events, as {@link UnconfirmedEntry#events} keeps it. */
    long[] unconfirmedEvents() {
        long[] unconfirmed = UnconfirmedEntry.roomForEvents(size());
        for (int i = 0; i < size(); i++) {
            PartitionKey defaultKey = events.get(i).streamId().defaultPartitionKey();
            UnconfirmedEntry.putEvent(
                    unconfirmed,
                    i,
                    streams[i],
                    streamVersions[i],
                    defaultKey.equals(partitionKey),
                    ids[i].mostSignificantBits(),
                    ids[i].leastSignificantBits());
        }
        return unconfirmed;
    }

    /** The answer once everything is confirmed. */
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
