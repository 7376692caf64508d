package io.sierra.backup;

/** Receives the progress of a backup or restore. A listener may block to throttle it. */
public interface BackupListener {
    BackupListener NONE = new BackupListener() {};

    /** Reports the total number of bytes that will be read. */
    default void planned(long lengthBytes) {}

    /** Reports that {@code lengthBytes} more bytes have been read. */
    default void read(long lengthBytes) {}

    /** Describes a deletion from a later backup that the restore applied. */
    default void applied(String deletion) {}

    /** Describes a deletion from a later backup that the restore skipped, with the reason. */
    default void skipped(String deletion) {}

    /** Reports a later backup whose tombstones are ignored because its history has diverged. */
    default void ofAnotherHistory(String backupId) {}

    /** Reports a faulty file of an earlier backup, whose data this backup copies again. */
    default void notReused(String problem) {}

    /** Reports a problem that does not affect the result. */
    default void warning(String problem) {}

    /** Reports why the result must not count as a success, although the work continues. */
    default void incomplete(String problem) {}

    /** Reports corruption; the message names the file and offset. */
    default void damaged(String problem) {}
}
