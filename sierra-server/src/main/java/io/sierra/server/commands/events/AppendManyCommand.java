package io.sierra.server.commands.events;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.Excerpt;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.OptionWords;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.agrona.collections.IntArrayList;

/**
 * {@code EMAPPEND <partition_key> <stream_id> <event_name> [EVENT_ID <uuid>] [EXPECTED_VERSION
 * <version|any|exists|empty>] [TIMESTAMP <ms>] [PAYLOAD <data>] [METADATA <data>] [<stream_id>
 * <event_name> …] [IF_EXISTS]}.
 */
public final class AppendManyCommand implements ServerCommand {
    /** Omits PAYLOAD and METADATA, whose arbitrary values cannot be told from an event name. */
    private static final OptionWords MISSPELT =
            new OptionWords(
                    EventArguments.EVENT_ID,
                    EventArguments.PARTITION_KEY,
                    EventArguments.EXPECTED_VERSION,
                    EventArguments.TIMESTAMP);

    private static final Pattern JSON_START = Pattern.compile("[\\[\"]|\\{.*\"|\\{\\s*}");

    private static final String AFTER_EVENT =
            "stream id, event name, EVENT_ID, EXPECTED_VERSION, TIMESTAMP, PAYLOAD, METADATA or"
                    + " end of input";

    @Override
    public Request parse(Words words, Client client) {
        IntArrayList starts = new IntArrayList();
        try {
            return parseEvents(words, client, starts);
        } catch (RefusedException e) {
            for (int i = 1; i < starts.size(); i++) {
                refusePayload(words.request(), starts.getInt(i));
            }
            throw e;
        }
    }

    /** Explains a failed command in which a payload was taken for the next stream id. */
    private static void refusePayload(Arguments request, int position) {
        String word = Excerpt.of(request.bytes(position));
        if (JSON_START.matcher(word).lookingAt()) {
            throw Words.invalidArgument(
                    "expected a stream id, but got '%s': in EMAPPEND, write PAYLOAD before each payload"
                            .formatted(word));
        }
    }

    /** Adds the position of each event's stream id to {@code starts}. */
    private static Request parseEvents(Words words, Client client, IntArrayList starts) {
        PartitionKey key = words.takePartitionKey();
        List<EventArguments> drafts = new ArrayList<>();
        do {
            starts.addInt(words.position());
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
                var _ = words.keyOf(draft.streamId(), key); // throws if the key does not match
            }
            events.add(draft.toEvent());
        }
        return new Request.Append(new Command.AppendMany(key, events, checks));
    }

    /** IF_EXISTS in last position cannot be a stream id, because an event name would follow. */
    private static boolean isIfExists(Words words) {
        return words.remaining() == 1 && words.isKeyword("IF_EXISTS");
    }

    private static StreamCheck existsCheck(StreamId streamId, Client client) {
        if (client.transaction().isOpen()) {
            throw Words.invalidArgument(
                    "IF_EXISTS is not allowed inside MULTI: use ECHECK <stream_id> exists");
        }
        return new StreamCheck(streamId, ExpectedVersion.exists(), /* eventsBefore= */ 0);
    }

    private static EventArguments takeEvent(Words words, String expectedStreamId) {
        EventArguments draft = EventArguments.take(words, expectedStreamId);
        boolean hasMore = true;
        while (hasMore) {
            hasMore = draft.takeOption(words);
        }
        if (words.isKeyword(EventArguments.PARTITION_KEY)) { // must not be parsed as a stream id
            throw Words.invalidArgument(
                    "EMAPPEND has no PARTITION_KEY option: pass the partition key as the first"
                            + " argument");
        }
        MISSPELT.refuseMisspelt(words, option -> EventArguments.takeValueOf(option, words));
        return draft;
    }

    @Override
    public int shownElements(Arguments request) {
        return EventArguments.shownElements(request);
    }
}
