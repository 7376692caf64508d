package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PathRemappingDevice;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A view of a store's files that lets a backup avoid reading cold storage, which is slow and may be
 * billed. If the backup target already has a copy of a segment in cold storage, the view reads that
 * copy instead. The data directory refers to a cold file by a link, and the server never changes
 * such a file or reuses its name, so an unchanged link proves that the copy is current.
 *
 * <p>The target's file {@value #PATH} has a hash for each pair of a link and its copy. If that file
 * is lost or corrupt, no hash matches, and the backup reads cold storage.
 */
public final class ColdStorageBypassDevice extends PathRemappingDevice {
    public static final String PATH = "cold-segments";

    /** Matches the links that the server creates, unlike those of an operator. */
    private static final Pattern UNIQUE_NAME = Pattern.compile(".*-\\p{XDigit}{16}\\.evts");

    private final StoreFiles store;
    private final BackupTarget target;
    private final SegmentReuseChecker reusable;
    private final Set<String> pairs = new HashSet<>();
    private final Map<String, SegmentCopy> copies = new HashMap<>();

    /** Each segment's link when the backup first opened the segment, by path. */
    private final Map<String, Optional<String>> firstLinks = new HashMap<>();

    public ColdStorageBypassDevice(
            StoreFiles store,
            BackupTarget target,
            SegmentReuseChecker reusable,
            List<BackupManifest> oldestFirst)
            throws IOException {
        super(store.device(), path -> path);
        this.store = store;
        this.target = target;
        this.reusable = reusable;
        if (!oldestFirst.isEmpty() && target.device().exists(PATH)) {
            target.readText(PATH).lines().forEach(pairs::add);
            oldestFirst.getLast().segments().forEach(copy -> copies.put(pathOf(copy), copy));
        }
    }

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        return store.device().linkTarget(path);
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        Optional<String> link = linkTarget(path);
        firstLinks.putIfAbsent(path, link);
        SegmentCopy copy = copies.get(path);
        return copy != null
                        && link.isPresent()
                        && pairs.contains(pair(link.get(), copy))
                        && reusable.isReusable(copy)
                ? target.open(copy)
                : super.openForReading(path);
    }

    /** Records the copies whose links did not change during the backup. */
    public void recordColdCopies(BackupManifest backup) throws IOException {
        Set<String> current = new TreeSet<>();
        for (SegmentCopy copy : backup.segments()) {
            Optional<String> link = linkTarget(pathOf(copy)).filter(UNIQUE_NAME.asMatchPredicate());
            if (link.isPresent()
                    && link.equals(firstLinks.get(pathOf(copy)))
                    && copy.corruptions().isEmpty()) {
                current.add(pair(link.get(), copy));
            }
        }
        if (!current.equals(pairs)) {
            AtomicFile.writeText(target.device(), PATH, String.join("\n", current));
        }
    }

    private String pathOf(SegmentCopy copy) {
        return store.segmentId(copy.bucketId(), copy.segmentNumber()).dataFile();
    }

    private static String pair(String link, SegmentCopy copy) {
        return Sha256.of((link + copy.sha256()).getBytes(StandardCharsets.UTF_8));
    }
}
