package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.format.ImportParsingOptions;
import io.sierra.tools.format.ImportStoppedException;
import io.sierra.tools.remote.AbstractRemoteCommand;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code sierradb import}: appends the events of a file to a running server. */
public @Command(
        name = "import",
        description = {
            "Import events from a JSON Lines, JSON or CSV file into a running server.",
            "Each event has the required fields `stream` and `name`. The optional fields are"
                    + " `payload` and `metadata` (any JSON), `event_id`, `partition_key` and"
                    + " `timestamp` (Unix milliseconds, or a time such as 2024-05-06T07:08:09Z).",
            "The command validates the whole file before it stores an event.",
            "You can import the same file again. The command skips events that are already stored."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, --verify found a difference, or a line was invalid or rejected"
                    + " and --skip-bad was not given.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb import events.jsonl.gz --address 127.0.0.1:9090",
            "  sierradb import events.jsonl --timestamps s",
            "  sierradb import events.csv --map stream=aggregate,name=type,payload=data --check",
            "  sierradb import erased.jsonl --erase",
            "  sierradb export --address old:9090 | sierradb import - --address new:9090"
        }) final class ImportCommand extends AbstractRemoteCommand {
    @Parameters(
            paramLabel = "FILE",
            description =
                    "File to import, optionally compressed with gzip. Use `-` for standard input.")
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

    @Option(
            names = "--check",
            description =
                    "Only validate the file, without a server, and print its streams, events, names"
                            + " and time range.")
    private boolean checks;

    @Option(
            names = "--verify",
            description =
                    "Store nothing, but compare the events of the store and their order with the"
                            + " file.")
    private boolean verifies;

    @Override
    public Integer call() throws IOException {
        if (checks && verifies) {
            throw wrongUsage("--check cannot be combined with --verify");
        }
        if (!options.hasValidMap()) {
            throw wrongUsage(
                    "--map must assign different columns to fields among "
                            + String.join(", ", ImportParsingOptions.MAPPABLE));
        }
        ProgressBar total = progress(ProgressBar.Unit.EVENTS);
        ImportProgressReporter log =
                new ImportProgressReporter(() -> progress(ProgressBar.Unit.EVENTS), err());
        try (ImportInput input = new ImportInput(file, options)) {
            if (checks || verifies) {
                input.makeRepeatable();
            }
            if (checks) {
                // With one partition, every reuse of an event id is a conflict.
                ImportFileValidator validator =
                        new ImportFileValidator(
                                input, options, PartitionKeyRule.TAG, /* partitions= */ 1, log);
                validator.validate(
                        /* isStrict= */ true, ImportFileValidator.TABLE_BYTES, (_, _) -> {});
                validator.print(out());
            } else {
                try (ReconnectingClient link =
                        new ReconnectingClient(server(), Duration.ofSeconds(retrySeconds))) {
                    if (!verifies) {
                        return store(input, link, log, total);
                    }
                    long events = new ImportedDataVerifier(link, options, log).verify(input);
                    out().printf("%,d events compared: %,d differences%n", events, log.problems());
                }
            }
            return log.problems() == 0 ? 0 : 1;
        } catch (ImportStoppedException _) {
            return 1; // the signal determines the exit code of the process
        } catch (RespValue.RefusedException e) {
            throw new CommandFailedException("the server returned an error: " + e.getMessage(), e);
        }
    }

    private int store(
            ImportInput input,
            ReconnectingClient link,
            ImportProgressReporter log,
            ProgressBar total)
            throws IOException {
        try (Importer importer = new Importer(input, link, options, log)) {
            boolean isValid = importer.check();
            try (ImportFileReader events = input.open()) {
                try {
                    if (isValid) {
                        importer.run(events);
                        isValid = !importer.isRejected();
                    } else {
                        log.warn("nothing was imported");
                    }
                } finally {
                    clearProgress();
                    print(out(), importer.summary(), total.seconds());
                }
            }
            return isValid && (importer.summary().failed() == 0 || options.skipsBad()) ? 0 : 1;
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
    }
}
