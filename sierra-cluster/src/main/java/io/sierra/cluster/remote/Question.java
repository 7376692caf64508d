package io.sierra.cluster.remote;

import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read that another node is asked for. */
sealed interface Question {
    int SCAN_STREAM = 1;
    int SCAN_PARTITION = 2;
    int LAST_VERSION = 3;
    int FIND_EVENT = 4;
    int FIND_STREAM = 5;
    int STREAM_EVENTS = 6;
    int PARTITION_EVENTS = 7;
    int LIST_STREAMS = 8;
    int COUNT_EVENTS = 9;
    int EXPIRED_RANGE = 25;
    int ERASURES = 10;
    int SHOW = 15;
    int COUNT_PREFIX = 16;
    int LIFE_START = 24;
    int AGED_END = 20;
    int TRIM_HISTORY = 26;
    int CLOCK_JUMP = 27;

    /**
     * Codes of {@link StreamEvents} and {@link PartitionEvents} with a text. They have their own
     * because an older release would take a further field for the count.
     */
    int SEARCH_STREAM = 11;

    int SEARCH_PARTITION = 12;

    /**
     * Partitions that are read. The node that is asked has to know each of them up to its end here,
     * or says that it does not.
     */
    List<Part> parts();

    /** Capability without which a node is not asked this; null if all releases understand it. */
    default @Nullable Capability needs() {
        return null;
    }

    /**
     * A partition up to the end of a read.
     *
     * @param end exclusive, of its sequences
     */
    record Part(int partitionId, long end) {}

    /**
     * Events of a stream, with versions from {@code first} to {@code last}, both inclusive. Only
     * older releases ask this; {@link StreamEvents} has replaced it.
     */
    record OldScanStream(
            Part part, StreamId streamId, PartitionKey key, long first, long last, long count)
            implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /** Events of a partition, with sequences from {@code first} to {@code last}, both inclusive. */
    record OldScanPartition(Part part, long first, long last, long count) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /** Events of a stream, in the order of a range of versions. */
    record StreamEvents(Part part, StreamId streamId, PartitionKey key, ScanRange range, long count)
            implements Question {
        @Override
        public @Nullable Capability needs() {
            return range.selection().hasText() ? Capability.SEARCH : null;
        }

        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /** Events of a partition, in the order of a range of sequences. */
    record PartitionEvents(Part part, ScanRange range, long count) implements Question {
        @Override
        public @Nullable Capability needs() {
            return range.selection().hasText() ? Capability.SEARCH : null;
        }

        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /** The version of a stream's last event. */
    record LastVersion(Part part, StreamId streamId, PartitionKey key) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /**
     * What has expired in a range of sequences; the answer is as {@link ExpiredRangeCodec} writes
     * it.
     */
    record Gone(Part part, long first, long end) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }
    }

