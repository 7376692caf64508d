package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.PartitionScan;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A request to read from another node's store. */
sealed interface ReadRequest {
    // Codes 1 and 2 are retired, and ControlRequest has others.
    int LAST_VERSION = 3;
    int FIND_EVENT = 4;
    int FIND_STREAM = 5;
    int STREAM_EVENTS = 6;
    int PARTITION_EVENTS = 7;
    int LIST_STREAMS = 8;
    int COUNT_EVENTS = 9;
    int EXPIRED_RANGE = 25;
    int COUNT_PREFIX = 16;
    int GENERATION_START = 24;
    int TRIM_HISTORY = 26;
    int SCAN_BATCH = 30;

    /** Codes of {@link StreamEvents} and {@link PartitionEvents} with a text filter. */
    int SEARCH_STREAM = 11;

    int SEARCH_PARTITION = 12;

    /** Returns the partitions to read; a node that lags in any of them rejects the request. */
    List<PartitionBound> parts();

    /**
     * Returns true if the response contains events. Such a request is followed by the longest
     * response that it allows.
     */
    default boolean returnsEvents() {
        return this instanceof StreamEvents
                || this instanceof PartitionEvents
                || this instanceof FindEvent;
    }

    /**
     * Returns the events that a partition scan must not skip. The query follows the longest allowed
     * response.
     */
    default IndexQuery query() {
        return IndexQuery.ALL;
    }

    /** Returns the ranges of the request's scans. */
    default List<ScanRange> ranges() {
        return switch (this) {
            case StreamEvents scan -> List.of(scan.range);
            case PartitionEvents scan -> List.of(scan.range);
            case ScanBatch batch -> batch.scans.stream().map(next -> next.scan.range()).toList();
            default -> List.of();
        };
    }

    default boolean hasStart() {
        return ranges().stream().anyMatch(ScanRange::hasStart);
    }

    default List<Integer> scannedPartitionIds() {
        return this instanceof ScanBatch batch
                ? batch.scans.stream().map(next -> next.scan.partitionId()).toList()
                : parts().stream().map(PartitionBound::partitionId).toList();
    }

    /**
     * Writes the request, and then the longest allowed response, the query and the starts of its
     * scans, as far as it has them. A node with protocol 14 ignores the starts.
     */
    default void write(MessageWriter out, int maxEventBytes) {
        write(out);
        IndexQuery query = query();
        boolean hasStart = hasStart();
        boolean writesQuery = hasStart || !query.matchesAll();
        if (returnsEvents()) {
            out.writeVarLong(maxEventBytes);
        } else if (writesQuery) {
            out.writeVarLong(Integer.MAX_VALUE);
        }
        if (writesQuery) {
            for (Set<Integer> terms :
                    List.of(query.names(), query.categories(), query.additional())) {
                out.writeList(terms, term -> out.writeVarLong(Integer.toUnsignedLong(term)));
            }
        }
        if (hasStart) {
            ranges().forEach(range -> out.writeVarLong(range.startMillis()));
        }
    }

    /** Returns this request with the query that the rest of its message holds, if any. */
    default ReadRequest withQueryFrom(MessageReader in) {
        IndexQuery query =
                in.hasMore() ? new IndexQuery(terms(in), terms(in), terms(in)) : IndexQuery.ALL;
        return switch (this) {
            case PartitionEvents scan ->
                    new PartitionEvents(scan.part, scan.range, scan.count, query);
            case ScanBatch batch -> new ScanBatch(batch.scans, batch.events, batch.maxBytes, query);
            case ExpiredEvents expired ->
                    new ExpiredEvents(expired.part, expired.first, expired.end, query.matchesAll());
            default -> this;
        };
    }

    /** Returns this request with the starts that follow its query, if any. */
    default ReadRequest withStartsFrom(MessageReader in) {
        if (!in.hasMore()) {
            return this;
        }
        return switch (this) {
            case StreamEvents scan ->
                    new StreamEvents(
                            scan.part,
                            scan.streamId,
                            scan.key,
                            scan.range.since(in.readVarLong()),
                            scan.count);
            case PartitionEvents scan ->
                    new PartitionEvents(
                            scan.part, scan.range.since(in.readVarLong()), scan.count, scan.query);
            case ScanBatch batch -> {
                List<TimedScan> scans = new ArrayList<>();
                for (TimedScan next : batch.scans) {
                    scans.add(new TimedScan(next.scan.since(in.readVarLong()), next.nanos));
                }
                yield new ScanBatch(scans, batch.events, batch.maxBytes, batch.query);
            }
            default -> this;
        };
    }

    private static Set<Integer> terms(MessageReader in) {
        return new HashSet<>(in.readList(in::readVarInt));
    }

    /** A partition, and the exclusive end sequence up to which to read it. */
    record PartitionBound(int partitionId, long end) {}

