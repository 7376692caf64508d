package io.sierra.storage.segment;

/**
 * Reason why no valid frame begins at a place p in the newest segment, where the next one should.
 *
 * <p>A write that was never synced may be on disk in part: a truncated tail, never acknowledged. A
 * frame that was durable and no longer verifies is corruption, and may have been acknowledged.
 * Every frame holds the durable end of its segment when it was made, and the largest such end in
 * any valid frame after p decides. docs/internals/recovery.md#torn-write-or-corruption has all
 * rules in their order.
 */
public enum Interruption {
    /** Nothing was written there. */
    END,

    /** An unfinished write; it and everything after it may be cut. */
    TORN_TAIL,

    /** Corruption of data that may have been acknowledged; the log continues after it. */
    CORRUPTION,

    /** Corruption of such data whose end is unknown. */
    ROT_TO_THE_END;

    /**
     * @deprecated Use {@link #CORRUPTION}.
     */
    @Deprecated public static final Interruption ROT = CORRUPTION;
}
