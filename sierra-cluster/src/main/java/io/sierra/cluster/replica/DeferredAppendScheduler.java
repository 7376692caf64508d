package io.sierra.cluster.replica;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.TimeSlice;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Consumer;

/**
 * A fair queue of the replicas in one storage bucket that have deferred client appends, and can now
 * process them. A replica that uses up its time slice goes to the end of the queue, so that it
 * cannot starve the other partitions.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class DeferredAppendScheduler {
    private final SequencedSet<LocalReplica> replicas = new LinkedHashSet<>();

    boolean isEmpty() {
        return replicas.isEmpty();
    }

    void forEach(Consumer<LocalReplica> action) {
        replicas.forEach(action);
    }

    /** Queues a replica if it can stage a held append. A queued replica keeps its place. */
    void offer(LocalReplica replica) {
        if (replica.canStageHeld()) {
            replicas.add(replica);
        }
    }

    void remove(LocalReplica replica) {
        replicas.remove(replica);
    }

    /** Stages held appends for one time slice. */
    void stage(TimeSlice slice, long nowMillis) {
        slice.restart();
        while (!replicas.isEmpty() && slice.hasTimeLeft()) {
            LocalReplica replica = replicas.removeFirst();
            boolean hasMore = replica.stageNextHeld(nowMillis);
            while (hasMore && slice.hasTimeLeft()) {
                hasMore = replica.stageNextHeld(nowMillis);
            }
            replica.answer(); // the result of a retry may already be final
            if (hasMore) {
                replicas.add(replica);
            }
        }
    }
}
