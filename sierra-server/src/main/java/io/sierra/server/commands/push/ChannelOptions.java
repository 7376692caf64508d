package io.sierra.server.commands.push;

import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.HashTagParser;
import io.sierra.server.text.SpellingSuggester;
import io.sierra.server.text.TimeParser;
import io.sierra.server.text.UnsignedLongParser;
import io.sierra.server.text.UuidParser;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the options after a channel name: {@code ?}, then {@code from=<number|time|latest>},
 * {@code window=<number>} and {@code pk=<uuid>}, separated by {@code &}, each at most once. Any
 * other text after {@code ?} is part of the name, unless it looks like a misspelt option.
 */
public final class ChannelOptions {
    /** The default window, with which only socket back-pressure limits delivery. */
    static final long UNLIMITED = Long.MAX_VALUE;

    /** The subscription options of every channel: each event is one JSON string. */
    public static final SubscriptionOptions JSON =
            new SubscriptionOptions(
                    /* caughtUp= */ false,
                    /* heartbeatMillis= */ 0,
                    /* names= */ List.of(),
                    /* streamPrefixes= */ List.of(),
                    /* json= */ true,
                    /* pushKind= */ null);

    private static final String FROM = "from=";
    private static final String WINDOW = "window=";
    private static final String KEY = "pk=";
    private static final List<String> ALL = List.of(FROM, WINDOW, KEY);

    /** More parts than any stream id has. Bounds the memory that a very long name takes. */
    private static final int MAX_PARTS = 256;

    private final String channel;
    private final String name;
    private @Nullable Start from;
    private @Nullable Long window;
    private @Nullable PartitionKey partitionKey;
    private boolean isKeyOfTag;
    private @Nullable String problem;
    private @Nullable String typoHint;

    private ChannelOptions(String channel, int nameLength) {
        this.channel = channel;
        this.name = channel.substring(0, nameLength);
    }

    public static ChannelOptions of(String channel) {
        int mark = channel.lastIndexOf('?');
        String[] parts =
                mark < 0 ? new String[] {} : channel.substring(mark + 1).split("&", MAX_PARTS);
        if (!Stream.of(parts).allMatch(ChannelOptions::isOption)) {
            ChannelOptions none = new ChannelOptions(channel, channel.length());
            none.typoHint = findTypo(parts);
            return none;
        }
        ChannelOptions options = new ChannelOptions(channel, mark < 0 ? channel.length() : mark);
        for (String part : parts) {
            options.take(part);
        }
        return options;
    }

    public String name() {
        return name;
    }

    /** Returns the error in the options, or null if they are valid. */
    public @Nullable String validationError() {
        return problem;
    }

    /** Returns a hint if a misspelt option made the options part of the name, or else null. */
    public @Nullable String typoHint() {
        return typoHint;
    }

    /** Returns the start position, which defaults to LATEST. */
    public Start startPosition() {
        return from == null ? new Start.Latest() : from;
    }

    /** Returns the window, which is at least 1. */
    public long window() {
        return window == null || window == 0 ? UNLIMITED : window;
    }

    public @Nullable PartitionKey partitionKey() {
        return partitionKey;
    }

    boolean isKeyOfTag() {
        return isKeyOfTag;
    }

    public Failure reject(String reason) {
        return new Failure.InvalidArgument("channel '" + TextExcerpt.of(channel) + "': " + reason);
    }

    private static boolean isOption(String part) {
        return ALL.stream().anyMatch(part::startsWith);
    }

    private static @Nullable String findTypo(String[] parts) {
        for (String part : parts) {
            for (String option : ALL) {
                if (isTypoOf(part, option)) {
                    return "did you mean "
                            + option
                            + " instead of '"
                            + TextExcerpt.of(part)
                            + "'? If this text is part of the stream id, append ?from=latest";
                }
            }
        }
        return null;
    }

    /** Returns true if {@code part} misspells the option; "pk" may differ only in case. */
    private static boolean isTypoOf(String part, String option) {
        String word = part.substring(0, part.indexOf('=') + 1).toLowerCase(Locale.ROOT);
        boolean isSimilar =
                word.equals(option)
                        || (!option.equals(KEY) && SpellingSuggester.isOneEditApart(word, option));
        String value = part.substring(part.indexOf('=') + 1);
        return isSimilar && !isOption(part) && of("?" + option + value).validationError() == null;
    }

    private void take(String part) {
        int valueStart = part.indexOf('=') + 1;
        String key = part.substring(0, valueStart - 1);
        String value = part.substring(valueStart);
        boolean isFirst =
                switch (key) {
                    case "from" -> from == null;
                    case "window" -> window == null;
                    default -> partitionKey == null;
                };
        if (!isFirst) {
            problem = key + " already specified";
        } else if (problem == null) {
            set(key, value);
        }
    }

    private void set(String key, String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        boolean isNumber = UnsignedLongParser.isValid(bytes);
        switch (key) {
            case "from" -> {
                if (isNumber) {
                    from = new Start.At(UnsignedLongParser.parseClamped(bytes));
                } else if (value.equalsIgnoreCase("latest")) {
                    from = new Start.Latest();
                } else {
                    from = startAt(value);
                }
            }
            case "window" -> {
                if (isNumber) {
                    window = UnsignedLongParser.parseClamped(bytes);
                } else {
                    problem =
                            "expected number after window=, but got '"
                                    + TextExcerpt.of(value)
                                    + "'";
                }
            }
            default -> {
                UUID uuid = UuidParser.parse(bytes);
                partitionKey = uuid == null ? HashTagParser.parse(bytes) : PartitionKey.of(uuid);
                isKeyOfTag = uuid == null && partitionKey != null;
                if (partitionKey == null) {
                    problem =
                            "expected partition key after pk=, but got '"
                                    + TextExcerpt.of(value)
                                    + "'";
                }
            }
        }
    }

    /** Parses a start time. Sets {@link #problem} and returns null if the text is not a time. */
    private @Nullable Start startAt(String time) {
        try {
            return new Start.AtTime(TimeParser.parseMillis(time));
        } catch (IllegalArgumentException _) {
            problem =
                    "expected number or latest after from=, but got '" + TextExcerpt.of(time) + "'";
            return null;
        }
    }
}
