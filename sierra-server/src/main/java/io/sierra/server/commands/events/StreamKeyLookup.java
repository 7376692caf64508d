package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventFieldCopier;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Finds the partition keys under which a stream id is in use. A lookup covers every partition, also
 * those on other nodes, and fails instead of returning an incomplete result. All methods block.
 */
final class StreamKeyLookup {
    private final Node node;

    private StreamKeyLookup(Node node) {
        this.node = node;
    }

    /**
     * Returns a lookup that sees every event that any node has acknowledged before this call.
     *
     * @throws CommandRejectedException if a partition has no quorum
     */
    static StreamKeyLookup current(Node node) throws IOException {
        CommandRejectedException.throwIfPresent(node.readBarrier(node.partitionIds()).join());
        KnownPartitionEndsCheck.requireAllOnline(node);
        return new StreamKeyLookup(node);
    }

    /** Returns the keys under which the stream has events, including erased ones. */
    List<PartitionKey> keysWithEvents(StreamId stream) throws IOException {
        return list(stream).stream().map(ListedStream::partitionKey).toList();
    }

    private List<ListedStream> list(StreamId stream) throws IOException {
        return new StreamListCursor(node, "", List.of(stream), _ -> true).toList();
    }

    /**
     * Returns the keys under which the stream was trimmed or deleted, and not erased since, so that
     * a restore can bring its contents back. Reads each partition that has tombstones.
     */
    List<PartitionKey> keysWithUnerasedTrims(StreamId stream) throws IOException {
        List<PartitionKey> keys = new ArrayList<>();
        if (node.features().contains(FormatFeatures.EXPIRED)) {
            for (ListedStream tombstones : list(Tombstone.STREAM)) {
                keyOfUnerasedTrim(stream, tombstones.partitionId()).ifPresent(keys::add);
            }
        }
        return keys;
    }

    private Optional<PartitionKey> keyOfUnerasedTrim(StreamId stream, int partitionId)
            throws IOException {
        EventReader reader = node.reader();
        long watermark = reader.watermark(partitionId);
        // The trim history belongs to the id and the partition, so any of its keys finds it.
        PartitionKey key = Tombstone.partitionKeyOf(partitionId);
        long number = reader.latestTrimMetadata(stream, key, watermark).previousNumber();
        if (number < 0) {
            return Optional.empty();
        }
        List<byte[]> payloads = new ArrayList<>();
        EventVisitor ofStream =
                event -> {
                    Tombstone tombstone = EventFieldCopier.tombstoneOf(event);
                    if (tombstone != null && tombstone.streamId().equals(stream)) {
                        payloads.add(EventFieldCopier.payloadOf(event));
                    }
                    return true;
                };
        while (number != ScanRange.NO_MORE) {
            ScanRange rest = ScanRange.ascending(number, Long.MAX_VALUE);
            number =
                    reader.scanStream(
                            Tombstone.STREAM, key, rest, Long.MAX_VALUE, watermark, ofStream);
        }
        return payloads.isEmpty() || isErasedSince(payloads)
                ? Optional.empty()
                : Optional.of(Tombstone.parsePartitionKey(payloads.getFirst()));
    }

    /** Returns true if an erasure covers the trim with which a stream's tombstones begin. */
    private static boolean isErasedSince(List<byte[]> payloads) throws IOException {
        long lastTrimmed = parse(payloads.getFirst()).lastVersion();
        for (byte[] payload : payloads) {
            Tombstone tombstone = parse(payload);
            if (tombstone.expiry() == null
                    && TombstonePayload.parseFromVersion(payload) == 0
                    && tombstone.lastVersion() >= lastTrimmed) {
                return true;
            }
        }
        return false;
    }

    private static Tombstone parse(byte[] payload) {
        return Objects.requireNonNull(Tombstone.parse(0, 0, 0, 0, payload));
    }
}
