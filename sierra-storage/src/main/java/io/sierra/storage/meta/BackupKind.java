package io.sierra.storage.meta;

import java.util.Locale;

/** The kinds of backup that monitoring tracks separately. */
public enum BackupKind {
    /** A backup with {@code --follow}, or the takeover that prepares such a backup. */
    CONTINUOUS,

    /** Any other backup with {@code --address}. */
    ADDRESS,

    /** A backup of the files in a data directory. */
    DIR;

    /** Returns the name in commands, metrics and file names. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
