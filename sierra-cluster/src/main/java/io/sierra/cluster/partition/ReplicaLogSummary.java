package io.sierra.cluster.partition;

import java.util.List;

/**
 * A summary of one node's log of a partition, such as its end, commit index and voters, whether or
 * not the node is a voter. Recovery from quorum loss compares these reports to find the most
 * complete log.
 *
 * @param endSequence exclusive; includes events that are not known to be committed
 * @param voters the last configuration in the log
 * @param electionEnd the log end that a candidate needs for this node's vote (rule M7)
 */
public record ReplicaLogSummary(
        Member member,
        TermIndex end,
        long promised,
        long commitIndex,
        long endSequence,
        List<Member> voters,
        TermIndex electionEnd) {}
