package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.ParkedStreamFinder;
import io.sierra.consumers.groups.ParkedStreamFinder.Place;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which rejection reasons the background cleanup must keep. A rejection reason is the
 * stored text with which a consumer reported that it failed to process an event. It is needed while
 * it is recent, or while the event is parked, that is, waits for an operator.
 */
final class RejectionReasonRetention {
    /** A reason is stored before the state of its group. */
    private static final long RECENT_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final Node node;

    /** The sequence of the parked event, by stream of reasons; null until it is needed. */
    private @Nullable Map<Place, Long> parked;

    RejectionReasonRetention(Node node) {
        this.node = node;
    }

    boolean contains(ListedStream records, long watermark, long nowMillis) throws IOException {
        if (!RejectionReasonRecord.isStream(records.streamId())) {
            return false;
        }
        if (nowMillis - TimeUnit.NANOSECONDS.toMillis(records.lastNanos()) < RECENT_MILLIS) {
            return true;
        }
        if (parked == null) {
            parked = readParked();
        }
        int id = records.partitionId();
        Long sequence = parked.get(new Place(id, records.streamId().toString()));
        // Release 0.5.0 erased events without their reasons, which may still be stored.
        // A trimmed event can stay parked until compaction.
        return sequence != null
                && FirstEventReader.hasUnerasedEvent(
                        node.reader().since(0), id, sequence, watermark);
    }

    private Map<Place, Long> readParked() throws IOException {
        Map<Place, Long> found = new HashMap<>();
        try {
            for (var entry : new ParkedStreamFinder(node).firstNeededSequences().entrySet()) {
                StreamId reasons =
                        RejectionReasonRecord.streamOf(StreamId.of(entry.getKey().stream()));
                found.put(
                        new Place(entry.getKey().partitionId(), reasons.toString()),
                        entry.getValue());
            }
        } catch (GroupException e) {
            throw new IOException(e.getMessage(), e);
        }
        return found;
    }
}
