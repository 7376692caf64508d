package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.imports.PartitionKeyMapper;
import io.sierra.tools.remote.AbstractRemoteCommand;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code sierradb export}: writes events of a running server to a file. */
@Command(
        name = "export",
        description = {
            "Export events from a running server as JSON Lines.",
            "The events are in the order of the feed. The import command reads this format."
        },
        exitCodeList = {"0:Success.", "1:The command failed.", "2:Invalid usage."},
        footer = {
            "  sierradb export --address 127.0.0.1:9090 -o events.jsonl.gz",
            "  sierradb export --stream user-123",
            "  sierradb export --prefix user- --name UserRegistered -o registrations.jsonl",
            "  sierradb export --from-time 2024-05-01 --to-time 2024-06-01 --events-only",
            "  sierradb export --contains req-7f3a --from-time 2024-05-06",
            "  sierradb export --name StreamErased -o erased.jsonl"
        })
public final class ExportCommand extends AbstractRemoteCommand {
    private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(30);
    private static final int BUFFER_BYTES = 1 << 16;

    @Option(
            names = "--stream",
            paramLabel = "ID",
            description = "Export only this stream and its snapshots.")
    private @Nullable String stream;

    @Option(
            names = "--partition-key",
            paramLabel = "UUID",
            description =
                    "Partition key of the stream, if the stream does not use its default key.")
    private @Nullable String partitionKey;

    @Option(
            names = "--partition",
            paramLabel = "ID|KEY",
            description = "Export only this partition, given as a partition id or a partition key.")
    private @Nullable String partition;

