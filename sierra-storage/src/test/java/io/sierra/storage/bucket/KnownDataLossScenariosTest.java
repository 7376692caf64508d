package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestStore.dataFile;
import static io.sierra.storage.testing.TestStore.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.DiskOperationPause;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.DiskFullTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Named scenarios in which other stores have lost data. The simulation also covers them. See also
 * {@link CrashPointsTest}, {@link DiskFullTest} and {@code StoreMetadataTest}.
 */
final class KnownDataLossScenariosTest {
    /** Six payloads of this size fill a segment. */
    private static final String LARGE = "x".repeat(20_000);

    private static final int LENGTH_OFFSET = 12;

    @Nested
    @DisplayName("one event of a multi-event append turns out invalid half-way")
    final class InvalidTransaction {
        /** What is wrong with the second of three events. */
        enum EventDefect {
            NAME_TOO_LONG,
            TIMESTAMP_OUT_OF_RANGE,
            WRONG_VERSION,
            SEGMENT_FULL;

            NewEvent event() {
                return new NewEvent(
                        StreamId.of("stream-0"),
                        new byte[this == NAME_TOO_LONG ? 256 : 4],
                        null,
                        this == WRONG_VERSION
                                ? new ExpectedVersion.Exactly(77)
                                : new ExpectedVersion.Any(),
                        this == TIMESTAMP_OUT_OF_RANGE ? Long.MAX_VALUE / 1_000 : NewEvent.NOW,
                        new byte[this == SEGMENT_FULL ? 140_000 : 4],
                        new byte[0]);
            }
        }

        @ParameterizedTest
        @EnumSource(EventDefect.class)
        void invalidEvent_rejectsTheWholeTransactionWithoutSideEffects(EventDefect flaw)
                throws IOException {
            try (TestStore disk = new TestStore(2)) {
                disk.append(0, "before");
                byte[] bytes = disk.bytesOf(0);
                AppendResult result =
                        disk.store()
                                .append(
                                        key(0),
                                        List.of(event(0, "first"), flaw.event(), event(0, "last")));
                assertThat(result).isInstanceOf(AppendResult.Refused.class);
                assertThat(disk.bytesOf(0)).isEqualTo(bytes);
                assertNextAppendsAreWhole(disk);
            }
        }

        /** Only the first two of these events fit in the open segment of {@link #partlyFilled}. */
        private static final List<NewEvent> THREE_EVENTS =
                List.of(event(0, "first"), event(0, LARGE), event(0, LARGE));

        private static TestStore partlyFilled() throws IOException {
            TestStore disk = new TestStore(2);
            disk.append(0, "before");
            for (int i = 0; i < 5; i++) {
                disk.append(1, LARGE);
            }
            return disk;
        }

        @Test
        void transactionThatDoesNotFit_movesWhollyToTheNextSegment() throws IOException {
            try (TestStore disk = partlyFilled()) {
                int entries = disk.entries(0);
                disk.bucket().stageAppend(key(0), THREE_EVENTS, BucketStore.ALONE_TERM, 0);
                disk.bucket().write();
                assertThat(disk.payloads(0)).as("not acknowledged yet").containsExactly("before");
                disk.commit();
                assertThat(disk.payloads(0)).hasSize(4).startsWith("before", "first");
                assertThat(disk.entries(0)).isEqualTo(entries);
                assertThat(disk.entries(1)).isEqualTo(1);
            }
        }

        @ParameterizedTest(name = "power loss: {0}")
        @ValueSource(booleans = {false, true})
        @SystemTest
        void crashDuringSegmentRoll_keepsTheTransactionAtomic(boolean powerLoss)
                throws IOException {
            boolean acknowledged = false;
            for (int operations = 0; !acknowledged; operations++) {
                try (TestStore disk = partlyFilled()) {
                    disk.faults().crashAfter(operations);
                    acknowledged =
                            disk.store().append(key(0), THREE_EVENTS)
                                    instanceof AppendResult.Appended;
                    if (powerLoss) {
                        disk.losePower();
                    } else {
                        disk.kill();
                    }
                    disk.start();
                    int events = disk.payloads(0).size();
                    assertThat(events)
                            .as("after %d operations", operations)
                            .isIn(acknowledged ? List.of(4) : List.of(1, 4));
                    assertThat(disk.append(0, "next").firstPartitionSequence()).isEqualTo(events);
                }
            }
        }

