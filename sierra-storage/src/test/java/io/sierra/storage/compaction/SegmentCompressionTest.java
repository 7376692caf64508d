package io.sierra.storage.compaction;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static io.sierra.storage.testing.CompressionFixture.FIRST;
import static io.sierra.storage.testing.CompressionFixture.PERSON;
import static io.sierra.storage.testing.CompressionFixture.SECRET;
import static io.sierra.storage.testing.CompressionFixture.isCompressed;
import static io.sierra.storage.testing.CompressionFixture.overwrite;
import static io.sierra.storage.testing.CompressionFixture.storedBytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.ZstdDictionary;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.testing.ArchiveFixture;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.CompressionFixture;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.SegmentCompressionTestBase;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.RandomTestSeeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SegmentCompressionTest extends SegmentCompressionTestBase {
    @Test
    void compression_keepsEveryByte_andLeavesTheNewestSealedSegmentPlain() throws IOException {
        byte[] decoded = AtomicFile.read(compressed, FIRST);
        assertThat(decoded).isEqualTo(Arrays.copyOf(storedBytes(PLAIN), decoded.length));
        assertThat(storedBytes(compressed)).hasSizeLessThan(decoded.length / 3);
        assertThat(isCompressed(compressed, 1)).isFalse();
        assertVerifies(compressed.copy());
        try (CompressionFixture fixture = new CompressionFixture(compressed.copy())) {
            fixture.store.setSegmentCodec(SegmentCodec.NONE);
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
            fixture.fill();
            assertThat(fixture.compress())
                    .isEqualTo(
                            new CompressionStatus(
                                    1,
                                    storedBytes(compressed).length,
                                    decoded.length - FrameReader.HEADER_BYTES,
                                    0,
                                    ""));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compaction_removesTheTextFromTheDictionary_andKeepsTheFileSmall(boolean isTrim)
            throws IOException {
        assertThat(new String(storedBytes(compressed), ISO_8859_1)).contains("Mustermann");
        try (CompressionFixture fixture = new CompressionFixture(compressed.copy())) {
            fixture.store.setSegmentCodec(SegmentCodec.NONE);
            var _ =
                    isTrim
                            ? fixture.store.trimAll(PERSON)
                            : fixture.store.erase(PERSON, 0, Long.MAX_VALUE);
            List<String> before = fixture.payloads();
            fixture.maintain();

            assertThat(fixture.store.eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
            assertThat(DiskContentSearcher.in(fixture.device, "Muster")).isEmpty();
            assertThat(fixture.payloads()).isEqualTo(before);
            assertThat(fixture.compress().storedBytes())
                    .isEqualTo(storedBytes(fixture.device).length)
                    .isLessThan(storedBytes(compressed).length * 11L / 10);
        }
    }

    @Test
    void erasure_deletesTheFileOfAFailedCompression() throws IOException {
        FaultyDevice device = new FaultyDevice(PLAIN.copy());
        try (CompressionFixture fixture = new CompressionFixture(device)) {
            fixture.store.engine().addFeature(FormatFeatures.COMPRESSED);
            device.faults().failOnce(Operation.RENAME, 1);
            device.faults().failOnce(Operation.DELETE, 2);
            assertThat(fixture.compress().problem()).contains("segment 0 of bucket 0");
            assertThat(DiskContentSearcher.in(device, SECRET)).hasSize(2);

            fixture.store.erase(PERSON, 0, Long.MAX_VALUE);
            fixture.maintain();
            assertThat(DiskContentSearcher.in(device, SECRET)).isEmpty();
        }
    }

    /** A replica may have an unindexed copy of an event, which a corrupt record would hide. */
    @Test
    void erasureOnAReplica_isBlockedByAnUndecodableRecord() throws IOException {
        MemoryDevice disk = compressed.copy();
        disk.flipBits(FIRST, 50_000, 1);
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            fixture.store.engine().addFeature(FormatFeatures.REPLICAS);
            fixture.append("other", "secret");
            fixture.store.erase(StreamId.of("other"), 0, 0);
            fixture.maintain();
            assertThat(fixture.store.eraseStatus(null).toString()).contains("a possible copy");
        }
    }

    @Test
    void compaction_predictsTheCompressedSize() throws IOException {
        MemoryDevice disk = compressed.copy();
        SegmentFile segment = StoreFiles.open(disk).segments(0).getFirst();
        SegmentEraser eraser =
                new SegmentEraser(
                        segment.id(), event -> event.hasStreamId(PERSON.utf8()), _ -> false);
        long predicted = eraser.maxPackedBytes(disk.openForReading(FIRST), segment.dataEnd());
        eraser.writePacked(
                disk.openForReading(FIRST),
                segment.dataEnd(),
                Long.MAX_VALUE,
                disk,
                "new",
                () -> WritePace.PROMPT);
        assertThat(disk.open("new").size()).isEqualTo(predicted);
    }

    @Test
    void staleLocation_isGoneOnlyIfTheCoveringFrameIsIntact() throws IOException {
        MemoryDevice disk = compressed.copy();
        FrameScanner frames = new FrameScanner(disk);
        List<FrameScanner.Frame> before = frames.of(frames.segments(0).getFirst());
        long merged = before.get(2).start();
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            fixture.store.trimAll(PERSON);
            fixture.maintain();
            assertThat(isGone(fixture, merged)).isTrue();
            assertThat(isGone(fixture, before.get(3).start())).isFalse();
            assertThatThrownBy(() -> isGone(fixture, before.get(3).start() + 8))
                    .isInstanceOf(CorruptSegmentException.class);
        }
        disk.flipBits(FIRST, merged, 1);
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThatThrownBy(() -> isGone(fixture, merged))
                    .isInstanceOf(CorruptSegmentException.class);
        }
    }

    private static boolean isGone(CompressionFixture fixture, long offset) throws IOException {
        try (FrameCursor cursor = fixture.store.engine().bucket(0).reader().cursor()) {
            return cursor.moveToUnlessCompacted(FrameLocation.pack(0, offset)) == null;
        }
    }

    @Test
    void corruptHeadDictionaryAndTable_areReadFromTheirCopies_andRewritten() throws IOException {
        MemoryDevice disk = compressed.copy();
        ByteBuffer file = ByteBuffer.wrap(storedBytes(disk)).order(ByteOrder.LITTLE_ENDIAN);
        long copyOffset = file.getLong(32);
        overwrite(disk, 0, new byte[(int) (file.limit() - copyOffset)]);
        assertThat(AtomicFile.read(disk, FIRST)).isEqualTo(AtomicFile.read(compressed, FIRST));
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
            assertThat(CheckFindingRecorder.ofScrub(disk).notes)
                    .singleElement()
                    .asString()
                    .contains("one copy");
            fixture.store.engine().bucket(0).compressor().recompress(0, () -> false);
            assertThat(storedBytes(disk)).isEqualTo(storedBytes(compressed));
            assertThat(CheckFindingRecorder.ofScrub(disk).notes).isEmpty();
        }
    }

    @Test
    void corruptSegment_staysPlain() throws IOException {
        MemoryDevice disk = PLAIN.copy();
        disk.flipBits(FIRST, 100, 1);
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.compress().problem()).contains("checksum");
        }
        assertThat(isCompressed(disk, 0)).isFalse();
    }

    @Test
    void flippedBitInPadding_doesNotPreventCompression() throws IOException {
        MemoryDevice disk = PLAIN.copy();
        ByteBuffer file = ByteBuffer.wrap(storedBytes(disk)).order(ByteOrder.LITTLE_ENDIAN);
        int frameEnd = SegmentHeader.LENGTH_BYTES;
        while (frameEnd % FrameLayout.ALIGNMENT_BYTES == 0) {
            frameEnd += file.getInt(frameEnd + FrameLayout.LENGTH_OFFSET);
        }
        disk.flipBits(FIRST, frameEnd, 1);
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.compress().problem()).isEmpty();
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
        }
        assertThat(isCompressed(disk, 0)).isTrue();
    }

    @Test
    void newFileThatDiffers_doesNotReplaceTheOriginal() throws IOException {
        MemoryDevice disk = PLAIN.copy();
        FaultyDevice device = new FaultyDevice(disk);
        try (CompressionFixture fixture = new CompressionFixture(device)) {
            fixture.store.engine().addFeature(FormatFeatures.COMPRESSED);
            device.faults()
                    .runBefore(
                            Operation.SYNC,
                            1,
                            () -> disk.flipBits("buckets/00000/compressing-0.evts", 70_000, 1));
            assertThat(fixture.compress().problem()).contains("failed verification");
        }
        assertThat(storedBytes(disk)).isEqualTo(storedBytes(PLAIN));
        assertThat(DiskContentSearcher.in(disk, SECRET)).containsExactly(FIRST);
    }

    @Test
    void fullDisk_postponesCompression() throws IOException {
        MemoryDevice disk = PLAIN.copy();
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            disk.setUsableBytes(1 << 20);
            assertThat(fixture.compress().problem()).contains("lacks space");
            disk.setUsableBytes(1L << 40);
            fixture.maintain();
            assertThat(fixture.compress().compressedSegments()).isOne();
        }
    }

    @Test
    void crashAtAnyStep_keepsTheEvents_andRecordsTheFeatureFirst() throws IOException {
        FaultyDevice counted = new FaultyDevice(PLAIN.copy());
        int[] points;
        try (CompressionFixture fixture = new CompressionFixture(counted)) {
            int opened = (int) counted.faults().count();
            var _ = fixture.compress();
            points =
                    IntStream.of(counted.faults().crashPoints())
                            .map(point -> point - opened)
                            .filter(point -> point >= 0)
                            .toArray();
        }
        for (int point : points) {
            MemoryDevice disk = PLAIN.copy();
            FaultyDevice device = new FaultyDevice(disk);
            try (CompressionFixture fixture = new CompressionFixture(device)) {
                device.faults().crashAfter(point);
                var _ = fixture.compress();
            } catch (IOException _) {
                // expected after the crash
            }
            try (CompressionFixture fixture =
                    new CompressionFixture(disk.crash(new SplittableRandom(point)))) {
                assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
                assertThat(fixture.device.list("buckets/00000"))
                        .noneMatch(name -> name.startsWith("compressing"));
                if (isCompressed(fixture.device, 0)) {
                    assertThat(fixture.store.engine().features())
                            .contains(FormatFeatures.COMPRESSED);
                }
            }
        }
    }

    @Test
    void randomData_staysPlain_andIsNotTriedAgainAfterARestart() throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            byte[] payload = new byte[50_000];
            new SplittableRandom(1).nextBytes(payload);
            fixture.store.append(
                    TestEventFactory.event("noise", null, new ExpectedVersion.Any(), payload));
            fixture.seal();
            assertThat(fixture.compress()).isEqualTo(CompressionStatus.NONE);
        }
        try (CompressionFixture fixture = new CompressionFixture(disk)) {
            assertThat(fixture.store.engine().compressNextSegment()).isFalse();
        }
        assertThat(CheckFindingRecorder.ofVerify(disk).notes).isEmpty();
        assertThat(StoreFiles.open(disk).segments(0).getFirst().indexFiles())
                .noneMatch(path -> path.endsWith(SegmentCompressor.INCOMPRESSIBLE));
    }

    @Test
    void keptPayloads_outliveTheRead_andLargeOnesStayOffTheHeap() throws IOException {
        List<String> payloads = List.of("a".repeat(40_000), "b" + "\0".repeat(70_000), "c");
        try (CompressionFixture fixture = new CompressionFixture(new MemoryDevice())) {
            payloads.forEach(payload -> fixture.append("{tag}:sizes", payload));
            fixture.seal();
            assertThat(fixture.compress().compressedSegments()).isOne();
            List<StoredBytes> kept = new ArrayList<>();
            fixture.store.scanPartition(0, 0, 2, 3, event -> kept.add(event.keepPayload()));

            assertThat(kept).map(StoredBytes::heapBytes).containsExactly(40_000, 0, 1);
            for (int i = 0; i < kept.size(); i++) {
                try (StoredBytes bytes = kept.get(i)) {
                    byte[] copy = new byte[bytes.lengthBytes()];
                    bytes.copy(0, ByteBuffer.wrap(copy));
                    assertThat(new String(copy, ISO_8859_1)).isEqualTo(payloads.get(i));
                }
            }
        }
    }

    @Test
    void coldStorage_receivesCompressedFiles_alsoAfterAnErasure() throws IOException {
        try (ArchiveFixture fixture = new ArchiveFixture(Duration.ZERO)) {
            fixture.store.setSegmentCodec(SegmentCodec.ZSTD);
            ArchiveStatus status = fixture.runArchiver();
            assertThat(status.archivedSegments()).isEqualTo(2);
            assertThat(status.archivedBytes()).isLessThan(20_000);
            assertThat(status.localBytes()).isEqualTo(fixture.runArchiver().localBytes());
            assertThat(TestStore.payloads(fixture.store, 0)).isEqualTo(fixture.payloads);
            assertThat(DiskContentSearcher.in(fixture.archive, ArchiveFixture.SECRET)).hasSize(1);

            fixture.erase();
            fixture.compact();
            assertThat(DiskContentSearcher.in(fixture.archive, ArchiveFixture.SECRET)).isEmpty();
            assertThat(fixture.isLinked(0) && isCompressed(fixture.disk, 0)).isTrue();
        }
    }

    @Test
    void realFiles_areCompressedInTheBackground_andScrubbedWithDirectIo(@TempDir Path directory)
            throws IOException {
        try (CompressionFixture fixture = new CompressionFixture(FileDevice.open(directory))) {
            for (int i = 0; i < 20; i++) {
                fixture.append("order", SECRET.repeat(i));
            }
            fixture.seal();
        }
        try (EventStore store = EventStore.open(directory, CompressionFixture.OPTIONS);
                Device device = FileDevice.open(directory)) {
            List<String> payloads = TestStore.payloads(store, 0);
            store.setSegmentCodec(SegmentCodec.ZSTD);
            while (store.engine().compressionStatus().compressedSegments() == 0) {
                PollingSupport.pause();
            }
            assertThat(TestStore.payloads(store, 0)).isEqualTo(payloads);
            try (DeviceFile file = device.openUncachedForReading(FIRST);
                    DeviceFile plain = device.openUncachedForReading(TestStore.dataFile(1))) {
                assertThat(file.physicalFile().alignmentBytes()).isEqualTo(plain.alignmentBytes());
            }
            assertThat(CheckFindingRecorder.ofScrub(device).findings).isEmpty();
            overwrite(device, 1_000, new byte[100]);
            assertThat(CheckFindingRecorder.ofScrub(device).findings).isNotEmpty();

            try (DeviceFile file = device.open(FIRST)) {
                file.setSize(0); // makes the mapped pages unreadable
            }
            assertThatThrownBy(() -> TestStore.payloads(store, 0)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void evictedDictionary_isLoadedAgain() throws IOException {
        try (CompressionFixture fixture = new CompressionFixture(compressed.copy())) {
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
            ZstdDictionary oldest = ZstdDictionary.load(new byte[0]);
            List<ZstdDictionary> others =
                    Stream.generate(() -> ZstdDictionary.load(new byte[0]))
                            .limit(ZstdDictionary.MAX_LOADED)
                            .toList();
            assertThat(oldest.decompress(new byte[1], 0, 1, new byte[1]))
                    .isEqualTo(ZstdDictionary.EVICTED);
            var _ = others.getLast().decompress(new byte[1], 0, 1, new byte[1]);
            assertThat(fixture.payloads()).isEqualTo(PAYLOADS);
            others.forEach(ZstdDictionary::evict);
        }
    }

    @Test
    void fuzzedFile_readsAsTheOriginalBytesOrAsCorruption() throws IOException {
        byte[] original = AtomicFile.read(compressed, FIRST);
        byte[] stored = storedBytes(compressed);
        MemoryDevice disk = compressed.copy();
        for (long seed : RandomTestSeeds.from(0, 100).toArray()) {
            RandomGenerator random = new SplittableRandom(seed);
            byte[] fuzzed = stored.clone();
            for (int i = 1 << random.nextInt(10); i > 0; i--) {
                fuzzed[random.nextInt(64, fuzzed.length)] = (byte) random.nextInt();
            }
            overwrite(disk, 0, fuzzed);
            byte[] read = AtomicFile.read(disk, FIRST);
            assertThat(
                            IntStream.range(0, original.length)
                                    .filter(i -> read[i] != original[i] && read[i] != (byte) 0xEE))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }
}
