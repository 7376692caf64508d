package io.sierra.consumers.gaps;

import io.sierra.protocol.id.StreamId;

/**
 * An erased event that a consumer needs.
 *
 * @param name the event's original name
 */
public record ErasedEvent(
        int partitionId, long sequence, StreamId stream, long version, String name) {}
