package io.sierra.cluster.partition;

import java.util.List;

/**
 * The replicas that vote in a partition's elections and commits, like a Raft cluster configuration.
 * It is stored in the log as a CONFIG entry.
 *
 * @param voters the first is the preferred leader
 * @param serveFrom number of voters needed before the first client is served; 0 once reached
 */
public record VoterConfiguration(List<Member> voters, int serveFrom) {
    public VoterConfiguration {
        voters = List.copyOf(voters);
    }

    /** Quorum: more than half of the voters. */
    int majority() {
        return voters.size() / 2 + 1;
    }

    /** Returns true if a new partition still has too few voters to serve clients. */
    boolean isGrowingToServe() {
        return serveFrom > voters.size();
    }

    /** Returns the next configuration; {@code wanted} is the current target number of voters. */
    VoterConfiguration next(List<Member> newVoters, int wanted) {
        int from = Math.min(serveFrom, wanted);
        return new VoterConfiguration(newVoters, voters.size() >= from ? 0 : from);
    }
}
