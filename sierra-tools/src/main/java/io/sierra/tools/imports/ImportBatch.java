package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import io.sierra.tools.remote.VerbatimOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * A batch of events (lines) from an import file, which are appended in a pipeline and retried until
 * each is stored, skipped or permanently rejected.
 *
 * <p>Each append carries the stream's expected version. If one append is rejected, the stream's
 * later appends fail too instead of overtaking it, and all are retried in order. Only another
 * client's event can give a later append the version that it expects, which ends the import. The
 * server acknowledges an event that is already stored regardless of its expected version. Likewise,
 * an append with a timestamp requires the previous append of its partition.
 *
 * <p>A line that an earlier import got past is only probed, not appended, if its stream has lost
 * events or holds snapshots.
 */
final class ImportBatch {

    /** Error code if the stream's version has changed; the next attempt fetches the new version. */
    private static final String VERSION_CONFLICT = "WRONGVER";

    /** Error code if the event id is already stored with different contents. */
    static final String ID_CONFLICT = "IDCONFLICT";

    /** Error codes that affect only one event; any other error would fail all events. */
    private static final Set<String> PER_EVENT_ERRORS =
            Set.of("INVALIDARG", ID_CONFLICT, "DBOPFAILED");

    /** Message fragment for exceeding limits.max_bulk_bytes or similar, which has no error code. */
    private static final String TOO_LARGE = " larger than the limit of ";

    /** The length of an append with all options. */
    private static final int MAX_WORDS = 21;

    /** An event and its line; {@code isAdjusted} marks a snapshot whose version was changed. */
    record Item(
            ImportFileReader.Location location,
            EventLine event,
            boolean isAdjusted,
            int fraction,
            boolean hasDerivedId) {

        Item(ImportFileReader.Location location, EventLine event) {
            this(location, event, /* hasDerivedId= */ false);
        }

        Item(ImportFileReader.Location location, EventLine event, boolean hasDerivedId) {
            this(location, event, /* isAdjusted= */ false, /* fraction= */ 0, hasDerivedId);
        }

        Item withEvent(EventLine other) {
            return new Item(location, other, isAdjusted, fraction, hasDerivedId);
        }

        Item withFraction(int other) {
            return new Item(location, event, isAdjusted, other, hasDerivedId);
        }
    }

    /** A check before each attempt, which receives the last version of each stream. */
    interface Guard {
        void check(List<Item> items, Map<StreamRef, Long> versions, ReconnectingClient link)
                throws IOException;
    }

    /** Receives each line that the server has, with the position of its event there. */
    interface PositionListener {
        void onStored(EventLine line, int partition, long sequence);
    }

    /** The previous append of a partition, with the version that it creates. */
    private record Predecessor(StreamId stream, long version) {}

    private final BiConsumer<Item, String> onRejected;
    private final ObjLongConsumer<EventLine> onStored;
    private final PositionListener positions;
    private final Predicate<Item> wasReached;
    private final CrossPartitionOrderPreserver order;
    private final StreamVersionCache known;
    private List<Item> pending;
    private int unanswered;

    /** The events counted as new, because a file may repeat a line. */
    private final LongHashSet addedPositions;

    /** Indexes in {@link #pending} of the lines that the current attempt only probes. */
    private final BitSet probed = new BitSet();

    private @Nullable Map<StreamRef, Long> versionsBefore;

    private long alreadyStored;
    private long skipped;
    private String lastError = "";

    /** Creates a batch that passes each permanently rejected event to {@code onRejected}. */
    ImportBatch(
            List<Item> items,
            CrossPartitionOrderPreserver order,
            StreamVersionCache known,
            BiConsumer<Item, String> onRejected) {
        this(items, order, known, onRejected, (_, _) -> {}, (_, _, _) -> {}, _ -> false);
    }

    /**
     * Creates a batch that tracks stored events.
     *
     * @param onStored receives each event that the server has, with its stream version there
     * @param wasReached tests whether an earlier import stored a line or a later line of its stream
     */
    ImportBatch(
            List<Item> items,
            CrossPartitionOrderPreserver order,
            StreamVersionCache known,
            BiConsumer<Item, String> onRejected,
            ObjLongConsumer<EventLine> onStored,
            PositionListener positions,
            Predicate<Item> wasReached) {
        this.positions = positions;
        this.wasReached = wasReached;
        this.onStored = onStored;
        this.pending = items;
        this.addedPositions = new LongHashSet(2 * items.size());
        this.order = order;
        this.known = known;
        this.onRejected = onRejected;
    }

