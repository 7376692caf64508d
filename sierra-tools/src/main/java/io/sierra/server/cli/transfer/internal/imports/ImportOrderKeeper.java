package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.internal.FractionalTime;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.internal.format.EventLine;
import io.sierra.server.cli.transfer.internal.remote.ReconnectingClient;
import io.sierra.server.cli.transfer.internal.remote.StoredFractions;
import io.sierra.server.cli.transfer.internal.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/** Makes the feed replay the lines of an import in their order, and counts those that it cannot. */
final class ImportOrderKeeper {
    /** How many of a partition's last events are searched for an event that the feed delivers. */
    private static final int TAIL_EVENTS = 8;

    private final ReconnectingClient link;

    private final ImportLog log;

    private final TimeOrder times = new TimeOrder();

    /** By partition, the time of the last event before the import. */
    private final long[] lastMillis;

    /** The times of those events by id, without the events that are lines of this file. */
    private final Map<UUID, Long> foreignMillis = new HashMap<>();

    private long newestForeignMillis;
    private long older;
    private boolean hasBegun;
    private boolean isSupported = true;

    ImportOrderKeeper(ReconnectingClient link, ImportLog log) {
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
                .map(item ->
                        new ImportBatch.Item(
                                item.location(),
                                item.event(),
                                item.isAdjusted(),
                                times.next(item.location(), item.event()),
                                item.hasDerivedId()))
                .toList();
    }

    /** Reads the end of each partition. A file may begin in the millisecond where another ended. */
    private void begin(List<EventLine> first) throws IOException {
        long firstMillis = Objects.requireNonNull(first.getFirst().timestampMillis());
        List<List<Object>> scans =
                IntStream.range(0, lastMillis.length)
                        .mapToObj(id ->
                                List.<Object>of(
                                        "EPSCAN", id, "+", "-", "COUNT", TAIL_EVENTS, "PREVIEW", 0))
                        .toList();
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
            int last = FractionalTime.FRACTIONS;
            for (RespValue.Dictionary event : tied) {
                last =
                        StoredFractions.of(List.of(event), link).values().stream()
                                .mapToInt(Long::intValue)
                                .reduce(last, Math::max);
            }
            times.continueAfter(firstMillis, last - FractionalTime.FRACTIONS);
        }
    }

    /** Returns true if the line's append gets the options FRACTION and AFTER. */
    boolean appliesTo(EventLine line) {
        return isSupported
                && line.timestampMillis() != null
                && line.timestampMillis() < FractionalTime.END_MILLIS;
    }

    /** Continues without these options, and returns true, if the error is about them. */
    boolean fallsBackAfter(RespValue.Failed error) {
        boolean isTooOld =
                error.code().equals("INVALIDARG")
                        && (error.message().startsWith("INVALIDARG unexpected")
                                || error.message().contains("FRACTION cannot be used"));
        if (isTooOld && isSupported) {
            isSupported = false;
            log.warn(
                    "a server is older than 0.5.0, so the feed may not keep the order of the file,"
                            + " above all within a millisecond");
        }
        return isTooOld;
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
