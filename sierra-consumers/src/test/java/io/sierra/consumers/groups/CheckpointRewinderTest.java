package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how stored cuts move the checkpoints of groups and processors. */
@IntegrationTest
final class CheckpointRewinderTest {
    private static final StreamId GROUP = GroupStateStream.idOf("größe");
    private static final StreamId PROCESSOR = StreamId.of("$processor-p-1");

    private @TempDir Path directory;
    private LocalNode node;

    @BeforeEach
    void open() throws IOException {
        node =
                LocalNode.open(
                        NodeOptions.in(directory)
                                .withStore(StoreOptions.defaults().withPartitioning(2, 1)));
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void rewind(PendingRewind cut) throws IOException {
        cut.markPartitionsFinished(Set.of(), node.directory());
        try (CheckpointRewinder rewinder = new CheckpointRewinder(node, ConsumerClock.SYSTEM)) {
            rewinder.start();
            rewinder.await(Duration.ofMinutes(1));
        }
        assertThat(PendingRewind.readAll(node.directory())).isEmpty();
    }

    @Test
    void group_forgetsItsLostProgressAndFailures_onlyOnce() throws Exception {
        GroupStateStream stream =
                new GroupStateStream(node, GROUP, new GroupCache(), ConsumerClock.SYSTEM);
        PartitionFailures parked =
                PartitionFailures.NONE
                        .park(new UnacknowledgedEvents.Event(0, 79, "kept", 0), 1)
                        .park(new UnacknowledgedEvents.Event(0, 80, "lost", 0), 1);
        stream.createOrChange(_ ->
                new ConsumerGroup(
                        GroupFilter.ALL,
                        0,
                        List.of(),
                        List.of(
                                new GroupPartitionState(100, null, parked),
                                new GroupPartitionState(7, null))));
        PendingRewind cut = new PendingRewind(1, Map.of(0, 80L, 1, 9L), Set.of());

        rewind(cut);

        stream.refresh();
        ConsumerGroup group = Objects.requireNonNull(stream.group());
        assertThat(group.generation()).isOne();
        assertThat(group.partitions())
                .extracting(GroupPartitionState::next)
                .containsExactly(80L, 7L);
        assertThat(group.partitions().getFirst().failedStreams().all())
                .extracting(FailedStream::id)
                .containsExactly("kept");

        stream.change(known -> known.advanceCheckpoints(new PartitionAck(0, 90, 0)));
        rewind(cut); // as after a crash before the cut was deleted
        stream.refresh();
        assertThat(Objects.requireNonNull(stream.group()).partitions().getFirst().next())
                .isEqualTo(90);
    }

    @Test
    void processor_forgetsItsLostPositionsStartAndParkedEvents() throws Exception {
        String before =
"""
position.0=100
position.1=7
anchor.0=x
note.start=95,7
parked.0.79=a
parked.0.80=b
""";
        PartitionKey key = PROCESSOR.defaultPartitionKey();
        BlockingAppend.append(
                node,
                new Command.Append(
                        key, NewEvent.of(PROCESSOR.toString(), "ProcessorChanged", before)));

        rewind(new PendingRewind(1, Map.of(0, 80L), Set.of()));

        byte[] after =
                FirstEventReader.readFromStream(
                                node.reader(),
                                PROCESSOR,
                                key,
                                ScanRange.ascending(1, 1),
                                node.reader().watermark(node.partitioning().partitionOf(key)),
                                EventFieldCopier::payloadOf)
                        .orElseThrow();
        assertThat(new String(after, UTF_8).lines().skip(1))
                .containsExactlyInAnyOrder(
                        "position.0=80",
                        "position.1=7",
                        "note.start=80,7",
                        "parked.0.79=a",
                        "rewound.0=80",
                        "note.cut_at=1",
                        "note.reset=cut-1;");
        assertThat(new CheckpointRewinder(node, ConsumerClock.SYSTEM).rewoundProcessors())
                .isEqualTo(Map.of(PROCESSOR, new GroupProblemReport.Rewind(1, Map.of(0, 80L))));
    }

    @Test
    void cutOfAReturningNode_isNotAppliedAgainAfterLaterCuts() throws Exception {
        GroupStateStream stream =
                new GroupStateStream(node, GROUP, new GroupCache(), ConsumerClock.SYSTEM);
        stream.createOrChange(_ ->
                new ConsumerGroup(
                        GroupFilter.ALL,
                        0,
                        List.of(),
                        List.of(
                                new GroupPartitionState(100, null),
                                new GroupPartitionState(7, null))));
        List<PendingRewind> cuts =
                List.of(
                        new PendingRewind(3, Map.of(0, 80L), Set.of()),
                        new PendingRewind(1, Map.of(0, 85L), Set.of()),
                        new PendingRewind(2, Map.of(0, 70L), Set.of()));
        for (PendingRewind cut : cuts) {
            rewind(cut);
        }
        stream.refresh();
        assertThat(Objects.requireNonNull(stream.group()).partitions().getFirst().next())
                .isEqualTo(70);
        stream.change(known -> known.advanceCheckpoints(new PartitionAck(0, 90, 0)));

        for (PendingRewind cut : cuts) {
            rewind(cut);
        }

        stream.refresh();
        assertThat(Objects.requireNonNull(stream.group()).partitions().getFirst().next())
                .isEqualTo(90);
    }
}
