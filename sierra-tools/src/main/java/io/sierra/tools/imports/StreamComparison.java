package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares the lines of an import with the streams in the store, and keeps a {@link StreamMatch}
 * for each stream. A line is stored if its event id is. For lines without an id of their own,
 * {@link ContentMatcher} also compares the contents.
 */
final class StreamComparison {
    /** The memory for each stream. */
    static final int STREAM_BYTES = 400;

    /** A line that is being compared. */
    static final class Line {
        final ImportBatch.Item item;
        final StreamMatch match;
        final boolean isFirstOfStream;

        /** The position of the line's event, or {@link ExistingEventIdProbe#MISSING}. */
        long position = ExistingEventIdProbe.MISSING;

        /** True if the stored event has the line's contents, but another id. */
        boolean hasOtherId;

        Line(ImportBatch.Item item, StreamMatch match) {
            this.item = item;
            this.match = match;
            this.isFirstOfStream = match.begin();
        }

        boolean isMissing() {
            return position == ExistingEventIdProbe.MISSING;
        }
    }

    private final ImportJob job;
    private final VersionBase base;
    private final ContentMatcher contents;
    private final ConcurrentAppendGuard guard;
    private final BiConsumer<ImportFileReader.Location, String> onProblem;
    private final Long2ObjectHashMap<StreamMatch> streams = new Long2ObjectHashMap<>();

    /**
     * Creates a comparison that marks in the job's summary each line that is stored under another
     * id, and tells the guard where each stream ends.
     *
     * @param onProblem receives each line that the server would reject
     */
    StreamComparison(
            ImportJob job,
            VersionBase base,
            ConcurrentAppendGuard guard,
            BiConsumer<ImportFileReader.Location, String> onProblem) {
        this.job = job;
        this.base = base;
        this.contents = new ContentMatcher(job, base);
        this.guard = guard;
        this.onProblem = onProblem;
    }

