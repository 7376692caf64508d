package io.sierra.storage.check;

import io.sierra.storage.check.Finding.Kind;
import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.Finding.LostVersions;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.Gap;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Gathers what a walk finds wrong in a bucket, and attributes missing events and versions to the
 * damage that has taken them.
 */
final class LogCheck {
    /** Limit for each finding; further streams are counted. */
    private static final int MAX_NAMED_STREAMS = 20;

    /** Lost events of each partition that are not attributed to a stream yet. */
    private final Map<Integer, Long> unnamedEvents = new HashMap<>();

    private final List<OpenFinding> findings = new ArrayList<>();
    private final Map<DamagedRange, OpenFinding> causes = new HashMap<>();
    private final StoreFiles files;
    private final int bucketId;

    /** A finding whose losses are not known before later entries have been seen. */
    private static final class OpenFinding {
        final String file;
        final long location;
        final String problem;

        final List<Loss> losses = new ArrayList<>();
        final List<LostVersions> versions = new ArrayList<>();
        long moreStreams;

        OpenFinding(String file, long location, String problem) {
            this.file = file;
            this.location = location;
            this.problem = problem;
        }

        boolean isBetween(long after, long before) {
            return location > after && location <= before;
        }

        long eventsLostOf(int partitionId) {
            return losses.stream()
                    .filter(loss -> loss.partitionId() == partitionId)
                    .mapToLong(loss -> loss.endSequence() - loss.firstSequence())
                    .sum();
        }

        void addVersions(LostVersions lost) {
            if (versions.size() < MAX_NAMED_STREAMS) {
                versions.add(lost);
            } else {
                moreStreams++;
            }
        }
    }

    LogCheck(StoreFiles files, int bucketId) {
        this.files = files;
        this.bucketId = bucketId;
    }

    void onDamage(DamagedRange damage) {
        long head = FrameLocation.pack(damage.segmentNumber(), 0);
        boolean goesOnFromHeader =
                damage.start() == SegmentHeader.LENGTH_BYTES
                        && damage.entry() == null
                        && !findings.isEmpty()
                        && findings.getLast().location == head;
        causes.put(
                damage,
                goesOnFromHeader
                        ? findings.getLast()
                        : add(
                                FrameLocation.pack(damage.segmentNumber(), damage.start()),
                                damage.problem()));
    }

    /** Attributes the missing events to the last damage before the gap, or to the gap itself. */
    void onGap(Gap gap) {
        long first = gap.last().nextSequence();
        long end = gap.next().nextSequence();
        OpenFinding cause =
                end < first || gap.causes().isEmpty()
                        ? addAt(gap.location(), gap.misfit())
                        : Objects.requireNonNull(causes.get(gap.causes().getLast()));
        if (end >= first) {
            cause.losses.add(new Loss(gap.partitionId(), first, end));
            unnamedEvents.merge(gap.partitionId(), end - first, Long::sum);
        }
    }

    /** Something is wrong with a valid frame. */
    void onProblem(FrameReader frame, String problem) {
        addAt(FrameLocation.pack(frame.segment().segmentNumber(), frame.fileOffset()), problem);
    }

    /** The same for the frame at a {@link FrameLocation}. */
    void onProblem(long location, String problem) {
        addAt(location, problem);
    }

    private OpenFinding addAt(long location, String problem) {
        return add(
                location,
                "%s at offset %d: %s"
                        .formatted(fileAt(location), FrameLocation.fileOffset(location), problem));
    }

    private OpenFinding add(long location, String problem) {
        findings.add(new OpenFinding(fileAt(location), location, problem));
        return findings.getLast();
    }

    private String fileAt(long location) {
        return files.describe(
                files.segment(bucketId, FrameLocation.segmentNumber(location)).dataFile());
    }

    /**
     * Attributes missing versions of a stream to a damage, when the last entry has been seen.
     *
     * @param accepted number of them that may be among events whose loss was accepted
     * @param after {@link FrameLocation} of the version before them, if there is one
     * @param before that of the version after them
     * @return whether enough events of the partition are lost between the two
     */
    boolean explains(LostVersions missing, long accepted, long after, long before) {
        int partitionId = missing.partitionId();
        long count = missing.endVersion() - missing.firstVersion() - accepted;
        long lost = 0;
        OpenFinding cause = null;
        for (OpenFinding finding : findings) {
            if (finding.isBetween(after, before) && finding.eventsLostOf(partitionId) > 0) {
                lost += finding.eventsLostOf(partitionId);
                cause = finding;
            }
        }
        long unnamed = unnamedEvents.getOrDefault(partitionId, 0L);
        if (cause == null || count > lost || count > unnamed) {
            return false;
        }
        unnamedEvents.put(partitionId, unnamed - count);
        cause.addVersions(missing);
        return true;
    }

    /** All findings, when the last entry has been seen. */
    List<Finding> end() {
        causes.forEach((damage, finding) -> {
            // The loss of a partition's last entry shows in no later one.
            DamagedRange.Header entry = damage.entry();
            if (entry != null && finding.losses.isEmpty()) {
                finding.losses.add(
                        new Loss(entry.partitionId(), entry.firstSequence(), entry.endSequence()));
            }
        });
        return findings.stream()
                .map(finding ->
                        new Finding(
                                Kind.DATA,
                                finding.file,
                                FrameLocation.fileOffset(finding.location),
                                finding.problem,
                                finding.losses,
                                finding.versions,
                                finding.moreStreams))
                .toList();
    }
}
