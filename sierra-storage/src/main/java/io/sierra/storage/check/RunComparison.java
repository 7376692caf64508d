package io.sierra.storage.check;

import io.sierra.storage.index.CheckedRun;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.LiveEntries;
import io.sierra.storage.index.ScannedIndex;
import io.sierra.storage.index.SegmentDigests;
import io.sierra.storage.index.Sources;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Compares the runs of a bucket with the frames of their segments, see {@link SegmentDigests}. */
final class RunComparison {
    /** Looks at a run that seems bad: a server may replace its files during one. */
    private static final int ATTEMPTS = 3;

    private final StoreFiles files;
    private final int bucketId;
    private final IndexCheck check;
    private final Sources sources;
    private final GoneEvents gone;
    private final boolean running;
    private final CheckListener listener;

    /** Digests of the segments of which nothing is lost. */
    private final Map<Integer, Long> digests = new HashMap<>();

    /** Runs that were looked at; empty for those that are bad or not whole. */
    private final Map<IndexCheck.Run, Optional<CheckedRun>> seen = new HashMap<>();

    /** Runs that have been reported. */
    private final Set<IndexCheck.Run> bad = new HashSet<>();

    /**
     * A comparison for one bucket.
     *
     * @param sources get the runs that are good
     * @param running whether a server has the store, which merges runs and deletes them
     */
    RunComparison(
            StoreFiles files,
            int bucketId,
            IndexCheck check,
            Sources sources,
            GoneEvents gone,
            boolean running,
            CheckListener listener) {
        this.files = files;
        this.bucketId = bucketId;
        this.check = check;
        this.sources = sources;
        this.gone = gone;
        this.running = running;
        this.listener = listener;
    }

    /** Notes the index of a segment's frames, of which none is lost. */
    void note(ScannedIndex index) throws IOException {
        int segment = index.segmentNumber();
        long digest = SegmentDigests.of(index);
        digests.put(segment, digest);
        if (!gone.mayHaveSurplusEntries(segment)) return;
        for (IndexCheck.Run run : runsOf(segment)) { // which may be stale: no digest tells then
            CheckedRun checked = open(run).orElse(null);
            if (checked != null
                    && !checked.has(segment, digest)
                    && !bad.contains(run)
                    && !LiveEntries.areIn(checked, index)
                    && !isRewritten(segment)) {
                report(run, check.differenceOf(checked.segments(), segment));
            }
        }
    }

    private boolean isRewritten(int segment) throws IOException {
        return gone.isRewritten(files, files.segment(bucketId, segment));
    }

    /** Whether there is a run of a segment, good or bad: the segment needs no files then. */
    boolean covers(int segment) throws IOException {
        return !runsOf(segment).isEmpty();
    }

    /** Lets a run be the source of a segment's entries; false if none has the right ones. */
    boolean standFor(int segment) throws IOException {
        Long digest = digests.get(segment);
        if (digest == null) return false;
        for (IndexCheck.Run run : runsOf(segment)) {
            Optional<CheckedRun> found = open(run).filter(checked -> checked.has(segment, digest));
            if (found.isPresent()) {
                found.get().use(segment);
                return true;
            }
        }
        return false;
    }

    /** Reports each run that is bad, when all segments have been noted. */
    void compareAll() throws IOException {
        for (IndexCheck.Run run : check.runs()) {
            CheckedRun checked = open(run).orElse(null);
            for (int segment = run.firstSegment(); segment <= run.lastSegment(); segment++) {
                Long digest = digests.get(segment);
                if (checked != null
                        && digest != null
                        && !checked.has(segment, digest)
                        && !bad.contains(run)
                        && !gone.mayHaveSurplusEntries(segment)
                        && !isRewritten(segment)) {
                    report(run, check.differenceOf(checked.segments(), segment));
                    break;
                }
            }
        }
    }

    /** Runs of a segment: first those that are mapped, which a server may have deleted since. */
    private List<IndexCheck.Run> runsOf(int segment) throws IOException {
        return Stream.concat(seen.keySet().stream(), check.runs().stream())
                .filter(run -> run.firstSegment() <= segment && segment <= run.lastSegment())
                .distinct()
                .toList();
    }

    private Optional<CheckedRun> open(IndexCheck.Run run) throws IOException {
        Optional<CheckedRun> known = seen.get(run);
        if (known != null) return known;
        List<IndexCheck.Problem> problems = new ArrayList<>();
        known = Optional.ofNullable(check.open(run, sources, problems, listener::read));
        for (int i = 1;
                i < ATTEMPTS && running && !problems.stream().allMatch(IndexCheck.Problem::missing);
                i++) {
            problems.clear();
            known = Optional.ofNullable(check.open(run, sources, problems, _ -> {}));
        }
        for (IndexCheck.Problem problem : problems) {
            if (!problem.missing()) {
                report(run, problem);
            } else if (!running) { // its files are made one after the other
                listener.noted(
                        "the merged index %s has not been written yet; the server writes it at the next startup"
                                .formatted(files.describe(problem.path())));
            }
        }
        // A server may be about to finish it.
        if (known.isPresent() || !running || bad.contains(run)) seen.put(run, known);
        return known;
    }

    private void report(IndexCheck.Run run, IndexCheck.Problem problem) {
        bad.add(run);
        listener.found(IndexComparison.findingOf(files, problem));
        listener.badIndex(bucketId, run.firstSegment(), run.lastSegment());
    }
}
