package io.sierra.server.commands.events;

import io.sierra.server.resp.EntryReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;

/** Encodes a page of events as Redis Streams entries. */
public final class EntryPageWriter extends PageWriter {
    public EntryPageWriter(Frames entries, RespVersion version, int maxBytes, int longFromBytes) {
        super(entries, version, maxBytes, longFromBytes);
    }

    @Override
    protected void write(EventView event, RespWriter out) {
        EntryReplies.entry(event, out);
    }
}
