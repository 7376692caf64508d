package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ExportedCheckpoint;
import io.sierra.tools.format.ExportedCheckpoint.ProcessorCheckpoint;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Imports the checkpoints of consumer groups and processors. Their partition sequences refer to the
 * source store and would mean different events in the target, so the lines are not stored as they
 * are. After the import, each consumer that was caught up gets a checkpoint after the imported
 * events.
 */
final class CheckpointImporter {
    /** Where consumers with unprocessed events resume: the value of {@code --unfinished}. */
    enum ResumePosition {
        START,
        END
    }

    private static final byte[] BY_IMPORT = SystemStreamWriteGuard.BY_IMPORT.getBytes(UTF_8);

    /** Above this number of event categories, new events are not categorized by stream prefix. */
    private static final int MAX_CATEGORIES = 100_000;

    /**
     * Groups the source store's events by partition, event name and stream id prefix.
     *
     * @param name null for trimmed events whose tombstone records no names
     */
    private record EventCategory(int partition, @Nullable String name, String streamPrefix) {}

    /** The end sequence of some trimmed events, and the time of their latest trim. */
    private record Trimmed(long end, long millis) {
        Trimmed merge(Trimmed other) {
            return new Trimmed(Math.max(end, other.end), Math.max(millis, other.millis));
        }
    }

    /** The end sequence of each event category, or its event count if the file has no sequences. */
    private final Map<EventCategory, Long> ends = new HashMap<>();

    /** The events that the file lacks, although the source delivers them to earlier consumers. */
    private final Map<EventCategory, Trimmed> trims = new HashMap<>();

    /** The newest checkpoint line of each consumer's stream. */
    private final Map<String, ImportBatch.Item> newest = new TreeMap<>();

    /** Reads the next line for a preliminary pass, or null at the end. Ignores all errors. */
    static @Nullable ChunkedBuffer nextLineOrNull(ImportFileReader file) {
        while (true) {
            try {
                return file.readLine();
            } catch (BadLineException _) {
                // Skip the line; the import itself reports it.
            } catch (IOException _) {
                return null;
            }
        }
    }

    /** Keeps a checkpoint line and returns true; counts any other line and returns false. */
    boolean collect(ImportFileReader.Location location, EventLine event) {
        if (CheckpointStreamNaming.isCheckpoint(event.stream(), event.name())) {
            if (!GroupStateCodec.isFragment(event.payload())) {
                newest.put(event.stream(), new ImportBatch.Item(location, event));
            }
            return true;
        }
        if (event.isErased() && CheckpointStreamNaming.isCheckpointStream(event.stream())) {
            return true;
        }
        if (TombstoneLines.isExpiry(event) && event.partitionId() >= 0) {
            collectTrim(event);
        }
        if (!event.isErased() && !isSystemRecord(event)) {
            String streamPrefix =
                    ends.size() < MAX_CATEGORIES ? leadingLetters(event.stream()) : "";
            EventCategory category =
                    new EventCategory(event.partitionId(), event.name(), streamPrefix);
            boolean hasPosition = event.partitionId() >= 0;
            ends.merge(
                    category,
                    hasPosition ? event.partitionSequence() + 1 : 1,
                    hasPosition ? Math::max : Long::sum);
        }
        return false;
    }

    private void collectTrim(EventLine line) {
        Tombstone trim = Tombstone.parse(line.partitionId(), 0, 0, 0, line.payload());
        if (trim == null || !trim.isDeliverable() || trim.lastSequence() < trim.firstSequence()) {
            return;
        }
        String streams =
                trim.expiry() instanceof Expiry.Prefix policy
                        ? policy.prefix()
                        : trim.streamId().toString();
        String prefix = trims.size() < MAX_CATEGORIES ? leadingLetters(streams) : "";
        long millis = Objects.requireNonNullElse(line.timestampMillis(), Long.MAX_VALUE);
        TrimTombstoneMetadata details = TrimTombstoneMetadata.parse(line.payload());
        details.lastSequenceByName()
                .forEach((name, last) ->
                        trims.merge(
                                new EventCategory(line.partitionId(), name, prefix),
                                new Trimmed(last + 1, millis),
                                Trimmed::merge));
        if (details.lastSequenceByName().isEmpty()) {
            long end =
                    details.eventsEnd() == TrimTombstoneMetadata.UNKNOWN
                            ? trim.lastSequence() + 1
                            : details.eventsEnd();
            trims.merge(
                    new EventCategory(line.partitionId(), /* name= */ null, prefix),
                    new Trimmed(end, millis),
                    Trimmed::merge);
        }
    }

