package io.sierra.storage.erase;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.SnapshotStreams;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Order to erase events for good, or to let them expire. It is stored as an event of the stream
 * {@code $erased}, which each partition has for itself. So every replica and every backup has it,
 * and consumers can follow it.
 *
 * @param partitionId of the events, and of the order
 * @param number version of the order in {@code $erased}
 * @param segmentNumber of the order's frame: what it concerns is there or before
 * @param timeNanos of the order, since the Unix epoch
 * @param firstVersion of the events, inclusive
 * @param lastVersion inclusive
 * @param firstSequence of the events in the partition; others are between them
 * @param lastSequence inclusive
 * @param expiry null unless the events expire: then nobody sees them at all. With a prefix, the
 *     stream is {@link #STREAM}, with no versions
 */
public record Erasure(
        int partitionId,
        long number,
        int segmentNumber,
        long timeNanos,
        StreamId streamId,
        long firstVersion,
        long lastVersion,
        long firstSequence,
        long lastSequence,
        @Nullable Expiry expiry) {
    /** Stream with the orders of a partition. */
    public static final StreamId STREAM = OwnStreams.ERASED;

    /** Name of an order to erase. */
    public static final String EVENT_NAME = "StreamErased";

    /** Name that readers see in the place of an erased event's own one. */
    public static final String ERASED_NAME = "$erased";

    private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);

    private static final byte[] TRIM_NAME = Expiry.Trim.EVENT_NAME.getBytes(StandardCharsets.UTF_8);
    private static final byte[] PREFIX_NAME =
            Expiry.Prefix.EVENT_NAME.getBytes(StandardCharsets.UTF_8);

    /** An order to erase. */
    public Erasure(
            int partitionId,
            long number,
            int segmentNumber,
            long timeNanos,
            StreamId streamId,
            long firstVersion,
            long lastVersion,
            long firstSequence,
            long lastSequence) {
        this(
                partitionId,
                number,
                segmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                lastSequence,
                /* expiry= */ null);
    }

    /** Partition key of the orders of a partition, which no other partition has. */
    public static PartitionKey keyOf(int partitionId) {
        return OwnStreams.keyOfOrders(partitionId);
    }

    /** Whether this is the partition key of a partition's orders. */
    public static boolean isKeyOfOrders(PartitionKey key) {
        return OwnStreams.isKeyOfOrders(key);
    }

    /** Whether an event belongs to the orders of a partition. */
    public static boolean isOrder(int partitionId, PartitionKey key, NewEvent event) {
        return event.streamId().lengthBytes() == STREAM.lengthBytes()
                && event.streamId().equals(STREAM)
                && key.equals(keyOf(partitionId));
    }

    /** Whether an order lets events expire. */
    public static boolean isOrderToExpire(NewEvent order) {
        return Arrays.equals(order.name(), TRIM_NAME) || Arrays.equals(order.name(), PREFIX_NAME);
    }

    /** Name of the event that has this order. */
    public String eventName() {
        return switch (expiry) {
            case null -> EVENT_NAME;
            case Expiry.Trim _ -> Expiry.Trim.EVENT_NAME;
            case Expiry.Prefix _ -> Expiry.Prefix.EVENT_NAME;
        };
    }

    /**
     * Text of an order to erase.
     *
     * @param user who gives it; null if users have no names
     */
    public static byte[] payload(
            StreamId streamId,
            PartitionKey partitionKey,
            long firstVersion,
            long lastVersion,
            long firstSequence,
            long lastSequence,
            @Nullable String user) {
        Erasure order =
                new Erasure(
                        0,
                        0,
                        0,
                        0,
                        streamId,
                        firstVersion,
                        lastVersion,
                        firstSequence,
                        lastSequence);
        return OrderFields.write(order, partitionKey, user);
    }

    /** The order in a frame; null if it holds none. Moves before the first event. */
    public static @Nullable Erasure in(FrameReader frame) {
        frame.rewindEvents();
        Erasure found = null;
        if (frame.kind().hasEvents()
                && frame.eventCount() == 1
                && frame.nextEvent()
                && frame.hasStreamId(STREAM.utf8())
                && frame.hasPartitionKey(keyOf(frame.partitionId()))) {
            byte[] payload = new byte[frame.payloadLengthBytes()];
            frame.copyPayload(payload, 0);
            found =
                    parse(
                            frame.partitionId(),
                            frame.streamVersion(),
                            frame.segment().segmentNumber(),
                            frame.timestampNanos(),
                            payload);
        }
        frame.rewindEvents();
        return found;
    }

    /** The order with this text; null if it is none: somebody may have used the stream before. */
    public static @Nullable Erasure parse(
            int partitionId, long number, int segmentNumber, long timeNanos, byte[] payload) {
        try {
            OrderFields fields = OrderFields.read(payload);
            Expiry expiry = fields.expiry();
            boolean hasStream = !(expiry instanceof Expiry.Prefix);
            return new Erasure(
                    partitionId,
                    number,
                    segmentNumber,
                    timeNanos,
                    hasStream ? StreamId.of(fields.text(OrderFields.STREAM)) : STREAM,
                    hasStream ? fields.number(OrderFields.FIRST_VERSION) : 0,
                    hasStream ? fields.number(OrderFields.LAST_VERSION) : -1,
                    fields.number(OrderFields.FIRST_SEQUENCE),
                    fields.number(OrderFields.LAST_SEQUENCE),
                    expiry);
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "event {} of {} in partition {} is not a valid tombstone: {}",
                    number,
                    STREAM,
                    partitionId,
                    e.getMessage());
            return null;
        }
    }

    /** The same order, with its frame in another segment. */
    public Erasure inSegment(int newSegmentNumber) {
        return new Erasure(
                partitionId,
                number,
                newSegmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                lastSequence,
                expiry);
    }

    /** The same order under another number. */
    public Erasure withNumber(long newNumber) {
        return new Erasure(
                partitionId,
                newNumber,
                segmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                lastSequence,
                expiry);
    }

    /** The same order for the events before this sequence alone. */
    public Erasure before(long endSequence) {
        return new Erasure(
                partitionId,
                number,
                segmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                Math.min(lastSequence, endSequence - 1),
                expiry instanceof Expiry.Trim(boolean isAll, long snapshotsEnd)
                        ? new Expiry.Trim(isAll, Math.min(snapshotsEnd, endSequence))
                        : expiry);
    }

    /** Whether the next event of its stream begins a new life. */
    public boolean endsLife() {
        return expiry instanceof Expiry.Trim trim && trim.isAll();
    }

    /** The order as one for each stream that it names: its own, and maybe that of the snapshots. */
    public List<Erasure> byStream() {
        if (!(expiry instanceof Expiry.Trim trim) || trim.snapshotsEnd() == 0) {
            return expiry instanceof Expiry.Prefix ? List.of() : List.of(this);
        }
        StreamId snapshots = Objects.requireNonNull(SnapshotStreams.of(streamId));
        return List.of(
                this,
                new Erasure(
                        partitionId,
                        number,
                        segmentNumber,
                        timeNanos,
                        snapshots,
                        /* firstVersion= */ 0,
                        Long.MAX_VALUE,
                        /* firstSequence= */ 0,
                        trim.snapshotsEnd() - 1,
                        expiry));
    }

    /** Whether it may concern events of a stream. */
    public boolean isAbout(StreamId stream) {
        return expiry instanceof Expiry.Prefix prefix
                ? new PrefixOrder(this, prefix).covers(stream)
                : byStream().stream().anyMatch(order -> order.streamId.equals(stream));
    }

    /** Partition key of the stream in the text of an order. */
    public static PartitionKey keyIn(byte[] payload) throws IOException {
        return PartitionKey.of(UUID.fromString(OrderFields.read(payload).text(OrderFields.KEY)));
    }

    /** Whether it erases an event of its stream. */
    boolean concerns(int ofPartition, long version, long sequence) {
        return ofPartition == partitionId
                && firstVersion <= version
                && version <= lastVersion
                // A copy of another history may have another event of this version.
                && firstSequence <= sequence
                && sequence <= lastSequence;
    }
}
