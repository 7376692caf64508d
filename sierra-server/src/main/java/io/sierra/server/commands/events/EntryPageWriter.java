package io.sierra.server.commands.events;

import io.sierra.server.resp.EntryReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;

/** Encodes the events of a page as Redis shows the entries of its streams. */
public final class EntryPageWriter extends PageWriter {
    /** An empty page. */
    public EntryPageWriter(Frames entries, RespVersion version, int maxBytes, int longFromBytes) {
        super(entries, version, maxBytes, longFromBytes);
    }

    @Override
    protected void write(EventView event, RespWriter out) {
        EntryReplies.entry(event, out);
    }
}
