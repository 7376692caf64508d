package io.sierra.storage.segment;

import org.jspecify.annotations.Nullable;

/** Contents of a frame. The codes are on disk and never change. */
public enum FrameKind {
    /** The events of one transaction. */
    EVENTS(1),
    /** The first frame of a new leader's term; it has an index but no events. */
    TERM_START(2),
    /** Positions of the bucket's partitions when the segment began; its first frame. */
    CHECKPOINT(3),
    /** Durable end of the segment when the bucket went idle, and nothing else. */
    DURABLE_END(4),
    /** Replacement of permanently lost entries of a partition, so that its log continues. */
    LOST(5),
    /** Replacement of other bytes that were damaged. */
    FILLER(6),
    /** Replicas that decide about the partition from here on; an entry without events. */
    CONFIGURATION(7),
    /** Promises of replicas, and their last configurations. */
    REPLICAS(8),
    /** The events of one transaction, of which some are erased. */
    ERASED(9),
    /** A run of entries whose events have expired; laid out like {@link #LOST}. */
    GONE(10);

    private final int code;

    FrameKind(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    /** Whether frames of this kind stand in a partition's log, with index and chain. */
    public boolean isLogEntry() {
        return hasEvents() || this == TERM_START || isHole() || this == CONFIGURATION;
    }

    /** Whether frames of this kind stand for entries that are not there. */
    public boolean isHole() {
        return this == LOST || this == GONE;
    }

    /** Whether frames of this kind hold events. */
    public boolean hasEvents() {
        return this == EVENTS || this == ERASED;
    }

    /** The kind with this code, or null if there is none. */
    static @Nullable FrameKind ofCode(int code) {
        return switch (code) {
            case 1 -> EVENTS;
            case 2 -> TERM_START;
            case 3 -> CHECKPOINT;
            case 4 -> DURABLE_END;
            case 5 -> LOST;
            case 6 -> FILLER;
            case 7 -> CONFIGURATION;
            case 8 -> REPLICAS;
            case 9 -> ERASED;
            case 10 -> GONE;
            default -> null;
        };
    }
}
