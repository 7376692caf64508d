package io.sierra.consumers.groups.delivery;

import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import java.util.Map;

/**
 * Limits the next batch of retries for a consumer group member: which streams with a failed event
 * are due, and how many of those failed events (probes) the batch may contain.
 *
 * @param partitions the partitions that have due streams, by id
 * @param probes the most failed events to retry while new events wait
 * @param idleProbes the most failed events to retry otherwise
 * @param hasResuming true if a stream has overcome its failure, and is still behind its partition
 * @param hadProbe false if the last batch had no failed event, so that such events now come first
 * @param startsWithLongestDue true if one stream precedes the first retries, so that a steady flow
 *     of new failures starves no stream
 */
public record RetryQuota(
        Map<Integer, Partition> partitions,
        long nowMillis,
        int probes,
        int idleProbes,
        boolean hasResuming,
        boolean hadProbe,
        boolean startsWithLongestDue) {
    static final RetryQuota NONE = new RetryQuota(Map.of(), 0, 0, 0, false, false, false);

    /**
     * The failed streams of one partition.
     *
     * @param end the position of the partition's reader. Retries deliver the events that the reader
     *     has withheld before this sequence
     */
    public record Partition(FailedStreams streams, long end) {}

    /** The new events with which a batch of retries competes. */
    public enum Load {
        /** More new events wait than the member can take. */
        BACKLOG,

        /** The page has all new events, and its remaining room is free for first retries. */
        CAUGHT_UP,

        /** There are no new events. */
        IDLE
    }

    /** Returns the most failed events in a batch; see {@link FailedStream#hasPriority}. */
    int probesAt(Load load, boolean hasPriority) {
        return switch (load) {
            case BACKLOG -> probes;
            case CAUGHT_UP -> hasPriority ? idleProbes : probes;
            case IDLE -> idleProbes;
        };
    }

    /** Returns this offer with at most this many failed events. */
    public RetryQuota limitedTo(int limit) {
        return new RetryQuota(
                partitions,
                nowMillis,
                Math.min(probes, limit),
                Math.min(idleProbes, limit),
                hasResuming,
                hadProbe,
                startsWithLongestDue);
    }

    /**
     * Returns how many of the {@code events} of a page or a window are reserved for retries.
     * Resuming streams get half. Without such streams, the share is {@code probes}, but at most
     * half.
     */
    public long eventsReservedForRetries(long events) {
        return hasResuming ? events / 2 : Math.min(probes, events / 2);
    }
}
