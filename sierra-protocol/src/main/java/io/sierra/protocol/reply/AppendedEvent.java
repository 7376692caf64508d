package io.sierra.protocol.reply;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;

/** The id, 0-based stream version and timestamp (since the Unix epoch) of an appended event. */
public record AppendedEvent(
        EventId id, StreamId streamId, long streamVersion, long timestampMillis) {}
