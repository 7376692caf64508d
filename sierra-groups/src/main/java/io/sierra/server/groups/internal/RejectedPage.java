package io.sierra.server.groups.internal;

import java.util.List;
import java.util.Map;

/**
 * A current member's rejections, and what the request acknowledges in their partitions.
 *
 * @param rounds the parking epochs in which the events were sent, by partition id
 */
public record RejectedPage(
        List<Rejection> rejections,
        long generation,
        Map<Integer, Long> rounds,
        Map<Integer, Long> positions,
        List<RetriedEvent> retries) {}
