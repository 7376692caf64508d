package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.index.IndexInputSink.Event;
import io.sierra.storage.index.IndexInputSink.Item;
import io.sierra.storage.index.IndexInputSink.Loss;
import io.sierra.storage.segment.LostEntries.Versions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * A reference model of an index in plain maps, and a generator of random events. It also serves as
 * the segment data from which indexes are rebuilt.
 */
final class IndexModel implements SegmentEventSource {
    private record Id(long high, long low) {}

    private record StreamKey(long high, long low) {
        /** Half of the streams use their default partition key. */
        boolean hasDefaultPartitionKey() {
            return low % 2 == 0;
        }
    }

    private static final int PARTITIONS = 3;
    private static final int MAX_PAGE = 7;

    /** In a lossy model, one frame in this many is a loss marker. */
    private static final int LOSS_ODDS = 8;

    private final RandomGenerator random;
    private final int streamCount;
    private final boolean lossy;
    private final List<List<Item>> segments = new ArrayList<>();
    private final Map<StreamKey, SeriesIndexReferenceModel> streams = new HashMap<>();
    private final Map<Integer, SeriesIndexReferenceModel> partitions = new HashMap<>();
    private final Map<Id, List<Long>> ids = new HashMap<>();
    private final List<StreamKey> keys = new ArrayList<>();
    private int replays;
    private boolean hasExpired;

    IndexModel(RandomGenerator random, int streamCount) {
        this(random, streamCount, /* lossy= */ false);
    }

    private IndexModel(RandomGenerator random, int streamCount, boolean lossy) {
        this.random = random;
        this.streamCount = streamCount;
        this.lossy = lossy;
    }

    /** Creates a model that also generates lost events, so that series have gaps. */
    static IndexModel withLosses(RandomGenerator random, int streamCount) {
        return new IndexModel(random, streamCount, /* lossy= */ true);
    }

    void beginSegment() {
        segments.add(new ArrayList<>());
    }

    int newestSegment() {
        return segments.size() - 1;
    }

    /** Adds a random event or loss marker to the newest segment. */
    Item addFrame() {
        return lossy && random.nextInt(LOSS_ODDS) == 0 ? addLoss() : addEvent();
    }

    Event addEvent() {
        StreamKey stream = randomStream();
        int partition = partitionOf(stream);
        // Some events share a frame.
        long offset = random.nextInt(3) > 0 ? nextOffset() : lastOffset();
        Event event =
                new Event(
                        partition,
                        partition(partition).end(),
                        stream.high(),
                        stream.low(),
                        stream(stream).end(),
                        stream.hasDefaultPartitionKey(),
                        // The upper half of the id rarely changes, as in a UUIDv7.
                        0x0190_0000_0000_7000L + ids.size() / 10,
                        random.nextInt(20) == 0 ? 7 : random.nextLong(),
                        offset);
        segments.getLast().add(event);
        addToModel(event);
        return event;
    }

    /** Adds a loss marker, which lists only some of the lost stream versions. */
    private Loss addLoss() {
        int partitionId = random.nextInt(PARTITIONS);
        long offset = nextOffset();
        long location = FrameLocation.pack(newestSegment(), offset);
        List<Versions> versions = new ArrayList<>();
        int lostEvents = 0;
        for (StreamKey key : keys) {
            if (partitionOf(key) != partitionId || random.nextInt(4) > 0) continue;
            SeriesIndexReferenceModel stream = stream(key);
            int count = 1 + random.nextInt(4);
            if (random.nextBoolean()) {
                versions.add(new Versions(key.high(), key.low(), stream.end(), count));
                for (int i = 0; i < count; i++) stream.add(location);
            } else {
                stream.skip(count);
            }
            lostEvents += count;
        }
        lostEvents += 1 + random.nextInt(2); // in unknown streams
        SeriesIndexReferenceModel partition = partition(partitionId);
        long first = partition.end();
        partition.add(location);
        partition.skip(lostEvents - 1);
        Loss loss = new Loss(partitionId, first, partition.end(), versions, offset);
        segments.getLast().add(loss);
        return loss;
    }

