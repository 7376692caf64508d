package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamListNotReadyException;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.testing.StoreModel.Transaction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares what a store's readers return with a {@link StoreModel}. Reads of partitions that
 * corruption affects may fail with a clear error, but must never return wrong data.
 */
public final class ModelChecker {
    private final EventStore store;
    private final StoreModel model;
    private final RandomGenerator random;

    /** True if compaction has removed all expired events from the files. */
    private boolean isCompacted;

    public ModelChecker(EventStore store, StoreModel model, RandomGenerator random) {
        this.store = store;
        this.model = model;
        this.random = random;
    }

    /** Adopts the staged transactions that survived a restart, then checks everything. */
    public void adoptAndCheck() throws IOException {
        Map<Integer, Integer> survivors = new HashMap<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            String corruption = corruptionOf(id);
            if (corruption != null) {
                model.lose(id);
            } else {
                assertThat(model.isLost(id)).as("corruption record of %d is cleared", id).isFalse();
                survivors.put(id, survivorsIn(id));
            }
        }
        model.restart(survivors);
        checkAll();
    }

    private int survivorsIn(int partitionId) {
        long end = store.engine().reader().watermark(partitionId);
        long expected = model.eventsIn(partitionId).size();
        assertThat(end)
                .as("acknowledged events of partition %d", partitionId)
                .isGreaterThanOrEqualTo(expected);
        int survivors = 0;
        for (Transaction transaction : model.stagedIn(partitionId)) {
            if (expected == end) {
                break;
            }
            expected += transaction.events().size();
            survivors++;
        }
        assertThat(end)
                .as("partition %d ends with a whole transaction", partitionId)
                .isEqualTo(expected);
        return survivors;
    }

    /** Checks everything once no tombstone is pending, including the counts by event name. */
    public void checkCarriedOut() throws IOException {
        isCompacted = true;
        checkAll();
    }

    /** Checks that all reads return exactly the acknowledged events. */
    public void checkAll() throws IOException {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            String corruption = corruptionOf(id);
            if (corruption != null) {
                model.lose(id);
                checkOutOfService(id);
            } else if (model.isConcerned(id)) {
                checkConcerned(id);
            } else {
                checkHealthy(id);
            }
        }
        checkUnknownId();
        checkStreamList();
    }

    /** Checks the stream list of the healthy partitions, unless the catalogue is not ready. */
    private void checkStreamList() throws IOException {
        int count = store.partitioning().partitionCount();
        long[] ends = new long[count];
        Map<String, Long> expected = new TreeMap<>();
        for (int id = 0; id < count; id++) {
            if (corruptionOf(id) == null && !model.isConcerned(id)) {
                ends[id] = store.engine().reader().watermark(id);
                model.liveOf(model.eventsIn(id))
                        .forEach(event -> expected.put(nameOf(event), event.streamVersion()));
            }
        }
        StreamListPage page;
        try {
            page =
                    store.engine()
                            .reader()
                            .listStreams(StreamNameRange.ALL, Integer.MAX_VALUE, ends);
        } catch (StreamListNotReadyException _) {
            return;
        }
        assertThat(page.hasMore()).isFalse();
        Map<String, Long> found = new TreeMap<>();
        page.streams()
                .forEach(stream ->
                        found.put(
                                stream.partitionId() + " " + stream.streamId(),
                                stream.lastVersion()));
        assertThat(found).as("listed streams").isEqualTo(expected);
        checkCounts(ends, expected.size());
    }

    private void checkCounts(long[] ends, long streams) throws IOException {
        long events = 0;
        for (int id = 0; id < ends.length; id++) {
            events += ends[id] == 0 ? 0 : model.liveOf(model.eventsIn(id)).size();
        }
        boolean isExact =
                isCompacted || IntStream.range(0, ends.length).noneMatch(model::hasExpired);
        EventCounts counts =
                store.engine()
                        .reader()
                        .countEvents(
                                new byte[0],
                                isExact ? EventGrouping.NAME : EventGrouping.NONE,
                                ends);
        assertThat(counts.streams()).as("counted streams").isEqualTo(streams);
        assertThat(counts.events()).as("counted events").isEqualTo(events);
        if (isExact) {
            assertThat(counts.groups().values().stream().mapToLong(Long::longValue).sum())
                    .as("events counted by name")
                    .isEqualTo(events);
        }
    }

    private static String nameOf(StoredEvent event) {
        return event.partitionId() + " " + event.streamId();
    }

    private void checkUnknownId() throws IOException {
        try {
            assertThat(store.get(new EventId(0x1234, 0x5678), _ -> true)).isFalse();
        } catch (IOException e) {
            noteLosses(); // an index rebuild may just have found losses
            if (!model.hasLost()) {
                throw e;
            }
            assertReportsCorruption(e, "offline");
        }
    }

    private void noteLosses() {
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            if (corruptionOf(id) != null) {
                model.lose(id);
            }
        }
    }

    private void checkHealthy(int partitionId) throws IOException {
        List<StoredEvent> expected = model.eventsIn(partitionId);
        List<StoredEvent> found = scan(partitionId);
        requireEqual(found, model.liveOf(expected), "partition " + partitionId);
        checkRange(
                expected,
                StoredEvent::partitionSequence,
                (first, last, count, part) ->
                        store.scanPartition(partitionId, first, last, count, into(part)),
                (range, count, part) -> store.scanPartition(partitionId, range, count, into(part)));
        for (StoredEvent event : expected) {
            if (random.nextInt(3) == 0) {
                checkId(event);
            }
        }
        for (List<StoredEvent> stream : byStream(expected)) {
            checkStream(stream);
        }
        List<Tombstone> tombstones = model.tombstonesIn(partitionId);
        if (model.hasExpired(partitionId) && !tombstones.isEmpty()) {
            checkSince(partitionId, 0);
            checkSince(partitionId, tombstones.get(tombstones.size() / 2).timeMillis());
        }
    }

    /**
     * A reader with a start receives no event of an earlier trim, no erased contents, and every
     * event of the trims after the horizon.
     */
    private void checkSince(int partitionId, long startMillis) throws IOException {
        List<StoredEvent> found = new ArrayList<>();
        ScanRange all = ScanRange.ascending(0, Long.MAX_VALUE).since(startMillis);
        var _ = store.scanPartition(partitionId, all, Long.MAX_VALUE, into(found));
        long horizon = store.engine().reader().trimHorizonMillis(partitionId);
        Set<Long> sequences =
                found.stream().map(StoredEvent::partitionSequence).collect(Collectors.toSet());
        requireEqual(
                found,
                model.deliverableIn(partitionId, startMillis).stream()
                        .filter(event -> sequences.contains(event.partitionSequence()))
                        .toList(),
                "partition %d since %d".formatted(partitionId, startMillis));
        assertThat(model.deliverableIn(partitionId, Math.max(startMillis, horizon + 1)))
                .as("events of partition %d after the horizon %d", partitionId, horizon)
                .allMatch(event -> sequences.contains(event.partitionSequence()));
    }

    private List<StoredEvent> scan(int partitionId) throws IOException {
        List<StoredEvent> found = new ArrayList<>();
        boolean more =
                store.scanPartition(partitionId, 0, Long.MAX_VALUE, Long.MAX_VALUE, into(found));
        assertThat(more).isFalse();
        return found;
    }

    /** An id may occur once in each partition, and a lookup may return any of those events. */
    private void checkId(StoredEvent event) throws IOException {
        if (event.id().equals(StoreModel.UNKNOWN_ID)) {
            return;
        }
        List<StoredEvent> found = new ArrayList<>();
        try {
            if (!store.get(event.id(), into(found)) && !model.isExpired(event)) {
                fail("there is no event " + event);
            }
        } catch (IOException e) {
            if (model.isExpired(event)) {
                noteLosses(); // an id that is not found may be in any partition
            }
            if (!model.isInConcerned(event.id()) && !(model.isExpired(event) && model.hasLost())) {
                throw e;
            }
            return;
        }
        if (model.isExpired(event)) { // its id may have been reused
            assertThat(found)
                    .as("look-up of the expired %s", event)
                    .noneMatch(other ->
                            other.partitionId() == event.partitionId() && model.isExpired(other));
            return;
        }
        StoredEvent first = found.getFirst();
        if (!first.equals(event)
                && (first.partitionId() == event.partitionId() || !first.id().equals(event.id()))) {
            fail("looked up " + event + " and found " + first);
        }
    }

    private static Iterable<List<StoredEvent>> byStream(List<StoredEvent> events) {
        Map<String, List<StoredEvent>> streams = new LinkedHashMap<>();
        events.forEach(event ->
                streams.computeIfAbsent(event.streamId(), _ -> new ArrayList<>()).add(event));
        return streams.values();
    }

    private void checkStream(List<StoredEvent> expected) throws IOException {
        StreamId streamId = StreamId.of(expected.getFirst().streamId());
        PartitionKey key = expected.getLast().partitionKey();
        List<StoredEvent> live = model.liveOf(expected);
        EventReader reader = store.engine().reader();
        long watermark = reader.watermark(expected.getFirst().partitionId());
        for (int version = 0; version < expected.size(); version++) {
            if (expected.get(version).streamVersion() != version) {
                fail("stream has a gap before " + expected.get(version));
            }
        }
        List<StoredEvent> found = new ArrayList<>();
        boolean more =
                reader.scanStream(
                        streamId, key, 0, Long.MAX_VALUE, 1 << 20, watermark, into(found));
        assertThat(more).isFalse();
        requireEqual(found, live, "stream " + streamId);
        assertThat(reader.streamVersion(streamId, key, watermark))
                .as("head of %s", streamId)
                .isEqualTo(expected.size() - 1);
        int partitionId = expected.getFirst().partitionId();
        if (model.hasExpired(partitionId)) {
            assertThat(reader.generationStartVersion(streamId, key, Long.MAX_VALUE))
                    .as("generation start of %s", streamId)
                    .isEqualTo(model.generationStartOf(partitionId, streamId));
        }
        checkRange(
                expected,
                StoredEvent::streamVersion,
                (first, last, count, part) ->
                        reader.scanStream(streamId, key, first, last, count, watermark, into(part)),
                (range, count, part) ->
                        reader.scanStream(streamId, key, range, count, watermark, into(part)));
        PartitionKey otherKey =
                new PartitionKey(~key.mostSignificantBits(), key.leastSignificantBits());
        // The stream's key is forgotten once its last frame is compacted.
        assertThat(reader.streamVersion(streamId, otherKey, watermark))
                .isIn(-1L, live.isEmpty() ? expected.size() - 1L : -1L);
        assertThat(reader.scanStream(streamId, otherKey, 0, 9, 9, watermark, _ -> true)).isFalse();
        ScanRange backwards = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);
        assertThat(reader.scanStream(streamId, otherKey, backwards, 9, watermark, _ -> fail()))
                .isEqualTo(ScanRange.NO_MORE);
    }

    private interface Scan {
        boolean run(long first, long last, long count, List<StoredEvent> found) throws IOException;
    }

    private interface RangeScan {
        long run(ScanRange range, long count, List<StoredEvent> found) throws IOException;
    }

    /** Checks a scan of a random range: its events, its limit, and its has-more flag. */
    private void checkRange(
            List<StoredEvent> all,
            ToLongFunction<StoredEvent> number,
            Scan scan,
            RangeScan rangeScan)
            throws IOException {
        int first = random.nextInt(all.size() + 2);
        int last = first - 1 + random.nextInt(all.size() + 3);
        int count = random.nextInt(4) == 0 ? 0 : random.nextInt(all.size() + 2);
        int start = Math.min(first, all.size());
        int end = Math.clamp(last + 1L, start, all.size());
        List<StoredEvent> inRange = all.subList(start, end);
        if (all.stream().anyMatch(model::isExpired)) {
            for (boolean isBackwards : new boolean[] {false, true}) {
                checkRangeWithGaps(
                        model.liveOf(inRange),
                        number,
                        new ScanRange(first, last, isBackwards),
                        count,
                        rangeScan);
            }
            return;
        }
        List<StoredEvent> found = new ArrayList<>();
        boolean more = scan.run(first, last, count, found);
        requireEqual(found, inRange.subList(0, Math.min(count, inRange.size())), "range");
        assertThat(more)
                .as("more than %d from %d to %d of %d", count, first, last, all.size())
                .isEqualTo(inRange.size() > count);
        for (boolean isBackwards : new boolean[] {false, true}) {
            ScanRange range = new ScanRange(first, last, isBackwards);
            List<StoredEvent> ordered = isBackwards ? inRange.reversed() : inRange;
            long behind = isBackwards ? end - 1L - count : start + (long) count;
            found.clear();
            long next = rangeScan.run(range, count, found);
            requireEqual(found, ordered.subList(0, Math.min(count, ordered.size())), "" + range);
            assertThat(next)
                    .as("after %d of %s of %d", count, range, all.size())
                    .isEqualTo(inRange.size() > count ? behind : ScanRange.NO_MORE);
        }
    }

    /** A scan may resume at an expired event, but must neither skip nor repeat a live event. */
    private static void checkRangeWithGaps(
            List<StoredEvent> live,
            ToLongFunction<StoredEvent> number,
            ScanRange range,
            int count,
            RangeScan scan)
            throws IOException {
        List<StoredEvent> ordered = range.isBackwards() ? live.reversed() : live;
        int shown = Math.min(count, ordered.size());
        List<StoredEvent> found = new ArrayList<>();
        long next = scan.run(range, count, found);
        requireEqual(found, ordered.subList(0, shown), "" + range);
        assertThat(
                        ordered.stream()
                                .filter(event ->
                                        next != ScanRange.NO_MORE
                                                && range.from(next)
                                                        .contains(number.applyAsLong(event))))
                .as("from %d on, after %d of %s", next, count, range)
                .containsExactlyElementsOf(ordered.subList(shown, ordered.size()));
    }

    /** Checks a partition that has injected corruption but is still online. */
    private void checkConcerned(int partitionId) throws IOException {
        List<StoredEvent> expected = model.eventsIn(partitionId);
        List<StoredEvent> found = new ArrayList<>();
        IOException rejection = scanConcerned(partitionId, found);
        if (rejection == null) {
            assertThat(model.isRotten(partitionId))
                    .as("corrupt partition %d can be read completely", partitionId)
                    .isFalse();
            requireEqual(found, model.liveOf(expected), "concerned partition " + partitionId);
        } else {
            requirePrefix(found, model.liveOf(expected), "concerned partition " + partitionId);
            assertReportsCorruption(rejection, "data.evts|offline");
        }
        for (StoredEvent event : expected) {
            if (random.nextInt(3) == 0) {
                checkIdOrRejected(event);
            }
        }
        for (List<StoredEvent> stream : byStream(expected)) {
            if (corruptionOf(partitionId) != null) {
                return; // the next check treats it as offline
            }
            try {
                checkStream(stream);
            } catch (IOException e) {
                assertReportsCorruption(e, "data.evts");
            }
        }
    }

    private void checkIdOrRejected(StoredEvent event) throws IOException {
        try {
            if (corruptionOf(event.partitionId()) == null) {
                checkId(event);
            }
        } catch (IOException e) {
            assertReportsCorruption(e, "data.evts|offline");
        }
    }

    /** Asserts that the error reports corruption. Rethrows disk errors for the caller to check. */
    private static void assertReportsCorruption(IOException error, String what) throws IOException {
        if (String.valueOf(error.getMessage()).endsWith("as told")) {
            throw error;
        }
        assertThat(error).hasMessageMatching("(?s).*(" + what + ").*");
    }

    private @Nullable IOException scanConcerned(int partitionId, List<StoredEvent> found) {
        try {
            store.scanPartition(partitionId, 0, Long.MAX_VALUE, Long.MAX_VALUE, into(found));
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    private void checkOutOfService(int partitionId) throws IOException {
        IOException rejection = scanConcerned(partitionId, new ArrayList<>());
        assertThat(rejection).as("scan of corrupt partition %d", partitionId).isNotNull();
        assertThat(rejection).hasMessageContaining("partition " + partitionId + " is offline");
        List<StoredEvent> before = new ArrayList<>();
        EventReader reader = store.engine().reader();
        try {
            reader.scanPartition(
                    partitionId,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    reader.watermark(partitionId),
                    into(before));
        } catch (PartitionFailedException e) {
            assertThat(e.partitionId()).isEqualTo(partitionId);
            assertThat(e.reason()).isEqualTo(corruptionOf(partitionId));
        } catch (IOException e) {
            assertReportsCorruption(e, "data.evts|no sequence|lacks number");
        }
        // The tombstone of an event may be lost too.
        before.removeIf(model::isExpired);
        List<StoredEvent> possible = model.liveOf(model.possibleIn(partitionId));
        requirePrefix(
                before.stream().map(StoredEvent::withoutContent).toList(),
                possible.stream().map(StoredEvent::withoutContent).toList(),
                "damaged partition " + partitionId);
        requireContents(before, possible);
    }

    private static void requireContents(List<StoredEvent> found, List<StoredEvent> all) {
        for (int i = 0; i < found.size(); i++) {
            if (!all.get(i).isErased() && !found.get(i).isErased()) {
                requireEqual(found.subList(i, i + 1), all.subList(i, i + 1), "damaged partition");
            }
        }
    }

    private @Nullable String corruptionOf(int partitionId) {
        return store.engine()
                .bucket(store.partitioning().bucketOf(partitionId))
                .corruptionOf(partitionId);
    }

    private static void requirePrefix(
            List<StoredEvent> found, List<StoredEvent> all, String where) {
        requireEqual(found, all.subList(0, Math.min(found.size(), all.size())), where);
    }

    static void requireEqual(List<StoredEvent> found, List<StoredEvent> expected, String where) {
        for (int i = 0; i < Math.min(found.size(), expected.size()); i++) {
            if (!matches(found.get(i), expected.get(i))) {
                fail("%s: number %d is %s, not %s", where, i, found.get(i), expected.get(i));
            }
        }
        if (found.size() != expected.size()) {
            fail("%s: %d events, not %d", where, found.size(), expected.size());
        }
    }

    static boolean matches(StoredEvent found, StoredEvent expected) {
        return expected.id().equals(StoreModel.UNKNOWN_ID)
                ? found.equals(expected.withId(found.id()))
                : found.equals(expected);
    }

    private static EventVisitor into(List<StoredEvent> events) {
        return event -> events.add(StoredEvent.of(event));
    }
}
