package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.InfoFields.field;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/** A node's use of local disk and cold storage, and its last cold storage error (or ""). */
record ColdStorageUsage(
        @JsonProperty("localBytes") long localBytes,
        @JsonProperty("archivedBytes") long archivedBytes,
        @JsonProperty("dueSegments") long dueSegments,
        @JsonProperty("problem") String problem) {
    /** Parses an INFO reply; returns empty if the node has or supports no cold storage. */
    static Optional<ColdStorageUsage> in(String info) {
        return field(info, "archive_bytes")
                .map(archived ->
                        new ColdStorageUsage(
                                Long.parseLong(field(info, "archive_local_bytes").orElse("0")),
                                Long.parseLong(archived),
                                Long.parseLong(field(info, "archive_due_segments").orElse("0")),
                                field(info, "archive_last_error").orElse("")));
    }

    String describe() {
        return "%.1f GB in the data directory, %.1f GB in cold storage"
                        .formatted(localBytes / 1e9, archivedBytes / 1e9)
                + (dueSegments == 0 ? "" : ", segments still to move: " + dueSegments)
                + (problem.isEmpty() ? "" : "; " + problem);
    }
}
