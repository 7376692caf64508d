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
    public static void writePage(
            StreamListPage page,
            boolean withVersion,
            boolean withTime,
            boolean withEvents,
            RespWriter writer) {
        writer.writeMapHeader(2);
        writer.writeKey(HAS_MORE);
        writer.writeBoolean(page.hasMore());
        writer.writeKey(STREAMS);
        writer.writeArrayHeader(page.streams().size());
        for (ListedStream stream : page.streams()) {
            stream(stream, withVersion, withTime, withEvents, writer);
        }
    }

    /** Writes the reply to ECOUNT: the two totals and, if grouped, the counts per name or day. */
    public static void writeCounts(EventCounts counts, EventGrouping by, RespWriter writer) {
        writer.writeMapHeader(by == EventGrouping.NONE ? 2 : 3);
        writer.writeKey(STREAMS);
        writer.writeInteger(counts.streams());
        writer.writeKey(EVENTS);
        writer.writeInteger(counts.events());
        switch (by) {
            case NONE -> {}
            case NAME -> groups(NAMES, counts, writer);
            case DAY -> groups(DAYS, counts, writer);
        }
    }

    private static void groups(ReplyKey key, EventCounts counts, RespWriter writer) {
        writer.writeKey(key);
        writer.writeMapHeader(counts.groups().size());
        counts.groups()
                .forEach((group, count) -> {
                    writer.writeName(group.getBytes(StandardCharsets.UTF_8));
                    writer.writeInteger(count);
                });
    }

    private static void stream(
            ListedStream stream,
            boolean withVersion,
            boolean withTime,
            boolean withEvents,
            RespWriter writer) {
        writer.writeMapHeader(
                3 + (withVersion ? 1 : 0) + (withTime ? 1 : 0) + (withEvents ? 1 : 0));
        writer.writeKey(STREAM_ID);
        writer.writeName(stream.streamId().utf8());
        writer.writeKey(PARTITION_KEY);
        PartitionKey key = stream.partitionKey();
        writer.writeUuid(key.mostSignificantBits(), key.leastSignificantBits());
        writer.writeKey(PARTITION_ID);
        writer.writeInteger(stream.partitionId());
        if (withVersion) {
            writer.writeKey(STREAM_VERSION);
            writer.writeInteger(stream.lastVersion());
        }
        if (withTime) {
            writer.writeKey(TIMESTAMP);
            writer.writeInteger(TimeUnit.NANOSECONDS.toMillis(stream.lastNanos()));
        }
        if (withEvents) {
            writer.writeKey(EVENTS);
            writer.writeInteger(stream.events());
        }
    }
}
