package io.sierra.storage.backup;

import static io.sierra.storage.backup.internal.BackupDirectoryLayout.SEGMENTS;
import static io.sierra.storage.backup.internal.BackupDirectoryLayout.STORE_ID;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.backup.internal.DirectoryObjectStore;
import io.sierra.storage.backup.internal.DivergedStoreException;
import io.sierra.storage.backup.internal.ObjectStore;
import io.sierra.storage.backup.internal.restore.SegmentPreview;
import io.sierra.storage.backup.internal.targets.BackupId;
import io.sierra.storage.backup.internal.targets.ColdCopyDevice;
import io.sierra.storage.backup.internal.targets.DamagedTargetException;
import io.sierra.storage.backup.internal.targets.LaggingErasureFile;
import io.sierra.storage.backup.internal.targets.ObjectDevice;
import io.sierra.storage.backup.internal.targets.ObjectLease;
import io.sierra.storage.backup.internal.targets.Sha256;
import io.sierra.storage.internal.CloneId;
import io.sierra.storage.internal.HeapPlan;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A directory that holds the backups of one store.
 *
 * <pre>
 * store-id                                          the id of the store
 * manifests/2026-11-21T17-13-01.042Z.json           one {@link BackupManifest} per backup
 * segments/00000/0000000007-4c1f….evts              a segment of bucket 0, shared by backups
 * segments/00000/0000000003-77d0…-packed.evts       a packed segment, as in the store
 * segments/00000/0000000008-90ab…-damaged-5e….evts  a corrupt segment
 * segments/filters/e3b0….streams                    see {@link SegmentStreamFilter}
 * manifests/2026-11-21T17-13-01.042Z.partial        marks the backup of a part of a cluster
 * manifests/2026-11-21T17-13-01.042Z.lagging        the partitions that end early in a backup
 * manifests/2026-11-21T17-13-01.042Z.erasures       see {@link LaggingErasureFile}
 * manifests/5d0c….loss                              the first backup after an accepted data loss
 * manifests/2026-11-21T….77d0….undone               see {@link UndoneErasures}
 * manifests/clone-id                                see {@link CloneId}
 * manifests/erasures.unchecked                      see {@link UndoneErasures}
 * cold-segments                                     see {@link ColdCopyDevice}
 * LOCK                                              excludes other processes
 * </pre>
 *
 * Manifests and segments are complete, durable and immutable. A segment file that no manifest lists
 * is left from an interrupted backup, and the next backup reuses or removes it.
 */
public final class BackupTarget implements AutoCloseable {

    static final String MANIFESTS = "manifests";
    private static final String MANIFEST_SUFFIX = ".json";
    private static final String PARTIAL_SUFFIX = ".partial";
    private static final String LAGGING_SUFFIX = ".lagging";

    private static final Pattern FULL =
            Pattern.compile(
                    "(?i)no space left|not enough disk space|quota|cap exceeded|storage"
                            + " ?full|status 507");

    /** The file name suffix of packed copies, which keeps older versions from reusing them. */
    static final String PACKED_SUFFIX = "-packed.evts";

    private static final Pattern UNSUPPORTED =
            Pattern.compile("Operation not (permitted|supported)|Illegal seek|Bad file descriptor");

    /** Files allowed in a new target: leftovers of an interrupted first backup. */
    private static final Set<String> NAMES_WITHOUT_STORE_ID =
            Set.of(
                    "LOCK",
                    DeltaLog.FOLDER,
                    ObjectLease.FOLDER,
                    ColdCopyDevice.PATH,
                    MANIFESTS,
                    SEGMENTS,
                    STORE_ID + AtomicFile.TEMPORARY_SUFFIX);

    /** The heap for each tombstone in memory, including room for the rest of the process. */
    private static final int HEAP_BYTES_PER_TOMBSTONE = 2_048;

