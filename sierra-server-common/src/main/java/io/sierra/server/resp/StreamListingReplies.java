package io.sierra.server.resp;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * Writes the replies to {@code ESTREAMS}, which lists streams, and {@code ECOUNT}, which counts
 * streams and events.
 */
public final class StreamListingReplies {
    private static final ReplyKey HAS_MORE = ReplyKey.of("has_more");
    private static final ReplyKey STREAMS = ReplyKey.of("streams");
    private static final ReplyKey EVENTS = ReplyKey.of("events");
    private static final ReplyKey NAMES = ReplyKey.of("names");
    private static final ReplyKey DAYS = ReplyKey.of("days");
    private static final ReplyKey STREAM_ID = ReplyKey.of("stream_id");
    private static final ReplyKey PARTITION_KEY = ReplyKey.of("partition_key");
    private static final ReplyKey PARTITION_ID = ReplyKey.of("partition_id");
    private static final ReplyKey STREAM_VERSION = ReplyKey.of("stream_version");
    private static final ReplyKey TIMESTAMP = ReplyKey.of("timestamp");

    private StreamListingReplies() {}

    /** Writes the reply to ESTREAMS, optionally with each stream's event count. */
    public static void page(
            StreamListPage page,
            boolean withVersion,
            boolean withTime,
            boolean withEvents,
            RespWriter writer) {
        writer.mapHeader(2);
        writer.key(HAS_MORE);
        writer.bool(page.hasMore());
        writer.key(STREAMS);
        writer.arrayHeader(page.streams().size());
        for (ListedStream stream : page.streams()) {
            stream(stream, withVersion, withTime, withEvents, writer);
        }
    }

    /** Writes the reply to ECOUNT: the two totals and, if grouped, the counts per name or day. */
    public static void counts(EventCounts counts, EventGrouping by, RespWriter writer) {
        writer.mapHeader(by == EventGrouping.NONE ? 2 : 3);
        writer.key(STREAMS);
        writer.integer(counts.streams());
        writer.key(EVENTS);
        writer.integer(counts.events());
        switch (by) {
            case NONE -> {}
            case NAME -> groups(NAMES, counts, writer);
            case DAY -> groups(DAYS, counts, writer);
        }
    }

    private static void groups(ReplyKey key, EventCounts counts, RespWriter writer) {
        writer.key(key);
        writer.mapHeader(counts.groups().size());
        counts.groups()
                .forEach((group, count) -> {
                    writer.name(group.getBytes(StandardCharsets.UTF_8));
                    writer.integer(count);
                });
    }

    private static void stream(
            ListedStream stream,
            boolean withVersion,
            boolean withTime,
            boolean withEvents,
            RespWriter writer) {
        writer.mapHeader(3 + (withVersion ? 1 : 0) + (withTime ? 1 : 0) + (withEvents ? 1 : 0));
        writer.key(STREAM_ID);
        writer.name(stream.streamId().utf8());
        writer.key(PARTITION_KEY);
        PartitionKey key = stream.partitionKey();
        writer.uuid(key.mostSignificantBits(), key.leastSignificantBits());
        writer.key(PARTITION_ID);
        writer.integer(stream.partitionId());
        if (withVersion) {
            writer.key(STREAM_VERSION);
            writer.integer(stream.lastVersion());
        }
        if (withTime) {
            writer.key(TIMESTAMP);
            writer.integer(TimeUnit.NANOSECONDS.toMillis(stream.lastNanos()));
        }
        if (withEvents) {
            writer.key(EVENTS);
            writer.integer(stream.events());
        }
    }
}
