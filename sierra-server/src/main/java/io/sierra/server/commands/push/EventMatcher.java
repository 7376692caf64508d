package io.sierra.server.commands.push;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.text.GlobPattern;
import io.sierra.storage.read.EventNames;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Filters events by name and stream id, without making an object. */
public final class EventMatcher {
    private EventMatcher() {}

    /** Events with the names and the stream prefix that a subscription asked for. */
    public static EventFilter of(SubscriptionOptions options) {
        return of(options.names(), options.streamPrefix());
    }

    /**
     * Events with one of these names, of streams with this prefix.
     *
     * @param names in UTF-8; empty: all
     * @param streamPrefix in UTF-8; empty: all
     */
    public static EventFilter of(List<byte[]> names, byte[] streamPrefix) {
        EventFilter streams =
                streamPrefix.length == 0 ? EventFilter.ALL : new StreamPrefix(streamPrefix);
        if (names.isEmpty()) {
            return streams;
        }
        EventFilter named = new EventNames(names)::contain;
        return streams == EventFilter.ALL
                ? named
                : event -> named.matches(event) && streams.matches(event);
    }

    /** Events of streams whose id matches. */
    public static EventFilter of(GlobPattern streamIds) {
        return new StreamGlob(streamIds);
    }

    /**
     * The filter of a subscription, without the requests of groups of workers unless it names their
     * streams: there are up to two for each entry, and they mean nothing to its consumer.
     */
    public static EventFilter withoutPending(Command.Subscribe command, EventFilter filter) {
        byte[] prefix =
                filter instanceof StreamGlob glob
                        ? glob.pattern.literalStart()
                        : command.options().streamPrefix();
        if (command instanceof Command.SubscribeStreams
                || PendingStreams.hasPrefix(prefix, prefix.length)) {
            return filter;
        }
        EventFilter pending =
                new StreamPrefix(PendingStreams.PREFIX.getBytes(StandardCharsets.UTF_8));
        return event -> filter.matches(event) && !pending.matches(event);
    }

    /** Streams whose id has this prefix. */
    private static final class StreamPrefix implements EventFilter {
        private final byte[] prefix;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamPrefix(byte[] prefix) {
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

    /** Streams whose id matches a pattern. */
    private static final class StreamGlob implements EventFilter {
        private final GlobPattern pattern;
        private final ByteBuffer streamId = ByteBuffer.allocate(StreamId.MAX_LENGTH_BYTES);

        StreamGlob(GlobPattern pattern) {
            this.pattern = pattern;
        }

        @Override
        public boolean matches(EventView event) {
            event.copyStreamId(streamId.clear());
            return pattern.matches(streamId.array(), streamId.position());
        }
    }
}