    private final Device device;
    private @Nullable ManifestCache sharedManifests;
    private final boolean isRestore;
    private final SegmentPreview preview;
    private Predicate<SegmentCopy> needsChecksum = _ -> true;
    private int maxTombstones = (int) (HeapPlan.CURRENT.heapBytes() / HEAP_BYTES_PER_TOMBSTONE);

    /** The readable manifests, oldest first, and an error message for each unreadable one. */
    public record Contents(List<BackupManifest> readable, List<String> problems) {}

    @Internal
    public BackupTarget(Device device) {
        this(device, /* isRestore= */ false, SegmentPreview.NONE);
    }

    private BackupTarget(Device device, boolean isRestore, SegmentPreview preview) {
        this.device = device;
        this.isRestore = isRestore;
        this.preview = preview;
    }

    /**
     * Returns a view of a restore's directory, in which new copies are the store's own segments.
     */
    @Internal
    public static BackupTarget ofRestore(Device device) {
        return ofRestore(device, SegmentPreview.NONE);
    }

    static BackupTarget ofRestore(Device device, SegmentPreview preview) {
        return new BackupTarget(device, /* isRestore= */ true, preview);
    }

    SegmentPreview preview() {
        return preview;
    }

    /** Returns how many tombstones a backup or restore may hold in memory. */
    int maxTombstones() {
        return maxTombstones;
    }

    @Internal
    public void limitTombstonesTo(int count) {
        maxTombstones = count;
    }

    boolean isRestore() {
        return isRestore;
    }

