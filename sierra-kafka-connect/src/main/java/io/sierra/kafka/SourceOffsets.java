package io.sierra.kafka;

import io.sierra.protocol.consumer.FeedToken;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;

/**
 * Tracks the connector's position in each store partition, and computes the Kafka Connect offset of
 * each record. Connect can commit any prefix of a page of events, so the page's resume token cannot
 * be the offset. Not thread-safe.
 */
final class SourceOffsets {
    static final String RESET_REMEDY =
            "To publish the store from its first event, stop the connector (PUT"
                + " /connectors/NAME/stop), reset its offsets (DELETE /connectors/NAME/offsets),"
                + " configure new topics, and resume it (PUT /connectors/NAME/resume).";

    /** Connect cannot list the offsets, which may be from a store with more partitions. */
    private static final int MIN_PARTITIONS_READ = 1_024;

    /** Limits the size of an offset, because workers keep all offsets in memory. */
    private static final int MAX_PASSED_RANGES = 64;

    private final SourceFilter filter;
    private final String encodedFilter;
    private final long startMillis;
    private final FeedToken published;

    /** Unlike {@link #published}, this position also passes the events that are not published. */
    private FeedToken passed;

    private SourceOffsets(SourceFilter filter, long startMillis, FeedToken published) {
        this.startMillis = startMillis;
        this.filter = filter;
        this.encodedFilter = filter.encode();
        this.published = published;
        this.passed = published.copy();
    }

    /**
     * Reads the offsets that Connect has stored, and checks them against the store and the filter.
     *
     * @param latest the result of {@link FeedRequestSender#latest}
     * @param start has the connector's start while there is no offset
     */
    static SourceOffsets load(
            OffsetStorageReader reader, FeedPage latest, SourceFilter filter, StoredStart start)
            throws InterruptedException, ExecutionException {
        int count = latest.token().partitionCount();
        List<StoredOffset> stored = readAll(reader, count);
        FeedToken published = FeedToken.atStart(latest.token().filterHash(), count);
        for (StoredOffset offset : stored) {
            requirePartitionCount(offset, count);
            published.next()[offset.partition()] = offset.next();
            published.hashes()[offset.partition()] = offset.hash();
        }
        long startMillis =
                stored.isEmpty() ? start.loadOrStore(latest.startMillis()) : startOf(stored);
        SourceOffsets offsets = new SourceOffsets(admit(filter, stored), startMillis, published);
        for (StoredOffset offset : stored) {
            SourceFilter recorded = offset.filter();
            if (recorded != null && filter.settingsWiderThan(recorded).isEmpty()) {
                offset.passed().forEach(offsets::resumeAfter);
            }
        }
        return offsets;
    }

    private static List<StoredOffset> readAll(OffsetStorageReader reader, int partitionCount) {
        List<Map<String, Integer>> keys =
                IntStream.range(0, Math.max(partitionCount, MIN_PARTITIONS_READ))
                        .mapToObj(StoredOffset::keyOf)
                        .toList();
        Map<Map<String, Integer>, Map<String, Object>> found = reader.offsets(keys);
        List<StoredOffset> offsets = new ArrayList<>();
        for (Map<String, Integer> key : keys) {
            Map<String, Object> offset = found.get(key);
            if (offset != null) {
                offsets.add(StoredOffset.parse(key, offset));
            }
        }
        return offsets;
    }

    /** All offsets have the same start, except that an operator or 0.11.0 may have omitted it. */
    private static long startOf(List<StoredOffset> stored) {
        return stored.stream().mapToLong(StoredOffset::startMillis).max().orElse(0);
    }

    private static void requirePartitionCount(StoredOffset offset, int count) {
        if (offset.partitionCount() != count) {
            throw new ConnectException(
                    "The connector's offsets are for a store with %d partitions, but this store has %d. Check %s. %s"
                            .formatted(
                                    offset.partitionCount(),
                                    count,
                                    SourceConfig.ADDRESSES,
                                    RESET_REMEDY));
        }
    }

    /**
     * Rejects a widened filter, and returns the filter to record. Only the highest version counts,
     * because a quiet partition keeps its offset from before an accepted change.
     */
    private static SourceFilter admit(SourceFilter filter, List<StoredOffset> stored) {
        List<SourceFilter> recorded = new ArrayList<>();
        for (StoredOffset offset : stored) {
            if (offset.filter() != null) {
                recorded.add(offset.filter());
            }
        }
        int version =
                recorded.stream()
                        .mapToInt(SourceFilter::version)
                        .reduce(filter.version(), Math::max);
        recorded.removeIf(earlier -> earlier.version() != version);
        for (SourceFilter earlier : recorded) {
            List<String> widened = filter.settingsWiderThan(earlier);
            if (!widened.isEmpty()) {
                throw new ConnectException(
                        "The filter was widened by a change of %s, so Kafka would get only a part of the added history. The offsets were recorded with '%s'. %s To continue from the offsets instead, and accept an incomplete history, set %s=%d."
                                .formatted(
                                        String.join(" and ", widened),
                                        earlier.encode(),
                                        RESET_REMEDY,
                                        SourceConfig.FILTER_VERSION,
                                        version + 1L));
            }
        }
        return filter.continuing(recorded, version);
    }

    private void resumeAfter(SkippedSequenceRange range) {
        int id = range.partition();
        if (id >= 0
                && id < published.partitionCount()
                && range.start() == published.next()[id]
                && range.end() > passed.next()[id]) {
            passed.next()[id] = range.end();
            passed.hashes()[id] = range.hash();
        }
    }

    /** Returns the filter that new offsets record. */
    SourceFilter filter() {
        return filter;
    }

    /** Returns the time of the connector's first start. Only earlier trims hide their events. */
    long startMillis() {
        return startMillis;
    }

    /** Returns the position at which the next page starts. */
    FeedToken position() {
        return passed;
    }

    /** Moves to the end of a page, and returns the offsets of the page's events to publish. */
    List<Map<String, ?>> advance(List<FeedEvent> events, FeedToken pageEnd) {
        List<Map<String, ?>> offsets = new ArrayList<>(events.size());
        for (FeedEvent event : events) {
            int hash = event.hash();
            published.next()[event.partition()] = event.sequence() + 1;
            published.hashes()[event.partition()] = hash;
            offsets.add(
                    StoredOffset.after(
                            event.sequence(),
                            hash,
                            published.partitionCount(),
                            encodedFilter,
                            startMillis));
        }
        passed = pageEnd;
        if (!offsets.isEmpty()) {
            int last = offsets.size() - 1;
            offsets.set(last, StoredOffset.withPassed(offsets.get(last), longestPassedRanges()));
        }
        return offsets;
    }

    private List<SkippedSequenceRange> longestPassedRanges() {
        return IntStream.range(0, published.partitionCount())
                .mapToObj(this::passedRangeOf)
                .filter(range -> range.length() > 0)
                .sorted(Comparator.comparingLong(SkippedSequenceRange::length).reversed())
                .limit(MAX_PASSED_RANGES)
                .toList();
    }

    private SkippedSequenceRange passedRangeOf(int id) {
        return new SkippedSequenceRange(
                id, published.next()[id], passed.next()[id], passed.hashes()[id]);
    }

    /** Moves back to the last record of each partition. Returns false if that changes nothing. */
    boolean tryRewind() {
        boolean isAhead = !passed.encode().equals(published.encode());
        passed = published.copy();
        return isAhead;
    }
}
