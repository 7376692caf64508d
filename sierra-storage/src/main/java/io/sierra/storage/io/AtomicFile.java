package io.sierra.storage.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Reads and atomically writes small files: after a crash, a file is complete or absent. */
public final class AtomicFile {
    /** Suffix of a file that is being written. A leftover file with this suffix is garbage. */
    public static final String TEMPORARY_SUFFIX = ".tmp";

    private AtomicFile() {}

    /**
     * Atomically creates or replaces a file, and syncs the file and its directory. On failure,
     * tries to delete the temporary file.
     */
    public static void write(Device device, String path, byte[] contents) throws IOException {
        String temporaryPath = path + TEMPORARY_SUFFIX;
        device.delete(temporaryPath);
        try {
            try (DeviceFile file = device.create(temporaryPath)) {
                file.write(ByteBuffer.wrap(contents), 0);
                file.sync();
            }
            device.rename(temporaryPath, path);
        } catch (IOException e) {
            deleteAfterFailure(e, device, temporaryPath);
            throw e;
        }
        device.syncDirectory(DevicePath.parent(path));
    }

    public static void writeText(Device device, String path, String text) throws IOException {
        write(device, path, text.getBytes(StandardCharsets.UTF_8));
    }

    private static void deleteAfterFailure(IOException failure, Device device, String path) {
        try {
            device.delete(path);
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
    }

    public static byte[] read(Device device, String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            byte[] contents = new byte[Math.toIntExact(file.size())];
            file.read(ByteBuffer.wrap(contents), 0);
            return contents;
        }
    }

    public static String readText(Device device, String path) throws IOException {
        return new String(read(device, path), StandardCharsets.UTF_8);
    }
}