        @Test
        void fullDisk_writesNoPartOfTheTransaction() throws IOException {
            try (TestStore disk = partlyFilled()) {
                disk.disk().setUsableBytes(0);
                assertThat(disk.store().append(key(0), THREE_EVENTS))
                        .isInstanceOfSatisfying(
                                AppendResult.Refused.class,
                                rejected ->
                                        assertThat(rejected.failure())
                                                .isInstanceOf(Failure.DiskFull.class));
                assertThat(disk.payloads(0)).containsExactly("before");
                disk.disk().setUsableBytes(1L << 40);
                assertNextAppendsAreWhole(disk);
            }
        }

        private static void assertNextAppendsAreWhole(TestStore disk) throws IOException {
            for (int i = 1; i < 20; i++) {
                assertThat(disk.append(0, "next").firstPartitionSequence()).isEqualTo(i);
                assertThat(disk.payloads(0)).hasSize(i + 1);
            }
            disk.losePower();
            disk.start();
            assertThat(disk.findings()).isEmpty();
            assertThat(disk.payloads(0)).hasSize(20);
            assertThat(
                            disk.store()
                                    .engine()
                                    .reader()
                                    .streamVersion(StreamId.of("stream-0"), key(0), 20))
                    .isEqualTo(19);
        }
    }

    @Nested
    @DisplayName("roll-over to a new segment while appends wait for their sync")
    final class SegmentRollDuringSync {
        @Test
        void appendsAcrossASegmentRoll_areVisibleOnlyAfterTheirSync() throws Exception {
            try (TestStore disk = new TestStore(1);
                    ExecutorService bucketThread = Executors.newSingleThreadExecutor()) {
                disk.append(0, "told");
                Future<?> batch;
                try (DiskOperationPause sync = disk.faults().pauseNext(Operation.SYNC)) {
                    batch = bucketThread.submit(() -> appendOverARollOver(disk));
                    sync.awaitReached();
                    assertThat(disk.payloads(0)).containsExactly("told");
                    assertThat(batch.isDone()).isFalse();
                }
                batch.get();
                assertThat(disk.bucket().status().segments()).isEqualTo(2);
                assertThat(disk.payloads(0)).hasSize(9);
                disk.losePower();
                disk.start();
                assertThat(disk.payloads(0)).hasSize(9);
            }
        }

        /** Appends one batch as a server does. The batch fills the segment midway. */
        private static Void appendOverARollOver(TestStore disk) throws IOException {
            for (int i = 0; i < 8; i++) {
                disk.bucket()
                        .stageAppend(key(0), List.of(event(0, LARGE)), BucketStore.ALONE_TERM, 0);
            }
            disk.commit();
            return null;
        }

        @Test
        void failedSyncDuringSegmentRoll_acknowledgesNoAppend() throws IOException {
            try (TestStore disk = new TestStore(1)) {
                disk.append(0, "told");
                disk.faults().failOnce(Operation.SYNC, 1);
                assertThatThrownBy(() -> appendOverARollOver(disk)).isInstanceOf(IOException.class);
                assertThat(disk.payloads(0)).containsExactly("told");
                disk.losePower();
                disk.start();
                assertThat(disk.payloads(0)).containsExactly("told");
            }
        }
    }

    @Nested
    @DisplayName("one bit flips in a length field of acknowledged data")
    final class FlippedLengthBit {
        private static final int EVENTS = 200;

