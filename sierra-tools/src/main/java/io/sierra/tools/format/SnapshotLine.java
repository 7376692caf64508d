package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.tools.remote.StreamRef;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A line of an import file that holds an aggregate snapshot: the saved state of the stream {@code
 * base} up to {@code coveredVersion}.
 */
public record SnapshotLine(EventLine line, StreamRef base, long coveredVersion) {
    /** The covered version of a snapshot that is erased or has an unknown format. */
    public static final long UNKNOWN = Long.MIN_VALUE;

    private static final Pattern VERSION =
            Pattern.compile("\"" + SnapshotStreamNaming.VERSION_FIELD + "\"\\s*:\\s*\"?(-?\\d+)");

    /** Returns the line as a snapshot, or null if it is not in a snapshot stream. */
    public static @Nullable SnapshotLine of(EventLine line) {
        StreamRef base = StreamRef.isSnapshotStream(line.stream()) ? line.streamRef().base() : null;
        if (base == null) {
            return null;
        }
        long version = versionIn(line.metadata());
        // A stream that does not share the key of its base may have ordinary events.
        boolean sharesKey =
                line.keyBy(PartitionKeyRule.TAG).equals(base.keyBy(PartitionKeyRule.TAG));
        return version == UNKNOWN && line.partitionKey() == null && !sharesKey
                ? null
                : new SnapshotLine(line, base, version);
    }

    private static long versionIn(byte[] metadata) {
        SnapshotStreamNaming.Header header = SnapshotStreamNaming.parseHeader(metadata);
        return header == null ? UNKNOWN : header.coveredVersion();
    }

    public boolean hasVersion() {
        return coveredVersion != UNKNOWN;
    }

    /** Returns the line with a new covered version, or null if it has no version field. */
    public @Nullable EventLine covering(long version) {
        String text = new String(line.metadata(), ISO_8859_1);
        for (Matcher field = VERSION.matcher(text); field.find(); ) {
            byte[] metadata =
                    (text.substring(0, field.start(1)) + version + text.substring(field.end(1)))
                            .getBytes(ISO_8859_1);
            if (versionIn(metadata) == version) { // otherwise the match was a nested field
                return line.withMetadata(metadata);
            }
        }
        return null;
    }
}
