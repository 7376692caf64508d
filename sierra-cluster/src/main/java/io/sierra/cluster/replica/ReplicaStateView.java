package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.status.ClusterStatus;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the state of this node's replica of one partition, such as its leader,
 * term, commit index and lag.
 *
 * @param leader null if no leader is being heard
 * @param term the highest promised term
 * @param configurationIndex index of the CONFIG entry that lists the voters
 * @param committedIndex the commit index
 * @param lastIndex index of the last log entry
 * @param leaderChanges leader changes seen since startup
 * @param lag number of committed entries that this replica lacks
 * @param conflict locally committed events that the leader lacks; null if there are none
 */
public record ReplicaStateView(
        @Nullable Member leader,
        long term,
        long configurationIndex,
        long committedIndex,
        long lastIndex,
        List<Member> voters,
        long leaderChanges,
        long lag,
        ClusterStatus.@Nullable Conflict conflict) {
    /** Placeholder for a replica that has not published its state yet. */
    public static final ReplicaStateView UNKNOWN =
            new ReplicaStateView(
                    null, 0, 0, 0, 0, List.of(), 0, /* lag= */ 0, /* conflict= */ null);

    boolean differsOnlyByCommits(ReplicaStateView other) {
        return Objects.equals(leader, other.leader)
                && term == other.term
                && configurationIndex == other.configurationIndex
                && (committedIndex >= configurationIndex)
                        == (other.committedIndex >= configurationIndex)
                && voters.equals(other.voters)
                && leaderChanges == other.leaderChanges
                && lag == other.lag
                && Objects.equals(conflict, other.conflict);
    }

    /**
     * Returns true if a committed configuration lists the member, so it has bootstrapped the
     * partition. The log of a recovered node still lists the voters of its former cluster.
     */
    public boolean isBootstrappedBy(Member member) {
        return voters.contains(member) && committedIndex >= configurationIndex;
    }
}
