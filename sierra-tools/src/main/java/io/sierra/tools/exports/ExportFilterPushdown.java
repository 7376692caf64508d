package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the server apply the event filters of {@code sierradb export}, so that fewer events are
 * transferred, wherever the result stays the same.
 *
 * <p>{@link DeadlineExporter} must see every deadline record, and every later event that could
 * cancel the deadline. An export with deadlines therefore never passes its time range, and passes
 * the name only up to a partition's first deadline record.
 *
 * <p>{@link ExportFilter} checks each event again, so a filter that the server rejects, such as a
 * prefix that is too long, is left out. Only the text search depends on the server.
 *
 * @param scans either all of streams or all of partitions
 */
record ExportFilterPushdown(
        ExportFilter filter, List<ExportScanSpec> scans, ReconnectingClient link) {

    List<ExportScanSpec> filteredScans() throws IOException {
        boolean isOfPartitions = !scans.getFirst().isOfStream();
        List<Object> always = new ArrayList<>(text());
        List<Object> untilDeadline = new ArrayList<>();
        if (isOfPartitions) {
            always.addAll(ifAccepted(prefixes()));
        }
        if (!filter.includesDeadlines()) {
            always.addAll(ifAccepted(names(List.of())));
            always.addAll(ifAccepted(timeRange()));
        } else if (isOfPartitions) {
            untilDeadline.addAll(ifAccepted(names(SystemStreamKind.DEADLINE.eventNames())));
        }
        ExportScanSpec.Filters filters = new ExportScanSpec.Filters(always, untilDeadline);
        return scans.stream().map(scan -> scan.with(filters)).toList();
    }

    private List<Object> text() throws IOException {
        String text = filter.text();
        if (text == null) {
            return List.of();
        }
        List<Object> options = List.of("CONTAINS", text);
        String rejection = rejectionOf(options);
        if (rejection != null) {
            throw new CommandFailedException("the server rejected --contains: " + rejection);
        }
        return options;
    }

    private List<Object> prefixes() {
        String prefix = filter.scope().prefix();
        if (prefix.isEmpty()) {
            return List.of();
        }
        return filter.includesDeadlines()
                ? List.of("STREAMPREFIX", prefix, "STREAMPREFIX", Deadline.PREFIX + prefix)
                : List.of("STREAMPREFIX", prefix);
    }

    private List<Object> names(List<String> otherNames) {
        String name = filter.name();
        if (name == null) {
            return List.of();
        }
        List<Object> options = new ArrayList<>(List.of("NAMES", 1 + otherNames.size(), name));
        options.addAll(otherNames);
        return options;
    }

    private List<Object> timeRange() {
        List<Object> options = new ArrayList<>();
        if (filter.firstMillis() > 0) {
            options.addAll(List.of("FROMTIME", TimeArgument.of(filter.firstMillis())));
        }
        if (filter.endMillis() < Long.MAX_VALUE) {
            options.addAll(List.of("TOTIME", TimeArgument.of(filter.endMillis())));
        }
        return options;
    }

    private List<Object> ifAccepted(List<Object> options) throws IOException {
        return options.isEmpty() || rejectionOf(options) == null ? options : List.of();
    }

    /** Tries the options after the last event of a scan, so that the server reads nothing. */
    private @Nullable String rejectionOf(List<Object> options) throws IOException {
        ExportScanSpec scan = scans.getFirst();
        List<Object> probe = new ArrayList<>(scan.eventAt(scan.events()));
        probe.addAll(options);
        return link.call(probe, "INVALIDARG") instanceof RespValue.Failed error
                ? error.message()
                : null;
    }
}
