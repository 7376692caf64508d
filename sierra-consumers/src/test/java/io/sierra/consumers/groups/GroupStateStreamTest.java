package io.sierra.consumers.groups;

import static io.sierra.consumers.groups.state.GroupFilter.ALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests snapshots and changes, as seen by other nodes, by older releases and after a loss. */
@IntegrationTest
final class GroupStateStreamTest {
    private static final StreamId ID = GroupStateStream.idOf("g");
    private static final long CHECKPOINT = 1_000_000;

    private final Random random = new Random(1);
    private @TempDir Path directory;
    private LocalNode node;
    private GroupStateStream writer;

    @BeforeEach
    void open() throws Exception {
        node =
                LocalNode.open(
                        NodeOptions.in(directory)
                                .withStore(StoreOptions.defaults().withPartitioning(1, 1)));
        writer = otherNode();
        writer.createOrChange(_ -> ConsumerGroup.startingAt(new long[] {CHECKPOINT}, ALL, 0));
    }

    @AfterEach
    void close() {
        node.close();
    }

    private GroupStateStream otherNode() throws IOException {
        GroupStateStream stream =
                new GroupStateStream(node, ID, new GroupCache(), ConsumerClock.SYSTEM);
        stream.refresh();
        return stream;
    }

    private ConsumerGroup withFailures(ConsumerGroup group, int first, int count) {
        FailedStreams streams = group.partitions().getFirst().failedStreams();
        for (int i = first; i < first + count; i++) {
            var attempts =
                    new FailedStream.Attempts(
                            random.nextInt(3),
                            random.nextInt(2),
                            random.nextInt(2),
                            random.nextInt(2),
                            random.nextBoolean()
                                    ? null
                                    : new FailedStream.Reason(i, random.nextInt(2)));
            streams =
                    streams.withStream(
                            new FailedStream(
                                    "客户\"" + i,
                                    3,
                                    i + 7L,
                                    random.nextLong(1L << 41),
                                    List.of(State.values())
                                            .get(random.nextInt(State.values().length)),
                                    random.nextInt(2),
                                    attempts));
        }
        return group.withPartitions(List.of(group.partitions().getFirst().withFailures(streams)));
    }

    private void fail(int first, int count) throws Exception {
        writer.change(group -> withFailures(group, first, count));
    }

    @Test
    void nodeThatMissedTheDeletion_dropsTheGroupOnceAllRecordsAreTrimmed() throws Exception {
        GroupStateStream lagging = otherNode();
        writer.delete();
        NewTombstone trim =
                Objects.requireNonNull(
                        ExpiryTombstoneFactory.createTrim(
                                node.reader(),
                                /* partitionId= */ 0,
                                ID,
                                ID.defaultPartitionKey(),
                                node.reader().watermark(0),
                                writer.nextVersion(),
                                /* id= */ null,
                                /* user= */ null));
        var _ = BlockingAppend.append(node, new Command.Append(trim.partitionKey(), trim.event()));

        lagging.refresh();

        assertThat(lagging.group()).isNull();
    }

    private byte[] payloadAt(long version) throws IOException {
        return FirstEventReader.readFromStream(
                        node.reader(),
                        ID,
                        ID.defaultPartitionKey(),
                        ScanRange.ascending(version, version),
                        node.reader().watermark(0),
                        EventFieldCopier::payloadOf)
                .orElseThrow();
    }