    /** Takes the next lines of the file. */
    void compare(List<ImportBatch.Item> items) throws IOException {
        addStreams(items);
        List<Line> lines = new ArrayList<>();
        List<ImportBatch.Item> repeated = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            if (!isCompared(item)) {
                continue;
            }
            if (matchOf(item).advances(item.event().streamVersion())) {
                lines.add(new Line(item, matchOf(item)));
            } else if (item.hasDerivedId() && job.options().checksVersionOf(item.event())) {
                repeated.add(item);
            }
        }
        lines.removeAll(findByIds(lines));
        contents.place(lines);
        List<StreamMatch.Gap> gaps = new ArrayList<>();
        for (Line line : lines) {
            StreamMatch.Gap gap = line.match.gapBefore(line.position);
            if (gap != null) {
                gaps.add(gap);
            }
            record(line);
        }
        contents.checkGaps(gaps);
        for (ImportBatch.Item item : repeated) {
            if (matchOf(item).hasStored(item.event().streamVersion())) {
                job.prescan().markStored(item.location().lineNumber());
            }
        }
    }

    private StreamMatch matchOf(ImportBatch.Item item) {
        return Objects.requireNonNull(streams.get(item.event().streamHash()));
    }

    private void addStreams(List<ImportBatch.Item> items) throws IOException {
        List<StreamRef> unknown =
                items.stream()
                        .map(ImportBatch.Item::event)
                        .filter(line -> !streams.containsKey(line.streamHash()))
                        .map(EventLine::streamRef)
                        .toList();
        StreamBounds.of(unknown, job.link())
                .forEach((stream, bounds) -> {
                    streams.put(stream.hash(), new StreamMatch(stream, bounds));
                    if (bounds.exists()) {
                        guard.expect(stream.hash(), bounds.last() + 1);
                    }
                });
    }

    private boolean isCompared(ImportBatch.Item item) {
        ImportOptions options = job.options();
        EventLine line = item.event();
        return (item.hasDerivedId() && options.source() == null)
                || options.checksVersionOf(line)
                || options.checksTimeOf(line)
                || (line.isExported() && isTrimmedInSource(line.streamRef()));
    }

    /** Such a stream is compared even with {@code --ignore-versions}, to find what it has lost. */
    boolean isTrimmedInSource(StreamRef stream) {
        return job.prescan().trims().byStream().containsKey(stream);
    }

    private boolean isAnonymous(ImportBatch.Item item) {
        return item.hasDerivedId() && job.options().isAnonymous(item.event());
    }

    /** Sets the position of each line whose id is stored. Returns the lines without a place. */
    private Set<Line> findByIds(List<Line> lines) throws IOException {
        List<Line> probed = lines.stream().filter(StreamComparison::mayBeStored).toList();
        Iterator<RespValue> replies =
                ExistingEventIdProbe.probe(
                                probed.stream().map(line -> line.item.event()).toList(), job.link())
                        .iterator();
        Set<Line> unplaced = new HashSet<>();
        for (Line line : probed) {
            RespValue reply = replies.next();
            if (!ImportBatch.isVersionConflict(reply)) {
                line.position = positionIn(reply, line.item);
                // An event beyond the end was stored after the comparison had begun.
                if (line.position < 0 || line.position >= line.match.end()) {
                    unplaced.add(line);
                }
            }
        }
        return unplaced;
    }

    /** In a new stream, only the id of a foreign system may have been used for another event. */
    private static boolean mayBeStored(Line line) {
        return line.match.bounds().exists()
                || !(line.item.hasDerivedId() || line.item.event().isExported());
    }

    /** Reports a line that contradicts the event with its id; negative if it has no position. */
    private long positionIn(RespValue reply, ImportBatch.Item item) throws IOException {
        if (reply instanceof RespValue.Failed error) {
            boolean isStored = error.code().equals(ImportBatch.ID_CONFLICT);
            if (!job.options().skipsBad() && !(isStored && ImportBatch.mayDiffer(item))) {
                onProblem.accept(item.location(), error.message());
            }
            return isStored
                    ? ExistingEventIdProbe.versionOfId(item.event(), job.link())
                    : ExistingEventIdProbe.MISSING;
        }
        RespValue.Dictionary stored = reply.asDictionary();
        Long millis = item.event().timestampMillis();
        if (millis != null
                && millis != stored.number("timestamp")
                && !job.options().ignoresVersions()) {
            onProblem.accept(
                    item.location(),
                    "the event is already stored with another timestamp, for example because its"
                            + " deadline fired in both stores; to keep the stored event, add"
                            + " --ignore-versions");
        }
        return stored.number("stream_version");
    }

    private void record(Line line) {
        EventLine event = line.item.event();
        if (line.isMissing()) {
            line.match.onNew(line.item);
            if (line.isFirstOfStream && !line.match.bounds().exists() && !event.isExported()) {
                base.add(event.streamVersion(), /* position= */ 0);
            }
            return;
        }
        line.match.onStored(line.item, line.position, isAnonymous(line.item));
        // The contents of the last event do not tell: the line could also repeat that event.
        if (!event.isExported() && !(line.hasOtherId && line.position + 1 == line.match.end())) {
            base.add(event.streamVersion(), line.position);
        }
        if (line.hasOtherId) {
            job.prescan().markStored(line.item.location().lineNumber());
            job.prescan().recordPosition(line.item, line.position);
        }
    }

    /** After the last line of the file, returns the conflicts in the order of their lines. */
    List<StreamMatch.Conflict> conflicts() throws IOException {
        contents.checkGaps(
                streams.values().stream()
                        .map(match -> match.gapBefore(match.end()))
                        .filter(Objects::nonNull)
                        .toList());
        return streams.values().stream()
                .map(this::conflictOf)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingLong(StreamMatch.Conflict::lineNumber))
                .toList();
    }

    StreamMatch.@Nullable Conflict conflictOf(StreamMatch match) {
        return match.conflict(base, job.options());
    }

    /** Returns the match of the stream with this hash, or null if it has had no line. */
    @Nullable StreamMatch matchOf(long hash) {
        return streams.get(hash);
    }

    Collection<StreamMatch> matches() {
        return streams.values();
    }
}
