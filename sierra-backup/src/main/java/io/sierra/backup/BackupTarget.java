package io.sierra.backup;

import static io.sierra.storage.meta.BackupDirectoryLayout.SEGMENTS;
import static io.sierra.storage.meta.BackupDirectoryLayout.STORE_ID;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.DirectoryObjectStore;
import io.sierra.backup.targets.LaggingPartitionErasureFile;
import io.sierra.backup.targets.ObjectStore;
import io.sierra.backup.targets.ObjectStoreDevice;
import io.sierra.backup.targets.ObjectStoreLease;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 * segments/filters/e3b0….streams                    see {@link SegmentStreamHashSet}
 * manifests/2026-11-21T17-13-01.042Z.partial        marks a backup that may lack events
 * manifests/2026-11-21T17-13-01.042Z.lagging        the partitions that end early in a backup
 * manifests/2026-11-21T17-13-01.042Z.erasures       see {@link LaggingPartitionErasureFile}
 * manifests/2026-11-21T17-13-01.042Z.lineage        see {@link BackupLineage}
 * manifests/5d0c….loss                              the first backup after an accepted data loss
 * manifests/2026-11-21T….77d0….undone               see {@link UndoneErasureTracker}
 * manifests/clone-id                                see {@link CloneId}
 * manifests/erasures.unchecked                      see {@link UndoneErasureTracker}
 * cold-segments                                     see {@link ColdStorageBypassDevice}
 * LOCK                                              excludes other processes
 * </pre>
 *
 * Manifests and segments are complete, durable and immutable. A segment file that no manifest lists
 * is left from an interrupted backup, and the next backup reuses it or {@linkplain BackupPruner
 * removes} it.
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
                    ObjectStoreLease.FOLDER,
                    ColdStorageBypassDevice.PATH,
                    MANIFESTS,
                    SEGMENTS,
                    STORE_ID + AtomicFile.TEMPORARY_SUFFIX);

    /** The heap for each tombstone in memory, including room for the rest of the process. */
    private static final int HEAP_BYTES_PER_TOMBSTONE = 2_048;

    private final Device device;
    private @Nullable ManifestCache sharedManifests;
    private final boolean isRestore;
    private final SegmentContentHints preview;
    private Predicate<SegmentCopy> needsChecksum = _ -> true;
    private int maxTombstones =
            (int) (HeapBudgetPlan.CURRENT.heapBytes() / HEAP_BYTES_PER_TOMBSTONE);

    /** The readable manifests, oldest first, and an error message for each unreadable one. */
    public record Contents(List<BackupManifest> readable, List<String> problems) {}

    public BackupTarget(Device device) {
        this(device, /* isRestore= */ false, SegmentContentHints.NONE);
    }

    private BackupTarget(Device device, boolean isRestore, SegmentContentHints preview) {
        this.device = device;
        this.isRestore = isRestore;
        this.preview = preview;
    }

    /**
     * Returns a view of a restore's directory, in which new copies are the store's own segments.
     */
    public static BackupTarget forRestoreDirectory(Device device) {
        return forRestoreDirectory(device, SegmentContentHints.NONE);
    }

    public static BackupTarget forRestoreDirectory(Device device, SegmentContentHints preview) {
        return new BackupTarget(device, /* isRestore= */ true, preview);
    }

    SegmentContentHints preview() {
        return preview;
    }

    /** Returns how many tombstones a backup or restore may hold in memory. */
    public int maxTombstones() {
        return maxTombstones;
    }

    public void setMaxTombstones(int count) {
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
     * Opens or creates the backup target of a store, and locks it. Takes ownership of the device,
     * even on failure.
     *
     * @throws IOException if the directory is a data directory, holds unrelated files or backups of
     *     another store, or is locked by another process
     */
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

    public boolean exists() throws IOException {
        return device.exists(STORE_ID) || !ids().isEmpty();
    }

    /** Returns true if an error message means that a target has no space for a write. */
    public static boolean isDiskFullMessage(@Nullable String message) {
        // A path may contain any word.
        return message != null && FULL.matcher(message.replaceAll("/\\S*", "")).find();
    }

    /** Rejects a directory with unrelated files, which could be confused with backup files. */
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
            AtomicFile.writeText(device, STORE_ID, storeId + "\n");
        }
    }

    /** Throws if the target has the backups of a {@linkplain CloneId sibling} of a store. */
    public void requireNoBackupsOfClone(Device store) throws IOException {
        if (!CloneId.matches(store, device) && !ids().isEmpty()) {
            throw new IOException(
                    "%s contains backups of another node, or of a disk that has been replaced: use a new target, or move these backups away"
                            .formatted(device.describe("")));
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
    public long lockTimeMillis() throws IOException {
        List<ObjectStore.Entry> locks =
                device instanceof ObjectStoreDevice
                        ? objects().list(ObjectStoreLease.FOLDER, "", 1)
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

    public Contents readContents() throws IOException {
        ManifestCache cache = manifestCache();
        List<BackupManifest> readable = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String name : manifestNames()) {
            String path = MANIFESTS + "/" + name;
            try {
                readable.add(cache.parse(AtomicFile.read(device, path), device.describe(path)));
            } catch (StorageUnavailableException e) {
                throw e;
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        readable.sort(Comparator.comparing(BackupManifest::id)); // a file may have been renamed
        return new Contents(List.copyOf(readable), List.copyOf(problems));
    }

    /** Reads a backup's manifest, by default the newest; throws if it is missing or corrupt. */
    public BackupManifest manifest(Optional<String> id) throws IOException {
        List<String> names = manifestNames();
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

    private List<String> manifestNames() throws IOException {
        return device.list(MANIFESTS).stream()
                .filter(name -> name.endsWith(MANIFEST_SUFFIX))
                .toList();
    }

    private BackupManifest read(String path) throws IOException {
        return BackupManifest.parse(AtomicFile.read(device, path), device.describe(path));
    }

    /** Returns the ids of all backups, oldest first, even if their manifests are unreadable. */
    public List<String> ids() throws IOException {
        return manifestNames().stream()
                .map(name -> name.substring(0, name.length() - MANIFEST_SUFFIX.length()))
                .filter(BackupId::isValid)
                .toList();
    }

    public List<String> baseIds() throws IOException {
        return ids().stream().filter(BackupId::isBase).toList();
    }

    private Optional<String> newestId() throws IOException {
        return ids().stream().max(Comparator.naturalOrder());
    }

    public BackupManifest newestBaseManifest() throws IOException {
        List<String> ids = baseIds();
        if (ids.isEmpty() || !device.exists(STORE_ID)) {
            throw new CorruptBackupTargetException(
                    device.describe("") + " has lost its bases or its store id");
        }
        String path = manifestPath(ids.getLast());
        byte[] json = AtomicFile.read(device, path);
        try {
            return manifestCache().parse(json, device.describe(path));
        } catch (IOException e) {
            throw new CorruptBackupTargetException(e);
        }
    }

    /** Returns empty for a new target. */
    public Optional<UUID> storeId() throws IOException {
        if (!device.exists(STORE_ID)) {
            return readContents().readable().stream().findAny().map(BackupManifest::storeId);
        }
        try {
            return Optional.of(UUID.fromString(readText(STORE_ID).strip()));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    device.describe(STORE_ID)
                            + " is corrupt: delete the file, and the next backup recreates it",
                    e);
        }
    }

    /** Returns an id for a new backup that sorts after all others, even if the clock went back. */
    public String nextId(Instant start) throws IOException {
        return BackupId.of(
                Math.max(start.toEpochMilli(), newestId().map(BackupId::millisOf).orElse(-1L) + 1));
    }

    /** Commits a backup by writing its manifest. Its segments must already be durable. */
    public void writeManifest(BackupManifest manifest) throws IOException {
        AtomicFile.write(device, manifestPath(manifest.id()), manifest.toJson());
    }

    /** Returns true if another process has pruned a backup since its manifest was read. */
    public boolean isPruned(BackupManifest backup) throws IOException {
        return !device.exists(manifestPath(backup.id()));
    }

    /** Records that a backup is made from a cluster node that may lack acknowledged events. */
    void markPartial(String id) throws IOException {
        AtomicFile.write(device, partialPath(id), new byte[0]);
    }

    /** Returns true after {@link #markPartial}, which releases up to 0.4.0 did not call. */
    public boolean isPartial(String id) throws IOException {
        return device.exists(partialPath(id));
    }

    /**
     * Returns true if a backup replaces an earlier one, in a restore and in a pruning. A partial
     * backup does so only if none of its partitions ends earlier.
     */
    boolean replaces(BackupManifest later, BackupManifest earlier) throws IOException {
        if (!isPartial(later.id())) {
            return true;
        }
        Map<Integer, Long> ends = new HashMap<>();
        later.partitions().forEach(end -> ends.put(end.partitionId(), end.events()));
        return earlier.partitions().stream()
                .allMatch(end -> ends.getOrDefault(end.partitionId(), 0L) >= end.events());
    }

    void markLagging(String id, Set<Integer> partitionIds) throws IOException {
        if (!partitionIds.isEmpty()) {
            String text =
                    partitionIds.stream()
                            .map(partition -> partition + "\n")
                            .collect(Collectors.joining());
            AtomicFile.writeText(device, laggingPath(id), text);
        }
    }

    Set<Integer> markedLagging(String id) throws IOException {
        try {
            return device.exists(laggingPath(id))
                    ? readText(laggingPath(id))
                            .lines()
                            .map(Integer::valueOf)
                            .collect(Collectors.toCollection(TreeSet::new))
                    : Set.of();
        } catch (NumberFormatException _) {
            return Set.of(); // see RecoveryPoints.describeUnknownLag
        }
    }

    /** Records the first backup that was read after a loss, once its manifest is written. */
    public void markFirstBackupAfterLoss(Optional<UUID> loss, String id) throws IOException {
        if (loss.isPresent() && !isAfterLoss(loss.get(), id)) {
            AtomicFile.writeText(device, lossPath(loss.get()), id);
        }
    }

    /** Throws unless a backup is known to lack the events of the store's loss. */
    public void requireBackupAfterLoss(Optional<UUID> loss, String id) throws IOException {
        if (loss.isPresent() && !isAfterLoss(loss.get(), id)) {
            throw new LostEventsInBackupException();
        }
    }

    boolean isAfterLoss(UUID loss, String id) throws IOException {
        String first = device.exists(lossPath(loss)) ? readText(lossPath(loss)) : "";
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

    /** Makes {@link #verifyCopy} check only the length of all other copies. */
    public void setChecksumFilter(Predicate<SegmentCopy> copies) {
        needsChecksum = copies;
    }

    /** Reads a copy, and describes how the file differs from its manifest entry, if at all. */
    public Optional<String> verifyCopy(SegmentCopy copy) throws StorageUnavailableException {
        try (DeviceFile file = open(copy)) {
            return needsChecksum.test(copy)
                    ? describeChecksumMismatch(copy, Sha256.of(file))
                    : Optional.empty();
        } catch (StorageUnavailableException e) {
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

    public Optional<String> describeChecksumMismatch(SegmentCopy copy, String sha256) {
        return sha256.equals(copy.sha256())
                ? Optional.empty()
                : Optional.of(
                        "%s: SHA-256 should be %s but is %s"
                                .formatted(describe(copy), copy.sha256(), sha256));
    }

    public IOException ownedByOtherStoreError() {
        return divergedError("another store or restored copy owns the target");
    }

    IOException divergedError(String difference) {
        return new DivergedStoreException(device.describe(""), difference);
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
    public long logLengthOf(String path) throws IOException {
        if (!device.exists(path)) {
            return -1;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return logLengthBytes(file);
        }
    }

    /** Returns the length of a file's log; a packed file has space for one more frame after it. */
    public static long logLengthBytes(DeviceFile file) throws IOException {
        return file.size() - (file.isPacked() ? FrameEncoder.lengthOfEmptyFrame() : 0);
    }

    /** Opens a segment copy; throws if it is missing or its length differs from the manifest. */
    public DeviceFile open(SegmentCopy copy) throws IOException {
        DeviceFile file = device.openForReading(copy.file());
        if (logLengthBytes(file) != copy.lengthBytes()) {
            file.close();
            throw new IOException(
                    "%s should have %d bytes according to the backup manifest, but has a different length"
                            .formatted(describe(copy), copy.lengthBytes()));
        }
        return file;
    }

    public FrameWalk walkFrames(SegmentCopy copy, SegmentId segment) throws IOException {
        return FrameWalk.upTo(new ValidFrameFinder(segment, open(copy)), copy.lengthBytes());
    }

    /** Like {@link #walkFrames}, but reports a truncation as a corrupt range. */
    public FrameWalk walkFramesAllowingTruncation(SegmentCopy copy, SegmentId segment)
            throws IOException {
        return FrameWalk.upTo(
                new ValidFrameFinder(segment, device.openForReading(copy.file())),
                copy.lengthBytes());
    }

    /** Reads the positions of the partitions at the start of a segment copy. */
    List<Position> checkpointOf(SegmentCopy copy, SegmentId segment) throws IOException {
        FileWindow window = new FileWindow(open(copy), _ -> {}, FileWindow.BLOCK_BYTES);
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new ValidFrameFinder(segment, describe(copy), window),
                        copy.lengthBytes())) {
            if (!frames.nextValid() || frames.frame().kind() != FrameKind.CHECKPOINT) {
                throw new CorruptBackupTargetException(
                        describe(copy) + " has a corrupt checkpoint");
            }
            return frames.frame().checkpoint();
        }
    }

    /** Returns the path of a segment copy, for messages. */
    public String describe(SegmentCopy copy) {
        return device.describe(copy.file());
    }

    ObjectStore objects() {
        return device instanceof ObjectStoreDevice bucket
                ? bucket.objects()
                : new DirectoryObjectStore(Path.of(device.describe("")));
    }

    public Device device() {
        return device;
    }

    public String readText(String path) throws IOException {
        return AtomicFile.readText(device, path);
    }

    /** Returns the paths of a backup's manifest and of the files that accompany it. */
    static List<String> manifestFilesOf(String id) {
        return List.of(
                manifestPath(id),
                partialPath(id),
                laggingPath(id),
                LaggingPartitionErasureFile.pathOf(id));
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
