package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Opens this node's partition replicas ({@link LocalReplica}) for one writer thread. Remembers the
 * node's latest settings, such as each partition's target voters, and applies them to replicas that
 * are opened later.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ReplicaFactory {
    private final MessageBatcher outgoing;
    private final AppendResultHandler answers;
    private final AdaptiveTimeouts timeouts;
    private final Map<Integer, List<Member>> targets = new HashMap<>();
    private final Map<Integer, TermIndex> floors = new HashMap<>();
    private ReplicaContext context;
    private Map<Integer, Long> fullNodes = Map.of();

    /** Voters that a new partition needs to serve clients; -1 unless this node founds a cluster. */
    private int serveFrom = -1;

    private boolean mayBeDormant;
    private boolean isFenced;

    ReplicaFactory(
            ReplicaContext context,
            MessageBatcher outgoing,
            AppendResultHandler answers,
            AdaptiveTimeouts timeouts) {
        this.context = context;
        this.outgoing = outgoing;
        this.answers = answers;
        this.timeouts = timeouts;
    }

    LocalReplica open(int id, BucketStore store, long time) {
        LocalReplica replica =
                new LocalReplica(id, store, context, outgoing, answers, timeouts, time);
        replica.setTarget(targets.getOrDefault(id, List.of()));
        if (!timeouts.times().equals(context.times())) {
            replica.onTimeoutsChanged(time);
        }
        if (mayBeDormant) {
            replica.allowDormancy(time, /* allowed= */ true);
        }
        replica.setFenced(time, isFenced);
        replica.setFullNodes(time, fullNodes);
        applyFloor(replica);
        replica.checkDisk(time);
        return replica;
    }

    void applyFloor(LocalReplica replica) {
        TermIndex floor = floors.get(replica.partitionId());
        if (floor != null) {
            replica.setFloor(floor);
        }
    }

    void bootstrapIfFounding(LocalReplica replica) {
        if (serveFrom >= 0) {
            replica.bootstrap(serveFrom);
        }
    }

    ReplicaContext context() {
        return context;
    }

    boolean mayBeDormant() {
        return mayBeDormant;
    }

    void setSelf(Member self) {
        context = context.withSelf(self);
    }

    void setTargets(Map<Integer, List<Member>> changed) {
        targets.putAll(changed);
    }

    void setFloors(Map<Integer, TermIndex> changed) {
        floors.putAll(changed);
    }

    void setFullNodes(Map<Integer, Long> usableBytes) {
        fullNodes = usableBytes;
    }

    void setServeFrom(int votersNeeded) {
        serveFrom = votersNeeded;
    }

    void allowDormancy(boolean allowed) {
        mayBeDormant = allowed;
    }

    void setFenced(boolean fenced) {
        isFenced = fenced;
    }
}
