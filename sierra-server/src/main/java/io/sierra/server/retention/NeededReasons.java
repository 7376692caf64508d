package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.event.internal.ReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.SetAsideStreams;
import io.sierra.server.groups.SetAsideStreams.Place;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Selects the streams of rejection reasons that one pass of the cleanup must keep. */
final class NeededReasons {
    /** A reason is stored before the state of its group. */
    private static final long RECENT_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final Node node;

    /** The sequence of the parked event, by stream of reasons; null until it is needed. */
    private @Nullable Map<Place, Long> parked;

    NeededReasons(Node node) {
        this.node = node;
    }

    boolean contains(ListedStream records, long watermark, long nowMillis) throws IOException {
        if (!ReasonRecord.isStream(records.streamId())) {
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
        // A leader of release 0.5.0 erases an event without its reasons.
        return sequence != null && FirstEvent.isIntact(node.reader(), id, sequence, watermark);
    }

    private Map<Place, Long> readParked() throws IOException {
        Map<Place, Long> found = new HashMap<>();
        try {
            for (var entry : new SetAsideStreams(node).firstSequences().entrySet()) {
                StreamId reasons = ReasonRecord.streamOf(StreamId.of(entry.getKey().stream()));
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
