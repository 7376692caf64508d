package io.sierra.cluster.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.testing.TestOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
@IntegrationTest
final class SegmentScrubberTest {
    private static final StoreOptions STORE = TestOptions.smallSegments(4, 2);
    private static final ScrubOptions FAST =
            new ScrubOptions(Duration.ZERO, 1L << 30, Duration.ofHours(1), Duration.ZERO);
    private static final ScrubOptions SLOW =
            new ScrubOptions(Duration.ZERO, 1, Duration.ofHours(1), Duration.ZERO);
    private static final ScrubOptions OFF =
            new ScrubOptions(Duration.ZERO, 0, Duration.ofHours(1), Duration.ZERO);

    @TempDir private Path directory;

    /** Writes too few segments for an index merge, which would repair the corruption first. */
    @BeforeEach
    void fill() throws IOException {
        try (EventStore store = EventStore.open(directory, STORE)) {
            for (int i = 0; i < 40; i++) {
                append(store, "stream-" + i % 7);
            }
            BucketStore bucket = store.engine().bucket(0);
            while (bucket.status().index().pendingSeals() > 0) {
                PollingSupport.pause();
            }
            assertThat(bucket.status().index().segmentTables())
                    .isBetween(1, IndexOptions.DEFAULT_FAN_OUT - 1);
        }
    }

