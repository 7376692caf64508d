package io.sierra.server.access;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;

/** A reusable buffer for checking the stream id of an event. Not thread-safe. */
final class StreamNameBuffer {
    private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

    /** Returns true if the event belongs to {@code $users}. */
    boolean isUsersStream(EventView event) {
        event.copyStreamId(streamId.clear());
        return StreamUserStore.isStream(streamId.array(), streamId.position());
    }

    boolean isVisibleTo(User user, EventView event) {
        event.copyStreamId(streamId.clear());
        return user.sees(streamId.array(), streamId.position());
    }
}
