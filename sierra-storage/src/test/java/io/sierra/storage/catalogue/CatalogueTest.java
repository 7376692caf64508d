package io.sierra.storage.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.read.SegmentTimeRanges;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.testing.CatalogueTestBase;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the stream catalogue and the per-segment time ranges of a store with one bucket. */
final class CatalogueTest extends CatalogueTestBase {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private void restart() throws IOException {
        close();
        open();
    }

    private int segments() {
        return store.engine().buckets().getFirst().store().status().segments();
    }

    private SegmentTimeRanges times() {
        return store.engine().buckets().getFirst().store().reader().segmentTimeRanges();
    }

    /** Returns the currently known timestamp range of each sealed segment. */
    private List<SegmentTimeRanges.Range> ranges() {
        List<SegmentTimeRanges.Range> ranges = new ArrayList<>();
        for (int segment = 0; segment < segments() - 1; segment++) {
            ranges.add(times().get(segment).orElseThrow());
        }
        return ranges;
    }

    @Test
    void timeRanges_areRecordedForSealedSegments() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, 1_000 - n);

        List<SegmentTimeRanges.Range> ranges = ranges();
        assertThat(ranges).hasSizeGreaterThan(5);
        assertThat(ranges.getFirst().lastNanos()).isEqualTo(1_000 * NANOS_PER_MILLI);
        for (int i = 1; i < ranges.size(); i++) {
            assertThat(ranges.get(i).lastNanos())
                    .isEqualTo(ranges.get(i - 1).firstNanos() - NANOS_PER_MILLI);
        }
        assertThat(times().get(segments() - 1)).isEmpty();
        assertThat(times().get(segments())).isEmpty();
        assertThat(catalogueFiles()).hasSizeLessThan(ranges.size());
    }

    @Test
    void timeRanges_surviveARestart() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, n);
        List<SegmentTimeRanges.Range> before = ranges();

        restart();
        settle();

        assertThat(ranges()).containsAll(before);
    }

    private static byte[] name(int n) {
        return TestEventFactory.utf8("stream-%02d".formatted(n));
    }

    @Test
    void listStreams_coversAllSegmentsInNameOrder() throws IOException {
        List<String> expected = new ArrayList<>();
        for (int n = 39; n >= 0; n--) append("stream-%02d".formatted(n % 20), n);
        for (int n = 0; n < 20; n++) expected.add("stream-%02d:1".formatted(n));

        assertThat(list(StreamNameRange.ALL, 100)).isEqualTo(expected);
        assertThat(list(StreamNameRange.ALL, 3)).isEqualTo(expected.subList(0, 3));
        assertThat(list(new StreamNameRange(name(1), name(0)), 3))
                .isEqualTo(expected.subList(1, 2));
        assertThat(list(StreamNameRange.ALL.after(name(7)), 5)).isEqualTo(expected.subList(8, 13));
        restart();
        assertThat(list(StreamNameRange.ALL, 100)).isEqualTo(expected);
        append("stream-00", 1);
        assertThat(list(StreamNameRange.ALL, 1)).containsExactly("stream-00:2");
    }

    /** Corrupts each part of each catalogue file in turn. */
    @Test
    void corruptCatalogueFile_isRebuilt() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-%02d".formatted(n), n);
        List<String> before = list(StreamNameRange.ALL, 100);
        String path = DIRECTORY + "/" + catalogueFiles().getFirst();
        for (long offset : new long[] {3, 50, 70, 700}) {
            close();
            flip(path, offset);
            open();
            boolean isListed = false;
            while (!isListed) {
                try {
                    assertThat(list(StreamNameRange.ALL, 100)).isEqualTo(before);
                    isListed = true;
                } catch (StreamListNotReadyException _) {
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

    @Test
    void missingCatalogue_isRebuilt() throws IOException {
        for (int n = 0; n < 30; n++) append("stream-" + n, n);
        List<SegmentTimeRanges.Range> before = ranges();
        close();
        for (String name : disk.list(DIRECTORY)) disk.delete(DIRECTORY + "/" + name);

        open();
        assertThat(store.engine().failureOf(0)).isNull();
        assertThat(times().get(0)).isEmpty();
        settle();

        assertThat(ranges()).containsAll(before);
    }
}
