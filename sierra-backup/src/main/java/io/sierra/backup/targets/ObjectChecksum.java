package io.sierra.backup.targets;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The checksum at the end of a binary object in a backup target, such as one increment of a
 * continuous backup. It covers the object's key as well as its contents.
 */
public final class ObjectChecksum {
    private ObjectChecksum() {}

    public static byte[] append(String key, ByteBuffer header, ByteBuffer records) {
        ByteBuffer all =
                ByteBuffer.allocate(header.remaining() + records.remaining() + Integer.BYTES)
                        .put(header)
                        .put(records);
        return all.putInt(checksum(key, all.array())).array();
    }

    /** Atomically writes a file that ends with a checksum of its path and contents. */
    public static void write(Device target, String path, ByteBuffer contents) throws IOException {
        AtomicFile.write(target, path, append(path, ByteBuffer.allocate(0), contents));
    }

    private static int checksum(String key, byte[] contents) {
        CRC32C crc = new CRC32C();
        crc.update(key.getBytes(StandardCharsets.UTF_8));
        crc.update(contents, 0, contents.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    /** Returns an object without its checksum. */
    public static ByteBuffer verifyAndStrip(String key, byte[] object, String description)
            throws CorruptBackupTargetException {
        ByteBuffer contents = ByteBuffer.wrap(object);
        int end = contents.limit() - Integer.BYTES;
        if (end < 0 || contents.getInt(end) != checksum(key, contents.array())) {
            throw new CorruptBackupTargetException(description + " is corrupt: checksum mismatch");
        }
        return contents.limit(end);
    }

    /** Returns the contents of a file, or no bytes if the file is absent or corrupt. */
    public static ByteBuffer readIfIntact(Device target, String path, Consumer<String> problems)
            throws IOException {
        try {
            if (target.exists(path)) {
                return verifyAndStrip(path, AtomicFile.read(target, path), target.describe(path));
            }
        } catch (CorruptBackupTargetException e) {
            problems.accept(String.valueOf(e.getMessage()));
        }
        return ByteBuffer.allocate(0);
    }
}
