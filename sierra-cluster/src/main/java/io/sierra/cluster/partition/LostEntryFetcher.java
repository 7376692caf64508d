package io.sierra.cluster.partition;

import io.sierra.cluster.partition.LeaderState.MemberProgress;
import io.sierra.cluster.partition.ReplicaLog.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Fetches log entries that the leader has lost to corruption from other replicas, so that the
 * leader can send one follower the intact entries instead of a gap (rule L2).
 */
final class LostEntryFetcher {
    /** The members' answers, which are the entries after {@link #previous}. */
    private final Map<Member, List<Entry>> answers = new HashMap<>();

    private long previous = -1;
    private long startMillis;

    /** Starts to collect the entries after an index, unless that is already in progress. */
    void start(long previousIndex, long nowMillis) {
        if (previous != previousIndex) {
            previous = previousIndex;
            startMillis = nowMillis;
            answers.clear();
        }
    }

    boolean startedAfter(long millis) {
        return startMillis > millis;
    }

    boolean hasAnswerOf(MemberProgress donor) {
        return answers.containsKey(donor.member);
    }

    /** Records an answer as far as the donor's log is known to match; returns false if unwanted. */
    boolean onFetched(MemberProgress donor, ReplicationMessage.Fetched fetched) {
        List<Entry> entries = DurableReplicaState.upTo(donor.match, previous, fetched.entries());
        return fetched.previous().index() == previous
                && !entries.isEmpty()
                && answers.put(donor.member, entries.stream().map(Entry::retained).toList())
                        == null;
    }

    /**
     * Returns the entries to send instead of {@code own}, which start with a lost run: intact
     * entries, or else the shortest run. Returns none while a donor has yet to answer.
     */
    List<Entry> replace(
            List<Entry> own,
            ReplicationMessage.Fetch fetch,
            List<MemberProgress> donors,
            ReplicaActions actions) {
        List<Entry> best = own;

        for (MemberProgress donor : donors) {
            List<Entry> answer = answers.getOrDefault(donor.member, own);
            if (!answer.getFirst().isLost()) {
                answers.clear(); // a later tombstone would not apply to a cached answer (X2)
                previous = -1;
                return answer;
            }
            best = answer.getFirst().indexCount() < best.getFirst().indexCount() ? answer : best;
        }
        for (MemberProgress donor : donors) {
            if (!hasAnswerOf(donor)) {
                best = List.of();
                if (donor.match > previous) {
                    actions.send(donor.member, fetch);
                }
            }
        }
        return best;
    }
}
