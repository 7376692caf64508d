package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.protocol.internal.FractionalTime;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.server.cli.transfer.internal.format.EventLine;
import io.sierra.server.cli.transfer.internal.remote.StreamRef;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Follows the times of a file's lines, and numbers the lines of each millisecond. */
final class TimeOrder {
    private final long nowMillis = System.currentTimeMillis();
    private long newestMillis = -1;
    private long fraction;
    private long late;
    private long unnumbered;
    private boolean lacksTimes;
    private EventFile.@Nullable Location firstLate;

    /** Continues the numbers of a millisecond in which the store already has events. */
    void continueAfter(long millis, int lastFraction) {
        newestMillis = millis;
        fraction = lastFraction;
    }

    /** Returns the fraction that sorts a line after the earlier lines of its millisecond. */
    int next(EventFile.Location location, EventLine line) {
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
        unnumbered += fraction >= FractionalTime.FRACTIONS ? 1 : 0;
        return (int) Math.min(fraction, FractionalTime.FRACTIONS - 1);
    }

    /** Returns true if the feed can replay the lines in their order. */
    boolean isTotal() {
        return late == 0 && unnumbered == 0 && !lacksTimes;
    }

    void report(ImportLog log) {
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
                        .formatted(FractionalTime.FRACTIONS));
    }
}
