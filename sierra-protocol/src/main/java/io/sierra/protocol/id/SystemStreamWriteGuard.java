package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a client's append of events that only the server may write to its system streams ({@link
 * SystemStreams}), such as tombstones and retention policies.
 */
public final class SystemStreamWriteGuard {
    /** Name of the event that stores the state of a consumer group. */
    public static final String GROUP_CHANGED = "GroupChanged";

    /** Name of the event that marks a consumer group as deleted. */
    public static final String GROUP_DELETED = "GroupDeleted";

    /** Metadata that marks checkpoints set by an import. Groups and processors store none. */
    public static final String BY_IMPORT = "{\"by\":\"import\"}";

    /** Error message for a client's append to {@link SystemStreams#RETENTION}. */
    public static final String USE_ERETAIN = "stream $retention is a system stream: use ERETAIN";

    /** Prefix of every group state payload that a server writes. */
    private static final byte[] STATE_PREFIX = "{\"names\":".getBytes(UTF_8);

    private SystemStreamWriteGuard() {}

    /** Returns why a client may not append this event, or null if the append is allowed. */
    public static @Nullable String problemWith(
            StreamId stream,
            PartitionKey key,
            byte[] eventName,
            byte[] payload,
            byte[] metadata,
            boolean isCopy) {
        if (SystemStreams.isKeyOfOrders(key)) {
            return "partition key %s is reserved for tombstones: use EERASE".formatted(key);
        }
        if (RedisGroupStateStreams.contains(stream)) {
            String name = new String(eventName, UTF_8);
            return !isCopy
                            && (name.equals(RedisGroupStateStreams.REQUESTS)
                                    || name.equals(RedisGroupStateStreams.SNAPSHOT))
                    ? "stream %s is a system stream, and only the server can append %s to it: use XGROUP"
                            .formatted(stream, name)
                    : null;
        }
        if (!SystemStreams.contains(stream)) {
            return null;
        }
        if (stream.equals(SystemStreams.ERASED)) {
            return "stream %s is a system stream: use EERASE".formatted(stream);
        }
        if (stream.equals(SystemStreams.RETENTION)) {
            return SystemStreams.isOfRules(stream, key) ? USE_ERETAIN : null;
        }
        if (SystemStreams.isStrayKey(stream, key)) {
            return "stream %s is a system stream: its partition key must be %s, but got %s"
                    .formatted(stream, stream.defaultPartitionKey(), key);
        }
        String name = new String(eventName, UTF_8);
        boolean isState = name.equals(GROUP_CHANGED) || name.equals(GROUP_DELETED);
        return SystemStreams.isOfGroup(stream)
                        && isState
                        && !isImported(name, payload, metadata, isCopy)
                ? "stream %s is a system stream, and only the server can append %s to it: use EGROUP"
                        .formatted(stream, name)
                : null;
    }

    /**
     * Returns true if a group state comes from {@code import}. Older releases' imports set no
     * marker, and are recognised by copying the event id and timestamp.
     */
    private static boolean isImported(
            String name, byte[] payload, byte[] metadata, boolean isCopy) {
        boolean isWellFormed =
                name.equals(GROUP_DELETED)
                        ? payload.length == 0
                        : Arrays.equals(Arrays.copyOf(payload, STATE_PREFIX.length), STATE_PREFIX);
        return isWellFormed && (isCopy || Arrays.equals(metadata, BY_IMPORT.getBytes(UTF_8)));
    }
}
