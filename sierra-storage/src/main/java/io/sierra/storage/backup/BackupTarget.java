package io.sierra.storage.backup;

import static io.sierra.storage.backup.internal.TargetLayout.SEGMENTS;
import static io.sierra.storage.backup.internal.TargetLayout.STORE_ID;

import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.TargetLayout;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A directory with backups of one store.
 *
 * <pre>
 * store-id                                   the store that all backups here are of
 * manifests/2026-11-21T17-13-01.042Z.json    one for each backup, see {@link BackupManifest}
 * segments/00000/0000000007-4c1f….evts       segments of bucket 0, shared by the backups
 * segments/00000/0000000003-77d0…-packed.evts    one that is packed, as in the store
 * segments/00000/0000000008-90ab…-damaged-5e….evts    one that did not verify
 * LOCK                                       one process at a time
 * </pre>
 *
 * Files that have these names are complete and durable, and never change. Those that no manifest
 * names belong to a backup that did not end, and are used by the next one or removed.
 */
public final class BackupTarget implements AutoCloseable {

    private static final String MANIFESTS = "manifests";
    private static final String MANIFEST_SUFFIX = ".json";

    /** End of the names of packed copies: releases that know none take no such file for theirs. */
    static final String PACKED_SUFFIX = "-packed.evts";