    private static void append(EventStore store, String stream) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        new byte[0],
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[10_000],
                        new byte[0]);
        AppendResult result;
        do {
            result = store.append(event); // rejected while indexes are being written
        } while (!(result instanceof AppendResult.Appended));
    }

    private Path file(String name) {
        return directory.resolve("buckets/00000/segments/0000000000").resolve(name);
    }

    private void flip(Path path, int offset) throws IOException {
        byte value = (byte) (Files.readAllBytes(path)[offset] ^ 1);
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {value}), offset);
        }
    }

    private LocalNode open() throws IOException {
        return LocalNode.open(NodeOptions.in(directory).withStore(STORE));
    }

    /** Opens a node and waits for one complete scrub pass. */
    private LocalNode scrubbed() throws IOException {
        return scrubbed(open());
    }

    private static LocalNode scrubbed(LocalNode node) {
        node.maintenance().startScrub(FAST);
        while (node.storeStatus().scrubStatus().passes() == 0) {
            PollingSupport.pause();
        }
        return node;
    }

    private static List<Integer> failed(LocalNode node) {
        return IntStream.range(0, 4).filter(id -> node.failureOf(id) != null).boxed().toList();
    }

    @Test
    void corruptCopyOfCompressedMetadata_isRewritten() throws IOException {
        try (EventStore store = EventStore.open(directory, STORE)) {
            store.setSegmentCodec(SegmentCodec.ZSTD);
            store.engine()
                    .compressBeforeArchiving(
                            store.engine().bucket(0).archiver().segmentId(0), () -> false);
        }
        byte[] intact = Files.readAllBytes(file("data.evts"));
        flip(file("data.evts"), intact.length - 100);

        try (LocalNode node = scrubbed()) {
            assertThat(failed(node)).isEmpty();
        }
        assertThat(file("data.evts")).hasBinaryContent(intact);
    }

    @Test
    void partitionRemovalDuringAPass_isNoFinding() throws Exception {
        try (EventStore store = EventStore.open(directory, STORE)) {
            Bucket bucket = store.engine().buckets().getFirst();
            BucketStore before = bucket.store();
            SegmentScrubber scrubber =
                    new SegmentScrubber(
                            directory,
                            store.engine(),
                            new ScrubOptions(
                                    Duration.ZERO, 150_000, Duration.ofHours(1), Duration.ZERO),
                            /* isReplica= */ false);
            try {
                while (scrubber.status().readBytes() == 0) {
                    PollingSupport.pause();
                }
                bucket.startPartitionRemoval(Set.of(before.hasEvents(0) ? 0 : 2));
                PartitionRemoval removal = Objects.requireNonNull(bucket.activePartitionRemoval());
                while (!removal.isDone() || scrubber.status().state().equals("running")) {
                    var _ = removal.advance();
                    PollingSupport.pause();
                }
            } finally {
                scrubber.stop();
            }
            assertThat(bucket.store()).isNotSameAs(before);
            assertThat(scrubber.status().findings()).isZero();
        }
    }

    @Test
    void intactStore_hasNoFindings() throws IOException {
        try (LocalNode node = scrubbed()) {
            ScrubStatus status = node.storeStatus().scrubStatus();
            assertThat(status.state()).isEqualTo("waiting");
            assertThat(status.readBytes()).isPositive();
            assertThat(status.findings()).isZero();
            assertThat(status.lastEndMillis()).isPositive();
            assertThat(failed(node)).isEmpty();
        }
    }

    @Test
    void corruptSealedSegment_takesPartitionOffline() throws IOException {
        flip(file("data.evts"), 5_000);
        List<Integer> failed = new ArrayList<>();
        try (LocalNode node = open()) {
            assertThat(failed(node)).as("the corrupt segment has not been read yet").isEmpty();
        }
        try (LocalNode node = scrubbed()) {
            failed.addAll(failed(node));
            assertThat(failed).hasSize(1);
            assertThat(node.failureOf(failed.getFirst()))
                    .isInstanceOf(Failure.PartitionFailed.class);
            assertThat(node.storeStatus().scrubStatus().findings()).isEqualTo(1);
            assertThat(node.storeStatus().scrubStatus().lastFinding())
                    .startsWith(file("data.evts") + " at offset ");
        }
        try (LocalNode node = open()) {
            assertThat(failed(node)).as("after a restart").isEqualTo(failed);
        }
    }

    /** A scrub pass may take days, so corruption must be handled before the pass ends. */
    @Test
    void corruptionFoundByPass_takesPartitionOfflineBeforePassEnds() throws IOException {
        try (EventStore store = EventStore.open(directory, STORE)) {
            for (int i = 0; i < 100; i++) {
                append(store, "stream-" + i % 7);
            }
        }
        flip(file("data.evts"), 5_000);
        try (LocalNode node = open()) {
            node.maintenance()
                    .startScrub(
                            new ScrubOptions(
                                    Duration.ZERO, 200_000, Duration.ofHours(1), Duration.ZERO));
            while (failed(node).isEmpty()) {
                PollingSupport.pause();
            }
            ScrubStatus status = node.storeStatus().scrubStatus();
            assertThat(status.readBytes()).isLessThan(status.plannedBytes() / 2);
            assertThat(status.findings()).isEqualTo(1);
        }
    }

    /** Scrub options under which the periodic pass finds nothing: far too slow, or disabled. */
    static Stream<ScrubOptions> passesThatFindNothing() {
        return Stream.of(SLOW, OFF);
    }

    @ParameterizedTest
    @MethodSource("passesThatFindNothing")
    void corruptionFoundByRead_takesPartitionOfflineImmediately(ScrubOptions options)
            throws IOException {
        flip(file("data.evts"), 5_000);
        List<Integer> failed = new ArrayList<>();
        try (LocalNode node = open()) {
            node.maintenance().startScrub(options);
            while (failed(node).isEmpty()) {
                readAll(node);
            }
            failed.addAll(failed(node));
            assertThat(failed).hasSize(1);
            assertThat(node.storeStatus().scrubStatus().findings()).isEqualTo(1);
            assertThat(node.storeStatus().scrubStatus().passes()).isZero();
        }
        try (LocalNode node = open()) {
            assertThat(failed(node)).as("after a restart").isEqualTo(failed);
        }
    }

    /** Reports an intact and a corrupt segment, in that order; only the latter is a finding. */
    @Test
    void reportedCorruption_thatIsNotOnDisk_isIgnored() throws Exception {
        Path second = directory.resolve("buckets/00000/segments/0000000001/data.evts");
        flip(second, 5_000);
        try (EventStore store = EventStore.open(directory, STORE)) {
            assertThat(store.engine().bucket(0).status().segments()).isGreaterThan(2);
            SegmentScrubber scrubber =
                    new SegmentScrubber(directory, store.engine(), SLOW, /* isReplica= */ false);
            scrubber.onCorruptFrame(0, FrameLocation.pack(0, 5_000));
            scrubber.onCorruptFrame(0, FrameLocation.pack(1, 5_000));
            while (store.engine().failureOf(0) == null && store.engine().failureOf(2) == null) {
                PollingSupport.pause();
            }
            assertThat(scrubber.status().findings()).isEqualTo(1);
            assertThat(scrubber.status().lastFinding()).startsWith(second.toString());
            scrubber.stop();
        }
    }

    private static void readAll(LocalNode node) throws IOException {
        for (int id = 0; id < 4; id++) {
            long end = node.reader().watermark(id);
            if (node.failureOf(id) == null) {
                try {
                    node.reader().scanPartition(id, 0, end, end, end, _ -> true);
                } catch (CorruptSegmentException
                        | PartitionFailedException e) { // the scrub may have taken it offline
                    assertThat(e).hasMessageContaining("data.evts");
                }
            }
        }
    }

    @Test
    void corruptIndex_isRebuilt() throws IOException {
        byte[] whole = Files.readAllBytes(file("index.eidx"));
        try (LocalNode node = open()) {
            flip(file("index.eidx"), 70);
            scrubbed(node);
            assertThat(node.storeStatus().scrubStatus().findings()).isEqualTo(1);
            assertThat(node.storeStatus().scrubStatus().lastFinding()).contains("index.eidx");
            assertThat(failed(node)).isEmpty();
            assertThat(Files.readAllBytes(file("index.eidx"))).isEqualTo(whole);
        }
    }

    @Test
    void close_doesNotWaitForRunningPass() throws IOException {
        LocalNode node = open();
        node.maintenance().startScrub(SLOW);
        node.close();

        assertThat(node.storeStatus().scrubStatus().passes()).isZero();
    }
}
