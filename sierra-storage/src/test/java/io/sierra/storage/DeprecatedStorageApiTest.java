package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketFiles;
import io.sierra.storage.bucket.BucketRecovery;
import io.sierra.storage.bucket.DamageListener;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.EventSink;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.IndexMaintenance;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.repair.MetaMending;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.Interruption;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the deprecated forwarders that keep the API of earlier releases working. */
@SuppressWarnings("deprecation")
final class DeprecatedStorageApiTest {
    private static final StreamId STREAM = StreamId.of("s");
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    private static final SegmentId SEGMENT = new SegmentId(0, 0, 7);

    @TempDir Path directory;

    @Test
    void bucketRecovery_createsABucket() throws IOException {
        try (Device device = FileDevice.open(directory);
                MappingCache mappings = new MappingCache(device, 8);
                IndexMaintenance threads = new IndexMaintenance()) {
            BucketFiles files =
                    new BucketFiles(
                            device,
                            mappings,
                            new UUID(1, 2),
                            StoreOptions.MIN_SEGMENT_BYTES,
                            SegmentLengths.DEFAULT,
                            Runnable::run,
                            InstantSource.system());
            IndexOptions indexes =
                    new IndexOptions(
                            threads.sealing(),
                            threads.merging(),
                            threads.rebuilding(),
                            4,
                            0,
                            10,
                            100);

            try (Bucket bucket =
                    BucketRecovery.recover(
                            0,
                            OPTIONS.partitioning(),
                            files,
                            indexes,
                            1 << 20,
                            new SecureRandom(),
                            DamageListener.NONE)) {
                Bucket.load(List.of(bucket), Long.MAX_VALUE);
                assertThat(bucket.state()).isInstanceOf(Bucket.Open.class);
            }
            assertThat(mappings.maxMappings()).isEqualTo(8);
        }
    }

    @Test
    void readerWithoutRangeScans_supportsAscendingRanges() throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            for (int i = 0; i < 3; i++) {
                assertThat(store.append(event())).isInstanceOf(AppendResult.Appended.class);
            }
            EventReader reader = new OldReader(store.reader());
            PartitionKey key = store.partitionKeyOf(STREAM);
            ScanRange all = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false);

            assertThat(reader.scanStream(STREAM, key, all, 2, 3, _ -> true)).isEqualTo(2);
            assertThat(reader.scanPartition(0, all, 3, 3, _ -> false)).isEqualTo(1);
            assertThat(reader.scanPartition(0, all, 3, 3, _ -> true)).isEqualTo(ScanRange.NO_MORE);
            assertThatThrownBy(() ->
                            reader.scanPartition(0, new ScanRange(0, 2, true), 3, 3, _ -> true))
                    .isInstanceOf(UnsupportedOperationException.class);
        }
    }

    @Test
    void bucketStore_requireInPlace_runsMaintenance() throws IOException {
        try (TestStore disk = new TestStore(1)) {
            disk.bucket().expect(TestStore.key(0), List.of(TestStore.event(0, "first")));
            disk.append(0, "first");
            disk.bucket().endSegmentSoon(0);

            disk.bucket().requireInPlace();

            assertThat(disk.bucket().status().segments()).isEqualTo(2);
        }
    }

    @Test
    void eventSink_forwardsToAccept() {
        List<EventSink.Item> items = new ArrayList<>();
        EventSink sink = items::add;

        sink.event(1, 2, 3, 4, 5, true, 6, 7, 8);
        sink.lost(1, 2, 3, List.of(), 8);

        assertThat(items)
                .containsExactly(
                        new EventSink.Event(1, 2, 3, 4, 5, true, 6, 7, 8),
                        new EventSink.Loss(1, 2, 3, List.of(), 8));
    }

    @Test
    void indexCheck_acceptsAGapAfterALossButNoRepeatedVersion() {
        OpenIndex index = new OpenIndex(0);

        assertThat(IndexCheck.add(index, 0, 0, 3, 4, 0, true, 1, 1, 4096))
                .isEqualTo(IndexCheck.FITS);
        IndexCheck.addLost(index, 0, 1, 3, List.of(), 4160);
        assertThat(IndexCheck.add(index, 0, 3, 3, 4, 3, true, 1, 2, 4224))
                .isEqualTo(IndexCheck.FITS);
        assertThat(IndexCheck.add(index, 0, 4, 3, 4, 3, true, 1, 3, 4288)).isEqualTo(4);
    }

    @Test
    void frameReader_readsAPaddedCheckpointOfAnotherSegment() {
        ByteBuffer buffer = ByteBuffer.allocate(1024).order(java.nio.ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .encodeCheckpoint(buffer, new FrameStamp(SEGMENT, 0, 0, 0), List.of(), 512);
        FrameReader reader =
                new FrameReader(SEGMENT.next(), "first", MemorySegment.ofArray(new byte[8]));

        reader.wrap(SEGMENT, "second", MemorySegment.ofBuffer(buffer.clear()));

        assertThat(reader.look(0)).isEqualTo(FrameReader.Verdict.VALID);
        assertThat(reader.lengthBytes()).isEqualTo(512);
        assertThat(reader.file()).isEqualTo("second");
    }

    @Test
    void deprecatedMetaFileRepair_opensAStore() throws IOException {
        EventStore.open(directory, OPTIONS).close();

        try (StoreFiles files = MetaMending.open(directory, Optional.empty())) {
            assertThat(files.meta().partitionCount()).isEqualTo(1);
        }
    }

    @Test
    void oldConstructors_useDefaultsForNewFields() {
        assertThat(ReplicaState.promise(1, 2))
                .usingRecursiveComparison()
                .isEqualTo(new ReplicaState(1, 2, 0, new byte[0]))
                .isEqualTo(new ReplicaState(1, 2, 0, new byte[0], 0));
        assertThat(UnconfirmedEntry.of(1, 2, 3, 4, 5, 6, 7, new long[0]))
                .usingRecursiveComparison()
                .isEqualTo(new UnconfirmedEntry(1, 1, 2, 3, 3, 4, 5, 6, 7, new long[0], null));
        assertThat(Interruption.ROT).isEqualTo(Interruption.CORRUPTION);
    }

    private static NewEvent event() {
        return new NewEvent(
                STREAM,
                new byte[] {'E'},
                null,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }

    /** Implements only the methods that were abstract in release 0.1.0. */
    private record OldReader(EventReader reader) implements EventReader {
        @Override
        public long watermark(int partitionId) {
            return reader.watermark(partitionId);
        }

        @Override
        public boolean get(EventId id, EventVisitor visitor) throws IOException {
            return reader.get(id, visitor);
        }

        @Override
        public long streamVersion(StreamId id, PartitionKey key, long watermark)
                throws IOException {
            return reader.streamVersion(id, key, watermark);
        }

        @Override
        public boolean scanStream(
                StreamId id,
                PartitionKey key,
                long first,
                long last,
                long count,
                long watermark,
                EventVisitor visitor)
                throws IOException {
            return reader.scanStream(id, key, first, last, count, watermark, visitor);
        }

        @Override
        public boolean scanPartition(
                int id, long first, long last, long count, long watermark, EventVisitor visitor)
                throws IOException {
            return reader.scanPartition(id, first, last, count, watermark, visitor);
        }
    }
}
