package io.sierra.storage.backup;

/** Listener to the progress of a backup or a restore; may slow it down by taking its time. */
public interface BackupListener {
    BackupListener NONE = new BackupListener() {};

    /** Tells how many bytes will be read. */
    default void planned(long lengthBytes) {}

    /** Tells how many more bytes have been read. */
    default void read(long lengthBytes) {}

    /** Tells how many erasures were carried out that are later than the restored backup. */
    default void erased(int erasures) {}

    /** Tells how many orders to expire were given again that are later than the restored backup. */
    default void expired(int orders) {}

    /** Describes a deletion from a later backup that the restore applied. */
    default void applied(String deletion) {}

    /** Describes a deletion from a later backup that the restore skipped, with the reason. */
    default void skipped(String deletion) {}

    /** Names a later backup whose erasures are not carried out: its store went another way. */
    default void ofAnotherHistory(String backupId) {}

    /** Something does not verify; the message names file and offset. */
    default void damaged(String problem) {}
}
