package io.sierra.server.connection;

/** Whether a read waits for a read barrier in a cluster. */
public enum ReadConsistency {
    /** Always waits, even after {@code READONLY}. */
    CURRENT,

    /** Waits, unless the connection {@linkplain ClientSession#readsLocally reads locally}. */
    OF_CONNECTION,

    /** Never waits, because the read may lag or has already passed a barrier. */
    LOCAL
}
