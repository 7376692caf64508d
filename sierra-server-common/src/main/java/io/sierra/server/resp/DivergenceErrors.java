package io.sierra.server.resp;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.SequenceJump;

/**
 * The errors for a consumer that has read events which a restore has discarded. Clients parse the
 * {@code name=value} fields before the colon, so these never change.
 */
public final class DivergenceErrors {
    private static final String CAUSE = "the consumer has read events that a restore has discarded";

    private DivergenceErrors() {}

    /** Returns the error of {@code EPREAD} and {@code EPSUB}. */
    public static String ofPartition(int partitionId, SequenceJump jump, long start) {
        return "%s. Rebuild its read model from sequence 0, or resume at sequence %d to keep the effects of those events"
                .formatted(describe(partitionId, jump, start), jump.firstSequence());
    }

    /** Returns the error of {@code EFEED}. */
    public static String ofToken(int partitionId, SequenceJump jump, long start) {
        return describe(partitionId, jump, start)
                + ". Delete the read model and its token, and rebuild it with an empty token";
    }

    /**
     * Returns the error of {@code EREAD} and {@code ESUB}.
     *
     * @param end the stream's next version
     */
    public static String ofStream(int partitionId, StreamId stream, long end, long start) {
        return "DIVERGED partition=%d stream_end=%d start=%d: %s. Rebuild its read model from version 0 of stream %s"
                .formatted(partitionId, end, start, CAUSE, stream);
    }

    private static String describe(int partitionId, SequenceJump jump, long start) {
        return "DIVERGED partition=%d restored_end=%d start=%d: %s"
                .formatted(partitionId, jump.firstSequence(), start, CAUSE);
    }
}
