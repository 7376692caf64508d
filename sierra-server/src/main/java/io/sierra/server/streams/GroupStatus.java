package io.sierra.server.streams;

import io.sierra.protocol.id.StreamId;

/**
 * Figures of a group, for operators.
 *
 * @param lag entries that were not given out yet
 * @param pending entries that are not acknowledged, including those that are set aside
 * @param dropped pending entries that have left the list because they were erased or trimmed
 */
public record GroupStatus(
        StreamId stream,
        String group,
        long lag,
        long pending,
        long setAside,
        int consumers,
        long dropped) {}
