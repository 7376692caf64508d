package io.sierra.storage.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how offline tools see the files of a store, which they read without opening it. */
final class StoreFilesTest {
    private TestStore disk;

    @BeforeEach
    void fillTwoSegments() throws IOException {
        disk = new TestStore(2);
        disk.append(0, "first");
        while (disk.bucket().status().segments() < 2) {
            disk.append(1, "x".repeat(20_000));
        }
        disk.append(0, "a");
        disk.append(0, "b");
        disk.append(0, "c");
        disk.awaitIndexes();
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private StoreFiles files() throws IOException {
        return StoreFiles.open(disk.disk());
    }

    private record ScanResult(
            List<Long> frames, List<CorruptRange> corruptions, long end, boolean tornTail) {}

    private ScanResult walk(int segmentNumber) throws IOException {
        StoreFiles files = files();
        return walk(files, files.segments(0).get(segmentNumber));
    }

    private static ScanResult walk(StoreFiles files, SegmentFile segment) throws IOException {
        List<Long> frames = new ArrayList<>();
        List<CorruptRange> corruptions = new ArrayList<>();
        try (FrameWalk walk = files.walkFrames(segment, _ -> {})) {
            while (walk.next()) {
                if (walk.corruptRange() == null) {
                    frames.add(walk.frame().fileOffset());
                } else {
                    corruptions.add(walk.corruptRange());
                }
            }
            return new ScanResult(frames, corruptions, walk.fileOffset(), walk.hasTornTail());
        }
    }

    private List<Long> starts(int segmentNumber) throws IOException {
        return disk.frames(segmentNumber).stream().map(Frame::start).toList();
    }

    @Test
    void segments_areListedWithTheirFiles() throws IOException {
        List<SegmentFile> segments = files().segments(0);

        assertThat(segments).extracting(SegmentFile::kind).containsExactly(Kind.SEALED, Kind.OPEN);
        assertThat(segments.getFirst().dataEnd()).isEqualTo(disk.frames(0).getLast().end());
        assertThat(segments.getFirst().indexFiles()).hasSize(3);
        assertThat(segments.getLast().indexFiles()).isEmpty();
    }

    @Test
    void segmentWithoutAHeader_isNotListedAsTheOpenSegment() throws IOException {
        disk.shutDown();
        disk.disk().createDirectories("buckets/00000/segments/0000000002");
        disk.disk().create("buckets/00000/segments/0000000002/data.evts").close();

        assertThat(files().segments(0))
                .extracting(SegmentFile::kind)
                .containsExactly(Kind.SEALED, Kind.OPEN, Kind.NOT_BEGUN);
        disk.start();
    }

    @Test
    void missingSegment_isStillListedAtItsPosition() throws IOException {
        disk.shutDown();
        disk.disk().delete(TestStore.dataFile(0));

        assertThat(files().segments(0))
                .extracting(SegmentFile::kind)
                .containsExactly(Kind.MISSING, Kind.OPEN);
    }

    @Test
    void scan_visitsEveryFrame() throws IOException {
        for (int segment = 0; segment < 2; segment++) {
            ScanResult walk = walk(segment);
            assertThat(walk.frames()).isEqualTo(starts(segment));
            assertThat(walk.corruptions()).isEmpty();
            assertThat(walk.tornTail()).isFalse();
        }
    }

    @Test
    void corruptionInASealedSegment_isReported() throws IOException {
        disk.shutDown();
        List<Long> before = starts(0);
        Frame lost = disk.entry(0, 1);
        disk.flip(0, lost.end() - 20);
        ScanResult walk = walk(0);

        assertThat(walk.frames()).isEqualTo(without(before, lost));
        assertThat(walk.corruptions())
                .singleElement()
                .satisfies(corruption -> {
                    assertThat(corruption.start()).isEqualTo(lost.start());
                    assertThat(corruption.end()).isEqualTo(lost.end());
                    assertThat(corruption.problem())
                            .contains("data.evts at offset " + lost.start());
                    assertThat(corruption.entryHeader())
                            .extracting(CorruptRange.Header::partitionId)
                            .isEqualTo(1);
                });
        disk.start();
    }

    @Test
    void corruptFrameHeader_losesOnlyItsOwnFrame() throws IOException {
        disk.shutDown();
        List<Long> before = starts(1);
        Frame lost = disk.entry(1, 1);
        disk.flip(1, lost.start() + 12);
        ScanResult walk = walk(1);

        assertThat(walk.frames()).isEqualTo(without(before, lost));
        assertThat(walk.corruptions())
                .extracting(CorruptRange::entryHeader)
                .containsOnlyNulls()
                .hasSize(1);
        disk.start();
    }

    private static List<Long> without(List<Long> starts, Frame frame) {
        return starts.stream().filter(start -> start != frame.start()).toList();
    }

    @Test
    void tornTail_isNotReportedAsCorruption() throws IOException {
        disk.kill();
        Frame last = disk.frames(1).getLast();
        disk.flip(1, last.start() + 12);
        ScanResult walk = walk(1);

        assertThat(walk.corruptions()).isEmpty();
        assertThat(walk.tornTail()).isTrue();
        assertThat(walk.end()).isEqualTo(last.start());
        disk.start();
    }

    @ParameterizedTest(name = "{0} bytes of the last frame are left")
    @ValueSource(ints = {1, 50, 100})
    void fileEndingWithinAFrame_isReportedAsCorrupt(int left) throws IOException {
        disk.kill();
        Frame last = disk.frames(1).getLast();
        try (DeviceFile file = disk.disk().open(TestStore.dataFile(1))) {
            file.setSize(last.start() + left);
        }
        ScanResult walk = walk(1);

        assertThat(walk.corruptions())
                .extracting(CorruptRange::start)
                .containsExactly(last.start());
        assertThat(walk.corruptions().getFirst().problem()).contains("was truncated");
        assertThat(walk.tornTail()).isFalse();
        disk.start();
    }

    /** One checksum in 256 starts with a zero byte, like the unused space after the last frame. */
    @Test
    void fileTruncatedAfterAZeroChecksumByte_isReportedAsCorrupt() throws IOException {
        disk.kill();
        Frame last = disk.frames(1).getLast();
        try (DeviceFile file = disk.disk().open(TestStore.dataFile(1))) {
            file.write(ByteBuffer.allocate(1), last.start());
            file.setSize(last.start() + 1);
        }

        assertThat(walk(1).corruptions())
                .extracting(CorruptRange::start)
                .containsExactly(last.start());
        disk.start();
    }

    /** The store appends, rolls and grows its file after the segments were listed. */
    @Test
    void scanOfDataAppendedAfterTheListing_findsNoCorruption() throws IOException {
        StoreFiles files = files();
        SegmentFile open = files.segments(0).getLast();
        while (disk.bucket().status().segments() < 3) {
            disk.append(0, "y".repeat(2_000));
        }
        ScanResult walk = walk(files, open);

        assertThat(walk.frames()).isEqualTo(starts(1));
        assertThat(walk.corruptions()).isEmpty();
        assertThat(walk.tornTail()).isFalse();
    }

    /** An append follows each read, so an unbounded scan would never end. */
    @Test
    void scanDuringContinuousAppends_terminates() throws IOException {
        StoreFiles files = files();
        SegmentFile open = files.segments(0).getLast();
        int before = disk.frames(1).size();
        int frames = 0;
        try (FrameWalk walk = files.walkFrames(open, _ -> disk.append(0, "y"))) {
            while (walk.next()) {
                assertThat(walk.corruptRange()).isNull();
                frames++;
            }
        }
        assertThat(frames).isEqualTo(before);
        assertThat(disk.frames(1)).hasSizeGreaterThan(before);
    }

    @Test
    void directoryWithoutAStore_isRejected(@TempDir Path directory) throws IOException {
        assertThatThrownBy(() -> StoreFiles.open(directory))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(directory + " is not a data directory", "meta.json");
        EventStore.open(directory, StoreOptions.defaults().withPartitioning(2, 1)).close();
        Files.delete(directory.resolve("meta.json"));
        assertThatThrownBy(() -> StoreFiles.open(directory))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("meta.json is missing, but the directory contains buckets");
        Path missing = directory.resolve("missing");
        assertThatThrownBy(() -> StoreFiles.open(missing))
                .isInstanceOf(IOException.class)
                .hasMessage(missing + ": no such directory");
        assertThat(missing).doesNotExist();
    }

    @Test
    void lockHolder_isTheProcessThatOpenedTheStore(@TempDir Path directory) throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(2, 1);
        EventStore.open(directory, options).close();
        try (StoreFiles files = StoreFiles.open(directory)) {
            assertThat(files.lockHolder()).isEmpty();
            try (EventStore store = EventStore.open(directory, options)) {
                String self = String.valueOf(ProcessHandle.current().pid());
                assertThat(files.lockHolder()).hasValue(self);
                assertThatThrownBy(files::lock).hasMessageContaining("in use by process " + self);
                assertThat(store.partitioning()).isEqualTo(files.partitioning());
            }
            files.lock();
        }
    }

