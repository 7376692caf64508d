package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the contents of lines with stored events, where the ids do not settle whether a line is
 * stored. The event may be from an application, or from an import with another {@code --source} or
 * of a file that was saved differently.
 *
 * <p>A line with a version is stored if it equals the event in its place. If a stream's first line
 * equals an event anywhere else, the line is ambiguous.
 */
record ContentMatcher(ImportJob job, VersionBase base) {
    /** Bounds the memory, because each gap takes a page of events. */
    private static final int GAPS_PER_ROUND = 32;

    private record Candidate(StreamComparison.Line line, long position) {}

    /** Sets the positions of the lines that are stored under other ids. */
    void place(List<StreamComparison.Line> lines) throws IOException {
        List<StreamComparison.Line> first =
                lines.stream()
                        .filter(line -> line.isFirstOfStream && line.isMissing())
                        .filter(line -> line.match.bounds().exists())
                        .toList();
        readEnds(
                lines.stream()
                        .filter(ContentMatcher::needsEnds)
                        .map(line -> line.match)
                        .distinct()
                        .toList());
        if (!job.options().ignoresVersions()) {
            placeByVersion(lines.stream().filter(ContentMatcher::mayBeginStoredLines).toList());
            placeAfterStoredLines(lines);
        }
        search(first.stream().filter(this::needsSearch).toList());
    }

    /** Without the permission for {@code ESLIFE}, every stream seems to have lost its events. */
    private static boolean needsEnds(StreamComparison.Line line) {
        StreamBounds bounds = line.match.bounds();
        return line.isMissing()
                && !line.match.knowsEnds()
                && (line.isFirstOfStream ? bounds.exists() : bounds.hasLostEvents());
    }

    private void readEnds(List<StreamMatch> matches) throws IOException {
        List<List<Object>> scans = new ArrayList<>();
        for (StreamMatch match : matches) {
            scans.add(match.stream().previewFrom("-", "+"));
            scans.add(match.stream().previewFrom("+", "-"));
        }
        Iterator<List<RespValue.Dictionary>> pages = read(scans);
        for (StreamMatch match : matches) {
            List<RespValue.Dictionary> oldest = pages.next();
            List<RespValue.Dictionary> newest = pages.next();
            if (!oldest.isEmpty() && !newest.isEmpty()) {
                match.setEnds(oldest.getFirst(), newest.getFirst());
            }
        }
    }

    private static boolean isPlacedByContents(StreamComparison.Line line) {
        return line.isMissing()
                && line.item.hasDerivedId()
                && line.item.event().streamVersion() >= 0;
    }

    /** The stored lines of a stream begin with its first line, or with its oldest event. */
    private static boolean mayBeginStoredLines(StreamComparison.Line line) {
        long oldest = line.match.oldest();
        return isPlacedByContents(line)
                && line.match.lastStored() < 0
                && (line.isFirstOfStream
                        || (oldest > 0 && line.item.event().streamVersion() <= oldest + 1));
    }

    /** Compares each line with the events that have its version if that counts from 0 or 1. */
    private void placeByVersion(List<StreamComparison.Line> lines) throws IOException {
        List<Candidate> candidates = new ArrayList<>();
        for (StreamComparison.Line line : lines) {
            long version = line.item.event().streamVersion();
            candidates.add(new Candidate(line, version));
            candidates.add(new Candidate(line, version - 1));
        }
        Set<Candidate> equal = equalAmong(candidates);
        for (StreamComparison.Line line : lines) {
            long version = line.item.event().streamVersion();
            boolean fitsFromZero = equal.contains(new Candidate(line, version));
            boolean fitsFromOne =
                    !base.isZero() && equal.contains(new Candidate(line, version - 1));
            if (fitsFromZero && fitsFromOne && version > line.match.oldest() + 1) {
                line.match.onAmbiguousVersion(line.item);
            } else if (fitsFromOne) {
                setPosition(line, version - 1);
                if (version == line.match.end()) {
                    line.match.onStoredIfBaseIsOne(line.item);
                }
            } else if (fitsFromZero) {
                setPosition(line, version);
            }
        }
    }

    /** Compares each line that follows a stored line with the event that follows in the store. */
    private void placeAfterStoredLines(List<StreamComparison.Line> lines) throws IOException {
        Map<StreamMatch, Long> previous = new HashMap<>();
        List<Candidate> candidates = new ArrayList<>();
        for (StreamComparison.Line line : lines) {
            StreamMatch match = line.match;
            long before =
                    previous.getOrDefault(match, match.hasNewLines() ? -1 : match.lastStored());
            if (line.hasOtherId && before >= 0) {
                line.position = ExistingEventIdProbe.MISSING; // an earlier line began the run
                line.hasOtherId = false;
            }
            if (before >= 0 && isPlacedByContents(line)) {
                candidates.add(new Candidate(line, before + 1));
                previous.put(match, before + 1);
            } else {
                previous.put(match, line.position);
            }
        }
        equalAmong(candidates).forEach(equal -> setPosition(equal.line, equal.position));
    }

