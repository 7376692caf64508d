package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Before an import, checks that the lines with stream versions agree with the events that the store
 * already has, and reports conflicts. An instance covers one slice of the streams, which bounds its
 * memory.
 */
final class ImportVersionConflictCheck {
    /** The memory for each stream that is in both the file and the store. */
    static final int STREAM_BYTES = 350;

    static final String REMEDY =
            "stored events cannot be changed or reordered: remove the lines that do not fit, or"
                + " import the whole file into an empty store. With --ignore-versions, such lines"
                + " are appended, but a line without event_id is stored again if the file was"
                + " renamed or an ignored column has changed";

    static final String CORRECTION_HINT =
            "Lines that correct an earlier import may be out of order; in that case, import the"
                    + " whole corrected file into an empty store";

    private final ReconnectingClient link;
    private final ImportOptions options;
    private final ConcurrentAppendGuard guard;
    private final ImportProgressReporter log;
    private final StoredLineMatcher.Evidence evidence;
    private final ImportFileSummary prescan;
    private final Long2ObjectHashMap<StoredLineMatcher> streams = new Long2ObjectHashMap<>();
    private boolean hasWarned;

    private record Line(ImportBatch.Item item, StoredLineMatcher stream, RespValue probe) {}

    /** Creates a check that marks in {@code prescan} each line that is stored under another id. */
    ImportVersionConflictCheck(
            ReconnectingClient link,
            ImportOptions options,
            ConcurrentAppendGuard guard,
            ImportProgressReporter log,
            StoredLineMatcher.Evidence evidence,
            ImportFileSummary prescan) {
        this.link = link;
        this.options = options;
        this.guard = guard;
        this.log = log;
        this.evidence = evidence;
        this.prescan = prescan;
    }

    /** Returns true if the store is known to have had no event. */
    static boolean isEmpty(ReconnectingClient link) throws IOException {
        return link
                .send(
                        IntStream.range(0, link.partitionCount())
                                .mapToObj(id -> List.<Object>of("EPSEQ", id))
                                .toList())
                .stream()
                .allMatch(RespValue.Null.class::isInstance);
    }

    void compare(List<ImportBatch.Item> batch, int slice, int slices) throws IOException {
        List<ImportBatch.Item> items = new ArrayList<>(batch);
        items.removeIf(item ->
                !options.checksVersionOf(item.event())
                        || Math.floorMod(hashOf(item), slices) != slice);
        addExistingStreams(items);
        items.removeIf(item -> item.hasDerivedId() && !streams.containsKey(hashOf(item)));
        List<EventLine> events = items.stream().map(ImportBatch.Item::event).toList();
        Iterator<RespValue> probes = ExistingEventIdProbe.probe(events, link).iterator();
        // What a line needs depends on the previous line, so a round has one line of each stream.
        Map<Integer, List<Line>> rounds = new TreeMap<>();
        Map<StoredLineMatcher, Integer> counts = new HashMap<>();
        for (ImportBatch.Item item : items) {
            RespValue probe = probes.next();
            StoredLineMatcher stream = streams.get(hashOf(item));
            if (isAccepted(item, probe) && stream != null) {
                rounds.computeIfAbsent(
                                counts.merge(stream, 1, Integer::sum), _ -> new ArrayList<>())
                        .add(new Line(item, stream, probe));
            }
        }
        for (List<Line> round : rounds.values()) {
            align(round);
        }
    }

    private static long hashOf(ImportBatch.Item item) {
        return item.event().streamHash();
    }

    private void addExistingStreams(List<ImportBatch.Item> items) throws IOException {
        Map<Long, List<Object>> commands = new HashMap<>();
        items.forEach(
                item -> commands.put(hashOf(item), item.event().streamRef().command("ESVER")));
        commands.keySet().removeIf(hash -> streams.containsKey(hash) || guard.knows(hash));
        Iterator<RespValue> replies = link.callAll(List.copyOf(commands.values())).iterator();
        for (long hash : commands.keySet()) {
            if (replies.next() instanceof RespValue.Int(long last)) {
                streams.put(hash, new StoredLineMatcher(evidence, last + 1));
                guard.expect(hash, last + 1);
            }
        }
    }

    /** Reports a line that contradicts the event with its id; false if the line has no place. */
    private boolean isAccepted(ImportBatch.Item item, RespValue probe) throws IOException {
        if (probe instanceof RespValue.Failed error && !ImportBatch.isVersionConflict(error)) {
            boolean isStored = error.code().equals(ImportBatch.ID_CONFLICT);
            if (!options.skipsBad() && !(isStored && ImportBatch.mayDiffer(item))) {
                log.problem(item.location(), error.message());
            }
            return isStored;
        }
        Long millis = item.event().timestampMillis();
        if (probe instanceof RespValue.Dictionary stored
                && millis != null
                && millis != stored.number("timestamp")) {
            log.problem(item.location(), "the event is already stored with another timestamp");
        }
        return true;
    }

