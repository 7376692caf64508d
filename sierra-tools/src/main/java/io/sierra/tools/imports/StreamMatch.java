package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How the lines of one stream in a file relate to the stream in the store. A line has a
 * <em>version</em>, and a stored event has a <em>position</em>. They differ if the source counts
 * from 1 or has gaps, or after {@code --renumber}.
 *
 * <p>The lines fit if the stored lines come first, and the new lines follow the stream's last
 * event.
 */
final class StreamMatch {
    /** A reason why the lines do not fit. */
    record Conflict(long lineNumber, String reason) {}

    /** Stored events that follow a line, and that the file lacks. The range is inclusive. */
    record Gap(StreamMatch match, long lineNumber, long first, long last) {}

    private record NewLine(long number, long version, long millis, boolean isExported) {}

    private static final long NONE = -1;

    private static final String REMEDY =
            "stored events cannot be changed or reordered, so correct the file, or import the"
                    + " whole history in order into an empty store; to append such lines anyway,"
                    + " add --ignore-versions";

    private static final String AMBIGUOUS_VERSION =
            "equals a stored event, so it may be stored or new: if all lines are new, add"
                    + " --ignore-versions and --source WORD; otherwise remove the stored lines, or"
                    + " begin with the stream's first version";

    private static final String AMBIGUOUS_LINE =
            "equals an event of an earlier import, and has no event_id that"
                    + " tells whether it is the same event: if all lines of the file are new"
                    + " events, name their source with --source WORD; otherwise remove the lines"
                    + " that are stored, or pass the --source of the earlier import (before"
                    + " 0.11.0, the default was the file name)";

    private final StreamRef stream;
    private final StreamBounds bounds;

    /** The position of the oldest event, or {@link #end} if there is none. */
    private long oldest;

    private long oldestMillis = NONE;
    private long newestMillis = NONE;

    /** The version that the newest event had in its source, if its id records that. */
    private long sourceVersion = VersionedEventId.NONE;

    private long trend = TimeTrend.NONE;
    private long highestVersion = NONE;
    private long firstStored = Long.MAX_VALUE;
    private long lastStored = NONE;
    private long lastStoredVersion = NONE;

    /** The number of new lines after the last stored line, and the first of these lines. */
    private long newLines;

    private @Nullable NewLine firstNew;
    private @Nullable Conflict conflict;

    /**
     * A line that may be stored under another id, which {@code --ignore-versions} cannot settle.
     */
    private @Nullable Conflict doubt;

    /** The conflict that applies unless the source counts from 1. */
    private @Nullable Conflict unlessBaseIsOne;

    /** The last stored line if only its contents identify it, and otherwise {@link #NONE}. */
    private long anonymousLine = NONE;

    private boolean hasLines;
    private boolean hasStoredExportedLine;
    private boolean isRenumbered;

    StreamMatch(StreamRef stream, StreamBounds bounds) {
        this.stream = stream;
        this.bounds = bounds;
        this.oldest = bounds.first();
    }

    StreamRef stream() {
        return stream;
    }

    StreamBounds bounds() {
        return bounds;
    }

    /** Returns the position that an append would get. */
    long end() {
        return bounds.last() + 1;
    }

    long oldest() {
        return oldest;
    }

    long newestMillis() {
        return newestMillis;
    }

    /** Takes the stream's oldest and newest stored event. */
    void setEnds(RespValue.Dictionary first, RespValue.Dictionary last) throws IOException {
        oldest = first.number("stream_version");
        oldestMillis = first.number("timestamp");
        newestMillis = last.number("timestamp");
        sourceVersion = VersionedEventId.versionOf(last);
        trend = TimeTrend.next(TimeTrend.next(TimeTrend.NONE, oldestMillis), newestMillis);
    }

    boolean knowsEnds() {
        return newestMillis != NONE;
    }

    boolean knowsSourceVersion() {
        return sourceVersion != VersionedEventId.NONE;
    }

    /** Notes that the file has a line; returns true for the stream's first line. */
    boolean begin() {
        boolean isFirst = !hasLines;
        hasLines = true;
        return isFirst;
    }

    /** Notes a line's version; returns false if the line repeats an earlier line of the file. */
    boolean advances(long version) {
        boolean isNext = version < 0 || version > highestVersion;
        highestVersion = Math.max(highestVersion, version);
        return isNext;
    }

    /** Takes the next line, which the store has at a position. */
    void onStored(ImportBatch.Item item, long position, boolean isAnonymous) {
        long number = item.location().lineNumber();
        long version = item.event().streamVersion();
        if (position <= lastStored) {
            if (isAnonymous) {
                onAmbiguous(number);
            } else if (version >= 0) {
                fail(number, version, "is stored before an earlier version: " + REMEDY);
            }
            return;
        }
        boolean haveExpired = position <= oldest && newLines < position - lastStored;
        if (firstNew != null && !haveExpired) {
            if (isAnonymous) {
                onAmbiguous(number);
            } else {
                fail(
                        firstNew.number,
                        firstNew.version,
                        "is not in the store as the line has it, but the later line %d is: %s"
                                .formatted(number, REMEDY));
            }
        }
        firstStored = Math.min(firstStored, position);
        lastStored = position;
        lastStoredVersion = version;
        newLines = 0;
        firstNew = null;
        isRenumbered = false;
        anonymousLine = isAnonymous ? number : NONE;
        hasStoredExportedLine |= item.event().isExported();
        addTime(item.event());
    }

