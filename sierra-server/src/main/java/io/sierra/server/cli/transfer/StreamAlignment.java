package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Aligns the lines of one stream with the events that the stream has in the store. A line has a
 * <em>version</em>, and a stored event has a <em>position</em>. They differ if the source counts
 * from 1 or has gaps, or if the stream has events of another source.
 *
 * <p>The lines fit if none is stored, or if the stored lines come first and the new lines follow
 * the stream's last event. Lines that are missing where events have expired count as stored.
 */
final class StreamAlignment {
    /** What all streams of a file reveal about the file. */
    static final class Evidence {
        /** The file's first version: 0 if any line has version 0, and otherwise 1. */
        final int base;

        boolean hasStoredLines;

        /** True if a stored line confirms that the source counts from 1. */
        boolean countsFromOne;

        Evidence(int base) {
            this.base = base;
        }
    }

    /** A line that the import would append. */
    record NewLine(long number, String stream, long version, boolean hasTime) {}

    private final Evidence file;

    /** The position that an append would get. */
    private final long end;

    /** The position of the oldest event, once events were read. */
    private long oldest;

    /** The last stored line; -1 if there is none. */
    private long position = -1;

    private long version = -1;
    private long highestVersion = -1;

    /** The number of new lines after the last stored line, and the first of these lines. */
    private long newLines;

    private @Nullable NewLine firstNew;
    private @Nullable String conflict;
    private boolean wasFoundByContents;
    private boolean isAssumed;
    private boolean looksEdited;
    private boolean endsWithForeignEvent;

    StreamAlignment(Evidence file, long end) {
        this.file = file;
        this.end = end;
    }

    /** Returns false if the line repeats an earlier line of the file, or after a conflict. */
    boolean accepts(EventLine line) {
        boolean isNext = conflict == null && line.streamVersion() > highestVersion;
        highestVersion = Math.max(highestVersion, line.streamVersion());
        return isNext;
    }

    boolean hasPassed(EventLine line) {
        return line.streamVersion() <= version;
    }

    /** Takes a line whose event id is stored at a position. */
    void onStoredId(ImportBatch.Item item, long stored) {
        if (stored <= position && wasFoundByContents) {
            fail(item, "is stored before an earlier version of the file");
        }
        advance(item, stored, /* byContents= */ false);
    }

    /** Returns the positions that {@link #onUnknownId} needs. */
    LongStream positionsFor(EventLine line) {
        long own = line.streamVersion();
        LongStream positions =
                position >= 0
                        ? LongStream.of(position + 1 + newLines, position + own - version, 0)
                        : LongStream.of(own - 2, own - 1, own, 0, end - 1);
        boolean isAtEnd =
                position + 1 == end
                        || (position < 0
                                && firstNew != null
                                && firstNew.version - file.base >= end);
        return positions.filter(next -> !isAtEnd && next >= 0 && next < end).distinct();
    }

    /** Takes a line whose event id is not stored. Returns true if an event has its contents. */
    boolean onUnknownId(ImportBatch.Item item, NavigableMap<Long, RespValue.Dictionary> events)
            throws IOException {
        EventLine line = item.event();
        long own = line.streamVersion();
        List<Long> equal = new ArrayList<>();
        for (Map.Entry<Long, RespValue.Dictionary> event : events.entrySet()) {
            if (item.hasDerivedId() && differences(item, event.getValue()) == 0) {
                equal.add(event.getKey());
            }
        }
        long[] candidates;
        if (position >= 0) {
            candidates = new long[] {position + 1 + newLines, position + own - version};
        } else if (file.base == 0) {
            candidates = new long[] {own, own < end ? own - 1 : own};
        } else {
            candidates = new long[] {own - 1, own - 1 < oldest ? own - 1 : own};
        }
        long match = LongStream.of(candidates).filter(equal::contains).findFirst().orElse(-1);
        boolean isFirstLine = position < 0 && newLines == 0;
        boolean hasTime = line.timestampMillis() != null;
        if (isFirstLine && match == own - 1 && file.base == 1) {
            isAssumed = own == end;
            if (own > 1 && equal.contains(isAssumed ? own - 2 : own)) {
                fail(item, "equals several stored events, so it may be stored or new");
            }
        } else if (match < 0 && position < 0 && own - file.base >= oldest) {
            // The store has closed gaps in the versions, or has put the lines after other events.
            boolean continuesStream = isFirstLine && own - file.base == end && end > 1;
            if (hasTime && equal.contains(0L) && (own < end || own > end + 1)) {
                match = 0;
            } else if (hasTime ? !equal.isEmpty() : !continuesStream && equal.contains(0L)) {
                fail(
                        item,
                        "equals the stored event with version %d, so it may be stored or new"
                                .formatted(equal.getFirst()));
            }
        }
        if (match >= 0) {
            isAssumed |= position < 0 && !hasTime && isErased(events.get(match));
            advance(item, match, /* byContents= */ true);
            return true;
        }
        if (isFirstLine) {
            inspectFirst(item, events);
        }
        if (newLines++ == 0 && conflict == null) {
            firstNew = newLine(item);
        }
        return false;
    }

