package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Tells each partition leader on this node which voters its partition should have, and recomputes
 * only the targets that may have changed. A follower gets no target: its list of voters may be
 * outdated, so that after an election the target could name a replaced disk (rule M5).
 */
final class TargetVotersUpdater {
    private final int partitionCount;
    private final Membership membership;
    private final ReplicaStateTable table;
    private final Consumer<Map<Integer, List<Member>>> receiver;
    private final Map<Integer, List<Member>> targets = new HashMap<>();

    /** The voters from which each valid target was computed. */
    private final Map<Integer, List<Member>> lastVoters = new HashMap<>();

    private long tableVersion = -1;

    TargetVotersUpdater(
            int partitionCount,
            Membership membership,
            ReplicaStateTable table,
            Consumer<Map<Integer, List<Member>>> receiver) {
        this.partitionCount = partitionCount;
        this.membership = membership;
        this.table = table;
        this.receiver = receiver;
    }

    /** Records a change of the membership, which may affect any partition. */
    void invalidate() {
        lastVoters.clear();
        tableVersion = -1;
    }

    void update() {
        long version = table.version();
        if (version == tableVersion) {
            return;
        }
        tableVersion = version;
        Map<Integer, List<Member>> changed = new HashMap<>();
        for (int id = 0; id < partitionCount; id++) {
            boolean isLeading = table.leaderOf(id) == membership.identity().nodeIndex();
            List<Member> voters = isLeading ? table.replicaStateOf(id).voters() : List.of();
            if (!voters.equals(lastVoters.put(id, voters))) {
                List<Member> target =
                        voters.isEmpty() ? List.of() : membership.targetVoters(id, voters);
                if (!target.equals(targets.put(id, target))) {
                    changed.put(id, target);
                }
            }
        }
        if (!changed.isEmpty()) {
            receiver.accept(changed);
        }
    }
}
