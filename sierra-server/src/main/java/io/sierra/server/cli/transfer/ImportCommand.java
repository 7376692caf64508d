package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.Progress;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code sierradb import}: appends the events of a file to a running server. */
@Command(
        name = "import",
        description = {
            "Import events from a JSON Lines file into a running server.",
            "Each line is a JSON object with the required fields `stream` and `name`. The optional"
                + " fields are `payload` and `metadata` (any JSON), `event_id`, `partition_key` and"
                + " `timestamp` (Unix milliseconds, or a time such as 2024-05-06T07:08:09Z).",
            "You can import the same file again. The command skips events that are already stored."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, or a line was invalid or rejected and --skip-bad was not given.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb import events.jsonl.gz --address 127.0.0.1:9090",
            "  sierradb import events.jsonl --timestamps s",
            "  sierradb import erased.jsonl --erase",
            "  sierradb export --address old:9090 | sierradb import - --address new:9090"
        })
final class ImportCommand extends RemoteCommand {
    @Parameters(
            paramLabel = "FILE",
            description =
                    "JSON Lines file, optionally compressed with gzip. Use `-` for standard input.")
    private String file = ImportInput.STANDARD_INPUT;

    @Mixin private ImportOptions options = new ImportOptions();

    @Option(
            names = "--retry-seconds",
            paramLabel = "N",
            defaultValue = "30",
            description =
                    "How long to retry after the server becomes unavailable. Default:"
                            + " ${DEFAULT-VALUE}.")
    private int retrySeconds;

    @Override
    public Integer call() throws IOException {
        Progress progress = progress(Progress.Unit.EVENTS);
        Duration retryTimeout = Duration.ofSeconds(retrySeconds);
        try (ImportInput input = new ImportInput(file);
                ReconnectingClient link = new ReconnectingClient(server(), retryTimeout);
                Importer importer =
                        new Importer(
                                input, link, options, retryTimeout, progress, err()::println)) {
            importer.check();
            try (EventFile events = input.open()) {
                try {
                    importer.run(events);
                } finally {
                    progress.clear();
                    print(out(), importer.summary(), progress.seconds());
                }
            }
            return importer.summary().failed() == 0 || options.skipsBad() ? 0 : 1;
        }
    }

    private static void print(PrintWriter out, Importer.Summary summary, double seconds) {
        out.printf(
                "%,d events in %.1f s (%,.0f/s): %,d new, %,d already there, %,d failed%s%s%n",
                summary.total(),
                seconds,
                summary.total() / seconds,
                summary.added(),
                summary.alreadyStored(),
                summary.failed(),
                summary.skipped() == 0 ? "" : ", %,d skipped".formatted(summary.skipped()),
                summary.erased() == 0 ? "" : ", %,d erased".formatted(summary.erased()));
        out.flush();
    }
}
