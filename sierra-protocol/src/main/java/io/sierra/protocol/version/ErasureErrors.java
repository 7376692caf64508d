package io.sierra.protocol.version;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import java.util.List;
import java.util.stream.Collectors;

/** The reasons for which the server and the in-memory test store reject an erasure. */
public final class ErasureErrors {
    /** Part of the error of {@link #beyondStream}, by which an import recognizes it. */
    public static final String BEYOND_STREAM = "the range starts after the end of stream ";

    private ErasureErrors() {}

    /** Returns the error for a range that ends before it starts. The console matches this text. */
    public static String reversedRange(long first, long last) {
        return "nothing was erased, because the range is reversed: version %d is after version %d"
                .formatted(first, last);
    }

    /** Returns the error for a range of versions that the stream has never had. */
    public static String beyondStream(String stream, long lastVersion) {
        String end =
                lastVersion < 0 ? "which has no events" : "whose last version is " + lastVersion;
        return "nothing was erased, because " + BEYOND_STREAM + stream + ", " + end;
    }

    /** Returns the error for an erasure that would miss its stream under some of the keys. */
    public static String keyRequired(String stream, List<PartitionKey> keys) {
        String options =
                keys.stream()
                        .map(key -> "PARTITION_KEY " + key)
                        .sorted()
                        .collect(Collectors.joining(" or "));
        return "nothing was erased, because stream %s has data that this command would miss: repeat the command for each partition key that you mean, with %s"
                .formatted(stream, options);
    }

    /** Returns the error for the erasure of a part of a trimmed stream that has snapshots. */
    public static String snapshotsNeeded(String stream, PartitionKey snapshotKey) {
        return "stream %s was trimmed, so its snapshots may be its only state, and they may contain the data to erase: erase the whole stream, or first erase the snapshots in %s with PARTITION_KEY %s"
                .formatted(stream, SnapshotStreams.of(stream), snapshotKey);
    }
}
