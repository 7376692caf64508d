package io.sierra.storage.check;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckFinding.LostVersions;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.IndexCheck.Problem;
import io.sierra.storage.index.MergedIndexView;
import io.sierra.storage.index.RecoveryBookmarkFiles;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.index.TemporarySegmentIndex;
import io.sierra.storage.io.ScratchDirectory;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares the indexes of a bucket with its frames, then uses the indexes to find gaps in stream
 * versions and duplicate event ids across segments. Segments without a valid index get a temporary
 * one in a scratch directory. The heap holds nothing per stream or event.
 */
final class SegmentIndexVerifier implements AutoCloseable {
    static final int MAX_REPORTED_STREAMS = 1_000;

    private final StoreFiles files;
    private final int bucketId;
    private final boolean running;
    private final StoreCheckListener listener;
    private final ScratchDirectory scratch;
    private final IndexCheck check;
    private final long heapBytes;
    private final MergedIndexView sources;
    private final Set<StreamKey> reported = new HashSet<>();
    private final ExpiredEventTracker gone = new ExpiredEventTracker();
    private final MergedIndexVerifier runs;

    /** The cumulative count of expired or accepted-as-lost events, by segment number. */
    private final NavigableMap<Integer, Long> explainedEvents = new TreeMap<>();

    /** The temporary index of the current segment. */
    private @Nullable TemporarySegmentIndex scanned;

    /** Missing indexes, not reported yet because the newest ones may still be written. */
    private final List<BadIndex> missing = new ArrayList<>();

    private record BadIndex(Problem problem, SegmentRange segments) {}

    /** Creates a verifier whose temporary indexes spill to disk beyond {@code heapBytes}. */
    SegmentIndexVerifier(
            StoreFiles files,
            int bucketId,
            ScratchDirectory scratch,
            long heapBytes,
            boolean running,
            StoreCheckListener listener) {
        this.files = files;
        this.bucketId = bucketId;
        this.scratch = scratch;
        this.heapBytes = heapBytes;
        this.running = running;
        this.listener = listener;
        this.check = new IndexCheck(files.device(), SegmentId.bucketDirectory(bucketId));
        this.sources = new MergedIndexView(check);
        this.runs =
                new MergedIndexVerifier(files, bucketId, check, sources, gone, running, listener);
    }

    /** Returns the tracker of expired events, which the caller must feed with frames. */
    ExpiredEventTracker gone() {
        return gone;
    }

    static StoreCheckFinding findingOf(StoreFiles files, Problem problem) {
        String file = files.describe(problem.path());
        String text =
                problem.missing()
                        ? file + " " + problem.text()
                        : "%s at offset %d: %s"
                                .formatted(file, problem.fileOffset(), problem.text());
        return new StoreCheckFinding(Kind.INDEX, file, problem.fileOffset(), text, List.of());
    }

    /** Starts the temporary index of a segment, and closes that of the previous segment. */
    TemporarySegmentIndex begin(int segment) {
        if (scanned != null) {
            scanned.close();
        }
        scanned = new TemporarySegmentIndex(check, segment, scratch, heapBytes);
        return scanned;
    }

    /**
     * Compares a sealed segment's index files with {@code index}, which was built from its frames.
     *
     * @param isIntact false if the segment has lost entries; then only checksums are verified,
     *     since the index files may date from before or after the loss
     */
    void compare(TemporarySegmentIndex index, long dataEnd, boolean isIntact) throws IOException {
        int segment = index.segmentNumber();
        List<Problem> problems =
                isIntact
                        ? check.verifySegmentIndex(index, dataEnd)
                        : check.verifyChecksums(
                                new SegmentRange(segment, segment), listener::onBytesRead);
        boolean isSource = isIntact && problems.isEmpty() && addFiles(segment);
        if (isIntact) {
            runs.note(index);
            if (gone.mayHaveSurplusEntries(segment)
                    && !problems.stream().allMatch(Problem::missing)) {
                problems = check.verifyStaleIndex(index);
            }
        }
        if ((running || !problems.stream().allMatch(Problem::missing))
                && gone.isRewritten(files, files.segmentId(bucketId, segment))) {
            // The index may be newer than the frames that were read, and lack any of their events.
            problems = check.verifyChecksums(new SegmentRange(segment, segment), _ -> {});
            noteLost(segment, dataEnd);
        }
        boolean isInRun = runs.covers(segment);
        if (isInRun || problems.stream().noneMatch(Problem::missing)) {
            reportMissing(); // a later index exists, so these are overdue
        }
        for (Problem problem : problems) {
            if (!problem.missing()) {
                report(new BadIndex(problem, new SegmentRange(segment, segment)));
            } else if (!isInRun) {
                missing.add(new BadIndex(problem, new SegmentRange(segment, segment)));
            }
        }
        if (!isSource && !runs.useRunFor(segment)) {
            sources.addCopy(scratch.device(), index, dataEnd);
        }
    }