    private void align(List<Line> round) throws IOException {
        List<Line> unknown = new ArrayList<>();
        List<List<Object>> scans = new ArrayList<>();
        for (Line line : round) {
            EventLine event = line.item.event();
            if (!line.stream.accepts(event)) {
                if (line.stream.hasPassed(event) && ImportBatch.isVersionConflict(line.probe)) {
                    prescan.markStored(line.item.location().lineNumber());
                }
            } else if (line.probe instanceof RespValue.Dictionary stored) {
                line.stream.onStoredId(line.item, stored.number("stream_version"));
            } else if (ImportBatch.isVersionConflict(line.probe)) {
                unknown.add(line);
                line.stream
                        .positionsFor(event)
                        .forEach(position -> scans.add(event.scanFrom(position)));
            } else {
                long position = ExistingEventIdProbe.versionOfId(event, link);
                if (position >= 0) {
                    line.stream.onStoredId(line.item, position);
                }
            }
        }
        Iterator<RespValue> pages = link.callAll(scans, "NOPERM", "INVALIDARG").iterator();
        List<Line> unplaced = new ArrayList<>();
        List<MatchingEventSearch> searches = new ArrayList<>();
        for (Line line : unknown) {
            NavigableMap<Long, RespValue.Dictionary> events = new TreeMap<>();
            boolean wasRead = false;
            for (long _ : line.stream.positionsFor(line.item.event()).toArray()) {
                RespValue page = pages.next();
                if (page instanceof RespValue.Failed error) {
                    warnUnread(error);
                } else {
                    wasRead = true;
                    for (RespValue.Dictionary event : StreamRef.eventsOf(page)) {
                        events.put(event.number("stream_version"), event);
                    }
                }
            }
            if (wasRead) {
                line.stream.setOldest(events.isEmpty() ? Long.MAX_VALUE : events.firstKey());
            }
            if (line.stream.onUnknownId(line.item, events)) {
                prescan.markStored(line.item.location().lineNumber());
            }
            long start = wasRead ? line.stream.searchStart(line.item) : -1;
            if (start >= 0) {
                unplaced.add(line);
                searches.add(new MatchingEventSearch(line.item.event(), start, line.stream.end()));
            }
        }
        MatchingEventSearch.runAll(searches, link);
        for (int i = 0; i < unplaced.size(); i++) {
            Line line = unplaced.get(i);
            if (line.stream.onSearched(line.item, searches.get(i).matches())) {
                prescan.markStored(line.item.location().lineNumber());
            }
        }
        for (Line line : unknown) {
            prescan.recordPosition(line.item, line.stream.positionOf(line.item.event()));
        }
    }

    private void warnUnread(RespValue.Failed error) {
        if (!hasWarned) {
            hasWarned = true;
            log.warn(
                    "cannot compare the contents of lines with the store, so a line without"
                        + " event_id is stored again if the file was renamed or an ignored column"
                        + " has changed. The comparison needs the permission +escan and read access"
                        + " to the streams: "
                            + error.message());
        }
    }

    /** Reports the result after the last line of the file. */
    void report(ImportFileReader file) {
        for (StoredLineMatcher stream : streams.values()) {
            StoredLineMatcher.NewLine line = stream.confirmedLine();
            if (line != null) {
                prescan.markStored(line.number());
            }
        }
        streams.values().stream()
                .filter(stream -> stream.conflict(options.appendsOlder()) != null)
                .sorted(
                        Comparator.comparing(
                                stream -> Objects.requireNonNull(stream.firstNew()).number()))
                .forEach(stream -> {
                    StoredLineMatcher.NewLine line = Objects.requireNonNull(stream.firstNew());
                    log.problem(
                            new ImportFileReader.Location(file.location().label(), line.number()),
                            "version %d of stream %s %s"
                                    .formatted(
                                            line.version(),
                                            line.stream(),
                                            stream.conflict(options.appendsOlder())));
                });
        if (log.problems() == 0) {
            log.warn(
                    streams.values().stream().filter(StoredLineMatcher::reliesOnTimestamp).count(),
                    "streams begin with a line that counts as already there, because it has the"
                        + " contents and the timestamp of the stream's last event. If these lines"
                        + " are new, add --ignore-versions");
            log.warn(
                    streams.values().stream().filter(StoredLineMatcher::hasDisplacedMatch).count(),
                    "streams have a line that counts as already there, because it equals an event"
                        + " that the store numbers differently. If events can be identical, import"
                        + " each stream with all its versions, and check the result with --verify");
            log.warn(
                    streams.values().stream().filter(StoredLineMatcher::mayRepeatEvent).count(),
                    "streams have a line that counts as new, although it resembles a stored"
                            + " event. If the file overlaps an earlier import, such lines are"
                            + " stored twice; export event ids or timestamps to prevent that");
            log.warn(
                    streams.values().stream()
                            .filter(StoredLineMatcher::mayFollowOtherSource)
                            .count(),
                    "streams have other events in this store, which may be from another source; the"
                            + " lines are appended after these events. "
                            + CORRECTION_HINT);
        }
    }
}
