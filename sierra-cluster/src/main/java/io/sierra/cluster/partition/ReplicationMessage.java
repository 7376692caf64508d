package io.sierra.cluster.partition;

import java.util.List;

/**
 * A message of the replication protocol between the replicas of a partition, such as a vote request
 * or a batch of log entries. It may be lost, duplicated, delayed or reordered.
 */
public sealed interface ReplicationMessage {
    /** Returns the sender's term or, in a response, the term of the request. */
    long term();

    /** The number and send time of a leader's round of APPENDs, which responses echo. */
    record Round(long number, long sentAtMillis) {}

    /**
     * Pre-vote: before campaigning, a voter asks whether the others hear a leader (rule E1).
     *
     * @param term the term that the sender has promised
     * @param handOver whether the leader has asked the sender to take over
     */
    record Probe(long term, boolean handOver) implements ReplicationMessage {}

    /** The response to a pre-vote ({@link Probe}). */
    record ProbeOk(long term, long promised, TermIndex end, boolean leaderAlive)
            implements ReplicationMessage {}

    /** Vote request: a candidate asks for a promise to reject all earlier terms. */
    record Prepare(long term) implements ReplicationMessage {}

    /** The response to {@link Prepare}; the vote is granted if {@code promised == term}. */
    record Promise(long term, long promised, TermIndex end) implements ReplicationMessage {}

    /** A candidate's request for the entries after index {@code from} of a more complete log. */
    record Fetch(long term, long from) implements ReplicationMessage {}

    /** The response to {@link Fetch}: a batch of entries that follow {@code previous}. */
    record Fetched(long term, TermIndex previous, List<ReplicaLog.Entry> entries, boolean last)
            implements ReplicationMessage {}

    /**
     * A leader's entries that follow {@code previous}; a heartbeat if there are none.
     *
     * @param watermark the leader's commit index, or {@link #FORGOTTEN}
     */
    record Append(
            long term,
            Round round,
            TermIndex previous,
            List<ReplicaLog.Entry> entries,
            long watermark)
            implements ReplicationMessage {
        /** Commit index value that tells the receiver it has lost acknowledged data (rule A8). */
        static final long FORGOTTEN = -1;
    }

    /**
     * The response to {@link Append}.
     *
     * @param match if {@code ok}, the index up to which the log is durable and matches the
     *     leader's; otherwise the index after which the leader should resend
     * @param last the last index of the sender's log
     */
    record Ack(long term, Round round, long promised, boolean ok, long match, long last)
            implements ReplicationMessage {}

    /** Leadership transfer: the leader asks the receiver to start an election. */
    record Campaign(long term) implements ReplicationMessage {}
}