    @Mixin private ExportFilter filter = new ExportFilter();

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description =
                    "File, named pipe or device to write to. An existing file keeps its owner and"
                            + " links. Only the owner and the group can read a regular file."
                            + " Default: -, which is standard output.")
    private @Nullable Path output;

    @Option(
            names = "--gzip",
            description =
                    "Compress the output with gzip. An output file whose name ends in .gz is always"
                            + " compressed.")
    private boolean gzip;

    @Option(
            names = "--embed-json",
            description =
                    "Write every JSON payload and metadata as JSON, for analysis. Line breaks"
                        + " become spaces, and unpaired surrogates become U+FFFD, so an import of"
                        + " the file may store different bytes.")
    private boolean embedsJson;

    @Override
    public Integer call() throws IOException {
        checkSelection();
        ProgressBar progress = progress(ProgressBar.Unit.EVENTS);
        // The output opens first, so that the reader of a pipe also ends if the server is down.
        try (ExportOutput destination = ExportOutput.open(output);
                ReconnectingClient link = new ReconnectingClient(server(), RECONNECT_TIMEOUT)) {
            List<ExportScanSpec> scans =
                    new ExportFilterPushdown(filter, scans(link), link).filteredScans();
            DeadlineExporter deadlines = filter.includesDeadlines() ? deadlines(link) : null;
            long written = export(link, scans, deadlines, destination.stream(), progress);
            destination.commit();
            if (destination.isStandardOutput()) {
                progress.end(summary(written, progress));
            } else {
                progress.clear();
                out().println(summary(written, progress));
                out().flush();
            }
            if (deadlines != null) {
                deadlines.report(err());
            }
            if (filter.skippedUserEvents() > 0) {
                err().printf(
                                "skipped %,d events of the stream $users, which defines users; add"
                                        + " --users to include them%n",
                                filter.skippedUserEvents());
            }
            filter.skippedTildeStreams().report(err());
            return 0;
        } catch (RespValue.RefusedException e) {
            throw new CommandFailedException("the server returned an error: " + e.getMessage(), e);
        }
    }

    private void checkSelection() {
        if (stream != null && partition != null) {
            throw wrongUsage("--stream cannot be combined with --partition");
        }
        if (partitionKey != null && stream == null) {
            throw wrongUsage("--partition-key requires --stream");
        }
        if (filter.isEmptyRange()) {
            throw wrongUsage("--to-time must be after --from-time");
        }
    }

    private List<ExportScanSpec> scans(ReconnectingClient link) throws IOException {
        if (stream != null) {
            filter.onNamedStream();
            ExportScanSpec scan = ExportScanSpec.ofStream(link, stream, partitionKey);
            if (scan.events() == 0) {
                err().println(noSuchStream(stream));
            }
            StreamId id = StreamId.of(stream);
            List<ExportScanSpec> scans = new ArrayList<>(List.of(scan));
            if (filter.includesDeadlines()
                    && Deadline.isAllowedOn(id)
                    && mayRead(Deadline.PREFIX + stream, link)) {
                scans.add(ExportScanSpec.ofStream(link, Deadline.PREFIX + stream, keyOf(id, link)));
            }
            ExportScanSpec snapshots =
                    filter.isForApplicationEvents() ? null : snapshotsOf(id, link);
            if (snapshots != null) {
                scans.add(snapshots);
            }
            return scans;
        }
        return partition == null
                ? ExportScanSpec.ofStore(link)
                : List.of(ExportScanSpec.ofPartition(link, partition));
    }

    /**
     * Like the export of a store, that of a stream omits the unreadable streams that belong to it.
     */
    private static boolean mayRead(String stream, ReconnectingClient link) throws IOException {
        return !(link.call(List.of("ESVER", stream), "NOPERM") instanceof RespValue.Failed);
    }

    private DeadlineExporter deadlines(ReconnectingClient link) throws IOException {
        String key = stream == null ? null : keyOf(StreamId.of(stream), link);
        long partitionId = partition == null ? -1 : ExportScanSpec.idOfPartition(link, partition);
        return new DeadlineExporter(
                link,
                stream == null ? filter.prefix() : stream,
                event ->
                        filter.matches(event)
                                && (partition == null || partitionOf(event, link) == partitionId)
                                && (stream == null
                                        || (event.text("stream_id").equals(stream)
                                                && event.text("partition_key")
                                                        .equalsIgnoreCase(key))));
    }

    /** The event of a pending deadline has a partition key, but no partition id yet. */
    private static long partitionOf(RespValue.Dictionary event, ReconnectingClient link)
            throws IOException {
        return event.entries().containsKey("partition_id")
                ? event.number("partition_id")
                : ExportScanSpec.idOfPartition(link, event.text("partition_key"));
    }

    private String keyOf(StreamId base, ReconnectingClient link) throws IOException {
        return partitionKey == null
                ? PartitionKeyMapper.detectKeyRule(link).keyOf(base).toString()
                : partitionKey;
    }

    /** Scans the stream's existing snapshots only; later ones may cover unexported events. */
    private @Nullable ExportScanSpec snapshotsOf(StreamId base, ReconnectingClient link)
            throws IOException {
        StreamId snapshots = SnapshotStreamNaming.of(base);
        if (snapshots == null
                || SystemStreamKind.of(base.toString()) != null
                || !mayRead(snapshots.toString(), link)) {
            return null;
        }
        ExportScanSpec scan =
                ExportScanSpec.ofStream(link, snapshots.toString(), keyOf(base, link));
        return scan.events() == 0 ? null : scan.bounded();
    }

    private String noSuchStream(String name) {
        return partitionKey == null
                ? "stream '%s' does not exist; if it was written with a custom partition key, specify --partition-key"
                        .formatted(name)
                : "stream '%s' does not exist with partition key %s".formatted(name, partitionKey);
    }

    private static String summary(long written, ProgressBar progress) {
        return "%,d events in %.1f s".formatted(written, progress.seconds());
    }

    private long export(
            ReconnectingClient link,
            List<ExportScanSpec> scans,
            @Nullable DeadlineExporter deadlines,
            OutputStream out,
            ProgressBar progress)
            throws IOException {
        try (EventLineWriter writer =
                new EventLineWriter(
                        JsonPayloads.FACTORY.createGenerator(withCompression(out)), embedsJson)) {
            return new Exporter(link, filter, writer, deadlines, progress)
                    .export(scans, err()::println);
        }
    }

    private OutputStream withCompression(OutputStream out) throws IOException {
        boolean compress = gzip || (output != null && hasGzipSuffix(output.toString()));
        return new BufferedOutputStream(
                compress ? new GZIPOutputStream(out, BUFFER_BYTES) : out, BUFFER_BYTES);
    }

    private static boolean hasGzipSuffix(String name) {
        return name.toLowerCase(Locale.ROOT).endsWith(".gz");
    }
}
