package io.sierra.storage.backup;

import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupCut.CutSegment;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Makes one backup of a store, whether a server has it open or not: a {@link BackupCut} of it.
 *
 * <pre>
 * the target has of a segment                 decision
 * a file that a manifest notes as undamaged   used, if its length is as noted; nothing is read
 * a file that no manifest notes               left by a backup that was interrupted: read, and used
 *                                             if all verifies
 * none, or one that is not as noted           copied, verified, synced, given its name
 * </pre>
 *
 * <p>A copy that does not verify gets another name than a good one would have, so it never takes
 * the place of a good one and is never used again. The manifest comes last: until it is there, the
 * backup does not exist, and earlier ones are unchanged.
 */
public final class Backup {
    /** Room left for manifests, and for the target's file system. */
    private static final long RESERVED_BYTES = 1 << 20;

    /** Cuts after which a store counts as one whose files never stand still for long enough. */
    private static final int MAX_CUTS = 20;

    private final StoreFiles store;
    private final BackupTarget target;
    private final BackupListener listener;
    private final InstantSource clock;
    private final SegmentCopier copier;
    private final Map<String, SegmentCopy> undamaged = new HashMap<>();

    /** Last segment of the cut, by bucket. */
    private final Map<Integer, CutSegment> lastSegments = new HashMap<>();

    /** Time of each segment's last rewrite, as it was before the cut. */
    private final Map<SegmentId, Long> rewrittenNanos = new HashMap<>();

    private long copiedBytes;
    private int copiedFiles;

    private Backup(
            StoreFiles store, BackupTarget target, BackupListener listener, InstantSource clock) {
        this.store = store;
        this.target = target;
        this.listener = listener;
        this.clock = clock;
        this.copier = new SegmentCopier(listener::read);
    }

    /**
     * Result of a backup.
     *
     * @param copiedFiles segments that were not in the target yet
     * @param copiedBytes length of these
     */
    public record Result(BackupManifest manifest, int copiedFiles, long copiedBytes) {}

    /**
     * Makes a backup.
     *
     * @param target of this store, with its lock
     * @throws IOException if the target has not enough room, or cannot be written; nothing that was
     *     there before is changed
     */
    public static Result make(
            StoreFiles store, BackupTarget target, BackupListener listener, InstantSource clock)
            throws IOException {
        return new Backup(store, target, listener, clock).make();
    }

