package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.ScratchDirectory;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the indexes of segments from which compaction has removed expired events. */
class StaleIndexTest {
    private static final int FAN_OUT = 2;
    private static final int EVENTS = 20;

    private final MemoryDevice disk = new MemoryDevice();
    private final Map<Integer, List<Event>> expired = new HashMap<>();
    private IndexModel model = new IndexModel(new Random(1), 15);

    private void expire(IndexFixture fixture, int... segments) throws IOException {
        for (int segment : segments) {
            expired.computeIfAbsent(segment, model::expire);
            fixture.index.reindexAfterCompaction(segment);
        }
    }

    /** Returns the segments whose expired events are still in the index. */
    private Set<Integer> stale(IndexFixture fixture) throws IOException {
        Set<Integer> stale = new HashSet<>();
        for (var segment : expired.entrySet()) {
            for (Event event : segment.getValue()) {
                long location = FrameLocation.pack(segment.getKey(), event.frameFileOffset());
                if (fixture.index.findEvent(event.idHigh(), event.idLow(), at -> at == location)) {
                    stale.add(segment.getKey());
                }
            }
        }
        model.checkLive(fixture.index);
        return stale;
    }

    private static List<String> ownFiles(Device device, int segment) throws IOException {
        return device.list(IndexPaths.directory(IndexFixture.BUCKET, segment, segment));
    }

    @Test
    void mergedIndex_isRewrittenOnlyOnceHalfOfItIsStale() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(disk, model, FAN_OUT)) {
            fixture.addSegments(5, EVENTS);
            expire(fixture, 1, 4);
            fixture.index.scheduleStaleIndexRewrites();
            fixture.settle();
            assertThat(stale(fixture)).containsExactly(1);

            expire(fixture, 2);
        }
        try (IndexFixture fixture = IndexFixture.open(disk, model, FAN_OUT)) {
            fixture.settle();

            assertThat(stale(fixture)).isEmpty();
            assertThat(model.replays()).as("segments that were read").isEqualTo(3);
            assertThat(ownFiles(disk, 1)).isEmpty();
            assertThat(fixture.index.status().rebuilds()).isZero();
        }
    }

    @Test
    void merge_dropsStaleEntries() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(disk, model, FAN_OUT)) {
            fixture.addSegments(4, EVENTS);
            expire(fixture, 1);
            fixture.addSegments(4, EVENTS);

            assertThat(stale(fixture)).isEmpty();
            assertThat(model.replays()).isOne();
        }
    }

    @Test
    void segmentReindexedDuringMerge_stillRewritesTheMergedIndex() throws IOException {
        List<IndexFixture> toDisturb = new ArrayList<>();
        Device device =
                (Device)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {Device.class},
                                (_, method, arguments) -> {
                                    if (method.getName().equals("create")
                                            && arguments[0].toString().matches(".*runs.*stream.*")
                                            && !toDisturb.isEmpty()) {
                                        expire(toDisturb.removeFirst(), 0);
                                    }
                                    try {
                                        return method.invoke(disk, arguments);
                                    } catch (InvocationTargetException e) {
                                        throw e.getCause();
                                    }
                                });
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            toDisturb.add(fixture);
            fixture.addSegments(2, EVENTS);

            assertThat(expired).containsOnlyKeys(0);
            assertThat(stale(fixture)).isEmpty();
            assertThat(fixture.index.status().runs()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void corruptIndexOfReindexedSegment_isRebuilt(boolean isMissing) throws IOException {
        try (IndexFixture fixture = IndexFixture.open(disk, model, FAN_OUT)) {
            fixture.addSegments(2, 5_000);
            expire(fixture, 0);
            String path = new IndexFileId(IndexFixture.BUCKET, IndexKind.PARTITION, 0, 0).path();
            disk.delete(path);
            if (!isMissing) {
                try (DeviceFile file = disk.create(path)) {
                    file.setSize(100);
                }
            }
            fixture.index.scheduleStaleIndexRewrites();
            fixture.settle();

            assertThat(stale(fixture)).isEmpty();
            assertThat(fixture.index.status().lastError()).isNull();
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2})
    @SystemTest
    void crashAtAnyPointOfReindexing_losesNoEntries(int seed) throws IOException {
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations++) {
            MemoryDevice memory = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(memory);
            Random random = new Random(seed * 1_000L + operations);
            model = new IndexModel(random, 15);
            expired.clear();
            boolean isDurable = false;
            try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
                fixture.addSegments(5, EVENTS);
                device.faults().crashAfter(operations);
                expire(fixture, 0, 2, 4);
                isDurable = true;
                fixture.index.scheduleStaleIndexRewrites();
                fixture.merging.runAll(4);
                var _ = device.list("");
                isFinished = true;
            } catch (IOException _) {
                // the simulated crash
            }

            MemoryDevice after = memory.crash(random);
            try (IndexFixture fixture = IndexFixture.open(after, model, FAN_OUT)) {
                model.checkLive(fixture.index);
                if (!isDurable) expire(fixture, 0, 2, 4); // the tombstone is still pending
                fixture.index.scheduleStaleIndexRewrites();
                fixture.settle();

                assertThat(stale(fixture)).isEmpty();
                assertThat(fixture.index.status().lastError()).isNull();
                assertThat(fixture.index.status().rebuilds()).isZero();
            }
        }
    }

    @Test
    void staleIndexMissingALiveEvent_isReported() throws IOException {
        try (IndexFixture fixture = IndexFixture.open(disk, model, FAN_OUT)) {
            fixture.addSegments(1, EVENTS);
        }
        var _ = model.expire(0);
        IndexCheck check = new IndexCheck(disk, IndexFixture.BUCKET);
        try (ScratchDirectory scratch = new ScratchDirectory();
                TemporarySegmentIndex frames =
                        new TemporarySegmentIndex(check, 0, scratch, Long.MAX_VALUE)) {
            model.segment(0).forEach(frames.writableIndex()::accept);
            assertThat(check.verifyStaleIndex(frames)).isEmpty();

            frames.writableIndex().streams().add(1, 2, 57, false, 8, true);
            assertThat(check.verifyStaleIndex(frames))
                    .singleElement()
                    .asString()
                    .contains("stream.sidx", "lacks entries");
        }
    }
}
