package io.sierra.storage.repair;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.internal.ReadOnlyDevice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** A read-only view of a store with patches applied in memory; the disk is not changed. */
final class PatchedStoreView extends ReadOnlyDevice {
    private final Map<String, List<SegmentPatch>> patches = new HashMap<>();

    PatchedStoreView(Device device) {
        super(device);
    }

    /** Adds a patch on top of the file's earlier patches. */
    void add(String path, SegmentPatch patch) {
        patches.computeIfAbsent(path, _ -> new ArrayList<>()).add(patch);
    }

    /** Returns the patches of a file in the order in which they were added. */
    List<SegmentPatch> patchesOf(String path) {
        return patches.getOrDefault(path, List.of());
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        List<SegmentPatch> patched = patchesOf(path);
        if (patched.isEmpty()) {
            return device.openForReading(path);
        }
        DeviceFile original = device.exists(path) ? device.openForReading(path) : null;
        return new PatchedFile(device.describe(path), original, patched);
    }

    @Override
    public boolean exists(String path) throws IOException {
        return !patchesOf(path).isEmpty() || device.exists(path);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        SortedSet<String> names = new TreeSet<>(device.list(directory));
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
