package io.sierra.backup;

import static io.sierra.backup.BackupTarget.MANIFESTS;
import static io.sierra.storage.meta.BackupDirectoryLayout.SEGMENTS;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget.Contents;
import io.sierra.backup.targets.ObjectStoreLease;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;

/**
 * Removes old backups from a {@link BackupTarget}, and deletes the segment files that no remaining
 * backup lists. Backups share segment files, so no file is deleted while any manifest is
 * unreadable.
 */
public final class BackupPruner {
    private final BackupTarget target;
    private final Device device;

    public BackupPruner(BackupTarget target) {
        this.target = target;
        this.device = target.device();
    }

    /**
     * Removes old backups and all unreferenced files. The caller must hold the lock.
     *
     * @param keep how many backups to keep, see {@link #expired}; empty to keep all backups
     * @return the ids of the removed backups
     * @throws IOException if a manifest is unreadable; its files are unknown, so nothing is removed
     */
    public List<String> prune(OptionalInt keep) throws IOException {
        return prune(target.readContents(), keep);
    }

    /** Like {@link #prune(OptionalInt)}, given the contents that were read under the lock. */
    public List<String> prune(Contents contents, OptionalInt keep) throws IOException {
        List<BackupManifest> manifests = allManifests(contents);
        List<String> removed = keep.isEmpty() ? List.of() : expired(manifests, keep.getAsInt());
        for (String id : removed) {
            remove(id);
        }
        device.syncDirectory(MANIFESTS); // else a crash could revive a manifest without files
        removeUnneeded(manifests.stream().filter(kept -> !removed.contains(kept.id())).toList());
        return removed;
    }

    private static List<BackupManifest> allManifests(Contents contents) throws IOException {
        if (!contents.problems().isEmpty()) {
            throw new IOException("no backups were removed: " + contents.problems().getFirst());
        }
        return contents.readable();
    }

    /** Returns the ids of the backups that at least {@code keep} newer, intact backups replace. */
    private List<String> expired(List<BackupManifest> oldestFirst, int keep) throws IOException {
        List<String> expired = new ArrayList<>();
        List<BackupManifest> newerIntact = new ArrayList<>();
        for (BackupManifest backup : oldestFirst.reversed()) {
            if (isReplaced(backup, newerIntact, keep)) {
                expired.addFirst(backup.id());
            } else if (backup.corruptions().isEmpty() && !backup.hasLaggingPartitions()) {
                newerIntact.add(backup);
            }
        }
        return expired;
    }

    private boolean isReplaced(BackupManifest backup, List<BackupManifest> newer, int times)
            throws IOException {
        if (newer.size() < times) {
            return false;
        }
        int replacements = 0;
        for (BackupManifest later : newer) {
            replacements += target.replaces(later, backup) ? 1 : 0;
        }
        return replacements >= times;
    }

    /** Removes a backup, whose files {@link #prune} then deletes. */
    public void remove(String id) throws IOException {
        for (String file : BackupTarget.manifestFilesOf(id)) {
            device.delete(file);
        }
    }

    /**
     * Frees space in a full target, which cannot be locked. Deletes only the files that no other
     * backup lists, so that the uploads of a running backup are safe. Deletes the manifests last,
     * so that a retry completes the work.
     */
    public void removeWithoutLock(List<String> ids) throws IOException {
        List<BackupManifest> manifests = allManifests(target.readContents());
        Set<String> files = new HashSet<>();
        for (BackupManifest backup : manifests) {
            backup.segments().stream()
                    .filter(copy -> ids.contains(backup.id()) && !copy.file().isEmpty())
                    .forEach(copy -> files.addAll(filesOf(copy)));
        }
        for (BackupManifest backup : manifests) {
            backup.segments().stream()
                    .filter(_ -> !ids.contains(backup.id()))
                    .forEach(copy -> filesOf(copy).forEach(files::remove));
        }
        for (String file : files) {
            target.objects().delete(file);
        }
        for (String id : ids) {
            for (String file : BackupTarget.manifestFilesOf(id)) {
                target.objects().delete(file);
            }
        }
    }

    /** Like {@link #prune}, for a full target of this store that no backup is writing to. */
    public List<String> pruneWhenDiskFull(UUID storeId, int keep) throws IOException {
        List<BackupManifest> manifests = target.readContents().readable();
        List<String> removed = new ArrayList<>();
        if (target.storeId().equals(Optional.of(storeId))
                && !ObjectStoreLease.isHeld(target.objects())) {
            removed.addAll(expired(manifests, keep));
            if (!removed.isEmpty()) { // no new backup has verified the files that remain
                int firstSpared = indexOfNewestIntact(manifests).orElse(manifests.size());
                manifests
                        .subList(firstSpared, manifests.size())
                        .forEach(spared -> removed.remove(spared.id()));
            }
            removeWithoutLock(removed);
        }
        return removed;
    }

    /** Returns the index of the newest complete backup whose files are intact. */
    public OptionalInt indexOfNewestIntact(List<BackupManifest> manifests) throws IOException {
        SegmentReuseChecker intact = new SegmentReuseChecker(target, BackupListener.NONE);
        for (int i = manifests.size() - 1; i >= 0; i--) {
            BackupManifest backup = manifests.get(i);
            boolean isIntact = backup.corruptions().isEmpty() && !backup.hasLaggingPartitions();
            for (SegmentCopy copy : backup.segments()) {
                isIntact = isIntact && intact.isReusable(copy);
            }
            if (isIntact) {
                return OptionalInt.of(i);
            }
        }
        return OptionalInt.empty();
    }

    /** Tries to clean up after a failed backup. The caller must hold the lock. */
    public void removeUnreferencedFiles() {
        try {
            var _ = prune(OptionalInt.empty());
        } catch (IOException _) {
            // The caller reports the original failure, and the next backup removes the files.
        }
    }

    private static List<String> filesOf(SegmentCopy copy) {
        return List.of(copy.file(), SegmentStreamHashSet.pathOf(copy));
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
}
