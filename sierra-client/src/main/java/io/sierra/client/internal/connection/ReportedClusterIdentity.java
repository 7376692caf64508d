package io.sierra.client.internal.connection;

/**
 * The cluster membership that a node reports in its {@code HELLO} reply, such as a cluster id,
 * standalone, or not yet joined.
 */
sealed interface ReportedClusterIdentity {
    /** The node is fenced, or has not joined a cluster. */
    record Unjoined() implements ReportedClusterIdentity {}

    /** A store that a client can adopt as its own. */
    sealed interface Known extends ReportedClusterIdentity {}

    record Standalone() implements Known {
        @Override
        public String toString() {
            return "(none)";
        }
    }

    record Cluster(String id) implements Known {
        @Override
        public String toString() {
            return id;
        }
    }

    /** Interprets the fields {@code node}, or -1, and {@code cluster_id} of a HELLO reply. */
    static ReportedClusterIdentity of(int index, String id) {
        if (index < 0) {
            return new Standalone();
        }
        return id.isEmpty() ? new Unjoined() : new Cluster(id);
    }
}
