package io.sierra.storage.backup.internal.targets;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** The checksum at the end of a delta or another binary object, which also covers the key. */
public final class ObjectChecksum {
    private ObjectChecksum() {}

    public static byte[] append(String key, ByteBuffer header, ByteBuffer records) {
        ByteBuffer all =
                ByteBuffer.allocate(header.remaining() + records.remaining() + Integer.BYTES)
                        .put(header)
                        .put(records);
        return all.putInt(checksum(key, all.array())).array();
    }

    private static int checksum(String key, byte[] contents) {
        CRC32C crc = new CRC32C();
        crc.update(key.getBytes(StandardCharsets.UTF_8));
        crc.update(contents, 0, contents.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    /** Returns an object without its checksum. */
    public static ByteBuffer verified(String key, byte[] object, String description)
            throws DamagedTargetException {
        ByteBuffer contents = ByteBuffer.wrap(object);
        int end = contents.limit() - Integer.BYTES;
        if (end < 0 || contents.getInt(end) != checksum(key, contents.array())) {
            throw new DamagedTargetException(description + " is corrupt: checksum mismatch");
        }
        return contents.limit(end);
    }

    /** Returns the contents of a file, or no bytes if the file is absent or corrupt. */
    public static ByteBuffer readIfIntact(Device target, String path, Consumer<String> problems)
            throws IOException {
        try {
            if (target.exists(path)) {
                return verified(path, AtomicFile.read(target, path), target.describe(path));
            }
        } catch (DamagedTargetException e) {
            problems.accept(String.valueOf(e.getMessage()));
        }
        return ByteBuffer.allocate(0);
    }
}
