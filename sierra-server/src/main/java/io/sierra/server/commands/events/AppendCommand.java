package io.sierra.server.commands.events;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.AppendReplyFormat;
import io.sierra.server.connection.Request;
import java.util.List;

/**
 * Appends one event to a stream: {@code EAPPEND <stream_id> <event_name> [VERBATIM] [EVENT_ID
 * <uuid>] [PARTITION_KEY <uuid>] [EXPECTED_VERSION <version|any|exists|empty>] [TIMESTAMP <ms>
 * [FRACTION <n> [AFTER <stream_id> <version>]]] [PAYLOAD <data>] [METADATA <data>]}. The payload
 * may instead follow the event name directly.
 */
final class AppendCommand implements ServerCommand {
    private static final String FORM =
            "the form is EAPPEND <stream_id> <event_name> [PAYLOAD <data>] [METADATA <data>]"
                    + " [EXPECTED_VERSION <version>] [EVENT_ID <uuid>] [PARTITION_KEY <uuid>]"
                    + " [TIMESTAMP <time>]";
    private static final String OPTIONS =
            "EVENT_ID, PARTITION_KEY, EXPECTED_VERSION, TIMESTAMP, PAYLOAD, METADATA or end of"
                    + " input";

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        EventArguments draft = EventArguments.take(words, "stream id");
        boolean hasPositionalPayload = draft.takePositionalPayload(words);
        PartitionKey explicitKey = null;
        StreamCheck after = null;
        while (!words.atEnd()) {
            if (words.takeKeyword(EventArguments.PARTITION_KEY)) {
                PartitionKey key = words.takePartitionKeyOptionValue();
                ArgumentCursor.requireNotDuplicate(explicitKey == null, "partition key");
                explicitKey = key;
            } else if (words.takeKeyword("FRACTION")) {
                draft.takeFraction(words);
                after = words.takeKeyword("AFTER") ? takePredecessor(words) : null;
            } else if (hasPositionalPayload && words.isKeyword(EventArguments.PAYLOAD)) {
                throw ArgumentCursor.invalidArgument(
                        "payload already specified as third value: " + FORM);
            } else if (!draft.takeOption(words)) {
                draft.rejectMisspelledOption(words);
                throw hasPositionalPayload && words.isText()
                        ? ArgumentCursor.invalidArgument("too many values: " + FORM)
                        : words.unexpectedArgumentError(OPTIONS);
            }
        }
        draft.rejectOptionAsPayload();
        draft.requireVersion(words.options());
        PartitionKey key = words.resolvePartitionKey(draft.streamId(), explicitKey);
        Command.Append append = new Command.Append(key, draft.toEvent());
        return after == null
                ? new Request.Append(append)
                : new Request.Append(
                        new Command.AppendMany(key, append.events(), List.of(after)),
                        (_, result, leader, out) ->
                                AppendReplyFormat.OF_EVENTS.write(append, result, leader, out));
    }

    private static StreamCheck takePredecessor(ArgumentCursor words) {
        StreamId stream = words.takeStreamId("stream id after AFTER");
        long version = words.takeNumber("version after AFTER <stream_id>");
        return new StreamCheck(stream, new ExpectedVersion.Exactly(version), /* eventsBefore= */ 0);
    }
}
