package io.sierra.cluster;

/**
 * First bytes of the messages between nodes, in one table so that each has one meaning. The classes
 * that encode the messages tell what follows.
 */
public final class MessageKinds {
    /** An append that another node has to judge. */
    public static final byte APPEND = 1;

    /** Answers to {@link #APPEND}. */
    public static final byte APPEND_ANSWERS = 2;

    /** A question for the latest end of a partition; partition and number follow. */
    public static final byte FIND_END = 50;

    /** The answer: the number follows, and the end or {@code Replicas.NO_END}. */
    public static final byte END = 51;

    /** A request to pause for a snapshot; the sender's number of the pause follows. */
    public static final byte PAUSE = 52;

    /** The answer; the number follows, and the partitions with their ends. */
    public static final byte PAUSED = 53;

    /** The end of a pause; the number follows in this one and the next two. */
    public static final byte GO_ON = 54;

    /** Confirmation that the node still led after its pause. */
    public static final byte SURE = 55;

    /** A refusal: the node pauses for another one, or has just done so. */
    public static final byte REFUSED = 56;

    public static final byte HEARTBEAT = 57;

    /** Metadata of partitions, for nodes without a copy. */
    public static final byte METADATA = 60;

    /** A read that another node is asked for. */
    public static final byte READ = 61;

    public static final byte READ_ANSWER = 62;

    /** The first of the messages between replicas, which go up to {@link #CAMPAIGN}. */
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
