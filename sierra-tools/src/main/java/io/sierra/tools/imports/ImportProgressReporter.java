package io.sierra.tools.imports;

import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.ProgressBar;
import java.io.PrintWriter;
import java.util.function.Supplier;

/** Shows the progress of each pass over an import file, and prints warnings and bad lines. */
public final class ImportProgressReporter {
    private static final int MAX_LISTED = 20;

    private final Supplier<ProgressBar> bars;
    private final PrintWriter err;
    private ProgressBar progress;
    private long problems;

    public ImportProgressReporter(Supplier<ProgressBar> bars, PrintWriter err) {
        this.bars = bars;
        this.err = err;
        this.progress = bars.get();
    }

    void update(long events, ImportFileReader file) {
        progress.update(events, file.fractionRead());
    }

    /** Replaces the progress bar with the name of the finished pass. */
    void endPass(String result) {
        progress.end("%s in %.1f s".formatted(result, progress.seconds()));
        progress = bars.get();
    }

    void warn(String text) {
        progress.clear();
        err.println(text);
    }

    /** Prints a warning that begins with a count, unless the count is zero. */
    void warn(long count, String text) {
        if (count > 0) {
            warn("%,d %s".formatted(count, text));
        }
    }

    /** Counts a problem that a check has found, and lists the first problems. */
    void problem(Object place, String reason) {
        if (++problems <= MAX_LISTED) {
            warn(ControlCharacters.escape(place + ": " + reason));
        }
    }

    long problems() {
        return problems;
    }
}
