package io.sierra.storage.backup;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.age.ClockWatch;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.bucket.Reindex;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Creates a store from a backup. Checksums are verified while the files are copied, and the indexes
 * of sealed segments are rebuilt from the frames. {@code meta.json} is written last, so no server
 * accepts an incomplete restore as a store.
 */
public final class Restore {
    /** Files that a fresh file system or a lock attempt leaves in an otherwise empty directory. */
    private static final Set<String> IGNORED_FILES = Set.of("lost+found", "LOCK");

    /** For the disk space estimate: indexes are usually smaller than half of the data. */
    private static final long INDEX_DIVISOR = 2;

    private final BackupTarget source;

    private final Device device;
    private final BackupListener listener;
    private final SegmentCopier copier;
    private final long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
    private final LaterDeletions deletions;

    /** Includes the deltas once they are applied. */
    private BackupManifest manifest;

    private MetaFile store;

    private Restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            LaterDeletions deletions) {
        this.deletions = deletions;
        this.source = source;
        this.manifest = manifest;
        this.store = manifest.store();
        this.device = device;
        this.listener = listener;
        this.copier = new SegmentCopier(listener::read);
    }

    /** Opens and locks the directory to restore into; throws if it is not empty or is locked. */
    public static Device openEmpty(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
                for (Path entry : entries) {
                    if (!IGNORED_FILES.contains(String.valueOf(entry.getFileName()))) {
                        throw new IOException(
                                directory
                                        + " is not empty: specify an empty or new directory, or"
                                        + " delete the files that an interrupted restore left"
                                        + " there");
                    }
                }
            }
        }
        Device device = FileDevice.open(directory);
        try {
            device.lock();
            return device;
        } catch (IOException e) {
            device.close();
            throw e;
        }
    }

    /**
     * Restores a backup and applies the deletions found in later backups.
     *
     * @param device an empty, locked directory
     * @return the reason for each partition that is offline because the backed-up store was corrupt
     * @throws IOException listing all missing or corrupt files of the backup; the device is then
     *     emptied again as far as possible
     */
    public static Map<Integer, String> restore(
            BackupTarget source, BackupManifest manifest, Device device, BackupListener listener)
            throws IOException {
        return restore(source, manifest, device, listener, /* skipLaterDeletions= */ false);
    }

    /**
     * Restores a backup, optionally without applying later deletions.
     *
     * @param skipLaterDeletions true to also restore events that a later backup of the same history
     *     in this target shows to be erased or expired
     */
    public static Map<Integer, String> restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            boolean skipLaterDeletions)
            throws IOException {
        return restore(
                        source,
                        manifest,
                        device,
                        listener,
                        skipLaterDeletions ? LaterDeletions.NONE : LaterDeletions.ALL,
                        Instant.EPOCH)
                .offlineReasons();
    }

    /** The restored contents, and the reason for each partition that is offline. */
    @Internal
    public record Result(BackupManifest manifest, Map<Integer, String> offlineReasons) {}

    /** Restores a backup and its deltas up to a time, and applies the selected later deletions. */
    public static Result restore(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            LaterDeletions deletions,
            Instant until)
            throws IOException {
        return new Restore(source, manifest, device, listener, deletions)
                .restore(until.toEpochMilli());
    }

    private Result restore(long untilMillis) throws IOException {
        RecoveryPoints points = new RecoveryPoints(source);
        boolean hasDeltas =
                BackupId.isBase(manifest.id()) && BackupId.millisOf(manifest.id()) < untilMillis;
        requireFiles();
        requireDiskSpace(
                hasDeltas ? points.bytesAfter(manifest) : 0,
                /* needsAllDeltas= */ untilMillis == Long.MAX_VALUE);
        // The store that receives the tombstones needs most of the heap.
        int shardRecords = Math.ceilDiv(source.maxTombstones(), 4);
        try (TombstoneSpool spool = new TombstoneSpool(device, shardRecords)) {
            return build(spool, hasDeltas, untilMillis);
        }
    }

    private Result build(TombstoneSpool spool, boolean hasDeltas, long untilMillis)
            throws IOException {
        try {
            copyAll();
            if (hasDeltas) {
                applyDeltas(new RecoveryPoints(source), untilMillis);
            } else {
                removeMisplacedPartitions();
            }
            applyLaterErasures(spool);
        } catch (IOException e) {
            removeAll(e);
            throw e;
        }
        Map<Integer, String> damages = new TreeMap<>();
        for (int bucketId = 0; bucketId < manifest.store().bucketCount(); bucketId++) {
            damages.putAll(finishBucket(bucketId));
        }
        if (store.features().contains(Features.EXPIRED)) {
            recordTimeOfBackup();
        }
        TombstoneReplayer expiries = new TombstoneReplayer(spool, deletions, manifest, listener);
        if (expiries.prepare()) {
            finishWithExpiries(expiries, spool);
        } else {
            spool.close();
            store.write(device);
        }
        return new Result(manifest, damages);
    }

    private void applyDeltas(RecoveryPoints points, long untilMillis) throws IOException {
        Map<SegmentCopy, SegmentCopy> originals = new HashMap<>();
        BackupManifest base =
                manifest.mapSegments(copy -> {
                    SegmentCopy local =
                            new SegmentCopy(
                                    copy.bucketId(),
                                    copy.segmentNumber(),
                                    manifest.idOf(copy).dataFile(),
                                    copy.lengthBytes(),
                                    copy.sha256(),
                                    copy.damages());
                    originals.put(local, copy);
                    return local;
                });
        // Unchanged segments keep their names, by which the search for later tombstones skips them.
        manifest =
                points.extend(BackupTarget.ofRestore(device), base, untilMillis, listener::read)
                        .mapSegments(copy -> originals.getOrDefault(copy, copy));
        store = manifest.store();
    }

    /**
     * Records the store as stopped since the backup. Otherwise its time-based retention policies,
     * which may be outdated, would delete the restored events at the first startup.
     */
    private void recordTimeOfBackup() throws IOException {
        List<Integer> segments = new ArrayList<>(Collections.nCopies(store.bucketCount(), 0));
        for (SegmentCopy copy : manifest.segments()) {
            segments.set(copy.bucketId(), copy.segmentNumber() + 1);
        }
        ClockWatch.noteLook(device, Instant.parse(manifest.finishedAt()), segments);
    }

    private void finishWithExpiries(TombstoneReplayer expiries, TombstoneSpool spool)
            throws IOException {
        UnfinishedStoreDevice unfinished = new UnfinishedStoreDevice(device);
        store.write(unfinished);
        int written = expiries.applyTo(unfinished, store);
        spool.close();
        unfinished.finish();
        if (written > 0) {
            listener.expired(written);
        }
    }

    private void requireFiles() throws IOException {
        List<String> problems = new ArrayList<>();
        for (SegmentCopy copy : manifest.segments()) {
            if (copy.file().isEmpty()) {
                problems.addAll(copy.damages());
                continue;
            }
            long length = source.lengthOf(copy.file());
            if (length != copy.lengthBytes()) {
                String found = length < 0 ? "missing" : length + " bytes long";
                problems.add(
                        "%s is %s, but should have %d bytes"
                                .formatted(
                                        source.device().describe(copy.file()),
                                        found,
                                        copy.lengthBytes()));
            }
        }
        requireNoProblems(problems);
    }

    private void requireNoProblems(List<String> problems) throws IOException {
        if (!problems.isEmpty()) {
            throw new IOException(
                    "backup %s is incomplete; restore another backup:\n  %s"
                            .formatted(manifest.id(), String.join("\n  ", problems)));
        }
    }

    private void requireDiskSpace(long deltaBytes, boolean needsAllDeltas) throws IOException {
        long length = 0;
        for (SegmentCopy copy : manifest.segments()) {
            try (DeviceFile file = source.open(copy)) {
                length += file.stored().size();
            }
        }
        // All data is copied, and then read for the indexes.
        listener.planned(length + manifest.lengthBytes() + 2 * deltaBytes);
        length += needsAllDeltas ? deltaBytes : 0;
        long needed = length + length / INDEX_DIVISOR;
        long usable = device.usableBytes();
        if (needed > usable) {
            throw new IOException(
                    "not enough disk space in %s: the restore needs up to %,d bytes, but only %,d are free"
                            .formatted(device.describe(""), needed, usable));
        }
    }

    private void copyAll() throws IOException {
        List<String> problems = new ArrayList<>();
        for (SegmentCopy copy : manifest.segments()) {
            SegmentId segment = manifest.idOf(copy);
            device.createDirectories(segment.directory());
            try (DeviceFile file = source.device().openForReading(copy.file())) {
                SegmentCopier.Copied copied =
                        copier.copy(
                                file.stored(), file.stored().size(), device, segment.dataFile());
                problems.addAll(copied.problems());
                source.checksumProblem(copy, copied.sha256()).ifPresent(problems::add);
            }
            device.syncDirectory(segment.directory());
        }
        requireNoProblems(problems);
    }

    private void removeMisplacedPartitions() throws IOException {
        for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
            Set<Integer> misplaced = MisplacedPartitions.in(source, manifest, bucketId);
            if (!misplaced.isEmpty()) {
                for (SegmentCopy copy : manifest.segmentsOf(bucketId)) {
                    SegmentId id = manifest.idOf(copy);
                    SegmentEraser eraser = new SegmentEraser(id, _ -> false, _ -> false);
                    rewrite(device, id, copy.lengthBytes(), eraser.removing(misplaced), nowNanos);
                }
            }
        }
    }

    /** Replaces a restored segment with the eraser's output. */
    static void rewrite(
            Device device, SegmentId id, long dataEnd, SegmentEraser eraser, long nowNanos)
            throws IOException {
        String path = id.dataFile() + AtomicFile.TEMPORARY_SUFFIX;
        DeviceFile file = device.openForReading(id.dataFile());
        boolean packs = file.compression() != null; // the disk may lack space for uncompressed data
        eraser.rewrite(file, dataEnd, nowNanos, packs, device, path);
        device.rename(path, id.dataFile());
        device.syncDirectory(id.directory());
    }

    private void applyLaterErasures(TombstoneSpool spool) throws IOException {
        LaterTombstoneScanner later =
                new LaterTombstoneScanner(source, device, manifest, listener, deletions, spool);
        if (deletions != LaterDeletions.NONE && later.applyErasures(device, nowNanos)) {
            store = store.withAlso(Features.ERASURES); // the backup may predate all erasures
        }
    }

    private Map<Integer, String> finishBucket(int bucketId) throws IOException {
        List<SegmentCopy> copies = manifest.segmentsOf(bucketId);
        try (Reindex reindex =
                new Reindex(
                        device,
                        store.storeId(),
                        bucketId,
                        store.partitioning().partitionsOf(bucketId))) {
            for (int i = 0; i < copies.size(); i++) {
                if (i < copies.size() - 1) {
                    reindex.rebuild(copies.get(i).segmentNumber());
                } else if (copies.get(i).damages().isEmpty()) {
                    padOpenSegment(copies.get(i)); // the open segment is indexed at startup
                }
                listener.read(copies.get(i).lengthBytes());
            }
            reindex.finish();
            return reindex.damages();
        }
    }

    /** Pads the open segment, which would look truncated if it ended exactly after an entry. */
    private void padOpenSegment(SegmentCopy copy) throws IOException {
        try (DeviceFile file = device.open(manifest.idOf(copy).dataFile())) {
            file.setSize(copy.lengthBytes() + FrameEncoder.lengthOfEmpty());
            file.sync();
        }
    }

    /** Deletes the restored files, so that the restore can be retried. */
    private void removeAll(IOException cause) {
        try {
            for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
                String segments = SegmentId.segmentsDirectory(bucketId);
                for (String name : device.list(segments)) {
                    String path = segments + "/" + name;
                    if (!name.endsWith(AtomicFile.TEMPORARY_SUFFIX)) {
                        for (String file : device.list(path)) {
                            device.delete(path + "/" + file);
                        }
                    }
                    device.delete(path);
                }
                device.delete(segments);
                device.delete(SegmentId.bucketDirectory(bucketId));
            }
            device.delete("buckets");
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }
}
