package io.sierra.crash;

import io.sierra.client.resp.RespValue.Failed;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;

/** Kinds of records that not all releases can read. */
enum NewRecord {
    ERASURE("erasures"),
    LONG_ID("long stream ids");

    private final String plural;

    NewRecord(String plural) {
        this.plural = plural;
    }

    /** Asks a server which kinds its release does not know, by commands that store nothing. */
    static Set<NewRecord> unknownTo(Connection server) throws IOException {
        Set<NewRecord> unknown = EnumSet.noneOf(NewRecord.class);
        if (server.call("EERASE") instanceof Failed(String text) && text.contains("unknown")) {
            unknown.add(ERASURE);
        }
        if (server.call("ESVER", "x".repeat(StreamId.MAX_SHORT_LENGTH_BYTES + 1))
                        instanceof Failed refusal
                && refusal.code().equals("INVALIDARG")) {
            unknown.add(LONG_ID);
        }
        return unknown;
    }

    @Override
    public String toString() {
        return plural;
    }
}