    /** A request that reads one partition. */
    sealed interface SinglePartition extends ReadRequest {
        PartitionBound part();

        @Override
        default List<PartitionBound> parts() {
            return List.of(part());
        }
    }

    /** Requests the events of a stream in a range of versions. */
    record StreamEvents(
            PartitionBound part, StreamId streamId, PartitionKey key, ScanRange range, long count)
            implements SinglePartition {}

    /** Requests the events of a partition in a range of sequences. */
    record PartitionEvents(PartitionBound part, ScanRange range, long count, IndexQuery query)
            implements SinglePartition {
        PartitionEvents(PartitionBound part, ScanRange range, long count) {
            this(part, range, count, IndexQuery.ALL);
        }
    }

    /**
     * Requests the first event of each scan, and then about {@code events} more in time order.
     * {@link ScanBatchReader} describes the response.
     */
    record ScanBatch(List<TimedScan> scans, long events, int maxBytes, IndexQuery query)
            implements ReadRequest {
        @Override
        public List<PartitionBound> parts() {
            return List.of(); // each scan succeeds or fails on its own
        }
    }

    /** A scan, and the time of the event before it; 0 if the first event is needed in any case. */
    record TimedScan(PartitionScan scan, long nanos) {}

    /** Requests one property of a stream. */
    record StreamLookup(
            StreamProperty property, PartitionBound part, StreamId streamId, PartitionKey key)
            implements SinglePartition {}

    /** The subject of a {@link StreamLookup}. */
    enum StreamProperty {
        /** The version of the stream's last event. */
        LAST_VERSION(ReadRequest.LAST_VERSION),
        /** The version at which the stream's current generation starts. */
        GENERATION_START(ReadRequest.GENERATION_START),
        /** The number of the stream's previous trim tombstone, and its latest trimmed time. */
        TRIM_HISTORY(ReadRequest.TRIM_HISTORY);

        private final int code;

        StreamProperty(int code) {
            this.code = code;
        }
    }

    /** Requests what has expired in a range of sequences; see {@link ExpiredRangeCodec}. */
    record ExpiredEvents(PartitionBound part, long first, long end, boolean needsVersions)
            implements SinglePartition {
        /** Any query waives the last versions. */
        @Override
        public IndexQuery query() {
            return needsVersions ? IndexQuery.ALL : IndexQuery.SERVER_TIMES;
        }

        ExpiredRange readFrom(EventReader store) throws IOException {
            return needsVersions
                    ? store.expiredRange(part.partitionId(), first, end)
                    : store.findLoss(part.partitionId(), first, end);
        }
    }

    /** Requests an event by id from the given partitions. */
    record FindEvent(List<PartitionBound> parts, EventId id) implements ReadRequest {}

    /** Asks whether a stream exists under any partition key. */
    record FindStream(List<PartitionBound> parts, StreamId streamId) implements ReadRequest {}

    /** Requests about {@code count} streams in id order; see {@link StreamPageCodec}. */
    record ListStreams(List<PartitionBound> parts, StreamNameRange range, int count)
            implements ReadRequest {}

    /** Requests event counts; see {@link EventCountsCodec} for the response. */
    record CountEvents(List<PartitionBound> parts, EventGrouping by) implements ReadRequest {}