        @ParameterizedTest(name = "bit {0}")
        @ValueSource(ints = {0, 3, 7, 8, 13, 20, 31})
        void flippedLengthBit_isDetectedAtStartupAndDropsNoLaterFrame(int bit) throws IOException {
            try (TestStore disk = new TestStore(2)) {
                disk.append(0, "rotten");
                for (int i = 0; i < EVENTS; i++) {
                    disk.append(1, "event " + i);
                }
                Frame rotten = disk.entry(0, 0);
                byte[] before = disk.bytesOf(0);
                disk.kill();
                long place = rotten.start() + LENGTH_OFFSET + bit / 8;
                disk.disk().flipBits(dataFile(0), place, 1 << bit % 8);
                disk.start();
                assertThat(disk.findings())
                        .anyMatch(text ->
                                text.contains("data.evts") && text.contains("" + rotten.start()));
                disk.assertOffline(0);
                assertThat(disk.payloads(1)).hasSize(EVENTS);
                before[(int) place] ^= (byte) (1 << bit % 8);
                assertThat(disk.bytesOf(0)).isEqualTo(before);
            }
        }

        @Test
        void flippedLengthBitInSealedSegment_isDetectedByARead() throws IOException {
            try (TestStore disk = new TestStore(2)) {
                disk.append(0, "rotten");
                while (disk.bucket().status().segments() < 2) {
                    disk.append(1, LARGE);
                }
                disk.append(0, "behind");
                disk.awaitIndexes();
                Frame rotten = disk.entry(0, 0);
                int others = disk.payloads(1).size();
                disk.shutDown();
                disk.flip(0, rotten.start() + LENGTH_OFFSET);
                disk.start();
                assertThatThrownBy(() -> disk.payloads(0))
                        .hasMessageContainingAll("data.evts", "offset " + rotten.start());
                List<String> behind = new ArrayList<>();
                disk.store()
                        .scanPartition(
                                0, 1, 9, 9, view -> behind.add(StoredEvent.of(view).payload()));
                assertThat(behind).containsExactly("behind");
                assertThat(disk.payloads(1)).hasSize(others);
            }
        }
    }

    @Nested
    @DisplayName("after a tail was cut, a later write of the same length is followed by old bytes")
    final class StaleBytesAfterTruncation {
        @Test
        void truncatedFrames_doNotReappearAfterAFrameOfTheSameLength() throws IOException {
            try (TestStore disk = new TestStore(1)) {
                disk.append(0, "told");
                disk.writeUnsynced(0, "lost", "old1", "old2");
                long lost = disk.entry(0, 1).start();
                disk.kill();
                disk.flip(0, lost + LENGTH_OFFSET);
                disk.start();
                disk.append(0, "news");
                disk.restart();
                assertThat(disk.payloads(0)).containsExactly("told", "news");
                disk.append(0, "more");
                disk.losePower();
                disk.start();
                assertThat(disk.payloads(0)).containsExactly("told", "news", "more");
                assertThat(disk.findings()).isEmpty();
            }
        }

        /** Checksums are seeded with the location, so the same bytes are invalid elsewhere. */
        @Test
        void frameCopiedToAnotherOffset_isInvalid() throws IOException {
            try (TestStore disk = new TestStore(2)) {
                disk.append(0, "a");
                disk.append(1, "b");
                Frame frame = disk.entry(0, 0);
                Frame last = disk.entry(0, 1);
                disk.kill();
                try (DeviceFile file = disk.disk().open(dataFile(0))) {
                    int length = (int) (frame.end() - frame.start());
                    byte[] bytes = disk.bytesOf(0);
                    file.write(ByteBuffer.wrap(bytes, (int) frame.start(), length), last.end());
                    file.sync();
                }
                disk.start();
                assertThat(disk.payloads(0)).containsExactly("a");
                assertThat(disk.findings()).singleElement().asString().contains("truncated");
            }
        }
    }

    @Nested
    @DisplayName("crash in the middle of a multi-event transaction")
    final class TornTransaction {
        @Test
        void tornTransaction_isDroppedAndUsesNoVersionOrSequence() throws IOException {
            List<NewEvent> events =
                    IntStream.range(0, 3).mapToObj(i -> event(0, "part " + i)).toList();
            boolean whole = false;
            for (int written = 0; !whole; written += 16) {
                try (TestStore disk = new TestStore(2)) {
                    disk.append(0, "told");
                    disk.faults().shortenWrite(1, written);
                    disk.store().append(key(0), events);
                    disk.kill();
                    disk.start();
                    int survived = disk.payloads(0).size();
                    assertThat(survived).as("after %d bytes", written).isIn(1, 4);
                    whole = survived == 4;
                    AppendResult.Appended next = disk.append(0, "next");
                    assertThat(next.firstPartitionSequence()).isEqualTo(survived);
                    assertThat(next.events().getFirst().streamVersion()).isEqualTo(survived);
                }
            }
        }
    }

