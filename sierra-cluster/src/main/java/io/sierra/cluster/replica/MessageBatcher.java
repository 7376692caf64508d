package io.sierra.cluster.replica;

import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.cluster.transport.StreamedMessage;
import io.sierra.storage.concurrent.OwnedBy;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Batches one thread's replication messages per node, as each wake-up of a sender is costly. */
@OwnedBy(OwnedBy.Role.BUCKET)
final class MessageBatcher {
    /** Maximum size of a batch; a larger message is sent alone. */
    private static final int MAX_BATCH_BYTES = 44_000;

    private static final int FIRST_CAPACITY = 1 << 10;

    /** Capacity above which a buffer is released after sending. */
    private static final int MAX_KEPT_BYTES = 2 * MAX_BATCH_BYTES;

    private final PeerMessageSender links;

    private final Map<Integer, ByteBuffer> batchesByNode = new HashMap<>();

    MessageBatcher(PeerMessageSender links) {
        this.links = links;
    }

    /** Buffers a message until {@link #flush}; first sends the node's batch if that is full. */
    void add(int node, MessageCodec.Envelope envelope) {
        int length = MessageCodec.lengthOf(envelope);
        ByteBuffer batch = batchesByNode.get(node);
        if (batch != null && batch.position() > 0 && batch.position() + length > MAX_BATCH_BYTES) {
            send(node, batch);
        }
        if (batch == null || batch.remaining() < length) {
            batch = grow(batch, length);
            batchesByNode.put(node, batch);
        }
        MessageCodec.write(envelope, batch);
    }

    /** Sends a large message at once, after the node's buffered messages. */
    void stream(int node, StreamedMessage message) {
        ByteBuffer batch = batchesByNode.get(node);
        if (batch != null && batch.position() > 0) {
            send(node, batch);
        }
        var _ = links.stream(node, message);
    }

    private static ByteBuffer grow(@Nullable ByteBuffer batch, int length) {
        int used = batch == null ? 0 : batch.position();
        int capacity = Math.max(Math.max(FIRST_CAPACITY, 2 * used), used + length);
        ByteBuffer larger = MessageCodec.buffer(capacity);
        return batch == null ? larger : larger.put(batch.flip());
    }

    void flush() {
        batchesByNode.forEach((node, batch) -> {
            if (batch.position() > 0) {
                send(node, batch);
            }
        });
        batchesByNode.values().removeIf(batch -> batch.capacity() > MAX_KEPT_BYTES);
    }

    private void send(int node, ByteBuffer batch) {
        var _ = links.send(node, Arrays.copyOf(batch.array(), batch.position()));
        batch.clear();
    }
}
