package io.sierra.server.commands.keys;

import io.sierra.cluster.subscription.StartSearch;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.follow.ClientPoll;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code XREAD [COUNT <n>] [BLOCK <ms>] STREAMS <stream_id> … <id|$|+> …}: reads the entries after
 * the given ids, and optionally blocks until there are any.
 */
public final class ReadCommand extends KeyCommand {
    private final StreamEndCache ends = new StreamEndCache();

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        long count = 0;
        long blockMillis = Poll.NO_WAIT;
        while (words.remaining() < 2 || !words.takeKeyword("STREAMS")) {
            if (words.remaining() > 1 && words.takeKeyword("COUNT")) {
                count = RedisNumbers.take(words);
            } else if (words.remaining() > 1 && words.takeKeyword("BLOCK")) {
                blockMillis = takeTimeout(words);
            } else {
                throw unknownOption(words);
            }
        }
        List<StreamStart> streams = new ArrayList<>();
        Map<Integer, StartSearch> searches = new HashMap<>();
        for (StreamId streamId : takeStreamIds(words)) {
            Start start =
                    words.isKeyword("$") || words.isKeyword("+")
                            ? new Start.Latest()
                            : new Start.At(0);
            StartSearch search = takeSearch(words);
            if (search != null) {
                searches.put(streams.size(), search);
            }
            streams.add(
                    new StreamStart(
                            streamId, words.keyOf(streamId, /* explicitKey= */ null), start));
        }
        ReadStreams poll =
                new ReadStreams(streams, count > 0 ? count : Long.MAX_VALUE, blockMillis);
        return ClientPoll.ofEntries(poll, searches, client);
    }

    private static RefusedException unknownOption(Words words) {
        for (String option : List.of("GROUP", "NOACK")) {
            if (words.isKeyword(option)) {
                return new RefusedException(
                        "ERR The %s option is only supported by XREADGROUP. You called XREAD instead."
                                .formatted(option));
            }
        }
        return new RefusedException("ERR syntax error");
    }

    private static long takeTimeout(Words words) {
        long millis = RedisNumbers.take(words, "timeout");
        if (millis < 0) {
            throw new RefusedException("ERR timeout is negative");
        }
        return millis;
    }

    private static List<StreamId> takeStreamIds(Words words) {
        if (words.remaining() % 2 != 0) {
            throw new RefusedException(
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
    private @Nullable StartSearch takeSearch(Words words) {
        if (words.takeKeyword("$")) {
            return null;
        }
        if (words.takeKeyword("+")) {
            return new XReadStartResolver.AtLastEntry();
        }
        if (words.isKeyword(">")) {
            throw new RefusedException(
                    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP"
                            + " <group> <consumer> option.");
        }
        EntryId id = EntryId.take(words);
        return id.equals(EntryId.MIN) ? null : new XReadStartResolver.AfterId(id, ends);
    }
}
