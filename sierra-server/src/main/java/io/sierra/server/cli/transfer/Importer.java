package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.server.access.Access;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.tool.Progress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Appends the events of a file to a server, in the file's order within each stream. */
final class Importer {
    /** Number of lines that lets the server share syncs between appends; more gains nothing. */
    static final int BATCH_LINES = 500;

    /** Limit for the memory of a batch with large events. */
    private static final int BATCH_BYTES = 8 << 20;

    private final ServerLink link;
    private final ImportOptions options;
    private final Duration patience;
    private final Progress progress;
    private final Consumer<String> complain;
    private final KeyRule keyRule;
    private final TaggedStreams taggedStreams;

    /** Created for the first line that needs it, null before. */
    private @Nullable DerivedEventId derivedIds;

    private final EraseOrders eraseOrders = new EraseOrders();
    private final OldPositions positions = new OldPositions();
    private final Map<Integer, Long> ends = new HashMap<>();
    private long ofUsers;
    private long ofRules;
    private long ordersLeftOut;
    private long expiriesLeftOut;
    private long renumbered;
    private long strays;
    private long added;
    private long alreadyThere;
    private long failed;
    private long erased;

    /**
     * Results of a file's lines.
     *
     * @param erased number of events that other lines have erased
     */
    record Summary(long added, long alreadyThere, long failed, long erased) {
        long total() {
            return added + alreadyThere + failed;
        }
    }

