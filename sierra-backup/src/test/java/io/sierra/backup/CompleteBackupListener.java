package io.sierra.backup;

/** Fails a backup in which a partition ends early. */
public final class CompleteBackupListener implements BackupListener {
    @Override
    public void onIncomplete(String problem) {
        throw new AssertionError(problem);
    }
}
