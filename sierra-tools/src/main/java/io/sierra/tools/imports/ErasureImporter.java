package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ErasureErrors;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.read.StreamTrimOperation;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the erasure tombstones of an import file. Only the server may write tombstones, so each
 * becomes an {@code EERASE}, which runs after all events are stored with their new versions.
 *
 * <p>Expiry tombstones are never applied: an export contains only the surviving events, which may
 * now have the versions that such a tombstone names.
 */
final class ErasureImporter {
    private static final Set<String> EXPIRY_EVENT_NAMES =
            Set.of(Expiry.Trim.EVENT_NAME, Expiry.Prefix.EVENT_NAME);

    private record PendingErasure(
            ImportBatch.Item item,
            String stream,
            @Nullable UUID key,
            StreamVersionMapping.Range versions,
            long fromVersion,
            Tombstone covered) {}

    private final ImportTombstoneIndex tombstones;
    private final PartitionKeyRule keyRule;
    private final List<PendingErasure> erasures = new ArrayList<>();
    private final StreamVersionMapping versionMapping = new StreamVersionMapping();

    /** By source partition, which distinguishes the streams that the target store merges. */
    private final Map<Integer, StreamVersionMapping> byPartition = new HashMap<>();

    ErasureImporter(ImportTombstoneIndex tombstones, PartitionKeyRule keyRule) {
        this.keyRule = keyRule;
        this.tombstones = tombstones;
    }

    static boolean isErasureTombstone(EventLine event) {
        return event.name().equals(Tombstone.EVENT_NAME) && isInTombstoneStream(event);
    }

    /** Returns true if the line is an expiry tombstone, written by a trim or a retention policy. */
    static boolean isExpiryTombstone(EventLine event) {
        return EXPIRY_EVENT_NAMES.contains(event.name()) && isInTombstoneStream(event);
    }

    private static boolean isInTombstoneStream(EventLine event) {
        return Arrays.equals(
                event.stream().getBytes(StandardCharsets.UTF_8), Tombstone.STREAM.utf8());
    }

    /** Queues an erasure tombstone, with its partition key mapped to the target store. */
    void add(ImportFileReader.Location location, EventLine event, PartitionKeyMapper streams)
            throws BadLineException {
        Tombstone erasure = Tombstone.parse(0, 0, 0, 0, event.payload());
        if (erasure == null || erasure.expiry() != null) {
            throw new BadLineException(
                    "the payload does not specify which events to erase, as a StreamErased line"
                            + " must");
        }
        if (RejectionReasonRecord.isStream(erasure.streamId())) {
            return; // the server erases reasons with their stream, whose tombstone follows
        }
        String stream = erasure.streamId().toString();
        UUID key = streams.remap(stream, keyIn(event.payload()));
        StreamVersionMapping.Range versions =
                new StreamVersionMapping.Range(erasure.firstVersion(), erasure.lastVersion());
        erasures.add(
                new PendingErasure(
                        new ImportBatch.Item(location, event),
                        stream,
                        key,
                        versions,
                        fromVersionOf(erasure, event.payload()),
                        coveredBy(erasure, event.payload())));
    }

    /** Registers a line before it is stored or skipped. */
    void onRead(EventLine line) {
        versionMapping.expect(line);
        partitionOf(line).expect(line);
    }

    /** Records the version that a line's event has in the target store. */
    void onStored(EventLine line, long version) {
        versionMapping.record(line, version);
        partitionOf(line).record(line, version);
    }

    private StreamVersionMapping partitionOf(EventLine line) {
        return line.partitionId() < 0
                ? versionMapping
                : byPartition.computeIfAbsent(line.partitionId(), _ -> new StreamVersionMapping());
    }

    private StreamVersionMapping mappingOf(PendingErasure pending) {
        StreamVersionMapping own = partitionOf(pending.item().event());
        return own.hasLinesOf(new StreamRef(pending.stream(), pending.key()))
                ? own
                : versionMapping;
    }

    private static long fromVersionOf(Tombstone erasure, byte[] payload) throws BadLineException {
        try {
            return TombstonePayload.asRequested(erasure, payload).firstVersion();
        } catch (IOException | NumberFormatException e) {
            throw new BadLineException("from_version in the payload must be an integer", e);
        }
    }

    private static Tombstone coveredBy(Tombstone erasure, byte[] payload) throws BadLineException {
        try {
            return TombstonePayload.includingLost(erasure, payload);
        } catch (IOException | NumberFormatException e) {
            throw new BadLineException("end_sequence in the payload must be an integer", e);
        }
    }

    private static UUID keyIn(byte[] payload) throws BadLineException {
        try {
            PartitionKey key = Tombstone.keyIn(payload);
            return key.toUuid();
        } catch (IOException | IllegalArgumentException e) {
            throw new BadLineException(
                    "the payload has no partition_key, which a StreamErased line requires", e);
        }
    }

