package io.sierra.server.commands.streamgroups;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.streams.EntryIdResolver;
import io.sierra.server.commands.streams.EntryRangeRead;
import io.sierra.server.commands.streams.RedisStreamRead;
import io.sierra.server.commands.streams.ResolvedStream;
import io.sierra.server.connection.ChunkedReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RedisEntryReplies;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.WouldBlockException;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Describes a stream, its consumer groups or their consumers, as in Redis: {@code XINFO STREAM
 * <stream_id> [FULL [COUNT <n>]]}, {@code XINFO GROUPS <stream_id>} and {@code XINFO CONSUMERS
 * <stream_id> <group>}.
 */
final class StreamInfoCommand implements ServerCommand.NonTransactional {
    /** The default COUNT of XINFO STREAM FULL, as in Redis. */
    private static final long DEFAULT_ENTRIES = 10;

    private static final String NO_ID = "0-0";

    private interface StreamReplyWriter {
        void write(
                ResolvedStream stream,
                ReadContext context,
                RespWriter out,
                Consumer<ChunkedReadRequest> gap)
                throws IOException;
    }

    /** Writes part of the reply about a stream's consumer groups, on the groups' thread. */
    private interface GroupReplyWriter {
        void write(LoadedConsumerGroups groups, RespWriter out) throws IOException;
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        boolean isOfGroups = words.takeKeyword("GROUPS");
        boolean isOfConsumers = !isOfGroups && words.takeKeyword("CONSUMERS");
        if (!isOfGroups && !isOfConsumers && !words.takeKeyword("STREAM")) {
            throw words.unexpectedArgumentError("STREAM, GROUPS or CONSUMERS");
        }
        StreamId streamId = words.takeStreamId("stream id");
        StreamGroupManager groups = client.commands().streamGroups();
        StreamReplyWriter detail =
                isOfGroups
                        ? ofGroups(
                                groups,
                                GroupInfoWriter::groups,
                                (_, _, out, _) -> out.writeArrayHeader(0))
                        : isOfConsumers
                                ? takeGroup(words, groups)
                                : takeStreamDetail(words, groups);
        words.requireEnd();
        return new RedisStreamRead(
                streamId,
                (stream, context, out, gap) -> {
                    if (stream == null) {
                        throw new CommandRejectedException("ERR no such key");
                    }
                    detail.write(stream, context, out, gap);
                });
    }

    /** Writes with {@code detail}, or with {@code otherwise} if the stream never had a group. */
    private static StreamReplyWriter ofGroups(
            StreamGroupManager groups, GroupReplyWriter detail, StreamReplyWriter otherwise) {
        return (stream, context, out, gap) -> {
            if (!StreamGroupManager.hasRequestLog(
                    stream.id(), stream.key(), context.reader(), stream.watermark())) {
                otherwise.write(stream, context, out, gap);
                return;
            }
            if (!ReadCancellation.isOnDedicatedThread()) {
                throw new WouldBlockException(); // the groups may be waiting for an append
            }
            RespVersion version = out.version();
            out.writeFrames(
                    groups.<ByteBuf>query(
                            stream.id(),
                            stored -> {
                                ByteBuf encoded = Unpooled.buffer();
                                detail.write(stored, new RespWriter(encoded, version));
                                return encoded;
                            }));
        };
    }

    private static StreamReplyWriter takeGroup(ArgumentCursor words, StreamGroupManager groups) {
        String group = words.takeText("group name");
        return ofGroups(
                groups,
                (stored, out) -> GroupInfoWriter.consumers(stored, group, out),
                (stream, _, _, _) -> {
                    throw GroupInfoWriter.noSuchGroup(stream.id(), group);
                });
    }

    private static StreamReplyWriter takeStreamDetail(
            ArgumentCursor words, StreamGroupManager groups) {
        if (!words.takeKeyword("FULL")) {
            StreamReplyWriter number =
                    ofGroups(
                            groups,
                            (stored, out) -> out.writeInteger(stored.all().size()),
                            (_, _, out, _) -> out.writeInteger(0));
            return (stream, context, out, gap) -> ends(stream, number, context, out, gap);
        }
        long given =
                words.takeKeyword("COUNT")
                        ? words.takeNumber("number after COUNT")
                        : DEFAULT_ENTRIES;
        long count = given == 0 ? Long.MAX_VALUE : given; // as in Redis
        StreamReplyWriter inFull =
                ofGroups(
                        groups,
                        (stored, out) -> GroupInfoWriter.inFull(stored, count, out),
                        (_, _, out, _) -> out.writeArrayHeader(0));
        return (stream, context, out, gap) -> {
            out.writeMapHeader(9);
            summary(stream, context, out);
            out.writeBulkString("entries");
            EntryRangeRead.write(stream, ResolvedStream.OLDEST_FIRST, count, context, out, gap);
            out.writeBulkString("groups");
            inFull.write(stream, context, out, gap);
        };
    }

    private static void ends(
            ResolvedStream stream,
            StreamReplyWriter groups,
            ReadContext context,
            RespWriter out,
            Consumer<ChunkedReadRequest> gap)
            throws IOException {
        out.writeMapHeader(10);
        summary(stream, context, out);
        out.writeBulkString("groups");
        groups.write(stream, context, out, gap);
        entry("first-entry", stream, ResolvedStream.OLDEST_FIRST, context.reader(), out);
        entry("last-entry", stream, ResolvedStream.NEWEST_FIRST, context.reader(), out);
    }

    /** Writes the seven fields that both forms of XINFO STREAM begin with. */
    private static void summary(ResolvedStream stream, ReadContext context, RespWriter out)
            throws IOException {
        EventReader reader = context.reader();
        out.writeField("length", stream.eventCount(context));
        out.writeField("radix-tree-keys", 1);
        out.writeField("radix-tree-nodes", 2);
        out.writeField("last-generated-id", lastId(stream, reader));
        out.writeField("max-deleted-entry-id", NO_ID);
        out.writeField("entries-added", stream.lastVersion() + 1);
        out.writeField(
                "recorded-first-entry-id",
                stream.mapFirstEvent(
                                ResolvedStream.OLDEST_FIRST, reader, RedisEntryReplies::entryId)
                        .orElse(NO_ID));
    }

    /** Returns the id of the last entry, even if a trim has removed that entry. */
    private static String lastId(ResolvedStream stream, EventReader reader) throws IOException {
        Optional<String> id =
                stream.mapFirstEvent(
                        ResolvedStream.NEWEST_FIRST, reader, RedisEntryReplies::entryId);
        return id.isPresent()
                ? id.get()
                : new EntryIdResolver(reader, stream.id(), stream.key(), stream.watermark())
                        .lastId(stream.lastVersion())
                        .toString();
    }

    private static void entry(
            String name, ResolvedStream stream, ScanRange order, EventReader reader, RespWriter out)
            throws IOException {
        out.writeBulkString(name);
        Optional<Boolean> written =
                stream.mapFirstEvent(
                        order,
                        reader,
                        event -> {
                            RedisEntryReplies.writeEntry(event, out);
                            return true;
                        });
        if (written.isEmpty()) {
            out.writeNull();
        }
    }
}
