package io.sierra.storage.backup;

import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Erasures that later backups of a target know and the one that is restored does not: what was
 * erased since must not come back.
 *
 * <p>A store that was restored may have gone another way, and may be backed up into the same
 * target. Its orders name versions that are other events in this history, or that nobody has erased
 * in it. So only those backups count that go on from the restored one: they have the last event of
 * each of its partitions.
 */
final class LaterErasures {
    private final BackupTarget source;
    private final BackupManifest manifest;
    private final BackupListener listener;
    private final Erasures erasures = new Erasures();

    /** Orders among them, without their segments. */
    private final Set<Erasure> taken = new HashSet<>();

    /** Sequence of the last event in the restored backup, by partition id. */
    private final Map<Integer, Long> lastSequences = new HashMap<>();

    /** Results of the files that were read, by name: backups share most of them. */
    private final Map<String, Found> byFile = new HashMap<>();

    /** Place of an event. */
    private record Place(int partitionId, long sequence) {}

    /** Those parts of an event that tell it from others, and that no erasure changes. */
    private record Mark(long idHigh, long idLow, long timestampNanos, long streamVersion) {}

    /**
     * Contents of some segments.
     *
     * @param marks of the events at {@link #lastSequences}, by partition id
     */
    private record Found(Map<Place, Erasure> orders, Map<Integer, Mark> marks) {
        Found() {
            this(new HashMap<>(), new HashMap<>());
        }
    }

    /** Finds them. Only segments are read in which backups differ. */
    LaterErasures(BackupTarget source, BackupManifest manifest, BackupListener listener)
            throws IOException {
        this.source = source;
        this.manifest = manifest;
        this.listener = listener;
        manifest.partitions()
                .forEach(end -> lastSequences.put(end.partitionId(), end.lastSequence()));
        for (BackupManifest later : source.contents().readable()) {
            if (later.id().compareTo(manifest.id()) > 0) {
                takeFrom(later);
            }
        }
    }

    private void takeFrom(BackupManifest later) throws IOException {
        Found theirs = onlyIn(later, manifest);
        if (taken.containsAll(theirs.orders.values())) {
            return;
        }
        if (!goesOn(later, theirs.marks, onlyIn(manifest, later).marks)) {
            listener.ofAnotherHistory(later.id());
            return;
        }
        for (Erasure order : theirs.orders.values()) {
            if (taken.add(order)) {
                // Two histories that go on from this one give their orders the same numbers.
                erasures.add(order.withNumber(taken.size()));
            }
        }
    }

    /** Whether a backup has all that the restored one has, but for what damage has taken. */
    private boolean goesOn(
            BackupManifest later, Map<Integer, Mark> theirs, Map<Integer, Mark> ours) {
        Map<Integer, Long> ends = new HashMap<>();
        later.partitions().forEach(end -> ends.put(end.partitionId(), end.lastSequence()));
        boolean isShorter =
                lastSequences.entrySet().stream()
                        .anyMatch(last -> ends.getOrDefault(last.getKey(), -1L) < last.getValue());
        boolean hasOtherEvent =
                ours.entrySet().stream()
                        .anyMatch(our ->
                                !theirs.getOrDefault(our.getKey(), our.getValue())
                                        .equals(our.getValue()));
        return !hasOtherEvent && !(isShorter && later.damages().isEmpty());
    }

    /** Contents of the segments of a backup that another one does not have. */
    private Found onlyIn(BackupManifest backup, BackupManifest other) throws IOException {
        Set<String> shared =
                other.segments().stream().map(SegmentCopy::file).collect(Collectors.toSet());
        Found all = new Found();
        for (SegmentCopy copy : backup.segments()) {
            if (!shared.contains(copy.file()) && !copy.file().isEmpty()) {
                Found found = byFile.get(copy.file());
                if (found == null) {
                    found = read(copy);
                    byFile.put(copy.file(), found);
                }
                all.orders.putAll(found.orders);
                all.marks.putAll(found.marks);
            }
        }
        return all;
    }

    private Found read(SegmentCopy copy) throws IOException {
        Found found = new Found();
        if (source.lengthOf(copy.file()) < 0) {
            listener.damaged(
                    source.describe(copy) + " is missing: its orders to erase are not known");
            return found;
        }
        try (FrameWalk frames = source.walk(copy, idOf(copy))) {
            while (frames.nextValid()) {
                if (frames.frame().kind().hasEvents()) {
                    note(frames.frame(), found);
                }
            }
        }
        return found;
    }

    private void note(FrameReader frame, Found found) {
        int partitionId = frame.partitionId();
        Erasure order = Erasure.in(frame);
        if (order != null) {
            found.orders.put(new Place(partitionId, frame.firstSequence()), order.inSegment(0));
        }
        long last = lastSequences.getOrDefault(partitionId, -1L);
        if (frame.firstSequence() <= last && last < frame.endSequence()) {
            frame.moveToEvent((int) (last - frame.firstSequence()));
            found.marks.put(
                    partitionId,
                    new Mark(
                            frame.eventIdMostSignificantBits(),
                            frame.eventIdLeastSignificantBits(),
                            frame.timestampNanos(),
                            frame.streamVersion()));
        }
    }

    private SegmentId idOf(SegmentCopy copy) {
        return new SegmentId(
                copy.bucketId(), copy.segmentNumber(), SegmentId.saltOf(manifest.storeId()));
    }

    /** Number of erasures. */
    int count() {
        return erasures.count();
    }

    /** Writes a restored segment again if it has something of them; returns whether it had. */
    boolean applyTo(SegmentCopy copy, Device device, long nowNanos) throws IOException {
        if (erasures.isEmpty() || !copy.damages().isEmpty()) {
            return false;
        }
        SegmentId id = idOf(copy);
        SegmentEraser eraser = new SegmentEraser(id, erasures::concern, /* isDead= */ _ -> false);
        boolean isNeeded =
                eraser.isNeeded(device.openForReading(id.dataFile()), copy.lengthBytes());
        if (isNeeded) {
            String path = id.dataFile() + AtomicFile.TEMPORARY_SUFFIX;
            eraser.write(
                    device.openForReading(id.dataFile()),
                    copy.lengthBytes(),
                    nowNanos,
                    device,
                    path);
            eraser.verify(device.openForReading(path), copy.lengthBytes());
            device.rename(path, id.dataFile());
            device.syncDirectory(id.directory());
        }
        return isNeeded;
    }
}
