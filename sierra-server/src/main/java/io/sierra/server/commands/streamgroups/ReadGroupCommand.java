package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.commands.streams.RedisIntegerParser;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code XREADGROUP GROUP <group> <consumer> [COUNT <n>] [BLOCK <ms>] [CLAIM <min-idle-ms>] [NOACK]
 * STREAMS <stream_id> … <id|>> …}: delivers new entries, or rereads the consumer's pending entries.
 */
final class ReadGroupCommand extends AbstractStreamGroupCommand {
    /** Approximate memory use of each stream in a call, as for XREAD. */
    private static final int STREAM_BYTES = 600;

    private final StreamRoundRobin rotation = new StreamRoundRobin();

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        String group = null;
        String consumer = "";
        long count = 0;
        long blockMillis = GroupRequest.NONE;
        long minIdleMillis = GroupRequest.NONE;
        boolean needsNoAck = false;
        while (!takeOption(words, "STREAMS")) {
            if (words.remaining() > 2 && words.takeKeyword("GROUP")) {
                group = takeName(words, "group");
                consumer = takeName(words, "consumer");
            } else if (takeOption(words, "COUNT")) {
                count = takeNumber(words, NO_INTEGER);
            } else if (takeOption(words, "BLOCK")) {
                blockMillis = RedisIntegerParser.takeTimeout(words);
            } else if (takeOption(words, "CLAIM")) {
                minIdleMillis = takeMinIdleTime(words);
            } else if (words.takeKeyword("NOACK")) {
                needsNoAck = true;
            } else {
                throw new CommandRejectedException(SYNTAX_ERROR);
            }
        }
        if (words.remaining() % 2 != 0) {
            throw new CommandRejectedException(
                    "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>'"
                            + " must be specified.");
        }
        if (group == null) {
            throw new CommandRejectedException("ERR Missing GROUP option for XREADGROUP");
        }
        int streamCount = words.remaining() / 2;
        Failure tooMany =
                streamCount > 1 ? client.subscriptions().checkSourceLimit(streamCount) : null;
        CommandRejectedException.throwIfPresent(tooMany);
        long heldBytes = reserve(client, (long) STREAM_BYTES * streamCount);
        List<StreamId> streams = new ArrayList<>(streamCount);
        while (streams.size() < streamCount) {
            streams.add(takeStreamToChange(words, client));
        }
        List<RequestedStream> sources = new ArrayList<>(streamCount);
        streams.forEach(stream -> sources.add(new RequestedStream(stream, takeId(words))));
        ReadGroupArguments args =
                new ReadGroupArguments(
                        group,
                        consumer,
                        count > 0 ? count : Long.MAX_VALUE,
                        blockMillis,
                        minIdleMillis,
                        needsNoAck);
        return Request.Follow.ofConsumer(
                streams, IntStream::empty, () -> begin(args, sources, heldBytes, client));
    }

    private static long takeMinIdleTime(ArgumentCursor words) {
        long millis = RedisIntegerParser.take(words, "min-idle-time");
        if (millis < 0) {
            throw new CommandRejectedException("ERR min-idle-time must be a positive integer");
        }
        return millis;
    }

    private static @Nullable EntryId takeId(ArgumentCursor words) {
        for (String id : List.of("$", "+")) {
            if (words.isKeyword(id)) {
                throw new CommandRejectedException(
                        ("ERR The %s ID is meaningless in the context of XREADGROUP: you want to"
                             + " read the history of this consumer by specifying a proper ID, or"
                             + " use the > ID to get new messages. The %s ID would just return an"
                             + " empty result set.")
                                .formatted(id, id));
            }
        }
        return words.takeKeyword(">") ? null : EntryId.take(words);
    }

    private void begin(
            ReadGroupArguments args,
            List<RequestedStream> sources,
            long heldBytes,
            CommandDispatcher client) {
        GroupCallReply.Kind kind =
                args.blockMillis() == GroupRequest.NONE
                        ? GroupCallReply.Kind.EXCLUSIVE
                        : GroupCallReply.Kind.BLOCKING;
        new ReadGroupExecution(args, sources, begin(client, kind, heldBytes), rotation, client)
                .start();
    }
}
