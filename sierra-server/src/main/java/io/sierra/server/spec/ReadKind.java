package io.sierra.server.spec;

/** What the reply of a command reflects in a cluster. Every command must declare its kind. */
public enum ReadKind {
    /** The command reads no stored data, or only through an append that the leader decides. */
    NONE,

    /** The command describes or operates this node, and works without a quorum. */
    NODE,

    /** Everything that any node has acknowledged, unless the connection has sent READONLY. */
    CONNECTION,

    /** Everything that any node has acknowledged, even after READONLY. */
    CURRENT
}
