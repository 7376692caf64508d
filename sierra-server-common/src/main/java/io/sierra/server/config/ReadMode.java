package io.sierra.server.config;

/** What the reads of a connection reflect in a cluster. */
public enum ReadMode {
    /** Everything that any node acknowledged before the read was sent. */
    CURRENT,

    /** What this node has received so far, which needs no quorum. */
    LOCAL
}
