package io.sierra.consumers.streamgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.streamgroups.GroupRequest.AddConsumer;
import io.sierra.consumers.streamgroups.GroupRequest.Create;
import io.sierra.consumers.streamgroups.GroupRequest.Destroy;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.ListedStream;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests deleted groups whose records have not been trimmed, so no retention task runs here. */
@IntegrationTest
final class DeletedGroupListingTest {
    private static final int LISTED = 1000;
    private static final GroupDeliveryPosition START =
            new GroupDeliveryPosition(0, new TrackedEntry(0, 0), GroupDeliveryPosition.UNKNOWN);

    private LocalNode node;
    private SubscriptionManager subscriptions;
    private StreamGroupManager workers;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        StoreOptions store = StoreOptions.defaults().withPartitioning(1, 1);
        node = LocalNode.open(NodeOptions.in(directory).withStore(store));
        subscriptions = SubscriptionManager.start(node, 1);
        workers =
                new StreamGroupManager(
                        node,
                        subscriptions,
                        /* maxDeliveries= */ 0,
                        new StateMemoryBudget(/* memoryBytes= */ 256 << 20),
                        ConsumerClock.SYSTEM);
    }

    @AfterEach
    void close() {
        workers.close();
        subscriptions.close();
        node.close();
    }

    private static Command.Append appendOf(
            StreamId stream, PartitionKey key, String name, byte[] payload) {
        return new Command.Append(
                key,
                new NewEvent(
                        stream,
                        name.getBytes(UTF_8),
                        /* id= */ null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        payload,
                        /* metadata= */ new byte[0]));
    }

    private static Command.Append logEvent(String stream, String name, byte[] payload) {
        StreamId id = StreamId.of(stream);
        return appendOf(RedisGroupStateStreams.of(id), id.defaultPartitionKey(), name, payload);
    }

    private static Command.Append requests(String stream, GroupRequest... all) {
        return logEvent(
                stream,
                RedisGroupStateStreams.REQUESTS,
                new GroupRequestBatch(1, 0, List.of(all)).encode());
    }

    private void append(List<Command.Append> appends) {
        assertThat(BlockingAppend.appendAll(node, appends))
                .hasOnlyElementsOfType(AppendResult.Appended.class);
    }

    @Test
    void deletedFeedGroups_hideNoLiveGroup() throws Exception {
        append(
                IntStream.range(0, LISTED)
                        .mapToObj(i -> GroupManager.stateStreamOf("cache-" + i))
                        .map(id ->
                                appendOf(
                                        id,
                                        id.defaultPartitionKey(),
                                        SystemStreamWriteGuard.GROUP_DELETED,
                                        new byte[0]))
                        .toList());
        try (GroupManager groups = new GroupManager(node)) {
            groups.admin().setRetryPolicy("shipping", 3, GroupManager.DEFAULT_BACKOFF_MILLIS);

            List<String> all = new ArrayList<>();
            List<String> nearby = new ArrayList<>();
            groups.admin().forEach(_ -> true, (group, _) -> all.add(group.name()));
            groups.admin().forEachLocal((group, _) -> nearby.add(group.name()));

            assertThat(all).containsExactly("shipping");
            assertThat(nearby).containsExactly("shipping");
        }
    }

    @Test
    void deletedStreamGroups_hideNoLiveGroup() throws Exception {
        append(
                IntStream.range(0, LISTED)
                        .mapToObj(
                                i -> requests("job:" + i, new Create("g", START), new Destroy("g")))
                        .toList());
        append(List.of(requests("orders", new Create("shipping", START))));

        assertThat(new StreamGroupLister(node, workers).listAll(_ -> true, /* maxEntries= */ 0))
                .map(shown -> shown.status().group())
                .containsExactly("shipping");
    }

    @Test
    void probe_agreesWithALoad_despiteLateRequestsAndSnapshots() throws Exception {
        Random random = new Random(1);
        List<Command.Append> appends = new ArrayList<>();
        for (int i = 0; i < 150; i++) {
            appends.addAll(randomLog("s" + i, random));
        }
        append(appends);

        int deleted = 0;
        for (ListedStream log :
                new StreamListCursor(node, RedisGroupStateStreams.PREFIX, _ -> true).toList()) {
            String stream =
                    log.streamId().toString().substring(RedisGroupStateStreams.PREFIX.length());
            boolean isEmpty = workers.query(StreamId.of(stream), stored -> stored.all().isEmpty());
            assertThat(workers.areAllGroupsDeleted(log, node.reader()))
                    .as(stream)
                    .isEqualTo(isEmpty);
            deleted += isEmpty ? 1 : 0;
        }
        assertThat(deleted).isBetween(20, 130);
    }

    private static List<Command.Append> randomLog(String stream, Random random) {
        List<Command.Append> log = new ArrayList<>();
        List<byte[]> snapshots = new ArrayList<>();
        GroupStateMachine state = new GroupStateMachine();
        for (int left = 1 + random.nextInt(25); left > 0; left--) {
            String group = "g" + random.nextInt(2);
            int kind = log.isEmpty() ? 0 : random.nextInt(5);
            if (kind == 4) {
                byte[] late = snapshots.get(random.nextInt(snapshots.size()));
                log.add(logEvent(stream, RedisGroupStateStreams.SNAPSHOT, late));
                continue;
            }
            GroupRequest request =
                    switch (kind) {
                        case 0 -> new Create(group, START);
                        case 1 -> new AddConsumer(group, "c");
                        default -> new Destroy(group);
                    };
            var _ = state.apply(log.size(), new GroupRequestBatch(1, 0, List.of(request)), _ -> {});
            log.add(requests(stream, request));
            snapshots.add(new StreamGroupsState(log.size(), state).encode());
        }
        return log;
    }
}