    @Nested
    @DisplayName("acknowledged records are patched in place")
    final class InPlaceModification {
        @Test
        void writtenFrames_areNeverModified() throws IOException {
            try (TestStore disk = new TestStore(2)) {
                List<byte[]> written = new ArrayList<>();
                for (int round = 0; round < 12; round++) {
                    disk.append(0, LARGE);
                    disk.append(key(1), List.of(event(1, "a"), event(1, "b")));
                    if (round % 4 == 3) {
                        disk.bucket().writeDurableEndMarker();
                        disk.awaitIndexes();
                        disk.restart();
                    }
                    for (int segment = 0; segment < disk.bucket().status().segments(); segment++) {
                        requireUnchanged(disk, segment, written);
                    }
                }
                assertThat(written).hasSizeGreaterThan(1);
            }
        }

        private static void requireUnchanged(TestStore disk, int segment, List<byte[]> written)
                throws IOException {
            int end = (int) disk.frames(segment).getLast().end();
            byte[] now = Arrays.copyOf(disk.bytesOf(segment), end);
            if (segment == written.size()) {
                written.add(now);
                return;
            }
            byte[] before = written.set(segment, now);
            assertThat(Arrays.copyOf(now, before.length)).isEqualTo(before);
        }
    }

    @Nested
    @DisplayName("an append is acknowledged before its fsync")
    final class LazySync {
        @Test
        void acknowledgedAppend_survivesAPowerLoss() throws IOException {
            try (TestStore disk = new TestStore(2)) {
                for (int i = 0; i < 10; i++) {
                    disk.append(i % 2, "event " + i);
                    disk.losePower();
                    disk.start();
                    assertThat(disk.payloads(i % 2)).hasSize(i / 2 + 1).endsWith("event " + i);
                }
            }
        }
    }

    @Nested
    @DisplayName("holes in a stream after copying files")
    final class IncompleteFileCopy {
        private final int events = 14;

        private TestStore filled() throws IOException {
            TestStore disk = new TestStore(1);
            for (int i = 0; i < events; i++) {
                disk.append(0, LARGE);
            }
            disk.append(0, "last");
            disk.awaitIndexes();
            disk.bucket().writeDurableEndMarker();
            disk.shutDown();
            return disk;
        }

        @ParameterizedTest(name = "segment {0}")
        @ValueSource(ints = {0, 1, 2})
        void zeroedFrames_failTheReadInsteadOfBeingSkipped(int segment) throws IOException {
            try (TestStore disk = filled()) {
                Frame hole = disk.entry(segment, 0);
                disk.overwrite(segment, hole.start(), 4_096, 0);
                disk.start();
                assertThatThrownBy(() -> disk.payloads(0))
                        .hasMessageContainingAll("data.evts", "offset ");
            }
        }

        @Test
        void missingSegment_isNamedInTheReadError() throws IOException {
            try (TestStore disk = filled()) {
                for (String name : disk.disk().list("buckets/00000/segments/0000000001")) {
                    disk.disk().delete("buckets/00000/segments/0000000001/" + name);
                }
                disk.disk().delete("buckets/00000/segments/0000000001");
                disk.start();
                assertThatThrownBy(() -> disk.payloads(0))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("buckets/00000/segments/0000000001");
            }
        }