    private static void setPosition(StreamComparison.Line line, long position) {
        line.position = position;
        line.hasOtherId = true;
    }

    private Set<Candidate> equalAmong(List<Candidate> all) throws IOException {
        List<Candidate> candidates =
                all.stream()
                        .filter(next -> next.position >= 0 && next.position < next.line.match.end())
                        .toList();
        Iterator<List<RespValue.Dictionary>> pages =
                read(
                        candidates.stream()
                                .map(next -> next.line.item.event().scanFrom(next.position))
                                .toList());
        Set<Candidate> equal = new HashSet<>();
        for (Candidate candidate : candidates) {
            for (RespValue.Dictionary event : pages.next()) {
                if (event.number("stream_version") == candidate.position
                        && mayBeEventOf(candidate.line.item.event(), event)) {
                    equal.add(candidate);
                }
            }
        }
        return equal;
    }

    /**
     * Returns true if a stored event has a line's contents, and is not known to have another
     * version.
     */
    static boolean mayBeEventOf(EventLine line, RespValue.Dictionary stored) throws IOException {
        long version = VersionedEventId.versionOf(stored);
        return (version == VersionedEventId.NONE
                        || line.streamVersion() < 0
                        || line.streamVersion() == version)
                && line.differencesFrom(stored).isEmpty();
    }

    /** Returns true if only a search can tell whether a stream's first line is stored. */
    private boolean needsSearch(StreamComparison.Line line) {
        EventLine event = line.item.event();
        Long millis = event.timestampMillis();
        if (!line.isMissing()
                || !line.item.hasDerivedId()
                || (millis != null && millis > line.match.newestMillis())) {
            return false;
        }
        if (!job.options().checksVersionOf(event)) {
            return job.options().source() == null;
        }
        if (line.match.knowsSourceVersion()) {
            return false;
        }
        // Events can repeat, so the stream's next version is new unless its time says otherwise.
        long nextVersion = line.match.end() + (base.isZero() ? 0 : 1);
        return millis != null || event.streamVersion() > nextVersion;
    }

    private void search(List<StreamComparison.Line> lines) throws IOException {
        List<MatchingEventSearch> searches =
                lines.stream()
                        .map(line -> new MatchingEventSearch(line.item.event(), line.match.end()))
                        .toList();
        MatchingEventSearch.runAll(searches, job.link());
        for (int i = 0; i < lines.size(); i++) {
            StreamComparison.Line line = lines.get(i);
            if (!searches.get(i).isFound()) {
                continue;
            }
            if (job.options().checksVersionOf(line.item.event())) {
                line.match.onAmbiguousVersion(line.item);
            } else {
                line.match.onAmbiguous(line.item.location().lineNumber());
            }
        }
    }

    /**
     * Lines that only their contents identify count as stored if the file has everything that the
     * earlier import appended to their stream. Otherwise two files merely begin alike.
     */
    void checkGaps(List<StreamMatch.Gap> gaps) throws IOException {
        for (List<StreamMatch.Gap> round : BatchLimits.split(gaps, GAPS_PER_ROUND)) {
            Iterator<List<RespValue.Dictionary>> pages =
                    read(round.stream().map(ContentMatcher::scanOf).toList());
            for (StreamMatch.Gap gap : round) {
                for (RespValue.Dictionary event : pages.next()) {
                    if (EventIdGenerator.mayBeDerived(event.text("event_id"))) {
                        gap.match().onAmbiguous(gap.lineNumber());
                    }
                }
            }
        }
    }

    private static List<Object> scanOf(StreamMatch.Gap gap) {
        return gap.match().stream().command("ESCAN", gap.first(), gap.last(), "PREVIEW", 0);
    }

    private Iterator<List<RespValue.Dictionary>> read(List<List<Object>> scans) throws IOException {
        List<List<RespValue.Dictionary>> pages = new ArrayList<>();
        for (RespValue page : job.link().callAll(scans, "NOPERM")) {
            if (page instanceof RespValue.Failed error) {
                throw new CommandFailedException(
                        "the file has streams that are already in the store, and comparing them"
                                + " needs the permission +escan and read access to the streams: "
                                + error.message()
                                + ". To append without a comparison, add --ignore-versions, and for"
                                + " lines without event_id also --source WORD");
            }
            pages.add(StreamRef.eventsOf(page));
        }
        return pages.iterator();
    }
}
