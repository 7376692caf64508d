package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Translates the partition keys in an import file to those of the target store. It drops a key that
 * is the stream's default, so that all lines of a stream have the same {@code StreamRef}. In
 * exports of older stores, it also drops the keys of streams with a hash tag, from which a new
 * store derives the key.
 *
 * <p>An older store can have several streams with the same id but different keys. The new store
 * would merge these streams, so only the first of them is imported. This check takes 16 bytes per
 * tagged stream.
 */
public final class PartitionKeyMapper {
    private static final long NONE = 0;

    private final PartitionKeyRule keyRule;

    /** The low 64 bits of each stream's old key, by a 64-bit hash of the stream id. */
    private final Long2LongHashMap oldKeys = new Long2LongHashMap(NONE);

    /** Detects the server's key rule by testing whether a tagged stream may have any key. */
    public static PartitionKeyRule detectKeyRule(ReconnectingClient link) throws IOException {
        RespValue reply =
                link.call(
                        List.of("ESVER", "{tag}", "PARTITION_KEY", new UUID(0, 0)),
                        "INVALIDARG",
                        "NOPERM");
        return reply instanceof RespValue.Failed error && error.code().equals("INVALIDARG")
                ? PartitionKeyRule.TAG
                : PartitionKeyRule.NAME;
    }

    PartitionKeyMapper(PartitionKeyRule keyRule) {
        this.keyRule = keyRule;
    }

    /** Returns the event with the partition key that its stream has in the target store. */
    EventLine remap(EventLine event) throws BadLineException {
        return event.partitionKey() == null
                ? event
                : event.with(event.eventId(), remap(event.streamId(), event.partitionKey()));
    }

    /** Returns a stream's partition key in the target store, or null for its default key. */
    @Nullable UUID remap(String streamName, @Nullable UUID keyInFile) throws BadLineException {
        return keyInFile == null ? null : remap(StreamId.of(streamName), keyInFile);
    }

    private @Nullable UUID remap(StreamId stream, UUID keyInFile) throws BadLineException {
        PartitionKey stated = PartitionKey.of(keyInFile);
        if (stated.equals(keyRule.keyOf(stream)) && !SystemStreams.contains(stream)) {
            return null;
        }
        if (keyRule.problemWith(stream, stated) == null) {
            return keyInFile;
        }
        long name = stream.defaultPartitionKey().leastSignificantBits();
        long key = keyInFile.getLeastSignificantBits() | 1; // never NONE
        long before = oldKeys.put(name, key);
        if (before != NONE && before != key) {
            oldKeys.put(name, before);
            throw new BadLineException(
                    "partition_key differs from earlier lines, but a stream with a tag can have"
                            + " only one partition key: rename one of the two streams called "
                            + stream);
        }
        return null;
    }
}
