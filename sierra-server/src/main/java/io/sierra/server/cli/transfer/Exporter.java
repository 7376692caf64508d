package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.tool.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Reads events from a server page by page and writes them as lines. */
final class Exporter {
    private static final String PAGE_EVENTS = "1000";

    private final ReconnectingClient link;
    private final EventFilter filter;
    private final EventLineWriter writer;
    private final DeadlineExporter deadlines;
    private final Progress progress;
    private long read;
    private long written;

    Exporter(
            ReconnectingClient link,
            EventFilter filter,
            EventLineWriter writer,
            DeadlineExporter deadlines,
            Progress progress) {
        this.link = link;
        this.filter = filter;
        this.writer = writer;
        this.deadlines = deadlines;
        this.progress = progress;
    }

    /** Writes the events and deadlines of each scan in order. Returns the number of events. */
    long export(List<ExportScanSpec> scans) throws IOException {
        long expected = scans.stream().mapToLong(ExportScanSpec::events).sum();
        for (ExportScanSpec scan : scans) {
            export(scan, expected);
            deadlines.onEnd(scan, writer);
        }
        deadlines.finish(writer);
        return written;
    }

    private void export(ExportScanSpec scan, long expected) throws IOException {
        long next = 0;
        boolean more = true;
        while (more) {
            List<Object> command = new ArrayList<>(scan.command());
            command.addAll(List.of(Long.toString(next), scan.end()));
            command.addAll(scan.options());
            command.addAll(List.of("COUNT", PAGE_EVENTS));
            RespValue.Dictionary page =
                    link.ask(client -> client.call(command.toArray())).asDictionary();
            more = page.get("has_more") instanceof RespValue.Bool(boolean value) && value;
            long start = next;
            next = writeAll(page, scan, next);
            if (more && next == start) {
                throw new IOException(
                        "the server reports more events after position "
                                + next
                                + " but returns none");
            }
            progress.update(read, (double) read / Math.max(read, expected));
        }
    }

    private long writeAll(RespValue.Dictionary page, ExportScanSpec scan, long next)
            throws IOException {
        if (!(page.get("events") instanceof RespValue.Array(List<RespValue> events))) {
            throw new IOException("unexpected reply: the field events is not an array");
        }
        Set<RespValue> obsolete = ObsoleteSnapshotFinder.in(events, link);
        long end = next;
        for (RespValue element : events) {
            RespValue.Dictionary event = element.asDictionary();
            if (deadlines.onRead(event, scan)
                    && !obsolete.contains(element)
                    && filter.matches(event)) {
                writer.write(event);
                written++;
            }
            end = event.number(scan.position()) + 1;
            read++;
        }
        return end;
    }
}
