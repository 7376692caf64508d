package io.sierra.storage.read;

import static io.sierra.storage.testing.TestEventFactory.utf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.selection.CandidateSequences;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a scan of a partition jumps over the events that compaction has removed. */
final class CompactedScanTest {
    private static final int EVENTS_PER_SEGMENT = 100;

    private final SteppedStore fixture = new SteppedStore(1, EVENTS_PER_SEGMENT / 4);

    /** The stream of each event that has not expired, by sequence. */
    private final NavigableMap<Long, String> live = new TreeMap<>();

    CompactedScanTest() throws IOException {}

    /** The result of a scan, and its steps that found no event. */
    private record Scan(List<Long> sequences, int idleSteps) {}

    @AfterEach
    void close() throws IOException {
        fixture.close();
    }

    private long watermark() {
        return fixture.store.engine().reader().watermark(0);
    }

    private void append(List<NewEvent> events) {
        long sequence = watermark();
        assertThat(fixture.store.append(Tombstone.partitionKeyOf(0), events))
                .isInstanceOf(AppendResult.Appended.class);
        for (NewEvent event : events) {
            live.put(sequence++, event.streamId().toString());
        }
        fixture.settle();
    }

    private static NewEvent eventOf(String stream) {
        return NewEvent.of(stream, "Added", new byte[0]);
    }

