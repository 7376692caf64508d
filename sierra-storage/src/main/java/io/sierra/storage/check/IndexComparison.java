package io.sierra.storage.check;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.Finding.Kind;
import io.sierra.storage.check.Finding.LostVersions;
import io.sierra.storage.index.Bookmarks;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.IndexCheck.Problem;
import io.sierra.storage.index.IndexCheck.Run;
import io.sierra.storage.index.ScannedIndex;
import io.sierra.storage.index.Sources;
import io.sierra.storage.io.Scratch;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentId;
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
 * Compares the indexes of a bucket with its frames, and then uses them to look across segments: for
 * gaps in the versions of streams, and for ids that occur twice. Segments without a good index get
 * one in a scratch directory. The heap holds nothing per stream or event.
 */
final class IndexComparison implements AutoCloseable {
    /** Limit of reports; more of them would not help. */
    static final int MAX_REPORTED_STREAMS = 1_000;

    private final StoreFiles files;
    private final int bucketId;
    private final boolean running;
    private final CheckListener listener;
    private final Scratch scratch;
    private final IndexCheck check;
    private final long heapBytes;
    private final Sources sources;
    private final Set<StreamKey> reported = new HashSet<>();
    private final GoneEvents gone = new GoneEvents();
    private final RunComparison runs;

    /** Events that are gone, or lost for good, up to and in each segment that has some. */
    private final NavigableMap<Integer, Long> acceptedEvents = new TreeMap<>();

    /** Index of the segment that was begun last. */
    private @Nullable ScannedIndex scanned;

    /** Missing indexes; those of the newest segments may be yet to be written. */
    private final List<BadIndex> missing = new ArrayList<>();

    private record BadIndex(Problem problem, Run segments) {}

    /**
     * A comparison for one bucket.
     *
     * @param scratch for indexes that are missing, bad, or too large
     * @param heapBytes for the index of a segment
     */
    IndexComparison(
            StoreFiles files,
            int bucketId,
            Scratch scratch,
            long heapBytes,
            boolean running,
            CheckListener listener) {
        this.files = files;
        this.bucketId = bucketId;
        this.scratch = scratch;
        this.heapBytes = heapBytes;
        this.running = running;
        this.listener = listener;
        this.check = new IndexCheck(files.device(), SegmentId.bucketDirectory(bucketId));
        this.sources = new Sources(check);
        this.runs = new RunComparison(files, bucketId, check, sources, gone, running, listener);
    }

    /** Expired events, of which the caller tells it. */
    GoneEvents gone() {
        return gone;
    }

    static Finding findingOf(StoreFiles files, Problem problem) {
        String file = files.describe(problem.path());
        String text =
                problem.missing()
                        ? file + " " + problem.text()
                        : "%s at offset %d: %s"
                                .formatted(file, problem.fileOffset(), problem.text());
        return new Finding(Kind.INDEX, file, problem.fileOffset(), text, List.of());
    }

    /** Begins the index of a segment's frames, and ends that of the segment before. */
    ScannedIndex begin(int segment) {
        if (scanned != null) {
            scanned.close();
        }
        scanned = new ScannedIndex(check, segment, scratch, heapBytes);
        return scanned;
    }

    /**
     * Compares the index of a sealed segment.
     *
     * @param index of its frames
     * @param whole whether nothing of the segment is lost; else only checksums are compared, since
     *     an index may have been made before or after the loss
     */
    void compare(ScannedIndex index, long dataEnd, boolean whole) throws IOException {
        int segment = index.segmentNumber();
        List<Problem> problems =
                whole
                        ? check.compareSegment(index, dataEnd)
                        : check.verifyChecksums(new Run(segment, segment), listener::read);
        boolean isSource = whole && problems.isEmpty() && addFiles(segment);
        if (whole) {
            runs.note(index);
            if (gone.mayHaveSurplusEntries(segment)
                    && !problems.stream().allMatch(Problem::missing)) {
                problems = check.compareStale(index);
            }
        }
        if ((running || !problems.stream().allMatch(Problem::missing))
                && gone.isRewritten(files, files.segment(bucketId, segment))) {
            // Its index may be newer than the frames that were read, and lack any of their events.
            problems = check.verifyChecksums(new Run(segment, segment), _ -> {});
            noteLost(segment, dataEnd);
        }
        boolean isInRun = runs.covers(segment);
        if (isInRun || problems.stream().noneMatch(Problem::missing)) {
            reportMissing(); // later ones have been written
        }
        for (Problem problem : problems) {
            if (!problem.missing()) {
                report(new BadIndex(problem, new Run(segment, segment)));
            } else if (!isInRun) {
                missing.add(new BadIndex(problem, new Run(segment, segment)));
            }
        }
        if (!isSource && !runs.standFor(segment)) {
            sources.addCopy(scratch.device(), index, dataEnd);
        }
    }

