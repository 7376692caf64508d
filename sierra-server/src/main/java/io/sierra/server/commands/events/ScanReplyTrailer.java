package io.sierra.server.commands.events;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.resp.ReplyKey;
import io.sierra.server.resp.RespWriter;

/**
 * The stream's version bounds and partition key, which follow the events in the reply to a stream
 * read with {@code ESCAN … CONSISTENT}.
 */
record ScanReplyTrailer(StreamVersionBounds versions, PartitionKey key) {
    static final int FIELD_COUNT = 4;

    /** Upper bound on the encoded size, in RESP2 or RESP3. */
    static final int MAX_BYTES = 192;

    private static final ReplyKey BEGINS = ReplyKey.of("begins");
    private static final ReplyKey FIRST_VERSION = ReplyKey.of("first_version");
    private static final ReplyKey LAST_VERSION = ReplyKey.of("last_version");
    private static final ReplyKey PARTITION_KEY = ReplyKey.of("partition_key");

    void write(RespWriter out) {
        out.writeKey(BEGINS);
        out.writeInteger(versions.generationStart());
        out.writeKey(FIRST_VERSION);
        out.writeIntegerOrNull(versions.first());
        out.writeKey(LAST_VERSION);
        out.writeIntegerOrNull(versions.last());
        out.writeKey(PARTITION_KEY);
        out.writeUuid(key.mostSignificantBits(), key.leastSignificantBits());
    }

    /** Returns the fields as members of a JSON object, each after a comma. */
    String toJson() {
        return ",\"begins\":%s,\"first_version\":%s,\"last_version\":%s,\"partition_key\":\"%s\""
                .formatted(
                        versions.generationStart(),
                        jsonOf(versions.first()),
                        jsonOf(versions.last()),
                        key);
    }

    private static String jsonOf(long version) {
        return version < 0 ? "null" : Long.toString(version);
    }
}
