package io.sierra.cluster.partition;

/**
 * The side effects, such as sending a message or persisting a term, that the replication state
 * machine ({@link PartitionReplica}) asks its owner to perform.
 */
public interface ReplicaActions {
    /** Sends a message immediately. Delivery is not guaranteed. */
    void send(Member to, ReplicationMessage message);

    /** Persists the promised term, which never decreases. */
    void persistTerm(long promised);

    /** Handles a report that this disk lost data: its replicas must rejoin as new members (A8). */
    default void onDataLossReported() {}

    /** Receives the time between a request and its response. */
    default void onRoundTrip(long millis) {}

    /** Receives a delay that matters only if it is long, such as a gap between heartbeats. */
    default void onDelay(long millis) {}

    /** Called on stepping down. Appends that await their commit end with an unknown outcome. */
    void onStoppedLeading();
}
