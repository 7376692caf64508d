package io.sierra.server.commands.push;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.internal.RecordStreams;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.EventNames;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Creates allocation-free filters on event names and stream ids. */
public final class EventMatcher {
    private EventMatcher() {}

    /** Returns the filter for a subscription's NAMES and STREAMPREFIX options. */
    public static EventFilter of(SubscriptionOptions options) {
        return of(options.names(), options.streamPrefix());
    }

    /** Returns a filter on event names and a stream id prefix (UTF-8). Empty matches all. */
    public static EventFilter of(List<byte[]> names, byte[] streamPrefix) {
        EventFilter streams =
                streamPrefix.length == 0 ? EventFilter.ALL : new StreamPrefixFilter(streamPrefix);
        if (names.isEmpty()) {
            return streams;
        }
        EventFilter named = new EventNames(names)::contain;
        return streams == EventFilter.ALL
                ? named
                : event -> named.matches(event) && streams.matches(event);
    }

    public static EventFilter of(GlobPattern streamIds) {
        return new StreamGlobFilter(streamIds);
    }

    /**
     * Excludes the {@code $pending-} streams of consumer groups and the {@code $deadline-} streams
     * from a subscription's filter, unless it selects them explicitly.
     */
    public static EventFilter withoutPending(Command.Subscribe command, EventFilter filter) {
        byte[] prefix =
                filter instanceof StreamGlobFilter glob
                        ? glob.pattern.literalStart()
                        : command.options().streamPrefix();
        if (command instanceof Command.SubscribeStreams
                || RecordStreams.hasPrefix(prefix, prefix.length)) {
            return filter;
        }
        EventFilter pending = RecordStreams.newFilter();
        return event -> filter.matches(event) && !pending.matches(event);
    }

    private static final class StreamPrefixFilter implements EventFilter {
        private final byte[] prefix;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamPrefixFilter(byte[] prefix) {
            this.prefix = prefix;
        }

        @Override
        public boolean matches(EventView event) {
            if (event.streamIdLengthBytes() < prefix.length) {
                return false;
            }
            event.copyStreamId(streamId.clear());
            return Arrays.equals(streamId.array(), 0, prefix.length, prefix, 0, prefix.length);
        }
    }

    private static final class StreamGlobFilter implements EventFilter {
        private final GlobPattern pattern;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamGlobFilter(GlobPattern pattern) {
            this.pattern = pattern;
        }

        @Override
        public boolean matches(EventView event) {
            event.copyStreamId(streamId.clear());
            return pattern.matches(streamId.array(), streamId.position());
        }
    }
}
