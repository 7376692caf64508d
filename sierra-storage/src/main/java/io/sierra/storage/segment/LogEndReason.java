package io.sierra.storage.segment;

/**
 * Why recovery finds no further valid frame in the newest segment: the normal end of the log, a
 * torn write, or corruption.
 *
 * <p>An unsynced write may be partly on disk; this torn write was never acknowledged. A durable
 * frame that fails verification is corruption, and may have been acknowledged. Every frame records
 * how far the segment was durable, so the largest such offset in any later valid frame decides. See
 * docs/reference/recovery.md#torn-write-or-corruption for the full rules.
 */
public enum LogEndReason {
    /** The log ends here; nothing more was written. */
    END,

    /** An incomplete write, which may be truncated together with everything after it. */
    TORN_TAIL,

    /** Corruption of data that may have been acknowledged; the log continues after it. */
    CORRUPTION,

    /** Corruption of possibly acknowledged data that leaves the end of the log unknown. */
    ROT_TO_THE_END;
}
