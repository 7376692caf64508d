package io.sierra.consumers.groups.state;

import java.util.List;
import java.util.Map;

/**
 * The events that a consumer group member rejects (nacks) from one delivered page of events, and
 * the positions that the same request acknowledges in their partitions.
 *
 * @param epochs the parking epochs in which the events were sent, by partition id
 */
public record RejectedPage(
        List<Rejection> rejections,
        long generation,
        Map<Integer, Long> epochs,
        Map<Integer, Long> positions,
        List<RetriedEvent> retries) {}
