package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.imports.BatchLimits;
import io.sierra.tools.imports.DeadlineImporter;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the pending deadlines of a store to an export file. A deadline is an event that the server
 * appends at a scheduled time, unless its stream gets another event first. It is exported only if
 * the last event of its stream is, and it names that event, so that an import can tell whether the
 * deadline is still pending.
 *
 * <p>The deadlines come from the records that a scan passes, so they are exactly those that are
 * pending after the scan's last event. Scans omit the records that the user cannot read, so an
 * export that has seen none takes the deadlines that {@code ELATERS} lists at its end.
 */
final class DeadlineExporter {
    private static final long ABSENT = -1;

    /** Bounds the memory of a batch with large deadlines. */
    private static final int BATCH_BYTES = 8 << 20;

    private final ReconnectingClient link;

    private final String prefix;
    private final Selection selection;

    /** By scan and stream hash, the position of the record of each pending deadline. */
    private final Map<ExportScanSpec, Long2LongHashMap> positions = new HashMap<>();

    /** By stream hash, the first version that cancels each pending deadline. */
    private final Long2LongHashMap versions = new Long2LongHashMap(ABSENT);

    /** By stream hash, 1 if the erased events of a stream were records, and otherwise 0. */
    private final Long2LongHashMap holdsRecords = new Long2LongHashMap(ABSENT);

    private boolean hasSeenRecord;
    private long lastVersion = ABSENT;
    private int maxRecordBytes = 1;
    private long written;

    /** Tells whether the export includes an event. */
    interface Selection {
        boolean includes(RespValue.Dictionary event) throws IOException;
    }

    /** A deadline that fires if its stream stays at {@code version}. */
    record Pending(
            StreamRef stream, long version, long dueMillis, String eventId, Deadline event) {}

    DeadlineExporter(ReconnectingClient link, String prefix, Selection selection) {
        this.link = link;

        this.prefix = prefix;
        this.selection = selection;
    }

    /**
     * Notes an event of a scan. The scan of a stream's records must follow that of its events.
     *
     * @return false if the event is a record, or was read only in search of records
     */
    boolean onRead(RespValue.Dictionary event, ExportScanSpec scan) throws IOException {
        String name = event.text("stream_id");
        if (name.startsWith(Deadline.PREFIX)) {
            boolean isOfSelectedStream = name.startsWith(Deadline.PREFIX + prefix);
            boolean isRecord = isRecord(event);
            if (isRecord && isOfSelectedStream) {
                hasSeenRecord = true;
                onRecord(event, scan);
            }
            return !isRecord && !(scan.isOfStream() && isOfSelectedStream);
        }
        lastVersion = event.number("stream_version");
        if (!versions.isEmpty()) {
            long hash = streamOf(event, name).hash();
            // A record can precede the events of its own transaction.
            if (versions.get(hash) <= lastVersion) {
                forget(hash, scan);
            }
        }
        return true;
    }

    /** Classifies an event with the prefix. Erased events follow their stream's other events. */
    private boolean isRecord(RespValue.Dictionary event) throws IOException {
        if (!isErased(event)) {
            return Deadline.isStoredRecord(event.bytes("event_name"), event.bytes("metadata"));
        }
        String name = event.text("stream_id");
        PartitionKey key = PartitionKey.of(UUID.fromString(event.text("partition_key")));
        if (!Deadline.isRecordKey(StreamId.of(name), key)) {
            return false;
        }
        StreamRef stream = streamOf(event, name);
        if (!holdsRecords.containsKey(stream.hash())) {
            holdsRecords.put(stream.hash(), hasOrdinaryEvents(stream) ? 0 : 1);
        }
        return holdsRecords.get(stream.hash()) == 1;
    }

    private boolean hasOrdinaryEvents(StreamRef stream) throws IOException {
        long next = 0;
        while (true) {
            RespValue page = link.call(stream.command("ESCAN", next, "+"));
            List<RespValue.Dictionary> events = StreamRef.eventsOf(page);
            for (RespValue.Dictionary event : events) {
                if (!isErased(event)) {
                    return !isRecord(event);
                }
                next = event.number("stream_version") + 1;
            }
            if (events.isEmpty()) {
                return false;
            }
        }
    }

    private static boolean isErased(RespValue.Dictionary event) throws IOException {
        return event.text("event_name").equals(Tombstone.ERASED_NAME);
    }

    private void onRecord(RespValue.Dictionary record, ExportScanSpec scan) throws IOException {
        long version = requiredVersionIn(record);
        if (scan.isOfStream() && lastVersion != ABSENT && version > lastVersion) {
            return; // stored after the scan of the stream's events
        }
        long hash = ownerOf(record).hash();
        if (pendingIn(record) == null || (scan.isOfStream() && version < lastVersion)) {
            forget(hash, scan);
        } else {
            positionsIn(scan).put(hash, record.number(scan.position()));
            versions.put(hash, version + 1);
            maxRecordBytes = Math.max(maxRecordBytes, record.bytes("payload").length);
        }
    }

    private void forget(long hash, ExportScanSpec scan) {
        if (versions.remove(hash) != ABSENT) {
            positionsIn(scan).remove(hash);
        }
    }

    private Long2LongHashMap positionsIn(ExportScanSpec scan) {
        return positions.computeIfAbsent(scan, _ -> new Long2LongHashMap(ABSENT));
    }

