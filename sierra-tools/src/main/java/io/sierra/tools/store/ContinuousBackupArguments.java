package io.sierra.tools.store;

import io.sierra.backup.continuous.ContinuousBackupOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The command-line options of {@code sierradb backup} for a continuous backup, such as {@code
 * --follow} and {@code --interval}.
 */
final class ContinuousBackupArguments {
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(5);
    private static final String FOREVER = "forever";

    @Option(
            names = "--follow",
            description =
                    "Keep running, and store the new events at every interval. Requires --address.")
    boolean follows;

    @Option(
            names = "--interval",
            paramLabel = "SECONDS",
            description = "Time between the recovery points of --follow. Default: 5.")
    private @Nullable Double seconds;

    @Option(
            names = "--keep-days",
            paramLabel = "N|forever",
            description =
                    "Delete the parts of a continuous backup that no restore to the last N days"
                            + " needs, and with them erased data. Required with --follow for a new"
                            + " target. Without the option, nothing is deleted.")
    @Nullable String keepDays;

    @Option(
            names = "--take-over",
            description =
                    "Continue a continuous backup with a restored store, and seal the previous"
                        + " store, which then rejects appends. Earlier recovery points are kept."
                        + " After restore --as-it-was, use a new target instead.")
    boolean takesOver;

    @Option(names = "--yes", description = "Confirm --take-over without a question.")
    boolean isConfirmed;

    /** For tests and benchmarks. */
    @Option(names = "--fold-bytes", hidden = true, converter = ByteSizeConverter.class)
    private @Nullable Long foldBytes;

    void validate(boolean hasAddress, Function<String, ParameterException> wrongUsage) {
        if (!hasAddress && (startsLog() || keepDays != null)) {
            throw wrongUsage.apply("--follow, --keep-days and --take-over require --address");
        }
        if (isConfirmed && !takesOver) {
            throw wrongUsage.apply("--yes requires --take-over");
        }
        if (keepDays != null && !keepDays.matches(FOREVER + "|0*[1-9]\\d{0,8}")) {
            throw wrongUsage.apply("--keep-days must be at least 1, or " + FOREVER);
        }
        if (seconds != null && !(follows && 0.001 <= seconds && seconds <= 3_600)) {
            throw wrongUsage.apply(
                    "--interval requires --follow, and must be from 0.001 to 3600 seconds");
        }
    }

    boolean startsLog() {
        return follows || takesOver;
    }

    Duration interval() {
        return seconds == null ? DEFAULT_INTERVAL : Duration.ofMillis(Math.round(seconds * 1_000));
    }

    ContinuousBackupOptions options(boolean skipsChecksums) {
        return new ContinuousBackupOptions(
                Optional.ofNullable(keepDays)
                        .filter(days -> !days.equals(FOREVER))
                        .map(days -> Duration.ofDays(Integer.parseInt(days))),
                foldBytes == null ? OptionalLong.empty() : OptionalLong.of(foldBytes),
                takesOver,
                // The continuous backup that follows a takeover verifies the files.
                skipsChecksums || (takesOver && !follows));
    }
}
