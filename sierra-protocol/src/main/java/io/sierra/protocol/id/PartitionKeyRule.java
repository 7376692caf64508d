package io.sierra.protocol.id;

import org.jspecify.annotations.Nullable;

/**
 * How a stream's default partition key is derived from its id: from the whole id, or from a
 * Redis-style hash tag in it. The rule is fixed when a store is created.
 */
public enum PartitionKeyRule {
    /** The default key is derived from the whole stream id, and clients may override it. */
    NAME,

    /**
     * A stream id with a hash tag always has the key of that tag. As in Redis, the tag is the
     * non-empty text between the first <code>{</code> and the next <code>}</code>. For example,
     * {@code order-1}, <code>{order-1}</code> and <code>{order-1}:payment</code> share one key. Ids
     * without a tag behave as under {@link #NAME}.
     */
    TAG,

    /** The rule is either {@link #NAME} or {@link #TAG}, but is not known yet. */
    UNKNOWN;

    /** Returns the partition key of a stream for which the client specifies none. */
    public PartitionKey keyOf(StreamId streamId) {
        PartitionKey ofTag = this == TAG ? keyOfTag(streamId) : null;
        return ofTag == null ? streamId.defaultPartitionKey() : ofTag;
    }

    /** Returns true if the stream cannot exist under any other key than that of {@link #keyOf}. */
    public boolean fixesKeyOf(StreamId streamId) {
        return this == TAG && keyOfTag(streamId) != null && !SystemStreams.contains(streamId);
    }

    public boolean isKnownFor(StreamId streamId) {
        return this != UNKNOWN || keyOfTag(streamId) == null;
    }

    /**
     * Returns an error if an explicit key contradicts the stream's tag; otherwise null. A consumer
     * group's system stream is exempt, because its key is always derived from its whole id.
     */
    public @Nullable String problemWith(StreamId streamId, PartitionKey named) {
        PartitionKey ofTag = this == TAG ? keyOfTag(streamId) : null;
        return ofTag == null || ofTag.equals(named) || SystemStreams.isOwnKey(streamId, named)
                ? null
                : "partition key of stream %s must be %s, the key of its tag, but got %s; omit the partition key, or in EMAPPEND pass the tag that all streams share"
                        .formatted(streamId, ofTag, named);
    }

    private static @Nullable PartitionKey keyOfTag(StreamId streamId) {
        byte[] name = streamId.utf8();
        int start = 0;
        while (start < name.length && name[start] != '{') {
            start++;
        }
        int end = ++start;
        while (end < name.length && name[end] != '}') {
            end++;
        }
        return end > start && end < name.length ? NameBasedUuid.of(name, start, end) : null;
    }
}
