package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MessageBatcherTest {
    private static final long SEGMENT_BYTES = 16 << 20;

    private final List<List<Integer>> batches = new ArrayList<>();
    private StoreEngine store;
    private final MessageBatcher messages =
            new MessageBatcher((node, bytes) -> batches.add(partitionsIn(node, bytes)));

    @BeforeEach
    void open() throws IOException {
        store =
                StoreEngine.openReplica(
                        new MemoryDevice(),
                        StoreOptions.defaults()
                                .withPartitioning(1, 1)
                                .withSegmentSizeBytes(SEGMENT_BYTES),
                        InstantSource.system());
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private ReplicatedEntry entry(int bodyBytes) {
        EncodedEntry entry =
                store.buckets()
                        .getFirst()
                        .store()
                        .replicatedLogs()
                        .appendControlEntry(0, FrameKind.TERM_START, 1024, new byte[bodyBytes]);
        return new ReplicatedEntry(Objects.requireNonNull(entry));
    }

    /** Returns the node index, followed by the partition id of each message in a batch. */
    private static List<Integer> partitionsIn(int node, byte[] bytes) {
        List<Integer> found = new ArrayList<>(List.of(node));
        ByteBuffer batch = ByteBuffer.wrap(bytes);
        while (batch.hasRemaining()) {
            found.add(MessageCodec.read(batch).partitionId());
        }
        return found;
    }

    private void add(int node, int partitionId, int entryBytes) {
        ReplicationMessage message =
                new ReplicationMessage.Append(
                        1024,
                        new ReplicationMessage.Round(1, 1),
                        new TermIndex(1024, 1),
                        List.of(entry(entryBytes)),
                        1);
        messages.add(node, new MessageCodec.Envelope(partitionId, 1, 2, message));
    }

    @Test
    void messagesToOneNode_areSentInOneBatch() {
        add(1, 10, 200);
        add(2, 11, 200);
        add(1, 12, 2_000);
        assertThat(batches).isEmpty();
        messages.flush();
        assertThat(batches).containsExactlyInAnyOrder(List.of(1, 10, 12), List.of(2, 11));
        messages.flush();
        assertThat(batches).hasSize(2);
    }

    @Test
    void messagesExceedingOneBatch_keepTheirOrder() {
        add(1, 10, 30_000);
        add(1, 11, 30_000);
        add(1, 12, 3_000_000);
        add(1, 13, 200);
        messages.flush();
        assertThat(batches)
                .containsExactly(List.of(1, 10), List.of(1, 11), List.of(1, 12), List.of(1, 13));
    }
}