    long added() {
        return addedPositions.size();
    }

    /** Returns the number of unsettled lines that the server may have stored. */
    int unanswered() {
        return Math.min(unanswered, pending.size());
    }

    long alreadyStored() {
        return alreadyStored;
    }

    long skipped() {
        return skipped;
    }

    boolean isDone() {
        return pending.isEmpty();
    }

    /** Returns the server's last error for the pending lines, or "" before the first attempt. */
    String lastError() {
        return lastError;
    }

    /** Sends all pending lines once; returns true if at least one was settled. */
    boolean sendOnce(ReconnectingClient link, Guard guard) throws IOException {
        List<Item> sent = pending;
        List<AppendReply> replies = send(link, sent, guard);
        List<Item> toRetry = new ArrayList<>();
        lastError = "";
        BitSet added = new BitSet();
        // A rejection may end the import, so count all stored events first.
        for (int i = 0; i < sent.size(); i++) {
            switch (replies.get(i)) {
                case AppendReply.Stored stored -> added.set(i, count(sent.get(i), stored));
                case AppendReply.Rejected(var error) ->
                        unanswered += ErrorCode.isOutcomeUnknown(error.code()) ? 1 : 0;
            }
        }
        Map<StreamRef, Integer> lastAdded = new HashMap<>();
        if (added.cardinality() < sent.size()) { // only a rejection needs the map
            added.stream().forEach(i -> lastAdded.put(sent.get(i).event().streamRef(), i));
        }
        for (int i = 0; i < sent.size(); i++) {
            Item item = sent.get(i);
            switch (replies.get(i)) {
                case AppendReply.Stored stored -> onStored.accept(item.event(), stored.version());
                case AppendReply.Rejected(var error) -> {
                    if (probed.get(i) && isVersionConflict(error)) {
                        skipped++;
                    } else if (!settleRejection(item, error, link)) {
                        if (i < lastAdded.getOrDefault(item.event().streamRef(), -1)) {
                            requireStored(item, link);
                        }
                        toRetry.add(item);
                    }
                }
            }
        }
        pending = toRetry;
        return toRetry.size() < sent.size();
    }

    /** Throws if a line is missing although a later line of its stream was just stored. */
    private static void requireStored(Item item, ReconnectingClient link) throws IOException {
        if (isVersionConflict(ExistingEventIdProbe.probe(List.of(item.event()), link).getFirst())) {
            throw new CommandFailedException(
                    "%s: another client appended to stream %s in the place of this line, or this user may not read the stream, and later lines are stored. Stop the other writers or grant read access. Then import the file into an empty store, or repeat the import with --ignore-versions to append the line out of order"
                            .formatted(
                                    item.location(),
                                    ControlCharacters.escape(item.event().stream())));
        }
    }

    private List<AppendReply> send(ReconnectingClient link, List<Item> items, Guard guard)
            throws IOException {
        Map<StreamRef, Long> versions = known.of(items, /* isRetry= */ versionsBefore != null);
        guard.check(items, versions, link);
        if (versionsBefore == null) {
            versionsBefore = versions;
        }
        selectProbes(link, items);
        List<List<Object>> commands = commandsFor(items, versions);
        int before = unanswered;
        unanswered = commands.size();
        List<AppendReply> replies = link.send(commands, AppendReply::read);
        unanswered = before;
        return replies;
    }

    private List<List<Object>> commandsFor(List<Item> items, Map<StreamRef, Long> lastVersions) {
        Map<StreamRef, Long> versions = new HashMap<>(lastVersions);
        Int2ObjectHashMap<Predecessor> predecessors = new Int2ObjectHashMap<>();
        List<List<Object>> commands = new ArrayList<>(items.size());
        for (Item item : items) {
            EventLine line = item.event();
            if (probed.get(commands.size())) {
                commands.add(append(line, ExistingEventIdProbe.IMPOSSIBLE_VERSION));
                continue;
            }
            long version = versions.merge(line.streamRef(), 1L, Long::sum);
            List<Object> command = append(line, version - 1);
            Predecessor after =
                    predecessors.put(
                            known.partitionOf(line), new Predecessor(line.streamId(), version));
            if (CrossPartitionOrderPreserver.appliesTo(line)) {
                addOption(command, "FRACTION", item.fraction());
                if (after != null) {
                    addOption(command, "AFTER", after.stream.utf8());
                    command.add(after.version);
                }
            }
            commands.add(command);
        }
        return commands;
    }