    static boolean isSystemRecord(EventLine event) {
        return SystemStreamKind.ofEvent(
                        event.stream(), event.name(), event.metadata(), event.isErased())
                != null;
    }

    private static String leadingLetters(String stream) {
        int end = 0;
        while (end < stream.length() && Character.isLetter(stream.charAt(end))) {
            end++;
        }
        return stream.substring(0, end);
    }

    /** Describes the events that a consumer had not processed; empty if it was caught up. */
    private String describeUnprocessed(ExportedCheckpoint state) {
        Map<Integer, Long> events = new HashMap<>();
        Set<String> names = new TreeSet<>();
        ends.forEach((category, end) -> {
            long unprocessed = end - state.next(category.partition());
            if (unprocessed > 0 && state.selects(category.name(), category.streamPrefix())) {
                events.merge(
                        category.partition(),
                        unprocessed,
                        category.partition() < 0 ? Long::sum : Math::max);
                names.add(String.valueOf(category.name()));
            }
        });
        trims.forEach((category, trimmed) -> {
            long unprocessed = trimmed.end() - state.next(category.partition());
            if (unprocessed > 0
                    && trimmed.millis() >= state.startMillis()
                    && state.selects(category.name(), category.streamPrefix())) {
                events.merge(category.partition(), unprocessed, Math::max);
                names.add(Objects.requireNonNullElse(category.name(), "unknown") + " (trimmed)");
            }
        });
        long count = events.values().stream().mapToLong(Long::longValue).sum();
        String amount = SequenceJump.fitsIn(count) ? "some" : "up to %,d".formatted(count);
        return count == 0 ? "" : "%s events: %s".formatted(amount, String.join(", ", names));
    }

    /** Throws if a consumer had unprocessed events and has no own checkpoint in the target. */
    void requireCaughtUp(ReconnectingClient link) throws IOException {
        List<String> rejections = unfinishedConsumers(link);
        if (!rejections.isEmpty()) {
            throw new CommandFailedException(rejections.getFirst());
        }
    }

    /** Returns the message of {@link #requireCaughtUp}, if there is one. */
    List<String> unfinishedConsumers(ReconnectingClient link) throws IOException {
        List<String> unfinished = new ArrayList<>();
        for (ImportBatch.Item item : newest.values()) {
            ExportedCheckpoint state = ExportedCheckpoint.of(item.event());
            String unprocessed = state == null ? "" : describeUnprocessed(state);
            if (!unprocessed.isEmpty() && !hasOwnCheckpoint(item.event(), link)) {
                unfinished.add(
                        "%n  %s (%s)"
                                .formatted(
                                        ControlCharacters.escape(item.event().stream()),
                                        unprocessed));
            }
        }
        return unfinished.isEmpty()
                ? List.of()
                : List.of(
                        "these consumers had unprocessed events, and their checkpoints are not"
                                + " valid in another store:"
                                + String.join("", unfinished)
                                + "%nLet the consumers catch up and export again, or choose where they resume: --unfinished=START redelivers all events, and --unfinished=END skips the unprocessed events"
                                        .formatted());
    }

    /** Returns the newest checkpoint line of each consumer. */
    List<EventLine> newestLines() {
        return newest.values().stream().map(ImportBatch.Item::event).toList();
    }