    void setOldest(long oldest) {
        this.oldest = Math.min(oldest, end);
    }

    private void inspectFirst(ImportBatch.Item item, Map<Long, RespValue.Dictionary> events)
            throws IOException {
        RespValue.Dictionary rival = events.get(item.event().streamVersion() - file.base);
        if (rival != null) {
            int differences = differences(item, rival);
            looksEdited = differences <= (item.hasDerivedId() ? 1 : 0);
            file.hasStoredLines |= differences == 0 && item.event().timestampMillis() != null;
        }
        RespValue.Dictionary last = events.get(end - 1);
        endsWithForeignEvent =
                last != null
                        && item.hasDerivedId()
                        && !EventIdGenerator.mayBeDerived(last.text("event_id"));
    }

    private static boolean isErased(RespValue.@Nullable Dictionary event) {
        return event != null && event.entries().containsKey(EventLineReader.ERASED);
    }

    private static int differences(ImportBatch.Item item, RespValue.Dictionary stored)
            throws IOException {
        return item.event().differencesFrom(stored).size();
    }

    private void advance(ImportBatch.Item item, long stored, boolean byContents) {
        if (conflict != null) {
            return;
        }
        if (newLines > 0 && (stored > oldest || newLines > stored - position - 1)) {
            conflict = "is not in the store as the line has it, but a later version is";
            return;
        }
        file.hasStoredLines = true;
        file.countsFromOne |=
                stored == item.event().streamVersion() - 1 && (!byContents || stored + 1 < end);
        position = Math.max(position, stored);
        version = item.event().streamVersion();
        wasFoundByContents = byContents;
        newLines = 0;
        firstNew = null;
    }

    private void fail(ImportBatch.Item item, String reason) {
        conflict = reason;
        firstNew = newLine(item);
    }

    private static NewLine newLine(ImportBatch.Item item) {
        EventLine line = item.event();
        return new NewLine(
                item.location().lineNumber(),
                line.stream(),
                line.streamVersion(),
                line.timestampMillis() != null);
    }

    /** Returns true if the first new line can follow the last event, counting from 0. */
    private boolean continues() {
        return firstNew != null && firstNew.version >= end;
    }

    /** The line to which {@link #conflict} refers. */
    @Nullable NewLine firstNew() {
        return firstNew;
    }

    /** After the last line of the file, returns why the lines do not fit, or null if they do. */
    @Nullable String conflict(boolean appendsOlder) {
        if (conflict != null || firstNew == null) {
            return conflict;
        }
        long place = position >= 0 ? position + 1 : firstNew.version - file.base;
        if (place >= 0 && place < oldest) {
            // Without a stored line, ReimportDetector decides by the timestamp.
            return appendsOlder || (position < 0 && firstNew.hasTime)
                    ? null
                    : "may have been imported before and expired; if the line is new, use"
                            + " --append-older";
        }
        boolean isTaken =
                position >= 0
                        ? place < end
                        : looksEdited
                                && file.hasStoredLines
                                && (!continues() || file.countsFromOne);
        return isTaken ? "does not fit, because the store has another event in its place" : null;
    }

    /** Returns true if a line counts as stored although it could be new. */
    boolean isAssumed() {
        return isAssumed && !file.countsFromOne;
    }

    /**
     * Returns true if the lines may follow another source's events without getting higher versions.
     */
    boolean mayFollowOtherSource() {
        return position < 0
                && firstNew != null
                && continues()
                && (endsWithForeignEvent
                        || (firstNew.version - file.base < end
                                && (file.countsFromOne || !file.hasStoredLines)));
    }
}
