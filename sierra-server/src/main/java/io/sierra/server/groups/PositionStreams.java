package io.sierra.server.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.internal.CheckpointStreams;
import io.sierra.storage.read.internal.StreamTrim;
import java.io.IOException;
import java.util.Set;

/**
 * Streams whose newest event has positions: those of groups, and those of the Java client's
 * processors. Without that event all work would be done again.
 */
public final class PositionStreams {
    /** What a refusal says if only the newest positions were to be erased. */
    public static final String STAYS = StreamTrim.CHECKPOINT_STAYS;

    private static final Set<String> GROUP_EVENTS =
            Set.of(OwnEvents.GROUP_CHANGED, OwnEvents.GROUP_DELETED);

    private static final int KEPT_STATES = 4;

    /** Most states that are read at once. */
    private static final int MAX_OUTDATED = 50_000;

    private PositionStreams() {}

    /** Whether this may be the stream of a group or processor, by its name. */
    public static boolean isOne(String stream) {
        return CheckpointStreams.contains(stream);
    }

    /** Whether an event has positions. */
    public static boolean hasPositions(String stream, String eventName) {
        return CheckpointStreams.isCheckpoint(stream, eventName);
    }

    /** Whether this may be the stream of a processor, by its name. */
    public static boolean isOfProcessor(String stream) {
        return CheckpointStreams.isOfProcessor(stream);
    }

    /**
     * Version of the newest event with positions, whatever clients have appended behind it; {@link
     * Long#MAX_VALUE} if there is none.
     */
    public static long lastPositions(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        return CheckpointStreams.lastCheckpoint(reader, streamId, key, watermark);
    }

    /** Version of a stream's newest event if that has positions, else {@link Long#MAX_VALUE}. */
    public static long newestPositions(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        return CheckpointStreams.checkpointAmongLast(1, reader, streamId, key, watermark);
    }

    /**
     * Exclusive end of the versions of a group's stream that nobody needs: states before the newest
     * few, up to the first event of a client. A node that reads the newest state may know an
     * earlier end of the stream, so that one alone is not enough.
     */
    public static long outdatedEnd(Node node, StreamId streamId) throws IOException {
        EventReader reader = node.reader();
        PartitionKey key = streamId.defaultPartitionKey();
        long watermark = reader.watermark(node.partitioning().partitionOf(key));
        long[] end = {0};
        var _ =
                reader.scanStream(
                        streamId,
                        key,
                        /* firstVersion= */ 0,
                        Long.MAX_VALUE,
                        MAX_OUTDATED,
                        watermark,
                        event -> {
                            boolean isState =
                                    GROUP_EVENTS.contains(new String(event.storedName(), UTF_8));
                            if (isState
                                    && !event.isErased()
                                    && GroupStream.hasState(
                                            event, node.partitioning().partitionCount())) {
                                end[0] = Math.max(0, event.streamVersion() + 1 - KEPT_STATES);
                            }
                            return isState;
                        });
        return end[0];
    }
}
