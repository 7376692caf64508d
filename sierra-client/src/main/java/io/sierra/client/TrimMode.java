package io.sierra.client;

/**
 * How a trim treats the events that a consumer group could miss, because it is stopped or far
 * behind.
 */
public enum TrimMode {
    /**
     * The default. The trim waits briefly for the groups, and then removes nothing and throws a
     * {@link RefusedException} with the code {@code UNACKED}.
     */
    WAIT_FOR_GROUPS,

    /**
     * The trim removes the events. A group misses those that it has not handled before compaction.
     */
    FORCE
}
