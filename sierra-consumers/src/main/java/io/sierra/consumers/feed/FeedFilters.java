package io.sierra.consumers.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.consumers.gaps.ReadableStreams;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.selection.IndexQuery;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates and identifies the event filters of the feed. Names and prefixes are in UTF-8. */
public final class FeedFilters {
    private FeedFilters() {}

    /** Excludes the system streams that no prefix names. */
    public static EventFilter withoutSystemStreams(EventFilter events, List<byte[]> prefixes) {
        EventFilter selected = events.and(new SystemStreamExcludingFilter(prefixes));
        // The index ignores the times of state records, so a merge of these records must scan.
        return prefixes.stream().anyMatch(prefix -> SystemStreamKind.isState(prefix, prefix.length))
                ? selected.withQuery(IndexQuery.ALL)
                : selected;
    }

    /** Matches no event, and lets a scan skip all but the erased events of these prefixes. */
    public static EventFilter none(List<byte[]> prefixes) {
        EventFilter none = _ -> false;
        return none.withQuery(
                IndexQuery.of(List.of(Tombstone.ERASED_NAME.getBytes(UTF_8)), prefixes));
    }

    /**
     * Adds the tombstones of the streams with these prefixes.
     *
     * @param limits null if the user may read all streams
     */
    public static EventFilter withErasures(
            EventFilter events, List<byte[]> prefixes, @Nullable ReadableStreams limits) {
        return new TombstoneIncludingFilter(events, prefixes, limits);
    }

    /** Returns the hash that ties a token to its filter. */
    public static int hashOf(List<byte[]> names, StreamPrefixes prefixes, boolean hasErasures) {
        int hash = FeedToken.filterHashOf(names, prefixes.hashedBytes());
        return hasErasures ? ~hash : hash;
    }
}
