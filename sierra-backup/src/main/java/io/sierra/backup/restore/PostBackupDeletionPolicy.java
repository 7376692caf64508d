package io.sierra.backup.restore;

/**
 * Selects which of the deletions that happened after a backup are repeated when that backup is
 * restored. The others are only reported.
 */
public enum PostBackupDeletionPolicy {
    /** Erasures, and the trims that do not rely on newer events. */
    ALL,
    /** Only erasures, so that trimmed and expired events return. */
    ERASURES,
    NONE
}
