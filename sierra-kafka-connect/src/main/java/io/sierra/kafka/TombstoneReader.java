package io.sierra.kafka;

import io.sierra.client.SierraClient;
import io.sierra.client.internal.projection.MissedExpiredEventDetector;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * Reads the tombstones (deletion records) of one store partition, from which the connector learns
 * which events have expired. A user without permission sees none. Not thread-safe.
 */
final class TombstoneReader implements MissedExpiredEventDetector.Tombstones {
    private static final String STREAM = SystemStreamKind.ERASED.id();
    private static final int PAGE_EVENTS = 500;

    private final SierraClient client;
    private final String partitionKey;
    private final SourceFilter filter;

    /** The first version of the tombstone stream that no complete scan has passed. */
    private long unreadVersion;

    private long expiredEnd;

    TombstoneReader(SierraClient client, int partition, SourceFilter filter) {
        this.client = client;
        this.partitionKey = SystemStreams.keyOfOrders(partition).toString();
        this.filter = filter;
    }

    /** Returns the sequence after the last expired event of any application stream. */
    long expiredEnd() {
        return expiredEnd;
    }

    @Override
    public void scan(long start, Consumer<StoredEvent> visitor)
            throws InterruptedException, ExecutionException {
        try {
            // ESVER also makes a follower catch up, in case another node has returned the page.
            if (lastVersionOf(STREAM, partitionKey) instanceof RespValue.Int version) {
                scanBackward(version.value(), start, visitor);
                unreadVersion = version.value() + 1;
            }
        } catch (ExecutionException e) {
            if (!StoreErrorTranslator.isForbidden(e.getCause())) {
                throw e;
            }
        }
    }

    private void scanBackward(long lastVersion, long start, Consumer<StoredEvent> visitor)
            throws InterruptedException, ExecutionException {
        long version = lastVersion;
        while (version >= unreadVersion) {
            long count = Math.min(PAGE_EVENTS, version + 1 - unreadVersion);
            List<FeedEvent> page = readBackward(STREAM, partitionKey, version, count);
            for (FeedEvent tombstone : page) {
                if (tombstone.sequence() < start) {
                    return;
                }
                visit(tombstone, visitor);
            }
            version = page.isEmpty() ? -1 : page.get(page.size() - 1).version() - 1;
        }
    }

    private void visit(FeedEvent tombstone, Consumer<StoredEvent> visitor)
            throws InterruptedException, ExecutionException {
        Map<String, String> fields = tombstone.payloadFields();
        String stream = fields.getOrDefault("stream", "");
        if (tombstone.name().equals("StreamErased")
                || SystemStreamKind.isReserved(stream)
                || SystemStreamKind.of(fields.getOrDefault("prefix", "")) != null) {
            return;
        }
        long eventsEnd = Long.parseLong(fields.getOrDefault("last_sequence", "-1")) + 1;
        long snapshotsEnd = Long.parseLong(fields.getOrDefault("snapshots_end", "0"));
        expiredEnd = Math.max(expiredEnd, Math.max(eventsEnd, snapshotsEnd));
        if (!Receipts.isUnderPrefix(fields.getOrDefault("prefix", stream))
                && !holdsSnapshots(stream, fields.getOrDefault("partition_key", ""))) {
            visitor.accept(tombstone.toStoredEvent());
        }
    }

    /**
     * Tells old snapshots from the events of a selected tilde stream: by the name of the last event
     * or, if that event is deleted, by the stream to which the snapshots would belong.
     */
    private boolean holdsSnapshots(String stream, String key)
            throws InterruptedException, ExecutionException {
        if (!filter.hasTildeStreams()
                || !SnapshotStreams.isSnapshotStream(stream)
                || !filter.prefixes().match(stream)) {
            return false;
        }
        List<FeedEvent> last = readBackward(stream, key, "+", /* count= */ 1);
        if (!last.isEmpty() && !last.get(0).isErased()) {
            return SnapshotStreams.isSnapshot(stream, last.get(0).name());
        }
        String owner = stream.substring(0, stream.length() - SnapshotStreams.SUFFIX.length());
        return filter.prefixes().match(owner) && lastVersionOf(owner, key) instanceof RespValue.Int;
    }

    private RespValue lastVersionOf(String stream, String key)
            throws InterruptedException, ExecutionException {
        return client.command("ESVER", stream, "PARTITION_KEY", key).get();
    }

    private List<FeedEvent> readBackward(String stream, String key, Object version, long count)
            throws InterruptedException, ExecutionException {
        List<Object> words = new ArrayList<>(List.of(stream, version, "-", "PARTITION_KEY", key));
        words.addAll(List.of("COUNT", count, "FIELDS", FeedEvent.FIELDS.size()));
        words.addAll(FeedEvent.FIELDS);
        words.add("CONSISTENT"); // also on a node with local reads
        return FeedPage.eventsOf(client.command("ESCAN", words.toArray()).get());
    }
}
