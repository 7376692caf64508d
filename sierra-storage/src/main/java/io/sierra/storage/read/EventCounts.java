package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import java.util.SortedMap;

/**
 * The result of counting events.
 *
 * @param streams number of streams; a stream id counts once for each of its partition keys
 * @param groups event count per name, or per day such as {@code 2026-12-21}; empty for {@link
 *     EventGrouping#NONE}
 */
public record EventCounts(long streams, long events, SortedMap<String, Long> groups) {}
