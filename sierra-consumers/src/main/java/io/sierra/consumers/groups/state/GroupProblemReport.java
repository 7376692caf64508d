package io.sierra.consumers.groups.state;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An operator's report on the problems of a consumer group: its parked and delayed streams, paused
 * members, filter rollback and rewound checkpoints.
 *
 * @param rolledBackFrom the filter version that an older filter has replaced; 0 for none
 * @param parked some of the parked and delayed streams
 */
public record GroupProblemReport(
        FilterOptions filter,
        long rolledBackFrom,
        long backoffMillis,
        Counts counts,
        List<Failed> parked,
        List<Failed> pauses,
        @Nullable Rewind rewind) {
    /**
     * The latest loss of events, and where it has moved the checkpoints to, by partition id.
     *
     * @param earlier the times of the rewinds that a group has applied before this one
     */
    public record Rewind(long millis, Map<Integer, Long> rewound, List<Long> earlier) {
        public Rewind(long millis, Map<Integer, Long> rewound) {
            this(millis, rewound, List.of());
        }
    }

    /**
     * The numbers of streams that wait for an operator, for the end of a delay, and for a member to
     * finish their redelivery.
     */
    public record Counts(int parked, int delayed, int retrying) {}

    /** A position among the failed streams, which are sorted by partition and id. */
    public record Cursor(int partitionId, String stream) {}

    /** Parked and delayed streams; {@code next} is null on the last page. */
    public record Page(List<Failed> streams, @Nullable Cursor next) {}

    /** Why a stream is parked, or why a member is paused. */
    public enum Cause {
        UNACKNOWLEDGED,
        REJECTED,
        PARKED_LIMIT
    }

    /**
     * A failed event. Details that cannot be read at present are null.
     *
     * @param deliveries 0 if unknown
     * @param parkedMillis 0 for a pause
     * @param nextAttemptMillis 0 if the event waits for an operator
     * @param member the name of the paused member
     */
    public record Failed(
            int partitionId,
            Cause cause,
            int deliveries,
            long parkedMillis,
            long nextAttemptMillis,
            @Nullable String member,
            @Nullable String stream,
            long version,
            @Nullable Contents contents) {}

    /** The details that are read from the event. {@code reason} is null once it is erased. */
    public record Contents(
            String stream,
            long version,
            String name,
            String partitionKey,
            @Nullable String reason) {}
}
