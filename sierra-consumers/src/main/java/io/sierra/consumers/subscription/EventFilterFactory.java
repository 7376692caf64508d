package io.sierra.consumers.subscription;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.server.state.InternalStateStreams;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.EventNameFilter;
import io.sierra.storage.read.EventView;
import io.sierra.storage.selection.IndexQuery;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Creates the filters with which reads and subscriptions select events by name, stream prefix or
 * glob pattern. The filters allocate nothing.
 */
public final class EventFilterFactory {
    private EventFilterFactory() {}

    public static EventFilter of(SubscriptionOptions options) {
        return of(options.names(), options.streamPrefixes());
    }

    /** Returns a filter on event names and a stream id prefix (UTF-8). Empty matches all. */
    public static EventFilter of(List<byte[]> names, byte[] streamPrefix) {
        return of(names, streamPrefix.length == 0 ? List.of() : List.of(streamPrefix));
    }

    /** Returns a filter on event names and alternative stream id prefixes. Empty matches all. */
    public static EventFilter of(List<byte[]> names, List<byte[]> prefixes) {
        EventFilter filter =
                prefixes.isEmpty() ? EventFilter.ALL : new StreamPrefixFilter(prefixes);
        return (names.isEmpty() ? filter : filter.and(new EventNameFilter(names)::matches))
                .withQuery(IndexQuery.of(names, prefixes));
    }

    public static EventFilter of(GlobPattern streamIds) {
        return new StreamGlobFilter(streamIds);
    }

    /** Returns a filter that matches {@link InternalStateStreams}, for one thread at a time. */
    public static EventFilter ofInternalState() {
        byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];
        return event ->
                Reader.SUBSCRIPTION.omits(DeadlineStreamContentKind.kindOf(event, streamId));
    }

    /**
     * Excludes the {@code $pending-} streams of consumer groups and the {@code $deadline-} streams
     * from a subscription's filter, unless it selects them explicitly.
     */
    public static EventFilter excludeInternalStreams(
            Command.Subscribe command, EventFilter filter) {
        if (command instanceof Command.SubscribeStreams) {
            return filter;
        }
        List<byte[]> prefixes =
                filter instanceof StreamGlobFilter glob
                        ? List.of(glob.pattern.literalPrefix())
                        : command.options().streamPrefixes();
        List<byte[]> explicit =
                prefixes.stream()
                        .filter(prefix -> InternalStateStreams.hasPrefix(prefix, prefix.length))
                        .toList();
        EventFilter internal = ofInternalState();
        EventFilter requested = new StreamPrefixFilter(explicit);
        return filter.and(event -> !internal.matches(event) || requested.matches(event));
    }

    private static final class StreamPrefixFilter implements EventFilter {
        private final byte[][] prefixes;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamPrefixFilter(List<byte[]> prefixes) {
            this.prefixes = prefixes.toArray(byte[][]::new);
        }

        @Override
        public boolean matches(EventView event) {
            event.copyStreamId(streamId.clear());
            for (byte[] prefix : prefixes) {
                if (prefix.length <= streamId.position()
                        && Arrays.equals(
                                streamId.array(), 0, prefix.length, prefix, 0, prefix.length)) {
                    return true;
                }
            }
            return false;
        }
    }

    private static final class StreamGlobFilter implements EventFilter {
        private final GlobPattern pattern;
        private final IndexQuery query;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamGlobFilter(GlobPattern pattern) {
            this.pattern = pattern;
            this.query = IndexQuery.of(List.of(), List.of(pattern.literalPrefix()));
        }

        @Override
        public IndexQuery query() {
            return query;
        }

        @Override
        public boolean matches(EventView event) {
            event.copyStreamId(streamId.clear());
            return pattern.matches(streamId.array(), streamId.position());
        }
    }
}
