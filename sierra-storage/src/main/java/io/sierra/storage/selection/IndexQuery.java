package io.sierra.storage.selection;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A query to the {@link SelectionIndex}, which lists events by name and stream category. It asks
 * for the events with one of {@code names} and one of {@code categories}, plus the events with one
 * of the {@code additional} index terms. The result may include other events, so the read still
 * applies its filter.
 *
 * @param names empty for any name
 * @param categories empty for any stream
 */
public record IndexQuery(Set<Integer> names, Set<Integer> categories, Set<Integer> additional) {
    public static final IndexQuery ALL = new IndexQuery(Set.of(), Set.of(), Set.of());

    /** The events whose time a server assigned. */
    public static final IndexQuery SERVER_TIMES =
            new IndexQuery(Set.of(IndexTerms.SERVER_TIMES), Set.of(), Set.of());

    /** Skips all that the index covers, which leaves the newest events and the lost ranges. */
    public static final IndexQuery UNINDEXED =
            new IndexQuery(Set.of(IndexTerms.NO_EVENTS), Set.of(), Set.of());

    /** The events that compaction has not removed. */
    static final IndexQuery SURVIVORS =
            new IndexQuery(Set.of(IndexTerms.SURVIVORS), Set.of(), Set.of());

    /** Cached results retain their queries, and a filter with more names excludes few events. */
    private static final int MAX_NAMES = 128;

    public IndexQuery {
        names = Set.copyOf(names);
        categories = Set.copyOf(categories);
        additional = Set.copyOf(additional);
    }

    /**
     * Returns the query for event names and stream prefixes in UTF-8. An empty list selects all.
     */
    public static IndexQuery of(List<byte[]> names, List<byte[]> prefixes) {
        Set<Integer> categories = new HashSet<>();
        for (byte[] prefix : prefixes) {
            categories.add(IndexTerms.ofCategory(prefix, prefix.length));
            categories.add(IndexTerms.OTHER_CATEGORIES);
        }
        return new IndexQuery(
                names.size() > MAX_NAMES ? Set.of() : termsOf(names),
                categories.contains(IndexTerms.NONE) ? Set.of() : categories,
                Set.of());
    }

    private static Set<Integer> termsOf(List<byte[]> names) {
        Set<Integer> terms = new HashSet<>();
        for (byte[] name : names) {
            terms.add(IndexTerms.ofName(name));
            terms.add(IndexTerms.OTHER_NAMES);
        }
        return terms;
    }

    /** Returns this query with other event names, unless the list is empty. */
    public IndexQuery withNames(List<byte[]> newNames) {
        return newNames.isEmpty()
                ? this
                : new IndexQuery(of(newNames, List.of()).names, categories, additional);
    }

    /** Adds the erased events of this query's categories, whatever their names were. */
    public IndexQuery withErasedEvents() {
        if (names.isEmpty()) {
            return this;
        }
        Set<Integer> more = new HashSet<>(names);
        more.add(IndexTerms.ERASED);
        return new IndexQuery(more, categories, additional);
    }

    public boolean matchesAll() {
        return names.isEmpty() && categories.isEmpty();
    }

    /** Adds the events with these names, in any stream. */
    public IndexQuery orNames(List<byte[]> moreNames) {
        return or(termsOf(moreNames));
    }

    /**
     * Also selects the scan's last event, and events whose time exceeds the next event's, so that
     * skipping preserves the feed's order. The server's state records have no part in the order.
     */
    public IndexQuery withOrderPreserved() {
        return or(Set.of(IndexTerms.PEAKS));
    }

    public boolean isOrderPreserved() {
        return additional.contains(IndexTerms.PEAKS);
    }

    /** Adds the sequences whose application events may have expired, so that the gaps show. */
    public IndexQuery withExpiryGaps() {
        return or(Set.of(IndexTerms.GAPS));
    }

    /** Returns true if the result depends on the partition's tombstones. */
    public boolean needsTombstones() {
        return additional.contains(IndexTerms.GAPS) || names.contains(IndexTerms.ERASED);
    }

    /** Returns true if this query is known to select all events that another query selects. */
    public boolean covers(IndexQuery other) {
        return matchesAll()
                || (names.equals(other.names)
                        && categories.equals(other.categories)
                        && additional.containsAll(other.additional));
    }

    private IndexQuery or(Set<Integer> terms) {
        if (matchesAll()) {
            return this;
        }
        Set<Integer> union = new HashSet<>(additional);
        union.addAll(terms);
        return new IndexQuery(names, categories, union);
    }
}
