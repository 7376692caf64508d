package io.sierra.server.commands.feed;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.consumers.feed.FeedEventEncoder;
import io.sierra.server.commands.EventJsonEncoder;
import io.sierra.server.resp.EventReplies;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.Arrays;

/** Encodes the events of an {@code EFEED} reply as RESP maps, arrays or JSON. Not thread-safe. */
public final class RespFeedEventEncoder extends FeedEventEncoder {
    private final EventReplyFormat fields;
    private final ByteBuf scratch = Unpooled.buffer(0);
    private final RespWriter scratchWriter;
    private long escapeBytes;

    public RespFeedEventEncoder(EventReplyFormat fields, RespVersion version) {
        this(fields, version, /* partitionCount= */ 1);
    }

    RespFeedEventEncoder(EventReplyFormat fields, RespVersion version, int partitionCount) {
        super(partitionCount);
        this.fields = fields;
        this.scratchWriter = new RespWriter(scratch, version);
    }

    static void write(EventView event, EventReplyFormat fields, RespWriter writer) {
        if (fields.isJson()) {
            writer.writeFrames(EventJsonEncoder.forCurrentThread().encodeEvent(event, writer));
        } else {
            EventReplies.writeEvent(event, fields, writer);
        }
    }

    @Override
    protected byte[] encode(EventView event) {
        ByteBuf encoded;
        if (fields.isJson()) {
            EventJsonEncoder json = EventJsonEncoder.forCurrentThread();
            encoded = json.encodeEvent(event, scratchWriter).bytes();
            escapeBytes = json.lastEscapeOverheadBytes();
        } else {
            encoded = scratch.clear();
            EventReplies.writeEvent(event, fields, scratchWriter);
        }
        return Arrays.copyOf(encoded.array(), encoded.writerIndex());
    }

    @Override
    protected void skip(EventView event) {
        escapeBytes =
                fields.isJson()
                        ? EventJsonEncoder.forCurrentThread().escapeOverheadBytes(event)
                        : 0;
    }

    @Override
    public long lastEscapeOverheadBytes() {
        return escapeBytes;
    }
}
