package io.sierra.consumers.streamgroups;

import io.sierra.protocol.id.StreamId;

/**
 * Statistics of an {@code XREADGROUP} consumer group, for operators.
 *
 * @param lag entries that have not been delivered yet
 * @param pending entries that are not acknowledged, including parked entries
 * @param dropped entries that left the pending list because they were erased or trimmed
 */
public record GroupStatus(
        StreamId stream,
        String group,
        long lag,
        long pending,
        long setAside,
        int consumers,
        long dropped) {}
