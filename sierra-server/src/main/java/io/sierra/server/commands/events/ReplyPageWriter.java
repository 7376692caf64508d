package io.sierra.server.commands.events;

import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.EventReplyFormat.Field;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import java.util.function.ToLongFunction;

/** Encodes events into one page of a reply until the page reaches its size limit. */
public class ReplyPageWriter implements EventVisitor {
    /** Upper bound on the encoded size of an event's fixed-length fields, in RESP2 or RESP3. */
    private static final int FIXED_PARTS_BYTES = 512;

    private final RespBuffer events;
    private final RespWriter writer;
    private final int maxBytes;
    private final ToLongFunction<EventView> position;
    private final int previewBytes;
    private final EventReplyFormat fields;
    private final int maxMetadataBytes;
    private final int maxPayloadBytes;
    private int count;
    private long firstOmitted = ScanRange.NO_MORE;

    public ReplyPageWriter(
            RespBuffer events,
            RespVersion version,
            int maxBytes,
            int longFromBytes,
            EventReplyFormat fields) {
        this(
                events,
                version,
                maxBytes,
                longFromBytes,
                EventView::partitionSequence,
                ScanRequest.WHOLE,
                fields);
    }

    /**
     * Creates an empty page.
     *
     * @param position returns an event's position (version or sequence) in the scanned range
     * @param previewBytes length at which metadata and payload are truncated, or {@link
     *     ScanRequest#WHOLE}
     */
    ReplyPageWriter(
            RespBuffer events,
            RespVersion version,
            int maxBytes,
            int longFromBytes,
            ToLongFunction<EventView> position,
            int previewBytes,
            EventReplyFormat fields) {
        this.events = events;
        this.writer = new RespWriter(events, version, longFromBytes);
        this.maxBytes = maxBytes;
        this.position = position;
        this.previewBytes = previewBytes;
        this.fields = fields;
        int shownBytes = previewBytes == ScanRequest.WHOLE ? Integer.MAX_VALUE : previewBytes;
        this.maxMetadataBytes = fields.includes(Field.METADATA) ? shownBytes : 0;
        this.maxPayloadBytes = fields.includes(Field.PAYLOAD) ? shownBytes : 0;
    }

    @Override
    public final boolean onEvent(EventView event) {
        if (count > 0 && events.lengthBytes() + lengthBytes(event) > maxBytes) {
            firstOmitted = position.applyAsLong(event);
            return false;
        }
        write(event, writer);
        count++;
        return true;
    }

    protected void write(EventView event, RespWriter out) {
        if (fields.isJson()) {
            if (count > 0) {
                events.bytes().writeByte(',');
            }
            out.writeFrames(EventJsonEncoder.forCurrentThread().encodeEvent(event, out));
        } else if (previewBytes == ScanRequest.WHOLE) {
            EventReplies.writeEvent(event, fields, out);
        } else {
            EventReplies.writePreview(event, previewBytes, out);
        }
    }

    public final int eventCount() {
        return count;
    }

    /** Returns true if an event was omitted because the page is full. */
    public final boolean isTruncated() {
        return firstOmitted != ScanRange.NO_MORE;
    }

    /** Returns the position of the first omitted event, or {@link ScanRange#NO_MORE}. */
    final long firstOmitted() {
        return firstOmitted;
    }

    private long lengthBytes(EventView event) {
        return (long) FIXED_PARTS_BYTES
                + event.streamIdLengthBytes()
                + event.nameLengthBytes()
                + (fields.isJson()
                        ? EventJsonEncoder.forCurrentThread().escapeOverheadBytes(event)
                        : 0)
                + Math.min(event.metadataLengthBytes(), maxMetadataBytes)
                + Math.min(event.payloadLengthBytes(), maxPayloadBytes);
    }
}
