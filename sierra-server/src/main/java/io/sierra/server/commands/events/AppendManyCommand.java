package io.sierra.server.commands.events;

import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Atomically appends several events to streams that share a partition key: {@code EMAPPEND
 * <partition_key> <stream_id> <event_name> [VERBATIM] [EVENT_ID <uuid>] [EXPECTED_VERSION
 * <version|any|exists|empty>] [TIMESTAMP <ms>] [PAYLOAD <data>] [METADATA <data>] [<stream_id>
 * <event_name> …] [IF_EXISTS]}.
 */
final class AppendManyCommand implements ServerCommand {
    private static final String AFTER_EVENT =
            "stream id, event name, EVENT_ID, EXPECTED_VERSION, TIMESTAMP, PAYLOAD, METADATA or"
                    + " end of input";

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        PartitionKey key = words.takePartitionKey();
        List<EventArguments> drafts = new ArrayList<>();
        do {
            drafts.add(takeEvent(words, drafts.isEmpty() ? "stream id" : AFTER_EVENT));
        } while (!words.atEnd() && !isIfExists(words));
        List<StreamCheck> checks =
                words.atEnd()
                        ? List.of()
                        : List.of(existsCheck(drafts.getFirst().streamId(), client));
        List<NewEvent> events = new ArrayList<>(drafts.size());
        for (EventArguments draft : drafts) {
            draft.requireVersion(words.options());
            if (events.isEmpty() || !events.getLast().streamId().equals(draft.streamId())) {
                var _ =
                        words.resolvePartitionKey(
                                draft.streamId(), key); // throws if the key does not match
            }
            events.add(draft.toEvent());
        }
        return new Request.Append(new Command.AppendMany(key, events, checks));
    }

    /** IF_EXISTS in last position cannot be a stream id, because an event name would follow. */
    private static boolean isIfExists(ArgumentCursor words) {
        return words.remaining() == 1 && words.isKeyword("IF_EXISTS");
    }

    private static StreamCheck existsCheck(StreamId streamId, CommandDispatcher client) {
        if (client.transaction().isOpen()) {
            throw ArgumentCursor.invalidArgument(
                    "IF_EXISTS is not allowed inside MULTI: use ECHECK <stream_id> exists");
        }
        return new StreamCheck(streamId, ExpectedVersion.exists(), /* eventsBefore= */ 0);
    }

    private static EventArguments takeEvent(ArgumentCursor words, String expectedStreamId) {
        EventArguments draft = EventArguments.take(words, expectedStreamId);
        boolean hasMore = true;
        while (hasMore) {
            hasMore = draft.takeOption(words);
        }
        if (words.isKeyword(EventArguments.PARTITION_KEY)) { // must not be parsed as a stream id
            throw ArgumentCursor.invalidArgument(
                    "EMAPPEND has no PARTITION_KEY option: pass the partition key as the first"
                            + " argument");
        }
        rejectMistakeAsNextStream(words, draft.streamId());
        return draft;
    }

    /** Any word that is no option starts the next event, including a misspelled option. */
    private static void rejectMistakeAsNextStream(ArgumentCursor words, StreamId previous) {
        byte[] next = words.peek(0);
        if (next == null
                || Arrays.equals(next, previous.utf8())
                || EventArguments.isVerbatim(words.peek(2))) {
            return;
        }
        String problem = MistypedAppendCheck.problemWithNextStream(next, words.peek(1));
        if (problem != null && !words.options().idsLikeOptions().contains(TextExcerpt.of(next))) {
            throw ArgumentCursor.invalidArgument(problem);
        }
    }
}