    /** Opens an existing backup target; throws if the directory is not one. */
    public static BackupTarget open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + ": no such directory");
        }
        return open(FileDevice.open(directory));
    }

    /** Opens an existing target and takes ownership of the device, closing it on failure. */
    public static BackupTarget open(Device device) throws IOException {
        try {
            if (!new BackupTarget(device).exists()) {
                throw new IOException(
                        "%s is not a backup target: the file %s is missing"
                                .formatted(device.describe(""), STORE_ID));
            }
            return new BackupTarget(device);
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
    }

    /**
     * Opens or creates the backup target of a store, and locks it.
     *
     * @throws IOException if the directory is a data directory, holds unrelated files or backups of
     *     another store, or is locked by another process
     */
    public static BackupTarget openOrCreate(Path directory, UUID storeId) throws IOException {
        return openOrCreate(FileDevice.open(directory), storeId);
    }

    /** Like {@link #openOrCreate(Path, UUID)}; takes ownership of the device, even on failure. */
    public static BackupTarget openOrCreate(Device device, UUID storeId) throws IOException {
        try {
            requireNoUnrelatedFiles(device);
            BackupTarget target = new BackupTarget(device);
            target.lock();
            target.claim(storeId);
            return target;
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
    }

    @Internal
    public boolean exists() throws IOException {
        return device.exists(STORE_ID) || !ids().isEmpty();
    }

    /** Returns true if an error message means that a target has no space for a write. */
    @Internal
    public static boolean meansFull(@Nullable String message) {
        // A path may contain any word.
        return message != null && FULL.matcher(message.replaceAll("/\\S*", "")).find();
    }

    /** Rejects a directory with unrelated files, which could be confused with backup files. */
    @Internal
    public static void requireNoUnrelatedFiles(Device device) throws IOException {
        if (device.exists(STORE_ID)) return;
        if (device.exists("meta.json") || device.exists("buckets")) {
            throw new IOException(
                    device.describe("")
                            + " is a data directory: use a separate directory for backups");
        }
        for (String name : device.list("")) {
            if (!NAMES_WITHOUT_STORE_ID.contains(name)) {
                throw new IOException(
                        "%s contains other files, such as %s: use a separate directory for backups"
                                .formatted(device.describe(""), name));
            }
        }
    }

    private void claim(UUID storeId) throws IOException {
        boolean isClaimed = device.exists(STORE_ID);
        UUID found = storeId().orElse(storeId);
        if (!found.equals(storeId)) {
            throw new IOException(
                    "%s contains backups of store %s, not of store %s: use a separate target for each store"
                            .formatted(device.describe(""), found, storeId));
        }
        device.createDirectories(MANIFESTS);
        device.createDirectories(SEGMENTS);
        if (!isClaimed) {
            AtomicFile.write(device, STORE_ID, (storeId + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Throws if the target has the backups of a {@linkplain CloneId sibling} of a store. */
    @Internal
    public void requireNoSiblingOf(Device store) throws IOException {
        if (!CloneId.matches(store, device) && !ids().isEmpty()) {
            throw new IOException(
                    "%s contains backups of another node, or of a disk that has been replaced: use a new target, or move these backups away"
                            .formatted(device.describe("")));
        }
    }

    /** Reserves the locked target for one of the data directories that have its store id. */
    void claimFor(Device store) throws IOException {
        if (!CloneId.matches(store, device)) {
            requireNoSiblingOf(store);
            var _ = prune(OptionalInt.empty()); // the files of a sibling's interrupted backup
            CloneId.ofStore(store).writeToTarget(device);
        }
    }

    /** Locks the directory against other processes until {@link #close}. */
    public void lock() throws IOException {
        try {
            device.lock();
        } catch (IOException e) {
            throw explainLockFailure(e);
        }
    }

    /** Returns a recent time by the target's clock. The caller must hold the lock. */
    @Internal
    public long lockMillis() throws IOException {
        List<ObjectStore.Entry> locks =
                device instanceof ObjectDevice
                        ? objects().list(ObjectLease.FOLDER, "", 1)
                        : objects().stat("LOCK").stream().toList();
        return locks.isEmpty() ? 0 : locks.getFirst().modified().toEpochMilli();
    }

    /** Explains the errors of a file system that can write each file only once. */
    private IOException explainLockFailure(IOException cause) {
        Matcher reason = UNSUPPORTED.matcher(String.valueOf(cause.getMessage()));
        return reason.find()
                ? new IOException(
                        "cannot rewrite %s (%s): a target directory must support changing and locking files, which mounted object storage does not: use s3://BUCKET/PREFIX as the target"
                                .formatted(device.describe("LOCK"), reason.group()),
                        cause)
                : cause;
    }

    /** Reuses the manifests that an earlier view of the same target has parsed. */
    @Internal
    public void useManifestCache(ManifestCache cache) throws IOException {
        cache.retainOnly(
                ids().stream()
                        .map(id -> device.describe(manifestPath(id)))
                        .collect(Collectors.toSet()));
        sharedManifests = cache;
    }

    /** Without a shared cache, nothing stays in memory after a call. */
    private ManifestCache manifestCache() {
        return sharedManifests == null ? new ManifestCache() : sharedManifests;
    }

    public Contents contents() throws IOException {
        ManifestCache cache = manifestCache();
        List<BackupManifest> readable = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String name : device.list(MANIFESTS)) {
            if (name.endsWith(MANIFEST_SUFFIX)) {
                String path = MANIFESTS + "/" + name;
                try {
                    readable.add(cache.parse(AtomicFile.read(device, path), device.describe(path)));
                } catch (UnreachableException e) {
                    throw e;
                } catch (IOException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        readable.sort(Comparator.comparing(BackupManifest::id)); // a file may have been renamed
        return new Contents(List.copyOf(readable), List.copyOf(problems));
    }

    /** Reads a backup's manifest, by default the newest; throws if it is missing or corrupt. */
    public BackupManifest manifest(Optional<String> id) throws IOException {
        List<String> names =
                device.list(MANIFESTS).stream()
                        .filter(name -> name.endsWith(MANIFEST_SUFFIX))
                        .toList();
        if (names.isEmpty()) {
            throw new IOException(device.describe("") + " contains no backups yet");
        }
        Optional<String> wanted = id.isPresent() ? id : newestId();
        String name = wanted.map(given -> given + MANIFEST_SUFFIX).orElse(names.getLast());
        if (!names.contains(name)) {
            throw new IOException(
                    "%s does not contain backup %s: 'sierradb backup --list' shows its backups"
                            .formatted(device.describe(""), id.orElse("")));
        }
        return read(MANIFESTS + "/" + name);
    }

    private BackupManifest read(String path) throws IOException {
        return BackupManifest.parse(AtomicFile.read(device, path), device.describe(path));
    }

    /** Returns the ids of all backups, oldest first, even if their manifests are unreadable. */
    @Internal
    public List<String> ids() throws IOException {
        return device.list(MANIFESTS).stream()
                .filter(name -> name.endsWith(MANIFEST_SUFFIX))
                .map(name -> name.substring(0, name.length() - MANIFEST_SUFFIX.length()))
                .filter(BackupId::isValid)
                .toList();
    }

    @Internal
    public List<String> baseIds() throws IOException {
        return ids().stream().filter(BackupId::isBase).toList();
    }

    private Optional<String> newestId() throws IOException {
        return ids().stream().max(Comparator.naturalOrder());
    }

    @Internal
    public BackupManifest newestBase() throws IOException {
        List<String> ids = baseIds();
        if (ids.isEmpty() || !device.exists(STORE_ID)) {
            throw new DamagedTargetException(
                    device.describe("") + " has lost its bases or its store id");
        }
        String path = manifestPath(ids.getLast());
        byte[] json = AtomicFile.read(device, path);
        try {
            return manifestCache().parse(json, device.describe(path));
        } catch (IOException e) {
            throw new DamagedTargetException(e);
        }
    }

    /** Returns empty for a new target. */
    @Internal
    public Optional<UUID> storeId() throws IOException {
        if (!device.exists(STORE_ID)) {
            return contents().readable().stream().findAny().map(BackupManifest::storeId);
        }
        try {
            return Optional.of(UUID.fromString(text(STORE_ID).strip()));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    device.describe(STORE_ID)
                            + " is corrupt: delete the file, and the next backup recreates it",
                    e);
        }
    }

    /** Returns an id for a new backup that sorts after all others, even if the clock went back. */
    @Internal
    public String nextId(Instant start) throws IOException {
        return BackupId.of(
                Math.max(start.toEpochMilli(), newestId().map(BackupId::millisOf).orElse(-1L) + 1));
    }

    /** Commits a backup by writing its manifest. Its segments must already be durable. */
    @Internal
    public void write(BackupManifest manifest) throws IOException {
        AtomicFile.write(device, manifestPath(manifest.id()), manifest.toJson());
    }

    /** Returns true if another process has pruned a backup since its manifest was read. */
    @Internal
    public boolean isRemoved(BackupManifest backup) throws IOException {
        return !device.exists(manifestPath(backup.id()));
    }

    /** Records that a backup was made from a node that lacks partitions of its cluster. */
    @Internal
    public void markPartial(BackupManifest backup) throws IOException {
        AtomicFile.write(device, partialPath(backup.id()), new byte[0]);
    }

    /** Returns true after {@link #markPartial}, which releases up to 0.4.0 did not call. */
    @Internal
    public boolean isPartial(BackupManifest backup) throws IOException {
        return device.exists(partialPath(backup.id()));
    }

    void markLagging(String id, Set<Integer> partitionIds) throws IOException {
        if (!partitionIds.isEmpty()) {
            String text =
                    partitionIds.stream()
                            .map(partition -> partition + "\n")
                            .collect(Collectors.joining());
            AtomicFile.write(device, laggingPath(id), text.getBytes(StandardCharsets.UTF_8));
        }
    }

    Set<Integer> markedLagging(String id) throws IOException {
        try {
            return device.exists(laggingPath(id))
                    ? text(laggingPath(id))
                            .lines()
                            .map(Integer::valueOf)
                            .collect(Collectors.toCollection(TreeSet::new))
                    : Set.of();
        } catch (NumberFormatException _) {
            return Set.of(); // see RecoveryPoints.unknownLagIn
        }
    }

    /** Records the first backup that was read after a loss, once its manifest is written. */
    @Internal
    public void markLoss(Optional<UUID> loss, String id) throws IOException {
        if (loss.isPresent() && !isAfterLoss(loss.get(), id)) {
            AtomicFile.write(device, lossPath(loss.get()), id.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Throws unless a backup is known to lack the events of the store's loss. */
    @Internal
    public void requireAfterLoss(Optional<UUID> loss, String id) throws IOException {
        if (loss.isPresent() && !isAfterLoss(loss.get(), id)) {
            throw new LostEventsInBackupException();
        }
    }

    boolean isAfterLoss(UUID loss, String id) throws IOException {
        String first = device.exists(lossPath(loss)) ? text(lossPath(loss)) : "";
        return BackupId.isValid(first) && first.compareTo(id) <= 0;
    }

    private static String lossPath(UUID loss) {
        return MANIFESTS + "/" + loss + ".loss";
    }

    private static String laggingPath(String id) {
        return MANIFESTS + "/" + id + LAGGING_SUFFIX;
    }

    private static String partialPath(String id) {
        return MANIFESTS + "/" + id + PARTIAL_SUFFIX;
    }

    /** Makes {@link #problemOf} check only the length of all other copies. */
    @Internal
    public void limitChecksumsTo(Predicate<SegmentCopy> copies) {
        needsChecksum = copies;
    }

    /** Reads a copy, and describes how the file differs from its manifest entry, if at all. */
    @Internal
    public Optional<String> problemOf(SegmentCopy copy) throws UnreachableException {
        try (DeviceFile file = open(copy)) {
            return needsChecksum.test(copy)
                    ? checksumProblem(copy, Sha256.of(file))
                    : Optional.empty();
        } catch (UnreachableException e) {
            throw e;
        } catch (NoSuchFileException _) {
            return Optional.of(describe(copy) + " is missing");
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            return Optional.of(
                    reason.startsWith(describe(copy) + " ")
                            ? reason
                            : describe(copy) + " is unreadable: " + reason);
        }
    }

    @Internal
    public Optional<String> checksumProblem(SegmentCopy copy, String sha256) {
        return sha256.equals(copy.sha256())
                ? Optional.empty()
                : Optional.of(
                        "%s: SHA-256 should be %s but is %s"
                                .formatted(describe(copy), copy.sha256(), sha256));
    }

    @Internal
    public IOException otherStoreError() {
        return divergedError("another store or restored copy owns the target");
    }

    IOException divergedError(String difference) {
        return new DivergedStoreException(device.describe(""), difference);
    }

    /**
     * Removes old backups and all unreferenced files. The caller must hold the lock.
     *
     * @param keep how many of the newest intact backups to keep (at least 1), along with any
     *     corrupt backup newer than the oldest of them, and any complete backup with partitions
     *     that the newest, partial backup lacks; empty to keep all backups
     * @return the ids of the removed backups
     * @throws IOException if a manifest is unreadable; its files are unknown, so nothing is removed
     */
    public List<String> prune(OptionalInt keep) throws IOException {
        return prune(contents(), keep);
    }

    /** Like {@link #prune(OptionalInt)}, given the contents that were read under the lock. */
    @Internal
    public List<String> prune(Contents contents, OptionalInt keep) throws IOException {
        if (!contents.problems().isEmpty()) {
            throw new IOException("no backups were removed: " + contents.problems().getFirst());
        }
        List<BackupManifest> manifests = contents.readable();
        int firstKept = keep.isEmpty() ? 0 : firstToKeep(manifests, keep.getAsInt());
        List<String> removed = new ArrayList<>();
        for (BackupManifest manifest : manifests.subList(0, firstKept)) {
            if (replaces(manifests.getLast(), manifest)) {
                remove(manifest.id());
                removed.add(manifest.id());
            }
        }
        device.syncDirectory(MANIFESTS); // else a crash could revive a manifest without files
        removeUnneeded(manifests.stream().filter(kept -> !removed.contains(kept.id())).toList());
        return List.copyOf(removed);
    }

    /** Compares the partitions too, because releases up to 0.4.0 did not mark partial backups. */
    private boolean replaces(BackupManifest newest, BackupManifest old) throws IOException {
        BitSet missing = new BitSet();
        old.partitions().forEach(end -> missing.set(end.partitionId(), end.events() > 0));
        newest.partitions().stream()
                .filter(end -> end.events() > 0)
                .forEach(end -> missing.clear(end.partitionId()));
        return missing.isEmpty() || !isPartial(newest) || isPartial(old);
    }

    /** Removes a backup, whose files {@link #prune} then deletes. */
    @Internal
    public void remove(String id) throws IOException {
        device.delete(manifestPath(id));
        device.delete(partialPath(id));
        device.delete(laggingPath(id));
        device.delete(LaggingErasureFile.pathOf(id));
    }

    /**
     * Frees space in a full target, which cannot be locked. Deletes only the files that no other
     * backup lists, so that the uploads of a running backup are safe. Deletes the manifests last,
     * so that a retry completes the work.
     */
    @Internal
    public void removeWithoutLock(List<String> ids) throws IOException {
        Contents contents = contents();
        Set<String> files = new HashSet<>();
        for (BackupManifest backup : contents.readable()) {
            backup.segments().stream()
                    .filter(copy -> ids.contains(backup.id()) && !copy.file().isEmpty())
                    .forEach(copy -> files.addAll(filesOf(copy)));
        }
        for (BackupManifest backup : contents.readable()) {
            backup.segments().stream()
                    .filter(_ -> !ids.contains(backup.id()))
                    .forEach(copy -> filesOf(copy).forEach(files::remove));
        }
        if (!contents.problems().isEmpty()) {
            throw new IOException("no backups were removed: " + contents.problems().getFirst());
        }
        for (String file : files) {
            objects().delete(file);
        }
        for (String id : ids) {
            for (String file :
                    List.of(
                            manifestPath(id),
                            partialPath(id),
                            laggingPath(id),
                            LaggingErasureFile.pathOf(id))) {
                objects().delete(file);
            }
        }
    }

    /** Like {@link #prune}, for a full target of this store that no backup is writing to. */
    @Internal
    public List<String> pruneFull(UUID storeId, int keep) throws IOException {
        List<BackupManifest> manifests = contents().readable();
        List<String> removed = new ArrayList<>();
        if (storeId().equals(Optional.of(storeId)) && !ObjectLease.isHeld(objects())) {
            int end = firstToKeep(manifests, keep);
            if (end > 0) { // no new backup has verified the files that remain
                end = Math.min(end, newestVerified(manifests).orElse(end));
            }
            for (BackupManifest manifest : manifests.subList(0, end)) {
                if (replaces(manifests.getLast(), manifest)) {
                    removed.add(manifest.id());
                }
            }
            removeWithoutLock(removed);
        }
        return removed;
    }

    /** Returns the index of the newest complete backup whose files are intact. */
    @Internal
    public OptionalInt newestVerified(List<BackupManifest> manifests) throws IOException {
        ReusableCopies intact = new ReusableCopies(this, BackupListener.NONE);
        for (int i = manifests.size() - 1; i >= 0; i--) {
            BackupManifest backup = manifests.get(i);
            boolean isIntact = backup.damages().isEmpty() && !backup.lags();
            for (SegmentCopy copy : backup.segments()) {
                isIntact = isIntact && intact.contains(copy);
            }
            if (isIntact) {
                return OptionalInt.of(i);
            }
        }
        return OptionalInt.empty();
    }

    /** Tries to clean up after a failed backup. The caller must hold the lock. */
    @Internal
    public void removeUnreferencedFiles() {
        try {
            var _ = prune(OptionalInt.empty());
        } catch (IOException _) {
            // The caller reports the original failure, and the next backup removes the files.
        }
    }

    private static int firstToKeep(List<BackupManifest> manifests, int intactCount) {
        int left = intactCount;
        for (int i = manifests.size() - 1; i >= 0; i--) {
            if (manifests.get(i).damages().isEmpty() && !manifests.get(i).lags() && --left == 0) {
                return i;
            }
        }
        return 0;
    }

    private static List<String> filesOf(SegmentCopy copy) {
        return List.of(copy.file(), SegmentStreamFilter.pathOf(copy));
    }

    private void removeUnneeded(List<BackupManifest> manifests) throws IOException {
        Set<String> needed = new HashSet<>();
        Set<SegmentCopy> copies = new HashSet<>();
        manifests.forEach(manifest -> copies.addAll(manifest.segments()));
        copies.forEach(copy -> needed.addAll(filesOf(copy)));
        for (String name : device.list(MANIFESTS)) {
            if (name.endsWith(AtomicFile.TEMPORARY_SUFFIX)) {
                device.delete(MANIFESTS + "/" + name);
            }
        }
        for (String bucket : device.list(SEGMENTS)) {
            String directory = SEGMENTS + "/" + bucket;
            for (String name : device.list(directory)) {
                String path = directory + "/" + name;
                if (!needed.contains(path)) {
                    device.delete(path);
                }
            }
        }
    }

    /** Returns the directory for a bucket's segments, creating it if necessary. */
    String segmentsDirectory(int bucketId) throws IOException {
        String directory =
                isRestore
                        ? SegmentId.segmentsDirectory(bucketId)
                        : BackupDirectoryLayout.segmentsDirectory(bucketId);
        device.createDirectories(directory);
        return directory;
    }

    /** Returns the length of the log in a file, or -1 if the file does not exist. */
    @Internal
    public long lengthOf(String path) throws IOException {
        if (!device.exists(path)) {
            return -1;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return logBytes(file);
        }
    }

    /** Returns the length of a file's log; a packed file has space for one more frame after it. */
    @Internal
    public static long logBytes(DeviceFile file) throws IOException {
        return file.size() - (file.isPacked() ? FrameEncoder.lengthOfEmpty() : 0);
    }

    /** Opens a segment copy; throws if it is missing or its length differs from the manifest. */
    public DeviceFile open(SegmentCopy copy) throws IOException {
        DeviceFile file = device.openForReading(copy.file());
        if (logBytes(file) != copy.lengthBytes()) {
            file.close();
            throw new IOException(
                    "%s should have %d bytes according to the backup manifest, but has a different length"
                            .formatted(describe(copy), copy.lengthBytes()));
        }
        return file;
    }

    /** Opens an iterator over the frames of a segment copy. */
    public FrameWalk walk(SegmentCopy copy, SegmentId segment) throws IOException {
        return FrameWalk.upTo(new FrameSearch(segment, open(copy)), copy.lengthBytes());
    }

    /** Like {@link #walk}, but reports a truncation as a corrupt range. */
    @Internal
    public FrameWalk walkRemains(SegmentCopy copy, SegmentId segment) throws IOException {
        return FrameWalk.upTo(
                new FrameSearch(segment, device.openForReading(copy.file())), copy.lengthBytes());
    }

    /** Returns the path of a segment copy, for messages. */
    public String describe(SegmentCopy copy) {
        return device.describe(copy.file());
    }

    ObjectStore objects() {
        return device instanceof ObjectDevice bucket
                ? bucket.objects()
                : new DirectoryObjectStore(Path.of(device.describe("")));
    }

    @Internal
    public Device device() {
        return device;
    }

    @Internal
    public String text(String path) throws IOException {
        return new String(AtomicFile.read(device, path), StandardCharsets.UTF_8);
    }

    private static String manifestPath(String id) {
        return MANIFESTS + "/" + id + MANIFEST_SUFFIX;
    }

    @Override
    public void close() throws IOException {
        try {
            device.close();
        } catch (IOException e) {
            throw explainLockFailure(e);
        }
    }
}
