package io.sierra.client.test;

import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.test.InMemoryDeletionHistory.Trim;
import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.PartitionKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The partitions of the in-memory test store as a consumer sees them, given the options that {@code
 * EFEED} and {@code EPSUB} share: its filter, its start, and the gaps at which it must stop.
 */
final class InMemoryConsumerView {
    private static final long NO_START = Long.MAX_VALUE;

    /** The server's default of {@code erase.delay_ms}. */
    private static final long ERASE_DELAY_MILLIS = Duration.ofHours(1).toMillis();

    private final InMemoryEventStore store;
    private final List<String> givenPrefixes = new ArrayList<>();
    private StreamPrefixes prefixes = StreamPrefixes.ALL;
    private List<String> names = List.of();
    private @Nullable PartitionKey checkedKey;
    private Needs needs = Needs.NOTHING;
    private long sinceMillis = NO_START;
    private long allowedMillis = -1;

    private enum Needs {
        NOTHING,
        EVENTS,
        STREAMS,
        HISTORY
    }

    InMemoryConsumerView(InMemoryEventStore store) {
        this.store = store;
    }

    /** Consumes the next option, or returns false if it is none of the shared options. */
    boolean parseOption(ArgumentParser words) throws CommandException {
        if (words.skipIf("STREAMPREFIX")) {
            givenPrefixes.add(words.next("text after STREAMPREFIX"));
            prefixes = new StreamPrefixes(givenPrefixes);
        } else if (words.skipIf("NAMES")) {
            names = words.eventNames();
        } else if (words.skipIf("PARTITION_KEY")) {
            checkedKey = words.key();
        } else if (words.skipIf("SINCE")) {
            sinceMillis = words.millis("SINCE");
        } else if (words.skipIf("ALLOWEXPIRED")) {
            allowedMillis = words.skipIf("ALL") ? Long.MAX_VALUE : words.millis("ALLOWEXPIRED");
        } else if (words.skipIf("COMPLETE")) {
            needs =
                    words.skipIf("STREAMS")
                            ? Needs.STREAMS
                            : words.skipIf("HISTORY") ? Needs.HISTORY : Needs.EVENTS;
        } else {
            return false;
        }
        return true;
    }

    StreamPrefixes prefixes() {
        return prefixes;
    }

    List<String> names() {
        return names;
    }

    boolean selects(InMemoryEvent event) {
        return prefixes.match(event.stream()) && selects(event.name());
    }

    private boolean selects(String name) {
        return names.isEmpty() || names.contains(name);
    }

    /** Returns the event at a sequence before the partition's end, even if a trim hides it. */
    InMemoryEvent at(int partition, long sequence) {
        Trim trim = store.deletions.trimAt(partition, sequence);
        return trim == null
                ? Objects.requireNonNull(store.partition(partition).at(sequence))
                : trim.event();
    }

    boolean isHidden(InMemoryEvent event) {
        Trim trim = store.deletions.trimAt(event.partition(), event.sequence());
        return trim != null && (trim.millis() < startMillis() || isDisposable(event));
    }

    /** The trims of these streams are hidden from every consumer, and are no gap. */
    private static boolean isDisposable(InMemoryEvent event) {
        return event.stream().startsWith("$")
                || !SystemEventClassifier.countsIfExpired(event.stream());
    }

    /** A read model that accepts the gaps up to shortly before its start starts at that time. */
    private long startMillis() {
        boolean isReadModel = needs == Needs.STREAMS || needs == Needs.HISTORY;
        return isReadModel && allowedMillis > sinceMillis - ERASE_DELAY_MILLIS
                ? Math.min(allowedMillis, sinceMillis)
                : sinceMillis;
    }

    /** Returns the error if the consumer must not pass an event, and otherwise null. */
    @Nullable String gapAt(InMemoryEvent event) {
        if (!isChecked(event)) {
            return null;
        }
        if (isHidden(event)) {
            return isMissingTrim(event)
                    ? gap(
                            "events of stream '%s' have expired before this consumer handled them"
                                    .formatted(event.stream()),
                            store.deletions.acceptanceMillis())
                    : null;
        }
        return isMissingErasure(event)
                ? gap(
                        "event %s, version %d of stream '%s', was erased before this consumer handled it"
                                .formatted(event.originalName(), event.version(), event.stream()),
                        acceptanceOfErasure(event))
                : null;
    }

    private long acceptanceOfErasure(InMemoryEvent event) {
        long oldMillis = store.deletions.acceptanceMillis() - ERASE_DELAY_MILLIS / 2;
        return Math.max(store.deletions.erasureMillisOf(event), oldMillis);
    }

    private static String gap(String cause, long acceptanceMillis) {
        return "EXPIRED %s; to accept this gap, pass ALLOWEXPIRED %s"
                .formatted(cause, Instant.ofEpochMilli(acceptanceMillis));
    }

    private boolean isChecked(InMemoryEvent event) {
        return needs != Needs.NOTHING
                && prefixes.match(event.stream())
                && selects(event.originalName())
                && (checkedKey == null || checkedKey.equals(event.key()))
                && !isDisposable(event);
    }

    private boolean isMissingTrim(InMemoryEvent event) {
        Trim trim = store.deletions.trimAt(event.partition(), event.sequence());
        boolean isDeletedWhole =
                event.version() < store.log(event.stream(), event.key()).generationStart();
        boolean isNeeded =
                sinceMillis == NO_START
                        || needs == Needs.HISTORY
                        || (needs == Needs.STREAMS && !isDeletedWhole);
        return isNeeded && Objects.requireNonNull(trim).millis() > allowedMillis;
    }

    private boolean isMissingErasure(InMemoryEvent event) {
        return needs == Needs.HISTORY
                && event.formerName() != null
                && selects(event)
                && store.deletions.erasureMillisOf(event) > allowedMillis;
    }
}