    private void lose(long first, long last) throws IOException {
        NewTombstone order =
                Objects.requireNonNull(
                        NewTombstone.createErasureIncludingTrimmed(
                                node.reader(),
                                0,
                                ID,
                                ID.defaultPartitionKey(),
                                node.reader().watermark(0),
                                first,
                                last,
                                null,
                                null));
        assertThat(
                        BlockingAppend.append(
                                node, new Command.Append(order.partitionKey(), order.event())))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private static ConsumerGroup groupOf(GroupStateStream stream) {
        return Objects.requireNonNull(stream.group());
    }

    @Test
    void randomChangesOfTwoNodes_loadAsTheyWereStored() throws Exception {
        List<GroupStateStream> nodes = List.of(writer, otherNode());
        for (int i = 0; i < 80; i++) {
            GroupStateStream stream = nodes.get(random.nextInt(2));
            stream.change(group ->
                    switch (random.nextInt(6)) {
                        case 0 ->
                                group.with(
                                        new MemberState(
                                                new UUID(0, random.nextLong()), "größe", 0, 0),
                                        ALL);
                        case 1 -> group.removeMembers(_ -> random.nextBoolean());
                        case 2 ->
                                group.mapPartitions(share ->
                                        share.withFailures(
                                                share.failedStreams()
                                                        .mapStreams(
                                                                share.failedStreams().all(),
                                                                each ->
                                                                        random.nextInt(9) == 0
                                                                                ? each
                                                                                : null)));
                        default ->
                                withFailures(
                                        group,
                                        random.nextInt(50),
                                        random.nextInt(15) == 0 ? 900 : 3);
                    });

            assertThat(otherNode().stored()).isEqualTo(stream.stored());
        }
    }

    @Test
    void oneFailure_storesOnlyItsOwnStream() throws Exception {
        fail(0, 2_000);
        long version = writer.nextVersion();
        fail(5, 1);

        assertThat(writer.nextVersion()).isEqualTo(version + 1);
        assertThat(payloadAt(version)).hasSizeLessThan(150);
    }

    @Test
    void olderReleaseOrMissingPart_restartsTheMembersAtTheFirstFailedEvent() throws Exception {
        fail(0, 2_000);
        ConsumerGroup expected = ConsumerGroup.startingAt(new long[] {7}, ALL, /* generation= */ 1);

        assertThat(GroupStateCodec.read(payloadAt(writer.stored().version()))).isEqualTo(expected);
        lose(2, 2);
        assertThat(otherNode().group()).isEqualTo(expected);
    }

    @Test
    void missingChange_voidsTheLaterChanges() throws Exception {
        for (int i = 0; i < 4; i++) {
            fail(i, 1);
        }
        lose(3, 3);

        assertThat(groupOf(otherNode()).failedStreamCount()).isEqualTo(2);
        assertThat(groupOf(otherNode()).generation()).isOne();
    }

    @Test
    void missingSnapshot_isAnError_untilTheGroupIsDeleted() throws Exception {
        fail(0, 1);
        fail(1, 1);
        lose(0, 1);

        try (GroupManager groups = new GroupManager(node)) {
            assertThatThrownBy(() ->
                            groups.admin()
                                    .setRetryPolicy("g", 2, GroupManager.DEFAULT_BACKOFF_MILLIS))
                    .hasMessageContaining("are lost");
            groups.admin().delete("g");
            groups.admin().setRetryPolicy("g", 2, GroupManager.DEFAULT_BACKOFF_MILLIS);
        }
    }

    @Test
    @SystemTest
    void slowChange_claimsTheStream_andItsAbandonedClaimExpires() throws Exception {
        fail(0, 2_001);
        GroupStateStream slow = otherNode();
        slow.change(group -> {
            try {
                if (GroupStateCodec.isPart(payloadAt(slow.nextVersion() - 1))) {
                    return group;
                }
                fail(0, 1);
                Thread.sleep(25);
            } catch (Exception e) {
                throw new AssertionError(e);
            }
            return group.withMaxDeliveries(2);
        });

        fail(9_000, 1);
        assertThat(groupOf(otherNode()).failedStreamCount()).isEqualTo(2_002);
    }

    @Test
    void scarceMemory_stopsOnlyLargeGroups() {
        StateMemoryBudget budget = new StateMemoryBudget(16 << 20);
        GroupMemoryTracker memory = new GroupMemoryTracker(budget, 1);
        ConsumerGroup large = withFailures(groupOf(writer), 0, 500);
        assertThat(memory.isFull(large)).isFalse();

        budget.forceReserve(budget.limitBytes());

        assertThat(memory.isFull(large)).isTrue();
        assertThat(memory.isFull(withFailures(groupOf(writer), 0, 150))).isFalse();
    }

    @Test
    void retention_sparesLargeGroups_withoutCopyingThem() throws Exception {
        fail(0, 2_000);

        assertThat(
                        new ParkedStreamFinder(node, /* limitBytes= */ 1_000)
                                .neededStreams()
                                .firstSequence(0, "客户\"5"))
                .hasValue(12);
    }
}
