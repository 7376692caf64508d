package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.EventLineReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Matches the lines of one stream in an import file against the stream's stored events, to tell
 * which lines are already stored and which are new. A line has a <em>version</em>, and a stored
 * event has a <em>position</em>. They differ if the source counts from 1 or has gaps, or if the
 * stream has events of another source.
 *
 * <p>The lines fit if none is stored, or if the stored lines come first and the new lines follow
 * the stream's last event. Lines that are missing where events have expired count as stored.
 *
 * <p>The store does not record the versions of the source, and events may repeat. A line that could
 * be a stored event as well as a new event is a conflict, unless other lines settle the question.
 */
final class StoredLineMatcher {
    /** What all streams of a file reveal about the file. */
    static final class Evidence {
        /** The file's first version: 0 if any line has version 0, and otherwise 1. */
        final int base;

        boolean hasStoredLines;

        /** True if a stored line confirms that the source counts from 1. */
        boolean countsFromOne;

        /** True if a stream's first line fits only if the source counts from 0. */
        boolean countsFromZero;

        Evidence(int base) {
            this.base = base;
        }
    }

    /** A line that the import would append. */
    record NewLine(long number, String stream, long version, boolean hasTime) {}

    /** Why a stream's first line may be stored or new. */
    private enum Doubt {
        /** The line is the last event if the source counts from 1, and otherwise follows it. */
        BASE,
        /** The line equals an erased event, or an event at an unexpected position. */
        SINGLE_MATCH,
        /** The first lines repeat stored events, but have no timestamps to identify them. */
        REPETITION
    }

    /** How many events are searched for a line whose version continues the stream. */
    private static final int TAIL_EVENTS = 1_000;

    private static final String AMBIGUOUS =
            "equals a stored event, so it may be stored or new: if the stream's lines are all new,"
                    + " use --ignore-versions; otherwise remove the stored lines, or begin with the"
                    + " stream's first version";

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
    private @Nullable NewLine firstLine;
    private @Nullable Doubt doubt;
    private long lastMillis = -1;

    /** The positions that the next line has if the new lines so far are stored events. */
    private List<Long> followers = List.of();

    private boolean looksEdited;
    private boolean endsWithForeignEvent;
    private int previewBytes;
    private int lastContentsHash;
    private boolean repeatsEvent;
    private boolean hasDisplacedMatch;
    private boolean isNotNewer;

    StoredLineMatcher(Evidence file, long end) {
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
        LongStream positions;
        if (position + 1 == end) {
            positions = LongStream.empty();
        } else if (position >= 0) {
            positions = LongStream.of(position + 1 + newLines, position + own - version, 0);
        } else if (firstNew == null || firstNew.version < Math.max(end, file.base + 1)) {
            long beforeLast = firstNew == null && line.timestampMillis() != null ? end - 2 : -1;
            positions = LongStream.of(own - 2, own - 1, own, 0, beforeLast, end - 1);
        } else if (line.timestampMillis() != null && line.timestampMillis() == lastMillis) {
            positions = LongStream.of(0, end - 1);
        } else {
            positions = followers.isEmpty() ? LongStream.empty() : LongStream.of(0);
        }
        return LongStream.concat(positions, followers.stream().mapToLong(Long::longValue))
                .filter(next -> next >= 0 && next < end)
                .distinct();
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
        boolean hasTime = line.timestampMillis() != null;
        if (position < 0 && newLines == 0) {
            firstLine = newLine(item);
            if (match < 0) {
                inspectFirst(item, events);
            } else if (file.base == 1
                    && own == end
                    && !hasDistinctTime(line, events.get(own - 2))) {
                doubt = Doubt.BASE;
            } else if (file.base == 1 && own > 1 && match == own - 1 && equal.contains(own)) {
                fail(item, AMBIGUOUS);
            } else if (!hasTime && isErased(events.get(match))) {
                doubt = Doubt.SINGLE_MATCH;
            }
        } else if (match < 0 && position < 0 && own - file.base >= oldest) {
            boolean mayBeStored =
                    hasTime ? !equal.isEmpty() : equal.contains(0L) && (!continues() || end == 1);
            if (mayBeStored) {
                fail(item, AMBIGUOUS);
            }
            follow(followers.stream().filter(equal::contains).toList(), newLines + 1);
        }
        if (match >= 0) {
            hasDisplacedMatch |= match != own - file.base;
            advance(item, match, /* byContents= */ true);
            return doubt != Doubt.BASE; // see confirmedLine
        }
        repeatsEvent |=
                !hasTime
                        && item.hasDerivedId()
                        && hashOf(line.name(), line.payload()) == lastContentsHash;
        if (newLines++ == 0 && conflict == null) {
            firstNew = newLine(item);
        }
        return false;
    }

    /**
     * Returns the position from which to search for a first line that is not where its version
     * suggests, or -1 if no search is needed. The store closes gaps in the versions, and may have
     * put the lines after other events.
     */
    long searchStart(ImportBatch.Item item) {
        long own = item.event().streamVersion();
        Long millis = item.event().timestampMillis();
        boolean isUnplaced = conflict == null && position < 0 && newLines == 1;
        if (!isUnplaced || !item.hasDerivedId() || own - file.base < oldest) {
            return -1;
        }
        if (millis != null) {
            return millis > lastMillis ? -1 : 0;
        }
        return own == end || isNextVersion(own) ? Math.max(0, end - TAIL_EVENTS) : 0;
    }

