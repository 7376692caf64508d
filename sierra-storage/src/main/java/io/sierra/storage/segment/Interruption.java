package io.sierra.storage.segment;

/**
 * The reason why the newest segment has no valid frame at the offset where the next should be.
 *
 * <p>An unsynced write may be partly on disk; this torn write was never acknowledged. A durable
 * frame that fails verification is corruption, and may have been acknowledged. Every frame records
 * how far the segment was durable, so the largest such offset in any later valid frame decides. See
 * docs/reference/recovery.md#torn-write-or-corruption for the full rules.
 */
public enum Interruption {
    /** The log ends here; nothing more was written. */
    END,

    /** An incomplete write, which may be truncated together with everything after it. */
    TORN_TAIL,

    /** Corruption of data that may have been acknowledged; the log continues after it. */
    CORRUPTION,

    /** Corruption of possibly acknowledged data that leaves the end of the log unknown. */
    ROT_TO_THE_END;

    /**
     * @deprecated Use {@link #CORRUPTION}.
     */
    @Deprecated public static final Interruption ROT = CORRUPTION;
}