    /** Adds the files of a segment to the sources, unless a server has merged them meanwhile. */
    private boolean addFiles(int segment) throws IOException {
        try {
            sources.add(files.device(), segment);
            return true;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /** Reports the missing indexes, but for those that are in parts or were merged since. */
    private void reportMissing() throws IOException {
        String bucketDirectory = SegmentId.bucketDirectory(bucketId);
        for (BadIndex index : missing) {
            int segment = index.segments().firstSegment();
            // Asked in the order in which a server moves an index.
            if (!new Bookmarks(files.device(), bucketDirectory, segment).hasParts()
                    && !files.device().exists(index.problem().path())
                    && !runs.covers(segment)) {
                report(index);
            }
        }
        missing.clear();
    }

    private void report(BadIndex bad) {
        listener.found(findingOf(files, bad.problem()));
        listener.badIndex(bucketId, bad.segments().firstSegment(), bad.segments().lastSegment());
    }

    /** Notes events of the newest segment that are gone, or whose loss was accepted. */
    void noteLost(int segment, long events) {
        acceptedEvents.put(segment, acceptedUpTo(segment) + events);
    }

    private long acceptedUpTo(int segment) {
        Map.Entry<Integer, Long> last = acceptedEvents.floorEntry(segment);
        return last == null ? 0 : last.getValue();
    }

    /** Takes the index of the open segment, which has no files. */
    void addOpen(ScannedIndex index) {
        sources.add(index);
    }

    /** Reports a version of a stream that a frame repeats. */
    void reportAgain(StreamKey key, int segment, long fileOffset, long expected, long actual)
            throws IOException {
        StreamAt stream = streamAt(FrameLocation.pack(segment, fileOffset), key);
        if (stream != null) {
            reportVersions(key, stream, expected, actual);
        }
    }

    /** Reports a version of a stream that is repeated, or versions that are missing. */
    private void reportVersions(StreamKey key, StreamAt stream, long expected, long actual) {
        if (reported.size() >= MAX_REPORTED_STREAMS || !reported.add(key)) {
            return;
        }
        String what =
                actual < expected
                        ? "version %d is duplicated".formatted(actual)
                        : actual == expected + 1
                                ? "version %d is missing".formatted(expected)
                                : "versions %d to %d are missing".formatted(expected, actual - 1);
        listener.found(
                new Finding(
                        Kind.DATA,
                        stream.file(),
                        stream.fileOffset(),
                        "%s at offset %d: version of stream '%s' in partition %d should be %d but is %d: %s"
                                .formatted(
                                        stream.file(),
                                        stream.fileOffset(),
                                        stream.streamId(),
                                        stream.partitionId(),
                                        expected,
                                        actual,
                                        what),
                        List.of()));
    }

    /**
     * Looks across the segments when all have been compared.
     *
     * @param logs is told which versions of streams are missing
     * @return how many streams there are
     */
    long end(LogCheck logs) throws IOException {
        noteMissing();
        runs.compareAll();
        VersionGaps gaps = new VersionGaps(logs);
        sources.forEachStream(gaps, listener::read);
        gaps.endStream();
        sources.forEachEqualId(this::checkPair, listener::read);
        return gaps.streams;
    }

    /** Indexes are written oldest first, so those of the newest segments may be yet to come. */
    private void noteMissing() {
        missing.stream()
                .map(index -> index.problem().path())
                .map(path -> path.substring(0, path.lastIndexOf('/')))
                .distinct()
                .forEach(directory ->
                        listener.noted(
                                "the index in %s has not been written yet%s"
                                        .formatted(
                                                files.describe(directory),
                                                running
                                                        ? ""
                                                        : "; the server writes it at the next"
                                                                + " startup")));
    }

    /** Versions of each stream, over all segments. */
    private final class VersionGaps implements Sources.StreamVisitor {
        private final LogCheck logs;
        private long streams;
        private long keyHigh;
        private long keyLow;
        private long next;
        private long lastLocation = FrameLocation.NONE;

        VersionGaps(LogCheck logs) {
            this.logs = logs;
        }

        @Override
        public void stream(Sources.StreamPiece piece) throws IOException {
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

        /** Counts the stream so far, unless all of it has expired. */
        void endStream() throws IOException {
            if (lastLocation == FrameLocation.NONE) {
                return;
            }
            StreamKey key = new StreamKey(keyHigh, keyLow);
            Function<FrameReader, @Nullable Boolean> isLast =
                    event ->
                            event.streamVersion() == next - 1
                                    && !event.isExpired()
                                    && StreamKey.of(event.streamId(), event.partitionId())
                                            .equals(key);
            if (!gone.mayHaveDeadKeys(FrameLocation.segmentNumber(lastLocation))
                    || eventsAt(lastLocation, isLast).contains(true)) {
                streams++;
            }
        }

        private void onGap(StreamKey key, long actual, long location) throws IOException {
            long accepted = acceptedLosses(lastLocation, location);
            if ((actual > next && actual - next <= accepted) || reported.contains(key)) {
                return;
            }
            StreamAt stream = streamAt(location, key);
            if (stream == null && lastLocation != FrameLocation.NONE) {
                stream = streamAt(lastLocation, key); // lost versions have only a number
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

    /** Number of accepted losses of events in the segments of these locations and between. */
    private long acceptedLosses(long after, long before) {
        int first = after == FrameLocation.NONE ? 0 : FrameLocation.segmentNumber(after);
        int last = FrameLocation.segmentNumber(before);
        return acceptedUpTo(Math.max(first, last)) - acceptedUpTo(Math.min(first, last) - 1);
    }

    /** A frame with an event of a stream. */
    private record StreamAt(StreamId streamId, int partitionId, String file, long fileOffset) {}

    private @Nullable StreamAt streamAt(long location, StreamKey key) throws IOException {
        return eventsAt(
                        location,
                        event ->
                                StreamKey.of(event.streamId(), event.partitionId()).equals(key)
                                        ? new StreamAt(
                                                event.streamId(),
                                                event.partitionId(),
                                                event.file(),
                                                event.fileOffset())
                                        : null)
                .stream()
                .findFirst()
                .orElse(null);
    }

    private void checkPair(long location, long laterLocation) throws IOException {
        List<EventAt> events = eventsAt(location);
        List<EventAt> later = location == laterLocation ? events : eventsAt(laterLocation);
        for (EventAt event : events) {
            for (EventAt other : later) {
                // Compaction frees an id, but a replica, or a segment that came from a backup, may
                // still have the expired event.
                boolean mayBeForgotten = gone.mayHaveExpired(event.partitionId(), event.sequence());
                if (event.isOtherOfSameId(other) && !mayBeForgotten) {
                    reportTwice(event, other);
                    return;
                }
            }
        }
    }

    /** An event by its place. */
    private record EventAt(
            String file, long fileOffset, int partitionId, long sequence, long high, long low) {
        /** An id may occur once in each partition. */
        boolean isOtherOfSameId(EventAt other) {
            return high == other.high
                    && low == other.low
                    && partitionId == other.partitionId
                    && sequence < other.sequence;
        }
    }

    private List<EventAt> eventsAt(long location) throws IOException {
        return eventsAt(
                location,
                event ->
                        event.isExpired()
                                ? null
                                : new EventAt(
                                        event.file(),
                                        event.fileOffset(),
                                        event.partitionId(),
                                        event.partitionSequence(),
                                        event.eventIdMostSignificantBits(),
                                        event.eventIdLeastSignificantBits()));
    }

    /** What a function makes of the events in a frame, but for nulls; nothing if it is damaged. */
    private <T> List<T> eventsAt(long location, Function<FrameReader, @Nullable T> function)
            throws IOException {
        List<T> results = new ArrayList<>();
        try (FrameSearch search =
                files.lookInto(files.segment(bucketId, FrameLocation.segmentNumber(location)))) {
            boolean isThere =
                    search.look(FrameLocation.fileOffset(location)) == FrameReader.Verdict.VALID;
            while (isThere && search.frame().nextEvent()) {
                T result = function.apply(search.frame());
                if (result != null) {
                    results.add(result);
                }
            }
        } catch (NoSuchFileException _) {
            // reported with its segment
        }
        return results;
    }

    private void reportTwice(EventAt event, EventAt other) {
        listener.found(
                new Finding(
                        Kind.DATA,
                        other.file(),
                        other.fileOffset(),
                        "%s at offset %d: duplicate event ID %016x%016x in partition %d: at sequence %d, and at sequence %d in %s at offset %d"
                                .formatted(
                                        other.file(),
                                        other.fileOffset(),
                                        event.high(),
                                        event.low(),
                                        event.partitionId(),
                                        other.sequence(),
                                        event.sequence(),
                                        event.file(),
                                        event.fileOffset()),
                        List.of()));
    }

    @Override
    public void close() {
        sources.close();
        if (scanned != null) {
            scanned.close();
        }
    }
}
