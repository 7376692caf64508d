package io.sierra.protocol.reply;

/** The first word of an error reply. Clients base retries on it, so released names never change. */
public enum ErrorCode {
    /** An argument is invalid; the message names it and says what was expected. */
    INVALIDARG,
    /** The stream is not at the expected version. */
    WRONGVER,
    /** The event id already belongs to an event with different contents. */
    IDCONFLICT,
    /** The requested object does not exist. */
    NOTFOUND,
    /** The storage engine rejected the append; nothing was written. */
    DBOPFAILED,
    /** The bucket's queue is full; the command had no effect and can be retried. */
    MAILBOXFULL,
    /** The command timed out with an unknown outcome; a retry with the same EVENT_ID is safe. */
    TIMEOUT,
    /** Too few replicas are alive to write. */
    INSUFFICIENTREPLICAS,
    /** The outcome is unknown, because a quorum did not acknowledge the append in time. */
    QUORUMFAILED,
    /** Stored data could not be read. */
    READERR,
    /** A write failed: the append's outcome is unknown, and the bucket accepts no more writes. */
    WRITEERR,
    /** The outcome of an append is unknown; a retry with the same EVENT_ID is safe. */
    UNKNOWN,
    /** The partition is not available yet; the command had no effect and can be retried. */
    TRYAGAIN,
    /** No replica of the partition is reachable, or the store is sealed. */
    CLUSTERDOWN,
    /** The server is shutting down. */
    ACTORSTOPPED,
    /** EXEC had no effect; the error that caused the abort follows. */
    EXECABORT,
    /** The command needs RESP3. */
    NOPROTO,
    /** A generic error, with the same text as in Redis because clients match on that text. */
    ERR;

    /** Returns true if the code means that the command had no effect and may succeed on retry. */
    public static boolean isTemporary(String code) {
        return ErrorReplyClassifier.TEMPORARY.contains(code);
    }

    /** Returns true if the append may have been stored; a retry with its EVENT_ID is safe. */
    public static boolean isOutcomeUnknown(String code) {
        return ErrorReplyClassifier.UNKNOWN_OUTCOME.contains(code);
    }
}