    /**
     * Returns the checkpoint events to append to the target store.
     *
     * @param storedEnds by partition, the sequence after the imported events
     * @param unfinished null to give no checkpoint to consumers with unprocessed events
     * @param warn receives a message for each consumer whose existing checkpoint is kept
     */
    List<ImportBatch.Item> translate(
            Map<Integer, Long> storedEnds,
            ImportPositionMapping positions,
            @Nullable ResumePosition unfinished,
            ReconnectingClient link,
            Consumer<String> warn)
            throws IOException {
        long[] start = new long[link.partitionCount()];
        long[] end = start.clone();
        storedEnds.forEach((partition, next) -> end[partition] = next);
        List<ImportBatch.Item> translated = new ArrayList<>();
        for (ImportBatch.Item item : newest.values()) {
            EventLine line = item.event();
            ExportedCheckpoint state = ExportedCheckpoint.of(line);
            if (state == null) {
                continue;
            }
            boolean isFinished = describeUnprocessed(state).isEmpty();
            if (hasOwnCheckpoint(line, link)) {
                warn.accept(
                        ControlCharacters.escape(line.stream())
                                + " already has checkpoints in this store, which are kept");
            } else if (isFinished || unfinished != null) {
                boolean isAtEnd = isFinished || unfinished == ResumePosition.END;
                ExportedCheckpoint earlier = importedCheckpoint(line, link);
                if (state instanceof ProcessorCheckpoint processor
                        && processor.start().length > 0) {
                    Map<Integer, Long> firstEvents = positions.firstFrom(processor.start());
                    state = processor.withStart(startInTarget(firstEvents, earlier, end));
                }
                byte[] payload =
                        state.at(
                                isAtEnd ? after(earlier, end) : start,
                                id -> isAtEnd ? findPosition(id, link) : null);
                translated.add(
                        new ImportBatch.Item(
                                item.location(), line.withContents(payload, BY_IMPORT)));
            }
        }
        return translated;
    }

    /**
     * Places a processor's start before every imported event that followed the start in the source.
     *
     * @param firstEvents the first such event of this import, by partition
     * @param earlier the checkpoint of an earlier import, whose start covers that import's events
     */
    private static long[] startInTarget(
            Map<Integer, Long> firstEvents, @Nullable ExportedCheckpoint earlier, long[] end) {
        long[] earlierStart =
                earlier instanceof ProcessorCheckpoint processor ? processor.start() : new long[0];
        long[] start = earlierStart.length == end.length ? earlierStart.clone() : end.clone();
        firstEvents.forEach(
                (partition, first) -> start[partition] = Math.min(start[partition], first));
        return start;
    }

    /** Keeps the positions of an earlier import in the partitions that this file does not reach. */
    private static long[] after(@Nullable ExportedCheckpoint earlier, long[] end) {
        return earlier == null
                ? end
                : IntStream.range(0, end.length)
                        .mapToLong(partition -> Math.max(end[partition], earlier.next(partition)))
                        .toArray();
    }

    /** Returns the consumer's current checkpoint if an earlier import has written it. */
    static @Nullable ExportedCheckpoint importedCheckpoint(EventLine line, ReconnectingClient link)
            throws IOException {
        RespValue last = link.call(line.streamRef().command("ESVER"));
        if (last instanceof RespValue.Null) {
            return null;
        }
        for (RespValue.Dictionary event :
                line.streamRef().firstPage(last.asNumber(), last.asNumber(), link)) {
            if (Arrays.equals(event.bytes("metadata"), BY_IMPORT)) {
                return ExportedCheckpoint.of(line.withContents(event.bytes("payload"), BY_IMPORT));
            }
        }
        return null;
    }

    /** Returns true if the target has a checkpoint written by the consumer, not by an import. */
    static boolean hasOwnCheckpoint(EventLine line, ReconnectingClient link) throws IOException {
        StreamRef stream = line.streamRef();
        RespValue last = link.call(stream.command("ESVER"));
        if (last instanceof RespValue.Null) {
            return false;
        }
        List<RespValue.Dictionary> events =
                stream.firstPage(last.asNumber(), last.asNumber(), link);
        if (events.isEmpty()) {
            return true;
        }
        RespValue.Dictionary newest = events.getFirst();
        // Earlier releases imported checkpoint lines unchanged.
        boolean isImportedVerbatim =
                newest.text("event_id").equals(String.valueOf(line.eventId()))
                        && (newest.number("partition_id") != line.partitionId()
                                || newest.number("partition_sequence") != line.partitionSequence());
        return !isImportedVerbatim && !Arrays.equals(newest.bytes("metadata"), BY_IMPORT);
    }

    /** Returns an event's position in the target as "partition.sequence", or null if absent. */
    private static @Nullable String findPosition(UUID id, ReconnectingClient link)
            throws IOException {
        RespValue found = link.call(List.of("EGET", id));
        return found instanceof RespValue.Dictionary event
                ? event.number("partition_id") + "." + event.number("partition_sequence")
                : null;
    }
}
