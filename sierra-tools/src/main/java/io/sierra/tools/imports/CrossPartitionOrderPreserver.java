package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import io.sierra.tools.remote.SubMillisecondTimestampReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Preserves the order of an import file across partitions, so that the time-ordered feed returns
 * the events in that order. It gives events of the same millisecond increasing sub-millisecond
 * times, and counts the events whose order cannot be kept.
 */
final class CrossPartitionOrderPreserver {
    /** How many of a partition's last events are searched for an event that the feed delivers. */
    private static final int TAIL_EVENTS = 8;

    private final ReconnectingClient link;

    private final ImportProgressReporter log;

    private final SubMillisecondSequencer times = new SubMillisecondSequencer();

    /** By partition, the time of the last event before the import. */
    private final long[] lastMillis;

    /** The times of those events by id, without the events that are lines of this file. */
    private final Map<UUID, Long> foreignMillis = new HashMap<>();

    private long newestForeignMillis;
    private long older;
    private boolean hasBegun;

    CrossPartitionOrderPreserver(ReconnectingClient link, ImportProgressReporter log) {
        this.link = link;
        this.log = log;
        this.lastMillis = new long[link.partitionCount()];
    }

    /** Returns the next lines of the file with their fractions. */
    List<ImportBatch.Item> number(List<ImportBatch.Item> items) throws IOException {
        List<EventLine> dated =
                hasBegun
                        ? List.of()
                        : items.stream()
                                .map(ImportBatch.Item::event)
                                .filter(line -> line.timestampMillis() != null)
                                .toList();
        if (!dated.isEmpty()) {
            hasBegun = true;
            try {
                begin(dated);
            } catch (RespValue.RefusedException | CommandFailedException e) {
                log.warn(
                        "cannot tell whether the store has newer events than the file: "
                                + e.getMessage());
            }
        }
        items.forEach(item -> foreignMillis.remove(item.event().eventId()));
        newestForeignMillis = foreignMillis.values().stream().reduce(0L, Math::max);
        return items.stream()
                .map(item -> item.withFraction(times.next(item.location(), item.event())))
                .toList();
    }

    /** Reads the end of each partition. A file may begin in the millisecond where another ended. */
    private void begin(List<EventLine> first) throws IOException {
        long firstMillis = Objects.requireNonNull(first.getFirst().timestampMillis());
        List<List<Object>> scans = new ArrayList<>();
        for (int id = 0; id < lastMillis.length; id++) {
            scans.add(List.of("EPSCAN", id, "+", "-", "COUNT", TAIL_EVENTS, "PREVIEW", 0));
        }
        List<RespValue.Dictionary> tied = new ArrayList<>();
        for (RespValue page : link.callAll(scans)) {
            for (RespValue.Dictionary event : StreamRef.eventsOf(page)) {
                if (!SystemStreamKind.Reader.FEED.omits(event.text("stream_id"))) {
                    long millis = event.number("timestamp");
                    lastMillis[(int) event.number("partition_id")] = millis;
                    foreignMillis.put(UUID.fromString(event.text("event_id")), millis);
                    if (millis == firstMillis) {
                        tied.add(event);
                    }
                    break;
                }
            }
        }
        // A repeated import must number its lines as the first import did.
        if (!tied.isEmpty()
                && ExistingEventIdProbe.versionsOf(first, link).stream()
                        .allMatch(version -> version == ExistingEventIdProbe.MISSING)) {
            int last = SubMillisecondTimestamp.FRACTIONS;
            for (RespValue.Dictionary event : tied) {
                last =
                        SubMillisecondTimestampReader.of(List.of(event), link).values().stream()
                                .mapToInt(Long::intValue)
                                .reduce(last, Math::max);
            }
            times.continueAfter(firstMillis, last - SubMillisecondTimestamp.FRACTIONS);
        }
    }

    /** Returns true if the line's append gets the options FRACTION and AFTER. */
    static boolean appliesTo(EventLine line) {
        return line.timestampMillis() != null
                && line.timestampMillis() < SubMillisecondTimestamp.END_MILLIS;
    }

    void onAdded(EventLine line, int partitionId) {
        Long millis = line.timestampMillis();
        if (millis != null
                && millis < Math.max(newestForeignMillis, lastMillis[partitionId])
                && StreamRef.hasApplicationEvents(line.stream())) {
            older++;
        }
    }

    void report(boolean wasValidated) {
        if (!wasValidated) {
            times.report(log);
        }
        log.warn(
                older,
                "lines were appended although the store already had newer events, so the feed may"
                    + " replay them late. For a replay in time order, sort all history by time and"
                    + " import it into an empty store");
    }
}
