package io.sierra.server.commands.streams;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import java.util.LinkedHashSet;
import java.util.Set;

/** Collects the distinct stream ids that match a glob pattern, across partition keys. */
final class MatchingStreamIdCollector {
    /** Approximate memory use of a collected id, excluding its bytes. */
    private static final int KEY_BYTES = 80;

    private final GlobPattern pattern;
    private final Set<StreamId> found = new LinkedHashSet<>();
    private long heldBytes;

    MatchingStreamIdCollector(GlobPattern pattern) {
        this.pattern = pattern;
    }

    void addAll(StreamListPage page) {
        for (ListedStream stream : page.streams()) {
            StreamId id = stream.streamId();
            if (pattern.matches(id.utf8(), id.lengthBytes()) && found.add(id)) {
                heldBytes += KEY_BYTES + id.lengthBytes();
            }
        }
    }

    long heldBytes() {
        return heldBytes;
    }

    int count() {
        return found.size();
    }

    void write(RespWriter out) {
        out.writeArray(found, stream -> out.writeBulkString(stream.utf8()));
    }
}
