package io.sierra.backup.repair;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ReadOnlyDevice;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** A read-only view of a store with patches applied in memory; the disk is not changed. */
final class PatchedStoreView extends ReadOnlyDevice {
    private final Map<String, List<SegmentPatch>> patches = new HashMap<>();
    private final Set<String> hiddenDirectories = new HashSet<>();

    PatchedStoreView(Device device) {
        super(device);
    }

    /** Adds a patch on top of the file's earlier patches. */
    void add(String path, SegmentPatch patch) {
        patches.computeIfAbsent(path, _ -> new ArrayList<>()).add(patch);
    }

    /** Makes a directory contain only the files that patches create. */
    void hide(String directory) {
        hiddenDirectories.add(directory);
    }

    private boolean isHidden(String path) {
        return hiddenDirectories.stream()
                .anyMatch(directory -> (path + "/").startsWith(directory + "/"));
    }

    private boolean hasOriginal(String path) throws IOException {
        return !isHidden(path) && device.exists(path);
    }

    /** Returns the patches of a file in the order in which they were added. */
    List<SegmentPatch> patchesOf(String path) {
        return patches.getOrDefault(path, List.of());
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        List<SegmentPatch> patched = patchesOf(path);
        if (patched.isEmpty()) {
            if (isHidden(path)) {
                throw new NoSuchFileException(device.describe(path));
            }
            return device.openForReading(path);
        }
        DeviceFile original = hasOriginal(path) ? device.openForReading(path) : null;
        return new PatchedFile(device.describe(path), original, patched);
    }

    @Override
    public boolean exists(String path) throws IOException {
        return !patchesOf(path).isEmpty() || hasOriginal(path);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        SortedSet<String> names =
                new TreeSet<>(isHidden(directory) ? List.of() : device.list(directory));
        String prefix = directory + "/";
        for (String path : patches.keySet()) {
            if (path.startsWith(prefix)) {
                String below = path.substring(prefix.length());
                int end = below.indexOf('/');
                names.add(end < 0 ? below : below.substring(0, end));
            }
        }
        return List.copyOf(names);
    }
}
