package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.agrona.collections.Int2IntCounterMap;

/**
 * Queues the replication messages with which a follower catches up on already committed entries
 * (history), so that the live appends of other partitions go first. The messages of one partition
 * keep their order, because the replica would reject a message that overtakes earlier entries.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class CatchUpMessageQueue {
    private final Queue<Received> messages = new ArrayDeque<>();
    private final Int2IntCounterMap countsByPartition = new Int2IntCounterMap(0);

    record Received(int node, MessageCodec.Envelope envelope, int lengthBytes) {}

    /** Returns true if the message has history, or is a heartbeat that follows queued history. */
    boolean mustQueue(MessageCodec.Envelope envelope) {
        if (!(envelope.message() instanceof ReplicationMessage.Append append)) {
            return false;
        }
        return append.entries().isEmpty()
                ? countsByPartition.get(envelope.partitionId()) > 0
                : append.previous().index() + append.entries().size() <= append.watermark();
    }

    /** Removes the messages of a partition, because a live message must follow them. */
    List<Received> removeAll(int partitionId) {
        if (countsByPartition.remove(partitionId) == 0) {
            return List.of();
        }
        List<Received> removed =
                messages.stream().filter(it -> it.envelope.partitionId() == partitionId).toList();
        messages.removeIf(it -> it.envelope.partitionId() == partitionId);
        return removed;
    }

    void add(Received message) {
        messages.add(message);
        countsByPartition.incrementAndGet(message.envelope.partitionId());
    }

    Received remove() {
        Received first = messages.remove();
        countsByPartition.decrementAndGet(first.envelope.partitionId());
        return first;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }
}
