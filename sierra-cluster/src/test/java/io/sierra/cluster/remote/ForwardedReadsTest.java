package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.OfflineReplicaReadRoutes.Route;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reads of node 0, whose replica is corrupt or offline, while node 1 is intact. */
@IntegrationTest
final class ForwardedReadsTest {
    private static final StreamId STREAM = StreamId.of("s");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(1 << 20);
    private static final int PARTITION =
            OPTIONS.partitioning().partitionOf(STREAM.defaultPartitionKey());
    private static final ScanRange ALL = ScanRange.ascending(0, Long.MAX_VALUE);

    @TempDir Path directory;
    private final List<EventStore> stores = new ArrayList<>();
    private final List<RemoteReadManager> nodes = new ArrayList<>();
    private final List<EventId> ids = new ArrayList<>();
    private volatile boolean isOffline;
    private volatile boolean losesNextMessage;

    @BeforeEach
    void open() throws IOException {
        open(0);
        open(1);
        for (int version = 0; version < 5; version++) {
            ids.add(append(1, version, null));
            var _ = append(0, version, ids.getLast());
        }
    }

    private void open(int node) throws IOException {
        EventStore store = EventStore.open(directory.resolve("node" + node), OPTIONS);
        stores.add(store);
        List<Member> voters = List.of(new Member(0, 1), new Member(1, 1));
        ReplicaStateTable table = new ReplicaStateTable(2);
        table.setReplicaState(
                0,
                new ReplicaStateView(
                        null, 1, 1, 1, 1, voters, 1, /* lag= */ 0, /* conflict= */ null));
        table.setReplicaState(1, table.replicaStateOf(0));
        nodes.add(
                new RemoteReadManager(
                        voters.get(node),
                        OPTIONS.partitioning(),
                        table,
                        store.engine().reader(),
                        id ->
                                isOffline && node == 0 && id == PARTITION
                                        ? new Failure.PartitionFailed(id, "a bad sector")
                                        : store.engine().failureOf(id),
                        (to, message) -> {
                            if (losesNextMessage) {
                                losesNextMessage = false;
                            } else {
                                nodes.get(to).onMessage(node, message);
                            }
                            return true;
                        },
                        Duration.ZERO));
    }

    @AfterEach
    void close() throws IOException {
        nodes.forEach(RemoteReadManager::close);
        for (EventStore store : stores) {
            store.close();
        }
    }

    private EventId append(int node, int version, @Nullable EventId id) throws IOException {
        byte[] payload = ("payload-" + version).getBytes(StandardCharsets.UTF_8);
        NewEvent event =
                new NewEvent(
                        STREAM,
                        new byte[] {'E'},
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        payload);
        return ((AppendResult.Appended) stores.get(node).append(event)).events().getFirst().id();
    }

