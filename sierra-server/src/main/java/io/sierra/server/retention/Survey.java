package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Looks at the streams of a rule for a client, who waits: so not at all of very many. */
final class Survey {
    /** Streams whose first event is read. */
    private static final int MAX_READ = 1_000;

    /** Streams that are listed. */
    private static final int MAX_LISTED = 1_000_000;

    private static final int PAGE_STREAMS = 10_000;

    private Survey() {}

    /**
     * Earliest time among the first events of a rule's streams. Empty also if they cannot be read:
     * the rules must be shown all the same.
     */
    static OptionalLong oldestMillis(Node node, Rules rules, Rule rule) {
        try {
            return readOldest(node, rules, rule);
        } catch (IOException _) {
            return OptionalLong.empty();
        }
    }

    private static OptionalLong readOldest(Node node, Rules rules, Rule rule) throws IOException {
        long[] nanos = {Long.MAX_VALUE};
        StreamPages pages = new StreamPages(node, rule.name(), id -> node.failureOf(id) == null);
        int read = 0;
        int listed = 0;
        do {
            for (ListedStream stream : pages.next(rule.isPrefix() ? MAX_READ : 1)) {
                if (read < MAX_READ && rule.equals(rules.of(stream.streamId()))) {
                    read++;
                    nanos[0] = Math.min(nanos[0], firstNanos(node.reader(), stream));
                }
            }
            listed += MAX_READ;
        } while (rule.isPrefix() && pages.hasMore() && read < MAX_READ && listed < MAX_LISTED);
        return nanos[0] == Long.MAX_VALUE
                ? OptionalLong.empty()
                : OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(nanos[0]));
    }

    private static long firstNanos(EventReader reader, ListedStream stream) throws IOException {
        long[] nanos = {Long.MAX_VALUE};
        var _ =
                reader.scanStream(
                        stream.streamId(),
                        stream.partitionKey(),
                        /* firstVersion= */ 0,
                        Long.MAX_VALUE,
                        /* count= */ 1,
                        reader.watermark(stream.partitionId()),
                        event -> {
                            nanos[0] = event.timestampNanos();
                            return false;
                        });
        return nanos[0];
    }

    /** Says for people what one of these rules would take of the events that there are. */
    static String lossBy(Node node, Rules rules, Rule rule) throws IOException {
        if (!rule.keep().hasCount()) {
            return "no event would go by itself";
        }
        long kept = rule.keep() == Rule.Keep.EVENTS ? rule.count() : 0;
        long streams = 0;
        long events = 0;
        StreamPages pages = new StreamPages(node, rule.name(), _ -> true);
        for (int listed = 0; listed < MAX_LISTED && pages.hasMore(); listed += PAGE_STREAMS) {
            for (ListedStream stream : pages.next(PAGE_STREAMS)) {
                if (stream.events() > kept && rule.equals(rules.of(stream.streamId()))) {
                    streams++;
                    events += stream.events() - kept;
                }
            }
        }
        return "%s%s of %s would go%s"
                .formatted(
                        pages.hasMore() ? "at least " : "",
                        counted(events, "event"),
                        counted(streams, "stream"),
                        kept == 0 ? " once they are " + counted(rule.count(), "day") + " old" : "");
    }

    private static String counted(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