    /**
     * Writes the deadlines that are pending at the end of a scan. Their records are read again, so
     * that no payload is kept in memory, and none is written that was erased meanwhile.
     */
    void onEnd(ExportScanSpec scan, EventLineWriter writer) throws IOException {
        long[] sorted =
                positionsIn(scan).values().stream().mapToLong(Long::longValue).sorted().toArray();
        positionsIn(scan).forEachLong((hash, _) -> versions.remove(hash));
        positions.remove(scan);
        int batch = Math.clamp(BATCH_BYTES / maxRecordBytes, 1, BatchLimits.LINES);
        for (int start = 0; start < sorted.length; start += batch) {
            var _ = link.call(scan.lastPosition()); // makes a follower catch up before the reads
            List<List<Object>> reads =
                    Arrays.stream(sorted, start, Math.min(start + batch, sorted.length))
                            .mapToObj(scan::eventAt)
                            .toList();
            List<Pending> deadlines = new ArrayList<>();
            for (RespValue page : link.callAll(reads)) {
                for (RespValue.Dictionary record : StreamRef.eventsOf(page)) {
                    Pending pending = pendingIn(record);
                    if (pending != null) {
                        deadlines.add(pending);
                    }
                }
            }
            write(deadlines, writer);
        }
    }

    /** Returns the deadline that a record sets, or null if it cancels one or is erased. */
    private static @Nullable Pending pendingIn(RespValue.Dictionary record) throws IOException {
        Deadline deadline = Deadline.parse(record.bytes("payload"));
        return deadline == null
                ? null
                : new Pending(
                        ownerOf(record),
                        requiredVersionIn(record),
                        deadline.dueMillis(record.number("timestamp")),
                        Deadline.pairedId(EventId.of(UUID.fromString(record.text("event_id"))))
                                .toString(),
                        deadline);
    }

    private static long requiredVersionIn(RespValue.Dictionary record) throws IOException {
        return Deadline.requiredVersion(Deadline.streamVersionIn(record.bytes("metadata")));
    }

    private static StreamRef ownerOf(RespValue.Dictionary record) throws IOException {
        return streamOf(record, record.text("stream_id").substring(Deadline.PREFIX.length()));
    }

    private static StreamRef streamOf(RespValue.Dictionary entry, String name) throws IOException {
        return new StreamRef(name, UUID.fromString(entry.text("partition_key")));
    }

    /** Writes the deadlines that are pending now, if the scans may have hidden the records. */
    void finish(EventLineWriter writer) throws IOException {
        String after = "";
        boolean hasMore = !hasSeenRecord;
        while (hasMore) {
            RespValue reply =
                    link.call(List.of("ELATERS", "PREFIX", prefix, "AFTER", after), "NOPERM");
            if (ExportPermissions.isDenied(reply)) {
                return; // only with --readable-only
            }
            List<Pending> deadlines = new ArrayList<>();
            for (RespValue.Dictionary entry : StreamRef.entriesOf(reply, "deadlines")) {
                after = entry.text("stream_id");
                deadlines.add(listed(entry));
            }
            write(deadlines, writer);
            hasMore = StreamRef.hasMore(reply);
        }
    }

    private static Pending listed(RespValue.Dictionary entry) throws IOException {
        return new Pending(
                streamOf(entry, entry.text("stream_id")),
                entry.number("stream_version"),
                entry.number("due"),
                entry.text("event_id"),
                new Deadline(
                        /* isRelative= */ false,
                        entry.number("due"),
                        entry.bytes("event_name"),
                        entry.bytes("metadata"),
                        entry.bytes("payload")));
    }

    private void write(List<Pending> deadlines, EventLineWriter writer) throws IOException {
        Set<StreamRef> neverWritten =
                StreamRef.neverWritten(
                        deadlines.stream()
                                .filter(next -> next.version < 0)
                                .map(Pending::stream)
                                .toList(),
                        link);
        var pages = link.callEach(deadlines, DeadlineExporter::scanOfLastEvent);
        for (Pending deadline : deadlines) {
            List<RespValue.Dictionary> last = StreamRef.eventsOf(pages.next());
            if (last.isEmpty() && !neverWritten.contains(deadline.stream) && !isListed(deadline)) {
                continue; // cancelled by an event that has expired since
            }
            // The first event of a stream at version -1 was stored after the scan.
            boolean hasEvent = !last.isEmpty() && deadline.version >= 0;
            if (selection.includes(hasEvent ? last.getFirst() : futureEventOf(deadline))) {
                writer.writeDeadline(
                        deadline,
                        hasEvent
                                ? last.getFirst().text("event_id")
                                : DeadlineImporter.NO_EVENT.toString());
                written++;
            }
        }
    }

    private static List<Object> scanOfLastEvent(Pending deadline) {
        long version = Math.max(0, deadline.version);
        return deadline.stream.command("ESCAN", version, version, "PREVIEW", 0);
    }

    /** The filters select the deadline of a stream without events by the deadline's own event. */
    private static RespValue.Dictionary futureEventOf(Pending deadline) {
        String key = String.valueOf(deadline.stream.partitionKey());
        return new RespValue.Dictionary(
                Map.of(
                        "stream_id",
                        new RespValue.Text(deadline.stream.name().getBytes(UTF_8)),
                        "event_name",
                        new RespValue.Text(deadline.event.name()),
                        "timestamp",
                        new RespValue.Int(deadline.dueMillis),
                        "partition_key",
                        new RespValue.Text(key.getBytes(UTF_8))));
    }

    private boolean isListed(Pending deadline) throws IOException {
        RespValue reply = link.call(List.of("ELATERS", "PREFIX", deadline.stream.name()), "NOPERM");
        if (ExportPermissions.isDenied(reply)) {
            return false; // only with --readable-only
        }
        for (RespValue.Dictionary entry : StreamRef.entriesOf(reply, "deadlines")) {
            if (entry.text("event_id").equals(deadline.eventId)) {
                return true;
            }
        }
        return false;
    }

    long written() {
        return written;
    }
}