    private Result make() throws IOException {
        Instant start = clock.instant();
        for (BackupManifest manifest : target.contents().readable()) {
            manifest.segments().stream()
                    .filter(copy -> copy.damages().isEmpty())
                    .forEach(copy -> undamaged.put(copy.file(), copy));
        }
        for (int cuts = 1; ; cuts++) {
            try {
                return makeOfCut(start);
            } catch (RewrittenException e) {
                if (cuts == MAX_CUTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * A segment was written again after the cut. It may lack events whose order to expire is not in
     * the cut, and the last versions of streams whose later events are not.
     */
    private static final class RewrittenException extends IOException {
        private static final long serialVersionUID = 1;

        RewrittenException(String file) {
            super(
                    file
                            + " was written again during the backup, as others were in %d attempts before: raise erase.delay_ms"
                                    .formatted(MAX_CUTS - 1));
        }
    }

    private void noteRewrites() throws IOException {
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            for (SegmentFile file : store.segments(bucketId)) {
                rewrittenNanos.put(file.id(), rewrittenNanosOf(file.id()));
            }
        }
    }

    private long rewrittenNanosOf(SegmentId id) {
        try {
            return store.erasedNanos(id);
        } catch (IOException _) { // copying meets the same, and reports it
            return 0;
        }
    }

    /** Requires the file of the cut; to be called once it is open, as it cannot change then. */
    private void requireNotRewritten(SegmentId id) throws IOException {
        long nanos = rewrittenNanosOf(id);
        if (nanos != 0
                && nanos != rewrittenNanos.getOrDefault(id, 0L)
                && metaNow().features().contains(Features.EXPIRED)) {
            throw new RewrittenException(store.describe(id.dataFile()));
        }
    }

    /** Settings with the features that a server has added since the store was opened here. */
    private MetaFile metaNow() throws IOException {
        return MetaFile.readIfUndamaged(store.device()).orElse(store.meta());
    }

    private Result makeOfCut(Instant start) throws IOException {
        noteRewrites();
        BackupCut cut = BackupCut.of(store);
        cut.segments()
                .forEach(segment -> lastSegments.put(segment.file().id().bucketId(), segment));
        requireRoom(cut);
        reportPartitionsOutOfService();
        List<SegmentCopy> copies = new ArrayList<>();
        for (CutSegment segment : cut.segments()) {
            SegmentCopy copy = copyOf(segment);
            copies.add(copy);
            if (copy.damages().isEmpty()) {
                undamaged.put(copy.file(), copy); // for the next cut
            }
        }
        for (int bucketId : new TreeSet<>(copies.stream().map(SegmentCopy::bucketId).toList())) {
            target.device().syncDirectory(target.segmentsDirectory(bucketId));
        }
        BackupManifest manifest =
                BackupManifest.of(
                        target.nextId(start),
                        metaNow(),
                        clock.instant().toString(),
                        cut.isOfOneInstant(),
                        copies,
                        cut.partitions());
        target.write(manifest);
        return new Result(manifest, copiedFiles, copiedBytes);
    }

    private void requireRoom(BackupCut cut) throws IOException {
        long needed = 0;
        for (CutSegment segment : cut.segments()) {
            if (target.lengthOf(pathOf(segment)) != segment.end()) {
                needed += packedBytes(segment).orElse(segment.end());
            }
        }
        listener.planned(needed);
        long usable = target.device().usableBytes();
        if (needed + RESERVED_BYTES > usable) {
            throw new IOException(
                    "%s has not enough room: the backup needs %,d bytes and %,d are left"
                            .formatted(
                                    target.device().describe(""), needed + RESERVED_BYTES, usable));
        }
    }

    /** Path of the copy that the target has, else of the one that would be made. */
    private String pathOf(CutSegment segment) throws IOException {
        String plain = pathOf(target, segment.file().id(), segment.identity());
        String packed = plain.replace(".evts", BackupTarget.PACKED_SUFFIX);
        if (segment.file().kind() == Kind.OPEN || target.device().exists(plain)) {
            return plain;
        }
        return target.device().exists(packed) || packedBytes(segment).isPresent() ? packed : plain;
    }

    /** Length of a segment's file if it is packed and can be copied as it is. */
    private OptionalLong packedBytes(CutSegment segment) throws IOException {
        try (DeviceFile source = store.device().openForReading(segment.file().id().dataFile())) {
            return staysPacked(segment, source)
                    ? OptionalLong.of(source.stored().size())
                    : OptionalLong.empty();
        } catch (NoSuchFileException | FileNotFoundException _) {
            return OptionalLong.empty();
        }
    }

    /** Not the last segment of a bucket in the backup: a restored store appends to that one. */
    private boolean staysPacked(CutSegment segment, DeviceFile source) throws IOException {
        return source.isPacked()
                && BackupTarget.logBytes(source) == segment.end()
                && !segment.equals(lastSegments.get(segment.file().id().bucketId()));
    }

    /** Path in a target of the segment with this identity. */
    static String pathOf(BackupTarget target, SegmentId id, String identity) throws IOException {
        return "%s/%010d-%s.evts"
                .formatted(target.segmentsDirectory(id.bucketId()), id.segmentNumber(), identity);
    }

    private SegmentCopy copyOf(CutSegment segment) throws IOException {
        String path = pathOf(segment);
        long length = target.lengthOf(path);
        SegmentCopy noted = undamaged.get(path);
        if (noted != null && length == noted.lengthBytes()) {
            reportDamage(segment);
            return noted;
        }
        if (noted == null && length == segment.end()) {
            Optional<SegmentCopy> found = leftBehind(segment, path);
            if (found.isPresent()) {
                reportDamage(segment);
                return found.get();
            }
        }
        if (segment.file().kind() == Kind.MISSING) {
            return missing(segment);
        }
        try {
            return copy(segment, path);
        } catch (NoSuchFileException | FileNotFoundException _) {
            return missing(segment);
        }
    }

    /** Reports them all: their damage may be where nothing is read, as the target has it. */
    private void reportPartitionsOutOfService() throws IOException {
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            store.damageNotes(bucketId)
                    .forEach((partitionId, damage) ->
                            listener.damaged(
                                    "partition %d is out of service: %s"
                                            .formatted(partitionId, damage)));
        }
    }

    /** Reports what is damaged here, though the target has it undamaged. */
    private void reportDamage(CutSegment segment) {
        segment.damages().forEach(damage -> listener.damaged(damage.problem()));
        if (segment.file().kind() == Kind.MISSING) {
            listener.damaged(store.describe(segment.file().id().dataFile()) + " is missing");
        }
    }

    private Optional<SegmentCopy> leftBehind(CutSegment segment, String path) throws IOException {
        if (!damagesOf(segment, path).isEmpty()) {
            return Optional.empty();
        }
        try (DeviceFile file = target.device().openForReading(path)) {
            return Optional.of(noted(segment, path, copier.checksum(file), List.of()));
        }
    }

    private SegmentCopy missing(CutSegment segment) {
        SegmentId id = segment.file().id();
        String problem = store.describe(id.dataFile()) + " is missing";
        listener.damaged(problem);
        return new SegmentCopy(id.bucketId(), id.segmentNumber(), "", 0, "", List.of(problem));
    }

    private SegmentCopy copy(CutSegment segment, String path) throws IOException {
        Device device = target.device();
        String temporaryPath = path + AtomicFile.TEMPORARY_SUFFIX;
        SegmentCopier.Copied copied;
        long length;
        boolean isPacked;
        try (DeviceFile source = store.device().openForReading(segment.file().id().dataFile())) {
            requireNotRewritten(segment.file().id());
            isPacked = staysPacked(segment, source);
            length = isPacked ? source.stored().size() : segment.end();
            copied =
                    copier.copy(isPacked ? source.stored() : source, length, device, temporaryPath);
        }
        Set<String> found = new LinkedHashSet<>(copied.problems());
        found.addAll(damagesOf(segment, temporaryPath));
        segment.damages().forEach(damage -> found.add(damage.problem())); // such as a cut-off end
        List<String> damages = List.copyOf(found);
        damages.forEach(listener::damaged);
        // An erasure may have packed the segment since its path was chosen.
        String name =
                pathOf(target, segment.file().id(), segment.identity())
                        .replace(
                                ".evts",
                                (damages.isEmpty()
                                                ? ""
                                                : "-damaged-" + copied.sha256().substring(0, 8))
                                        + (isPacked ? BackupTarget.PACKED_SUFFIX : ".evts"));
        device.rename(temporaryPath, name);
        copiedFiles++;
        copiedBytes += length;
        return noted(segment, name, copied.sha256(), damages);
    }

    private List<String> damagesOf(CutSegment segment, String path) throws IOException {
        SegmentId id = segment.file().id();
        return SegmentCopier.verify(
                target.device(), path, id, store.describe(id.dataFile()), segment.end());
    }

    private static SegmentCopy noted(
            CutSegment segment, String path, String sha256, List<String> damages) {
        SegmentId id = segment.file().id();
        return new SegmentCopy(
                id.bucketId(), id.segmentNumber(), path, segment.end(), sha256, damages);
    }
}
