package io.sierra.server.connection;

/** The protocol version that a connection uses until it sends HELLO. */
public enum DefaultProtocol {
    /**
     * RESP2, as in Redis, but RESP3 for redis-rs, which SierraDB's Rust client uses, and for an
     * interactive redis-cli that subscribes.
     */
    AUTO,
    RESP2,
    RESP3
}
