package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lines on their way to the server.
 *
 * <p>They are sent without waiting for replies, but each names the version that its stream must
 * have by then. If one is refused, because a queue is full or somebody else wrote to the stream,
 * the later ones of the stream are refused too instead of overtaking it. All of them are then sent
 * again in their order. An event that is already stored is acknowledged whatever version it names.
 */
final class Batch {
    /** Texts of temporary refusals without a code of their own. */
    private static final List<String> TEMPORARY_TEXTS =
            List.of("database operation failed: disk full", "gets no room on the disk");

    /** Code for a stream that has moved on; the next round asks for its version. */
    private static final String OUTRUN = "WRONGVER";

    /** Code for an event whose id is stored with other content. */
    private static final String OTHER_CONTENT = "IDCONFLICT";

    /** Codes that concern only this event; with any other code all events would fail. */
    private static final Set<String> OF_THE_EVENT =
            Set.of("INVALIDARG", OTHER_CONTENT, "DBOPFAILED");

    /** Text for a payload beyond limits.max_bulk_bytes or the like, which has no code. */
    private static final String TOO_LARGE = " larger than the limit of ";

    private static final long EMPTY = -1;

    /** Version that no stream reaches. */
    private static final long NEVER = Long.MAX_VALUE;

    /** An event and the place of its line. */
    record Item(EventFile.Place place, EventLine event) {}

    private record StreamKey(String stream, @Nullable UUID partitionKey) {
        static StreamKey of(Item item) {
            return new StreamKey(item.event().stream(), item.event().partitionKey());
        }
    }

    private final BiConsumer<Item, String> onRefused;
    private final ObjLongConsumer<EventLine> onStored;
    private List<Item> waiting;
    private @Nullable Map<StreamKey, Long> versionsBefore;
    private long added;
    private long alreadyThere;
    private String lastRefusal = "";

    /** Sequences after the last stored lines, by partition. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /**
     * Takes the lines to send.
     *
     * @param onRefused receives events that the server will never accept, and the reason
     */
    Batch(List<Item> items, BiConsumer<Item, String> onRefused) {
        this(items, onRefused, (_, _) -> {});
    }

    /**
     * The same.
     *
     * @param onStored receives events that the server has, and their versions there
     */
    Batch(
            List<Item> items,
            BiConsumer<Item, String> onRefused,
            ObjLongConsumer<EventLine> onStored) {
        this.onStored = onStored;
        this.waiting = items;
        this.onRefused = onRefused;
    }

    long added() {
        return added;
    }

    long alreadyThere() {
        return alreadyThere;
    }

    Map<Integer, Long> ends() {
        return ends;
    }

    boolean isDone() {
        return waiting.isEmpty();
    }

    /** Reason why the server has not accepted the rest yet; empty before the first attempt. */
    String lastRefusal() {
        return lastRefusal;
    }

    /**
     * Sends the lines that are still waiting.
     *
     * @return whether any of them is done
     */
    boolean sendOnce(ServerLink link) throws IOException {
        List<Item> sent = waiting;
        List<RespValue> replies = link.ask(client -> send(client, sent));
        List<Item> again = new ArrayList<>();
        lastRefusal = "";
        for (int i = 0; i < sent.size(); i++) {
            if (!settle(sent.get(i), replies.get(i))) {
                again.add(sent.get(i));
            }
        }
        waiting = again;
        return again.size() < sent.size();
    }

    private List<RespValue> send(RespClient client, List<Item> items) throws IOException {
        Map<StreamKey, Long> versions = currentVersions(client, items);
        if (versionsBefore == null) {
            versionsBefore = Map.copyOf(versions);
        }
        List<List<Object>> commands = new ArrayList<>();
        for (Item item : items) {
            long version = Objects.requireNonNull(versions.get(StreamKey.of(item)));
            commands.add(append(item.event(), version));
            versions.put(StreamKey.of(item), version + 1);
        }
        return client.callAll(commands);
    }

