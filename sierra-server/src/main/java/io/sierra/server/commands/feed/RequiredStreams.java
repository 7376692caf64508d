package io.sierra.server.commands.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The streams whose expired events fail an {@code EFEED … COMPLETE}: those that match the filter's
 * prefixes and that the user may read, except snapshots, system streams and receipts. Tombstones
 * have no event names, so {@code NAMES} excludes nothing.
 *
 * @param limits null if the user may read all streams
 */
record RequiredStreams(StreamPrefixes prefixes, @Nullable User limits) {
    boolean contain(StreamId stream) {
        String id = stream.toString();
        return prefixes.match(id)
                && !SnapshotStreams.isSnapshotStream(id)
                && !isExempt(id)
                && (limits == null || limits.sees(stream));
    }

    /**
     * Describes the required streams in which a tombstone may have expired events, or returns null
     * if there are none. Names only what the user may read.
     */
    @Nullable String expiredBy(Tombstone tombstone) {
        return switch (tombstone.expiry()) {
            case null -> null;
            case Expiry.Trim _ ->
                    tombstone.firstVersion() <= tombstone.lastVersion()
                                    && contain(tombstone.streamId())
                            ? describe(tombstone.streamId())
                            : null;
            case Expiry.Prefix policy ->
                    overlapsWith(policy.prefix())
                            .flatMap(this::readablePartsOf)
                            .filter(prefix -> mayExpire(prefix, policy.except()))
                            .map(prefix ->
                                    prefix.isEmpty()
                                            ? "the selected streams"
                                            : "streams with the prefix '" + prefix + "'")
                            .findFirst()
                            .orElse(null);
        };
    }

    static String describe(StreamId stream) {
        return "stream '" + stream + "'";
    }

    /** Returns the prefixes of the streams that match both the filter and another prefix. */
    private Stream<String> overlapsWith(String other) {
        return prefixes.each().stream()
                .filter(each -> each.startsWith(other) || other.startsWith(each))
                .map(each -> each.length() > other.length() ? each : other);
    }

    private Stream<String> readablePartsOf(String prefix) {
        return limits == null
                ? Stream.of(prefix)
                : limits.prefixesWithin(prefix.getBytes(UTF_8)).stream()
                        .map(part -> new String(part, UTF_8));
    }

    /** Returns true for the id or a prefix of a system stream or of a stream of receipts. */
    private static boolean isExempt(String stream) {
        return stream.startsWith("$") || stream.startsWith("request:");
    }

    private static boolean mayExpire(String prefix, List<String> exceptions) {
        return !isExempt(prefix)
                && exceptions.stream()
                        .filter(pattern -> pattern.endsWith("*"))
                        .noneMatch(pattern ->
                                prefix.startsWith(pattern.substring(0, pattern.length() - 1)));
    }
}
