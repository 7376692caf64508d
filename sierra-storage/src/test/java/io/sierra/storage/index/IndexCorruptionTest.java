package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests recovery from index files that are missing, truncated, corrupt or misplaced. */
class IndexCorruptionTest {
    private static final int FAN_OUT = 2;
    private static final int SEGMENTS = 7;

    enum Corruption {
        DELETED {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.delete(path);
            }
        },
        EMPTY {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                resize(device, path, 0);
            }
        },
        SHORT {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                resize(device, path, 192);
            }
        },
        LONG {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                resize(device, path, 4096);
            }
        },
        OTHER_MAGIC {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, IndexFileHeader.MAGIC_OFFSET, 1);
            }
        },
        OTHER_VERSION {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, IndexFileHeader.VERSION_OFFSET, 2);
            }
        },
        HUGE_COUNT {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, IndexFileHeader.ENTRY_COUNT_OFFSET + 6L, 0x7F);
            }
        },
        NEGATIVE_COUNT {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, IndexFileHeader.FILTER_LINE_COUNT_OFFSET + 7L, 0x80);
            }
        },
        CORRUPT_FILTER {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, IndexFileHeader.LENGTH + 5L, 0xFF);
            }
        },
        CORRUPT_ENTRY {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                device.flipBits(path, header(device, path).entriesOffset() + 9, 4);
            }
        },
        /** Event indexes have no postings, so their last entry is corrupted instead. */
        CORRUPT_POSTING {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                IndexFileHeader header = header(device, path);
                long end =
                        header.postingCount() > 0
                                ? header.postingsOffset() + header.postingCount() * Integer.BYTES
                                : header.entriesOffset()
                                        + header.entryCount() * EventIdIndexEntryLayout.LENGTH;
                device.flipBits(path, end - 1, 4);
            }
        },
        OF_ANOTHER_SEGMENT {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                String last = "/segments/0000000006/";
                String other = path.contains(last) ? "/runs/0000000004-0000000005/" : last;
                copy(device, path.replaceAll("/(segments|runs)/[^/]+/", other), path);
            }
        },
        ALL_ZERO {
            @Override
            void apply(MemoryDevice device, String path) throws IOException {
                try (DeviceFile file = device.open(path)) {
                    file.write(ByteBuffer.allocate((int) file.size()), 0);
                }
            }
        };

        abstract void apply(MemoryDevice device, String path) throws IOException;

        private static IndexFileHeader header(MemoryDevice device, String path) throws IOException {
            IndexKind kind =
                    Stream.of(IndexKind.values())
                            .filter(k -> path.endsWith(k.fileName()))
                            .findAny()
                            .orElseThrow();
            MemorySegment bytes = MemorySegment.ofArray(AtomicFile.read(device, path));
            return IndexFileHeader.decode(new IndexFileId("", kind, 0, 0), bytes);
        }

        private static void resize(MemoryDevice device, String path, long length)
                throws IOException {
            try (DeviceFile file = device.open(path)) {
                file.setSize(length);
            }
        }

        private static void copy(MemoryDevice device, String from, String to) throws IOException {
            ByteBuffer bytes;
            try (DeviceFile file = device.openForReading(from)) {
                bytes = ByteBuffer.allocate((int) file.size());
                file.read(bytes, 0);
            }
            device.delete(to);
            try (DeviceFile file = device.create(to)) {
                file.write(bytes.flip(), 0);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void anyFileCorruptedWhileClosed_isRebuilt(Corruption corruption) throws IOException {
        List<String> paths = files(settledDevice(model()));
        // A directory has three index files, so a stride of four reaches each kind of file.
        for (int i = 0; i < paths.size(); i += TestScale.sampled(4, 1)) {
            String path = paths.get(i);
            IndexModel model = model();
            MemoryDevice device = settledDevice(model);
            corruption.apply(device, path);
            try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
                fixture.check();
                fixture.settle();
                fixture.check();
                assertThat(fixture.index.status().runs()).as(path).isEqualTo(2);
            }
            int replays = model.replays();
            try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
                fixture.check();
            }
            assertThat(model.replays()).as(path).isEqualTo(replays);
        }
    }

    /** Older releases keep the index files of merged segments, and a run's rebuild reuses them. */
    @ParameterizedTest
    @EnumSource
    void corruptSegmentIndex_isRebuiltAlongWithItsMergedIndex(Corruption corruption)
            throws IOException {
        for (String name : List.of("index.eidx", "stream.sidx", "partition.pidx")) {
            IndexModel model = model();
            MemoryDevice device = settledDevice(model);
            try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
                for (int segment = 0; segment < 4; segment++)
                    fixture.index.rebuild(segment, segment);
                corruption.apply(device, IndexFixture.BUCKET + "/segments/0000000001/" + name);
                fixture.check();
                assertThat(model.replays()).isEqualTo(4);
                fixture.index.rebuild(0, 3);
                fixture.check();
                assertThat(model.replays()).isEqualTo(4 + 1);
                assertThat(fixture.index.status().rebuilds()).isEqualTo(4 + 1);
            }
        }
    }

    @Test
    void mergedSegments_keepNoIndexFilesOfTheirOwn() throws IOException {
        assertThat(files(settledDevice(model())))
                .filteredOn(path -> path.contains("/segments/"))
                .hasSize(3)
                .allMatch(path -> path.contains("/0000000006/"));
    }

    @Test
    void unreadableMergeOutput_isDiscardedAndInputsAreKept() throws IOException {
        IndexModel model = model();
        MemoryDevice memory = new MemoryDevice();
        FaultyDevice device = new FaultyDevice(memory);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 12);
            fixture.addEvents(12);
            fixture.rollOver();
            fixture.sealing.runAll(10);
            String path = IndexFixture.BUCKET + "/runs/0000000000-0000000001/stream.sidx";
            device.faults().makeUnreadable(path, 0, 1);
            fixture.merging.runAll(3);

            assertThat(fixture.index.status().runs()).isZero();
            assertThat(fixture.index.status().lastError()).isNotNull();
            assertThat(files(memory)).hasSize(2 * 3).allMatch(p -> p.contains("/segments/"));
            fixture.check();
        }
    }

    @Test
    void allIndexFilesDeleted_areRebuilt() throws IOException {
        IndexModel model = model();
        MemoryDevice device = settledDevice(model);
        for (String path : files(device)) device.delete(path);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            assertThat(model.replays()).isEqualTo(SEGMENTS);
            fixture.check();
            fixture.settle();
            fixture.check();
        }
    }

    @Test
    void indexBuiltFromDifferentDataLength_isRebuilt() throws IOException {
        IndexModel model = model();
        MemoryDevice device = new MemoryDevice();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 20);
        }
        // The segment's data has grown since the index was built.
        IndexModel grown = new IndexModel(new Random(5), 5);
        grown.beginSegment();
        for (int i = 0; i < 21; i++) grown.addEvent();
        grown.beginSegment();
        try (IndexFixture fixture = IndexFixture.open(device, grown, FAN_OUT)) {
            fixture.check();
            assertThat(grown.replays()).isEqualTo(1);
        }
    }

    /** Blocks are verified on first use, so only a lookup detects the corruption. */
    @ParameterizedTest
    @EnumSource(names = {"EVENT", "PARTITION", "STREAM"})
    @SystemTest
    void corruptBlock_isDetectedByFirstLookupThatReadsIt(IndexKind kind) throws IOException {
        IndexModel model = new IndexModel(new Random(3), 4_000);
        FaultyDevice device = new FaultyDevice(new MemoryDevice());
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 40_000);
        }
        String path = IndexFixture.BUCKET + "/segments/0000000000/" + kind.fileName();
        device.flipBits(path, 2L * IndexBlock.LENGTH + 4_000, 1);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            assertThat(model.replays()).isZero();
            fixture.check();
            assertThat(model.replays()).isEqualTo(1);
            fixture.check();
            assertThat(model.replays()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT", "STREAM"})
    @SystemTest
    void corruptMergedIndex_isReplacedBySegmentIndexesAndMergedAgain(IndexKind kind)
            throws IOException {
        IndexModel model = new IndexModel(new Random(3), 10_000);
        FaultyDevice device = new FaultyDevice(new MemoryDevice());
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(2, 20_000);
        }
        String path = IndexFixture.BUCKET + "/runs/0000000000-0000000001/" + kind.fileName();
        device.flipBits(path, IndexBlock.LENGTH + 60_000, 1);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            assertThat(fixture.index.status().runs()).isEqualTo(1);
            fixture.check();
            assertThat(fixture.index.status().runs()).isZero();
            assertThat(fixture.index.status().segmentTables()).isEqualTo(2);
            fixture.settle();
            assertThat(fixture.index.status().runs()).isEqualTo(1);
            fixture.check();
            assertThat(model.replays()).isEqualTo(2);
        }
    }

    @Test
    void corruptMergeInput_isRebuiltAndMerged() throws IOException {
        IndexModel model = new IndexModel(new Random(3), 10);
        FaultyDevice device = new FaultyDevice(new MemoryDevice());
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 10_000);
            fixture.addEvents(10);
            fixture.rollOver();
        }
        String path = IndexFixture.BUCKET + "/segments/0000000000/index.eidx";
        device.flipBits(path, IndexBlock.LENGTH + 1_000, 1);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            int replays = model.replays();
            fixture.settle();
            assertThat(fixture.index.status().runs()).isEqualTo(1);
            assertThat(model.replays()).isEqualTo(replays + 1);
            fixture.check();
        }
    }

    /** A merge writes new checksums, so it must verify each input block again. */
    @ParameterizedTest
    @EnumSource(names = {"EVENT", "STREAM"})
    @SystemTest
    void mergeInputCorruptedAfterVerification_isRebuilt(IndexKind kind) throws IOException {
        IndexModel model = new IndexModel(new Random(3), 10_000);
        MemoryDevice device = new MemoryDevice();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 20_000);
            fixture.check();
            String path = IndexFixture.BUCKET + "/segments/0000000000/" + kind.fileName();
            device.flipBits(path, IndexBlock.LENGTH + 60_000, 1);
            fixture.addSegments(1, 20_000);
            assertThat(fixture.index.status().runs()).isEqualTo(1);
            assertThat(model.replays()).isEqualTo(1);
            fixture.check();
        }
    }

    private static IndexModel model() {
        return new IndexModel(new Random(5), 15);
    }

    /** The first lookup fails with an I/O error, after the run's files have been deleted. */
    @Test
    @SystemTest
    void corruptMergedIndex_afterFailedDeletion_isReplacedByNextLookup() throws IOException {
        IndexModel model = new IndexModel(new Random(3), 10_000);
        FaultyDevice device = new FaultyDevice(new MemoryDevice());
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(2, 20_000);
        }
        String path = IndexFixture.BUCKET + "/runs/0000000000-0000000001/stream.sidx";
        device.flipBits(path, IndexBlock.LENGTH + 60_000, 1);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            device.faults().failOnce(Operation.SYNC_DIRECTORY, 2);
            assertThatThrownBy(fixture::check).isInstanceOf(IOException.class);
            fixture.check();
            assertThat(fixture.index.status().runs()).isZero();
        }
    }

    /** Simulates a bad inode or a transient I/O error; the segments get their own indexes. */
    @Test
    void mergedIndexThatFailsToOpen_isSkippedUntilTheNextRestart() throws IOException {
        IndexModel model = model();
        MemoryDevice memory = settledDevice(model);
        FaultyDevice device = new FaultyDevice(memory);
        List<String> files = files(memory);
        device.faults().failAt(Operation.OPEN, "/runs/");
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            assertThat(fixture.index.status().runs()).isZero();
            fixture.check();
        }
        assertThat(files(memory)).containsAll(files);
        int replays = model.replays();
        device.faults().heal();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            assertThat(fixture.index.status().runs()).isPositive();
            fixture.check();
            assertThat(model.replays()).isEqualTo(replays);
        }
    }

    private static MemoryDevice settledDevice(IndexModel model) throws IOException {
        MemoryDevice device = new MemoryDevice();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(SEGMENTS, 12);
        }
        return device;
    }

    private static List<String> files(MemoryDevice device) throws IOException {
        List<String> paths = new ArrayList<>();
        for (String parent : List.of("segments", "runs")) {
            String directory = IndexFixture.BUCKET + "/" + parent;
            for (String child : device.list(directory)) {
                for (String name : device.list(directory + "/" + child)) {
                    paths.add(directory + "/" + child + "/" + name);
                }
            }
        }
        return paths;
    }
}
