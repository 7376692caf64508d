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
        description = "Appends the events of a file to a running server.",
        footer = {
            "",
            "One JSON object a line: stream, name, and where wanted timestamp (milliseconds since"
                    + " 1970, or",
            "like 2024-05-06T07:08:09Z), payload and metadata (any JSON), event_id, partition_key."
                    + " The same",
            "file can be imported again: events that are already there are left as they are.",
            "",
            "Examples:",
            "  sierradb import events.jsonl.gz --address 127.0.0.1:9090",
            "  sierradb import events.jsonl --timestamps s",
            "  sierradb import erased.jsonl --erase",
            "  sierradb export --address old:9090 | sierradb import - --address new:9090",
            "Exit codes: 0 done, 1 it failed, or a line that --skip-bad would pass over, 2 wrong"
                    + " usage."
        })
final class ImportCommand extends RemoteCommand {
    @Parameters(
            paramLabel = "FILE",
            description = "JSON lines, packed by gzip or not; - reads standard input.")
    private String file = ImportInput.STANDARD_INPUT;

    @Mixin private ImportOptions options = new ImportOptions();

    @Option(
            names = "--retry-seconds",
            paramLabel = "N",
            defaultValue = "30",
            description = "How long to wait for a server that went away; ${DEFAULT-VALUE}.")
    private int retrySeconds;

    @Override
    public Integer call() throws IOException {
        Progress progress = progress(Progress.Unit.EVENTS);
        Duration patience = Duration.ofSeconds(retrySeconds);
        try (ImportInput input = new ImportInput(file);
                ServerLink link = new ServerLink(server(), patience);
                Importer importer =
                        new Importer(input, link, options, patience, progress, err()::println)) {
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
                summary.alreadyThere(),
                summary.failed(),
                summary.skipped() == 0 ? "" : ", %,d skipped".formatted(summary.skipped()),
                summary.erased() == 0 ? "" : ", %,d erased".formatted(summary.erased()));
        out.flush();
    }
}