    /** Runs the queued erasures, reporting rejected ones; returns the number of events erased. */
    long applyAll(
            ReconnectingClient link,
            ImportProgressReporter log,
            BiConsumer<ImportBatch.Item, String> onRejected)
            throws IOException {
        long events = 0;
        long unchecked = 0;
        // Snapshots come first, because they prevent the erasure of a part of a trimmed stream.
        erasures.sort(
                Comparator.comparing(pending -> !StreamRef.isSnapshotStream(pending.stream())));
        for (PendingErasure pending : erasures) {
            StreamRef stream = new StreamRef(pending.stream(), pending.key());
            StreamVersionMapping mapping = mappingOf(pending);
            var requested =
                    new StreamVersionMapping.Range(
                            pending.fromVersion(), pending.versions().last());
            if (mapping.isAmbiguous(stream, requested)) {
                onRejected.accept(
                        pending.item(),
                        "the file has different events with the versions to erase; erase the"
                                + " intended events with EERASE, and add --skip-bad to complete the"
                                + " import");
                continue;
            }
            if (mapping.mayBeFromEarlierFile(stream, pending.fromVersion())) {
                log.warn(
                        pending.item().location()
                                + ": events of earlier imports were not erased, because their"
                                + " stream has other versions in this store; erase them with"
                                + " EERASE");
            }
            for (List<Object> command : commandsOf(pending, link)) {
                RespValue reply = link.call(command, ImportBatch.rejections());
                if (!(reply instanceof RespValue.Failed error)) {
                    long count = reply.asDictionary().number("events");
                    events += count;
                    unchecked += mapping.hasLinesOf(stream) ? 0 : count;
                } else if (!isExpected(error, pending)) {
                    onRejected.accept(pending.item(), error.message());
                }
            }
            if (leavesEarlierEvents(pending, link)) {
                log.warn(
                        "%s: stream %s was erased up to +, but has readable events outside the tombstone's range; check them, and erase them with EERASE"
                                .formatted(
                                        pending.item().location(),
                                        ControlCharacters.escape(pending.stream())));
            }
        }
        log.warn(
                unchecked,
                "events were erased by version alone, because the file has no versions of their"
                        + " streams' events. This is correct after a restore, but erases the wrong"
                        + " events if an earlier import renumbered a stream");
        return events;
    }

    /**
     * Returns true if an erasure up to {@code +} leaves older events, which its server may have
     * lost.
     */
    private boolean leavesEarlierEvents(PendingErasure pending, ReconnectingClient link)
            throws IOException {
        if (pending.covered().lastVersion() != Long.MAX_VALUE
                || pending.stream().startsWith(Deadline.PREFIX)) {
            return false;
        }
        StreamRef stream = new StreamRef(pending.stream(), pending.key());
        List<StreamVersionMapping.Range> ranges =
                mappingOf(pending)
                        .of(
                                stream,
                                new StreamVersionMapping.Range(
                                        pending.covered().firstVersion(), Long.MAX_VALUE));
        if (ranges.isEmpty()) {
            return false;
        }
        Long millis = pending.item().event().timestampMillis();
        long next = ranges.getFirst().first();
        while (true) {
            RespValue page = link.call(stream.command("ESCAN", next, "+"), "NOPERM");
            List<RespValue.Dictionary> events =
                    page instanceof RespValue.Failed ? List.of() : StreamRef.eventsOf(page);
            if (events.isEmpty()) {
                return false;
            }
            for (RespValue.Dictionary event : events) {
                if (!event.text("event_name").equals(Tombstone.ERASED_NAME)) {
                    return millis == null || event.number("timestamp") < millis;
                }
            }
            next = events.getLast().number("stream_version") + 1;
        }
    }

    /**
     * Old checkpoints are never imported, a restored store may lack the events, and the server
     * erases deadline records with their stream.
     */
    private static boolean isExpected(RespValue.Failed error, PendingErasure pending) {
        return error.message().contains(StreamTrimOperation.CHECKPOINT_STAYS)
                || error.message().contains(ErasureErrors.BEYOND_STREAM)
                || (pending.stream().startsWith(Deadline.PREFIX)
                        && error.message().contains("is a system stream"));
    }

    /**
     * Returns true if the stream has no events, but a deadline from before an erasure of no events.
     */
    private boolean erasesOnlyADeadline(PendingErasure pending, ReconnectingClient link)
            throws IOException {
        Long millis = pending.item().event().timestampMillis();
        StreamId id = StreamId.of(pending.stream());
        if (pending.versions().first() <= pending.versions().last()
                || millis == null
                || !Deadline.isAllowedOn(id)
                || !new StreamRef(pending.stream(), pending.key())
                        .firstPage(0, Long.MAX_VALUE, link)
                        .isEmpty()) {
            return false;
        }
        StreamRef records = new StreamRef(Deadline.PREFIX + pending.stream(), keyOf(pending));
        List<RespValue.Dictionary> last =
                StreamRef.eventsOf(link.call(records.command("ESCAN", "+", "-", "COUNT", 1)));
        return !last.isEmpty() && last.getFirst().number("timestamp") <= millis;
    }

