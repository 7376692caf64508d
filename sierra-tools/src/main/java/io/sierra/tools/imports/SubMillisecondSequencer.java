package io.sierra.tools.imports;

import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamRef;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the lines of an import file that share a millisecond, so that sorting by time keeps their
 * order. Also counts the lines that are older than an earlier line.
 */
final class SubMillisecondSequencer {
    private final long nowMillis = System.currentTimeMillis();
    private long newestMillis = -1;
    private long fraction;
    private long late;
    private long unnumbered;
    private boolean lacksTimes;
    private ImportFileReader.@Nullable Location firstLate;

    /** Continues the numbers of a millisecond in which the store already has events. */
    void continueAfter(long millis, int lastFraction) {
        newestMillis = millis;
        fraction = lastFraction;
    }

    /** Returns the fraction that sorts a line after the earlier lines of its millisecond. */
    int next(ImportFileReader.Location location, EventLine line) {
        if (SystemStreamKind.of(line.stream()) != null) {
            return 0;
        }
        lacksTimes |= line.timestampMillis() == null;
        long millis = Objects.requireNonNullElse(line.timestampMillis(), nowMillis);
        if (millis < newestMillis) {
            if (!StreamRef.isSnapshotStream(line.stream()) && late++ == 0) {
                firstLate = location;
            }
            return 0;
        }
        fraction = millis > newestMillis || line.timestampMillis() == null ? 0 : fraction + 1;
        newestMillis = millis;
        unnumbered += fraction >= SubMillisecondTimestamp.FRACTIONS ? 1 : 0;
        return (int) Math.min(fraction, SubMillisecondTimestamp.FRACTIONS - 1);
    }

    /** Returns true if a line is older than an earlier line. */
    boolean hasLateLines() {
        return late > 0;
    }

    /** Returns true if the feed can replay the lines in their order. */
    boolean isTotal() {
        return late == 0 && unnumbered == 0 && !lacksTimes;
    }

    void report(ImportProgressReporter log) {
        log.warn(
                late,
                "lines are older than an earlier line (first: %s), so the feed will not replay the events in time order. Streams keep their order. Sort the file by time, as in ORDER BY timestamp, stream_version, unless times go back within a stream%s"
                        .formatted(
                                firstLate,
                                lacksTimes
                                        ? "; a line without timestamp has the current time"
                                        : ""));
        log.warn(
                unnumbered,
                "lines may lose their order in the feed, which orders %,d events per millisecond"
                        .formatted(SubMillisecondTimestamp.FRACTIONS));
    }
}
