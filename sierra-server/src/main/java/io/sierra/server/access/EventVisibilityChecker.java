package io.sierra.server.access;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;

/**
 * Checks whether a user may read an event. It copies the event's stream id into a reusable buffer,
 * to avoid an allocation per event. Not thread-safe.
 */
final class EventVisibilityChecker {
    private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

    boolean isVisibleTo(User user, EventView event) {
        event.copyStreamId(streamId.clear());
        return user.mayRead(streamId.array(), streamId.position());
    }
}
