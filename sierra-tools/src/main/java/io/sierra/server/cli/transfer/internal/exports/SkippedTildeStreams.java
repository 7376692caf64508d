package io.sierra.server.cli.transfer.internal.exports;

import io.sierra.server.cli.transfer.internal.remote.StreamRef;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Set;

/** The matching events that an export omits only because their stream ids end with {@code ~}. */
final class SkippedTildeStreams {
    private static final int MAX_EXAMPLES = 20;

    private final Set<StreamRef> examples = new HashSet<>();
    private long events;

    void addEventOf(String stream) {
        events++;
        if (examples.size() < MAX_EXAMPLES) {
            examples.add(new StreamRef(stream, /* partitionKey= */ null));
        }
    }

    void report(PrintWriter err) {
        if (events > 0) {
            err.printf(
                    "skipped %,d events that are not named Snapshot, because a stream whose id ends"
                            + " with ~ is a snapshot stream; add --tilde-streams to include them."
                            + " The streams include:%s%n",
                    events, StreamRef.list(examples));
        }
    }
}
