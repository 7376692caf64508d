package io.sierra.server.commands.events;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.OptionWords;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.ArrayList;
import java.util.List;

/**
 * {@code EMAPPEND <partition_key> <stream_id> <event_name> [EVENT_ID <uuid>] [EXPECTED_VERSION
 * <version|any|exists|empty>] [TIMESTAMP <ms>] [PAYLOAD <data>] [METADATA <data>] [<stream_id>
 * <event_name> …] [IF_EXISTS]}.
 */
public final class AppendManyCommand implements ServerCommand {
    /** All options but PAYLOAD and METADATA: anything may follow those, even an event's name. */
    private static final OptionWords MISSPELT =
            new OptionWords(
                    EventDraft.EVENT_ID,
                    EventDraft.PARTITION_KEY,
                    EventDraft.EXPECTED_VERSION,
                    EventDraft.TIMESTAMP);

    private static final String AFTER_EVENT =
            "stream id, event name, EVENT_ID, EXPECTED_VERSION, TIMESTAMP, PAYLOAD, METADATA or"
                    + " end of input";

    @Override
    public Request parse(Words words, Client client) {
        PartitionKey key = words.takePartitionKey();
        List<EventDraft> drafts = new ArrayList<>();
        do {
            drafts.add(takeEvent(words, drafts.isEmpty() ? "stream id" : AFTER_EVENT));
        } while (!words.atEnd() && !isIfExists(words));
        List<StreamCheck> checks =
                words.atEnd()
                        ? List.of()
                        : List.of(existence(drafts.getFirst().streamId(), client));
        List<NewEvent> events = new ArrayList<>(drafts.size());
        for (EventDraft draft : drafts) {
            draft.requireVersion(words.options());
            var _ = words.keyOf(draft.streamId(), key); // refuses a wrong one
            events.add(draft.toEvent());
        }
        return new Request.Append(new Command.AppendMany(key, events, checks));
    }

    /** As the last word it cannot be a stream id, which an event name would have to follow. */
    private static boolean isIfExists(Words words) {
        return words.remaining() == 1 && words.isKeyword("IF_EXISTS");
    }

    private static StreamCheck existence(StreamId streamId, Client client) {
        if (client.transaction().isOpen()) {
            throw Words.invalidArgument(
                    "IF_EXISTS is not allowed inside MULTI: use ECHECK <stream_id> exists");
        }
        return new StreamCheck(streamId, ExpectedVersion.exists(), /* eventsBefore= */ 0);
    }

    private static EventDraft takeEvent(Words words, String expectedStreamId) {
        EventDraft draft = EventDraft.take(words, expectedStreamId);
        boolean hasMore = true;
        while (hasMore) {
            hasMore = draft.takeOption(words);
        }
        if (words.isKeyword(EventDraft.PARTITION_KEY)) { // must not pass as a stream id
            throw Words.invalidArgument(
                    "EMAPPEND has no PARTITION_KEY option: pass the partition key as the first"
                            + " argument");
        }
        MISSPELT.refuseMisspelt(words, option -> EventDraft.takeValueOf(option, words));
        return draft;
    }

    @Override
    public int shownElements(Arguments request) {
        return EventDraft.shownElements(request);
    }
}
