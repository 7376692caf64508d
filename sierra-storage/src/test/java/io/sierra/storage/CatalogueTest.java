package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.SegmentTimes;
import io.sierra.storage.read.StreamRange;
import io.sierra.storage.repair.RepairPlan;
import io.sierra.storage.repair.RepairPlanner;
import io.sierra.storage.repair.RepairRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the stream catalogue and the per-segment time ranges of a store with one bucket. */
final class CatalogueTest {
    private static final int FAN_OUT = 2;
    private static final int MAX_STEPS = 1_000;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final String DIRECTORY = "buckets/00000/catalogue";
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(4, 1);

    private final MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(FAN_OUT);
    private EventStore store;

    @BeforeEach
    void open() throws IOException {
        background = new ManuallySteppedExecutors(FAN_OUT);
        store =
                EventStore.open(
                        disk,
                        OPTIONS,
                        SegmentLengths.DEFAULT,
                        background,
                        InstantSource.system(),
                        1);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void restart() throws IOException {
        close();
        open();
    }

    private void settle() {
        assertThat(background.settle(MAX_STEPS)).isTrue();
    }

    /** Appends an event that takes a quarter of a segment. */
    private void append(String stream, long timestampMillis) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        TestEventFactory.utf8("name"),
                        null,
                        new ExpectedVersion.Any(),
                        timestampMillis,
                        new byte[(int) StoreOptions.MIN_SEGMENT_BYTES / 5],
                        new byte[0]);
        assertThat(store.append(event)).isInstanceOf(AppendResult.Appended.class);
        settle();
    }

    private int segments() {
        return store.buckets().getFirst().store().status().segments();
    }

    private SegmentTimes times() {
        return store.buckets().getFirst().store().reader().times();
    }

    /** Returns the currently known timestamp range of each sealed segment. */
    private List<SegmentTimes.Range> ranges() {
        List<SegmentTimes.Range> ranges = new ArrayList<>();
        for (int segment = 0; segment < segments() - 1; segment++) {
            ranges.add(times().of(segment).orElseThrow());
        }
        return ranges;
    }

    @Test
    void timeRanges_areRecordedForSealedSegments() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, 1_000 - n);

        List<SegmentTimes.Range> ranges = ranges();
        assertThat(ranges).hasSizeGreaterThan(5);
        assertThat(ranges.getFirst().lastNanos()).isEqualTo(1_000 * NANOS_PER_MILLI);
        for (int i = 1; i < ranges.size(); i++) {
            assertThat(ranges.get(i).lastNanos())
                    .isEqualTo(ranges.get(i - 1).firstNanos() - NANOS_PER_MILLI);
        }
        assertThat(times().of(segments() - 1)).isEmpty();
        assertThat(times().of(segments())).isEmpty();
        assertThat(catalogueFiles()).hasSizeLessThan(ranges.size());
    }

    @Test
    void timeRanges_surviveARestart() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, n);
        List<SegmentTimes.Range> before = ranges();

        restart();
        settle();

        assertThat(ranges()).containsAll(before);
    }

    private List<String> list(StreamRange range, int count) throws IOException {
        long[] ends = new long[OPTIONS.partitioning().partitionCount()];
        Arrays.setAll(ends, store.reader()::watermark);
        return store.reader().listStreams(range, count, ends).streams().stream()
                .map(stream -> stream.streamId() + ":" + stream.lastVersion())
                .toList();
    }

    private static byte[] name(int n) {
        return TestEventFactory.utf8("stream-%02d".formatted(n));
    }

    @Test
    void listStreams_coversAllSegmentsInNameOrder() throws IOException {
        List<String> expected = new ArrayList<>();
        for (int n = 39; n >= 0; n--) append("stream-%02d".formatted(n % 20), n);
        for (int n = 0; n < 20; n++) expected.add("stream-%02d:1".formatted(n));

        assertThat(list(StreamRange.ALL, 100)).isEqualTo(expected);
        assertThat(list(StreamRange.ALL, 3)).isEqualTo(expected.subList(0, 3));
        assertThat(list(new StreamRange(name(1), name(0)), 3)).isEqualTo(expected.subList(1, 2));
        assertThat(list(StreamRange.ALL.after(name(7)), 5)).isEqualTo(expected.subList(8, 13));
        restart();
        assertThat(list(StreamRange.ALL, 100)).isEqualTo(expected);
        append("stream-00", 1);
        assertThat(list(StreamRange.ALL, 1)).containsExactly("stream-00:2");
    }

    /** Corrupts each part of each catalogue file in turn. */
    @Test
    void corruptCatalogueFile_isRebuilt() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-%02d".formatted(n), n);
        List<String> before = list(StreamRange.ALL, 100);
        String path = DIRECTORY + "/" + catalogueFiles().getFirst();
        for (long offset : new long[] {3, 50, 70, 700}) {
            close();
            flip(path, offset);
            open();
            boolean isListed = false;
            while (!isListed) {
                try {
                    assertThat(list(StreamRange.ALL, 100)).isEqualTo(before);
                    isListed = true;
                } catch (ListIncompleteException _) {
                    settle();
                }
            }
            settle();
            path = DIRECTORY + "/" + catalogueFiles().getFirst();
        }
    }

    private List<String> catalogueFiles() throws IOException {
        return disk.list(DIRECTORY).stream().filter(name -> name.endsWith(".cidx")).toList();
    }

    private void flip(String path, long offset) throws IOException {
        try (DeviceFile file = disk.open(path)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            assertThat(file.read(one, offset)).isEqualTo(1);
            file.write(one.put(0, (byte) ~one.get(0)).flip(), offset);
        }
    }

    @Test
    void missingCatalogue_isRebuilt() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, n);
        List<SegmentTimes.Range> before = ranges();
        close();
        for (String name : disk.list(DIRECTORY)) disk.delete(DIRECTORY + "/" + name);

        open();
        assertThat(store.failureOf(0)).isNull();
        assertThat(times().of(0)).isEmpty();
        settle();

        assertThat(ranges()).containsAll(before);
    }

    /** A catalogue that was built during read errors lacks streams. */
    @Test
    void partitionThatIsOnlineAgain_isListedCompletely() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-%02d".formatted(n), n);
        List<String> before = list(StreamRange.ALL, 100);
        for (int id = 0; id < OPTIONS.partitioning().partitionCount(); id++) {
            store.reportDamage(id, "read badly");
        }
        close();
        for (String name : disk.list(DIRECTORY)) disk.delete(DIRECTORY + "/" + name);
        String data = "buckets/00000/segments/0000000001/data.evts";
        long offset = StoreOptions.MIN_SEGMENT_BYTES / 2;
        flip(data, offset);
        open();
        settle();
        close();
        flip(data, offset);

        StoreFiles files = StoreFiles.open(disk);
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.empty(), _ -> {});
        assertThat(plan.segments()).isEmpty();
        RepairRun.carryOut(files, plan, Instant.EPOCH, _ -> {});
        open();
        settle();
        assertThat(list(StreamRange.ALL, 100)).isEqualTo(before);
    }
}
