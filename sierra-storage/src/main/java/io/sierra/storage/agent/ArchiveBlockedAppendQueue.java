package io.sierra.storage.agent;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.TimeSlice;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Queues appends that wait for a frame from cold storage, and the same caller's later appends to
 * that partition, which must not overtake them. Other callers are not delayed.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class ArchiveBlockedAppendQueue {
    private record Key(int partitionId, Object origin) {}

    private final Partitioning partitioning;
    private final SequencedMap<Key, Queue<AppendRequest>> queues = new LinkedHashMap<>();

    ArchiveBlockedAppendQueue(Partitioning partitioning) {
        this.partitioning = partitioning;
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    /** Returns true if the request must queue behind an earlier waiting append. */
    boolean holdsBack(AppendRequest request) {
        return !queues.isEmpty() && queues.containsKey(keyOf(request));
    }

    void add(AppendRequest request) {
        queues.computeIfAbsent(keyOf(request), _ -> new ArrayDeque<>()).add(request);
    }

    /**
     * Retries each queue's appends in order, stopping when {@code attempt} returns false. If the
     * slice is used up, the next call starts with the next queue.
     */
    void retry(Predicate<AppendRequest> attempt, TimeSlice slice) {
        for (int left = queues.size(); left > 0 && slice.hasTimeLeft(); left--) {
            Key key = queues.firstEntry().getKey();
            Queue<AppendRequest> queue = queues.firstEntry().getValue();
            while (attempt.test(queue.element())) {
                queue.remove();
                if (queue.isEmpty() || !slice.hasTimeLeft()) {
                    break;
                }
            }
            if (queue.isEmpty()) {
                queues.remove(key);
            } else {
                queues.putLast(key, queue);
            }
        }
    }

    private Key keyOf(AppendRequest request) {
        return new Key(partitioning.partitionOf(request.partitionKey()), request.origin());
    }
}
