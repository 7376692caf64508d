package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.EventFilterOptionParser;
import io.sierra.server.commands.EventFormatOptionParser;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.state.InternalStateStreams;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments of the blocking reads EREAD (streams) and EPREAD (partitions): options, then
 * n streams or partitions, then n start positions.
 */
final class PollArguments {
    private static final long DEFAULT_COUNT = 100;

    private final ArgumentCursor words;
    private final EventFilterOptionParser filter;
    private String text = "";
    private EventReplyFormat fields = EventReplyFormat.MAP;
    private long count;
    private long blockMillis = Poll.NO_WAIT;
    private @Nullable PartitionKey partitionKey;

    PollArguments(ArgumentCursor words) {
        this.words = words;
        this.filter = new EventFilterOptionParser(words);
    }

    EventFilter filter() {
        return filter.filter();
    }

    /** Returns true if STREAMPREFIX selects {@link InternalStateStreams}. */
    boolean namesPendingStreams() {
        byte[] prefix = filter.streamPrefix();
        return InternalStateStreams.hasPrefix(prefix, prefix.length);
    }

    /** Returns the text that events must contain, or an empty string. */
    String text() {
        return text;
    }

    EventReplyFormat fields() {
        return fields;
    }

    ReadStreams takeStreams() {
        while (!words.takeKeyword("STREAMS")) {
            if (words.takeKeyword("PARTITION_KEY")) {
                ArgumentCursor.requireNotDuplicate(partitionKey == null, "partition key");
                partitionKey = words.takePartitionKey();
            } else if (!takeOption()) {
                throw words.unexpectedArgumentError(
                        "COUNT, BLOCK, NAMES, CONTAINS, FIELDS, FORMAT, PARTITION_KEY or STREAMS");
            }
        }
        List<StreamId> streamIds =
                takeHalf("streams", "stream a version", () -> words.takeStreamId("stream id"));
        List<StreamStart> streams = new ArrayList<>(streamIds.size());
        for (StreamId streamId : streamIds) {
            Start start = takeStart("version or $");
            streams.add(
                    new StreamStart(
                            streamId, words.resolvePartitionKey(streamId, partitionKey), start));
        }
        return new ReadStreams(streams, count(), blockMillis);
    }

    ReadPartitions takePartitions() {
        while (!words.takeKeyword("PARTITIONS")) {
            if (!filter.takeStreamPrefix() && !takeOption()) {
                throw words.unexpectedArgumentError(
                        "COUNT, BLOCK, NAMES, CONTAINS, FIELDS, FORMAT, STREAMPREFIX or"
                                + " PARTITIONS");
            }
        }
        List<PartitionSelector> selectors =
                takeHalf("partitions", "partition a sequence", words::takePartition);
        List<PartitionStart> partitions = new ArrayList<>(selectors.size());
        for (PartitionSelector selector : selectors) {
            partitions.add(new PartitionStart(selector, takeStart("sequence or $")));
        }
        return new ReadPartitions(partitions, count(), blockMillis);
    }

    /** Consumes the first half of the remaining arguments, and at least one argument. */
    private <T> List<T> takeHalf(String what, String each, Supplier<T> take) {
        int half = words.remaining() / 2;
        if (words.remaining() % 2 != 0) {
            throw ArgumentCursor.invalidArgument(
                    "unbalanced list of " + what + ": for each " + each + " or $ is expected");
        }
        List<T> taken = new ArrayList<>(half);
        do {
            taken.add(take.get());
        } while (taken.size() < half);
        return taken;
    }

    private long count() {
        return count == 0 ? DEFAULT_COUNT : count;
    }

    /** Consumes an option common to both commands, and returns true if one was next. */
    private boolean takeOption() {
        if (words.takeKeyword("COUNT")) {
            ArgumentCursor.requireNotDuplicate(count == 0, "count");
            count = words.takePositiveNumber();
            return true;
        }
        if (words.takeKeyword("BLOCK")) {
            ArgumentCursor.requireNotDuplicate(blockMillis == Poll.NO_WAIT, "block");
            blockMillis = words.takeNumber("milliseconds after BLOCK");
            return true;
        }
        if (words.takeKeyword("CONTAINS")) {
            ArgumentCursor.requireNotDuplicate(text.isEmpty(), "CONTAINS");
            text = words.takeSearchedText();
            return true;
        }
        if (words.takeKeyword("FIELDS")) {
            fields = EventFormatOptionParser.takeFields(words, fields);
            return true;
        }
        if (words.takeKeyword("FORMAT")) {
            fields = EventFormatOptionParser.takeFormat(words, fields);
            return true;
        }
        return filter.takeNames();
    }

    private Start takeStart(String expected) {
        return words.takeKeyword("$")
                ? new Start.Latest()
                : new Start.At(words.takeNumber(expected));
    }
}
