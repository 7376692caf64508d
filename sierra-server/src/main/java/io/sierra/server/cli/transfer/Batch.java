package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lines on their way to the server.
 *
 * <p>They are sent without waiting for replies, but each names the version that its stream must
 * have by then. If one is refused, because a queue is full or somebody else wrote to the stream,
 * the later ones of the stream are refused too instead of overtaking it. All of them are then sent
 * again in their order. An event that is already stored is acknowledged whatever version it names.
 *
 * <p>A line that an earlier import has reached is only probed if its stream has lost events or
 * holds snapshots.
 */
final class Batch {
    /** Texts of temporary refusals without a code of their own. */
    private static final List<String> TEMPORARY_TEXTS =
            List.of("database operation failed: disk full", "gets no room on the disk");

    /** Code for a stream that has moved on; the next round asks for its version. */
    private static final String OUTRUN = "WRONGVER";

    /** Code for an event whose id is stored with other content. */
    static final String OTHER_CONTENT = "IDCONFLICT";

    /** Codes that concern only this event; with any other code all events would fail. */
    private static final Set<String> OF_THE_EVENT =
            Set.of("INVALIDARG", OTHER_CONTENT, "DBOPFAILED");

    /** Text for a payload beyond limits.max_bulk_bytes or the like, which has no code. */
    private static final String TOO_LARGE = " larger than the limit of ";

    private static final long EMPTY = -1;

    /**
     * An event and the place of its line.
     *
     * @param isAdjusted whether it is a snapshot that covers another version than in the file
     */
    record Item(EventFile.Place place, EventLine event, boolean isAdjusted) {
        Item(EventFile.Place place, EventLine event) {
            this(place, event, /* isAdjusted= */ false);
        }
    }

    private final BiConsumer<Item, String> onRefused;
    private final ObjLongConsumer<EventLine> onStored;
    private final Predicate<Item> wasReached;
    private List<Item> waiting;

    /** Positions in {@link #waiting} of the lines that the current round only probes. */
    private final BitSet probed = new BitSet();

    private @Nullable Map<StreamRef, Long> versionsBefore;
    private long added;
    private long alreadyThere;
    private long skipped;
    private String lastRefusal = "";

    /** Sequences after the last stored lines, by partition. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /**
     * Takes the lines to send.
     *
     * @param onRefused receives events that the server will never accept, and the reason
     */
    Batch(List<Item> items, BiConsumer<Item, String> onRefused) {
        this(items, onRefused, (_, _) -> {}, _ -> false);
    }

    /**
     * The same.
     *
     * @param onStored receives events that the server has, and their versions there
     * @param wasReached whether an earlier import has stored a line or a later one of its stream
     */
    Batch(
            List<Item> items,
            BiConsumer<Item, String> onRefused,
            ObjLongConsumer<EventLine> onStored,
            Predicate<Item> wasReached) {
        this.wasReached = wasReached;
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

    long skipped() {
        return skipped;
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
            if (probed.get(i) && isOutrun(replies.get(i))) {
                skipped++;
            } else if (!settle(sent.get(i), replies.get(i), link)) {
                again.add(sent.get(i));
            }
        }
        waiting = again;
        return again.size() < sent.size();
    }

    private List<RespValue> send(RespClient client, List<Item> items) throws IOException {
        Map<StreamRef, Long> versions = currentVersions(client, items);
        if (versionsBefore == null) {
            versionsBefore = Map.copyOf(versions);
        }
        selectProbes(client, items);
        List<List<Object>> commands = new ArrayList<>();
        for (Item item : items) {
            if (probed.get(commands.size())) {
                commands.add(append(item.event(), IdProbe.IMPOSSIBLE_VERSION));
                continue;
            }
            long version = Objects.requireNonNull(versions.get(StreamRef.of(item.event())));
            commands.add(append(item.event(), version));
            versions.put(StreamRef.of(item.event()), version + 1);
        }
        return client.callAll(commands);
    }

    /** Runs in each round, because a retention policy can trim a stream during the import. */
    private void selectProbes(RespClient client, List<Item> items) throws IOException {
        probed.clear();
        List<StreamRef> streams = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            if (wasReached.test(items.get(i))) {
                probed.set(i);
                streams.add(StreamRef.of(items.get(i).event()));
            }
        }
        if (streams.isEmpty()) {
            return;
        }
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, client);
        for (int i = probed.nextSetBit(0); i >= 0; i = probed.nextSetBit(i + 1)) {
            EventLine line = items.get(i).event();
            // Clients use the last snapshot, so no older one may follow it, even an erased one.
            probed.set(
                    i,
                    Objects.requireNonNull(bounds.get(StreamRef.of(line))).hasLostEvents()
                            || SnapshotLine.of(line) != null);
        }
    }

    private static boolean isOutrun(RespValue reply) {
        return reply instanceof RespValue.Failed refusal && refusal.code().equals(OUTRUN);
    }

    private static Map<StreamRef, Long> currentVersions(RespClient client, List<Item> items)
            throws IOException {
        Set<StreamRef> streams = new LinkedHashSet<>();
        items.forEach(item -> streams.add(StreamRef.of(item.event())));
        List<List<Object>> commands =
                streams.stream().map(stream -> stream.command("ESVER")).toList();
        Map<StreamRef, Long> versions = new HashMap<>();
        var replies = client.callAll(commands).iterator();
        for (StreamRef stream : streams) {
            RespValue reply = replies.next();
            versions.put(stream, reply instanceof RespValue.Null ? EMPTY : reply.asNumber());
        }
        return versions;
    }

    static List<Object> append(EventLine event, long version) {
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

    private boolean settle(Item item, RespValue reply, ServerLink link) throws IOException {
        if (reply instanceof RespValue.Failed failed) {
            return settleRefusal(item, failed, link);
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
                        Objects.requireNonNull(versionsBefore).get(StreamRef.of(item.event())));
        if (version > before) {
            added++;
        } else {
            alreadyThere++;
        }
        return true;
    }

    private boolean settleRefusal(Item item, RespValue.Failed refusal, ServerLink link)
            throws IOException {
        boolean isOutrun = isOutrun(refusal);
        if (!isOutrun || lastRefusal.isEmpty()) { // after a refused event the next ones are outrun
            lastRefusal = refusal.message();
        }
        if (isOutrun || isTemporary(refusal)) {
            return false;
        }
        if (refusal.code().equals(OTHER_CONTENT) && mayDiffer(item)) {
            long version = IdProbe.versionOfId(item.event(), link);
            if (version >= 0) {
                onStored.accept(item.event(), version);
            }
            alreadyThere++;
            return true;
        }
        if (!isOfTheEvent(refusal)) {
            throw new CommandFailedException(
                    item.place() + ": the server cannot continue the import: " + lastRefusal);
        }
        onRefused.accept(item, lastRefusal);
        return true;
    }

    /**
     * Whether a line can be stored in another form: an erased event with its contents or its former
     * name, or a snapshot that an earlier import has adjusted.
     */
    private static boolean mayDiffer(Item item) {
        return item.event().isErased() || (isSnapshot(item.event()) && !item.isAdjusted());
    }

    private static boolean isSnapshot(EventLine line) {
        SnapshotLine snapshot = SnapshotLine.of(line);
        return snapshot != null && snapshot.hasVersion();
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