    private void appendStreams(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            append(List.of(eventOf(prefix + watermark())));
        }
    }

    private void expire(String prefix, long endSequence) {
        append(
                List.of(
                        ExpiryTombstoneFactory.createPrefixExpiry(
                                0, prefix, List.of(), 0, endSequence)));
        live.headMap(endSequence).values().removeIf(stream -> stream.startsWith(prefix));
    }

    /** Expires a few segments of short streams, before and after one permanent event. */
    private void ageOrders() {
        appendStreams("order-", 3 * EVENTS_PER_SEGMENT + 10);
        appendStreams("account-", 1);
        appendStreams("order-", 3 * EVENTS_PER_SEGMENT);
        expire("order-", watermark());
    }

    private Scan scan(IndexQuery query, ScanRange range) throws IOException {
        BucketReader reader = fixture.store.engine().bucket(0).reader();
        List<Long> sequences = new ArrayList<>();
        int idleSteps = 0;
        try (FrameCursor cursor = reader.cursor()) {
            PartitionScanner plain = reader.scannerOf(cursor, 0, range, /* count= */ 100);
            EventScanner scanner =
                    reader.indexed(plain, /* count= */ 100, ScanSkipPolicy.of(query));
            while (scanner.isInRange()) {
                if (scanner.moveToCurrent()) {
                    sequences.add(cursor.partitionSequence());
                    scanner.advance();
                } else {
                    idleSteps++;
                }
            }
        }
        return new Scan(sequences, idleSteps);
    }

    private Scan scan(IndexQuery query) throws IOException {
        return scan(query, ScanRange.ascending(0, watermark() - 1));
    }

    private static IndexQuery prefix(String prefix) {
        return IndexQuery.of(List.of(), List.of(utf8(prefix)));
    }

    private void assertJumps() throws IOException {
        Scan scan = scan(IndexQuery.ALL);
        assertThat(scan.sequences).containsExactlyElementsOf(live.keySet());
        assertThat(scan.idleSteps).isLessThan(10);
    }

    private Map<String, byte[]> selectionFiles() throws IOException {
        Map<String, byte[]> contents = new HashMap<>();
        for (String path : fixture.selectionFiles()) {
            contents.put(path, AtomicFile.read(fixture.disk, path));
        }
        return contents;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void scan_passesExpiredStreamsInAFewSteps(boolean isBackwards) throws IOException {
        ageOrders();
        ScanRange all = new ScanRange(0, watermark() - 1, isBackwards);
        assertThat(scan(IndexQuery.ALL, all).idleSteps).isGreaterThan(600);
        fixture.compact();

        Scan scan = scan(IndexQuery.ALL, all);
        assertThat(scan.sequences)
                .containsExactlyElementsOf((isBackwards ? live.reversed() : live).keySet());
        assertThat(scan.idleSteps).isLessThan(10);
    }

    @Test
    @SystemTest
    void filteredFeed_passesDaysOfTombstones_withoutOpeningTheirFiles() throws IOException {
        for (int day = 0; day < 30; day++) {
            appendStreams("order-", 20);
            expire("order-", watermark());
            fixture.compact();
        }
        long firstLive = watermark();
        appendStreams("order-", 1);

        Scan scan = scan(prefix("order-").withOrderPreserved());
        assertThat(scan.sequences).endsWith(firstLive).hasSizeLessThan(4);
        assertThat(scan.idleSteps).isLessThan(4);

        fixture.lacksDescriptors = true;
        assertThat(scan(prefix("order-").withOrderPreserved()).sequences)
                .as("only the newest day needs its file")
                .containsExactly(firstLive - 1, firstLive);
    }

    @Test
    void gapsAmongFewSurvivors_areFoundWithoutReadingTombstones() throws IOException {
        ageOrders();
        fixture.compact();

        CandidateSequences candidates =
                Objects.requireNonNull(
                                fixture.store.engine().bucket(0).reader().lister().selectionIndex())
                        .candidatesAt(
                                0,
                                /* sequence= */ 0,
                                /* isBackwards= */ false,
                                prefix("account-").withExpiryGaps(),
                                _ -> fail("read the tombstones"));

        assertThat(candidates.nextCandidate(0, /* isBackwards= */ false)).isZero();
    }

    @Test
    void filesFromBeforeTheCompaction_areRebuiltOnce() throws IOException {
        ageOrders();
        Map<String, byte[]> stale = selectionFiles();
        fixture.compact();
        for (String path : fixture.selectionFiles()) {
            if (stale.containsKey(path)) { // as release 0.9.0 leaves them
                AtomicFile.write(fixture.disk, path, stale.get(path));
            }
        }
        fixture.restart();
        assertThat(scan(IndexQuery.ALL).sequences).containsExactlyElementsOf(live.keySet());
        fixture.settle();
        assertJumps();

        String first = fixture.selectionFiles().getFirst();
        long version = fixture.disk.modificationStampOf(first);
        fixture.restart();
        fixture.settle();
        assertJumps();
        assertThat(fixture.disk.modificationStampOf(first)).isEqualTo(version);
    }

    @Test
    @SystemTest
    void anyCorruptByteOfARetiredFile_hidesNoEvent_andIsRepairedIfRead() throws IOException {
        ageOrders();
        fixture.compact();
        String path = fixture.selectionFiles().get(3);
        byte[] intact = AtomicFile.read(fixture.disk, path);
        for (int offset = 0; offset < intact.length; offset++) {
            AtomicFile.write(fixture.disk, path, intact);
            fixture.disk.flipBits(path, offset, 1 << (offset % Byte.SIZE));
            if (offset % 2 == 0) {
                fixture.restart();
                fixture.settle();
            }
            assertThat(scan(IndexQuery.ALL).sequences).containsExactlyElementsOf(live.keySet());
            assertThat(scan(prefix("account-")).sequences).contains(live.firstKey());
            fixture.settle();
            assertJumps();
        }
    }

    @Test
    void fullDisk_postponesTheRebuild_andHidesNoEvent() throws IOException {
        ageOrders();
        fixture.compact();
        for (String path : fixture.selectionFiles()) {
            fixture.disk.delete(path);
        }
        fixture.restart();
        fixture.disk.setUsableBytes(0);
        assertThat(fixture.trySettle()).isFalse();
        assertThat(scan(IndexQuery.ALL).sequences).containsExactlyElementsOf(live.keySet());

        fixture.disk.setUsableBytes(1L << 40);
        fixture.settle();
        assertJumps();
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(2, 20));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @SystemTest
    void randomHistory_isScannedLikeItsModel(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        List<String> prefixes = List.of("order-", "order-", "größe:", "客户/", "plain");
        for (int round = 0; round < 60; round++) {
            String prefix = prefixes.get(random.nextInt(prefixes.size()));
            appendStreams(prefix, random.nextInt(40));
            append(List.of(eventOf(prefix + "shared"), eventOf("kind" + round + "-1")));
            switch (random.nextInt(8)) {
                case 0, 1 -> expire(prefix, random.nextLong(1, watermark() + 1));
                case 2, 3 -> fixture.compact();
                case 4 -> fixture.restart();
                case 5 -> expire("kind", watermark());
                default -> {}
            }
            long first = random.nextLong(watermark());
            long last = random.nextLong(first, watermark());
            compare(prefix, new ScanRange(first, last, random.nextBoolean()));
        }
    }

    private void compare(String prefix, ScanRange range) throws IOException {
        NavigableMap<Long, String> expected = live.subMap(range.first(), true, range.last(), true);
        assertThat(scan(IndexQuery.ALL, range).sequences)
                .containsExactlyElementsOf(
                        (range.isBackwards() ? expected.reversed() : expected).keySet());
        List<Long> selected =
                expected.keySet().stream()
                        .filter(sequence ->
                                Objects.requireNonNull(live.get(sequence)).startsWith(prefix))
                        .toList();
        assertThat(scan(prefix(prefix), range).sequences)
                .containsAll(selected)
                .isSubsetOf(expected.keySet());
    }
}