    /** A line is bad and must not be skipped. */
    private static final class Stopped extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Stopped() {
            super(null, null, false, false);
        }
    }

    /**
     * Creates an import over {@code link}.
     *
     * @param patience how long to repeat lines that the server refuses temporarily
     * @param complain takes one line of text for each bad line
     */
    Importer(
            ServerLink link,
            ImportOptions options,
            Duration patience,
            Progress progress,
            Consumer<String> complain)
            throws IOException {
        this.link = link;
        this.options = options;
        this.patience = patience;
        this.progress = progress;
        this.complain = complain;
        this.keyRule = link.ask(TaggedStreams::ruleOf);
        this.taggedStreams = new TaggedStreams(keyRule);
    }

    /**
     * Imports all lines, or those up to the first bad one.
     *
     * @throws IOException if the file cannot be read to its end; the lines before that are imported
     */
    void run(EventFile file) throws IOException {
        try {
            while (sendNextBatch(file)) {
                progress.update(added + alreadyThere + failed, file.fractionRead());
            }
            if (failed == 0 || options.skipsBad()) {
                erased = eraseOrders.carryOut(link, new Patience(patience), this::onRefused);
                setPositions();
            }
        } catch (Stopped _) {
            // The summary counts the line as failed.
        } finally {
            if (ofUsers > 0) {
                tell(
                        "%,d lines of the stream $users, which set users, were left out; --users takes them"
                                .formatted(ofUsers));
            }
            if (ofRules > 0) {
                tell(
                        "%,d lines of the stream $retention were left out; set the rules of this store with ERETAIN"
                                .formatted(ofRules));
            }
            if (ordersLeftOut > 0) {
                tell(
                        "%,d lines StreamErased, which erase events, were left out; --erase takes them"
                                .formatted(ordersLeftOut));
            }
            if (expiriesLeftOut > 0) {
                tell(
                        "%,d lines StreamTrimmed and PrefixExpired were left out: they name versions and sequences of the old store"
                                .formatted(expiriesLeftOut));
            }
            if (renumbered > 0) {
                tell(
                        "%,d events have lower versions than in the file, which lacks earlier ones: snapshots and whatever else names their versions do not fit this store"
                                .formatted(renumbered));
            }
            if (strays > 0) {
                tell(
                        "%,d lines that clients had appended to the server's own streams were left out; give those streams other names to keep them"
                                .formatted(strays));
            }
        }
    }

    /**
     * Looks at the positions in a file before anything is stored.
     *
     * @throws CommandFailedException if somebody had events left to handle
     */
    void check(EventFile file) throws IOException {
        OldPositions ahead = new OldPositions();
        ByteBlocks line;
        while ((line = OldPositions.next(file)) != null) {
            try {
                EventLine event = EventLineReader.read(line, options.timestampUnit());
                if (!StrayLines.isOne(event)) {
                    var _ = ahead.takes(file.place(), taggedStreams.moved(event));
                }
            } catch (BadLineException _) {
                // It is reported when its turn comes.
            }
        }
        ahead.requireFinished(link);
    }

    private void setPositions() throws IOException {
        List<Batch.Item> moved = positions.moved(ends, options.unfinished(), link, this::tell);
        if (!moved.isEmpty()) {
            sendAll(new Batch(moved, this::onRefused));
            tell(
                    moved.stream()
                            .map(item -> item.event().stream())
                            .collect(Collectors.joining(", ", "positions are set in ", "")));
        }
        if (options.unfinished() == null) {
            positions.requireFinished(link);
        }
    }

    Summary summary() {
        return new Summary(added, alreadyThere, failed, erased);
    }

    private boolean sendNextBatch(EventFile file) throws IOException {
        List<Batch.Item> items = new ArrayList<>();
        try {
            return fill(items, file);
        } finally {
            send(items);
        }
    }

    /** Reads lines for a batch; returns false if it is the last one. */
    private boolean fill(List<Batch.Item> items, EventFile file) throws IOException {
        long bytes = 0;
        while (items.size() < BATCH_LINES && bytes < BATCH_BYTES) {
            try {
                ByteBlocks line = file.readLine();
                if (line == null) {
                    return false;
                }
                bytes += line.lengthBytes();
                if (!line.isBlank()) {
                    EventLine event = EventLineReader.read(line, options.timestampUnit());
                    if (StrayLines.isOne(event)) {
                        strays++;
                    } else {
                        add(taggedStreams.moved(event), line, file, items);
                    }
                }
            } catch (BadLineException e) {
                if (!reportBad(file.place(), String.valueOf(e.getMessage()))) {
                    return false;
                }
            }
        }
        return true;
    }

    private void add(EventLine event, ByteBlocks line, EventFile file, List<Batch.Item> items)
            throws IOException, BadLineException {
        if (positions.takes(file.place(), event)) {
            return;
        }
        if (EraseOrders.isOfExpiry(event)) {
            expiriesLeftOut++;
            return;
        }
        if (EraseOrders.isOrder(event)) {
            if (options.erases()) {
                eraseOrders.add(file.place(), event, taggedStreams);
            } else {
                ordersLeftOut++;
            }
            return;
        }
        if (OwnStreams.KEY_OF_RULES.toUuid().equals(event.partitionKey())
                && event.stream().equals(OwnStreams.RETENTION.toString())) {
            ofRules++;
            return;
        }
        if (!options.takesUsers()
                && Access.isStreamOfUsers(event.stream().getBytes(StandardCharsets.UTF_8))) {
            ofUsers++;
            return;
        }
        EventLine named = event;
        if (event.eventId() == null) {
            DerivedEventId ids = derivedIds == null ? idsOf(file, event, line) : derivedIds;
            derivedIds = ids;
            named = event.with(ids.of(event, line), event.partitionKey());
        }
        items.add(new Batch.Item(file.place(), named));
    }

    /**
     * Chooses the ids of a file at its first line without one. If this line is stored with an id
     * without a source, an older release has begun the file, and the rest gets such ids too.
     */
    private DerivedEventId idsOf(EventFile file, EventLine first, ByteBlocks line)
            throws IOException {
        String source = options.source() == null ? file.source() : options.source();
        if (source == null) {
            return new DerivedEventId("", keyRule);
        }
        UUID oldId = new DerivedEventId("", keyRule).of(first, line);
        if (options.source() == null
                && Batch.isStored(
                        first.with(oldId, first.partitionKey()), link, new Patience(patience))) {
            tell(
                    file.place()
                            + " was stored by an older release or from standard input, so the"
                            + " file's lines keep the ids that they have there; --source WORD"
                            + " tells another file apart");
            return new DerivedEventId("", keyRule);
        }
        return new DerivedEventId(source, keyRule);
    }

    private void send(List<Batch.Item> items) throws IOException {
        Batch batch = new Batch(items, this::onRefused, this::onStored);
        try {
            sendAll(batch);
        } finally {
            added += batch.added();
            alreadyThere += batch.alreadyThere();
            batch.ends().forEach((partition, end) -> ends.merge(partition, end, Math::max));
        }
    }

    private void sendAll(Batch batch) throws IOException {
        Patience waiting = new Patience(patience);
        while (!batch.isDone()) {
            if (batch.sendOnce(link)) {
                waiting.onProgress();
            } else {
                waiting.pause(batch.lastRefusal());
            }
        }
    }

    private void onStored(EventLine line, long version) {
        renumbered += version < line.streamVersion() ? 1 : 0;
        if (options.erases()) {
            eraseOrders.onStored(line, version);
        }
    }

    private void onRefused(Batch.Item item, String reason) {
        if (!reportBad(item.place(), reason)) {
            throw new Stopped();
        }
    }

    private boolean reportBad(EventFile.Place place, String reason) {
        failed++;
        tell(place + ": " + reason);
        return options.skipsBad();
    }

    private void tell(String text) {
        progress.clear();
        complain.accept(text);
    }
}
