package io.sierra.server.config;

/** The protocol version that a connection uses until it sends HELLO. */
public enum DefaultRespVersion {
    /**
     * RESP2, as in Redis, but RESP3 for redis-rs, which SierraDB's Rust client uses, and for an
     * interactive redis-cli that subscribes.
     */
    AUTO("auto"),
    RESP2("2"),
    RESP3("3");

    private final String text;

    DefaultRespVersion(String text) {
        this.text = text;
    }

    /** Returns the value as written in a configuration file. */
    String text() {
        return text;
    }
}
