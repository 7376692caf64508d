package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.Set;

/**
 * Determines which events can be removed from the system streams in which consumer groups store
 * their checkpoints. The newest checkpoint must stay, or all events would be processed again.
 */
public final class CheckpointStreams {
    private static final Set<String> GROUP_EVENTS =
            Set.of(SystemStreamWriteGuard.GROUP_CHANGED, SystemStreamWriteGuard.GROUP_DELETED);

    private static final int KEPT_STATES = 4;

    /** Maximum number of states that one call reads. */
    private static final int MAX_OUTDATED = 500_000;

    private CheckpointStreams() {}

    /**
     * Returns the exclusive version up to which a group's stream can be trimmed: all states except
     * the newest few, but no event of a client. Keeping one state is not enough, because a lagging
     * node may read at an earlier end of the stream.
     */
    public static long trimmableEndVersion(Node node, StreamId streamId) throws IOException {
        EventReader reader = node.reader();
        PartitionKey key = streamId.defaultPartitionKey();
        long watermark = reader.watermark(node.partitioning().partitionOf(key));
        long[] end = {0};
        long[] base = {0};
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
                                    && GroupLoader.isValid(
                                            event, node.partitioning().partitionCount())) {
                                long next = CheckpointStreamNaming.baseVersionOf(event);
                                if (next > base[0]) { // the previous snapshot is a spare
                                    end[0] = Math.clamp(next + 1 - KEPT_STATES, 0, base[0]);
                                    base[0] = next;
                                }
                            }
                            return isState;
                        });
        return end[0];
    }

    /** Returns true if the event at a version of a group's stream deletes the group. */
    public static boolean isGroupDeletion(Node node, StreamId streamId, long version)
            throws IOException {
        PartitionKey key = streamId.defaultPartitionKey();
        return FirstEventReader.readFromStream(
                        node.reader(),
                        streamId,
                        key,
                        ScanRange.ascending(version, version),
                        node.reader().watermark(node.partitioning().partitionOf(key)),
                        event ->
                                event.payloadLengthBytes() == 0
                                        && new String(event.storedName(), UTF_8)
                                                .equals(SystemStreamWriteGuard.GROUP_DELETED))
                .orElse(false);
    }

    /** Frees the states that a node has cached for groups whose records are all trimmed. */
    public static void evictDeletedGroups(Node node) throws IOException {
        GroupCache.of(node).dropDeleted(node);
    }

    /** Returns true if one of a group's newest {@code count} records stems from failed streams. */
    public static boolean hasRetries(Node node, StreamId streamId, int count) throws IOException {
        PartitionKey key = streamId.defaultPartitionKey();
        boolean[] isFound = {false};
        var _ =
                node.reader()
                        .scanStream(
                                streamId,
                                key,
                                new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true),
                                count,
                                node.reader().watermark(node.partitioning().partitionOf(key)),
                                event -> {
                                    isFound[0] =
                                            CheckpointStreamNaming.baseVersionOf(event)
                                                            < event.streamVersion()
                                                    || GroupLoader.hasRejections(
                                                            event,
                                                            node.partitioning().partitionCount());
                                    return !isFound[0];
                                });
        return isFound[0];
    }
}
