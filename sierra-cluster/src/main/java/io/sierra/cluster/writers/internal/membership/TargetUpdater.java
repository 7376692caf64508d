package io.sierra.cluster.writers.internal.membership;

import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.PartitionTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Passes the target voters to the local leaders, and recomputes only what may have changed. A
 * follower has no target: its published voters may be outdated, so that after an election the
 * target could name a replaced disk (rule M5).
 */
final class TargetUpdater {
    private final int partitionCount;
    private final Membership membership;
    private final PartitionTable table;
    private final Consumer<Map<Integer, List<Member>>> receiver;
    private final Map<Integer, List<Member>> targets = new HashMap<>();

    /** The voters from which each valid target was computed. */
    private final Map<Integer, List<Member>> lastVoters = new HashMap<>();

    private long tableVersion = -1;

    TargetUpdater(
            int partitionCount,
            Membership membership,
            PartitionTable table,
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
            List<Member> voters = isLeading ? table.viewOf(id).voters() : List.of();
            if (!voters.equals(lastVoters.put(id, voters))) {
                List<Member> target = voters.isEmpty() ? List.of() : membership.target(id, voters);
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
