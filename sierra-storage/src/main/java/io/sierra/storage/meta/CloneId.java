package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;

/**
 * Distinguishes <i>siblings</i>: data directories that share a store id because a node has cloned
 * the files of another node. Siblings store the same entries at different offsets, and the frames
 * of each have valid checksums in the other, so their segments must never be mixed.
 *
 * <p>A backup target records the clone id of its store, and a restored store inherits that id.
 *
 * @param text the contents of the file {@value #STORE_PATH}; empty for a store that is not a clone
 */
public record CloneId(String text) {
    public static final CloneId NONE = new CloneId("");

    public static final String STORE_PATH = "clone-id";
    private static final String TARGET_PATH = "manifests/" + STORE_PATH;

    public static CloneId ofStore(Device store) throws IOException {
        return read(store, STORE_PATH);
    }

    public static CloneId ofTarget(Device target) throws IOException {
        return read(target, TARGET_PATH);
    }

    /** Returns true if a data directory and a backup target have the same clone id. */
    public static boolean matches(Device store, Device target) throws IOException {
        return ofStore(store).equals(ofTarget(target));
    }

    public void writeToStore(Device store) throws IOException {
        write(store, STORE_PATH);
    }

    public void writeToTarget(Device target) throws IOException {
        write(target, TARGET_PATH);
    }

    private static CloneId read(Device device, String path) throws IOException {
        return device.exists(path) ? new CloneId(AtomicFile.readText(device, path)) : NONE;
    }

    private void write(Device device, String path) throws IOException {
        if (!text.isEmpty()) {
            AtomicFile.writeText(device, path, text);
        } else if (device.exists(path)) {
            device.delete(path);
        }
    }
}
