package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import java.util.List;

/**
 * What a replica states about itself for a read barrier. A leader's end is the partition's latest
 * end if a majority of the leader's voters still reports the leader's term.
 *
 * @param term the highest term that the replica has promised
 * @param voters the partition's voters if the replica is a serving leader, or else empty
 * @param end the exclusive end of the committed sequences if the replica is a serving leader
 */
public record TermReport(Member member, long term, List<Member> voters, long end) {
    public boolean isFromLeader() {
        return !voters.isEmpty();
    }
}
