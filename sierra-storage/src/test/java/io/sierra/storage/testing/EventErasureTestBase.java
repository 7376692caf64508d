package io.sierra.storage.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/** A store with two interleaved streams, and a clock that makes their compaction due. */
public abstract class EventErasureTestBase {
    protected static final StreamId PERSON = StreamId.of("person-größe-客户");
    protected static final StreamId OTHER = StreamId.of("order-1");
    protected static final String SECRET = "secret of a person ";
    private static final String MORE = "y".repeat(3_000);
    public static final long HOUR = 3_600_000;
    public static final int SETTLE_LIMIT = 500;

    public static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(HOUR);

    protected final MemoryDevice disk = new MemoryDevice();
    protected ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    protected long nowMillis = 1_700_000_000_000L;

    protected EventStore open(Device device) throws IOException {
        background = new ManuallySteppedExecutors(2);
        return TestStores.open(
                device,
                OPTIONS,
                new SegmentSizeThresholds(
                        Long.MAX_VALUE, Long.MAX_VALUE, /* maxEvents= */ 20, /* maxParts= */ 1),
                background,
                (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                /* seed= */ 1);
    }

    protected static NewEvent event(StreamId streamId, String payload, EventId id) {
        return new NewEvent(
                streamId,
                TestEventFactory.utf8("Named"),
                id,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                TestEventFactory.utf8(payload),
                TestEventFactory.utf8("by " + payload));
    }

    protected static EventId id(int number) {
        return new EventId(0x0190_0000_0000_7000L, Long.MIN_VALUE | number);
    }

    protected void append(EventStore store, int from, int to) {
        for (int i = from; i < to; i++) {
            background.settle(SETTLE_LIMIT);
            assertThat(store.append(event(PERSON, SECRET + i, id(i))))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(store.append(event(OTHER, "kept " + i + MORE, id(1_000 + i))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    protected static List<StoredEvent> read(EventStore store, StreamId streamId)
            throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        store.scanStream(
                streamId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> events.add(StoredEvent.of(event)));
        return events;
    }

    protected void compactAll(EventStore store) throws IOException {
        runDueCompaction(store);
        assertThat(store.engine().bucket(0).eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
    }

    /** Advances the clock past the erase delay, and runs the background work. */
    protected void runDueCompaction(EventStore store) throws IOException {
        for (int i = 0; i < 5; i++) {
            nowMillis += HOUR;
            store.engine().bucket(0).runMaintenance();
            assertThat(background.settle(SETTLE_LIMIT)).isTrue();
        }
    }

    /** Corrupts the header or body of the frame in the first segment that contains the text. */
    protected void corruptFrameWith(String text, boolean isInHeader) throws IOException {
        String file = new SegmentId(0, 0, 0).dataFile();
        int at = new String(AtomicFile.read(disk, file), ISO_8859_1).indexOf(text);
        long start = 0;
        try (StoreFiles files = StoreFiles.open(disk);
                ValidFrameFinder search =
                        new ValidFrameFinder(
                                new SegmentId(0, 0, SegmentId.saltOf(files.metadata().storeId())),
                                disk.openForReading(file))) {
            for (long next = search.nextValidOffset(0);
                    next >= 0 && next < at;
                    next = search.nextValidOffset(next + 8)) {
                start = next;
            }
        }
        disk.flipBits(file, isInHeader ? start + 30 : at, 4);
    }
}