    private static int partitionOf(StreamKey stream) {
        return (int) Math.floorMod(stream.low(), (long) PARTITIONS);
    }

    private long lastOffset() {
        List<Item> segment = segments.getLast();
        return segment.isEmpty() ? 64 : segment.getLast().frameFileOffset();
    }

    private long nextOffset() {
        return lastOffset() + 8L * (1 + random.nextInt(40));
    }

    private SeriesIndexReferenceModel stream(StreamKey key) {
        return streams.computeIfAbsent(key, _ -> new SeriesIndexReferenceModel());
    }

    private SeriesIndexReferenceModel partition(int partitionId) {
        return partitions.computeIfAbsent(partitionId, _ -> new SeriesIndexReferenceModel());
    }

    List<Item> segment(int number) {
        return segments.get(number);
    }

    /** Replaces a segment's events with expiry markers, and returns the removed events. */
    List<Event> expire(int segment) {
        hasExpired = true;
        List<Event> events =
                segments.get(segment).stream()
                        .filter(Event.class::isInstance)
                        .map(Event.class::cast)
                        .toList();
        segments.get(segment)
                .replaceAll(item -> item instanceof Event event ? markerFor(event) : item);
        return events;
    }

    private Loss markerFor(Event event) {
        long high = event.streamKeyHigh();
        long low = event.streamKeyLow();
        boolean isLast = stream(new StreamKey(high, low)).last() == event.streamVersion();
        return new Loss(
                event.partitionId(),
                event.partitionSequence(),
                event.partitionSequence() + 1,
                isLast ? List.of(new Versions(high, low, event.streamVersion(), 1)) : List.of(),
                event.frameFileOffset());
    }

    @Override
    public boolean mayHaveExpiredEvents() {
        return hasExpired;
    }

    /** Checks the lookups of unexpired events, which even a stale index must answer correctly. */
    void checkLive(BucketIndex index) throws IOException {
        for (var stream : streams.entrySet()) {
            assertEqual(
                    index.lastStreamVersion(stream.getKey().high(), stream.getKey().low()),
                    stream.getValue().last());
        }
        for (int segment = 0; segment < segments.size(); segment++) {
            for (Item item : segments.get(segment)) {
                if (!(item instanceof Event event)) continue;
                long location = FrameLocation.pack(segment, event.frameFileOffset());
                long[] found = new long[1];
                index.locateStreamVersions(
                        event.streamKeyHigh(),
                        event.streamKeyLow(),
                        event.streamVersion(),
                        found,
                        1);
                assertEqual(found[0], location);
                index.locateSequences(event.partitionId(), event.partitionSequence(), found, 1);
                assertEqual(found[0], location);
                assertEqual(
                        index.findEvent(event.idHigh(), event.idLow(), at -> at == location), true);
            }
        }
    }

    /** Returns how many times a segment was replayed to rebuild its index. */
    int replays() {
        return replays;
    }

    @Override
    public synchronized long replay(int segmentNumber, IndexInputSink sink) {
        replays++;
        segments.get(segmentNumber).forEach(sink::accept);
        return dataLengthBytes(segmentNumber);
    }

    @Override
    public long dataLengthBytes(int segmentNumber) {
        return 1_000L + segments.get(segmentNumber).size();
    }

    /** Checks every possible lookup against the model. */
    void check(BucketIndex index) throws IOException {
        for (var stream : streams.entrySet()) checkStream(index, stream.getKey());
        for (int partition = 0; partition <= PARTITIONS; partition++) {
            checkPartition(index, partition);
        }
        for (var id : ids.entrySet()) {
            assertEqual(find(index, id.getKey()), id.getValue());
        }
        checkAbsent(index);
    }

