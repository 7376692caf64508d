package io.sierra.backup.restore;

import io.sierra.backup.RemovedEntriesFile;
import io.sierra.storage.archive.ArchiveOwnershipTransferMarker;
import io.sierra.storage.archive.ColdFiles;
import io.sierra.storage.clone.RestoredSegmentChecksums;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Deletes the files that an earlier run of a restore has written, also in cold storage.
 *
 * @param kept the data files that stay, and the directories that stay even if they become empty
 * @param untouched the directories that stay with all their contents
 */
record RestoreCleanup(Device device, Set<String> kept, Set<String> untouched) {
    private static final List<String> OWN_PREFIXES =
            List.of(
                    "buckets",
                    "unfinished-meta",
                    "meta.json.tmp",
                    "clock.txt",
                    CloneId.STORE_PATH,
                    "cut-",
                    "drill",
                    SkippedErasuresMarkerFile.PATH,
                    RemovedEntriesFile.PATH,
                    ArchiveOwnershipTransferMarker.FIRST_START,
                    "ends-early-",
                    "history-id",
                    PendingJumps.PATH,
                    RestoreStateFile.PATH,
                    StoreLineageFile.PATH,
                    RestoredSegmentChecksums.PATH,
                    TombstoneSpool.PATH,
                    BackupDirectoryLayout.SKIPPED_DELETIONS);

    void run() throws IOException {
        for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
            deleteColdFiles(id);
        }
        for (String name : device.list("")) {
            if (OWN_PREFIXES.stream().anyMatch(name::startsWith)) {
                var _ = delete(name);
            }
        }
        device.syncDirectory("");
    }

    private void deleteColdFiles(int bucketId) throws IOException {
        Set<Integer> unlinked = ColdFiles.segmentsWithUnlinkedCopies(device, bucketId);
        for (int number : SegmentId.numbersIn(device, SegmentId.segmentsDirectory(bucketId))) {
            SegmentId segment =
                    new SegmentId(bucketId, number, 0); // paths do not depend on the salt
            if (!untouched.contains(segment.directory()) || unlinked.contains(number)) {
                ColdFiles.delete(device, segment, kept.contains(segment.dataFile()));
            }
        }
    }

    /** Deletes a file or a tree, and returns false if any part of the tree stays. */
    private boolean delete(String path) throws IOException {
        if (untouched.contains(path)) {
            return false;
        }
        if (kept.contains(path)) {
            if (!path.endsWith(".evts")) {
                var _ = deleteChildren(path);
            }
            return false;
        }
        try {
            device.delete(path);
        } catch (IOException _) { // a directory that is not empty
            if (!deleteChildren(path)) {
                return false;
            }
            device.delete(path);
        }
        return true;
    }

    private boolean deleteChildren(String directory) throws IOException {
        boolean isEmpty = true;
        for (String name : device.list(directory)) {
            isEmpty &= delete(directory + "/" + name);
        }
        device.syncDirectory(directory);
        return isEmpty;
    }
}