    private static final Pattern ID =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}Z");
    private static final DateTimeFormatter ID_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").withZone(ZoneOffset.UTC);

    /** Names that a killed first backup leaves, and the last one from an empty file system. */
    private static final Set<String> NAMES_WITHOUT_STORE_ID =
            Set.of(
                    "LOCK",
                    MANIFESTS,
                    SEGMENTS,
                    STORE_ID + AtomicFile.TEMPORARY_SUFFIX,
                    "lost+found");

    private final Device device;

    /**
     * Manifests of a target.
     *
     * @param readable oldest first
     * @param problems of those that cannot be read, naming their files
     */
    public record Contents(List<BackupManifest> readable, List<String> problems) {}

    private BackupTarget(Device device) {
        this.device = device;
    }

    /**
     * Opens a directory with backups.
     *
     * @throws IOException if there are none in it
     */
    public static BackupTarget open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + ": no such directory");
        }
        return open(FileDevice.open(directory));
    }

    /** Opens backups on a device, and closes the device with them, also if this fails. */
    public static BackupTarget open(Device device) throws IOException {
        try {
            if (!device.exists(STORE_ID)) {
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
     * Opens a directory for backups of a store, or creates it, and takes it for this process.
     *
     * @throws IOException if it is a data directory or holds other files, if it holds backups of
     *     another store, or if another process has it
     */
    public static BackupTarget openOrCreate(Path directory, UUID storeId) throws IOException {
        return openOrCreate(FileDevice.open(directory), storeId);
    }

    /** The same on a device, which is closed with it, also if this fails. */
    public static BackupTarget openOrCreate(Device device, UUID storeId) throws IOException {
        try {
            requireNothingElse(device);
            device.lock();
            BackupTarget target = new BackupTarget(device);
            target.claim(storeId);
            return target;
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
    }

    /** Refuses other files: later they would be hard to tell from those of a backup. */
    private static void requireNothingElse(Device device) throws IOException {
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
        if (device.exists(STORE_ID)) {
            String found = text(STORE_ID).strip();
            if (!found.equals(storeId.toString())) {
                throw new IOException(
                        "%s contains backups of store %s, not of store %s: use a separate target for each store"
                                .formatted(device.describe(""), found, storeId));
            }
            return;
        }
        device.createDirectories(MANIFESTS);
        device.createDirectories(SEGMENTS);
        AtomicFile.write(device, STORE_ID, (storeId + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Takes the directory for this process until {@link #close}. */
    public void lock() throws IOException {
        device.lock();
    }

    public Contents contents() throws IOException {
        List<BackupManifest> readable = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (String name : device.list(MANIFESTS)) {
            if (name.endsWith(MANIFEST_SUFFIX)) {
                try {
                    readable.add(read(MANIFESTS + "/" + name));
                } catch (IOException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        return new Contents(List.copyOf(readable), List.copyOf(problems));
    }

    /**
     * One backup.
     *
     * @param id its name; empty for the newest
     * @throws IOException if there is none of this name or its manifest is damaged
     */
    public BackupManifest manifest(Optional<String> id) throws IOException {
        List<String> names =
                device.list(MANIFESTS).stream()
                        .filter(name -> name.endsWith(MANIFEST_SUFFIX))
                        .toList();
        if (names.isEmpty()) {
            throw new IOException(device.describe("") + " contains no backups yet");
        }
        String name = id.map(given -> given + MANIFEST_SUFFIX).orElse(names.getLast());
        if (!names.contains(name)) {
            throw new IOException(
                    "%s does not contain backup %s".formatted(device.describe(""), id.orElse("")));
        }
        return read(MANIFESTS + "/" + name);
    }

    private BackupManifest read(String path) throws IOException {
        return BackupManifest.parse(AtomicFile.read(device, path), device.describe(path));
    }

    /**
     * Name of the newest backup, whether its manifest is readable or not; empty if there is none.
     */
    private Optional<String> newestId() throws IOException {
        return device.list(MANIFESTS).stream()
                .filter(name -> name.endsWith(MANIFEST_SUFFIX))
                .map(name -> name.substring(0, name.length() - MANIFEST_SUFFIX.length()))
                .filter(ID.asMatchPredicate())
                .max(Comparator.naturalOrder());
    }

    /**
     * Name of a backup that began then: in the order of backups, even if the clock was set back.
     */
    String nextId(Instant start) throws IOException {
        String id = ID_FORMAT.format(start);
        Optional<String> newest = newestId();
        return newest.isEmpty() || newest.get().compareTo(id) < 0
                ? id
                : ID_FORMAT.format(Instant.from(ID_FORMAT.parse(newest.get())).plusMillis(1));
    }

    /** Ends a backup: from now on it exists. Its segments must be durable. */
    void write(BackupManifest manifest) throws IOException {
        AtomicFile.write(device, manifestPath(manifest.id()), manifest.toJson());
    }

    /**
     * Removes old backups, and all files that no backup left needs. Only with the lock.
     *
     * @param keep number of the newest undamaged backups that stay, at least 1, with all that are
     *     newer than the oldest of these; empty for all
     * @return names of those that are removed
     * @throws IOException if a manifest cannot be read, since its files are unknown; nothing is
     *     removed
     */
    public List<String> prune(OptionalInt keep) throws IOException {
        Contents contents = contents();
        if (!contents.problems().isEmpty()) {
            throw new IOException("no backups were removed: " + contents.problems().getFirst());
        }
        List<BackupManifest> manifests = contents.readable();
        int removed = keep.isEmpty() ? 0 : firstToKeep(manifests, keep.getAsInt());
        for (BackupManifest manifest : manifests.subList(0, removed)) {
            device.delete(manifestPath(manifest.id()));
        }
        device.syncDirectory(MANIFESTS); // or a manifest could come back without its files
        removeUnneeded(manifests.subList(removed, manifests.size()));
        return manifests.subList(0, removed).stream().map(BackupManifest::id).toList();
    }

    private static int firstToKeep(List<BackupManifest> manifests, int undamaged) {
        int left = undamaged;
        for (int i = manifests.size() - 1; i >= 0; i--) {
            if (manifests.get(i).damages().isEmpty() && --left == 0) {
                return i;
            }
        }
        return 0;
    }

    private void removeUnneeded(List<BackupManifest> manifests) throws IOException {
        Set<String> needed = new HashSet<>();
        for (BackupManifest manifest : manifests) {
            manifest.segments().stream().map(SegmentCopy::file).forEach(needed::add);
        }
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

    /** Directory with the segments of a bucket, which is created. */
    String segmentsDirectory(int bucketId) throws IOException {
        String directory = TargetLayout.segmentsDirectory(bucketId);
        device.createDirectories(directory);
        return directory;
    }

    /** Length of the log in a file, or -1 if there is none. */
    long lengthOf(String path) throws IOException {
        if (!device.exists(path)) {
            return -1;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return logBytes(file);
        }
    }

    /** A packed file has room for a frame behind its log. */
    static long logBytes(DeviceFile file) throws IOException {
        return file.size() - (file.isPacked() ? FrameEncoder.lengthOfEmpty() : 0);
    }

    /**
     * Opens the file of a copy.
     *
     * @throws IOException if it is missing or not as long as noted
     */
    public DeviceFile open(SegmentCopy copy) throws IOException {
        DeviceFile file = device.openForReading(copy.file());
        if (logBytes(file) != copy.lengthBytes()) {
            file.close();
            throw new IOException(
                    "%s should have %d bytes".formatted(describe(copy), copy.lengthBytes()));
        }
        return file;
    }

    /** Walks over the frames of a copy of this segment. */
    public FrameWalk walk(SegmentCopy copy, SegmentId segment) throws IOException {
        return FrameWalk.upTo(new FrameSearch(segment, open(copy)), copy.lengthBytes());
    }

    /** Name of a copy's file, for people. */
    public String describe(SegmentCopy copy) {
        return device.describe(copy.file());
    }

    Device device() {
        return device;
    }

    private String text(String path) throws IOException {
        return new String(AtomicFile.read(device, path), StandardCharsets.UTF_8);
    }

    private static String manifestPath(String id) {
        return MANIFESTS + "/" + id + MANIFEST_SUFFIX;
    }

    /** Releases the lock if this has it. */
    @Override
    public void close() throws IOException {
        device.close();
    }
}