    /** Checks a prefetch of every event id, each stream's last event and each partition's first. */
    void checkPrefetch(BucketIndex index) throws IOException {
        List<Long> expected = new ArrayList<>();
        List<Long> expectedNumbers = new ArrayList<>();
        IndexPrefetchBatch prefetch = prefetchOfEverything(expected, expectedNumbers);
        index.prefetch(prefetch);
        assertThat(prefetch.count()).isEqualTo(expected.size());
        for (int n = 0; n < expected.size(); n++) {
            assertEqual(prefetch.location(n), expected.get(n));
            assertEqual(prefetch.foundVersionOrSequence(n), expectedNumbers.get(n));
            assertThat(prefetch.isLookupDone(n)).isTrue();
        }
        for (StreamKey key : streams.keySet()) {
            int n = prefetch.indexOfStream(key.high(), key.low(), 0);
            assertEqual(prefetch.hasDefaultPartitionKey(n), key.hasDefaultPartitionKey());
        }
    }

    /** Checks which frames a prefetch of all stream ends needs, given the flushed segment count. */
    void checkStreamEnds(BucketIndex index, int sealedSegments) throws IOException {
        IndexPrefetchBatch ends = new IndexPrefetchBatch(streams.size() + 2);
        streams.keySet().forEach(key -> ends.addLastVersionLookup(key.high(), key.low()));
        ends.addLastVersionLookup(random.nextLong(), 0);
        ends.addStreamLookup(keys.getFirst().high(), keys.getFirst().low(), Long.MAX_VALUE);
        index.prefetch(ends);
        int n = 0;
        int sealed = 0;
        for (StreamKey key : streams.keySet()) {
            boolean isSealed = FrameLocation.segmentNumber(ends.location(n)) < sealedSegments;
            assertEqual(ends.isInFlushedIndex(n), isSealed);
            assertEqual(ends.needsFrameRead(n++), !(isSealed && key.hasDefaultPartitionKey()));
            sealed += isSealed ? 1 : 0;
        }
        assertThat(sealed).isBetween(1, streams.size() - 1);
        assertThat(ends.needsFrameRead(n++)).as("of a stream that is not there").isFalse();
        assertThat(ends.needsFrameRead(n)).as("of a version").isTrue();
    }

    /** Builds a prefetch of every id, stream and partition, plus an unknown id and stream. */
    IndexPrefetchBatch prefetchOfEverything(List<Long> expected, List<Long> expectedNumbers) {
        IndexPrefetchBatch prefetch =
                new IndexPrefetchBatch(ids.size() + streams.size() + 2 * PARTITIONS + 2);
        ids.forEach((id, locations) -> {
            prefetch.addEventLookup(id.high, id.low);
            expected.add(locations.getFirst());
            expectedNumbers.add(-1L);
        });
        streams.forEach((key, series) -> {
            prefetch.addStreamLookup(key.high(), key.low(), Long.MAX_VALUE);
            expected.add(series.location(series.last()));
            expectedNumbers.add(series.last());
        });
        partitions.forEach((id, series) -> {
            prefetch.addPartitionLookup(id, 0);
            expected.add(series.location(0));
            expectedNumbers.add(0L);
        });
        prefetch.addEventLookup(random.nextLong(), 0);
        prefetch.addStreamLookup(random.nextLong(), 0, Long.MAX_VALUE);
        expected.addAll(List.of(FrameLocation.NONE, FrameLocation.NONE));
        expectedNumbers.addAll(List.of(-1L, -1L));
        return prefetch;
    }

    private void checkStream(BucketIndex index, StreamKey key) throws IOException {
        SeriesIndexReferenceModel expected = stream(key);
        long high = key.high();
        long low = key.low();
        assertThat(index.lastStreamVersion(high, low)).isEqualTo(expected.last());
        checkPartitionKey(index, key);
        checkPages(
                expected,
                (version, page, max) -> index.locateStreamVersions(high, low, version, page, max));
        for (long version = 0; lossy && version <= expected.end(); version++) {
            FoundEvent found = new FoundEvent();
            long last = index.lastStreamVersionUpTo(high, low, version, found);
            checkLastUpTo(expected, version, last, found);
            assertEqual(
                    index.firstStreamVersionFrom(high, low, version), expected.firstFrom(version));
        }
    }

