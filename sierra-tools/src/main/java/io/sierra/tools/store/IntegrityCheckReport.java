package io.sierra.tools.store;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreCheckTotals;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints the findings and progress of a store check, as text or as JSON. */
final class IntegrityCheckReport implements StoreCheckListener {
    /** Findings beyond this limit are counted but not listed. */
    private static final int MAX_FINDINGS = 10_000;

    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                    .build();

    private final PrintWriter out;
    private final ProgressBar progress;
    private final boolean json;
    private final long plannedBytes;
    private final ReadThrottle throttle;
    private final List<StoreCheckFinding> findings = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private long findingCount;
    private long readBytes;

    /** Creates a report that prints findings to {@code out} and limits the read rate. */
    IntegrityCheckReport(
            PrintWriter out,
            ProgressBar progress,
            boolean json,
            long plannedBytes,
            long bytesPerSecond) {
        this.out = out;
        this.progress = progress;
        this.json = json;
        this.plannedBytes = plannedBytes;
        this.throttle = new ReadThrottle(bytesPerSecond);
    }

    @Override
    public void onBytesRead(long lengthBytes) {
        long read;
        double seconds;
        synchronized (this) {
            readBytes += lengthBytes;
            double done = plannedBytes == 0 ? 1 : (double) readBytes / plannedBytes;
            progress.update(readBytes, Math.min(1, done));
            read = readBytes;
            seconds = progress.seconds();
        }
        throttle.await(read, seconds);
    }

    @Override
    public synchronized void onFinding(StoreCheckFinding finding) {
        if (findingCount++ >= MAX_FINDINGS) {
            return;
        }
        findings.add(finding);
        if (!json) {
            print(label(finding) + ": " + finding.problem());
            finding.describeLosses().forEach(lost -> print("  lost: " + lost));
        }
    }

    private void print(String line) {
        progress.clear();
        out.println(ControlCharacters.escape(line));
    }

    private static String label(StoreCheckFinding finding) {
        return switch (finding.kind()) {
            case DATA -> "corrupt";
            case INDEX -> "index";
            case NOTE -> "noted";
        };
    }

    @Override
    public synchronized void onNote(String note) {
        notes.add(note);
        if (!json) {
            print("note: " + note);
        }
    }

    /** Prints the summary and returns the exit code. */
    synchronized int end(StoreCheckTotals counts) throws IOException {
        progress.clear();
        double seconds = progress.seconds();
        if (json) {
            out.println(
                    JSON.writeValueAsString(
                            new JsonReport(
                                    findingCount == 0,
                                    findingCount,
                                    findings,
                                    notes,
                                    counts,
                                    seconds)));
        } else {
            out.println(summary(counts, seconds));
        }
        return findingCount == 0
                ? IntegrityCheckCommands.EXIT_CLEAN
                : IntegrityCheckCommands.EXIT_CORRUPT;
    }

    private String summary(StoreCheckTotals counts, double seconds) {
        String result =
                findingCount == 0
                        ? "no damage"
                        : findingCount == 1 ? "1 FINDING" : findingCount + " FINDINGS";
        return String.format(
                Locale.ROOT,
                "%s: %d buckets, %,d segments, %,d frames, %,d events%s%s, %,.1f MB read in %.1f s",
                result,
                counts.buckets(),
                counts.segments(),
                counts.frames(),
                counts.events(),
                counts.gone() == 0
                        ? ""
                        : String.format(Locale.ROOT, " (and %,d expired)", counts.gone()),
                counts.streams() == 0 ? "" : String.format(", %,d streams", counts.streams()),
                readBytes / 1e6,
                seconds);
    }

    private record JsonReport(
            boolean clean,
            long findingCount,
            List<StoreCheckFinding> findings,
            List<String> notes,
            StoreCheckTotals checked,
            double seconds) {}
}
