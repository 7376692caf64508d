package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the requests of node 0 to node 1. The expected bytes are those of release 0.11.0. */
final class ControlServiceTest {
    private static final int OFFLINE_PARTITION = 0;
    private static final EraseStatus PROGRESS = new EraseStatus(2, 3, 300, "why");

    private EventStore store;
    private final List<RemoteReadManager> remotes = new ArrayList<>();
    private final List<ControlService> services = new ArrayList<>();

    /** The messages in hexadecimal, with a space in place of the random request number. */
    private final List<String> messages = new CopyOnWriteArrayList<>();

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private volatile boolean isLagging;

    private final class RecordingHandler implements ControlService.Handler {
        @Override
        public EraseStatus erasureProgress(Map<Integer, Long> ends, @Nullable StreamId streamId)
                throws IOException {
            if (isLagging) {
                throw new IOException("lag");
            }
            handled.add(ends + " " + streamId);
            return PROGRESS;
        }

        @Override
        public void awaitVisible(int partitionId, long end) {
            handled.add(partitionId + " " + end);
        }

        @Override
        public long endSequenceOlderThan(int partitionId, Duration age) {
            handled.add(partitionId + " " + age);
            return 7;
        }

        @Override
        public long clockJumpMillis() {
            return -2;
        }
    }

    @BeforeEach
    void connect(@TempDir Path directory) throws IOException {
        store = EventStore.open(directory, StoreOptions.defaults().withPartitioning(2, 1));
        for (int node = 0; node < 2; node++) {
            RemoteReadManager remote =
                    new RemoteReadManager(
                            new Member(node, node),
                            store.partitioning(),
                            new ReplicaStateTable(2),
                            store.engine().reader(),
                            id ->
                                    id == OFFLINE_PARTITION
                                            ? new Failure.PartitionUnreachable(id)
                                            : null,
                            this::send,
                            Duration.ZERO);
            remotes.add(remote);
            services.add(new ControlService(node, remote, this::send, new RecordingHandler()));
        }
        MessageWriter metadata = new MessageWriter(1).writeTypeCode(MessageKinds.METADATA);
        for (int id = 0; id < 2; id++) {
            new PartitionMetadata(id, 1, 1025, 1, 1, 0, List.of(1)).write(metadata);
        }
        remotes.getFirst().onMessage(1, metadata.toBytes());
    }

    private boolean send(int node, byte[] message) {
        String hex = HexFormat.of().formatHex(message);
        messages.add(hex.substring(0, 2) + " " + hex.substring(18));
        if (message[0] == MessageKinds.READ && ControlService.isControlRequest(message)) {
            services.get(node).onRequest(1 - node, message);
        } else {
            remotes.get(node).onMessage(1 - node, message);
        }
        return true;
    }

    @AfterEach
    void close() throws IOException {
        remotes.forEach(RemoteReadManager::close);
        services.forEach(ControlService::close);
        store.close();
    }

    private ControlService client() {
        return services.getFirst();
    }

    @Test
    void erasureProgress_hasTheReleasedBytes() throws IOException {
        assertThat(client().fetchEraseStatus(1, List.of(5L, 300L), StreamId.of("s")))
                .isEqualTo(PROGRESS);
        assertThat(client().fetchEraseStatus(1, List.of(), null)).isEqualTo(PROGRESS);

        String response = "3e 010203ac02037768790000000000000000";
        assertThat(messages)
                .containsExactly("3d 0a017302000501ac02", response, "3d 0a0000", response);
        assertThat(handled).containsExactly("{0=5, 1=300} s", "{} null");
    }

    @Test
    void erasureProgress_ofALaggingNode_failsWithItsReason() {
        isLagging = true;

        assertThatThrownBy(() -> client().fetchEraseStatus(1, List.of(), null)).hasMessage("lag");
        assertThat(messages).startsWith("3d 0a0000", "3e 02036c6167");
    }

    @Test
    void makeVisible_hasTheReleasedBytes() {
        client().awaitVisibleOn(1, 1, 300);

        assertThat(messages).containsExactly("3d 0f01ac02", "3e 010000000000000000");
        assertThat(handled).containsExactly("1 300");
    }

    @Test
    void agedEnd_hasTheReleasedBytes() {
        assertThat(client().endSequenceOlderThan(1, Duration.ofMillis(300))).isEqualTo(7);

        assertThat(messages).containsExactly("3d 1401ac02", "3e 010700000000000000");
        assertThat(handled).containsExactly("1 PT0.3S");
    }

    @Test
    void agedEnd_ofAnOfflinePartition_isZero() {
        assertThat(client().endSequenceOlderThan(OFFLINE_PARTITION, Duration.ofDays(1))).isZero();

        assertThat(messages).hasSize(2);
        assertThat(handled).isEmpty();
    }

    @Test
    void clockJump_hasTheReleasedBytes() {
        assertThat(client().fetchClockJumpMillis(1)).isEqualTo(-2);

        assertThat(messages).containsExactly("3d 1b", "3e 01feffffffffffffff");
    }

    @Test
    void groupQuestion_failsUntilTheNodeHasAResponder() throws IOException {
        byte[] question = {7};
        assertThatThrownBy(() -> client().askGroups(1, question)).hasMessageContaining("starting");

        services.getLast().setGroupResponder(asked -> new byte[] {asked[0], 8});

        assertThat(client().askGroups(1, question)).containsExactly(7, 8);
        assertThat(messages).endsWith("3d 280107", "3e 010207080000000000000000");
    }

    @Test
    void requestToOwnNode_sendsNoMessage() throws IOException {
        assertThat(client().fetchEraseStatus(0, List.of(), null)).isEqualTo(PROGRESS);

        assertThat(messages).isEmpty();
    }

    @Test
    void requestToAClosedService_isRejected() {
        services.getLast().close();

        assertThat(client().fetchClockJumpMillis(1)).isZero();
        assertThat(messages.getLast()).startsWith("3e 02");
    }
}
