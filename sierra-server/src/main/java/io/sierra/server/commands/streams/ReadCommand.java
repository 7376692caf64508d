package io.sierra.server.commands.streams;

import io.sierra.consumers.subscription.StartVersionFinder;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.subscriptions.ClientPoll;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code XREAD [COUNT <n>] [BLOCK <ms>] STREAMS <stream_id> … <id|$|+> …}: reads the entries after
 * the given ids, and optionally blocks until there are any.
 */
final class ReadCommand implements ServerCommand.NonTransactional {
    private final LastEntryIdCache ends = new LastEntryIdCache();

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        long count = 0;
        long blockMillis = Poll.NO_WAIT;
        while (words.remaining() < 2 || !words.takeKeyword("STREAMS")) {
            if (words.remaining() > 1 && words.takeKeyword("COUNT")) {
                count = RedisIntegerParser.take(words);
            } else if (words.remaining() > 1 && words.takeKeyword("BLOCK")) {
                blockMillis = RedisIntegerParser.takeTimeout(words);
            } else {
                throw unknownOption(words);
            }
        }
        List<StreamStart> streams = new ArrayList<>();
        Map<Integer, StartVersionFinder> searches = new HashMap<>();
        for (StreamId streamId : takeStreamIds(words)) {
            Start start =
                    words.isKeyword("$") || words.isKeyword("+")
                            ? new Start.Latest()
                            : new Start.At(0);
            StartVersionFinder search = takeSearch(words);
            if (search != null) {
                searches.put(streams.size(), search);
            }
            streams.add(
                    new StreamStart(
                            streamId,
                            words.resolvePartitionKey(streamId, /* explicitKey= */ null),
                            start));
        }
        ReadStreams poll =
                new ReadStreams(streams, count > 0 ? count : Long.MAX_VALUE, blockMillis);
        return ClientPoll.xreadRequest(poll, searches, client);
    }

    private static CommandRejectedException unknownOption(ArgumentCursor words) {
        for (String option : List.of("GROUP", "NOACK")) {
            if (words.isKeyword(option)) {
                return new CommandRejectedException(
                        "ERR The %s option is only supported by XREADGROUP. You called XREAD instead."
                                .formatted(option));
            }
        }
        return new CommandRejectedException("ERR syntax error");
    }

    private static List<StreamId> takeStreamIds(ArgumentCursor words) {
        if (words.remaining() % 2 != 0) {
            throw new CommandRejectedException(
                    "ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$'"
                            + " must be specified.");
        }
        List<StreamId> streamIds = new ArrayList<>();
        while (streamIds.size() < words.remaining()) {
            streamIds.add(words.takeStreamId("stream id"));
        }
        return streamIds;
    }

    /** Parses an id into the search for its position; returns null if no search is needed. */
    private @Nullable StartVersionFinder takeSearch(ArgumentCursor words) {
        if (words.takeKeyword("$")) {
            return null;
        }
        if (words.takeKeyword("+")) {
            return new XReadStartResolver.AtLastEntry();
        }
        if (words.isKeyword(">")) {
            throw new CommandRejectedException(
                    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP"
                            + " <group> <consumer> option.");
        }
        EntryId id = EntryId.take(words);
        return id.equals(EntryId.MIN) ? null : new XReadStartResolver.AfterId(id, ends);
    }
}