    /** Requests the number of streams with a prefix, and their total number of events. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record CountPrefix(List<PartitionBound> parts, byte[] prefix) implements ReadRequest {}

    default void write(MessageWriter out) {
        switch (this) {
            case ScanBatch batch -> {
                out.writeTypeCode(SCAN_BATCH).writeVarLong(batch.scans.size());
                for (TimedScan next : batch.scans) {
                    write(out.writeVarLong(next.scan.partitionId()), next.scan.range());
                    out.writeVarLong(next.scan.watermark()).writeVarLong(next.nanos);
                }
                out.writeVarLong(batch.events).writeVarLong(batch.maxBytes);
            }
            case StreamEvents request -> {
                write(
                        out.writeTypeCode(
                                request.range.selection().hasText()
                                        ? SEARCH_STREAM
                                        : STREAM_EVENTS),
                        request.part);
                out.writeStreamId(request.streamId).writePartitionKey(request.key);
                write(out, request.range);
                out.writeVarLong(request.count);
            }
            case PartitionEvents request -> {
                write(
                        out.writeTypeCode(
                                request.range.selection().hasText()
                                        ? SEARCH_PARTITION
                                        : PARTITION_EVENTS),
                        request.part);
                write(out, request.range);
                out.writeVarLong(request.count);
            }
            case StreamLookup lookup -> {
                write(out.writeTypeCode(lookup.property.code), lookup.part);
                out.writeStreamId(lookup.streamId).writePartitionKey(lookup.key);
            }
            case ExpiredEvents expired -> {
                write(out.writeTypeCode(EXPIRED_RANGE), expired.part);
                out.writeVarLong(expired.first).writeVarLong(expired.end);
            }
            case FindEvent find ->
                    write(out.writeTypeCode(FIND_EVENT).writeEventId(find.id), find.parts);
            case FindStream find ->
                    write(out.writeTypeCode(FIND_STREAM).writeStreamId(find.streamId), find.parts);
            case ListStreams list -> {
                out.writeTypeCode(LIST_STREAMS)
                        .writeBytes(list.range.prefix())
                        .writeBytes(list.range.after());
                write(out.writeVarLong(list.count), list.parts);
            }
            case CountEvents count ->
                    write(
                            out.writeTypeCode(COUNT_EVENTS).writeString(count.by.name()),
                            count.parts);
            case CountPrefix count ->
                    write(out.writeTypeCode(COUNT_PREFIX).writeBytes(count.prefix), count.parts);
        }
    }

    private static void write(MessageWriter out, PartitionBound part) {
        out.writeVarLong(part.partitionId).writeVarLong(part.end);
    }

    private static void write(MessageWriter out, ScanRange range) {
        EventSelection selection = range.selection();
        out.writeVarLong(range.first())
                .writeVarLong(range.last())
                .writeTypeCode(range.isBackwards() ? 1 : 0);
        out.writeVarLong(selection.fromMillis()).writeVarLong(selection.toMillis());
        out.writeList(selection.names(), out::writeBytes);
        if (selection.hasText()) {
            out.writeString(selection.text());
        }
    }

    private static void write(MessageWriter out, List<PartitionBound> parts) {
        out.writeList(parts, part -> write(out, part));
    }

    /** Decodes a request; throws a {@link RuntimeException} if it is malformed or unknown. */
    static ReadRequest read(MessageReader in) {
        int code = in.readTypeCode();
        return switch (code) {
            case STREAM_EVENTS, SEARCH_STREAM ->
                    new StreamEvents(
                            part(in),
                            in.readStreamId(),
                            in.readPartitionKey(),
                            range(in, code),
                            in.readVarLong());
            case PARTITION_EVENTS, SEARCH_PARTITION ->
                    new PartitionEvents(part(in), range(in, code), in.readVarLong());
            case LAST_VERSION -> lookup(StreamProperty.LAST_VERSION, in);
            case GENERATION_START -> lookup(StreamProperty.GENERATION_START, in);
            case TRIM_HISTORY -> lookup(StreamProperty.TRIM_HISTORY, in);
            case EXPIRED_RANGE ->
                    new ExpiredEvents(
                            part(in),
                            in.readVarLong(),
                            in.readVarLong(),
                            /* needsVersions= */ true);
            case FIND_EVENT -> {
                EventId id = in.readEventId();
                yield new FindEvent(parts(in), id);
            }
            case FIND_STREAM -> {
                StreamId streamId = in.readStreamId();
                yield new FindStream(parts(in), streamId);
            }
            case LIST_STREAMS -> {
                StreamNameRange range = new StreamNameRange(in.readBytes(), in.readBytes());
                int count = in.readVarInt();
                yield new ListStreams(parts(in), range, count);
            }
            case COUNT_EVENTS -> {
                EventGrouping by = EventGrouping.valueOf(in.readString());
                yield new CountEvents(parts(in), by);
            }
            case COUNT_PREFIX -> {
                byte[] prefix = in.readBytes();
                yield new CountPrefix(parts(in), prefix);
            }
            case SCAN_BATCH ->
                    new ScanBatch(
                            in.readList(() -> timedScan(in)),
                            in.readVarLong(),
                            in.readVarInt(),
                            IndexQuery.ALL);
            default -> throw MessageReader.unknownCodeError("question", code);
        };
    }

    private static StreamLookup lookup(StreamProperty property, MessageReader in) {
        return new StreamLookup(property, part(in), in.readStreamId(), in.readPartitionKey());
    }

    private static TimedScan timedScan(MessageReader in) {
        PartitionScan scan =
                new PartitionScan(in.readVarInt(), range(in, SCAN_BATCH), in.readVarLong());
        return new TimedScan(scan, in.readVarLong());
    }

    private static PartitionBound part(MessageReader in) {
        return new PartitionBound(in.readVarInt(), in.readVarLong());
    }

    private static ScanRange range(MessageReader in, int code) {
        return new ScanRange(
                in.readVarLong(),
                in.readVarLong(),
                /* isBackwards= */ in.readTypeCode() != 0,
                selection(in, code));
    }

    private static EventSelection selection(MessageReader in, int code) {
        long fromMillis = in.readVarLong();
        long toMillis = in.readVarLong();
        List<byte[]> names = in.readList(in::readBytes);
        boolean hasText = code == SEARCH_STREAM || code == SEARCH_PARTITION;
        return new EventSelection(fromMillis, toMillis, names, hasText ? in.readString() : "");
    }

    private static List<PartitionBound> parts(MessageReader in) {
        return in.readList(() -> part(in));
    }
}
