package io.sierra.server.commands.feed;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.internal.FeedToken;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.internal.FilterArguments;
import org.jspecify.annotations.Nullable;

/** The parsed options of EFEED, which may appear in any order. */
final class FeedArguments {
    private static final long DEFAULT_COUNT = 1_000;
    private static final Start START = new Start.At(0);

    private final FilterArguments filter;
    private boolean hasAfter;
    private @Nullable FeedToken token;
    private @Nullable Start from;
    private long count;
    private long blockMillis = Poll.NO_WAIT;
    private boolean isJson;

    FeedArguments(Words words) {
        filter = new FilterArguments(words);
        while (!words.atEnd()) {
            takeOption(words);
        }
        if (token != null && token.filterHash() != filterHash()) {
            throw Words.invalidArgument(
                    "the token after AFTER was returned for another filter: pass the same"
                        + " STREAMPREFIX and NAMES as before, or start again with an empty token");
        }
    }

    private void takeOption(Words words) {
        if (words.takeKeyword("AFTER")) {
            Words.requireFirst(!hasAfter, "AFTER");
            hasAfter = true;
            token = takeToken(words);
        } else if (words.takeKeyword("FROM")) {
            Words.requireFirst(from == null, "FROM");
            from = takeStart(words);
        } else if (words.takeKeyword("COUNT")) {
            Words.requireFirst(count == 0, "count");
            count = words.takePositiveNumber();
        } else if (words.takeKeyword("BLOCK")) {
            Words.requireFirst(!mayBlock(), "block");
            blockMillis = words.takeNumber("milliseconds after BLOCK");
        } else if (words.takeKeyword("FORMAT")) {
            Words.requireFirst(!isJson, "FORMAT");
            isJson = words.takeKeyword("JSON");
            if (!isJson) {
                throw words.unexpected("JSON after FORMAT");
            }
        } else if (!filter.takeStreamPrefix() && !filter.takeNames()) {
            throw words.unexpected("AFTER, FROM, STREAMPREFIX, NAMES, COUNT, BLOCK or FORMAT");
        }
    }

    private static @Nullable FeedToken takeToken(Words words) {
        byte[] text = words.takeData();
        if (text == null) {
            throw words.unexpected("a token or an empty string after AFTER");
        }
        try {
            return text.length == 0 ? null : FeedToken.decode(text);
        } catch (IllegalArgumentException e) {
            throw Words.invalidArgument(
                    "the token after AFTER "
                            + e.getMessage()
                            + ": pass the token of an earlier reply, or an empty string");
        }
    }

    private static Start takeStart(Words words) {
        if (words.takeKeyword("START")) {
            return START;
        }
        if (words.takeKeyword("LATEST")) {
            return new Start.Latest();
        }
        if (words.takeKeyword("TIME")) {
            return new Start.AtTime(words.takeTime("TIME"));
        }
        throw words.unexpected("START, LATEST or TIME after FROM");
    }

    /** Returns the token to resume from, or null if it is absent or empty. */
    @Nullable FeedToken token() {
        return token;
    }

    /** Returns where to start without a token. */
    Start from() {
        return from == null ? START : from;
    }

    boolean startsAtLatest() {
        return token == null && from instanceof Start.Latest;
    }

    /** Returns the filter, which excludes the system streams that the prefix does not name. */
    EventFilter filter() {
        EventFilter requested = filter.filter();
        EventFilter applicationStreams = new SystemStreamFilter(filter.streamPrefix());
        return event -> requested.matches(event) && applicationStreams.matches(event);
    }

    int filterHash() {
        return FeedToken.filterHashOf(filter.names(), filter.streamPrefix());
    }

    long count() {
        return count == 0 ? DEFAULT_COUNT : count;
    }

    boolean mayBlock() {
        return blockMillis != Poll.NO_WAIT;
    }

    long blockMillis() {
        return blockMillis;
    }

    boolean isJson() {
        return isJson;
    }
}
