package io.sierra.cluster.partition.internal;

import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Member;
import java.util.List;

/**
 * A configuration that a replica appends without a quorum (rule M6).
 *
 * @param end where the replica's log must still end
 * @param highestTerm the highest term that any surviving node knows
 * @param voters the first is the replica that appends the configuration
 */
public record ForcedVoters(int partitionId, LogPoint end, long highestTerm, List<Member> voters) {}
