package io.sierra.cluster.transport;

/**
 * The type byte that starts each message between nodes. All types are listed here to keep them
 * unique; the class that encodes a message documents its body.
 */
public final class MessageKinds {
    /** An append that is forwarded to the partition's leader. */
    public static final byte APPEND = 1;

    /** Responses to {@link #APPEND}. */
    public static final byte APPEND_ANSWERS = 2;

    /**
     * Read-index request that a heartbeat round confirms. Body: partition id and request number.
     */
    public static final byte FIND_END = 50;

    /** Read-index response. Body: request number, then the end or {@code Replicas.NO_END}. */
    public static final byte END = 51;

    /** Request to pause commits for a snapshot. Body: the sender's pause number. */
    public static final byte PAUSE = 52;

    /** Response to {@link #PAUSE}. Body: pause number, then partition ids with their ends. */
    public static final byte PAUSED = 53;

    /** Request to resume commits after {@link #PAUSE}. Body: pause number. */
    public static final byte GO_ON = 54;

    /** Response: the sender remained leader throughout its commit pause. Body: pause number. */
    public static final byte SURE = 55;

    /** Rejects {@link #PAUSE} because of a current or recent pause. Body: pause number. */
    public static final byte REJECTED = 56;

    public static final byte HEARTBEAT = 57;

    /** The protocol version that the nodes agree on. Body: agreement number and version. */
    public static final byte PROTOCOL_AGREEMENT = 58;

    /** Asks for the terms of the receiver's replicas, for read barriers. */
    public static final byte FIND_TERMS = 63;

    /** Response to {@link #FIND_TERMS}. */
    public static final byte TERMS = 64;

    /** Like {@link #FIND_TERMS}, for all of the receiver's replicas. */
    public static final byte FIND_NODE_REPORT = 65;

    /** Response to {@link #FIND_NODE_REPORT}. */
    public static final byte NODE_REPORT = 66;

    /** Partition metadata, sent by leaders to nodes without a replica. */
    public static final byte METADATA = 60;

    /** Request to read from a replica on the receiving node. */
    public static final byte READ = 61;

    public static final byte READ_ANSWER = 62;

    /** A step of the recovery from a lost quorum. */
    public static final byte RECOVERY = 70;

    /** Request for the log entries that repair a corrupt segment. */
    public static final byte HEALING_REQUEST = 71;

    public static final byte HEALING_REPLY = 72;

    /** Request of an empty node that copies the receiver's data files. */
    public static final byte CLONE_REQUEST = 73;

    public static final byte CLONE_REPLY = 74;

    /** First of the replication protocol's message types, which end with {@link #CAMPAIGN}. */
    public static final byte PROBE = 101;

    public static final byte PROBE_OK = 102;
    public static final byte PREPARE = 103;
    public static final byte PROMISE = 104;
    public static final byte FETCH = 105;
    public static final byte FETCHED = 106;
    public static final byte REPLICATE = 107;
    public static final byte ACK = 108;
    public static final byte CAMPAIGN = 109;

    private MessageKinds() {}
}