    private static Map<StreamKey, Long> currentVersions(RespClient client, List<Item> items)
            throws IOException {
        Set<StreamKey> streams = new LinkedHashSet<>();
        items.forEach(item -> streams.add(StreamKey.of(item)));
        List<List<Object>> commands = new ArrayList<>();
        for (StreamKey stream : streams) {
            List<Object> command = new ArrayList<>(List.of("ESVER", stream.stream()));
            addOption(command, "PARTITION_KEY", stream.partitionKey());
            commands.add(command);
        }
        Map<StreamKey, Long> versions = new HashMap<>();
        var replies = client.callAll(commands).iterator();
        for (StreamKey stream : streams) {
            RespValue reply = replies.next();
            versions.put(stream, reply instanceof RespValue.Null ? EMPTY : reply.asNumber());
        }
        return versions;
    }

    /**
     * Whether an event is stored with its id. The check is an append with a version that no stream
     * has, which needs no right to read.
     */
    static boolean isStored(EventLine event, ServerLink link, Patience patience)
            throws IOException {
        while (true) {
            RespValue reply = link.ask(client -> client.call(append(event, NEVER).toArray()));
            if (!(reply instanceof RespValue.Failed refusal)) {
                return true;
            }
            if (!isTemporary(refusal)) {
                return false;
            }
            patience.pause(refusal.message());
        }
    }

    private static List<Object> append(EventLine event, long version) {
        List<Object> command = new ArrayList<>(List.of("EAPPEND", event.stream(), event.name()));
        addOption(command, "EVENT_ID", event.eventId());
        addOption(command, "PARTITION_KEY", event.partitionKey());
        addOption(command, "EXPECTED_VERSION", version == EMPTY ? "empty" : version);
        addOption(command, "TIMESTAMP", event.timestampMillis());
        addOption(command, "PAYLOAD", event.payload().length == 0 ? null : event.payload());
        addOption(command, "METADATA", event.metadata().length == 0 ? null : event.metadata());
        return command;
    }

    static void addOption(List<Object> command, String word, @Nullable Object value) {
        if (value != null) {
            command.add(word);
            command.add(value);
        }
    }

    private boolean settle(Item item, RespValue reply) throws IOException {
        if (reply instanceof RespValue.Failed failed) {
            return settleRefusal(item, failed);
        }
        RespValue.Dictionary event = reply.asDictionary();
        ends.merge(
                (int) event.number("partition_id"),
                event.number("partition_sequence") + 1,
                Math::max);
        long version = event.number("stream_version");
        onStored.accept(item.event(), version);
        long before =
                Objects.requireNonNull(
                        Objects.requireNonNull(versionsBefore).get(StreamKey.of(item)));
        if (version > before) {
            added++;
        } else {
            alreadyThere++;
        }
        return true;
    }

    private boolean settleRefusal(Item item, RespValue.Failed refusal) {
        boolean isOutrun = refusal.code().equals(OUTRUN);
        if (!isOutrun || lastRefusal.isEmpty()) { // after a refused event the next ones are outrun
            lastRefusal = refusal.message();
        }
        if (isOutrun || isTemporary(refusal)) {
            return false;
        }
        if (refusal.code().equals(OTHER_CONTENT) && item.event().isErased()) {
            alreadyThere++; // with its contents, or with its former name
            return true;
        }
        if (!isOfTheEvent(refusal)) {
            throw new CommandFailedException(
                    item.place() + ": the server cannot go on: " + lastRefusal);
        }
        onRefused.accept(item, lastRefusal);
        return true;
    }

    private static boolean isOfTheEvent(RespValue.Failed refusal) {
        return OF_THE_EVENT.contains(refusal.code()) || refusal.message().contains(TOO_LARGE);
    }

    static boolean isTemporary(RespValue.Failed refusal) {
        return ErrorCode.isTemporary(refusal.code())
                || ErrorCode.isOutcomeUnknown(refusal.code())
                || TEMPORARY_TEXTS.stream().anyMatch(refusal.message()::contains);
    }
}
