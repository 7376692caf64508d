package io.sierra.storage.agent;

/** When an append is synced to disk, relative to its acknowledgement. */
public enum SyncPolicy {
    /** Sync before acknowledging, so that every acknowledged append is durable. */
    ALWAYS,
    /** Sync periodically. A power loss drops the appends acknowledged since the last sync. */
    INTERVAL,
    /** Leave syncing to the operating system. A power loss can drop seconds of appends. */
    OS
}