    /** Returns true if a first line with this version counts as new even if it equals an event. */
    private boolean isNextVersion(long own) {
        return own - file.base == end && (end > 1 || file.base == 0);
    }

    /**
     * Takes the positions of the events that equal the first line. Returns true if it is stored.
     */
    boolean onSearched(ImportBatch.Item item, List<Long> equal) {
        long own = item.event().streamVersion();
        if (item.event().timestampMillis() == null) {
            repeatsEvent |= !equal.isEmpty();
            if (!isNextVersion(own)) {
                follow(equal, 1);
            }
        } else if (equal.size() == 1 && own != end && own != end + 1) {
            doubt = Doubt.SINGLE_MATCH;
            newLines = 0;
            advance(item, equal.getFirst(), /* byContents= */ true);
            return true;
        } else if (!equal.isEmpty()) {
            fail(item, AMBIGUOUS);
        }
        return false;
    }

    /** Takes the positions at which the first {@code lines} lines end if they are stored events. */
    private void follow(List<Long> equal, long lines) {
        boolean isLong = lines > 1 && !equal.isEmpty() && !continuesFromZero();
        if (isLong || equal.contains(end - 1)) {
            doubt = Doubt.REPETITION;
        }
        followers = doubt == null ? equal.stream().map(last -> last + 1).toList() : List.of();
    }

    /** Returns the position of the line if it is the last stored line, and otherwise -1. */
    long positionOf(EventLine line) {
        return line.streamVersion() == version ? position : -1;
    }

    long end() {
        return end;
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
        if (last != null) {
            lastMillis = last.number("timestamp");
            Long millis = item.event().timestampMillis();
            // A file may begin within a run of events that share a millisecond.
            isNotNewer =
                    millis != null
                            && millis <= lastMillis
                            && hasDistinctTime(item.event(), events.get(end - 2));
            previewBytes = item.event().previewBytes();
            if (!isErased(last)) {
                lastContentsHash = hashOf(last.text("event_name"), last.bytes("payload"));
            }
            List<String> fields = item.event().differencesFrom(last);
            file.countsFromZero |=
                    item.event().streamVersion() == end
                            && (fields.contains("name") || fields.size() > 1);
        }
        endsWithForeignEvent =
                last != null
                        && item.hasDerivedId()
                        && !EventIdGenerator.mayBeDerived(last.text("event_id"));
    }

    /** Returns true if the line's timestamp distinguishes it from the preceding event. */
    private static boolean hasDistinctTime(EventLine line, RespValue.@Nullable Dictionary previous)
            throws IOException {
        Long millis = line.timestampMillis();
        return millis != null && (previous == null || millis != previous.number("timestamp"));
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
        file.hasStoredLines |= doubt == null || position >= 0;
        followers = List.of();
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

    private boolean continuesFromZero() {
        return firstLine != null && firstLine.version == end;
    }

    /** Returns true if the file leaves open whether the stream's first line is stored. */
    private boolean isAmbiguous() {
        return switch (doubt) {
            case null -> !followers.isEmpty() && !continuesFromZero();
            case BASE -> !file.countsFromOne && !file.countsFromZero;
            case SINGLE_MATCH -> !file.hasStoredLines;
            case REPETITION -> !continuesFromZero() || !file.countsFromZero || file.countsFromOne;
        };
    }

    /** After the last line, returns a stored line that {@link #onUnknownId} could not judge. */
    @Nullable NewLine confirmedLine() {
        return doubt == Doubt.BASE && file.countsFromOne ? firstLine : null;
    }

    /** The line to which {@link #conflict} refers. */
    @Nullable NewLine firstNew() {
        return conflict == null && isAmbiguous() ? firstLine : firstNew;
    }

    /** After the last line of the file, returns why the lines do not fit, or null if they do. */
    @Nullable String conflict(boolean appendsOlder) {
        if (conflict == null && isAmbiguous()) {
            return AMBIGUOUS;
        }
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

    /** Returns true if only its timestamp shows that the first line is the stream's last event. */
    boolean reliesOnTimestamp() {
        return doubt == null
                && wasFoundByContents
                && position == end - 1
                && version == end
                && continuesFromZero()
                && !file.countsFromOne;
    }

    /**
     * Returns true if the lines may follow another source's events without getting higher versions.
     */
    boolean mayFollowOtherSource() {
        return position < 0
                && firstNew != null
                && continues()
                && (endsWithForeignEvent
                        || isNotNewer
                        || (firstNew.version - file.base < end
                                && (file.countsFromOne || !file.hasStoredLines)));
    }

    /**
     * Returns true if the lines count as new, but would look the same if they overlapped the
     * stream.
     */
    boolean mayRepeatEvent() {
        return position < 0 && repeatsEvent;
    }

    /** Returns true if a line counts as stored because it equals an event with another version. */
    boolean hasDisplacedMatch() {
        return hasDisplacedMatch;
    }

    /** Hashes as much of a payload as was read of the last event. */
    private int hashOf(String name, byte[] payload) {
        return 31 * name.hashCode()
                + Arrays.hashCode(Arrays.copyOf(payload, Math.min(payload.length, previewBytes)));
    }
}
