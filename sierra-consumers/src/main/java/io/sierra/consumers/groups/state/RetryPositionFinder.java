package io.sierra.consumers.groups.state;

import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import java.io.IOException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Locates, in the stream index, the event at which a consumer group resumes a failed stream. A
 * lookup needs the stream's partition key and a version. A group does not store the key, and the
 * stored version can be too high after a data loss, so this class can search for both.
 *
 * @param watermark the partition's watermark, as of which all reads take place
 */
public record RetryPositionFinder(
        Node node, EventReader reader, int partitionId, FailedStream stream, long watermark) {
    /**
     * Returns the key that the stream's id implies, or null if that key is in another partition.
     */
    public @Nullable PartitionKey defaultPartitionKey() {
        PartitionKey key = node.keyRule().keyOf(StreamId.of(stream.id()));
        return node.partitioning().partitionOf(key) == partitionId ? key : null;
    }

    /** Returns the stream's last version, or -1 if the stream has another key. */
    public long lastVersion(PartitionKey key) throws IOException {
        return reader.streamVersion(StreamId.of(stream.id()), key, watermark);
    }

    /**
     * Searches the partition for a key that a client has chosen. One of the stream's events is next
     * to the cursor, unless the stream has been trimmed.
     *
     * @param others receives the events of other streams, and returns false to end the search
     * @param onPause receives the sequence at which the search has ended among expired events
     * @return null if the search has found none of the stream's events before {@code end}
     */
    public @Nullable PartitionKey searchPartitionKey(
            long end, EventVisitor others, LongConsumer onPause) throws IOException {
        KeySearch search = new KeySearch(StreamId.of(stream.id()), others);
        ScanSkipBudget skips = new ScanSkipBudget();
        long from = Math.max(0, stream.sequence() - 1);
        while (search.continues && from != ScanRange.NO_MORE && from < end) {
            if (skips.isExhausted()) {
                onPause.accept(from);
                break;
            }
            long count = Math.max(2, from - stream.sequence());
            from =
                    reader.scanPartition(
                            partitionId,
                            ScanRange.ascending(from, end - 1),
                            count,
                            watermark,
                            ScanSkipPolicy.NONE.withBudget(skips),
                            search);
        }
        return search.key;
    }

    /**
     * Returns a version from which a scan misses no event at or after the cursor. After an accepted
     * loss, new events may reuse the versions before the stored version.
     */
    public long safeStartVersion(PartitionKey key) throws IOException {
        StreamId id = StreamId.of(stream.id());
        VersionSearch search = new VersionSearch(stream);
        long last = stream.version() - 1;
        while (search.continues && last >= 0 && last != ScanRange.NO_MORE) {
            ScanRange earlier = new ScanRange(0, last, /* isBackwards= */ true);
            last = reader.scanStream(id, key, earlier, /* count= */ 1, watermark, search);
        }
        return search.version;
    }

    private static final class KeySearch implements EventVisitor {
        private final StreamId id;
        private final EventVisitor others;
        private @Nullable PartitionKey key;
        private boolean continues = true;

        KeySearch(StreamId id, EventVisitor others) {
            this.id = id;
            this.others = others;
        }

        @Override
        public boolean onEvent(EventView event) {
            if (streamIdOf(event).equals(id)) {
                key = partitionKeyOf(event);
            }
            continues = key == null && others.onEvent(event);
            return continues;
        }
    }

    private static final class VersionSearch implements EventVisitor {
        private final long cursor;
        private long version;
        private boolean continues = true;

        VersionSearch(FailedStream stream) {
            this.cursor = stream.sequence();
            this.version = stream.version();
        }

        @Override
        public boolean onEvent(EventView event) {
            continues = event.partitionSequence() >= cursor;
            if (continues) {
                version = event.streamVersion();
            }
            return continues;
        }
    }
}