    /** The index may not know the partition key of a stream that has lost versions. */
    private void checkPartitionKey(BucketIndex index, StreamKey key) throws IOException {
        FoundEvent found = new FoundEvent();
        index.lastStreamVersionUpTo(key.high(), key.low(), Long.MAX_VALUE, found);
        boolean known = found.hasDefaultPartitionKey();
        if (!lossy || known) assertThat(known).isEqualTo(key.hasDefaultPartitionKey());
    }

    private void checkPartition(BucketIndex index, int partitionId) throws IOException {
        SeriesIndexReferenceModel expected =
                partitions.getOrDefault(partitionId, new SeriesIndexReferenceModel());
        assertThat(index.lastSequence(partitionId)).isEqualTo(expected.last());
        checkPages(
                expected,
                (sequence, page, max) -> index.locateSequences(partitionId, sequence, page, max));
        for (long sequence = 0; lossy && sequence <= expected.end(); sequence++) {
            FoundEvent found = new FoundEvent();
            long last = index.lastSequenceUpTo(partitionId, sequence, found);
            checkLastUpTo(expected, sequence, last, found);
        }
    }

    private static void checkLastUpTo(
            SeriesIndexReferenceModel expected, long number, long last, FoundEvent found) {
        assertEqual(last, expected.lastUpTo(number));
        if (last >= 0) assertEqual(found.location(), expected.location(last));
    }

    private interface PagedLookup {
        int locate(long number, long[] page, int max) throws IOException;
    }

    /** Checks paged lookups: from every number in a lossy model, otherwise page after page. */
    private void checkPages(SeriesIndexReferenceModel expected, PagedLookup index)
            throws IOException {
        long[] page = new long[MAX_PAGE];
        for (long number = 0; number <= expected.end(); ) {
            int max = 1 + (int) (number % MAX_PAGE);
            int found = index.locate(number, page, max);
            assertEqual(found, expected.countFrom(number, max));
            for (int i = 0; i < found; i++) assertEqual(page[i], expected.location(number + i));
            number += lossy ? 1 : Math.max(1, found);
        }
    }

    /** Asserts equality without creating an AssertJ object for each of the many comparisons. */
    private static void assertEqual(Object actual, Object expected) {
        if (!actual.equals(expected)) assertThat(actual).isEqualTo(expected);
    }

    private void checkAbsent(BucketIndex index) throws IOException {
        for (int i = 0; i < 20; i++) {
            long high = random.nextLong();
            assertThat(index.lastStreamVersion(high, i)).isEqualTo(-1);
            assertThat(index.locateStreamVersions(high, i, i, new long[1], 1)).isZero();
            assertThat(find(index, new Id(high, i))).isEmpty();
        }
        // A key that matches only in its upper half must not be found.
        for (StreamKey key : keys) {
            assertThat(index.lastStreamVersion(key.high(), ~key.low())).isEqualTo(-1);
        }
    }

    private static List<Long> find(BucketIndex index, Id id) throws IOException {
        List<Long> found = new ArrayList<>();
        boolean taken =
                index.findEvent(
                        id.high,
                        id.low,
                        location -> {
                            found.add(location);
                            return false;
                        });
        assertThat(taken).isFalse();
        return found;
    }

    private StreamKey randomStream() {
        if (keys.isEmpty() || (keys.size() < streamCount && random.nextInt(3) == 0)) {
            keys.add(new StreamKey(random.nextLong(), random.nextLong()));
        }
        // A few streams get most of the events.
        int bound = 1 + random.nextInt(keys.size());
        return keys.get(random.nextInt(bound));
    }

    private void addToModel(Event event) {
        long location = FrameLocation.pack(newestSegment(), event.frameFileOffset());
        stream(new StreamKey(event.streamKeyHigh(), event.streamKeyLow())).add(location);
        partition(event.partitionId()).add(location);
        List<Long> locations =
                ids.computeIfAbsent(new Id(event.idHigh(), event.idLow()), _ -> new ArrayList<>());
        // The index returns each location once, newest first.
        if (!locations.contains(location)) locations.add(location);
        locations.sort(Comparator.reverseOrder());
    }
}