    private void corrupt(int node, int version) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("node" + node))) {
            Path segment = files.filter(it -> it.endsWith("data.evts")).findFirst().orElseThrow();
            try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
                file.seek(
                        Files.readString(segment, StandardCharsets.ISO_8859_1)
                                .indexOf("payload-" + version));
                file.write('#');
            }
        }
    }

    private NodeReader reader() {
        return nodes.getFirst().reader();
    }

    private PartitionMetadataCache known() {
        return nodes.getFirst().metadataCache();
    }

    private Route routeAt(long seconds) {
        var _ =
                known().offlineReplicaRoutes()
                        .checkNeedsPolling(PARTITION, true, TimeUnit.SECONDS.toNanos(seconds));
        return known().readRouteOf(PARTITION);
    }

    private static List<Long> scan(NodeReader reader, ScanRange range, long count)
            throws IOException {
        List<Long> sequences = new ArrayList<>();
        var _ =
                reader.scanPartition(
                        PARTITION,
                        range,
                        count,
                        reader.watermark(PARTITION),
                        event -> sequences.add(event.partitionSequence()));
        return sequences;
    }

    @Test
    void corruptFrame_isReadFromAnotherReplica_withoutDuplicates() throws IOException {
        corrupt(0, 2);

        assertThatThrownBy(() -> scan(reader().localOnly(), ALL, 9))
                .isInstanceOf(WouldBlockException.class);
        for (int count = 1; count <= 5; count++) {
            assertThat(scan(reader(), ALL, count))
                    .isEqualTo(LongStream.range(0, count).boxed().toList());
            assertThat(
                            reader().scanStream(
                                            STREAM,
                                            STREAM.defaultPartitionKey(),
                                            ALL,
                                            count,
                                            5,
                                            _ -> true))
                    .isEqualTo(count < 5 ? count : ScanRange.NO_MORE);
        }
        assertThat(scan(reader(), new ScanRange(0, 9, /* isBackwards= */ true), 9))
                .containsExactly(4L, 3L, 2L, 1L, 0L);
        assertThat(reader().get(ids.get(2), _ -> true)).isTrue();
    }

    @Test
    void fileThatColdStorageLacks_isReadFromAnotherReplica() throws IOException {
        String result =
                RemoteReadFallback.after(
                        new StorageUnavailableException("no such file"), _ -> "remote");

        assertThat(result).isEqualTo("remote");
    }

    @Test
    void corruptFrame_isReadFromAReplicaThatTimesOutOnce() throws IOException {
        corrupt(0, 2);
        losesNextMessage = true;

        assertThat(scan(reader(), ALL, 9)).hasSize(5);
    }

    @Test
    void frameThatIsCorruptEverywhere_reportsTheLocalCorruption() throws IOException {
        corrupt(0, 2);
        corrupt(1, 2);

        assertThatThrownBy(() -> scan(reader(), ALL, 9))
                .isInstanceOf(CorruptSegmentException.class)
                .hasMessageContaining("node0");
    }

    @Test
    void healedReplica_servesReadsOnceItHasCaughtUp() throws IOException {
        assertThat(routeAt(0)).isEqualTo(Route.ONLINE);
        isOffline = true;
        assertThat(reader().isLocal(PARTITION)).isFalse();
        assertThat(routeAt(1)).isEqualTo(Route.FORWARDED);
        for (int version = 5; version < 11; version++) {
            ids.add(append(1, version, null));
        }
        assertThat(new RemoteCommitPositionFinder(nodes.getFirst()).tryAdvanceEndFrom(1, PARTITION))
                .isTrue();
        assertThat(scan(reader(), ALL, 99)).hasSize(11);
        assertThat(known().isLocalVoter(PARTITION)).isTrue();

        isOffline = false;
        assertThat(routeAt(2)).isEqualTo(Route.ONLINE);
        assertThat(scan(reader(), ALL, 99)).hasSize(11);
        for (int version = 5; version < 11; version++) {
            var _ = append(0, version, ids.get(version));
        }
        assertThat(scan(reader().localOnly(), ALL, 99)).hasSize(11);
    }

    @Test
    void replicaThatStartsOffline_isForwardedOnlyWhileAnotherReplicaResponds() {
        isOffline = true;
        assertThat(routeAt(0)).isEqualTo(Route.PENDING);
        known().offlineReplicaRoutes().onIntactReplicas(PARTITION, List.of(1), 0);
        assertThat(routeAt(4)).isEqualTo(Route.FORWARDED);
        assertThat(routeAt(5)).isEqualTo(Route.FAILED);
    }

    @Test
    void eventFoundBeyondTheKnownEnd_wakesTheSubscriptions() throws IOException {
        List<Integer> advanced = new ArrayList<>();
        nodes.getFirst()
                .setListener(
                        new RemoteReadManager.Listener() {
                            @Override
                            public void onEndAdvanced(int partitionId) {
                                advanced.add(partitionId);
                            }
                        });
        assertThat(routeAt(0)).isEqualTo(Route.ONLINE);
        isOffline = true;

        assertThat(reader().get(append(1, 5, null), _ -> true)).isTrue();
        nodes.getFirst().onCommittedEnd(PARTITION, 6);

        assertThat(advanced).containsExactly(PARTITION);
    }

    @Test
    void searchWithoutMatch_succeedsWhileEachNodeHasAnotherPartitionOffline() throws IOException {
        assertThat(routeAt(0)).isEqualTo(Route.ONLINE);
        stores.get(0).engine().reportCorruption(PARTITION, "a bad sector");
        stores.get(1).engine().reportCorruption(1 - PARTITION, "a bad sector");

        long[] ends = reader().watermarks(OPTIONS.partitioning());
        assertThat(reader().hasStream(StreamId.of("absent"), ends)).isFalse();
    }
}
