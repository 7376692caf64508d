package io.sierra.storage.erase;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A tombstone: a record that deletes a range of events. It either erases their payload and
 * metadata, or makes the events expire entirely. A tombstone is stored as an event in its
 * partition's {@code $erased} stream, so every replica and backup has it, and consumers can
 * subscribe to it.
 *
 * @param partitionId partition of the tombstone and of the events that it covers
 * @param number version of the tombstone in {@code $erased}
 * @param segmentNumber segment of the tombstone; the covered events are in it or earlier
 * @param timeNanos timestamp of the tombstone, since the Unix epoch
 * @param firstVersion first covered stream version
 * @param lastVersion last covered stream version, inclusive
 * @param firstSequence partition sequence of the first covered event
 * @param lastSequence partition sequence of the last covered event, inclusive
 * @param expiry null if the events are erased but keep their positions. For a prefix expiry, the
 *     stream is {@link #STREAM} and the version range is empty
 * @param isDeliverable true if a consumer that started before this trim still receives its events
 *     until compaction, except those of {@link DisposableStreams}
 */
public record Tombstone(
        int partitionId,
        long number,
        int segmentNumber,
        long timeNanos,
        StreamId streamId,
        long firstVersion,
        long lastVersion,
        long firstSequence,
        long lastSequence,
        @Nullable Expiry expiry,
        boolean isDeliverable) {
    /** The system stream that holds a partition's tombstones. */
    public static final StreamId STREAM = SystemStreams.ERASED;

    /** Event name of a tombstone that erases events. */
    public static final String EVENT_NAME = "StreamErased";

    /** The name that readers see instead of an erased event's original name. */
    public static final String ERASED_NAME = "$erased";

    private static final Logger LOG = LoggerFactory.getLogger(Tombstone.class);

    private static final byte[] TRIM_NAME = Expiry.Trim.EVENT_NAME.getBytes(StandardCharsets.UTF_8);
    private static final byte[] PREFIX_NAME =
            Expiry.Prefix.EVENT_NAME.getBytes(StandardCharsets.UTF_8);

    /** Creates a tombstone that is not deliverable. */
    public Tombstone(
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
                expiry,
                /* isDeliverable= */ false);
    }

    /** Returns the partition key of a partition's tombstones, which differs for each partition. */
    public static PartitionKey partitionKeyOf(int partitionId) {
        return SystemStreams.keyOfOrders(partitionId);
    }

    public static boolean isTombstone(int partitionId, PartitionKey key, NewEvent event) {
        return event.streamId().lengthBytes() == STREAM.lengthBytes()
                && event.streamId().equals(STREAM)
                && key.equals(partitionKeyOf(partitionId));
    }

    public static boolean isErasure(int partitionId, PartitionKey key, NewEvent event) {
        return isTombstone(partitionId, key, event) && !isExpiry(event);
    }

    /** Returns true if the tombstone makes events expire, false if it erases them. */
    public static boolean isExpiry(NewEvent tombstone) {
        return Arrays.equals(tombstone.name(), TRIM_NAME)
                || Arrays.equals(tombstone.name(), PREFIX_NAME);
    }

    public String eventName() {
        return switch (expiry) {
            case null -> EVENT_NAME;
            case Expiry.Trim _ -> Expiry.Trim.EVENT_NAME;
            case Expiry.Prefix _ -> Expiry.Prefix.EVENT_NAME;
        };
    }

    /**
     * Like {@link #parseEffective}, for a frame. Returns null if the frame has no tombstone.
     * Rewinds the reader to before the first event.
     */
    public static @Nullable Tombstone readFrom(FrameReader frame) {
        frame.rewindEvents();
        Tombstone found = null;
        if (frame.kind().hasEvents()
                && frame.eventCount() == 1
                && frame.nextEvent()
                && frame.hasStreamId(STREAM.utf8())
                && frame.hasPartitionKey(partitionKeyOf(frame.partitionId()))) {
            found =
                    parseEffective(
                            frame.partitionId(),
                            frame.streamVersion(),
                            frame.segment().segmentNumber(),
                            frame.timestampNanos(),
                            frame.payloadBytes());
        }
        frame.rewindEvents();
        return found;
    }

    /**
     * Like {@link #parse}, with the range that a store applies. The payload of an erasure lists
     * only readable events, but the erasure also covers the requested events that are trimmed,
     * which a consumer could otherwise receive until compaction.
     */
    public static @Nullable Tombstone parseEffective(
            int partitionId, long number, int segmentNumber, long timeNanos, byte[] payload) {
        Tombstone parsed = parse(partitionId, number, segmentNumber, timeNanos, payload);
        if (parsed == null
                || parsed.expiry != null
                || DisposableStreams.isDisposable(parsed.streamId)) {
            return parsed;
        }
        try {
            return TombstonePayload.extendToRequestedRange(parsed, payload);
        } catch (IOException | NumberFormatException _) {
            return parsed; // the field is optional
        }
    }

    /** Parses a tombstone's payload. Returns null if invalid, as for an old client event. */
    public static @Nullable Tombstone parse(
            int partitionId, long number, int segmentNumber, long timeNanos, byte[] payload) {
        try {
            TombstonePayload fields = TombstonePayload.read(payload);
            Expiry expiry = fields.expiry();
            boolean hasStream = !(expiry instanceof Expiry.Prefix);
            return new Tombstone(
                    partitionId,
                    number,
                    segmentNumber,
                    timeNanos,
                    hasStream ? StreamId.of(fields.text(TombstonePayload.STREAM)) : STREAM,
                    hasStream ? fields.number(TombstonePayload.FIRST_VERSION) : 0,
                    hasStream ? fields.number(TombstonePayload.LAST_VERSION) : -1,
                    fields.number(TombstonePayload.FIRST_SEQUENCE),
                    fields.number(TombstonePayload.LAST_SEQUENCE),
                    expiry,
                    expiry != null && fields.isDeliverable());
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

    public Tombstone withSegmentNumber(int newSegmentNumber) {
        return new Tombstone(
                partitionId,
                number,
                newSegmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                lastSequence,
                expiry,
                isDeliverable);
    }

    public Tombstone withNumber(long newNumber) {
        return new Tombstone(
                partitionId,
                newNumber,
                segmentNumber,
                timeNanos,
                streamId,
                firstVersion,
                lastVersion,
                firstSequence,
                lastSequence,
                expiry,
                isDeliverable);
    }

    /** Returns a copy that covers only the events before {@code endSequence}. */
    public Tombstone withEndSequence(long endSequence) {
        return new Tombstone(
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
                        : expiry,
                isDeliverable);
    }

    public long timeMillis() {
        return TimeUnit.NANOSECONDS.toMillis(timeNanos);
    }

    /** Returns true if a consumer with this start still receives the events of this trim. */
    public boolean isDeliveredSince(long startMillis) {
        return isDeliverable && timeMillis() >= startMillis;
    }

    /** Returns true if this tombstone deletes its stream, which ends the stream generation. */
    public boolean deletesStream() {
        return expiry instanceof Expiry.Trim trim && trim.isAll();
    }

    /** Splits this tombstone into one per stream: its own, and possibly the snapshot stream. */
    public List<Tombstone> splitByStream() {
        if (!(expiry instanceof Expiry.Trim trim) || trim.snapshotsEnd() == 0) {
            return expiry instanceof Expiry.Prefix ? List.of() : List.of(this);
        }
        StreamId snapshots =
                Objects.requireNonNull(SnapshotStreamNaming.snapshotStreamOf(streamId));
        return List.of(
                this,
                new Tombstone(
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

    /**
     * Returns true if this trim removes only the server's records. The server removes deadline
     * records by prefix; a single such stream can be an application's.
     */
    public boolean coversOnlySystemRecords() {
        return expiry instanceof Expiry.Prefix prefix
                ? SystemStreamKind.of(prefix.prefix()) == SystemStreamKind.DEADLINE
                : RejectionReasonRecord.isStream(streamId)
                        || SystemStreamKind.Reader.FEED.omits(
                                SystemStreamKind.ofReserved(streamId.toString()));
    }

    public boolean mayCoverStream(StreamId stream) {
        return expiry instanceof Expiry.Prefix prefix
                ? new StreamPrefixTombstoneMatcher(this, prefix).covers(stream)
                : splitByStream().stream().anyMatch(tombstone -> tombstone.streamId.equals(stream));
    }

    /** Extracts the stream's partition key from a tombstone's payload. */
    public static PartitionKey parsePartitionKey(byte[] payload) throws IOException {
        return PartitionKey.of(
                UUID.fromString(TombstonePayload.read(payload).text(TombstonePayload.KEY)));
    }

    public boolean covers(FrameReader event) {
        StreamId stream = event.streamId();
        long sequence = event.partitionSequence();
        if (expiry instanceof Expiry.Prefix prefix) {
            return event.partitionId() == partitionId
                    && new StreamPrefixTombstoneMatcher(this, prefix).concerns(stream, sequence);
        }
        for (Tombstone part : splitByStream()) {
            if (part.streamId.equals(stream)
                    && part.concerns(event.partitionId(), event.streamVersion(), sequence)) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if this tombstone covers the given event of its stream. */
    boolean concerns(int ofPartition, long version, long sequence) {
        return ofPartition == partitionId
                && firstVersion <= version
                && version <= lastVersion
                // A diverged log may have a different event with this version.
                && firstSequence <= sequence
                && sequence <= lastSequence;
    }
}
