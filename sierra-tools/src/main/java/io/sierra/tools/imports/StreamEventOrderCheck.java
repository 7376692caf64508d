package io.sierra.tools.imports;

import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamRef;
import java.util.HashSet;
import java.util.Set;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Warns about streams whose events the target store holds in a different order than the import
 * file. A line whose stored version is lower than that of an earlier line may merely be a
 * duplicate, so it counts as out of order only if the earlier lines skipped that version.
 */
final class StreamEventOrderCheck {
    /** Bounds the memory. Further streams are not checked. */
    private static final long MAX_STREAMS = ImportFileValidator.TABLE_BYTES / 512;

    private static final class Versions {
        long next;

        /** The most recently skipped versions; the end is exclusive. */
        long gapStart;

        long gapEnd;
    }

    private final Long2ObjectHashMap<Versions> streams = new Long2ObjectHashMap<>();
    private final Set<StreamRef> reordered = new HashSet<>();

    /** Records the stored version of a line, or -1. Must be called in the order of the file. */
    void add(EventLine line, long version) {
        Versions seen =
                streams.size() < MAX_STREAMS
                        ? streams.computeIfAbsent(line.streamHash(), (long _) -> new Versions())
                        : streams.get(line.streamHash());
        if (seen == null) {
            return;
        }
        if (version > seen.next) {
            seen.gapStart = seen.next;
            seen.gapEnd = version;
        } else if (seen.gapStart <= version && version < seen.gapEnd) {
            reordered.add(line.streamRef());
        }
        seen.next = Math.max(seen.next, version + 1);
    }

    void report(ImportProgressReporter log) {
        log.warn(
                reordered.size(),
                "streams are not in the order of the file, because a line was stored after later"
                        + " lines. To restore the order, import the whole file into an empty store:"
                        + StreamRef.list(reordered));
    }
}
