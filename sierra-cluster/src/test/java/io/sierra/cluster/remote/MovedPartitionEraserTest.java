package io.sierra.cluster.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupListener;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.cluster.TestCluster;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MovedPartitionEraserTest {
    private static final StreamId PERSON = StreamId.of("person");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(4 << 20);

    @TempDir Path directory;

    private final List<RemoteReadManager> nodes = new ArrayList<>();

    private RemoteReadManager node(int node, EventStore store, ReplicaStateTable table) {
        return new RemoteReadManager(
                new Member(node, node),
                OPTIONS.partitioning(),
                table,
                store.engine().reader(),
                store.engine()::failureOf,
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

    /** Nodes 0 and 1 have lost the tombstone, and only node 2 has it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void lostTombstone_isAppliedFromAnyOtherReplica_andCompacted(boolean isTrim) throws Exception {
        StoreOptions options = OPTIONS.withEraseDelayMillis(3_600_000);
        MemoryDevice disk = new MemoryDevice();
        try (EventStore store = EventStore.open(disk, options)) {
            append(store, "Deleted");
            append(store, "Kept");
            assertThat(isTrim ? store.trim(PERSON, 1) : store.erase(PERSON, 0, 0)).isOne();
            append(store, "Later");
        }
        MemoryDevice corrupted = withoutTombstones(disk.copy());
        try (EventStore second = EventStore.open(corrupted.copy(), options);
                EventStore own = EventStore.open(corrupted, options.withEraseDelayMillis(0));
                EventStore intact = EventStore.open(disk.copy(), options)) {
            List<Member> voters = List.of(new Member(0, 0), new Member(1, 1), new Member(2, 2));
            ReplicaStateTable table = new ReplicaStateTable(1);
            table.setReplicaState(
                    0,
                    new ReplicaStateView(
                            null, 1025, 1, 4, 4, voters, 1, /* lag= */ 0, /* conflict= */ null));
            List.of(own, second, intact).forEach(it -> nodes.add(node(nodes.size(), it, table)));
            assertThat(readableVersions(own)).containsExactly(0L, 1L, 2L);

            new MovedPartitionEraser(own.engine(), nodes.getFirst()).fetchAndApplyTombstones();

            assertThat(readableVersions(own)).containsExactly(1L, 2L);
            own.eraseWhatIsDue();
            TestCluster.await("compaction", () -> own.eraseStatus(null).waiting() == 0);
            nodes.forEach(RemoteReadManager::close);
        }
        try (EventStore restarted = EventStore.open(corrupted.copy(), options)) {
            assertThat(readableVersions(restarted)).containsExactly(1L, 2L);
        }
    }

    private static List<Long> readableVersions(EventStore store) throws IOException {
        List<Long> versions = new ArrayList<>();
        store.scanStream(
                PERSON,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                e -> e.isErased() || versions.add(e.streamVersion()));
        return versions;
    }

    private static MemoryDevice withoutTombstones(MemoryDevice disk) throws IOException {
        Instant now = Instant.ofEpochSecond(1_800_000_000L);
        try (StoreFiles files = StoreFiles.open(disk)) {
            SegmentFile segment = files.segments(0).getFirst();
            try (FrameWalk frames = files.walkFrames(segment, _ -> {})) {
                while (frames.nextValid()) {
                    if (Tombstone.readFrom(frames.frame()) != null) {
                        long body = frames.frame().fileOffset() + FrameLayout.HEADER_LENGTH;
                        var _ = disk.flipBits(segment.id().dataFile(), body, 1);
                    }
                }
            }
            var plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(now), _ -> {});
            HistoryIdFile.LOSS.create(disk);
            var _ =
                    RepairExecutor.execute(
                            files, plan, now, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        return disk.copy();
    }

    @Test
    void tombstonesThatExceedTheHeap_areFetchedAsCompactionMakesRoom() throws Exception {
        int count = 40;
        try (EventStore own = openWithRoomForFewTombstones();
                EventStore others = EventStore.open(new MemoryDevice(), OPTIONS)) {
            for (int version = 0; version < count; version++) {
                append(own, "Registered");
                append(others, "Registered");
            }
            for (int version = 0; version < count; version++) {
                assertThat(others.erase(PERSON, version, version)).isOne();
            }
            own.engine().addFeature(FormatFeatures.ERASURES);
            nodes.add(node(0, own, new ReplicaStateTable(1)));
            nodes.add(node(1, others, new ReplicaStateTable(1)));
            MessageWriter metadata = new MessageWriter(1).writeTypeCode(MessageKinds.METADATA);
            new PartitionMetadata(0, 1, 1025, 1, 2L * count, 2L * count, List.of(1))
                    .write(metadata);
            nodes.getFirst().onMessage(1, metadata.toBytes());
            MovedPartitionEraser copies = new MovedPartitionEraser(own.engine(), nodes.getFirst());

            assertThatThrownBy(() -> copies.fetchAndApplyTombstones(0, 2L * count))
                    .hasMessageContaining("must first make room");

            TestCluster.await("all erasures apply", () -> isAllErasedAfterFetch(own, copies));
            nodes.forEach(RemoteReadManager::close);
        }
    }

    private static boolean isAllErasedAfterFetch(EventStore store, MovedPartitionEraser copies) {
        try {
            copies.fetchAndApplyTombstones();
            store.eraseWhatIsDue();
            return readableVersions(store).isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static EventStore openWithRoomForFewTombstones() throws IOException {
        System.setProperty("sierra.tombstoneBytes", "10000");
        try {
            return EventStore.open(new MemoryDevice(), OPTIONS.withEraseDelayMillis(0));
        } finally {
            System.clearProperty("sierra.tombstoneBytes");
        }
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

            ReplicaStateTable table = new ReplicaStateTable(1);
            table.setReplicaState(
                    0,
                    new ReplicaStateView(
                            null, 1025, 1, 2, 2, List.of(), 1, 0, new Conflict(0, 1, 2)));
            nodes.add(node(0, own, table));
            nodes.add(node(1, others, new ReplicaStateTable(1)));
            MessageWriter metadata = new MessageWriter(1).writeTypeCode(MessageKinds.METADATA);
            new PartitionMetadata(0, 1, 1025, 1, 3, 3, List.of(1)).write(metadata);
            nodes.getFirst().onMessage(1, metadata.toBytes());

            MovedPartitionEraser copies = new MovedPartitionEraser(own.engine(), nodes.getFirst());
            assertThatThrownBy(() -> copies.fetchAndApplyTombstones(0, 3))
                    .as("files that older releases would misread")
                    .hasMessageContaining("has not received");
            own.engine().addFeature(FormatFeatures.ERASURES);
            copies.fetchAndApplyTombstones();

            List<Boolean> erased = new ArrayList<>();
            own.scanStream(
                    PERSON, 0, Long.MAX_VALUE, Long.MAX_VALUE, e -> erased.add(e.isErased()));
            assertThat(erased).containsExactly(true, false);
            nodes.forEach(RemoteReadManager::close);
        }
    }
}
