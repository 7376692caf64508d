package io.sierra.storage.backup;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.LaterExpiries.Snapshot;
import io.sierra.storage.backup.LaterExpiries.Tombstone;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.internal.SnapshotStreams;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Erasures that later backups of a target know and the one that is restored does not: what was
 * erased since must not come back.
 *
 * <p>A store that was restored may have gone another way, and may be backed up into the same
 * target. Its orders name versions that are other events in this history, or that nobody has erased
 * in it. So only those backups count that go on from the restored one: they have the last event of
 * each of its partitions. Where that one has expired, the last one before it has to do.
 */
final class LaterErasures {
    private static final String NOT_APPLIED = "; any tombstones there are not applied";

    private final BackupTarget source;
    private final BackupManifest manifest;
    private final BackupListener listener;
    private final Erasures erasures = new Erasures();
    private final LaterExpiries expiries;

    /** Orders among them, without their segments. */
    private final Set<Tombstone> taken = new HashSet<>();

    /** Sequence of the last event in the restored backup, by partition id. */
    private final Map<Integer, Long> lastSequences = new HashMap<>();

    /** Results of the files that were read, by name: backups share most of them. */
    private final Map<String, Found> byFile = new HashMap<>();

    /** Place of an event. */
    private record Place(int partitionId, long sequence) {
        static final Comparator<Place> ORDER =
                Comparator.comparingInt(Place::partitionId).thenComparingLong(Place::sequence);
    }

    /** An event and where it is. */
    private record Marked(Place place, int segmentNumber, Mark mark) {}

    /** Those parts of an event that tell it from others, and that no erasure changes. */
    private record Mark(long idHigh, long idLow, long timestampNanos, long streamVersion) {}

    /**
     * Contents of some segments.
     *
     * @param orders by partition, then sequence
     * @param firstSequences the lowest sequence of any entry, by partition id
     * @param marks of the last events up to {@link #lastSequences}, by partition id
     * @param snapshots the kinds of snapshot stored after the restored backup
     */
    private record Found(
            NavigableMap<Place, Tombstone> orders,
            Map<Integer, Long> firstSequences,
            Map<Integer, Marked> marks,
            Set<Snapshot> snapshots) {
        Found() {
            this(new TreeMap<>(Place.ORDER), new HashMap<>(), new HashMap<>(), new HashSet<>());
        }

        /** On a replica, an entry replaces the uncommitted ones from its sequence on. */
        void onEntry(int partitionId, long sequence) {
            firstSequences.merge(partitionId, sequence, Math::min);
            orders.subMap(new Place(partitionId, sequence), new Place(partitionId, Long.MAX_VALUE))
                    .clear();
        }
    }

    /** Finds them. Only segments are read in which backups differ. */
    LaterErasures(BackupTarget source, BackupManifest manifest, BackupListener listener)
            throws IOException {
        this.source = source;
        this.manifest = manifest;
        this.listener = listener;
        this.expiries = new LaterExpiries(listener);
        manifest.partitions()
                .forEach(end -> lastSequences.put(end.partitionId(), end.lastSequence()));
        BackupTarget.Contents contents = source.contents();
        contents.problems().forEach(problem -> listener.damaged(problem + NOT_APPLIED));
        for (BackupManifest later : contents.readable()) {
            if (later.id().compareTo(manifest.id()) > 0) {
                takeFrom(later);
            }
        }
    }

    private void takeFrom(BackupManifest later) throws IOException {
        Found theirs = onlyIn(later, manifest);
        boolean hasNewTombstones = !taken.containsAll(theirs.orders.values());
        if (!hasNewTombstones && (expiries.isEmpty() || theirs.snapshots.isEmpty())) {
            return;
        }
        if (!goesOn(later, theirs.marks, onlyIn(manifest, later).marks)) {
            if (hasNewTombstones) {
                listener.ofAnotherHistory(later.id());
            }
            return;
        }
        theirs.snapshots.forEach(expiries::add);
        for (Map.Entry<Place, Tombstone> entry : theirs.orders.entrySet()) {
            Tombstone tombstone = entry.getValue();
            if (!taken.add(tombstone)) {
                continue;
            }
            // Also for an erasure: a repair from this backup would bring the contents back.
            if (entry.getKey().sequence
                    > lastSequences.getOrDefault(entry.getKey().partitionId, -1L)) {
                expiries.add(tombstone);
            }
            if (tombstone.erasure().expiry() == null) {
                // Two histories that go on from this one give their orders the same numbers.
                erasures.add(tombstone.erasure().withNumber(taken.size()));
            }
        }
    }

    /** Whether a backup has all that the restored one has, but for what damage has taken. */
    private boolean goesOn(
            BackupManifest later, Map<Integer, Marked> theirs, Map<Integer, Marked> ours)
            throws IOException {
        Map<Integer, Long> ends = new HashMap<>();
        later.partitions().forEach(end -> ends.put(end.partitionId(), end.lastSequence()));
        boolean isShorter =
                lastSequences.entrySet().stream()
                        .anyMatch(last -> ends.getOrDefault(last.getKey(), -1L) < last.getValue());
        for (Marked their : theirs.values()) {
            Marked our = ours.get(their.place.partitionId);
            Mark mark = our != null && our.place.equals(their.place) ? our.mark : ourMarkAt(their);
            if (mark != null && !mark.equals(their.mark)) {
                return false;
            }
        }
        return !(isShorter && later.damages().isEmpty());
    }

