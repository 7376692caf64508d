package io.sierra.storage.write;

/**
 * How far a running server has synced a bucket's log. The bytes before that point no longer change.
 *
 * @param segmentNumber the open segment
 * @param fileOffset exclusive end of the synced frames in that segment
 */
public record SyncedLogPosition(int segmentNumber, long fileOffset) {
    /** Excludes the open segment from a scrub. */
    public static final SyncedLogPosition UNKNOWN = new SyncedLogPosition(-1, 0);
}
