package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The selections that the positions of a processor belong to. No position moves past an event of
 * any of them unless that is handled or parked.
 *
 * <p>A new release adds its selection at once, so that older ones stop passing over its events. The
 * selection is unchecked, and the release handles nothing, until it has looked for what they have
 * passed over before.
 *
 * @param revision another text after each change, so that a change back is seen, too
 */
public record Selections(String revision, List<Selection> checked, List<Selection> unchecked) {
    /** Before the first start, and with positions of a client that stored no selection. */
    public static final Selections NONE = new Selections("", List.of(), List.of());

    /** Beginning of the line of an unchecked selection. */
    private static final String UNCHECKED = "? ";

    private static Selections next(Stream<Selection> checked, Stream<Selection> unchecked) {
        return new Selections(UUID.randomUUID().toString(), checked.toList(), unchecked.toList());
    }

    /** Whether a release may handle events. */
    boolean allow(Selection release) {
        return checked.stream().anyMatch(other -> other.covers(release));
    }

    /** Whether another release handles all that this one does, and more. */
    boolean exceed(Selection release) {
        return checked.stream().anyMatch(other -> other.covers(release) && !release.covers(other));
    }

    Selections withUnchecked(Selection release) {
        return next(checked.stream(), Stream.concat(unchecked.stream(), Stream.of(release)));
    }

    Selections withoutUnchecked(Selection release) {
        return next(checked.stream(), unchecked.stream().filter(other -> !other.equals(release)));
    }

    /** Adds a selection, in place of those that it covers. */
    Selections withChecked(Selection release) {
        return next(
                Stream.concat(
                        checked.stream().filter(other -> !release.covers(other)),
                        Stream.of(release)),
                unchecked.stream().filter(other -> !release.covers(other)));
    }

    private Stream<Selection> all() {
        return Stream.concat(checked.stream(), unchecked.stream());
    }

    /** Whether some release is to get this event. */
    boolean select(StoredEvent event) {
        return all().anyMatch(selection -> selection.selects(event));
    }

    /** Whether this event was handled or parked, if it is before the positions. */
    boolean haveSelected(StoredEvent event) {
        return checked.stream().anyMatch(selection -> selection.selects(event));
    }

    /** The same for all events of a name in streams with this prefix. */
    boolean haveSelected(String prefix, String name) {
        return checked.stream()
                .anyMatch(other -> prefix.startsWith(other.prefix()) && other.selects(name));
    }

    /** What the names of all selected streams begin with. */
    String prefix() {
        return all().map(Selection::prefix).reduce(Selections::commonPrefix).orElse("");
    }

    private static String commonPrefix(String one, String other) {
        String common = one;
        while (!other.startsWith(common)) {
            common = common.substring(0, common.offsetByCodePoints(common.length(), -1));
        }
        return common;
    }

    /** Names of all selected events; empty if every name is selected. */
    List<String> names() {
        return all().anyMatch(selection -> selection.versions().isEmpty())
                ? List.of()
                : all().flatMap(selection -> selection.versions().keySet().stream())
                        .distinct()
                        .toList();
    }

    /** Reads the text of {@link #toString}. */
    static Selections parse(String text) {
        List<String> lines = text.lines().toList();
        if (lines.isEmpty()) {
            return NONE;
        }
        List<Selection> checked = new ArrayList<>();
        List<Selection> unchecked = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            if (line.startsWith(UNCHECKED)) {
                unchecked.add(Selection.parse(line.substring(UNCHECKED.length())));
            } else {
                checked.add(Selection.parse(line));
            }
        }
        return new Selections(lines.get(0), checked, unchecked);
    }

    /** The text that is stored: the revision, and a line for each selection. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(revision);
        checked.forEach(selection -> text.append('\n').append(selection));
        unchecked.forEach(selection -> text.append('\n').append(UNCHECKED).append(selection));
        return text.toString();
    }
}
