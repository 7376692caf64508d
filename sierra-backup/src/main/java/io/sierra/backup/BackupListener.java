package io.sierra.backup;

/** Receives the progress of a backup or restore. A listener may block to throttle it. */
public interface BackupListener {
    BackupListener NONE = new BackupListener() {};

    /** Reports the total number of bytes that will be read. */
    default void onBytesPlanned(long lengthBytes) {}

    /** Reports that {@code lengthBytes} more bytes have been read. */
    default void onBytesRead(long lengthBytes) {}

    /** Describes a deletion from a later backup that the restore applied. */
    default void onDeletionApplied(String deletion) {}

    /** Describes a deletion from a later backup that the restore skipped, with the reason. */
    default void onDeletionSkipped(String deletion) {}

    /** Reports a later backup whose tombstones are ignored because its history has diverged. */
    default void onDivergedBackup(String backupId) {}

    /** Reports a faulty file of an earlier backup, whose data this backup copies again. */
    default void onFileNotReused(String problem) {}

    /** Reports a problem that does not affect the result. */
    default void onWarning(String problem) {}

    /** Reports why the result must not count as a success, although the work continues. */
    default void onIncomplete(String problem) {}

    /** Reports corruption; the message names the file and offset. */
    default void onCorruption(String problem) {}
}
