package io.sierra.cluster.partition.internal;

import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Member;
import java.util.List;

/**
 * What one node stores of a partition, whether or not the node is a voter.
 *
 * @param endSequence exclusive; includes events that are not known to be committed
 * @param voters the last configuration in the log
 * @param electionEnd the log end that a candidate needs for this node's vote (rule M7)
 */
public record LogReport(
        Member member,
        LogPoint end,
        long promised,
        long commitIndex,
        long endSequence,
        List<Member> voters,
        LogPoint electionEnd) {}
