package io.sierra.consumers.feed;

import static io.sierra.storage.read.EventFieldCopier.streamIdBytesOf;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.stream.IntStream;

/**
 * The sequence, time and ids of an event, without its data. The feed merges partitions by comparing
 * these headers.
 *
 * @param sizeBytes an estimate of the event's size in a reply
 * @param isSelected true if the event passes the filter and the permissions
 * @param isSkippedState true for an undelivered record of users, policies or checkpoints
 */
public record FeedEventHeader(
        long sequence,
        long timestampNanos,
        long idHigh,
        long idLow,
        long transactionHigh,
        long transactionLow,
        long sizeBytes,
        boolean isSelected,
        boolean isSkippedState) {
    /** Upper bound on the encoded size of an event's fixed-length fields. */
    public static final int FIXED_BYTES = 512;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Returns the header of an event that the page does not deliver. */
    static FeedEventHeader of(EventView event) {
        return create(event, /* isSelected= */ false, /* extraBytes= */ 0);
    }

    /** Returns the header of an event that the page delivers if it has room. */
    public static FeedEventHeader ofSelected(EventView event, long escapeBytes) {
        return create(event, /* isSelected= */ true, escapeBytes);
    }

    private static FeedEventHeader create(EventView event, boolean isSelected, long extraBytes) {
        return new FeedEventHeader(
                event.partitionSequence(),
                event.timestampNanos(),
                event.eventIdMostSignificantBits(),
                event.eventIdLeastSignificantBits(),
                event.transactionIdMostSignificantBits(),
                event.transactionIdLeastSignificantBits(),
                FIXED_BYTES
                        + extraBytes
                        + event.streamIdLengthBytes()
                        + event.nameLengthBytes()
                        + event.metadataLengthBytes()
                        + event.payloadLengthBytes(),
                isSelected,
                !isSelected && isState(event));
    }

    private static boolean isState(EventView event) {
        return SystemStreamKind.isState(streamIdBytesOf(event), event.streamIdLengthBytes());
    }

    /** Returns the hash of the event before a position; unknown if that event has expired. */
    static int hashBefore(EventReader reader, int partitionId, long position) throws IOException {
        if (position <= 0) {
            return EventHash.UNKNOWN;
        }
        ScanRange previous = ScanRange.ascending(position - 1, position - 1);
        return FirstEventReader.readFromPartition(
                        reader, partitionId, previous, position, event -> of(event).hash())
                .orElse(EventHash.UNKNOWN);
    }

    /** Announces {@link #hashBefore} for some partitions, given the positions by partition id. */
    static void prefetchHashes(NodeReader reader, long[] positions, IntStream partitionIds)
            throws IOException {
        reader.prefetch(
                partitionIds
                        .filter(id -> positions[id] > 0)
                        .mapToObj(id -> PartitionScan.of(id, positions[id] - 1, positions[id])),
                /* events= */ 0,
                IndexQuery.ALL);
    }

    int hash() {
        return EventHash.of(idHigh, idLow, Math.floorDiv(timestampNanos, NANOS_PER_MILLI));
    }

    /** Returns true if the server assigned the time. */
    boolean hasServerTime() {
        return SubMillisecondTimestamp.isAssigned(timestampNanos);
    }

    boolean isInTransactionOf(FeedEventHeader other) {
        return transactionHigh == other.transactionHigh && transactionLow == other.transactionLow;
    }
}
