package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the time of the oldest event in the streams that a retention policy covers. It reads a
 * bounded number of streams, because a client is waiting.
 */
final class OldestEventTimeEstimator {
    /** Maximum number of streams whose first event is read. */
    private static final int MAX_READ = 1_000;

    private static final int MAX_LISTED_STREAMS = 1_000_000;

    private OldestEventTimeEstimator() {}

    /**
     * Returns the earliest timestamp among the first events of a policy's visible streams. A read
     * failure gives an empty result, because the policies must still be listed.
     */
    static OptionalLong oldestMillis(
            Node node, PolicySet rules, RetentionPolicy rule, PolicyVisibility visibility) {
        try {
            return readOldest(node, rules, rule, visibility);
        } catch (IOException _) {
            return OptionalLong.empty();
        }
    }

    private static OptionalLong readOldest(
            Node node, PolicySet rules, RetentionPolicy rule, PolicyVisibility visibility)
            throws IOException {
        KnownPartitionEndsCheck.requireAllEndsKnown(node);
        long oldest = Long.MAX_VALUE;
        StreamListCursor pages = rule.streams(node, id -> node.failureOf(id) == null);
        int read = 0;
        int listed = 0;
        do {
            for (ListedStream stream : pages.next(MAX_READ)) {
                if (read < MAX_READ
                        && visibility.mayRead(stream.streamId())
                        && rules.appliesTo(rule, StreamIdWithPartitionKey.of(stream), node)) {
                    read++;
                    OptionalLong first = millisFrom(node, stream, /* version= */ 0);
                    oldest = Math.min(oldest, first.orElse(Long.MAX_VALUE));
                }
            }
            listed += MAX_READ;
        } while (pages.hasMore() && read < MAX_READ && listed < MAX_LISTED_STREAMS);
        return oldest == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(oldest);
    }

    /** Returns the timestamp of a stream's first event at or after {@code version}, if any. */
    static OptionalLong millisFrom(Node node, ListedStream stream, long version)
            throws IOException {
        EventReader reader = node.reader();
        return FirstEventReader.readFromStream(
                        reader,
                        stream.streamId(),
                        stream.partitionKey(),
                        ScanRange.ascending(version, Long.MAX_VALUE),
                        reader.watermark(stream.partitionId()),
                        EventView::timestampNanos)
                .map(nanos -> OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(nanos)))
                .orElse(OptionalLong.empty());
    }
}
