package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.cluster.transport.StreamedMessage;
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
import org.junit.jupiter.api.Test;

final class ReplicaMessageSenderTest implements PeerMessageSender {
    private static final long TERM = 1_024;
    private static final Member FOLLOWER = new Member(1, 11);
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(16 << 20);

    private final List<ReplicationMessage> sent = new ArrayList<>();
    private final List<StreamedMessage> inTransit = new ArrayList<>();

    @Override
    public boolean send(int node, byte[] messages) {
        for (ByteBuffer batch = ByteBuffer.wrap(messages); batch.hasRemaining(); ) {
            sent.add(MessageCodec.read(batch).message());
        }
        return true;
    }

    @Override
    public boolean stream(int node, StreamedMessage message) {
        return inTransit.add(message);
    }

    private static ReplicationMessage append(
            TermIndex previous, List<ReplicaLog.Entry> entries, long commitIndex) {
        return new ReplicationMessage.Append(
                TERM, new ReplicationMessage.Round(1, 1), previous, entries, commitIndex);
    }

    /** Otherwise, the follower's readers would wait for the heartbeat of an idle partition. */
    @Test
    void commitIndex_thatOvertakesALargeEntry_isSentAgainAfterIt() throws IOException {
        try (StoreEngine store =
                StoreEngine.openReplica(new MemoryDevice(), OPTIONS, InstantSource.system())) {
            MessageBatcher batcher = new MessageBatcher(this);
            StoreBackedLog log = new StoreBackedLog(0, store.bucket(0), /* recentBytes= */ 0);
            var sender = new ReplicaMessageSender(0, new Member(0, 10), log, batcher);
            EncodedEntry large =
                    store.bucket(0)
                            .replicatedLogs()
                            .appendControlEntry(0, FrameKind.TERM_START, TERM, new byte[2 << 20]);
            TermIndex start = new TermIndex(0, 0);
            sender.send(
                    FOLLOWER,
                    append(start, List.of(new ReplicatedEntry(Objects.requireNonNull(large))), 0));
            ReplicationMessage commit = append(new TermIndex(TERM, 1), List.of(), 1);

            sender.send(FOLLOWER, commit);
            sender.onAck(FOLLOWER);
            batcher.flush();
            assertThat(sent).containsExactly(append(start, List.of(), 1));

            sent.clear();
            inTransit.getFirst().close();
            sender.onAck(FOLLOWER);
            sender.onAck(FOLLOWER);
            batcher.flush();
            assertThat(sent).containsExactly(commit);
        }
    }
}
