package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.internal.TagKeys;
import io.sierra.server.text.DidYouMean;
import io.sierra.server.text.TimeText;
import io.sierra.server.text.UnsignedNumber;
import io.sierra.server.text.UuidParser;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Options after a channel's name: {@code ?} and, with {@code &} between them, {@code
 * from=<number|time|latest>}, {@code window=<number>} and {@code pk=<uuid>}, each at most once. A
 * {@code ?} that is followed by anything else belongs to the name, unless that looks like a
 * misspelt option.
 */
final class ChannelOptions {
    /** Window of a channel that names none: only the client's socket limits it. */
    static final long UNLIMITED = Long.MAX_VALUE;

    /** Options of every channel: an event is one text. */
    static final SubscriptionOptions JSON =
            new SubscriptionOptions(
                    /* caughtUp= */ false,
                    /* heartbeatMillis= */ 0,
                    /* names= */ List.of(),
                    /* streamPrefix= */ new byte[] {},
                    /* json= */ true,
                    /* pushKind= */ null);

    private static final String FROM = "from=";
    private static final String WINDOW = "window=";
    private static final String KEY = "pk=";
    private static final List<String> ALL = List.of(FROM, WINDOW, KEY);
    private static final int MAX_SHOWN = 128;

    private final String channel;
    private final String name;
    private @Nullable Start from;
    private @Nullable Long window;
    private @Nullable PartitionKey partitionKey;
    private boolean isKeyOfTag;
    private @Nullable String problem;
    private @Nullable String slip;

    private ChannelOptions(String channel, int nameLength) {
        this.channel = channel;
        this.name = channel.substring(0, nameLength);
    }

    /** Splits a channel, or a pattern of channels, into its name and options. */
    static ChannelOptions of(String channel) {
        int mark = channel.lastIndexOf('?');
        String[] parts = mark < 0 ? new String[] {} : channel.substring(mark + 1).split("&", -1);
        if (!Stream.of(parts).allMatch(ChannelOptions::isOption)) {
            ChannelOptions none = new ChannelOptions(channel, channel.length());
            none.slip = slipIn(parts);
            return none;
        }
        ChannelOptions options = new ChannelOptions(channel, mark < 0 ? channel.length() : mark);
        for (String part : parts) {
            options.take(part);
        }
        return options;
    }

    /** The channel without the options. */
    String name() {
        return name;
    }

    /** Problem with the options; null if there is none. */
    @Nullable String problem() {
        return problem;
    }

    /** Hint at a misspelt option, which hid all options; null if there seems to be none. */
    @Nullable String slip() {
        return slip;
    }

    /** The start; by default the next event. */
    Start from() {
        Start given = from;
        return given == null ? new Start.Latest() : given;
    }

    /** The window, at least 1. */
    long window() {
        Long given = window;
        return given == null || given == 0 ? UNLIMITED : given;
    }

    /** The partition key; null if none is given. */
    @Nullable PartitionKey partitionKey() {
        return partitionKey;
    }

    /** Whether the partition key is given as a tag. */
    boolean isKeyOfTag() {
        return isKeyOfTag;
    }

    /** A refusal that names the channel. */
    Failure refuse(String why) {
        String shown = channel.length() > MAX_SHOWN ? channel.substring(0, MAX_SHOWN) : channel;
        return new Failure.InvalidArgument("channel '" + shown + "': " + why);
    }

    private static boolean isOption(String part) {
        return ALL.stream().anyMatch(part::startsWith);
    }

    private static @Nullable String slipIn(String[] parts) {
        for (String part : parts) {
            for (String option : ALL) {
                if (isSlip(part, option)) {
                    return "did you mean "
                            + option
                            + " instead of '"
                            + cut(part)
                            + "'? If this text is part of the stream id, append ?from=latest";
                }
            }
        }
        return null;
    }

    /** Whether an option is misspelt. Too many real words are one slip away from the short one. */
    private static boolean isSlip(String part, String option) {
        String word = part.substring(0, part.indexOf('=') + 1).toLowerCase(Locale.ROOT);
        boolean isMeant =
                word.equals(option) || (!option.equals(KEY) && DidYouMean.isOneSlip(word, option));
        String value = part.substring(part.indexOf('=') + 1);
        return isMeant && !isOption(part) && of("?" + option + value).problem() == null;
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
        boolean isNumber = UnsignedNumber.isValid(bytes);
        switch (key) {
            case "from" -> {
                if (isNumber) {
                    from = new Start.At(UnsignedNumber.parseCut(bytes));
                } else if (value.equalsIgnoreCase("latest")) {
                    from = new Start.Latest();
                } else {
                    from = startAt(value);
                }
            }
            case "window" -> {
                if (isNumber) {
                    window = UnsignedNumber.parseCut(bytes);
                } else {
                    problem = "expected number after window=, but got '" + cut(value) + "'";
                }
            }
            default -> {
                UUID uuid = UuidParser.parse(bytes);
                partitionKey = uuid == null ? TagKeys.parse(bytes) : PartitionKey.of(uuid);
                isKeyOfTag = uuid == null && partitionKey != null;
                if (partitionKey == null) {
                    problem = "expected partition key after pk=, but got '" + cut(value) + "'";
                }
            }
        }
    }

    /** The start at a time; null, with a {@link #problem}, if the text is no time. */
    private @Nullable Start startAt(String time) {
        try {
            return new Start.AtTime(TimeText.millisOf(time));
        } catch (IllegalArgumentException _) {
            problem = "expected number or latest after from=, but got '" + cut(time) + "'";
            return null;
        }
    }

    private static String cut(String value) {
        return value.length() > MAX_SHOWN ? value.substring(0, MAX_SHOWN) : value;
    }
}
