package io.sierra.cluster.partition;

/** The side effects that a {@link PartitionReplica} requests from its owner. */
public interface ReplicaActions {
    /** Sends a message immediately. Delivery is not guaranteed. */
    void send(Member to, Message message);

    /** Persists the promised term, which never decreases. */
    void writePromise(long promised);

    /** Handles a report that this disk lost data: its replicas must rejoin as new members (A8). */
    default void onForgotten() {}

    /** Called on stepping down. Appends that await their commit end with an unknown outcome. */
    void onStoppedLeading();
}
