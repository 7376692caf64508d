package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.server.access.Access;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Selects the lines to append in one pass over a file, and gives them their ids and partition keys.
 * Positions and tombstones are collected instead.
 */
final class LineSelector {
    private final ServerLink link;
    private final ImportOptions options;
    private final Duration timeout;
    private final KeyRule keyRule;
    private final Tombstones tombstones;
    private final Consumer<String> tell;
    private final TaggedStreams taggedStreams;
    private final EraseOrders eraseOrders;
    private final OldPositions positions = new OldPositions();

    /** Created for the first line that needs it, null before. */
    private @Nullable DerivedEventId derivedIds;

    private long ofUsers;
    private long ofRules;
    private long ordersLeftOut;
    private long expiriesLeftOut;
    private long strays;
    private long deleted;

    LineSelector(
            ServerLink link,
            ImportOptions options,
            Duration timeout,
            KeyRule keyRule,
            Tombstones tombstones,
            Consumer<String> tell) {
        this.link = link;
        this.options = options;
        this.timeout = timeout;
        this.keyRule = keyRule;
        this.tombstones = tombstones;
        this.tell = tell;
        this.eraseOrders = new EraseOrders(tombstones);
        this.taggedStreams = new TaggedStreams(keyRule);
    }

    /** Returns the event to append for the line that was just read, or null if there is none. */
    Batch.@Nullable Item itemOf(ByteBlocks line, EventFile file)
            throws IOException, BadLineException {
        if (line.isBlank()) {
            return null;
        }
        EventLine read = EventLineReader.read(line, options.timestampUnit());
        if (StrayLines.isOne(read)) {
            strays++;
            return null;
        }
        EventLine moved = taggedStreams.moved(read);
        EventLine left = tombstones.apply(file.place(), moved);
        if (left == null || left.isErased() != moved.isErased()) {
            deleted++;
        }
        EventLine selected = left == null ? null : select(left, line, file);
        return selected == null ? null : new Batch.Item(file.place(), selected);
    }

    private @Nullable EventLine select(EventLine event, ByteBlocks line, EventFile file)
            throws IOException, BadLineException {
        if (positions.takes(file.place(), event)) {
            return null;
        }
        if (EraseOrders.isOfExpiry(event)) {
            expiriesLeftOut++;
            return null;
        }
        if (EraseOrders.isOrder(event)) {
            if (options.erases()) {
                eraseOrders.add(file.place(), event, taggedStreams);
            } else {
                ordersLeftOut++;
            }
            return null;
        }
        if (OwnStreams.KEY_OF_RULES.toUuid().equals(event.partitionKey())
                && event.stream().equals(OwnStreams.RETENTION.toString())) {
            ofRules++;
            return null;
        }
        if (!options.takesUsers()
                && Access.isStreamOfUsers(event.stream().getBytes(StandardCharsets.UTF_8))) {
            ofUsers++;
            return null;
        }
        EventLine named = event;
        if (event.eventId() == null) {
            DerivedEventId ids = derivedIds == null ? idsOf(file, event, line) : derivedIds;
            derivedIds = ids;
            named = event.with(ids.of(event, line), event.partitionKey());
        }
        return named;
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
                && IdProbe.isStored(
                        first.with(oldId, first.partitionKey()), link, new Patience(timeout))) {
            tell.accept(
                    file.place()
                            + " was already imported by an older release or from standard input, so"
                            + " the import reuses those event IDs; if this is a different file,"
                            + " specify --source WORD");
            return new DerivedEventId("", keyRule);
        }
        return new DerivedEventId(source, keyRule);
    }

    EraseOrders eraseOrders() {
        return eraseOrders;
    }

    OldPositions positions() {
        return positions;
    }

    /** Reports the lines that were not selected. */
    void report() {
        if (ofUsers > 0) {
            tell.accept(
                    "skipped %,d lines of the stream $users, which defines users; add --users to import them"
                            .formatted(ofUsers));
        }
        if (ofRules > 0) {
            tell.accept(
                    "skipped %,d lines of the stream $retention; set the retention policies of this store with ERETAIN"
                            .formatted(ofRules));
        }
        if (ordersLeftOut > 0) {
            tell.accept(
                    "skipped %,d StreamErased lines, which erase events; add --erase to apply them"
                            .formatted(ordersLeftOut));
        }
        if (expiriesLeftOut > 0) {
            tell.accept(
                    "skipped %,d StreamTrimmed and PrefixExpired lines: they refer to versions and sequences of the old store"
                            .formatted(expiriesLeftOut));
        }
        if (strays > 0) {
            tell.accept(
                    "skipped %,d lines that clients had appended to system streams; rename those streams to import the lines"
                            .formatted(strays));
        }
        if (deleted > 0) {
            tell.accept(
                    "omitted the contents of %,d lines: tombstones in the same file delete or erase them"
                            .formatted(deleted));
        }
    }
}
