package io.sierra.storage.check;

import io.sierra.storage.check.Damage.LostFrame;
import io.sierra.storage.check.Finding.Kind;
import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.Finding.LostVersions;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the logs of a bucket's partitions through all segments: index, sequence, term and chain
 * of each entry, and what the checkpoints say. Missing entries are attributed to the damage that
 * was met on the way, if there was any.
 */
final class LogCheck {
    /** Limit for each finding; further streams are counted. */
    private static final int MAX_NAMED_STREAMS = 20;

    private static final int ANY_PARTITION = -1;

    private final Map<Integer, PartitionState<LogFollower.Entry>> states = new HashMap<>();

    /** Lost events of each partition that are not attributed to a stream yet. */
    private final Map<Integer, Long> unnamedEvents = new HashMap<>();

    private final List<OpenFinding> findings = new ArrayList<>();
    private final Set<Integer> outOfService = new HashSet<>();
    private boolean adoptsNextCheckpoint;

    /** A finding whose losses are not known before later entries have been seen. */
    private static final class OpenFinding {
        final String file;
        final long location;
        final String problem;

        /** Partition whose entries it may have taken, or {@link #ANY_PARTITION}. */
        final int partitionId;

        final @Nullable LostFrame header;
        final List<Loss> losses = new ArrayList<>();
        final List<LostVersions> versions = new ArrayList<>();
        long moreStreams;

        OpenFinding(String file, long location, String problem, int partitionId) {
            this.file = file;
            this.location = location;
            this.problem = problem;
            this.partitionId = partitionId;
            this.header = null;
        }

        /** If the header of a damaged frame can be read, only this frame was there. */
        OpenFinding(String file, long location, Damage damage) {
            this.file = file;
            this.location = location;
            this.problem = damage.problem();
            this.header = damage.header();
            this.partitionId = header == null ? ANY_PARTITION : header.partitionId();
        }

