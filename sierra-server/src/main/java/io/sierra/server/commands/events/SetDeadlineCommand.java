package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.text.DurationParser;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sets a stream's {@link Deadline}: an event that the server appends at a given time, unless the
 * stream gets another event first. The syntax is {@code ELATER <time|+duration> <stream_id>
 * <event_name> [VERBATIM] [<payload>] [PAYLOAD <data>] [METADATA <data>] [EXPECTED_VERSION
 * <version>] [EVENT_ID <uuid>] [PARTITION_KEY <uuid>]}. {@code ELATER NEVER <stream_id>} cancels
 * the deadline.
 */
final class SetDeadlineCommand implements ServerCommand {
    private static final long MAX_AHEAD_MILLIS = TimeUnit.DAYS.toMillis(3_653);

    /** The record is a copy of the data, which no memory budget covers. */
    private static final int MAX_DATA_BYTES = 1 << 20;

    /** Smaller numbers, up to March 1973, are most likely durations or Unix seconds. */
    private static final long MIN_TIME_MILLIS = 100_000_000_000L;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        boolean cancels = words.takeKeyword("NEVER");
        byte[] when = words.peekWord();
        boolean isRelative =
                !cancels && when != null && when.length > 0 && "+Pp".indexOf(when[0]) >= 0;
        long millis;
        try {
            millis = cancels ? 0 : isRelative ? takeDuration(words) : takeTime(words);
        } catch (CommandRejectedException e) {
            throw isSwapped(words.request()) ? wrongOrder(words.request()) : e;
        }

        EventArguments draft =
                cancels
                        ? EventArguments.takeUnnamed(words)
                        : EventArguments.take(words, "stream id");
        StreamId stream = draft.streamId();
        if (!Deadline.isAllowedOn(stream)) {
            throw ArgumentCursor.invalidArgument(
                    "the id of a stream with a deadline must not start with $ or exceed %d bytes, but got '%s'"
                            .formatted(
                                    Deadline.MAX_STREAM_LENGTH_BYTES,
                                    TextExcerpt.of(stream.utf8())));
        }
        if (!cancels) {
            var _ = draft.takePositionalPayload(words);
        }
        PartitionKey key = words.resolvePartitionKey(stream, takeOptions(words, draft, cancels));
        draft.rejectOptionAsPayload();

        NewEvent event = draft.toEvent();
        long dataBytes = (long) event.payload().length + event.metadata().length;
        if (dataBytes > MAX_DATA_BYTES) {
            throw ArgumentCursor.invalidArgument(
                    "payload and metadata of a deadline must not exceed %d bytes, but got %d"
                            .formatted(MAX_DATA_BYTES, dataBytes));
        }
        Deadline deadline =
                new Deadline(isRelative, millis, event.name(), event.metadata(), event.payload());
        NewEvent record =
                cancels
                        ? Deadline.cancellation(stream, event.id())
                        : deadline.toRecord(stream, event.id());
        List<StreamCheck> checks =
                event.expectedVersion() instanceof ExpectedVersion.Any
                        ? List.of()
                        : List.of(
                                new StreamCheck(
                                        stream, event.expectedVersion(), /* eventsBefore= */ 0));
        Command.Write write = new Command.AppendMany(key, List.of(record), checks);
        return cancels
                ? new Request.Append(write, (_, _, _, out) -> out.writeSimpleString("OK"))
                : new Request.Append(
                        write, (_, appended, _, out) -> reply(appended, isRelative, millis, out));
    }

    /** Returns true if an invalid time looks like a stream id, or if a duration follows it. */
    private static boolean isSwapped(Arguments request) {
        return request.count() > 1
                && (!TextExcerpt.of(request.bytes(1)).matches("(?is)([-+\\d]|PT?\\d).*")
                        || IntStream.range(2, Math.min(4, request.count()))
                                .anyMatch(i ->
                                        DurationParser.parseMillis(TextExcerpt.of(request.bytes(i)))
                                                >= 0));
    }

    private static CommandRejectedException wrongOrder(Arguments request) {
        return ArgumentCursor.invalidArgument(
                "the first argument must be a duration, a time or NEVER, but got '%s'; write ELATER +30m <stream_id> <event_name>"
                        .formatted(TextExcerpt.of(request.bytes(1))));
    }

    private static long takeDuration(ArgumentCursor words) {
        String text = words.takeText("time, duration or NEVER");
        long millis = DurationParser.parseMillis(text);
        if (millis < 0 || millis > MAX_AHEAD_MILLIS) {
            throw ArgumentCursor.invalidArgument(
                    "duration must be like +90s, +30m, +12h, +14d or PT30M, and at most ten years, but got '%s'"
                            .formatted(TextExcerpt.of(text.getBytes(UTF_8))));
        }
        return millis;
    }

    private static long takeTime(ArgumentCursor words) {
        byte[] word = words.peekWord();
        String text = word == null ? "" : TextExcerpt.of(word);
        if (DurationParser.parseMillis("+" + text) >= 0) {
            throw ArgumentCursor.invalidArgument(
                    "a duration starts with +, but got '%s'; write +%s".formatted(text, text));
        }
        long millis = words.takeEventTime("ELATER");
        if (millis < MIN_TIME_MILLIS || millis > System.currentTimeMillis() + MAX_AHEAD_MILLIS) {
            throw ArgumentCursor.invalidArgument(
                    "time must be after 1973 and at most ten years ahead, but got %d ms since 1970; write a duration like +30m"
                            .formatted(millis));
        }
        return millis;
    }

    /** Consumes the options, and returns the explicit partition key or null. */
    private static @Nullable PartitionKey takeOptions(
            ArgumentCursor words, EventArguments draft, boolean cancels) {
        PartitionKey explicitKey = null;
        while (!words.atEnd()) {
            boolean isData = words.isKeyword(EventArguments.PAYLOAD) || words.isKeyword("METADATA");
            if (words.takeKeyword(EventArguments.PARTITION_KEY)) {
                ArgumentCursor.requireNotDuplicate(explicitKey == null, "partition key");
                explicitKey = words.takePartitionKeyOptionValue();
            } else if (words.isKeyword(EventArguments.TIMESTAMP)
                    || (cancels && isData)
                    || !draft.takeOption(words)) {
                draft.rejectMisspelledOption(words);
                throw words.unexpectedArgumentError(
                        (cancels ? "" : "PAYLOAD, METADATA, ")
                                + "EVENT_ID, PARTITION_KEY, EXPECTED_VERSION or end of input");
            }
        }
        return explicitKey;
    }

    private static void reply(Appended appended, boolean isRelative, long millis, RespWriter out) {
        AppendedEvent record = appended.events().getFirst();
        out.writeMapHeader(3);
        out.writeField("stream_id", Deadline.streamOf(record.streamId()).utf8());
        out.writeField("event_id", Deadline.pairedId(record.id()).toString());
        out.writeField("due", isRelative ? record.timestampMillis() + millis : millis);
    }
}
