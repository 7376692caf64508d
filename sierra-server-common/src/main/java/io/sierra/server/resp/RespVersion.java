package io.sierra.server.resp;

/** The version of the Redis protocol in which a connection's replies are encoded. */
public enum RespVersion {
    /** No maps, booleans, doubles or pushes; a map is a flat array. */
    RESP2(2),
    RESP3(3);

    private final int number;

    RespVersion(int number) {
        this.number = number;
    }

    public int number() {
        return number;
    }
}