        boolean mayHold(int id) {
            return partitionId == ANY_PARTITION || partitionId == id;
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

    /** Takes the entries that are part of the log of a partition, in their order. */
    interface Entries {
        /** An entry of this partition is confirmed. */
        void confirmed(int partitionId, LogFollower.Entry entry);
    }

    LogCheck(List<Integer> partitionIds, Entries entries) {
        partitionIds.forEach(id ->
                states.put(id, new PartitionState<>(id, entry -> entries.confirmed(id, entry))));
    }

    /** Damage in a segment. */
    void onDamage(String file, int segment, Damage damage) {
        long location = locationOf(segment, damage.start());
        if (goesOnFromHeader(location, damage)) {
            return;
        }
        findings.add(new OpenFinding(file, location, damage));
    }

    /** Whether the damage begins right after a bad header, and so is the same damage. */
    private boolean goesOnFromHeader(long location, Damage damage) {
        return damage.start() == SegmentHeader.LENGTH_BYTES
                && damage.header() == null
                && !findings.isEmpty()
                && findings.getLast().location
                        == locationOf(FrameLocation.segmentNumber(location), 0);
    }

    /** Something is wrong with a segment as a whole, or with its beginning. */
    void onBadSegment(String file, int segment, String problem) {
        findings.add(new OpenFinding(file, locationOf(segment, 0), problem, ANY_PARTITION));
    }

    /** Skips all entries before the first segment that will be seen. */
    void adoptNextCheckpoint() {
        adoptsNextCheckpoint = true;
    }

    /** The beginning of a segment. */
    void onCheckpoint(String file, int segment, FrameReader frame) {
        long location = locationOf(segment, frame.fileOffset());
        if (adoptsNextCheckpoint) {
            adoptsNextCheckpoint = false;
            frame.checkpoint().forEach(position -> adopt(position, location));
            return;
        }
        Set<Integer> named = new HashSet<>();
        for (Checkpoint.Position position : frame.checkpoint()) {
            named.add(position.partitionId());
            onPosition(file, location, position);
        }
        states.forEach((id, state) -> {
            if (!state.isEmpty() && !named.contains(id) && !outOfService.contains(id)) {
                String problem = "partition %d has entries but no position".formatted(id);
                add(file, location, problem, id, null);
            }
        });
    }

    private void adopt(Checkpoint.Position position, long location) {
        PartitionState<LogFollower.Entry> state = states.get(position.partitionId());
        if (state != null) {
            state.moveTo(position, location);
        }
        if (position.damaged()) {
            outOfService.add(position.partitionId()); // known already
        }
    }

    private void onPosition(String file, long location, Checkpoint.Position position) {
        PartitionState<LogFollower.Entry> state = states.get(position.partitionId());
        if (state == null) {
            String problem = "partition %d is not in this bucket".formatted(position.partitionId());
            add(file, location, problem, position.partitionId(), null);
            return;
        }
        if (position.damaged()) {
            noteOutOfService(file, location, position.partitionId());
            return; // its position is where its loss was noticed
        }
        String misfit = state.misfitOf(position);
        if (misfit != null) {
            Loss loss = state.lossBefore(position.nextSequence());
            add(file, location, misfit, position.partitionId(), loss);
        }
        state.moveTo(position, location);
    }

    /**
     * Ends a segment after its last entry: now its confirmed entries are known.
     *
     * @param next checkpoint after it; null if there is none or if it cannot be read
     */
    void endSegment(@Nullable List<Checkpoint.Position> next) {
        if (next == null) {
            states.values().forEach(state -> state.endAt(null));
            return;
        }
        Map<Integer, Checkpoint.Position> ends = new HashMap<>();
        next.forEach(position -> ends.put(position.partitionId(), position));
        states.forEach(
                (id, state) -> state.endAt(ends.getOrDefault(id, Checkpoint.Position.none(id))));
    }

    private void noteOutOfService(String file, long location, int partitionId) {
        if (outOfService.add(partitionId) && !isDamaged(partitionId)) {
            String problem =
                    "partition %d is out of service: it has lost entries in an older segment"
                            .formatted(partitionId);
            findings.add(new OpenFinding(file, location, at(file, location, problem), partitionId));
        }
    }

    /**
     * Takes the next log entry in the file.
     *
     * @param kept part of it that is held until it is confirmed
     * @return whether it fits
     */
    boolean onEntry(String file, int segment, FrameReader entry, LogFollower.Entry kept) {
        long location = locationOf(segment, entry.fileOffset());
        PartitionState<LogFollower.Entry> state = states.get(entry.partitionId());
        if (state == null) {
            String problem = "partition %d is not in this bucket".formatted(entry.partitionId());
            add(file, location, problem, entry.partitionId(), null);
            return false;
        }
        String misfit = state.misfitOf(entry);
        if (misfit != null) {
            Loss loss = state.lossBefore(entry.firstSequence());
            add(file, location, misfit + ": entries are missing", entry.partitionId(), loss);
        }
        state.moveBehind(entry, kept, location);
        return misfit == null;
    }

    /** Attributes a loss to the last damage after the partition's last entry, or to itself. */
    private void add(
            String file, long location, String problem, int partitionId, @Nullable Loss loss) {
        OpenFinding cause = loss == null ? null : causeOf(loss, location);
        if (cause == null) {
            cause = new OpenFinding(file, location, at(file, location, problem), partitionId);
            findings.add(cause);
        }
        if (loss != null) {
            cause.losses.add(loss);
            unnamedEvents.merge(
                    loss.partitionId(), loss.endSequence() - loss.firstSequence(), Long::sum);
        }
    }

    private @Nullable OpenFinding causeOf(Loss loss, long before) {
        PartitionState<LogFollower.Entry> state = states.get(loss.partitionId());
        long after = state == null ? FrameLocation.NONE : state.lastLocation();
        for (OpenFinding finding : findings.reversed()) {
            if (finding.isBetween(after, before) && finding.mayHold(loss.partitionId())) {
                return finding;
            }
        }
        return null;
    }

    /** Whether a damage that has been met has taken entries of a partition, or may have. */
    boolean isDamaged(int partitionId) {
        PartitionState<LogFollower.Entry> state = states.get(partitionId);
        long after = state == null ? FrameLocation.NONE : state.lastLocation();
        return findings.stream()
                .anyMatch(finding ->
                        finding.losses.stream().anyMatch(loss -> loss.partitionId() == partitionId)
                                || (finding.location > after && finding.mayHold(partitionId)));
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
        List<Finding> ended = new ArrayList<>();
        for (OpenFinding finding : findings) {
            addLossOfHeader(finding);
            ended.add(
                    new Finding(
                            Kind.DATA,
                            finding.file,
                            FrameLocation.fileOffset(finding.location),
                            finding.problem,
                            finding.losses,
                            finding.versions,
                            finding.moreStreams));
        }
        return ended;
    }

    /** Adds a partition's last entry if it is lost: no later entry shows that loss. */
    private static void addLossOfHeader(OpenFinding finding) {
        LostFrame header = finding.header;
        if (header != null
                && finding.losses.stream()
                        .noneMatch(l -> l.partitionId() == header.partitionId())) {
            finding.losses.add(
                    new Loss(header.partitionId(), header.firstSequence(), header.endSequence()));
        }
    }

    private static long locationOf(int segment, long fileOffset) {
        return FrameLocation.pack(segment, fileOffset & -FrameLocation.ALIGNMENT_BYTES);
    }

    private static String at(String file, long location, String problem) {
        return "%s at offset %d: %s".formatted(file, FrameLocation.fileOffset(location), problem);
    }
}
