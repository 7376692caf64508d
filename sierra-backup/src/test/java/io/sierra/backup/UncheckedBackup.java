package io.sierra.backup;

import io.sierra.storage.check.StoreFiles;
import java.io.IOException;
import java.time.InstantSource;

/** Backs up a store even if it has diverged from the target, as old releases did. */
public final class UncheckedBackup {
    private UncheckedBackup() {}

    public static Backup.Result make(
            StoreFiles store, BackupTarget target, BackupListener listener, InstantSource clock)
            throws IOException {
        return Backup.create(
                store,
                new CommitKnowledge.SingleServer(),
                target,
                listener,
                clock,
                /* checksHistory= */ false);
    }
}