    /** Takes the next line, which the import would append. */
    void onNew(ImportBatch.Item item) {
        EventLine line = item.event();
        if (firstNew == null) {
            firstNew =
                    new NewLine(
                            item.location().lineNumber(),
                            line.streamVersion(),
                            Objects.requireNonNullElse(line.timestampMillis(), NONE),
                            line.isExported());
        }
        long position = end() + newLines++;
        isRenumbered |=
                line.isExported()
                        ? line.isRenumberedAs(position)
                        : position == 0 && line.streamVersion() > 1;
        addTime(line);
    }

    private void addTime(EventLine line) {
        Long millis = line.timestampMillis();
        if (millis != null) {
            trend = TimeTrend.next(trend, millis);
        }
    }

    /** Takes a line that may be stored as well as new, where no version can tell. */
    void onAmbiguous(long lineNumber) {
        if (doubt == null) {
            doubt = conflictAt(lineNumber, NONE, AMBIGUOUS_LINE);
        }
    }

    /** Takes a line that equals an event, but may have another version than that event. */
    void onAmbiguousVersion(ImportBatch.Item item) {
        fail(item.location().lineNumber(), item.event().streamVersion(), AMBIGUOUS_VERSION);
    }

    /** Takes a line that is the stream's last event if the source counts from 1, or else new. */
    void onStoredIfBaseIsOne(ImportBatch.Item item) {
        unlessBaseIsOne =
                conflictAt(
                        item.location().lineNumber(),
                        item.event().streamVersion(),
                        AMBIGUOUS_VERSION);
    }

    /**
     * Returns the events between the last stored line and a position, if only its contents identify
     * that line. Returns null if there are none.
     */
    @Nullable Gap gapBefore(long position) {
        return anonymousLine != NONE && lastStored + 1 < position
                ? new Gap(this, anonymousLine, lastStored + 1, position - 1)
                : null;
    }

    private void fail(long lineNumber, long version, String reason) {
        if (conflict == null) {
            conflict = conflictAt(lineNumber, version, reason);
        }
    }

    private Conflict conflictAt(long lineNumber, long version, String reason) {
        String subject = version < 0 ? "this line" : "version " + version;
        return new Conflict(
                lineNumber, "%s of stream %s %s".formatted(subject, stream.name(), reason));
    }

    /** Returns why the lines so far do not fit, or null if they do. */
    @Nullable Conflict conflict(VersionBase base, ImportOptions options) {
        if (doubt != null || options.ignoresVersions()) {
            return doubt;
        }
        if (conflict != null) {
            return conflict;
        }
        if (unlessBaseIsOne != null && !base.isOne()) {
            return unlessBaseIsOne;
        }
        if (firstNew == null) {
            return null;
        }
        String reason =
                firstNew.version < 0
                        ? timeProblem(firstNew)
                        : versionProblem(firstNew, base, options.appendsOlder());
        return reason == null ? null : conflictAt(firstNew.number, firstNew.version, reason);
    }

    private @Nullable String timeProblem(NewLine line) {
        return line.millis != NONE && newestMillis != NONE && TimeTrend.onlyFalls(trend)
                ? "is older than the stored events, and the stream's times would fall and never"
                        + " rise: "
                        + REMEDY
                : null;
    }

    private @Nullable String versionProblem(NewLine line, VersionBase base, boolean appendsOlder) {
        long place = placeOf(line, base);
        if (place < oldest) {
            // For a stream without events, ReimportDetector decides by the time.
            boolean isDecidedByTime = oldest == end() && lastStored == NONE && line.millis != NONE;
            return appendsOlder || isDecidedByTime
                    ? null
                    : "may have been imported before and expired; if the line is new, add"
                            + " --append-older";
        }
        if (place < end()) {
            return "does not fit, because the store has another event in its place: " + REMEDY;
        }
        boolean isNext =
                lastStored != NONE
                        || knowsSourceVersion()
                        || (place == end() && (line.isExported || base.isKnown()));
        boolean isNewer =
                line.millis == NONE
                        || line.millis > newestMillis
                        || (line.millis == newestMillis && oldestMillis == newestMillis);
        return isNext || isNewer
                ? null
                : "is not newer than the stream's last event, whose version in the source is"
                        + " unknown: if the line follows that event, include that event in the"
                        + " file, or add --ignore-versions";
    }

    /** Returns the position at which the first new line belongs. */
    private long placeOf(NewLine line, VersionBase base) {
        if (lastStored != NONE) {
            return lastStored + 1;
        }
        if (line.isExported) {
            return line.version;
        }
        if (knowsSourceVersion()) {
            return line.version > sourceVersion
                    ? end()
                    : Math.min(base.positionOf(line.version), end() - 1);
        }
        // The line could be the last of the expired events if the source counts from 1.
        boolean mayHaveExpired = bounds.exists() && oldest == end() && !base.isZero();
        return mayHaveExpired ? line.version - 1 : base.positionOf(line.version);
    }

    /** Returns the position of the first stored line, or {@link Long#MAX_VALUE}. */
    long firstStored() {
        return firstStored;
    }

    /** Returns the position of the last stored line, or -1. */
    long lastStored() {
        return lastStored;
    }

    /** Returns true if the lines up to this version are stored or have expired. */
    boolean hasStored(long version) {
        return version <= lastStoredVersion;
    }

    boolean hasNewLines() {
        return firstNew != null;
    }

    boolean hasStoredAnonymousLine() {
        return anonymousLine != NONE;
    }

    boolean hasStoredExportedLine() {
        return hasStoredExportedLine;
    }

    /**
     * Returns true if a new line would get a version that a reader of the source does not expect.
     */
    boolean isRenumbered() {
        return isRenumbered;
    }
}