    private List<List<Object>> commandsOf(PendingErasure pending, ReconnectingClient link)
            throws IOException {
        List<List<Object>> commands = new ArrayList<>();
        List<StreamVersionMapping.Range> ranges = new ArrayList<>(rangesOf(pending, link));
        ranges.removeIf(range -> range.last() < range.first()); // all events had been trimmed
        for (StreamVersionMapping.Range trimmed : trimmedRangesOf(pending, link).reversed()) {
            boolean joins = !ranges.isEmpty() && ranges.getFirst().first() == trimmed.last() + 1;
            ranges.addFirst(
                    joins
                            ? new StreamVersionMapping.Range(
                                    trimmed.first(), ranges.removeFirst().last())
                            : trimmed);
        }
        if (!ranges.isEmpty() && coversTrimmedStart(pending, ranges.getFirst(), link)) {
            ranges.addFirst(new StreamVersionMapping.Range(0, ranges.removeFirst().last()));
        }
        if (ranges.isEmpty() && erasesOnlyADeadline(pending, link)) {
            ranges.add(
                    new StreamVersionMapping.Range(
                            pending.versions().last(), pending.versions().last()));
        }
        for (StreamVersionMapping.Range range : ranges) {
            List<Object> command =
                    new ArrayList<>(
                            List.of("EERASE", pending.stream(), range.first(), range.last()));
            ImportBatch.addOption(command, "PARTITION_KEY", keyOf(pending));
            ImportBatch.addOption(
                    command,
                    "EVENT_ID",
                    commands.isEmpty() ? pending.item().event().eventId() : null);
            commands.add(command);
        }
        return commands;
    }

    /** Returns true if the erasure began at version 0, and all events before the range are gone. */
    private static boolean coversTrimmedStart(
            PendingErasure pending, StreamVersionMapping.Range range, ReconnectingClient link)
            throws IOException {
        StreamRef stream = new StreamRef(pending.stream(), pending.key());
        return pending.fromVersion() == 0
                && pending.versions().first() > 0
                && range.first() > 0
                && stream.firstPage(0, range.first() - 1, link).isEmpty();
    }

    /** Returns even a default key, because without it the server considers other keys too. */
    private UUID keyOf(PendingErasure pending) {
        return new StreamRef(pending.stream(), pending.key()).keyBy(keyRule).toUuid();
    }

    private List<StreamVersionMapping.Range> rangesOf(
            PendingErasure pending, ReconnectingClient link) throws IOException {
        StreamRef stream = new StreamRef(pending.stream(), pending.key());
        StreamVersionMapping.Range old = pending.versions();
        Long millis = pending.item().event().timestampMillis();
        if (mappingOf(pending).hasLinesOf(stream)
                || millis == null
                || old.first() > tombstones.lastTrimmedVersion(stream)) {
            return mappingOf(pending).of(stream, old);
        }
        // The erased events were trimmed before the export. If the stream restarted at version 0 in
        // the target store, newer events now have those versions.
        long last = lastVersionUntil(millis, stream, old, link);
        return last < old.first()
                ? List.of()
                : List.of(new StreamVersionMapping.Range(old.first(), last));
    }

    /**
     * Finds the requested events that the source had trimmed, and that a restored store may have.
     */
    private List<StreamVersionMapping.Range> trimmedRangesOf(
            PendingErasure pending, ReconnectingClient link) throws IOException {
        StreamRef stream = new StreamRef(pending.stream(), pending.key());
        var old =
                new StreamVersionMapping.Range(
                        pending.fromVersion(), pending.versions().first() - 1);
        long millis =
                Objects.requireNonNullElse(
                        pending.item().event().timestampMillis(), Long.MAX_VALUE);
        List<StreamVersionMapping.Range> ranges = new ArrayList<>();
        for (StreamVersionMapping.Range range : mappingOf(pending).of(stream, old)) {
            long last = lastVersionUntil(millis, stream, range, link);
            if (last >= range.first()) {
                ranges.add(new StreamVersionMapping.Range(range.first(), last));
            }
        }
        return ranges;
    }

    /** Returns the version before the range's first event that is newer than {@code millis}. */
    private static long lastVersionUntil(
            long millis,
            StreamRef stream,
            StreamVersionMapping.Range range,
            ReconnectingClient link)
            throws IOException {
        long last = range.first() - 1;
        while (last < range.last()) {
            List<RespValue.Dictionary> events = stream.firstPage(last + 1, range.last(), link);
            if (events.isEmpty()) {
                break;
            }
            for (RespValue.Dictionary event : events) {
                if (event.number("timestamp") > millis) {
                    return last;
                }
                last = event.number("stream_version");
            }
        }
        return last;
    }
}
