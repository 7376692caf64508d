package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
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
public record RequiredStreams(StreamPrefixes prefixes, @Nullable ReadableStreams limits) {
    boolean contain(StreamId stream) {
        return prefixes.match(stream.toString())
                && !DisposableStreams.isDisposable(stream)
                && (limits == null || limits.mayRead(stream));
    }

    /**
     * Describes the required streams in which a tombstone may have expired events, or returns null
     * if there are none. Names only what the user may read.
     */
    @Nullable String expiredBy(Tombstone tombstone) {
        if (tombstone.firstSequence() > tombstone.lastSequence()) {
            return null;
        }
        return switch (tombstone.expiry()) {
            case null -> null;
            case Expiry.Trim _ ->
                    contain(tombstone.streamId()) ? describe(tombstone.streamId()) : null;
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

    /** Cuts the range of a prefix tombstone after the last event that a consumer can miss. */
    static Tombstone narrowed(Tombstone tombstone, byte[] payload) {
        long end =
                tombstone.expiry() instanceof Expiry.Prefix
                        ? TrimTombstoneMetadata.parse(payload).eventsEnd()
                        : TrimTombstoneMetadata.UNKNOWN;
        return end == TrimTombstoneMetadata.UNKNOWN ? tombstone : tombstone.withEndSequence(end);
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
                : limits.readablePrefixesUnder(prefix.getBytes(UTF_8)).stream()
                        .map(part -> new String(part, UTF_8));
    }

    private static boolean mayExpire(String prefix, List<String> exceptions) {
        return !DisposableStreams.isDisposablePrefix(prefix)
                && exceptions.stream()
                        .filter(pattern -> pattern.endsWith("*"))
                        .noneMatch(pattern ->
                                prefix.startsWith(pattern.substring(0, pattern.length() - 1)));
    }
}
