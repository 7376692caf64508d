package io.sierra.storage.io;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The length and the CRC-32C of a file as stored, which means packed or compressed. */
public record FileChecksum(
        @JsonProperty("length_bytes") long lengthBytes, @JsonProperty("crc32c") long crc) {
    private static final int CHUNK_BYTES = 256 << 10;

    /** Reads a file, which may be opened for direct I/O, and closes it. */
    public static FileChecksum of(DeviceFile opened) throws IOException {
        try (opened;
                Arena arena = Arena.ofConfined()) {
            DeviceFile file = opened.physicalFile();
            long length = file.size();
            ByteBuffer chunk = arena.allocate(CHUNK_BYTES, Device.MAX_BLOCK_BYTES).asByteBuffer();
            CRC32C crc = new CRC32C();
            for (long offset = 0; offset < length; offset += CHUNK_BYTES) {
                file.read(chunk.clear(), offset);
                crc.update(chunk.flip());
            }
            return new FileChecksum(length, crc.getValue());
        }
    }

    /**
     * Returns true if a file is readable and has this checksum. Reads from the disk instead of the
     * page cache, if possible.
     */
    public boolean matches(Device device, String path) throws StorageUnavailableException {
        try {
            return equals(of(device.openUncachedForReading(path)));
        } catch (StorageUnavailableException e) {
            throw e;
        } catch (IOException _) {
            return false; // the target has another copy
        }
    }
}
