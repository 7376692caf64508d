package io.sierra.backup.restore;

import io.sierra.backup.BackupTarget;

/** Makes a backup or restore handle a few tombstones as if they did not fit into memory. */
public final class TombstoneLimit {
    private TombstoneLimit() {}

    public static void set(BackupTarget target, int tombstones) {
        target.setMaxTombstones(tombstones);
    }
}
