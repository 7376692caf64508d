package io.sierra.cluster.replica;

/** Sends encoded replication messages to other nodes. Never blocks; messages may get lost. */
@FunctionalInterface
public interface ReplicationSender {
    /** Queues encoded replication messages for a node, and takes ownership of the array. */
    void send(int node, byte[] messages);
}
