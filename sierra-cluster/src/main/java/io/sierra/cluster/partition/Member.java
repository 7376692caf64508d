package io.sierra.cluster.partition;

/**
 * Identifies a replica (a member of a partition's replication group) by node and disk. A
 * replacement disk is a different member, because it has lost the votes that the old disk recorded.
 *
 * @param node configured index of the node, 0 to 1023
 * @param incarnation random number generated when the log was created
 */
public record Member(int node, long incarnation) {}
