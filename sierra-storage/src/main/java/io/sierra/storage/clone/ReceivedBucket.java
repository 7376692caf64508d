package io.sierra.storage.clone;

import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DevicePath;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The files of one bucket that this node has received so far while it clones another node, stored
 * in the {@link CloneStagingDirectory}. A file counts as received once its marker file exists,
 * whose name includes the file's version. Threads may work on different files concurrently.
 */
public final class ReceivedBucket {
    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketFileTree tree;
    private final String markers;

    ReceivedBucket(Device device, UUID storeId, int bucketId) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.tree = new BucketFileTree(device, bucketId);
        this.markers = CloneStagingDirectory.VERSIONS + "/" + bucketId;
    }

    public int bucketId() {
        return bucketId;
    }

    /** Returns the total length of the files, whatever their versions. */
    public long lengthBytes() throws IOException {
        long lengthBytes = 0;
        for (String name : tree.files()) {
            lengthBytes += device.storedLengthOf(tree.pathOf(name));
        }
        return lengthBytes;
    }

    /**
     * Returns the positions of the listed files that have not been received in the listed version.
     */
    public List<Integer> indexesOfMissingFiles(List<CloneFileInfo> listing) throws IOException {
        Set<String> received = Set.copyOf(device.list(markers));
        Set<String> present = Set.copyOf(tree.files());
        Predicate<CloneFileInfo> isReceived =
                file -> received.contains(markerOf(file)) && present.contains(file.name());
        return IntStream.range(0, listing.size())
                .filter(position -> !isReceived.test(listing.get(position)))
                .boxed()
                .toList();
    }

    /** Durably deletes everything except the given files, which have been received. */
    public void retainOnly(Collection<CloneFileInfo> kept) throws IOException {
        // Markers go first, so that an old marker never makes a new, unfinished file count as
        // received.
        device.createDirectories(markers);
        Set<String> keptMarkers =
                kept.stream().map(ReceivedBucket::markerOf).collect(Collectors.toSet());
        for (String marker : device.list(markers)) {
            if (!keptMarkers.contains(marker)) {
                device.delete(markers + "/" + marker);
            }
        }
        device.syncDirectory(markers);

        Set<String> keptNames = kept.stream().map(CloneFileInfo::name).collect(Collectors.toSet());
        for (String name : tree.files()) {
            if (!keptNames.contains(name)) {
                delete(name);
            }
        }
        // Empty directories are deleted too. Recovery would take such a directory as evidence that
        // a segment has existed, and is now missing.
        Set<String> keptDirectories =
                keptNames.stream().map(DevicePath::parent).collect(Collectors.toSet());
        for (String name : tree.numberedDirectories()) {
            if (!keptDirectories.contains(name)) {
                device.syncDirectory(tree.pathOf(name));
                delete(name);
            }
        }
    }

    /**
     * Syncs the bucket's directories. An earlier process may have been killed between a deletion
     * and its sync, so the deleted file could otherwise return after a power loss.
     */
    public void syncDirectories() throws IOException {
        List<String> names = new ArrayList<>(tree.numberedDirectories());
        names.addAll(List.of("segments", "runs", "catalogue"));
        for (String name : names) {
            if (device.exists(tree.pathOf(name))) {
                device.syncDirectory(tree.pathOf(name));
            }
        }
        device.syncDirectory(SegmentId.bucketDirectory(bucketId));
    }

    /**
     * Creates an empty file, which the caller fills, finishes, closes and passes to {@link
     * #verifyAndAccept}.
     */
    public ReceivedFileWriter create(CloneFileInfo file) throws IOException {
        String path = file.pathIn(bucketId);
        if (!device.exists(DevicePath.parent(path))) {
            device.createDirectories(DevicePath.parent(path));
        }
        return new ReceivedFileWriter(device.createUncached(path), file.lengthBytes());
    }

    /**
     * Verifies a file, and records it as received (rule N3). Bookmarks and catalog files are not
     * verified here, because a store checks and rebuilds them when it reads them.
     *
     * @param dataEnd for a segment, the end of its frames
     * @return the corruption, or null if the file is intact
     */
    public @Nullable String verifyAndAccept(CloneFileInfo file, long dataEnd) throws IOException {
        String path = file.pathIn(bucketId);
        if (file.isOpenSegment()) {
            // Appends zeros after the last frame. Without them, recovery would treat the segment as
            // truncated.
            try (DeviceFile segment = device.open(path)) {
                segment.setSize(dataEnd + FrameEncoder.lengthOfEmptyFrame());
                segment.sync();
            }
        }
        String corruption = corruptionOf(file, dataEnd);
        if (corruption == null) {
            device.syncDirectory(DevicePath.parent(path));
            device.create(markers + "/" + markerOf(file)).close();
        }
        return corruption;
    }

    private @Nullable String corruptionOf(CloneFileInfo file, long dataEnd) throws IOException {
        String path = file.pathIn(bucketId);
        if (file.isSegment()) {
            SegmentId segment =
                    new SegmentId(bucketId, file.segmentNumber(), SegmentId.saltOf(storeId));
            return SegmentVerifier.verifyOnDisk(device, segment, dataEnd).stream()
                    .findFirst()
                    .orElse(null);
        }
        if (file.isIndex()) {
            return new IndexCheck(device, SegmentId.bucketDirectory(bucketId))
                    .verifyFile(path)
                    .map(problem -> path + ": " + problem.text())
                    .orElse(null);
        }
        return null;
    }

    /** Durably deletes a file or an empty directory. */
    public void delete(String name) throws IOException {
        device.delete(tree.pathOf(name));
        device.syncDirectory(DevicePath.parent(tree.pathOf(name)));
    }

    private static String markerOf(CloneFileInfo file) {
        return file.name().replace('/', '_') + "@" + Long.toHexString(file.version());
    }
}
