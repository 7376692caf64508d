package io.sierra.tools.exports;

import io.sierra.tools.remote.StreamRef;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts and reports the ordinary events that an export omits because their stream id ends with
 * {@code ~}, the suffix of snapshot streams.
 */
final class SkippedSnapshotStreamWarning {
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
