package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.storage.internal.SnapshotStreams;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A line of a snapshot stream.
 *
 * @param base the stream whose state it holds
 * @param coveredVersion last version of {@code base} that the state includes, or {@link #UNKNOWN}
 */
record SnapshotLine(EventLine line, StreamRef base, long coveredVersion) {
    /** The covered version of a snapshot that is erased or has another format. */
    static final long UNKNOWN = Long.MIN_VALUE;

    private static final Pattern VERSION =
            Pattern.compile("\"" + SnapshotStreams.VERSION_FIELD + "\"\\s*:\\s*\"?(-?\\d+)");

    /** Returns null for a line of any other stream. */
    static @Nullable SnapshotLine of(EventLine line) {
        StreamRef base = StreamRef.namesSnapshots(line.stream()) ? StreamRef.of(line).base() : null;
        return base == null ? null : new SnapshotLine(line, base, versionIn(line.metadata()));
    }

    private static long versionIn(byte[] metadata) {
        SnapshotStreams.Header header = SnapshotStreams.headerOf(metadata);
        return header == null ? UNKNOWN : header.coveredVersion();
    }

    boolean hasVersion() {
        return coveredVersion != UNKNOWN;
    }

    /** Returns the line with another covered version, or null if its metadata has none. */
    @Nullable EventLine covering(long version) {
        String text = new String(line.metadata(), ISO_8859_1);
        for (Matcher field = VERSION.matcher(text); field.find(); ) {
            byte[] metadata =
                    (text.substring(0, field.start(1)) + version + text.substring(field.end(1)))
                            .getBytes(ISO_8859_1);
            if (versionIn(metadata) == version) { // otherwise the field was a nested one
                return line.withMetadata(metadata);
            }
        }
        return null;
    }
}
