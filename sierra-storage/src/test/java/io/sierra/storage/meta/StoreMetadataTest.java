package io.sierra.storage.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreMetadataTest {
    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(8, 2).withSegmentSizeBytes(1 << 20);
    private static final String STORE_ID = "00000000-0000-4000-8000-000000000001";
    private static final String COMPLETE =
            "{\"format_version\": 1, \"store_id\": \""
                    + STORE_ID
                    + "\", \"partition_count\": 8, \"bucket_count\": 2, \"segment_size_bytes\":"
                    + " 1048576}";

    private final MemoryDevice disk = new MemoryDevice();

    @BeforeEach
    void create() throws IOException {
        EventStore.open(disk, OPTIONS).close();
    }

    private void assertRejected(StoreOptions options, String... texts) throws IOException {
        String before = metaJson();
        assertThatThrownBy(() -> EventStore.open(disk, options))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(texts);
        assertThat(metaJson()).isEqualTo(before);
        EventStore.open(disk, OPTIONS).close(); // the store is neither locked nor changed
    }

    private String metaJson() throws IOException {
        try (DeviceFile file = disk.openForReading("meta.json")) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
        }
    }

    private String textWithoutChecksum() throws IOException {
        return new String(ChecksummedFile.read(disk, "meta.json"), StandardCharsets.UTF_8);
    }

    private void write(String json) throws IOException {
        disk.delete("meta.json");
        try (DeviceFile file = disk.create("meta.json")) {
            file.write(StandardCharsets.UTF_8.encode(json), 0);
        }
    }

    @Test
    void open_withDifferentLayout_isRejectedWithTheReason() throws IOException {
        assertRejected(
                OPTIONS.withPartitioning(16, 2), "meta.json", "partition.count", "= 8", "with 16");
        assertRejected(OPTIONS.withPartitioning(8, 4), "bucket.count", "= 2", "with 4");
        assertRejected(
                OPTIONS.withSegmentSizeBytes(2 << 20), "segment.size_bytes", "1048576", "2097152");
    }

    @Test
    void closeWithLayout_emptyStore_recreatesItWithTheNewLayout() throws IOException {
        EventStore.open(disk, OPTIONS).engine().closeAndRecreateWithLayout(4, 2 << 20);

        StoreMetadata meta = StoreMetadata.read(disk);
        assertThat(meta.partitioning()).isEqualTo(new Partitioning(4, 2));
        assertThat(meta.segmentSizeBytes()).isEqualTo(2 << 20);
        assertThat(disk.list("buckets")).isEmpty();
        StoreOptions options = OPTIONS.withPartitioning(4, 2).withSegmentSizeBytes(2 << 20);
        try (EventStore store = EventStore.open(disk, options)) {
            assertThat(store.append(TestEventFactory.event("größe", "{}")))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    @SystemTest
    void closeWithLayout_crashAtAnyStep_leavesTheOldOrNewLayout() throws IOException {
        StoreOptions other = OPTIONS.withPartitioning(4, 2);
        for (int operations = 0; ; operations++) {
            MemoryDevice memory = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(memory);
            EventStore store = EventStore.open(device, OPTIONS);
            device.faults().crashAfter(operations);
            boolean isClosed = true;
            try {
                store.engine().closeAndRecreateWithLayout(4, OPTIONS.segmentSizeBytes());
            } catch (IOException _) {
                isClosed = false;
            }
            MemoryDevice after = memory.crash(RandomGenerator.of("L64X128MixRandom"));
            boolean isOther = StoreMetadata.read(after).partitionCount() == 4;
            try (EventStore next = EventStore.open(after, isOther ? other : OPTIONS)) {
                assertThat(next.append(TestEventFactory.event("s", "{}")))
                        .as("ended after %d operations", operations)
                        .isInstanceOf(AppendResult.Appended.class);
            }
            if (isClosed) {
                assertThat(isOther).isTrue();
                return;
            }
        }
    }

    @Test
    void closeWithLayout_storeWithEvents_failsAndChangesNothing() throws IOException {
        try (EventStore written = EventStore.open(disk, OPTIONS)) {
            written.append(TestEventFactory.event("客户", "{}"));
        }
        EventStore store = EventStore.open(disk, OPTIONS);
        assertThatThrownBy(() -> store.engine().closeAndRecreateWithLayout(4, 2 << 20))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("already contains events");
        try (EventStore again = EventStore.open(disk, OPTIONS)) {
            assertThat(again.streamVersion(StreamId.of("客户"))).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\0\0\0\0",
                "null",
                "[]",
                "{}",
                "{",
                "{\"format_version\": 1}",
                "{\"format_version\": 1, \"store_id\": null, \"partition_count\": 8,"
                        + " \"bucket_count\": 2, \"segment_size_bytes\": 1048576}",
                "{\"format_version\": 1, \"store_id\": \"x\", \"partition_count\": 8,"
                        + " \"bucket_count\": 2, \"segment_size_bytes\": 1048576}"
            })
    void corruptMetaJson_isRejected(String json) throws IOException {
        write(json);
        assertCorrupt();
    }

    @Test
    void validMetaJson_isParsed() throws IOException {
        write(COMPLETE);
        assertThat(StoreMetadata.read(disk))
                .isEqualTo(
                        new StoreMetadata(1, UUID.fromString(STORE_ID), 8, 2, 1 << 20, Set.of()));
    }

    @Test
    void metaJsonWithExtraOrInconsistentContent_isRejected() throws IOException {
        for (String json :
                List.of(
                        COMPLETE + " {}",
                        COMPLETE + " x",
                        COMPLETE.replace("{", "{\"more\": 1, "),
                        COMPLETE.replace("{", "{\"features\": [\"tags\"], "),
                        COMPLETE.replace(": 1,", ": 3,"),
                        COMPLETE.replace(": 1,", ": 3, \"features\": [1],"),
                        COMPLETE.replace(": 1,", ": [1],"))) {
            write(json);
            assertCorrupt();
        }
    }

    /** The format is fixed: other versions read this file, and manifests copy its fields. */
    @Test
    void write_producesTheReleasedFileFormat() throws IOException {
        new StoreMetadata(1, UUID.fromString(STORE_ID), 8, 2, 1 << 20, Set.of()).write(disk);
        assertThat(textWithoutChecksum())
                .isEqualTo(
                        """
                        {
                          "format_version" : 1,
                          "store_id" : "%s",
                          "partition_count" : 8,
                          "bucket_count" : 2,
                          "segment_size_bytes" : 1048576
                        }
                        """
                                .formatted(STORE_ID));
    }

    private void assertCorrupt() {
        assertThatThrownBy(() -> EventStore.open(disk, OPTIONS))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("meta.json", "corrupt");
    }

    @Test
    void segmentSizeTooSmallForTheCheckpoint_isRejected() {
        assertThatThrownBy(() ->
                        OPTIONS.withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES)
                                .withPartitioning(4_000, 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("4000 partitions");
    }

    @Test
    void newerFormatVersion_isRejected() throws IOException {
        write(COMPLETE.replaceFirst("\"format_version\" *: *1", "\"format_version\" : 4"));
        assertThatThrownBy(() -> EventStore.open(disk, OPTIONS))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("format version 4");
    }

    /** A newer format must not count as corrupt, or this release might overwrite the file. */
    @Test
    void newerFormatWithUnknownFields_isNotReportedAsCorrupt() throws IOException {
        write(COMPLETE.replace(": 1,", ": 4, \"sizes\": [1],"));
        assertThatThrownBy(() -> StoreMetadata.readIfIntact(disk))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("format version 4");
        write(COMPLETE.replace(": 1,", ": 3, \"features\": [\"tags\", \"new\"], \"sizes\": [1],"));
        assertThatThrownBy(() -> StoreMetadata.readIfIntact(disk))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(
                        "does not support (new): use the version that wrote the store");
    }

    /** Older versions can then still open any store that needs no new features. */
    @Test
    void features_areStoredInTheOldestFormatThatSupportsThem() throws IOException {
        StoreMetadata old =
                new StoreMetadata(1, UUID.fromString(STORE_ID), 8, 2, 1 << 20, Set.of());
        assertThat(old.withFeatures(Set.of())).isEqualTo(old);
        assertThat(old.withAddedFeature(FormatFeatures.REPLICAS).formatVersion()).isEqualTo(2);
        assertThat(old.withAddedFeature(FormatFeatures.REPLICAS).withFeatures(Set.of()))
                .isEqualTo(old);

        StoreMetadata tagged =
                old.withFeatures(Set.of(FormatFeatures.TAGS))
                        .withAddedFeature(FormatFeatures.REPLICAS);
        assertThat(tagged.formatVersion()).isEqualTo(3);
        tagged.write(disk);
        assertThat(metaJson()).contains("\"features\" : [ \"replicas\", \"tags\" ],");
        assertThat(StoreMetadata.read(disk)).isEqualTo(tagged);
    }

    @Test
    void missingMetaJsonWithExistingBuckets_isRejected() throws IOException {
        disk.delete("meta.json");
        assertThatThrownBy(() -> EventStore.open(disk, OPTIONS))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("meta.json", "missing");
        assertThat(disk.exists("meta.json")).isFalse();
    }

    @Test
    void segmentOfAnotherStore_isNotServed() throws IOException {
        String id = metaJson().replaceAll("(?s).*\"store_id\" *: *\"([^\"]*)\".*", "$1");
        write(textWithoutChecksum().replace(id, "00000000-0000-4000-8000-000000000001"));
        try (EventStore store = EventStore.open(disk, OPTIONS)) {
            for (int partitionId = 0; partitionId < 8; partitionId++) {
                assertThat(store.engine().bucket(partitionId % 2).corruptionOf(partitionId))
                        .contains("store id");
            }
        }
    }

    @Test
    void secondOpenOfTheSameDirectory_isRejected(@TempDir Path directory) throws IOException {
        try (EventStore store = EventStore.open(directory, OPTIONS)) {
            assertThat(store.partitioning().partitionCount()).isEqualTo(8);
            assertThatThrownBy(() -> EventStore.open(directory, OPTIONS))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("in use");
            assertThatThrownBy(() -> EventStore.open(directory, OPTIONS))
                    .as("the first rejection has not released the lock")
                    .isInstanceOf(IOException.class);
        }
        EventStore.open(directory, OPTIONS).close();
    }

    @Test
    @SystemTest
    void powerLossDuringFirstStartup_allowsAnotherStartup() throws IOException {
        for (int operations = 0; ; operations++) {
            MemoryDevice empty = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(empty);
            device.faults().crashAfter(operations);
            boolean opened = opens(device);
            MemoryDevice after = empty.crash(RandomGenerator.of("L64X128MixRandom"));
            EventStore.open(after, OPTIONS).close();
            if (opened) {
                assertThat(operations).isGreaterThan(20);
                return;
            }
        }
    }

    /** The next process continues with unsynced files, and then loses power. */
    @Test
    @SystemTest
    void killDuringFirstStartup_leavesNoUnsyncedFilesBehind() throws IOException {
        NewEvent event = TestEventFactory.event("stream", "payload");
        for (int operations = 0; ; operations++) {
            MemoryDevice memory = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(memory);
            device.faults().crashAfter(operations);
            boolean opened = opens(device);
            try (EventStore store = EventStore.open(memory, OPTIONS)) {
                assertThat(store.append(event)).isInstanceOf(AppendResult.Appended.class);
                memory = memory.crashLosingAllUnsynced();
            } catch (IOException _) {
                assertThat(operations).isNotNegative(); // close() fails after the power loss
            }
            try (EventStore store = EventStore.open(memory, OPTIONS)) {
                assertThat(store.streamVersion(event.streamId()))
                        .as("killed after %d operations", operations)
                        .isZero();
            }
            if (opened) {
                return;
            }
        }
    }

    private static boolean opens(FaultyDevice device) {
        try {
            EventStore.open(device, OPTIONS).close();
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
