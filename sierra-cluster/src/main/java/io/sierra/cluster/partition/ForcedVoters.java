package io.sierra.cluster.partition;

import java.util.List;

/**
 * The new voters that an operator's recovery imposes on a partition that has lost its quorum. One
 * surviving replica appends them to its log without the usual majority (rule M6).
 *
 * @param end where the replica's log must still end
 * @param highestTerm the highest term that any surviving node knows
 * @param voters the first is the replica that appends the configuration
 */
public record ForcedVoters(int partitionId, TermIndex end, long highestTerm, List<Member> voters) {}
