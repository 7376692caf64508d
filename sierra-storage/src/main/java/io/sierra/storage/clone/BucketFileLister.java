package io.sierra.storage.clone;

import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.bucket.HealableBucket.OpenSegment;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.StoreHealer;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Takes a crash-consistent listing of a running bucket's files, so that another node can clone them
 * (rule N2 in docs/internals/replication.md). The bucket keeps writing, so the lister reads the
 * directories until two readings agree. Not thread-safe.
 */
public final class BucketFileLister {
    private static final int MAX_ATTEMPTS = 10;

    private final StoreEngine store;
    private final Bucket bucket;
    private final BucketFileTree tree;

    public BucketFileLister(StoreEngine store, Device device, int bucketId) {
        this.store = store;
        this.bucket = store.buckets().get(bucketId);
        this.tree = new BucketFileTree(device, bucketId);
    }

    /**
     * Returns an image, which the caller must close.
     *
     * @param id a random number, which also serves as the version of the open segment
     * @throws IOException if the bucket cannot be copied now
     */
    public BucketFileView list(long id) throws IOException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                BucketFileView image = tryToList(id);
                if (image != null) {
                    return image;
                }
            } catch (NoSuchFileException _) {
                // A merge has deleted a file since the directory was read.
            }
        }
        throw new IOException(
                "the files of bucket %d change too quickly".formatted(bucket.bucketId()));
    }

    private @Nullable BucketFileView tryToList(long id) throws IOException {
        HealableBucket open = requireSteady();
        int last = open.openSegment().number();
        Map<String, Long> versions = versions(last, id);
        // The end of the open segment is read after the other files have been listed. In the other
        // order, a listed file could refer to a frame beyond the end that the receiver copies.
        OpenSegment end = open.openSegment();
        List<CloneFileInfo> files = describe(versions, end);
        BucketFileView image = new BucketFileView(id, open, files, store.healer());
        boolean isValid = false;
        try {
            image.pinOpenSegment();
            isValid =
                    end.number() == last
                            && versions.equals(versions(last, id))
                            && requireSteady().store() == open.store()
                            && endsWithSegment(files, last);
            return isValid ? image : null;
        } finally {
            if (!isValid) {
                image.close();
            }
        }
    }

    /**
     * Throws if the bucket is loading, has failed, is removing partitions or is being healed. An
     * image omits the files that record unfinished work, so the receiver could not complete that
     * work.
     */
    private HealableBucket requireSteady() throws IOException {
        HealableBucket open = HealableBucket.of(bucket);
        if (open == null || open.store().failure() != null) {
            throw unavailable("is loading or has failed");
        }
        if (bucket.activePartitionRemoval() != null) {
            throw unavailable("is removing partitions");
        }
        if (bucket.partitionIds().stream().anyMatch(id -> bucket.corruptionOf(id) != null)
                || StoreHealer.hasSegmentsToHeal(open)) {
            throw unavailable("is being healed");
        }
        return open;
    }

    private Map<String, Long> versions(int openSegment, long id) throws IOException {
        Map<String, Long> versions = new LinkedHashMap<>();
        for (String name : tree.files()) {
            boolean isOpen = SegmentId.findSegmentNumberIn(name) == openSegment;
            versions.put(name, isOpen ? id : tree.device().modificationStampOf(tree.pathOf(name)));
        }
        return versions;
    }

    /** Orders the files for copying: those that change least come first. */
    private List<CloneFileInfo> describe(Map<String, Long> versions, OpenSegment end)
            throws IOException {
        List<CloneFileInfo> files = new ArrayList<>();
        for (Map.Entry<String, Long> entry : versions.entrySet()) {
            String name = entry.getKey();
            boolean isOpen = SegmentId.findSegmentNumberIn(name) == end.number();
            long length = isOpen ? end.dataEnd() : storedLengthOf(name);
            files.add(new CloneFileInfo(name, entry.getValue(), length, isOpen));
        }
        files.sort(
                Comparator.comparing(CloneFileInfo::isOpenSegment)
                        .thenComparing(file -> !file.isSegment()));
        return files;
    }

    /** Takes the length of a cold segment from its link, because cold storage is slow. */
    private long storedLengthOf(String name) throws IOException {
        String path = tree.pathOf(name);
        long coldBytes =
                tree.device().linkTarget(path).map(BucketArchiver::parseLengthBytes).orElse(0L);
        return coldBytes > 0 ? coldBytes : tree.device().storedLengthOf(path);
    }

    /** Returns false while the next segment is being created. Throws if a segment is missing. */
    private boolean endsWithSegment(List<CloneFileInfo> files, int last) throws IOException {
        BitSet present = new BitSet();
        files.stream()
                .filter(file -> file.isSegment() && file.lengthBytes() > 0)
                .forEach(file -> present.set(file.segmentNumber()));
        int missing = present.nextClearBit(0);
        if (missing <= last) {
            store.healer().scheduleCheck(bucket.bucketId(), missing);
            throw unavailable("lacks segment " + missing);
        }
        return files.stream().allMatch(file -> file.segmentNumber() <= last);
    }

    private IOException unavailable(String predicate) {
        return new IOException("bucket %d %s".formatted(bucket.bucketId(), predicate));
    }
}
