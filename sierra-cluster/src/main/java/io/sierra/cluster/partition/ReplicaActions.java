package io.sierra.cluster.partition;

/** Actions that a replica asks of its owner. */
public interface ReplicaActions {
    /** Sends a message at once. It may get lost. */
    void send(Member to, Message message);

    /** Writes the promised term to disk. It never falls. */
    void writePromise(long promised);

    /**
     * Handles the leader's word that this disk has lost data (A8): all replicas on it have to go on
     * as new members, with what they have.
     */
    default void onForgotten() {}

    /**
     * Handles the end of this replica's leadership. Clients that wait for an entry to be confirmed
     * are told that the outcome is unknown.
     */
    void onStoppedLeading();
}