    /** Selects the lines to probe. Runs on every attempt, because retention may trim meanwhile. */
    private void selectProbes(ReconnectingClient link, List<Item> items) throws IOException {
        probed.clear();
        List<StreamRef> streams = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            if (wasReached.test(items.get(i))) {
                probed.set(i);
                streams.add(items.get(i).event().streamRef());
            }
        }
        if (streams.isEmpty()) {
            return;
        }
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, link);
        for (int i = probed.nextSetBit(0); i >= 0; i = probed.nextSetBit(i + 1)) {
            EventLine line = items.get(i).event();
            // Clients load the last snapshot, so never append an older snapshot, even if erased.
            probed.set(
                    i,
                    Objects.requireNonNull(bounds.get(line.streamRef())).hasLostEvents()
                            || SnapshotLine.of(line) != null);
        }
    }

    static boolean isVersionConflict(RespValue reply) {
        return reply instanceof RespValue.Failed error && error.code().equals(VERSION_CONFLICT);
    }

    static List<Object> append(EventLine event, long version) {
        List<Object> command = new ArrayList<>(MAX_WORDS);
        command.add("EAPPEND");
        VerbatimOption.addEvent(command, event.streamId(), event.name(), event.payload());
        addOption(command, "EVENT_ID", event.eventId());
        addOption(command, "PARTITION_KEY", event.partitionKey());
        addOption(
                command,
                "EXPECTED_VERSION",
                version == StreamVersionCache.EMPTY ? "empty" : version);
        Long millis = event.timestampMillis();
        if (millis != null) {
            addOption(command, "TIMESTAMP", TimeArgument.of(millis));
        }
        addOption(command, "METADATA", event.metadata().length == 0 ? null : event.metadata());
        return command;
    }

    static void addOption(List<Object> command, String option, @Nullable Object value) {
        if (value != null) {
            command.add(option);
            command.add(value);
        }
    }

    /** Counts a stored line, and returns true if the line is new. */
    private boolean count(Item item, AppendReply.Stored stored) {
        EventLine line = item.event();
        positions.onStored(line, stored.partition(), stored.sequence());
        Long before = Objects.requireNonNull(versionsBefore).get(line.streamRef());
        known.onStored(line, stored.partition(), stored.sequence(), stored.version());
        if (stored.version() > Objects.requireNonNull(before)
                && addedPositions.add(stored.sequence() << Short.SIZE | stored.partition())) {
            order.onAdded(line, stored.partition());
            return true;
        }
        alreadyStored++;
        return false;
    }

    private boolean settleRejection(Item item, RespValue.Failed error, ReconnectingClient link)
            throws IOException {
        boolean isVersionConflict = isVersionConflict(error);
        if (!isVersionConflict
                || lastError.isEmpty()) { // a version conflict must not hide its cause
            lastError = error.message();
        }
        if (isVersionConflict || ReconnectingClient.isTemporary(error)) {
            return false;
        }
        if (error.code().equals(ID_CONFLICT) && mayDiffer(item)) {
            long version = ExistingEventIdProbe.versionOfId(item.event(), link);
            if (version >= 0) {
                onStored.accept(item.event(), version);
            }
            alreadyStored++;
            return true;
        }
        if (!affectsOnlyThisEvent(error)) {
            throw new CommandFailedException(
                    item.location() + ": the server cannot continue the import: " + lastError);
        }
        onRejected.accept(item, lastError);
        return true;
    }

    /**
     * Returns true if the stored event may legitimately differ from the line: an erased event may
     * be stored with its contents or former name, and an earlier import may have adjusted a
     * snapshot.
     */
    static boolean mayDiffer(Item item) {
        return item.event().isErased() || (isSnapshot(item.event()) && !item.isAdjusted());
    }

    private static boolean isSnapshot(EventLine line) {
        SnapshotLine snapshot = SnapshotLine.of(line);
        return snapshot != null && snapshot.hasVersion();
    }

    static boolean affectsOnlyThisEvent(RespValue.Failed error) {
        return PER_EVENT_ERRORS.contains(error.code()) || error.message().contains(TOO_LARGE);
    }

    /** The errors with which the server may reject one write for its contents or its stream. */
    static String[] rejections() {
        return new String[] {
            VERSION_CONFLICT, ID_CONFLICT, "INVALIDARG", "DBOPFAILED", "NOPERM", "ERR"
        };
    }
}