    /** Uses a file size that is not block-aligned, and a frame larger than the read window. */
    @Test
    void uncachedReads_returnTheSameFrames(@TempDir Path directory) throws IOException {
        try (EventStore store = EventStore.open(directory, StoreOptions.defaults())) {
            for (int i = 0; i < 5; i++) {
                store.append(TestEventFactory.event("s" + i, "z".repeat(1_500_000 * i)));
            }
        }
        try (StoreFiles files = StoreFiles.open(FileDevice.open(directory))) {
            for (int bucket = 0; bucket < 4; bucket++) {
                SegmentFile segment = files.segments(bucket).getFirst();
                try (FrameWalk cached = files.walkFrames(segment, _ -> {});
                        FrameWalk uncached =
                                files.walkFrames(segment, /* uncached= */ true, _ -> {})) {
                    boolean hasFrame;
                    do {
                        hasFrame = cached.next();
                        assertThat(uncached.next()).isEqualTo(hasFrame);
                        assertThat(uncached.fileOffset()).isEqualTo(cached.fileOffset());
                        assertThat(cached.corruptRange()).isNull();
                        assertThat(uncached.corruptRange()).isNull();
                    } while (hasFrame);
                }
            }
        }
        assertThat(Files.exists(directory.resolve("LOCK"))).isTrue();
    }
}
