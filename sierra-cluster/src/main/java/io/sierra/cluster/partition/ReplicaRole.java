package io.sierra.cluster.partition;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The role of a replica in the replication protocol, with the state specific to that role. */
sealed interface ReplicaRole
        permits ReplicaRole.Follower, ReplicaRole.Probing, ReplicaRole.Candidate, LeaderState {

    /** A replica that accepts a leader's entries or waits for a leader. */
    record Follower() implements ReplicaRole {}

    /** A replica in the pre-vote phase, which asks whether the other voters hear a leader. */
    final class Probing implements ReplicaRole {
        /** Deadline until which a leadership transfer continues despite the leader's heartbeats. */
        final long askedUntil;

        /** Log ends of the voters that hear no leader. */
        final Map<Member, TermIndex> ends = new HashMap<>();

        Probing(long askedUntil) {
            this.askedUntil = askedUntil;
        }
    }

    /** A replica that collects promises (votes) and fetches the entries that its log lacks. */
    final class Candidate implements ReplicaRole {
        /** Log ends of the voters that have promised. */
        final Map<Member, TermIndex> ends = new HashMap<>();

        /** The member from which entries are being fetched, or null. */
        @Nullable Member donor;

        /** Number of the write that must be durable before the candidate's own log counts. */
        long ownWrite;

        boolean isOwnLogDurable;
    }
}
