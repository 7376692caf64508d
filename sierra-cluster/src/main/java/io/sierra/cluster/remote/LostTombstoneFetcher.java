package io.sierra.cluster.remote;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Fetches from other replicas the tombstones (records of erasures and trims) that a local bucket
 * has lost to corruption, and applies them, so that deleted events stay deleted (rule L8).
 * Thread-safe.
 */
final class LostTombstoneFetcher {
    private final BucketStore bucket;
    private final EventReader local;
    private final RemoteReadClient others;
    private final Map<Source, Position> positions = new ConcurrentHashMap<>();

    private record Source(int partitionId, int node) {}

    /** The next tombstone to read, and the exclusive end of the sequences that were searched. */
    private record Position(long version, long end) {}

    LostTombstoneFetcher(BucketStore bucket, EventReader local, RemoteReadClient others) {
        this.bucket = bucket;
        this.local = local;
        this.others = others;
    }

    /** Asks every node, because each may have other losses. Throws if any node does not answer. */
    void fetch(int partitionId, List<Integer> nodes) throws IOException {
        IOException failure = null;
        for (int node : nodes) {
            try {
                fetchFrom(new Source(partitionId, node));
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void fetchFrom(Source source) throws IOException {
        int id = source.partitionId;
        long end = local.watermark(id);
        Position position = positions.getOrDefault(source, new Position(0, 0));
        while (position.end < end) {
            long next = position.version;
            ReadRequest request =
                    new ReadRequest.StreamEvents(
                            new ReadRequest.PartitionBound(id, end),
                            Tombstone.STREAM,
                            Tombstone.partitionKeyOf(id),
                            new ScanRange(next, Long.MAX_VALUE, /* isBackwards= */ false),
                            Long.MAX_VALUE);
            try (ReadResponse.Found answer = others.readFrom(source.node, request)) {
                EventPage tombstone = new EventPage(answer.events());
                while (tombstone.next()) {
                    if (local.lostRange(id, tombstone.partitionSequence()) != null) {
                        bucket.applyTombstoneEarly(
                                id,
                                tombstone.streamVersion(),
                                tombstone.timestampNanos(),
                                payloadOf(tombstone));
                    }
                    next = tombstone.streamVersion() + 1;
                }
                position =
                        answer.value() == ScanRange.NO_MORE
                                ? new Position(next, end)
                                : new Position(answer.value(), position.end);
            }
            positions.put(source, position);
        }
    }
}
