package io.sierra.server.commands.events;

import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.RedisEntryReplies;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;

/** Encodes a page of events as Redis Streams entries. */
public final class RedisEntryPageWriter extends ReplyPageWriter {
    public RedisEntryPageWriter(
            RespBuffer entries, RespVersion version, int maxBytes, int longFromBytes) {
        super(entries, version, maxBytes, longFromBytes, EventReplyFormat.MAP);
    }

    @Override
    protected void write(EventView event, RespWriter out) {
        RedisEntryReplies.writeEntry(event, out);
    }
}
