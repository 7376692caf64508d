package io.sierra.storage.erase;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.FrameReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Order to erase events of a stream for good. It is stored as an event {@value #EVENT_NAME} of the
 * stream {@code $erased}, which each partition has for itself. So every replica and every backup
 * has it, and consumers can follow it.
 *
 * @param partitionId of the events, and of the order
 * @param number version of the order in {@code $erased}
 * @param segmentNumber of the order's frame: what it concerns is there or before
 * @param timeNanos of the order, since the Unix epoch
 * @param firstVersion of the events, inclusive
 * @param lastVersion inclusive
 * @param firstSequence of the events in the partition; others are between them
 * @param lastSequence inclusive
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
        long lastSequence) {
    /** Stream with the orders of a partition. */
    public static final StreamId STREAM = OwnStreams.ERASED;

    /** Name of an order. */
    public static final String EVENT_NAME = "StreamErased";

    /** Name that readers see in the place of an erased event's own one. */
    public static final String ERASED_NAME = "$erased";

    private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
    private static final JsonFactory JSON = new JsonFactory();
    private static final String STREAM_FIELD = "stream";
    private static final String KEY_FIELD = "partition_key";
    private static final String FIRST_VERSION_FIELD = "first_version";
    private static final String LAST_VERSION_FIELD = "last_version";
    private static final String FIRST_SEQUENCE_FIELD = "first_sequence";
    private static final String LAST_SEQUENCE_FIELD = "last_sequence";
    private static final String USER_FIELD = "user";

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

    /**
     * Text of an order.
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
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            json.writeStringField(STREAM_FIELD, streamId.toString());
            json.writeStringField(KEY_FIELD, partitionKey.toString());
            json.writeNumberField(FIRST_VERSION_FIELD, firstVersion);
            json.writeNumberField(LAST_VERSION_FIELD, lastVersion);
            json.writeNumberField(FIRST_SEQUENCE_FIELD, firstSequence);
            json.writeNumberField(LAST_SEQUENCE_FIELD, lastSequence);
            if (user != null) {
                json.writeStringField(USER_FIELD, user);
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // nothing is written to a disk
        }
        return text.toByteArray();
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
            Map<String, String> fields = fields(payload);
            return new Erasure(
                    partitionId,
                    number,
                    segmentNumber,
                    timeNanos,
                    StreamId.of(String.valueOf(fields.get(STREAM_FIELD))),
                    numberIn(fields, FIRST_VERSION_FIELD),
                    numberIn(fields, LAST_VERSION_FIELD),
                    numberIn(fields, FIRST_SEQUENCE_FIELD),
                    numberIn(fields, LAST_SEQUENCE_FIELD));
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "event {} of {} in partition {} is no order to erase: {}",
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
                lastSequence);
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
                lastSequence);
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
                Math.min(lastSequence, endSequence - 1));
    }

    private static long numberIn(Map<String, String> fields, String name) {
        return Long.parseLong(String.valueOf(fields.get(name)));
    }

    /** Partition key of the stream in the text of an order. */
    public static PartitionKey keyIn(byte[] payload) throws IOException {
        return PartitionKey.of(UUID.fromString(String.valueOf(fields(payload).get(KEY_FIELD))));
    }

    private static Map<String, String> fields(byte[] payload) throws IOException {
        Map<String, String> fields = new HashMap<>();
        try (JsonParser json = JSON.createParser(new String(payload, StandardCharsets.UTF_8))) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("its payload is no object");
            }
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                json.nextToken();
                fields.put(name, json.getText());
                json.skipChildren();
            }
        }
        return fields;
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