    /** The version at which the present life of a stream begins. */
    record LifeStart(Part part, StreamId streamId, PartitionKey key) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }

        @Override
        public Capability needs() {
            return Capability.LIVES;
        }
    }

    /**
     * See {@link io.sierra.storage.read.EventReader#trimHistory}. The answer is the tombstone's
     * number, then the time.
     */
    record TrimHistory(Part part, StreamId streamId, PartitionKey key) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }

        @Override
        public Capability needs() {
            return Capability.TRIM_TIMES;
        }
    }

    /** An event by its id; one in another partition counts, too. */
    record FindEvent(List<Part> parts, EventId id) implements Question {}

    /** Whether there is a stream, with any key. */
    record FindStream(List<Part> parts, StreamId streamId) implements Question {}

    /** Streams by name, so many or a few more; the answer is a {@link StreamPageCodec} page. */
    record ListStreams(List<Part> parts, StreamRange range, int count) implements Question {}

    /** Number of events; the answer is as {@link EventCountsCodec} writes it. */
    record CountEvents(List<Part> parts, EventGrouping by) implements Question {}

    /** Number of streams with a prefix, and of their events; answered like {@link CountEvents}. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record CountPrefix(List<Part> parts, byte[] prefix) implements Question {
        @Override
        public Capability needs() {
            return Capability.PREFIX_COUNTS;
        }
    }

    /**
     * How far a node has carried out the erasures in its partitions; the answer is as {@link
     * EraseStatusCodec} writes it.
     *
     * @param streamId whose erasures count; null for all
     */
    record Erasures(List<Part> parts, @Nullable StreamId streamId) implements Question {
        @Override
        public Capability needs() {
            return Capability.ERASE_STATUS;
        }
    }

    /** A request to let readers see a partition up to its end here; the answer says no more. */
    record Show(Part part) implements Question {
        @Override
        public List<Part> parts() {
            return List.of(part);
        }

        @Override
        public Capability needs() {
            return Capability.SHOW;
        }
    }

    /**
     * End of the sequences that a node has had for so long, by its own clock. It is asked only in a
     * store with rules, which releases that do not know it cannot open.
     */
    record AgedEnd(int partitionId, long ageMillis) implements Question {
        @Override
        public List<Part> parts() {
            return List.of();
        }
    }

    /** The unconfirmed jump of a node's clock in milliseconds; 0 if there is none. */
    record ClockJump() implements Question {
        @Override
        public List<Part> parts() {
            return List.of();
        }

        @Override
        public Capability needs() {
            return Capability.CLOCK_JUMPS;
        }
    }

    default void write(MessageWriter out) {
        switch (this) {
            case ClockJump _ -> out.code(CLOCK_JUMP);
            case AgedEnd(int partitionId, long ageMillis) ->
                    out.code(AGED_END).number(partitionId).number(ageMillis);
            case Show(Part part) -> write(out.code(SHOW), part);
            case OldScanStream scan -> {
                write(out.code(SCAN_STREAM), scan.part);
                out.streamId(scan.streamId).partitionKey(scan.key);
                out.number(scan.first).number(scan.last).number(scan.count);
            }
            case OldScanPartition scan -> {
                write(out.code(SCAN_PARTITION), scan.part);
                out.number(scan.first).number(scan.last).number(scan.count);
            }
            case StreamEvents asked -> {
                write(
                        out.code(asked.range.selection().hasText() ? SEARCH_STREAM : STREAM_EVENTS),
                        asked.part);
                out.streamId(asked.streamId).partitionKey(asked.key);
                write(out, asked.range);
                out.number(asked.count);
            }
            case PartitionEvents asked -> {
                write(
                        out.code(
                                asked.range.selection().hasText()
                                        ? SEARCH_PARTITION
                                        : PARTITION_EVENTS),
                        asked.part);
                write(out, asked.range);
                out.number(asked.count);
            }
            case LastVersion asked -> {
                write(out.code(LAST_VERSION), asked.part);
                out.streamId(asked.streamId).partitionKey(asked.key);
            }
            case LifeStart asked -> {
                write(out.code(LIFE_START), asked.part);
                out.streamId(asked.streamId).partitionKey(asked.key);
            }
            case TrimHistory asked -> {
                write(out.code(TRIM_HISTORY), asked.part);
                out.streamId(asked.streamId).partitionKey(asked.key);
            }
            case Gone gone -> {
                write(out.code(EXPIRED_RANGE), gone.part);
                out.number(gone.first).number(gone.end);
            }
            case FindEvent find -> write(out.code(FIND_EVENT).eventId(find.id), find.parts);
            case FindStream find ->
                    write(out.code(FIND_STREAM).streamId(find.streamId), find.parts);
            case ListStreams list -> {
                out.code(LIST_STREAMS).bytes(list.range.prefix()).bytes(list.range.after());
                write(out.number(list.count), list.parts);
            }
            case CountEvents count ->
                    write(out.code(COUNT_EVENTS).text(count.by.name()), count.parts);
            case CountPrefix count ->
                    write(out.code(COUNT_PREFIX).bytes(count.prefix), count.parts);
            case Erasures(var parts, var streamId) ->
                    write(
                            out.code(ERASURES)
                                    .bytes(streamId == null ? new byte[0] : streamId.utf8()),
                            parts);
        }
    }

    private static void write(MessageWriter out, Part part) {
        out.number(part.partitionId).number(part.end);
    }

    private static void write(MessageWriter out, ScanRange range) {
        EventSelection selection = range.selection();
        out.number(range.first()).number(range.last()).code(range.isBackwards() ? 1 : 0);
        out.number(selection.fromMillis()).number(selection.toMillis());
        out.number(selection.names().size());
        selection.names().forEach(out::bytes);
        if (selection.hasText()) {
            out.text(selection.text());
        }
    }

    private static void write(MessageWriter out, List<Part> parts) {
        out.number(parts.size());
        parts.forEach(part -> write(out, part));
    }

    /**
     * Reads what {@link #write} has written.
     *
     * @throws RuntimeException if it is something else
     */
    static Question read(MessageReader in) {
        int code = in.code();
        return switch (code) {
            case SCAN_STREAM ->
                    new OldScanStream(
                            part(in),
                            in.streamId(),
                            in.partitionKey(),
                            in.number(),
                            in.number(),
                            in.number());
            case SCAN_PARTITION ->
                    new OldScanPartition(part(in), in.number(), in.number(), in.number());
            case STREAM_EVENTS, SEARCH_STREAM ->
                    new StreamEvents(
                            part(in),
                            in.streamId(),
                            in.partitionKey(),
                            range(in, code),
                            in.number());
            case PARTITION_EVENTS, SEARCH_PARTITION ->
                    new PartitionEvents(part(in), range(in, code), in.number());
            case LAST_VERSION -> new LastVersion(part(in), in.streamId(), in.partitionKey());
            case LIFE_START -> new LifeStart(part(in), in.streamId(), in.partitionKey());
            case TRIM_HISTORY -> new TrimHistory(part(in), in.streamId(), in.partitionKey());
            case EXPIRED_RANGE -> new Gone(part(in), in.number(), in.number());
            case FIND_EVENT -> {
                EventId id = in.eventId();
                yield new FindEvent(parts(in), id);
            }
            case FIND_STREAM -> {
                StreamId streamId = in.streamId();
                yield new FindStream(parts(in), streamId);
            }
            case LIST_STREAMS -> {
                StreamRange range = new StreamRange(in.bytes(), in.bytes());
                int count = in.smallNumber();
                yield new ListStreams(parts(in), range, count);
            }
            case COUNT_EVENTS -> {
                EventGrouping by = EventGrouping.valueOf(in.text());
                yield new CountEvents(parts(in), by);
            }
            case COUNT_PREFIX -> {
                byte[] prefix = in.bytes();
                yield new CountPrefix(parts(in), prefix);
            }
            case ERASURES -> {
                byte[] streamId = in.bytes();
                yield new Erasures(
                        parts(in), streamId.length == 0 ? null : StreamId.ofUtf8(streamId));
            }
            case SHOW -> new Show(part(in));
            case CLOCK_JUMP -> new ClockJump();
            case AGED_END -> new AgedEnd(in.smallNumber(), in.number());
            default -> throw MessageReader.unknown("question", code);
        };
    }

    private static Part part(MessageReader in) {
        return new Part(in.smallNumber(), in.number());
    }

    private static ScanRange range(MessageReader in, int code) {
        return new ScanRange(
                in.number(), in.number(), /* isBackwards= */ in.code() != 0, selection(in, code));
    }

    private static EventSelection selection(MessageReader in, int code) {
        long fromMillis = in.number();
        long toMillis = in.number();
        int count = in.count();
        List<byte[]> names = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            names.add(in.bytes());
        }
        boolean hasText = code == SEARCH_STREAM || code == SEARCH_PARTITION;
        return new EventSelection(fromMillis, toMillis, names, hasText ? in.text() : "");
    }

    private static List<Part> parts(MessageReader in) {
        int count = in.count();
        List<Part> parts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            parts.add(part(in));
        }
        return parts;
    }
}
