package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.EventLineReader;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.ScanCursor;
import io.sierra.tools.remote.ScanMerger;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/** Compares a store with an import file, and reports each difference to the log. */
final class ImportedDataVerifier implements ScanMerger.Receiver {
    private final ReconnectingClient link;
    private final ImportOptions options;
    private final ImportProgressReporter log;
    private final PartitionKeyRule keyRule;
    private final SubMillisecondSequencer times = new SubMillisecondSequencer();

    /** By stream hash, the stored version of the last line. */
    private final Long2LongHashMap versions = new Long2LongHashMap(-1);

    /** A sparse bit set of the positions of the stored events that the file has. */
    private final Long2LongHashMap matched = new Long2LongHashMap(0);

    /** Hashes of the order of the application's events. */
    private long fileOrder;

    private long feedOrder;
    private long events;

    ImportedDataVerifier(ReconnectingClient link, ImportOptions options, ImportProgressReporter log)
            throws IOException {
        this.link = link;
        this.options = options;
        this.log = log;
        this.keyRule = PartitionKeyMapper.detectKeyRule(link);
    }

    /** Returns the number of lines that were compared. */
    long verify(ImportInput input) throws IOException {
        ImportFileSummary prescan = new ImportFileSummary();
        PartitionKeyMapper keys = new PartitionKeyMapper(keyRule);
        new ImportFileValidator(input, options, keyRule, link.partitionCount(), log)
                .validate(
                        !options.skipsBad(),
                        ImportFileValidator.TABLE_BYTES,
                        (location, event) -> prescan.add(location, event, keys));
        List<ExportScanSpec> scans = ExportScanSpec.ofStore(link); // makes a follower catch up
        try (ImportFileReader file = input.open()) {
            new ImportLineSelector(options, keyRule, prescan, log::warn)
                    .forEachBatch(file, log, this::compare);
            file.requireNoReadError();
        }
        if (!ScanMerger.merge(scans, link, this) || !times.isTotal()) {
            log.warn(
                    "the order of the feed was not compared, which needs a file in time order and"
                            + " the permissions of a backup");
        } else if (log.problems() == 0 && fileOrder != feedOrder) {
            log.problem("the feed", "the events are not in the order of the file");
        }
        return events;
    }

    private void compare(List<ImportBatch.Item> items) throws IOException {
        var replies = link.callEach(items, item -> item.event().lookup());
        for (ImportBatch.Item item : items) {
            events++;
            String difference = differenceOf(item, replies.next());
            if (difference != null) {
                log.problem(item.location(), difference);
            }
        }
    }

    private @Nullable String differenceOf(ImportBatch.Item item, RespValue reply)
            throws IOException {
        EventLine line = item.event();
        UUID id = Objects.requireNonNull(line.eventId());
        StreamRef stream = new StreamRef(line.stream(), line.keyBy(keyRule).toUuid());
        long previous = versions.get(stream.hash());
        RespValue.Dictionary stored;
        if (!(reply instanceof RespValue.Null)) {
            stored = reply.asDictionary();
        } else {
            // A derived id also depends on --source and on columns that are not imported.
            List<RespValue.Dictionary> next =
                    item.hasDerivedId() && options.checksVersionOf(line)
                            ? StreamRef.eventsOf(link.call(line.scanFrom(previous + 1)))
                            : List.of();
            if (next.isEmpty() || !line.differencesFrom(next.getFirst()).isEmpty()) {
                return "the store has no event " + id;
            }
            stored = next.getFirst();
            id = UUID.fromString(stored.text("event_id"));
        }
        if (!stream.equals(
                new StreamRef(
                        stored.text("stream_id"), UUID.fromString(stored.text("partition_key"))))) {
            // Two partitions can have the same id, and EGET returns either event.
            List<RespValue.Dictionary> next = stream.firstPage(previous + 1, previous + 1, link);
            if (next.isEmpty() || !next.getFirst().text("event_id").equals(id.toString())) {
                return "the stored event has another stream or partition key";
            }
            stored = next.getFirst();
        }
        if (mark(stored)) {
            var _ = times.next(item.location(), line);
            fileOrder =
                    StreamRef.hasApplicationEvents(line.stream())
                            ? LineConflictDetector.mix(fileOrder, id)
                            : fileOrder;
            versions.put(stream.hash(), stored.number("stream_version"));
            if (stored.number("stream_version") < previous) {
                return "the stored event precedes the previous line of its stream";
            }
        }
        String field = differingField(line, stored);
        return field == null ? null : "the stored event differs in its " + field;
    }

    private @Nullable String differingField(EventLine line, RespValue.Dictionary stored)
            throws IOException {
        if (stored.entries().containsKey(EventLineReader.ERASED) && !line.isErased()) {
            return "name";
        }
        boolean isAdjusted = options.renumbers() && SnapshotLine.of(line) != null;
        return line.differencesFrom(stored).stream()
                .filter(field -> !(isAdjusted && field.equals("metadata")))
                .findFirst()
                .orElse(null);
    }

    /** Marks a stored event as matched; returns false if it already was. */
    private boolean mark(RespValue.Dictionary event) throws IOException {
        long sequence = event.number("partition_sequence");
        long word = sequence / Long.SIZE * link.partitionCount() + event.number("partition_id");
        long bit = 1L << (sequence % Long.SIZE);
        return (matched.put(word, matched.get(word) | bit) & bit) == 0;
    }

    @Override
    public List<RespValue.Dictionary> select(ExportScanSpec scan, List<RespValue.Dictionary> page) {
        return page;
    }

    @Override
    public ScanCursor.Delivery prepare(RespValue.Dictionary event) {
        return () -> onEvent(event);
    }

    private void onEvent(RespValue.Dictionary event) throws IOException {
        String stream = event.text("stream_id");
        if (SystemStreamKind.of(stream) == null && mark(event)) {
            log.problem(
                    "stream %s, version %d".formatted(stream, event.number("stream_version")),
                    "the file does not have this event");
        } else if (StreamRef.hasApplicationEvents(stream)) {
            feedOrder =
                    LineConflictDetector.mix(feedOrder, UUID.fromString(event.text("event_id")));
        }
    }
}
