package io.sierra.storage.segment;

import org.jspecify.annotations.Nullable;

/** The type of a frame. The codes are stored on disk and must never change. */
public enum FrameKind {
    /** The events of one transaction. */
    EVENTS(1),
    /** The first entry of a new leader's term, which has a log index but no events. */
    TERM_START(2),
    /** A segment's first frame, with the log position of each partition at that time. */
    CHECKPOINT(3),
    /** Records only how far the segment is durable; written when the bucket becomes idle. */
    DURABLE_END(4),
    /** A marker that replaces permanently lost entries, so that the log can continue. */
    LOST(5),
    /** Padding that replaces bytes which belong to no log entry, such as a corrupt range. */
    FILLER(6),
    /** An entry without events that sets the partition's voters from this log index on. */
    CONFIGURATION(7),
    /** Each replica's election promise (highest term voted for) and latest configuration. */
    REPLICAS(8),
    /** The events of one transaction, at least one of which is erased. */
    ERASED(9),
    /** A marker for a range of entries whose events have expired; laid out like {@link #LOST}. */
    GONE(10);

    private final int code;

    FrameKind(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    /** Returns true if such frames are log entries, with a log index and a chain digest. */
    public boolean isLogEntry() {
        return hasEvents() || this == TERM_START || isGapMarker() || this == CONFIGURATION;
    }

    /** Returns true if such frames are markers for lost or expired entries. */
    public boolean isGapMarker() {
        return this == LOST || this == GONE;
    }

    public boolean hasEvents() {
        return this == EVENTS || this == ERASED;
    }

    /** Returns the kind with the given on-disk code, or null if the code is unknown. */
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