    /** Mark of the restored event in the place of another one; null if there is none. */
    private @Nullable Mark ourMarkAt(Marked their) throws IOException {
        Place place = their.place;
        int bucketId = manifest.store().partitioning().bucketOf(place.partitionId);
        for (SegmentCopy copy : manifest.segments()) {
            if (copy.bucketId() == bucketId && copy.segmentNumber() == their.segmentNumber) {
                try (FrameWalk frames = source.walk(copy, idOf(copy))) {
                    FrameReader frame = frames.frame();
                    Mark last = null; // a later frame of a replica replaces an earlier one
                    while (frames.nextValid()) {
                        if (frame.kind().hasEvents()
                                && frame.partitionId() == place.partitionId
                                && frame.firstSequence() <= place.sequence
                                && place.sequence < frame.endSequence()) {
                            last = markOf(frame, place.sequence);
                        }
                    }
                    return last;
                }
            }
        }
        return null;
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
                found.firstSequences.forEach(all::onEntry);
                all.orders.putAll(found.orders);
                all.marks.putAll(found.marks);
                all.snapshots.addAll(found.snapshots);
            }
        }
        return all;
    }

    private Found read(SegmentCopy copy) throws IOException {
        Found found = new Found();
        if (source.lengthOf(copy.file()) < 0) {
            listener.damaged(
                    source.describe(copy) + " is missing: its tombstones cannot be applied");
            return found;
        }
        try (FrameWalk frames = source.walk(copy, idOf(copy))) {
            while (frames.next()) {
                DamagedRange damage = frames.damage();
                if (damage == null && frames.frame().kind().isLogEntry()) {
                    FrameReader entry = frames.frame();
                    found.onEntry(entry.partitionId(), entry.firstSequence());
                    if (entry.kind().hasEvents()) {
                        note(entry, found);
                    }
                } else if (damage != null && !manifest.segments().contains(copy)) {
                    listener.damaged(damage.problem() + NOT_APPLIED);
                }
            }
        }
        return found;
    }

    private void note(FrameReader frame, Found found) throws IOException {
        int partitionId = frame.partitionId();
        long last = lastSequences.getOrDefault(partitionId, -1L);
        boolean isRestored = frame.firstSequence() <= last;
        Erasure order = Erasure.in(frame);
        // Given again, the end of an earlier life would end the present one.
        if (order != null && !(isRestored && order.expiry() != null)) {
            found.orders.put(
                    new Place(partitionId, frame.firstSequence()),
                    Tombstone.of(order.inSegment(0), payloadOf(frame)));
        }
        if (!isRestored) {
            noteSnapshots(frame, found.snapshots);
        }
        if (isRestored) {
            long sequence = Math.min(last, frame.endSequence() - 1);
            found.marks.put(
                    partitionId,
                    new Marked(
                            new Place(partitionId, sequence),
                            frame.segment().segmentNumber(),
                            markOf(frame, sequence)));
        }
    }

    private static byte[] payloadOf(FrameReader tombstone) {
        tombstone.moveToEvent(0);
        byte[] payload = new byte[tombstone.payloadLengthBytes()];
        tombstone.copyPayload(payload, 0);
        return payload;
    }

    private static void noteSnapshots(FrameReader frame, Set<Snapshot> snapshots) {
        for (frame.rewindEvents(); frame.nextEvent(); ) {
            StreamId base = SnapshotStreams.baseOf(frame.streamId());
            if (base != null) {
                byte[] metadata = new byte[frame.metadataLengthBytes()];
                frame.copyMetadata(metadata, 0);
                SnapshotStreams.Header header = SnapshotStreams.headerOf(metadata);
                snapshots.add(
                        new Snapshot(
                                new RestoredStream(frame.partitionId(), base, frame.partitionKey()),
                                header == null ? TrimLimit.UNKNOWN_KIND : header.kind()));
            }
        }
    }

    private static Mark markOf(FrameReader frame, long sequence) {
        frame.moveToEvent((int) (sequence - frame.firstSequence()));
        return new Mark(
                frame.eventIdMostSignificantBits(),
                frame.eventIdLeastSignificantBits(),
                frame.timestampNanos(),
                frame.streamVersion());
    }

    private SegmentId idOf(SegmentCopy copy) {
        return new SegmentId(
                copy.bucketId(), copy.segmentNumber(), SegmentId.saltOf(manifest.storeId()));
    }

    /** The tombstones to store in the restored store. */
    LaterExpiries expiries() {
        return expiries;
    }

    /** Number of erasures. */
    int count() {
        return erasures.count();
    }

    /** Writes a restored segment again if it has something of them; returns whether it had. */
    boolean applyTo(SegmentCopy copy, Device device, long nowNanos) throws IOException {
        if (erasures.isEmpty()) {
            return false;
        }
        try {
            return rewrite(copy, device, nowNanos);
        } catch (CorruptSegmentException e) {
            if (copy.damages().isEmpty()) {
                throw e;
            }
            listener.skipped("cannot erase events from a corrupt file: " + e.getMessage());
            return false;
        }
    }

    private boolean rewrite(SegmentCopy copy, Device device, long nowNanos) throws IOException {
        SegmentId id = idOf(copy);
        SegmentEraser eraser = new SegmentEraser(id, erasures::concern, /* isDead= */ _ -> false);
        if (!copy.damages().isEmpty()) {
            var _ = eraser.passingDamage();
        }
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
