package io.sierra.storage.check;

import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreCheckFinding.LostVersions;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.PartitionLogGap;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Collects the problems that a store check finds in a bucket's log, and works out which events were
 * lost in each corrupt range.
 */
final class LogFindingCollector {
    /** The number of streams that a finding names; further streams are only counted. */
    private static final int MAX_NAMED_STREAMS = 20;

    /** By partition, the number of lost events that are not attributed to a stream yet. */
    private final Map<Integer, Long> unnamedEvents = new HashMap<>();

    private final List<PendingFinding> findings = new ArrayList<>();
    private final Map<CorruptRange, PendingFinding> causes = new HashMap<>();
    private final StoreFiles files;
    private final int bucketId;

    /** A finding whose losses are not known until later entries have been read. */
    private static final class PendingFinding {
        final String file;
        final long location;
        final String problem;

        final List<Loss> losses = new ArrayList<>();
        final List<LostVersions> versions = new ArrayList<>();
        long moreStreams;

        PendingFinding(String file, long location, String problem) {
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

    LogFindingCollector(StoreFiles files, int bucketId) {
        this.files = files;
        this.bucketId = bucketId;
    }

    void onCorruption(CorruptRange corruption) {
        long head = FrameLocation.pack(corruption.segmentNumber(), 0);
        boolean continuesHeaderCorruption =
                corruption.start() == SegmentHeader.LENGTH_BYTES
                        && corruption.entryHeader() == null
                        && !findings.isEmpty()
                        && findings.getLast().location == head;
        long start = FrameLocation.pack(corruption.segmentNumber(), corruption.start());
        causes.put(
                corruption,
                continuesHeaderCorruption ? findings.getLast() : add(start, corruption.problem()));
    }

    /** Attributes the missing events to the last corrupt range before the gap, or to the gap. */
    void onGap(PartitionLogGap gap) {
        long first = gap.last().nextSequence();
        long end = gap.next().nextSequence();
        PendingFinding cause =
                end < first || gap.causes().isEmpty()
                        ? addAt(gap.location(), gap.misfit())
                        : Objects.requireNonNull(causes.get(gap.causes().getLast()));
        if (end >= first) {
            cause.losses.add(new Loss(gap.partitionId(), first, end));
            unnamedEvents.merge(gap.partitionId(), end - first, Long::sum);
        }
    }

    /** Records a problem with a frame whose checksums are valid. */
    void onProblem(FrameReader frame, String problem) {
        addAt(FrameLocation.pack(frame.segment().segmentNumber(), frame.fileOffset()), problem);
    }

    void onProblem(long location, String problem) {
        addAt(location, problem);
    }

    private PendingFinding addAt(long location, String problem) {
        return add(
                location,
                "%s at offset %d: %s"
                        .formatted(fileAt(location), FrameLocation.fileOffset(location), problem));
    }

    private PendingFinding add(long location, String problem) {
        findings.add(new PendingFinding(fileAt(location), location, problem));
        return findings.getLast();
    }

    private String fileAt(long location) {
        return files.describe(
                files.segmentId(bucketId, FrameLocation.segmentNumber(location)).dataFile());
    }

    /**
     * Attributes missing stream versions to a corrupt range. Call after the last log entry.
     *
     * @param accepted how many of the versions may be among the events accepted as lost
     * @param after the {@link FrameLocation} of the version before the gap, if there is one
     * @param before the location of the version after the gap
     * @return true if the partition has lost enough events between the two locations
     */
    boolean explains(LostVersions missing, long accepted, long after, long before) {
        int partitionId = missing.partitionId();
        long count = missing.endVersion() - missing.firstVersion() - accepted;
        long lost = 0;
        PendingFinding cause = null;
        for (PendingFinding finding : findings) {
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

    /** Returns all findings. Call after the last log entry. */
    List<StoreCheckFinding> end() {
        causes.forEach((corruption, finding) -> {
            // No later entry reveals the loss of a partition's last entry.
            CorruptRange.Header entry = corruption.entryHeader();
            if (entry != null && finding.losses.isEmpty()) {
                finding.losses.add(
                        new Loss(entry.partitionId(), entry.firstSequence(), entry.endSequence()));
            }
        });
        return findings.stream()
                .map(finding ->
                        new StoreCheckFinding(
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
