package io.sierra.backup.restore;

/** Which deadlines of a restored store wait for an operator. */
public enum HeldDeadlines {
    NONE,
    /** Those that the backed-up store was holding after an earlier restore. */
    INHERITED,
    ALL
}
