package io.sierra.server.info;

import java.util.SequencedMap;

/**
 * The cumulative latency histogram of one command.
 *
 * @param calls the number of executed calls
 * @param upToMicros the number of calls at or below each bound in microseconds; the bounds are
 *     powers of two, and empty buckets are omitted
 */
public record CommandLatencies(long calls, SequencedMap<Long, Long> upToMicros) {}
