package io.sierra.tools.exports;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rejects an export without lines if its options cannot mean what the user wanted. Filters are
 * literal, so an id or a name that really contains a wildcard character needs no escape.
 */
final class EmptyExportCheck {
    /** The wildcards of permissions, retention policies and SQL. */
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[%]");

    /** Brackets, question marks and percentages are common in payloads. */
    private static final Pattern SEARCH_WILDCARD = Pattern.compile("\\*|^%|\\D%$");

    private EmptyExportCheck() {}

    static void requirePlausible(ExportFilter filter, ReconnectingClient link) throws IOException {
        ExportScope scope = filter.scope();
        rejectWildcards(filter);
        if (scope.stream() != null) {
            requireStream(scope.stream(), scope, link);
        }
        if (filter.selectsTombstonesByName()
                && (filter.isForApplicationEvents()
                        || !scope.includesSystemStream(Tombstone.STREAM))) {
            throw new CommandFailedException(
                    "the other filters exclude the system stream $erased, which has the %s tombstones of all streams: use --name alone"
                            .formatted(filter.name()));
        }
        if (scope.partitionKey() != null && filter.selectsWholeStreams()) {
            throw new CommandFailedException(
                    "no selected stream has the partition key %s; if the UUID is a hash tag, use --tag instead of --partition"
                            .formatted(scope.partitionKey()));
        }
    }

    private static void rejectWildcards(ExportFilter filter) {
        String name = Objects.requireNonNullElse(filter.name(), "");
        String search = Objects.requireNonNullElse(filter.text(), "");
        Optional<String> suspect =
                SEARCH_WILDCARD.matcher(search).find()
                        ? Optional.of(search)
                        : Stream.concat(filter.scope().texts(), Stream.of(name))
                                .filter(WILDCARD.asPredicate())
                                .findFirst();
        if (suspect.isPresent()) {
            throw new CommandFailedException(
                    "no event matches '%s', and filters have no wildcards: use the exact text, or select streams by the start of their id, as in --prefix order-"
                            .formatted(suspect.get()));
        }
    }

    private static void requireStream(StreamId id, ExportScope scope, ReconnectingClient link)
            throws IOException {
        PartitionKey key = scope.streamKey();
        StreamRef stream = new StreamRef(id.toString(), key == null ? null : key.toUuid());
        StreamBounds bounds = StreamBounds.of(stream, link);
        if (bounds.begins() > bounds.last()) {
            throw new CommandFailedException(
                    key == null
                            ? "stream '%s' does not exist; if it was written with a custom partition key, specify --partition-key"
                                    .formatted(id)
                            : "stream '%s' does not exist with partition key %s"
                                    .formatted(id, key));
        }
    }
}
