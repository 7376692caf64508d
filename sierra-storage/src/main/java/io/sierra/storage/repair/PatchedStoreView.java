package io.sierra.storage.repair;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** A read-only view of a store with patches applied in memory; the disk is not changed. */
final class PatchedStoreView implements Device {
    private final Device device;
    private final Map<String, List<SegmentPatch>> patches = new HashMap<>();

    PatchedStoreView(Device device) {
        this.device = device;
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

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        return device.linkTarget(path);
    }

    @Override
    public long usableBytes() throws IOException {
        return device.usableBytes();
    }

    @Override
    public String describe(String path) {
        return device.describe(path);
    }

    @Override
    public Optional<String> lockHolder() {
        return Optional.empty();
    }

    @Override
    public void lock() {
        throw readOnly();
    }

    @Override
    public DeviceFile create(String path) {
        throw readOnly();
    }

    @Override
    public DeviceFile open(String path) {
        throw readOnly();
    }

    @Override
    public void createDirectories(String directory) {
        throw readOnly();
    }

    @Override
    public void rename(String from, String to) {
        throw readOnly();
    }

    @Override
    public void delete(String path) {
        throw readOnly();
    }

    @Override
    public void syncDirectory(String directory) {
        throw readOnly();
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("the view of a repair plan is read-only");
    }

    /** Leaves the underlying device open. */
    @Override
    public void close() {}
}
