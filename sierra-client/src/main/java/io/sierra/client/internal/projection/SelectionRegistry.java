package io.sierra.client.internal.projection;

import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Records which event types and streams each release of a processor handles (its
 * <em>selection</em>), so that releases can share checkpoints during a rolling deployment. A
 * checkpoint never advances past an event of any selection until that event is handled or parked.
 *
 * <p>A new release registers its selection at startup, so that older releases stop skipping its
 * events. The selection is <em>unchecked</em>, and the release handles nothing, until it has
 * searched for events that were skipped earlier.
 *
 * @param revision a random id that is new after each change, so that a reverted change is detected
 */
public record SelectionRegistry(
        String revision, List<ProcessorSelection> checked, List<ProcessorSelection> unchecked) {
    /** The empty registry: before the first start, or after a client that stored no selection. */
    static final SelectionRegistry NONE = new SelectionRegistry("", List.of(), List.of());

    /** The line prefix that marks an unchecked selection. */
    private static final String UNCHECKED = "? ";

    private static SelectionRegistry next(
            Stream<ProcessorSelection> checked, Stream<ProcessorSelection> unchecked) {
        return new SelectionRegistry(
                UUID.randomUUID().toString(), checked.toList(), unchecked.toList());
    }

    /** Returns true if a checked selection covers {@code release}, so that it may handle events. */
    boolean allows(ProcessorSelection release) {
        return release.byPrefix()
                .allMatch(part -> checked.stream().anyMatch(other -> other.covers(part)));
    }

    /** Returns true if a checked selection covers {@code release} and selects more. */
    boolean supersedes(ProcessorSelection release) {
        return checked.stream().anyMatch(other -> other.covers(release) && !release.covers(other));
    }

    SelectionRegistry withUnchecked(ProcessorSelection release) {
        return next(checked.stream(), Stream.concat(unchecked.stream(), Stream.of(release)));
    }

    SelectionRegistry withoutUnchecked(ProcessorSelection release) {
        return next(
                checked.stream(),
                unchecked.stream()
                        .filter(other ->
                                !other.equals(release)
                                        && release.byPrefix().noneMatch(other::equals)));
    }

    /** Adds a checked selection, replacing the selections that it covers. */
    SelectionRegistry withChecked(ProcessorSelection release) {
        return next(
                Stream.concat(
                        checked.stream().filter(other -> !release.covers(other)),
                        Stream.of(release)),
                unchecked.stream().filter(other -> !release.covers(other)));
    }

    /** Returns a new revision that allows {@code release}, for checkpoints that skipped nothing. */
    SelectionRegistry afterReset(ProcessorSelection release) {
        return allows(release) ? next(checked.stream(), unchecked.stream()) : withChecked(release);
    }

    private Stream<ProcessorSelection> all() {
        return Stream.concat(checked.stream(), unchecked.stream());
    }

    /** Returns true if any registered selection includes the event. */
    boolean select(StoredEvent event) {
        return all().anyMatch(selection -> selection.selects(event));
    }

    /**
     * Returns the sequence of the first selected event from {@code start} on, or else {@code end}.
     * Omits trimmed events.
     */
    long firstSelected(EventLookup lookup, int partition, long start, long end) {
        if (start >= end) {
            return end;
        }
        return lookup.end(partition) < end
                ? start
                : lookup.scan(partition, start, end, names(), event -> !isDelivered(event));
    }

    /**
     * Returns the sequence of the first event from {@code start} on that these selections may
     * include and {@code earlier} does not, or else {@code end}. An event that the scan omits
     * counts, because the processor still receives trimmed events.
     */
    long firstAdded(
            SelectionRegistry earlier, EventLookup lookup, int partition, long start, long end) {
        if (start >= end || all().allMatch(earlier::covers)) {
            return end;
        }
        if (lookup.end(partition) < end) {
            return start;
        }
        AtomicLong next = new AtomicLong(start);
        Predicate<StoredEvent> pass =
                event ->
                        (!isDelivered(event) || earlier.select(event))
                                && next.compareAndSet(event.sequence(), event.sequence() + 1);
        var unused = lookup.scan(partition, start, end, /* names= */ List.of(), pass);
        return next.get();
    }

    private boolean covers(ProcessorSelection selection) {
        return all().anyMatch(other -> other.covers(selection));
    }

    /** Returns true if a handler receives the event. */
    boolean isDelivered(StoredEvent event) {
        return select(event)
                && !event.isErased()
                && (prefixes().common().startsWith("$") || !Reader.FEED.omits(event.stream()));
    }

    /** Returns true if a checked selection has the event, so no checkpoint has skipped it. */
    boolean wasSelected(StoredEvent event) {
        return checked.stream().anyMatch(selection -> selection.selects(event));
    }

    /** Returns true if checked selections have all events of {@code release}, in any version. */
    boolean wasSelected(ProcessorSelection release) {
        return release.versions().isEmpty()
                ? allows(release)
                : release.versions().keySet().stream()
                        .allMatch(name -> wasSelected(release.prefixes(), name));
    }

    /** Returns true if a checked selection has all events of this name and these prefixes. */
    boolean wasSelected(StreamPrefixes prefixes, String name) {
        return prefixes.each().stream()
                .allMatch(prefix ->
                        checked.stream()
                                .anyMatch(other ->
                                        other.prefixes().match(prefix) && other.selects(name)));
    }

    /**
     * Returns prefixes that cover all selections. System streams need a prefix that all selections
     * share.
     */
    StreamPrefixes prefixes() {
        StreamPrefixes union =
                new StreamPrefixes(
                        all().flatMap(selection -> selection.prefixes().each().stream()).toList());
        return union.each().stream().anyMatch(prefix -> prefix.startsWith("$"))
                ? StreamPrefixes.of(union.common())
                : union;
    }

    /** Returns the names of all selected events, or an empty list if every name is selected. */
    List<String> names() {
        return all().anyMatch(selection -> selection.versions().isEmpty())
                ? List.of()
                : all().flatMap(selection -> selection.versions().keySet().stream())
                        .distinct()
                        .toList();
    }

    static SelectionRegistry parse(String text) {
        List<String> lines = text.lines().toList();
        if (lines.isEmpty()) {
            return NONE;
        }
        List<ProcessorSelection> checked = new ArrayList<>();
        List<ProcessorSelection> unchecked = new ArrayList<>();
        List<String> prefixes = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            boolean isUnchecked = line.startsWith(UNCHECKED);
            String selection = line.substring(isUnchecked ? UNCHECKED.length() : 0);
            ProcessorSelection part = ProcessorSelection.parse(selection);
            prefixes.addAll(part.prefixes().each());
            if (!ProcessorSelection.isContinued(selection)) {
                (isUnchecked ? unchecked : checked)
                        .add(new ProcessorSelection(new StreamPrefixes(prefixes), part.versions()));
                prefixes.clear();
            }
        }
        return new SelectionRegistry(lines.get(0), checked, unchecked);
    }

    /** Returns the stored format: the revision, then one line per prefix of each selection. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(revision);
        checked.stream()
                .flatMap(ProcessorSelection::lines)
                .forEach(line -> text.append('\n').append(line));
        unchecked.stream()
                .flatMap(ProcessorSelection::lines)
                .forEach(line -> text.append('\n').append(UNCHECKED).append(line));
        return text.toString();
    }
}