    /** Adds a segment's index files to the sources; returns false if they were merged meanwhile. */
    private boolean addFiles(int segment) throws IOException {
        try {
            sources.add(files.device(), segment);
            return true;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /** Reports the missing indexes, unless they exist in parts or have just been merged. */
    private void reportMissing() throws IOException {
        String bucketDirectory = SegmentId.bucketDirectory(bucketId);
        for (BadIndex index : missing) {
            int segment = index.segments().first();
            // Check in the order in which a server moves an index, to avoid a race.
            if (!new RecoveryBookmarkFiles(files.device(), bucketDirectory, segment).hasPartFiles()
                    && !files.device().exists(index.problem().path())
                    && !runs.covers(segment)) {
                report(index);
            }
        }
        missing.clear();
    }

    private void report(BadIndex bad) {
        listener.onFinding(findingOf(files, bad.problem()));
        listener.onCorruptIndex(bucketId, bad.segments().first(), bad.segments().last());
    }

    /** Records events of the current segment that have expired or were accepted as lost. */
    void noteLost(int segment, long events) {
        explainedEvents.put(segment, acceptedUpTo(segment) + events);
    }

    private long acceptedUpTo(int segment) {
        Map.Entry<Integer, Long> last = explainedEvents.floorEntry(segment);
        return last == null ? 0 : last.getValue();
    }

    /** Adds the temporary index of the open segment, which has no index files. */
    void addOpen(TemporarySegmentIndex index) {
        sources.add(index);
    }

    void reportDuplicateVersion(
            StreamKey key, int segment, long fileOffset, long expected, long actual)
            throws IOException {
        LocatedStream stream = streamAt(FrameLocation.pack(segment, fileOffset), key);
        if (stream != null) {
            reportVersions(key, stream, expected, actual);
        }
    }

    /** Reports duplicate or missing versions of a stream. */
    private void reportVersions(StreamKey key, LocatedStream stream, long expected, long actual) {
        if (reported.size() >= MAX_REPORTED_STREAMS || !reported.add(key)) {
            return;
        }
        String what =
                actual < expected
                        ? "version %d is duplicated".formatted(actual)
                        : actual == expected + 1
                                ? "version %d is missing".formatted(expected)
                                : "versions %d to %d are missing".formatted(expected, actual - 1);
        reportData(
                stream.file(),
                stream.fileOffset(),
                "version of stream '%s' in partition %d should be %d but is %d: %s"
                        .formatted(
                                stream.streamId(), stream.partitionId(), expected, actual, what));
    }

    private void reportData(String file, long fileOffset, String problem) {
        String text = "%s at offset %d: %s".formatted(file, fileOffset, problem);
        listener.onFinding(new StoreCheckFinding(Kind.DATA, file, fileOffset, text, List.of()));
    }

    /** Runs the cross-segment checks after all segments were compared; returns the stream count. */
    long end(LogFindingCollector logs) throws IOException {
        noteUnwrittenIndexes();
        runs.compareAll();
        VersionGapFinder gaps = new VersionGapFinder(logs);
        sources.forEachStream(gaps, listener::onBytesRead);
        gaps.endStream();
        sources.forEachIdHashCollision(this::checkPair, listener::onBytesRead);
        return gaps.streams.count();
    }

    /** Notes the newest segments' missing indexes, which may simply not be written yet. */
    private void noteUnwrittenIndexes() {
        String advice = running ? "" : "; the server writes it at the next startup";
        missing.stream()
                .map(index -> index.problem().path())
                .map(path -> path.substring(0, path.lastIndexOf('/')))
                .distinct()
                .forEach(directory ->
                        listener.onNote(
                                "the index in %s has not been written yet%s"
                                        .formatted(files.describe(directory), advice)));
    }

    /** Counts the streams and finds gaps in their versions across all segments. */
    private final class VersionGapFinder implements MergedIndexView.StreamVisitor {
        private final LogFindingCollector logs;
        private final LiveStreamCounter streams = new LiveStreamCounter(files, bucketId);
        private long keyHigh;
        private long keyLow;
        private long next;
        private long lastLocation = FrameLocation.NONE;

        VersionGapFinder(LogFindingCollector logs) {
            this.logs = logs;
        }

        @Override
        public void visit(MergedIndexView.StreamPiece piece) throws IOException {
            if (lastLocation == FrameLocation.NONE
                    || piece.keyHigh() != keyHigh
                    || piece.keyLow() != keyLow) {
                endStream();
                keyHigh = piece.keyHigh();
                keyLow = piece.keyLow();
                next = 0;
                lastLocation = FrameLocation.NONE;
            }
            if (piece.firstVersion() != next) {
                onGap(new StreamKey(keyHigh, keyLow), piece.firstVersion(), piece.location(0));
            }
            next = piece.firstVersion() + piece.count();
            lastLocation = piece.location(piece.count() - 1);
        }

        /** Counts the current stream, unless all its events have expired. */
        void endStream() throws IOException {
            if (lastLocation == FrameLocation.NONE || SequenceJump.isMarkerKey(keyLow)) {
                return;
            }
            if (gone.mayHaveDeadKeys(FrameLocation.segmentNumber(lastLocation))) {
                streams.addIfLive(new StreamKey(keyHigh, keyLow), next - 1, lastLocation);
            } else {
                streams.addLive();
            }
        }

        private void onGap(StreamKey key, long actual, long location) throws IOException {
            long accepted = acceptedLosses(lastLocation, location);
            if ((actual > next && actual - next <= accepted) || reported.contains(key)) {
                return;
            }
            LocatedStream stream = streamAt(location, key);
            if (stream == null && lastLocation != FrameLocation.NONE) {
                stream = streamAt(lastLocation, key); // a LOST frame has no stream id
            }
            if (stream == null) {
                return;
            }
            LostVersions gap =
                    new LostVersions(
                            stream.streamId().toString(), stream.partitionId(), next, actual);
            if (actual < next || !logs.explains(gap, accepted, lastLocation, location)) {
                reportVersions(key, stream, next, actual);
            }
        }
    }

    /** Counts the expired or accepted-as-lost events in the segments between two locations. */
    private long acceptedLosses(long after, long before) {
        int first = after == FrameLocation.NONE ? 0 : FrameLocation.segmentNumber(after);
        int last = FrameLocation.segmentNumber(before);
        return acceptedUpTo(Math.max(first, last)) - acceptedUpTo(Math.min(first, last) - 1);
    }

    /** The id of a stream and the location of a frame with one of its events. */
    private record LocatedStream(
            StreamId streamId, int partitionId, String file, long fileOffset) {}

    private @Nullable LocatedStream streamAt(long location, StreamKey key) throws IOException {
        return eventsAt(
                        location,
                        event ->
                                StreamKey.of(event.streamId(), event.partitionId()).equals(key)
                                        ? new LocatedStream(
                                                event.streamId(),
                                                event.partitionId(),
                                                event.fileName(),
                                                event.fileOffset())
                                        : null)
                .stream()
                .findFirst()
                .orElse(null);
    }

    private void checkPair(long location, long laterLocation) throws IOException {
        List<LocatedEvent> events = eventsAt(location);
        List<LocatedEvent> later = location == laterLocation ? events : eventsAt(laterLocation);
        for (LocatedEvent event : events) {
            for (LocatedEvent other : later) {
                // Compaction frees an id for reuse, but a replica or a segment restored from a
                // backup may still have the expired event.
                boolean mayBeForgotten = gone.mayHaveExpired(event.partitionId(), event.sequence());
                if (event.isDuplicatedBy(other) && !mayBeForgotten) {
                    reportDuplicateId(event, other);
                    return;
                }
            }
        }
    }

    private record LocatedEvent(
            String file, long fileOffset, int partitionId, long sequence, long high, long low) {
        /** Returns true if {@code other} is a later event with this id in the same partition. */
        boolean isDuplicatedBy(LocatedEvent other) {
            return high == other.high
                    && low == other.low
                    && partitionId == other.partitionId
                    && sequence < other.sequence;
        }
    }

    private List<LocatedEvent> eventsAt(long location) throws IOException {
        return eventsAt(
                location,
                event ->
                        event.isExpired()
                                ? null
                                : new LocatedEvent(
                                        event.fileName(),
                                        event.fileOffset(),
                                        event.partitionId(),
                                        event.partitionSequence(),
                                        event.eventIdMostSignificantBits(),
                                        event.eventIdLeastSignificantBits()));
    }

    /** Maps the events of a frame, dropping null results; returns nothing for a corrupt frame. */
    private <T> List<T> eventsAt(long location, Function<FrameReader, @Nullable T> function)
            throws IOException {
        List<T> results = new ArrayList<>();
        try (ValidFrameFinder search =
                files.openFrameFinder(
                        files.segmentId(bucketId, FrameLocation.segmentNumber(location)))) {
            boolean isValid =
                    search.validateAt(FrameLocation.fileOffset(location))
                            == FrameReader.Verdict.VALID;
            while (isValid && search.frame().nextEvent()) {
                T result = function.apply(search.frame());
                if (result != null) {
                    results.add(result);
                }
            }
        } catch (NoSuchFileException _) {
            // The missing segment is reported separately.
        }
        return results;
    }

    private void reportDuplicateId(LocatedEvent event, LocatedEvent other) {
        reportData(
                other.file(),
                other.fileOffset(),
                "duplicate event id %016x%016x in partition %d: at sequence %d, and at sequence %d in %s at offset %d"
                        .formatted(
                                event.high(),
                                event.low(),
                                event.partitionId(),
                                other.sequence(),
                                event.sequence(),
                                event.file(),
                                event.fileOffset()));
    }

    @Override
    public void close() {
        sources.close();
        if (scanned != null) {
            scanned.close();
        }
    }
}
