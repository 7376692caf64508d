package io.sierra.storage.check;

import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.MergedIndexView;
import io.sierra.storage.index.SegmentIndexDigests;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.index.StaleIndexCheck;
import io.sierra.storage.index.TemporarySegmentIndex;
import io.sierra.storage.index.VerifiedMergedIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that a bucket's merged indexes (runs), each of which covers several segments, match the
 * events in those segments. The comparison uses {@link SegmentIndexDigests}.
 */
final class MergedIndexVerifier {
    /** Attempts to open a merged index that seems corrupt, as a server may be replacing it. */
    private static final int ATTEMPTS = 3;

    private final StoreFiles files;
    private final int bucketId;
    private final IndexCheck check;
    private final MergedIndexView sources;
    private final ExpiredEventTracker gone;
    private final boolean running;
    private final StoreCheckListener listener;

    /** The digests of the segments that have lost no entries. */
    private final Map<Integer, Long> digests = new HashMap<>();

    /** The merged indexes opened so far; the value is empty if corrupt or incomplete. */
    private final Map<SegmentRange, Optional<VerifiedMergedIndex>> seen = new HashMap<>();

    /** The merged indexes that were reported as corrupt. */
    private final Set<SegmentRange> bad = new HashSet<>();

    /** Adds valid runs to {@code sources}. A {@code running} server may merge and delete runs. */
    MergedIndexVerifier(
            StoreFiles files,
            int bucketId,
            IndexCheck check,
            MergedIndexView sources,
            ExpiredEventTracker gone,
            boolean running,
            StoreCheckListener listener) {
        this.files = files;
        this.bucketId = bucketId;
        this.check = check;
        this.sources = sources;
        this.gone = gone;
        this.running = running;
        this.listener = listener;
    }

    /** Records the digest of an intact segment, from the index built from its frames. */
    void note(TemporarySegmentIndex index) throws IOException {
        int segment = index.segmentNumber();
        long digest = SegmentIndexDigests.of(index);
        digests.put(segment, digest);
        if (!gone.mayHaveSurplusEntries(segment)) return;
        for (SegmentRange run : runsOf(segment)) { // digests cannot validate a stale run
            VerifiedMergedIndex checked = open(run).orElse(null);
            if (checked != null
                    && !checked.matchesDigest(segment, digest)
                    && !bad.contains(run)
                    && !StaleIndexCheck.coversAllEntries(checked, index)
                    && !isRewritten(segment)) {
                report(run, check.mismatchProblem(checked.segments(), segment));
            }
        }
    }

    private boolean isRewritten(int segment) throws IOException {
        return gone.isRewritten(files, files.segmentId(bucketId, segment));
    }

    /** Returns true if a run, valid or not, covers the segment, which then needs no index files. */
    boolean covers(int segment) throws IOException {
        return !runsOf(segment).isEmpty();
    }

    /** Uses a matching run as the source of a segment's entries; returns false if there is none. */
    boolean useRunFor(int segment) throws IOException {
        Long digest = digests.get(segment);
        if (digest == null) return false;
        for (SegmentRange run : runsOf(segment)) {
            Optional<VerifiedMergedIndex> found =
                    open(run).filter(checked -> checked.matchesDigest(segment, digest));
            if (found.isPresent()) {
                found.get().includeSegment(segment);
                return true;
            }
        }
        return false;
    }

    /** Reports every run that differs from the frames. Call after all segments were recorded. */
    void compareAll() throws IOException {
        for (SegmentRange run : check.mergedIndexRanges()) {
            VerifiedMergedIndex checked = open(run).orElse(null);
            for (int segment = run.first(); segment <= run.last(); segment++) {
                Long digest = digests.get(segment);
                if (checked != null
                        && digest != null
                        && !checked.matchesDigest(segment, digest)
                        && !bad.contains(run)
                        && !gone.mayHaveSurplusEntries(segment)
                        && !isRewritten(segment)) {
                    report(run, check.mismatchProblem(checked.segments(), segment));
                    break;
                }
            }
        }
    }

    /** Returns a segment's runs, first those already mapped, which a server may have deleted. */
    private List<SegmentRange> runsOf(int segment) throws IOException {
        return Stream.concat(seen.keySet().stream(), check.mergedIndexRanges().stream())
                .filter(run -> run.contains(segment))
                .distinct()
                .toList();
    }

    private Optional<VerifiedMergedIndex> open(SegmentRange run) throws IOException {
        Optional<VerifiedMergedIndex> known = seen.get(run);
        if (known != null) return known;
        List<IndexCheck.Problem> problems = new ArrayList<>();
        known =
                Optional.ofNullable(
                        check.openAndVerify(run, sources, problems, listener::onBytesRead));
        for (int i = 1;
                i < ATTEMPTS && running && !problems.stream().allMatch(IndexCheck.Problem::missing);
                i++) {
            problems.clear();
            known = Optional.ofNullable(check.openAndVerify(run, sources, problems, _ -> {}));
        }
        for (IndexCheck.Problem problem : problems) {
            if (!problem.missing()) {
                report(run, problem);
            } else if (!running) { // a run's files are written one by one
                listener.onNote(
                        "the merged index %s has not been written yet; the server writes it at the next startup"
                                .formatted(files.describe(problem.path())));
            }
        }
        // Do not cache an incomplete run, which a running server may be about to finish.
        if (known.isPresent() || !running || bad.contains(run)) seen.put(run, known);
        return known;
    }

    private void report(SegmentRange run, IndexCheck.Problem problem) {
        bad.add(run);
        listener.onFinding(SegmentIndexVerifier.findingOf(files, problem));
        listener.onCorruptIndex(bucketId, run.first(), run.last());
    }
}
