package io.sierra.cluster.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FormerReplicasTest {
    private static final StreamId PERSON = StreamId.of("person");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(4 << 20);

    @TempDir Path directory;

    private final List<RemotePartitions> nodes = new ArrayList<>();

    private RemotePartitions node(int node, EventStore store, PartitionTable table) {
        return new RemotePartitions(
                new Member(node, node),
                OPTIONS.partitioning(),
                table,
                store.reader(),
                store::failureOf,
                store::eraseStatus,
                (to, message) -> {
                    nodes.get(to).onMessage(node, message);
                    return true;
                },
                Duration.ofSeconds(5));
    }

    private static void append(EventStore store, String name) {
        NewEvent event =
                new NewEvent(
                        PERSON,
                        name.getBytes(UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[0]);
        assertThat(store.append(event)).isInstanceOf(AppendResult.Appended.class);
    }

    /** The other replicas have erased a different event at the same sequence. */
    @Test
    void divergedLocalEvents_areNotErasedByRemoteTombstones() throws IOException {
        try (EventStore own = EventStore.open(directory.resolve("own"), OPTIONS);
                EventStore others = EventStore.open(directory.resolve("others"), OPTIONS)) {
            append(own, "Common");
            append(own, "ForgottenByOthers");
            append(others, "Common");
            append(others, "Later");
            assertThat(others.erase(PERSON, 0, Long.MAX_VALUE)).isEqualTo(2);

            PartitionTable table = new PartitionTable(1);
            table.setView(
                    0,
                    new PartitionView(null, 1025, 1, 2, 2, List.of(), 1, 0, new Conflict(0, 1, 2)));
            nodes.add(node(0, own, table));
            nodes.add(node(1, others, new PartitionTable(1)));
            MessageWriter metadata = new MessageWriter(1).code(MessageKinds.METADATA);
            new PartitionMetadata(0, 1, 1025, 1, 3, 3, List.of(1)).write(metadata);
            nodes.getFirst().onMessage(1, metadata.toBytes());

            FormerReplicas copies = new FormerReplicas(own, nodes.getFirst());
            assertThatThrownBy(() -> copies.followErasures(0, 3))
                    .as("files that older releases would misread")
                    .hasMessageContaining("has not received");
            own.addFeature(Features.ERASURES);
            copies.followErasures();

            List<Boolean> erased = new ArrayList<>();
            own.scanStream(
                    PERSON, 0, Long.MAX_VALUE, Long.MAX_VALUE, e -> erased.add(e.isErased()));
            assertThat(erased).containsExactly(true, false);
            nodes.forEach(RemotePartitions::close);
        }
    }
}
