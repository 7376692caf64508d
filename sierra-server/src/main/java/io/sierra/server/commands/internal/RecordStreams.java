package io.sierra.server.commands.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.protocol.internal.SystemStreamKind.Reader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.DeadlineStreamContents;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The system streams that hold records about another stream: its consumer groups and its deadlines.
 * Subscriptions, polls, lists and counts omit them, unless a prefix selects them explicitly.
 */
public final class RecordStreams {
    public static final List<byte[]> PREFIXES =
            Stream.of(SystemStreamKind.values())
                    .filter(Reader.SUBSCRIPTION::omits)
                    .map(kind -> kind.id().getBytes(UTF_8))
                    .sorted(Arrays::compare)
                    .toList();

    private RecordStreams() {}

    /** Returns true if the first {@code lengthBytes} of an id or pattern name such streams. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        return Reader.SUBSCRIPTION.omits(SystemStreamKind.of(utf8, lengthBytes));
    }

    /** Returns a filter that matches the records, for use by one thread at a time. */
    public static EventFilter newFilter() {
        byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];
        return event -> {
            event.copyStreamId(streamId, 0);
            return hasPrefix(streamId, event.streamIdLengthBytes()) && !isOrdinary(event, streamId);
        };
    }

    /** Returns true for an application's event whose stream id has the prefix of deadlines. */
    public static boolean isOrdinary(EventView event, byte[] streamId) {
        return Deadline.hasPrefix(streamId, event.streamIdLengthBytes())
                && DeadlineStreamContents.of(event) == DeadlineStreamContents.ORDINARY_EVENTS;
    }
}
