package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.remote.AbstractRemoteCommand;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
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
            "The events are in the order of the feed. The import command reads this format.",
            "The command fails if the export cannot be complete."
        },
        exitCodeList = {"0:Success.", "1:The command failed.", "2:Invalid usage."},
        footer = {
            "  sierradb export --address 127.0.0.1:9090 -o events.jsonl.gz",
            "  sierradb export --stream user-123",
            "  sierradb export --tag tenant-7 -o tenant-7.jsonl",
            "  sierradb export --prefix user- --name UserRegistered -o registrations.jsonl",
            "  sierradb export --from-time 2024-05-01 --to-time 2024-06-01 --events-only",
            "  sierradb export --contains req-7f3a --from-time 2024-05-06",
            "  sierradb export --name StreamErased -o erased.jsonl"
        })
public final class ExportCommand extends AbstractRemoteCommand {
    private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(30);
    private static final int BUFFER_BYTES = 1 << 16;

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
        String conflict = filter.conflict();
        if (conflict != null) {
            throw wrongUsage(conflict);
        }
        ProgressBar progress = progress(ProgressBar.Unit.EVENTS);
        // The output opens first, so that the reader of a pipe also ends if the server is down.
        try (ExportOutput destination = ExportOutput.open(output);
                ReconnectingClient link = new ReconnectingClient(server(), RECONNECT_TIMEOUT)) {
            ExportPlan plan = new ExportPlan(link, filter);
            DeadlineExporter deadlines = plan.deadlines();
            long written = export(link, plan, deadlines, destination, progress);
            destination.commit();
            if (destination.isStandardOutput()) {
                progress.end(summary(written, progress));
            } else {
                progress.clear();
                out().println(summary(written, progress));
            }
            if (deadlines != null && deadlines.written() > 0) {
                err().printf("exported %,d pending deadlines%n", deadlines.written());
            }
            if (filter.skippedUserEvents() > 0) {
                err().printf(
                                "skipped %,d events of the stream $users, which defines users; add"
                                        + " --users to include them%n",
                                filter.skippedUserEvents());
            }
            return 0;
        } catch (RespValue.RefusedException e) {
            throw new CommandFailedException("the server returned an error: " + e.getMessage(), e);
        }
    }

    private static String summary(long written, ProgressBar progress) {
        return "%,d events in %.1f s".formatted(written, progress.seconds());
    }

    /** Returns the number of events. After a failure, the last line or gzip stream stays open. */
    private long export(
            ReconnectingClient link,
            ExportPlan plan,
            @Nullable DeadlineExporter deadlines,
            ExportOutput destination,
            ProgressBar progress)
            throws IOException {
        List<ExportScanSpec> scans = plan.scans();
        OutputStream out = withCompression(destination.stream());
        EventLineWriter writer =
                new EventLineWriter(JsonPayloads.FACTORY.createGenerator(out), embedsJson);
        long events =
                new Exporter(link, filter, plan.permissions(), writer, deadlines, progress)
                        .export(scans);
        long lines = events + (deadlines == null ? 0 : deadlines.written());
        if (filter.copiesStreams()) {
            writer.flush();
            lines += new StreamGroupExporter(link, plan, out).export(filter.scope());
        }
        if (lines == 0) {
            EmptyExportCheck.requirePlausible(filter, link);
        }
        writer.close();
        return events;
    }

    private OutputStream withCompression(OutputStream out) throws IOException {
        boolean compress = gzip || (output != null && hasGzipSuffix(output.toString()));
        return new BufferedOutputStream(
                compress
                        ? new GZIPOutputStream(out, BUFFER_BYTES)
                        : new UnfinishedLineOutputStream(out),
                BUFFER_BYTES);
    }

    private static boolean hasGzipSuffix(String name) {
        return name.toLowerCase(Locale.ROOT).endsWith(".gz");
    }
}
