package io.sierra.crash;

import io.sierra.client.resp.RespValue.Failed;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;

/** Record types that older releases cannot read. */
enum VersionGatedRecordType {
    ERASURE("erasures"),
    LONG_ID("long stream ids");

    private final String plural;

    VersionGatedRecordType(String plural) {
        this.plural = plural;
    }

    /** Probes which record types a server does not support, with commands that store nothing. */
    static Set<VersionGatedRecordType> unknownTo(ScenarioConnection server) throws IOException {
        Set<VersionGatedRecordType> unknown = EnumSet.noneOf(VersionGatedRecordType.class);
        if (server.call("EERASE") instanceof Failed(String text) && text.contains("unknown")) {
            unknown.add(ERASURE);
        }
        if (server.call("ESVER", "x".repeat(StreamId.MAX_SHORT_LENGTH_BYTES + 1))
                        instanceof Failed rejection
                && rejection.code().equals("INVALIDARG")) {
            unknown.add(LONG_ID);
        }
        return unknown;
    }

    @Override
    public String toString() {
        return plural;
    }
}
