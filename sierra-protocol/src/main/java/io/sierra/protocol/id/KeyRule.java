package io.sierra.protocol.id;

import org.jspecify.annotations.Nullable;

/**
 * Rule by which a stream has its partition key if nobody names one. A store keeps the rule that it
 * was made with.
 */
public enum KeyRule {
    /** The key is that of the name, and every stream can be given another one. */
    NAME,

    /**
     * A name with a tag has the key of the tag, and no other. The tag is found as in Redis: from
     * the first <code>{</code> to the next <code>}</code>, if there is anything between them. For
     * example, {@code order-1}, <code>{order-1}</code> and <code>{order-1}:payment</code> have one
     * key. All other names are as with {@link #NAME}.
     */
    TAG,

    /** Not known yet whether it is {@link #NAME} or {@link #TAG}. */
    UNKNOWN;

    /** The key of a stream for which nobody names one. */
    public PartitionKey keyOf(StreamId streamId) {
        PartitionKey ofTag = this == TAG ? keyOfTag(streamId) : null;
        return ofTag == null ? streamId.defaultPartitionKey() : ofTag;
    }

    /** Whether {@link #keyOf} is right for this stream. */
    public boolean isKnownFor(StreamId streamId) {
        return this != UNKNOWN || keyOfTag(streamId) == null;
    }

    /**
     * Reason why a stream cannot have the key that is named for it; null if it can. The stream of a
     * group has the key of its name, tag or not.
     */
    public @Nullable String problemWith(StreamId streamId, PartitionKey named) {
        PartitionKey ofTag = this == TAG ? keyOfTag(streamId) : null;
        return ofTag == null || ofTag.equals(named) || OwnStreams.isOwnKey(streamId, named)
                ? null
                : "partition key of stream %s must be %s, the key of its tag, but got %s; omit the partition key"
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
        return end > start && end < name.length ? NameUuid.of(name, start, end) : null;
    }
}
