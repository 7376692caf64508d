package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.internal.RecordStreams;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.CheckpointStreamNaming;

/**
 * Excludes the streams that hold users, policies, deadlines and consumer state. Not thread-safe.
 */
final class SystemStreamFilter implements EventFilter {
    private final String requestedPrefix;
    private final byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];

    /** Creates a filter that passes a system stream only if {@code streamPrefix} names it. */
    SystemStreamFilter(byte[] streamPrefix) {
        this.requestedPrefix = new String(streamPrefix, UTF_8);
    }

    @Override
    public boolean matches(EventView event) {
        event.copyStreamId(streamId, 0);
        return streamId[0] != '$'
                || !isHidden(new String(streamId, 0, event.streamIdLengthBytes(), UTF_8))
                || isHidden(requestedPrefix)
                || RecordStreams.isOrdinary(event, streamId);
    }

    private static boolean isHidden(String stream) {
        return stream.startsWith(PendingStreams.PREFIX)
                || stream.startsWith(Deadline.PREFIX)
                || CheckpointStreamNaming.contains(stream)
                || stream.equals(OwnStreams.USERS.toString())
                || stream.equals(OwnStreams.RETENTION.toString());
    }
}
