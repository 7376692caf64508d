package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Events of {@link OwnStreams} that no client may append. */
public final class OwnEvents {
    /** Name of an event with the state of a group. */
    public static final String GROUP_CHANGED = "GroupChanged";

    /** Name of an event after which there is no group. */
    public static final String GROUP_DELETED = "GroupDeleted";

    /** Metadata of positions that an import has set. Groups and processors store none. */
    public static final String BY_IMPORT = "{\"by\":\"import\"}";

    /** Reason why a client may not append to {@link OwnStreams#RETENTION}. */
    public static final String USE_ERETAIN = "stream $retention is a system stream: use ERETAIN";

    /** Beginning of each state that a server has written. */
    private static final byte[] STATE = "{\"names\":".getBytes(UTF_8);

    private OwnEvents() {}

    /**
     * Reason why a client may not append an event; null if it may.
     *
     * @param isCopy whether it comes with its id and its time
     */
    public static @Nullable String problemWith(
            StreamId stream,
            PartitionKey key,
            byte[] eventName,
            byte[] payload,
            byte[] metadata,
            boolean isCopy) {
        if (OwnStreams.isKeyOfOrders(key)) {
            return "partition key %s is reserved for tombstones: use EERASE".formatted(key);
        }
        if (PendingStreams.contains(stream)) {
            String name = new String(eventName, UTF_8);
            return !isCopy
                            && (name.equals(PendingStreams.REQUESTS)
                                    || name.equals(PendingStreams.SNAPSHOT))
                    ? "stream %s is a system stream, and only the server can append %s to it: use XGROUP"
                            .formatted(stream, name)
                    : null;
        }
        if (!OwnStreams.contains(stream)) {
            return null;
        }
        if (stream.equals(OwnStreams.ERASED)) {
            return "stream %s is a system stream: use EERASE".formatted(stream);
        }
        if (stream.equals(OwnStreams.RETENTION)) {
            return OwnStreams.isOfRules(stream, key) ? USE_ERETAIN : null;
        }
        if (OwnStreams.isStrayKey(stream, key)) {
            return "stream %s is a system stream: its partition key must be %s, but got %s"
                    .formatted(stream, stream.defaultPartitionKey(), key);
        }
        String name = new String(eventName, UTF_8);
        boolean isState = name.equals(GROUP_CHANGED) || name.equals(GROUP_DELETED);
        return OwnStreams.isOfGroup(stream)
                        && isState
                        && !isImported(name, payload, metadata, isCopy)
                ? "stream %s is a system stream, and only the server can append %s to it: use EGROUP"
                        .formatted(stream, name)
                : null;
    }

    /**
     * Whether a state comes from {@code import}. That of earlier releases has no mark: it copies
     * what another server has written, with id and time.
     */
    private static boolean isImported(
            String name, byte[] payload, byte[] metadata, boolean isCopy) {
        boolean isWellFormed =
                name.equals(GROUP_DELETED)
                        ? payload.length == 0
                        : Arrays.equals(Arrays.copyOf(payload, STATE.length), STATE);
        return isWellFormed && (isCopy || Arrays.equals(metadata, BY_IMPORT.getBytes(UTF_8)));
    }
}
