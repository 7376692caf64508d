package io.sierra.server.commands.keys;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.EntryReplies;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;

/**
 * {@code XINFO STREAM <stream_id> [FULL [COUNT <n>]]}, {@code XINFO GROUPS <stream_id>} and {@code
 * XINFO CONSUMERS <stream_id> <group>}. There are no groups and no consumers.
 */
public final class StreamInfoCommand extends KeyCommand {
    /** Entries that XINFO STREAM FULL shows without COUNT, as in Redis. */
    private static final long DEFAULT_ENTRIES = 10;

    private static final String NO_ID = "0-0";

    /** Writes what is asked about a stream. */
    private interface Detail {
        void write(KeyStream stream, ReadContext context, RespWriter out) throws IOException;
    }

    @Override
    public Request parse(Words words, Client client) {
        boolean isOfGroups = words.takeKeyword("GROUPS");
        boolean isOfConsumers = !isOfGroups && words.takeKeyword("CONSUMERS");
        if (!isOfGroups && !isOfConsumers && !words.takeKeyword("STREAM")) {
            throw words.unexpected("STREAM, GROUPS or CONSUMERS");
        }
        StreamId streamId = words.takeStreamId("stream id");
        Detail detail =
                isOfGroups
                        ? (_, _, out) -> out.arrayHeader(0)
                        : isOfConsumers ? takeGroup(words) : takeStreamDetail(words);
        words.requireEnd();
        return new StreamRead(
                streamId,
                (stream, context, out) -> {
                    if (stream == null) {
                        throw new RefusedException("ERR no such key");
                    }
                    detail.write(stream, context, out);
                });
    }

    private static Detail takeGroup(Words words) {
        String group = words.takeText("name of a group");
        return (stream, _, _) -> {
            throw new RefusedException(
                    "NOGROUP No such consumer group '%s' for key name '%s'"
                            .formatted(group, stream.id()));
        };
    }

    private static Detail takeStreamDetail(Words words) {
        if (!words.takeKeyword("FULL")) {
            return StreamInfoCommand::ends;
        }
        long given =
                words.takeKeyword("COUNT")
                        ? words.takeNumber("number after COUNT")
                        : DEFAULT_ENTRIES;
        long count = given == 0 ? Long.MAX_VALUE : given; // as in Redis
        return (stream, context, out) -> {
            out.mapHeader(9);
            summary(stream, context, out);
            out.bulk("entries");
            stream.entries(KeyStream.OLDEST_FIRST, count, context, out);
            out.bulk("groups");
            out.arrayHeader(0);
        };
    }

    private static void ends(KeyStream stream, ReadContext context, RespWriter out)
            throws IOException {
        out.mapHeader(10);
        summary(stream, context, out);
        number("groups", 0, out);
        entry("first-entry", stream, KeyStream.OLDEST_FIRST, context.reader(), out);
        entry("last-entry", stream, KeyStream.NEWEST_FIRST, context.reader(), out);
    }

    /** Writes seven fields. */
    private static void summary(KeyStream stream, ReadContext context, RespWriter out)
            throws IOException {
        EventReader reader = context.reader();
        number("length", stream.length(context), out);
        number("radix-tree-keys", 1, out);
        number("radix-tree-nodes", 2, out);
        id("last-generated-id", stream, KeyStream.NEWEST_FIRST, reader, out);
        out.bulk("max-deleted-entry-id");
        out.bulk(NO_ID);
        number("entries-added", stream.lastVersion() + 1, out);
        id("recorded-first-entry-id", stream, KeyStream.OLDEST_FIRST, reader, out);
    }

    private static void id(
            String name, KeyStream stream, ScanRange order, EventReader reader, RespWriter out)
            throws IOException {
        String[] id = {NO_ID};
        var _ = stream.look(order, reader, event -> id[0] = EntryReplies.id(event));
        out.bulk(name);
        out.bulk(id[0]);
    }

    private static void number(String name, long value, RespWriter out) {
        out.bulk(name);
        out.integer(value);
    }

    private static void entry(
            String name, KeyStream stream, ScanRange order, EventReader reader, RespWriter out)
            throws IOException {
        out.bulk(name);
        if (!stream.look(order, reader, event -> EntryReplies.entry(event, out))) {
            out.nullValue();
        }
    }
}
