package io.sierra.consumers.gaps;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The events that a consumer can miss: those that its filter selects and that its user may read,
 * except snapshots, system streams and receipts.
 *
 * @param names empty for all names
 * @param key null for the streams of all partition keys
 * @param limits null if the user may read all streams
 */
public record RequiredEvents(
        StreamPrefixes prefixes,
        Set<String> names,
        @Nullable PartitionKey key,
        @Nullable ReadableStreams limits) {

    /** Takes the event names in UTF-8. */
    public static RequiredEvents of(
            StreamPrefixes prefixes,
            List<byte[]> names,
            @Nullable PartitionKey key,
            @Nullable ReadableStreams limits) {
        Set<String> decoded =
                names.stream()
                        .map(name -> new String(name, UTF_8))
                        .collect(Collectors.toUnmodifiableSet());
        return new RequiredEvents(prefixes, decoded, key, limits);
    }

    boolean includesStream(StreamId stream) {
        return prefixes.match(stream.toString())
                && !DisposableStreams.isDisposable(stream)
                && (limits == null || limits.mayRead(stream));
    }

    boolean includesKey(PartitionKey streamKey) {
        return key == null || key.equals(streamKey);
    }

    boolean includesName(String name) {
        return names.isEmpty() || names.contains(name);
    }

    /**
     * Returns the part of a trim's range that ends with the last event that may be required, or
     * null if the trim has removed no such event.
     */
    @Nullable SequenceRange rangeIn(StoredTombstone trim) throws IOException {
        if (streamsOf(trim).isEmpty()) {
            return null;
        }
        long first = trim.range().first();
        long end =
                trim.tombstone().expiry() instanceof Expiry.Prefix
                        ? endInPolicy(trim)
                        : endInStream(trim);
        return first < end ? new SequenceRange(first, end) : null;
    }

    private static long endInPolicy(StoredTombstone trim) {
        long end = trim.metadata().eventsEnd();
        return end == TrimTombstoneMetadata.UNKNOWN
                ? trim.range().end()
                : Math.min(end, trim.range().end());
    }

    private long endInStream(StoredTombstone trim) throws IOException {
        if (key != null && !includesKey(trim.partitionKey())) {
            return 0;
        }
        Map<String, Long> lastSequences =
                names.isEmpty() ? Map.of() : trim.metadata().lastSequenceByName();
        if (lastSequences.isEmpty()) {
            return trim.range().end();
        }
        return lastSequences.entrySet().stream()
                .filter(last -> includesName(last.getKey()))
                .mapToLong(last -> last.getValue() + 1)
                .max()
                .orElse(0);
    }

    /** Describes the required streams that a trim may cover. Names only what the user may read. */
    String describe(StoredTombstone trim) {
        String streams = streamsOf(trim).orElseThrow();
        if (!(trim.tombstone().expiry() instanceof Expiry.Prefix)) {
            return "stream '" + streams + "'";
        }
        return streams.isEmpty()
                ? "the selected streams"
                : "streams with the prefix '" + streams + "'";
    }

    /** Returns the id of a required stream that a trim covers, or for a policy such a prefix. */
    private Optional<String> streamsOf(StoredTombstone trim) {
        if (trim.tombstone().expiry() instanceof Expiry.Prefix policy) {
            return overlapsWith(policy.prefix())
                    .flatMap(this::readablePartsOf)
                    .filter(prefix -> mayExpire(prefix, policy.except()))
                    .findFirst();
        }
        StreamId stream = trim.tombstone().streamId();
        return includesStream(stream) ? Optional.of(stream.toString()) : Optional.empty();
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
