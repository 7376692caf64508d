package io.sierra.cluster.partition;

/**
 * The reason why a node is fenced: it must not serve, because other nodes may continue its
 * partitions without it.
 *
 * @param reason the cause and the remedy, for the operator
 */
public record FencingReason(String reason) {
    /** Starts every reason for rejecting a node because of the origin of its data directory. */
    public static final String FOREIGN_DATA = "its data ";

    /** The remedy if two clusters meet. Only the operator knows which data is the right data. */
    public static final String CHOOSE_CLUSTER =
            "Decide which cluster to keep, and stop the nodes of the other cluster. If the cluster"
                + " that you keep then lacks a node, start that node with an empty data directory";

    /** Precedes the reason in the status of another node that is fenced. */
    public static final String OF_OTHER_NODE = "it is fenced: ";
}
