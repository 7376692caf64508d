package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Gives streams with a tag in their names the partition keys of a new store. Exports of older
 * stores have other keys.
 *
 * <p>An older store can have several streams with the same name. They would become one, so only the
 * events of the first key are imported. The check takes 16 bytes for each stream with a tag.
 */
final class TaggedStreams {
    private static final long NONE = 0;

    private final KeyRule keyRule;

    /** Half of each stream's older key, by half of the UUID of its name. */
    private final Long2LongHashMap olderKeys = new Long2LongHashMap(NONE);

    /** Asks a server for its rule: whether a stream with a tag can have any key. */
    static KeyRule ruleOf(RespClient client) throws IOException {
        RespValue reply = client.call("ESVER", "{tag}", "PARTITION_KEY", new UUID(0, 0));
        return reply instanceof RespValue.Failed refusal && refusal.code().equals("INVALIDARG")
                ? KeyRule.TAG
                : KeyRule.NAME;
    }

    /** Creates the check for a store with this rule. */
    TaggedStreams(KeyRule keyRule) {
        this.keyRule = keyRule;
    }

    /** Returns the event with the key that its stream has in the store. */
    EventLine moved(EventLine event) throws BadLineException {
        return event.with(event.eventId(), moved(event.stream(), event.partitionKey()));
    }

    /** Returns the key that a stream has in the store; null: its own. */
    @Nullable UUID moved(String streamName, @Nullable UUID named) throws BadLineException {
        StreamId stream = StreamId.of(streamName);
        if (named == null || keyRule.problemWith(stream, PartitionKey.of(named)) == null) {
            return named;
        }
        long name = stream.defaultPartitionKey().leastSignificantBits();
        long key = named.getLeastSignificantBits() | 1; // never NONE
        long before = olderKeys.put(name, key);
        if (before != NONE && before != key) {
            olderKeys.put(name, before);
            throw new BadLineException(
                    "partition_key differs from earlier lines, but a stream with a tag can have"
                            + " only one partition key: rename one of the two streams called "
                            + stream);
        }
        return null;
    }
}
