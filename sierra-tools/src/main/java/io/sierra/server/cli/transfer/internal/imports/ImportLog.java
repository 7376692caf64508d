package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.server.cli.tool.Progress;
import io.sierra.server.text.internal.ControlCharacters;
import java.io.PrintWriter;
import java.util.function.Supplier;

/** Shows the progress of each pass over an import file, and prints warnings and bad lines. */
public final class ImportLog {
    private static final int MAX_LISTED = 20;

    private final Supplier<Progress> bars;
    private final PrintWriter err;
    private Progress progress;
    private long problems;

    public ImportLog(Supplier<Progress> bars, PrintWriter err) {
        this.bars = bars;
        this.err = err;
        this.progress = bars.get();
    }

    void update(long events, EventFile file) {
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
