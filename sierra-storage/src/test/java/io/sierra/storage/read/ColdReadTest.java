package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.testing.InlineWriteExecutors;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** Bounds the bytes that an operation reads from the disk when no file is in the page cache. */
@IntegrationTest
@EnabledOnOs(OS.LINUX)
final class ColdReadTest {
    private static final int STREAMS = 1_500;
    private static final int EVENTS = 20;
    private static final StoreOptions OPTIONS = StoreOptions.defaults().withPartitioning(1, 1);
    private static final Path COUNTERS = Path.of("/proc/thread-self/io");

    @TempDir(factory = OnDisk.class)
    static Path directory;

    /** Uses the build directory, because the default one may be a memory file system. */
    static final class OnDisk implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context)
                throws IOException {
            return Files.createTempDirectory(Path.of("target").toAbsolutePath(), "cold-read");
        }
    }

    private static long pageBytes;

    private final List<Long> versions = new ArrayList<>();
    private final ManuallySteppedExecutors background =
            new ManuallySteppedExecutors(/* fanOut= */ 4);
    private EventStore store;

    @BeforeAll
    static void fill() throws Exception {
        assumeTrue(Files.exists(COUNTERS), "the kernel does not count disk reads");
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/smaps"))) {
            pageBytes = 1024 * valueOf(lines, "KernelPageSize:");
        }
        try (EventStore filled = InlineWriteExecutors.open(FileDevice.open(directory), OPTIONS)) {
            BucketStore bucket = filled.engine().bucket(0);
            for (int i = 0; i < STREAMS * EVENTS; i++) {
                var event =
                        TestEventFactory.event(
                                (i % STREAMS == 1_234 ? "invoice-" : "order-") + i % STREAMS,
                                TestEventFactory.id(i),
                                "x".repeat(90));
                assertThat(
                                bucket.stageAppend(
                                        event.streamId().defaultPartitionKey(),
                                        List.of(event),
                                        BucketStore.ALONE_TERM,
                                        0))
                        .isInstanceOf(AppendResult.Appended.class);
            }
            bucket.write();
            bucket.sync();
            bucket.drainStagedLogEnds(bucket::commit);
            bucket.endBatch();
        }
        ManuallySteppedExecutors indexing = new ManuallySteppedExecutors(/* fanOut= */ 4);
        try (EventStore _ = TestStores.open(FileDevice.open(directory), OPTIONS, indexing)) {
            assertThat(indexing.settle(1_000)).isTrue();
        }
    }

    @BeforeEach
    void openWithColdPageCache() throws Exception {
        store = TestStores.open(FileDevice.open(directory), OPTIONS, background);
        // The first operations load classes and map the segment.
        load(0);
        get(0);
        versions.clear();
        new ProcessBuilder(
                        "find",
                        directory.toString(),
                        "-type",
                        "f",
                        "-exec",
                        "dd",
                        "if={}",
                        "iflag=nocache",
                        "count=0",
                        "status=none",
                        ";")
                .start()
                .waitFor();
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    @Test
    void load_readsAtMostTwoPagesForEachEvent() throws IOException {
        long before = bytesRead();
        load(700);

        assertThat(pagesReadSince(before)).isLessThanOrEqualTo(2 * EVENTS);
        assertThat(versions).hasSize(EVENTS);
    }

    @Test
    void eventById_readsLessThanAnIndexBlock() throws IOException {
        long before = bytesRead();
        get(7 * STREAMS + 900);

        assertThat(pagesReadSince(before)).isLessThanOrEqualTo(8);
        assertThat(versions).containsExactly(7L);
    }

    @Test
    void selectiveRebuild_readsAtMostFourPagesForEachMatch() throws IOException {
        assertThat(background.settle(1_000)).isTrue();
        rebuild("refund-"); // loads classes
        long before = bytesRead();
        rebuild("invoice-");
        assertThat(pagesReadSince(before)).isLessThanOrEqualTo(4 * EVENTS);
        assertThat(versions).hasSize(EVENTS);
    }

    private void rebuild(String prefix) throws IOException {
        IndexQuery query =
                IndexQuery.of(List.of(), List.of(TestEventFactory.utf8(prefix)))
                        .withOrderPreserved()
                        .withExpiryGaps();
        EventReader reader = store.engine().reader();
        reader.scanPartition(
                0,
                ScanRange.ascending(0, Long.MAX_VALUE),
                100,
                reader.watermark(0),
                ScanSkipPolicy.of(query),
                event ->
                        !EventFieldCopier.streamIdOf(event).toString().startsWith(prefix)
                                || versions.add(event.streamVersion()));
    }

    private void load(int stream) throws IOException {
        store.scanStream(
                StreamId.of("order-" + stream),
                0,
                Long.MAX_VALUE,
                100,
                event -> versions.add(event.streamVersion()));
    }

    private void get(int id) throws IOException {
        store.engine()
                .reader()
                .get(TestEventFactory.id(id), event -> versions.add(event.streamVersion()));
    }

    private static long pagesReadSince(long bytesBefore) throws IOException {
        long bytes = bytesRead() - bytesBefore;
        assumeTrue(bytes > 0, "the files cannot be evicted from memory");
        return bytes / pageBytes;
    }

    private static long bytesRead() throws IOException {
        return valueOf(Files.readAllLines(COUNTERS).stream(), "read_bytes:");
    }

    private static long valueOf(Stream<String> lines, String label) {
        String line = lines.filter(each -> each.startsWith(label)).findFirst().orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", ""));
    }
}