        /** The segment was copied before it was full, but the files around it are newer. */
        @Test
        void outdatedShorterCopyOfASegment_isDetected() throws IOException {
            try (TestStore disk = filled()) {
                Frame lost = disk.entry(0, 4);
                disk.overwrite(0, lost.start(), (int) (lost.end() - lost.start()), 0);
                for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
                    disk.disk().delete("buckets/00000/segments/0000000000/" + name);
                }
                disk.start();
                disk.assertOffline(0);
                assertThat(disk.findings()).anyMatch(text -> text.contains("0000000000/data.evts"));
            }
        }
    }

    @Nested
    @DisplayName("fdatasync fails once")
    final class FailedSync {
        @Test
        void failedSync_stopsWritesUntilRestartButNotReads() throws IOException {
            try (TestStore disk = new TestStore(2)) {
                disk.append(0, "told");
                disk.faults().failOnce(Operation.SYNC, 1);
                for (int i = 0; i < 3; i++) {
                    assertThat(disk.tryAppend(i % 2, "refused"))
                            .isEqualTo(disk.bucket().writeFailureResult());
                    assertThat(disk.payloads(0)).containsExactly("told");
                    assertThat(disk.payloads(1)).isEmpty();
                }
                assertThat(disk.bucket().status().failure()).contains("SYNC");
                disk.restart();
                disk.append(1, "accepted");
            }
        }

        /** After a failed sync, the page cache holds data that would never reach the disk. */
        @Test
        void dataLeftByAFailedSync_isMadeDurableBeforeItIsServed() throws IOException {
            try (TestStore disk = new TestStore(1)) {
                disk.append(0, "told");
                disk.faults().failOnce(Operation.SYNC, 1);
                disk.tryAppend(0, "unknown");
                disk.restart();
                List<String> served = disk.payloads(0);
                disk.losePower();
                disk.start();
                assertThat(disk.payloads(0)).startsWith(served.toArray(String[]::new));
            }
        }
    }

    @Nested
    @DisplayName("index file missing, short, from another segment, or corrupt")
    final class BadIndexFile {
        @ParameterizedTest
        @ValueSource(strings = {"missing", "short", "foreign", "rotten"})
        void badIndexFile_isDetectedAndRebuilt(String flaw) throws IOException {
            for (String name : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
                try (TestStore disk = new TestStore(1)) {
                    while (disk.bucket().status().segments() < 4) {
                        disk.append(0, LARGE);
                    }
                    disk.awaitIndexes();
                    int events = disk.payloads(0).size();
                    disk.shutDown();
                    corruptFile(disk, name, flaw);
                    disk.start();
                    assertThat(disk.payloads(0)).hasSize(events);
                    StreamId stream = StreamId.of("stream-0");
                    assertThat(disk.store().engine().reader().streamVersion(stream, key(0), events))
                            .isEqualTo(events - 1);
                    var versions = new ArrayList<Long>();
                    disk.store()
                            .engine()
                            .reader()
                            .scanStream(
                                    stream,
                                    key(0),
                                    0,
                                    Long.MAX_VALUE,
                                    events,
                                    events,
                                    e -> versions.add(e.streamVersion()));
                    assertThat(versions).isEqualTo(LongStream.range(0, events).boxed().toList());
                    var first = new ArrayList<StoredEvent>();
                    disk.store().scanPartition(0, 0, 0, 1, e -> first.add(StoredEvent.of(e)));
                    assertThat(disk.store().get(first.getFirst().id(), _ -> true)).isTrue();
                    assertThat(disk.bucket().status().index().rebuilds()).isPositive();
                }
            }
        }

        private static void corruptFile(TestStore disk, String name, String flaw)
                throws IOException {
            String file = "buckets/00000/segments/0000000000/" + name;
            switch (flaw) {
                case "missing" -> disk.disk().delete(file);
                case "short" -> {
                    try (DeviceFile open = disk.disk().open(file)) {
                        open.setSize(open.size() / 2);
                    }
                }
                case "foreign" -> copy(disk, "buckets/00000/segments/0000000001/" + name, file);
                default -> disk.disk().flipBits(file, 100, 4);
            }
        }

        private static void copy(TestStore disk, String from, String to) throws IOException {
            disk.disk().delete(to);
            try (DeviceFile source = disk.disk().open(from);
                    DeviceFile target = disk.disk().create(to)) {
                ByteBuffer bytes = ByteBuffer.allocate((int) source.size());
                source.read(bytes, 0);
                target.write(bytes.flip(), 0);
            }
        }
    }
}
