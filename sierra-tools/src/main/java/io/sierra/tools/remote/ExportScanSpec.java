package io.sierra.tools.remote;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.BoundedScanOption;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The server command with which {@code sierradb export} reads one stream or partition from its
 * beginning, and the extent of that read.
 *
 * @param command the scan command and its arguments before the range
 * @param options the arguments after the range
 * @param position the event field that the range refers to
 * @param events the exclusive end position when the export started
 * @param count the number of positions before that end, without the jumps of restores
 * @param isBounded true to exclude events that are appended during the export
 * @param filters the filters that the server applies
 */
public record ExportScanSpec(
        List<Object> command,
        List<Object> options,
        String position,
        long events,
        long count,
        boolean isBounded,
        Filters filters) {

    /**
     * The filter arguments of a scan command.
     *
     * @param always the arguments for the whole scan
     * @param untilDeadline further arguments for the events before the first deadline record
     */
    public record Filters(List<Object> always, List<Object> untilDeadline) {
        static final Filters NONE = new Filters(List.of(), List.of());
    }

    public static List<ExportScanSpec> ofStore(ReconnectingClient link) throws IOException {
        List<ExportScanSpec> scans = new ArrayList<>();
        for (int id = 0; id < link.partitionCount(); id++) {
            scans.add(ofPartition(link, id));
        }
        return scans;
    }

    public static ExportScanSpec ofPartition(ReconnectingClient link, int partitionId)
            throws IOException {
        String selector = Integer.toString(partitionId);
        long end = countUpTo(link.call(List.of("EPSEQ", selector)));
        return new ExportScanSpec(
                List.of("EPSCAN", selector),
                List.of(),
                "partition_sequence",
                end,
                countWithoutJumps(link, selector, end),
                /* isBounded= */ false,
                Filters.NONE);
    }

    /** Also omits the expired events next to a jump, because it finds the events around it. */
    private static long countWithoutJumps(ReconnectingClient link, String selector, long end)
            throws IOException {
        long count = end;
        long probe = SequenceJump.MIN_LENGTH - 1;
        while (probe < end) {
            long gapStart = nearestSequence(link, selector, probe, "-").orElse(-1) + 1;
            long gapEnd = Math.min(end, nearestSequence(link, selector, probe, "+").orElse(end));
            count -= Math.max(0, gapEnd - gapStart);
            probe = gapEnd + SequenceJump.MIN_LENGTH;
        }
        return count;
    }

    private static OptionalLong nearestSequence(
            ReconnectingClient link, String selector, long from, String bound) throws IOException {
        List<RespValue.Dictionary> found =
                StreamRef.eventsOf(link.call(List.of("EPSCAN", selector, from, bound, "COUNT", 1)));
        return found.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(found.getFirst().number("partition_sequence"));
    }

    /** Creates the scan of a stream, which may be empty. A null key means the default key. */
    public static ExportScanSpec ofStream(
            ReconnectingClient link, String stream, @Nullable String partitionKey)
            throws IOException {
        List<Object> options =
                partitionKey == null ? List.of() : List.of("PARTITION_KEY", partitionKey);
        List<Object> version = new ArrayList<>(List.of("ESVER", stream));
        version.addAll(options);
        long events = countUpTo(link.call(version));
        return new ExportScanSpec(
                List.of("ESCAN", stream),
                options,
                "stream_version",
                events,
                /* count= */ events,
                /* isBounded= */ false,
                Filters.NONE);
    }

    /** Returns this scan, limited to the events that existed when it was created. */
    public ExportScanSpec bounded() {
        return new ExportScanSpec(
                command, options, position, events, count, /* isBounded= */ true, filters);
    }

    public ExportScanSpec with(Filters newFilters) {
        return new ExportScanSpec(command, options, position, events, count, isBounded, newFilters);
    }

    public boolean isOfStream() {
        return command.getFirst().equals("ESCAN");
    }

    /** Returns the command that reads the event at a position. */
    public List<Object> eventAt(long at) {
        return Stream.of(command, List.<Object>of(at, at), options, filters.always)
                .flatMap(List::stream)
                .toList();
    }

    /** Returns the command that asks the leader for the last position. */
    public List<Object> lastPosition() {
        return Stream.concat(
                        Stream.of(isOfStream() ? "ESVER" : "EPSEQ", command.getLast()),
                        isOfStream() ? options.stream() : Stream.empty())
                .toList();
    }

    /** Returns the command that reads up to {@code limit} events from a position. */
    List<Object> page(long first, int limit, boolean isBeforeDeadline) {
        List<Object> range = List.of(first, isBounded ? Long.toString(events - 1) : "+");
        List<Object> untilDeadline = isBeforeDeadline ? filters.untilDeadline : List.of();
        boolean isFiltered = !filters.always.isEmpty() || !untilDeadline.isEmpty();
        boolean needsBound = !isOfStream() && !isFiltered;
        return Stream.of(
                        command,
                        range,
                        options,
                        filters.always,
                        untilDeadline,
                        needsBound ? BoundedScanOption.OPTION : List.of(),
                        List.<Object>of("COUNT", limit),
                        EventArrayMapView.FIELDS_WITHOUT_TRANSACTION)
                .flatMap(List::stream)
                .toList();
    }

    private static long countUpTo(RespValue last) throws IOException {
        return last instanceof RespValue.Null ? 0 : last.asNumber() + 1;
    }
}
