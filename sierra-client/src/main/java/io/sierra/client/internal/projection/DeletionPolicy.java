package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.Deletion;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SystemStreamKind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What a processor does about erased events, and about the tombstones that record deletions. */
public enum DeletionPolicy {
    /** Passes erased events, and ignores tombstones. */
    IGNORE(),
    /** Selects erased events, so that the server reports those that the processor needs. */
    FAIL(StoredEvent.ERASED_NAME),
    /** Passes erased events, and handles the tombstones of the selected streams. */
    HANDLE(DeletionPolicy.ERASURE, DeletionPolicy.TRIM);

    private static final String ERASURE = "StreamErased";
    private static final String TRIM = "StreamTrimmed";
    private static final String TOMBSTONES = SystemStreamKind.ERASED.id();

    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
    private final List<String> addedNames;

    DeletionPolicy(String... addedNames) {
        this.addedNames = List.of(addedNames);
    }

    /** Returns the names to subscribe to, given the selected ones. Empty stands for all names. */
    List<String> widen(List<String> names) {
        return names.isEmpty()
                ? names
                : Stream.concat(names.stream(), addedNames.stream()).distinct().toList();
    }

    /** Returns the prefixes to subscribe to, given the selected ones. */
    StreamPrefixes widen(StreamPrefixes prefixes) {
        return this == HANDLE
                ? new StreamPrefixes(
                        Stream.concat(prefixes.each().stream(), Stream.of(TOMBSTONES)).toList())
                : prefixes;
    }

    /** Returns true for a tombstone that the application's deletion handler receives. */
    boolean handles(StoredEvent event, ProcessorSelection selection) {
        if (this != HANDLE
                || !event.stream().equals(TOMBSTONES)
                || !addedNames.contains(event.name())) {
            return false;
        }
        String stream = deletionOf(event).stream();
        return selection.prefixes().match(stream)
                && SystemEventClassifier.isApplicationStream(stream)
                && SystemStreamKind.of(stream) != SystemStreamKind.DEADLINE;
    }

    /** Returns the trimmed stream, if the event is a trim's tombstone and deletions are handled. */
    Optional<String> trimmedStreamOf(StoredEvent event) {
        return this == HANDLE && event.stream().equals(TOMBSTONES) && event.name().equals(TRIM)
                ? Optional.of(deletionOf(event).stream())
                : Optional.empty();
    }

    /** Decodes the tombstone of an erasure or a trim. */
    static Deletion deletionOf(StoredEvent tombstone) {
        Map<String, String> fields = MetadataJsonCodec.read(new String(tombstone.payload(), UTF_8));
        return new Deletion(
                tombstone.name().equals(TRIM) ? Deletion.Kind.TRIMMED : Deletion.Kind.ERASED,
                fields.getOrDefault("stream", ""),
                Long.parseLong(fields.getOrDefault("first_version", "0")),
                Long.parseLong(fields.getOrDefault("last_version", "-1")));
    }
}
