package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class IndexPrefetchTest {
    private static final int FAN_OUT = 2;

    private final IndexModel model = new IndexModel(new Random(5), 300);
    private final MemoryDevice device = new MemoryDevice();

    /** Covers runs, segment tables, a sealed index that is not flushed yet, and the open index. */
    @Test
    void prefetch_findsSameLocationsAsLookups() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(7, 500);
            fixture.addEvents(500);
            fixture.rollOver();
            fixture.addEvents(500);
            assertThat(fixture.index.status().runs()).isEqualTo(2);
            assertThat(fixture.index.status().pendingSeals()).isEqualTo(1);
            model.checkPrefetch(fixture.index);
        }
    }

    /** The candidate bit mask covers 64 tables; older tables must be probed one by one. */
    @Test
    void prefetch_moreThan64Tables_searchesAll() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            for (int i = 0; i < Long.SIZE + 6; i++) {
                fixture.addEvents(30);
                fixture.rollOver();
                fixture.sealing.runAll(10); // flush only, without merging
            }
            assertThat(fixture.index.status().segmentTables()).isEqualTo(Long.SIZE + 6);
            model.checkPrefetch(fixture.index);
        }
    }

    @Test
    void prefetch_emptyIndex_findsNothing() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(2, 0);
            model.checkPrefetch(fixture.index);
        }
    }

    @Test
    void lookupsBeyondCapacity_areIgnored() {
        IndexPrefetchBatch prefetch = new IndexPrefetchBatch(2);
        prefetch.addEventLookup(1, 1);
        prefetch.addPartitionLookup(1, 0);
        prefetch.addStreamLookup(1, 1, 0);
        assertThat(prefetch.count()).isEqualTo(2);
        prefetch.clear();
        assertThat(prefetch.count()).isZero();
    }

    /** Other streams need their frame, to read the partition key or check the watermark. */
    @Test
    void lastVersionOfASealedDefaultKeyStream_needsNoFrameRead() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(2, 500);
            fixture.addEvents(100);
            model.checkStreamEnds(fixture.index, 2);
        }
    }

    @Test
    void prefetch_corruptIndex_leavesRebuildToLookup() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.addSegments(1, 20_000);
        }
        String path = IndexFixture.BUCKET + "/segments/0000000000/index.eidx";
        device.flipBits(path, IndexBlock.LENGTH + 100, 1);
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            int replays = model.replays();
            IndexPrefetchBatch prefetch =
                    model.prefetchOfEverything(new ArrayList<>(), new ArrayList<>());
            fixture.index.prefetch(prefetch);
            assertThat(prefetch.prefetchRanges().isEmpty())
                    .as("no range may outlive its mapping")
                    .isTrue();
            for (int n = 0; n < prefetch.count(); n++) {
                assertThat(prefetch.isLookupDone(n)).isFalse(); // the prefetch was abandoned
            }
            assertThat(model.replays()).isEqualTo(replays);
            fixture.check();
            assertThat(model.replays()).isEqualTo(replays + 1);
            model.checkPrefetch(fixture.index);
        }
    }

    /** Adds interleaved ranges of two memory segments, each one to three cache lines long. */
    @Test
    void touchList_readsEveryCacheLineOfEveryRange() {
        MemorySegment ones = segmentOf((byte) 1);
        MemorySegment hundreds = segmentOf((byte) 100);
        MemoryPrefetchList ranges = new MemoryPrefetchList();
        int expected = 0;
        for (int i = 0; i < 200; i++) {
            int lines = 1 + i % 3;
            long start = 64L * (i % 7);
            ranges.add(i % 5 < 2 ? ones : hundreds, start + 1, start + 64L * lines);
            expected += lines * (i % 5 < 2 ? 1 : 100);
        }
        assertThat(ranges.sum()).isEqualTo(expected);
    }

    private static MemorySegment segmentOf(byte value) {
        byte[] bytes = new byte[1_000];
        Arrays.fill(bytes, value);
        return MemorySegment.ofArray(bytes);
    }

    @Test
    void touchList_clampsRangesToTheSegment() {
        MemoryPrefetchList ranges = new MemoryPrefetchList();
        MemorySegment segment = MemorySegment.ofArray(new byte[100]);
        for (int i = -500; i < 500; i++) {
            ranges.add(segment, i, i + 130L);
        }
        ranges.add(MemorySegment.ofArray(new byte[0]), 0, 1);
        assertThat(ranges.isEmpty()).isFalse();
        ranges.prefetchAll(); // must not read out of bounds
        assertThat(ranges.isEmpty()).isTrue();
    }
}
