package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.internal.FeedToken;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * The position after the last record of each store partition. Connect can commit any prefix of a
 * page, so the page's token cannot be the offset. Not thread-safe.
 */
final class SourceOffsets {
    static final String RESET_REMEDY =
            "To publish the store from its first event, stop the connector (PUT"
                + " /connectors/NAME/stop), reset its offsets (DELETE /connectors/NAME/offsets),"
                + " configure new topics, and resume it (PUT /connectors/NAME/resume).";

    private static final String PARTITION = "partition";
    private static final String NEXT_SEQUENCE = "next_sequence";
    private static final String EVENT_HASH = "event_hash";
    private static final String PARTITION_COUNT = "partition_count";

    /** Connect cannot list the offsets, which may be from a store with more partitions. */
    private static final int MIN_PARTITIONS_READ = 1_024;

    private final FeedToken positions;

    private SourceOffsets(FeedToken positions) {
        this.positions = positions;
    }

    /**
     * Reads the offsets that Connect has stored.
     *
     * @param token any token of the store for the connector's filter
     */
    static SourceOffsets load(OffsetStorageReader reader, String token) {
        FeedToken template = FeedToken.decode(token.getBytes(UTF_8));
        int count = template.partitionCount();
        FeedToken positions = FeedToken.atStart(template.filterHash(), count);
        List<Map<String, Integer>> partitions =
                IntStream.range(0, Math.max(count, MIN_PARTITIONS_READ))
                        .mapToObj(SourceOffsets::partition)
                        .toList();
        Map<Map<String, Integer>, Map<String, Object>> stored = reader.offsets(partitions);
        for (int id = 0; id < partitions.size(); id++) {
            Map<String, Object> offset = stored.get(partitions.get(id));
            if (offset == null) {
                continue;
            }
            long storedCount = number(offset, PARTITION_COUNT);
            if (storedCount != count) {
                throw new ConnectException(
                        "The connector's offsets are for a store with %d partitions, but this store has %d. Check %s. %s"
                                .formatted(
                                        storedCount, count, SourceConfig.ADDRESSES, RESET_REMEDY));
            }
            positions.next()[id] = number(offset, NEXT_SEQUENCE);
            positions.hashes()[id] = (int) number(offset, EVENT_HASH);
        }
        return new SourceOffsets(positions);
    }

    /** Checks an offset that an operator has submitted. Null resets the partition. */
    static void validate(Map<String, ?> partition, @Nullable Map<String, ?> offset) {
        if (offset == null) {
            return;
        }
        long id = number(partition, PARTITION);
        long hash = number(offset, EVENT_HASH);
        if (partition.size() != 1
                || id < 0
                || id >= number(offset, PARTITION_COUNT)
                || number(offset, NEXT_SEQUENCE) < 0
                || hash != (int) hash) {
            throw new ConnectException(
                    "The offset " + offset + " of " + partition + " is out of range");
        }
    }

    static Map<String, Integer> partition(int id) {
        return Map.of(PARTITION, id);
    }

    /** Moves past an event that becomes a record, and returns the record's offset. */
    Map<String, ?> advance(FeedEvent event) {
        long next = event.sequence() + 1;
        int hash = event.hash();
        positions.next()[event.partition()] = next;
        positions.hashes()[event.partition()] = hash;
        return Map.of(
                NEXT_SEQUENCE, next, EVENT_HASH, hash, PARTITION_COUNT, positions.partitionCount());
    }

    String token() {
        return positions.encode();
    }

    private static long number(Map<String, ?> fields, String name) {
        if (fields.get(name) instanceof Number number) {
            return number.longValue();
        }
        throw new ConnectException("Expected the number '" + name + "' in the offset " + fields);
    }
}
