package io.sierra.kafka;

import static java.util.stream.Collectors.joining;

import io.sierra.protocol.consumer.EventHash;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * The offset of one store partition, and its format in Connect. See docs/reference/kafka.md.
 *
 * @param hash the hash of the event before {@code next}; unknown after an operator's edit
 * @param filter null in an offset of 0.8.0
 * @param startMillis the time of the connector's first start; 0 in an offset from before 0.12.0
 */
record StoredOffset(
        int partition,
        long next,
        int hash,
        long partitionCount,
        @Nullable SourceFilter filter,
        long startMillis,
        List<SkippedSequenceRange> passed) {

    private static final String PARTITION = "partition";
    private static final String NEXT_SEQUENCE = "next_sequence";
    private static final String EVENT_SEQUENCE = "event_sequence";
    private static final String EVENT_HASH = "event_hash";
    private static final String PARTITION_COUNT = "partition_count";
    private static final String FILTER = "filter";
    private static final String SINCE = "since";
    private static final String PASSED = "passed";

    static Map<String, Integer> keyOf(int partition) {
        return Map.of(PARTITION, partition);
    }

    /** Returns the offset after an event. */
    static Map<String, ?> after(
            long sequence, int hash, int partitionCount, String filter, long startMillis) {
        return Map.of(
                NEXT_SEQUENCE,
                sequence + 1,
                EVENT_SEQUENCE,
                sequence,
                EVENT_HASH,
                hash,
                PARTITION_COUNT,
                partitionCount,
                FILTER,
                filter,
                SINCE,
                startMillis);
    }

    static Map<String, ?> withPassed(Map<String, ?> offset, List<SkippedSequenceRange> ranges) {
        Map<String, Object> fields = new HashMap<>(offset);
        if (!ranges.isEmpty()) {
            fields.put(PASSED, SkippedSequenceRange.encodeAll(ranges));
        }
        return fields;
    }

    /** Parses an offset that Connect has stored, or that an operator has submitted. */
    static StoredOffset parse(Map<String, ?> key, Map<String, ?> offset) {
        long id = number(key, PARTITION);
        long hash = number(offset, EVENT_HASH);
        long count = number(offset, PARTITION_COUNT);
        long next = number(offset, NEXT_SEQUENCE);
        long start = offset.containsKey(SINCE) ? number(offset, SINCE) : 0;
        if (key.size() != 1
                || id < 0
                || id >= count
                || next < 0
                || start < 0
                || hash != (int) hash) {
            throw new ConnectException("The offset " + offset + " of " + key + " is out of range");
        }
        boolean isEdited =
                offset.containsKey(EVENT_SEQUENCE) && number(offset, EVENT_SEQUENCE) != next - 1;
        Object filter = offset.get(FILTER);
        Object passed = offset.get(PASSED);
        return new StoredOffset(
                (int) id,
                next,
                isEdited ? EventHash.UNKNOWN : (int) hash,
                count,
                filter == null ? null : SourceFilter.decode(filter.toString()),
                start,
                passed == null || isEdited
                        ? List.of()
                        : SkippedSequenceRange.decodeAll(passed.toString()));
    }

    /** Returns the body of the request to Connect's offsets API that skips a record. */
    static String requestToSkip(SourceRecord record) {
        Map<String, Object> offset = new TreeMap<>(record.sourceOffset());
        offset.remove(PASSED);
        return "{\"offsets\":[{\"partition\":%s,\"offset\":%s}]}"
                .formatted(jsonOf(record.sourcePartition()), jsonOf(offset));
    }

    private static String jsonOf(Map<String, ?> fields) {
        return fields.entrySet().stream()
                .map(field -> literalOf(field.getKey()) + ":" + literalOf(field.getValue()))
                .collect(joining(",", "{", "}"));
    }

    private static String literalOf(Object value) {
        return value instanceof String ? "\"" + value + "\"" : value.toString();
    }

    private static long number(Map<String, ?> fields, String name) {
        if (fields.get(name) instanceof Number number) {
            return number.longValue();
        }
        throw new ConnectException("Expected the number '" + name + "' in the offset " + fields);
    }
}
