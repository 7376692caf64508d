package io.sierra.protocol.version;

import io.sierra.protocol.id.PartitionKey;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The errors for arguments with which a trim would remove other events than intended. */
public final class TrimArgumentValidator {
    private TrimArgumentValidator() {}

    /**
     * Returns an error message if the first version to keep is beyond the stream's next version.
     * Such a number is usually a date, a timestamp or a partition sequence.
     *
     * @param nextVersion the version of the stream's next event
     */
    public static Optional<String> problemOf(long version, long nextVersion) {
        if (version <= nextVersion) {
            return Optional.empty();
        }
        return Optional.of(
                "version %d is beyond the end of the stream, whose next version is %d: pass the first version to keep, remove all events with ETRIM <stream> KEEP 0, or trim by time with XTRIM <stream> MINID <milliseconds>"
                        .formatted(version, nextVersion));
    }

    /** Returns the error message for a trim that must name one of the stream's partition keys. */
    public static String missingKey(String stream, List<PartitionKey> keys) {
        String options =
                keys.stream()
                        .map(key -> "PARTITION_KEY " + key)
                        .collect(Collectors.joining(" or "));
        return "nothing was trimmed, because stream %s has events under another partition key; add %s"
                .formatted(stream, options);
    }
}
