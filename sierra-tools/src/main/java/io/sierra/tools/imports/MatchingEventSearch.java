package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Searches a stream on the server for an imported event with the same contents as a line of an
 * import file, to find out whether the line is already stored.
 */
final class MatchingEventSearch {
    /** The approximate memory for the pages of one round trip. */
    private static final int ROUND_BYTES = 8 << 20;

    private static final int EVENT_OVERHEAD_BYTES = 2 << 10;
    private static final int MAX_PAGE_EVENTS = 1_000;

    private final EventLine line;
    private final long end;
    private boolean isFound;
    private long next;

    MatchingEventSearch(EventLine line, long end) {
        this.line = line;
        this.end = end;
    }

    /** Completes the searches, with one page of each search in a round trip. */
    static void runAll(List<MatchingEventSearch> searches, ReconnectingClient link)
            throws IOException {
        List<MatchingEventSearch> open = new ArrayList<>(searches);
        while (!open.isEmpty()) {
            var pages = link.callEach(open, search -> search.scan(ROUND_BYTES / open.size()));
            for (MatchingEventSearch search : open) {
                search.read(StreamRef.eventsOf(pages.next()));
            }
            open.removeIf(search -> search.isFound || search.next >= search.end);
        }
    }

    private List<Object> scan(int bytes) {
        long eventBytes =
                (long) EVENT_OVERHEAD_BYTES + line.payload().length + line.metadata().length;
        return line.scanFrom(next, Math.clamp(bytes / eventBytes, 1, MAX_PAGE_EVENTS));
    }

    private void read(List<RespValue.Dictionary> events) throws IOException {
        next = events.isEmpty() ? end : events.getLast().number("stream_version") + 1;
        for (RespValue.Dictionary event : events) {
            isFound |=
                    EventIdGenerator.mayBeDerived(event.text("event_id"))
                            && ContentMatcher.mayBeEventOf(line, event);
        }
    }

    boolean isFound() {
        return isFound;
    }
}
