package io.sierra.backup.targets;

import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** An incremental SHA-256 hasher with the output format of {@code sha256sum}. */
public final class Sha256 {
    private static final int CHUNK_BYTES = 256 << 10;

    private final MessageDigest digest = newDigest();
    private final ByteBuffer number =
            ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);

    public static String of(byte[] bytes) {
        Sha256 sha = new Sha256();
        sha.digest.update(bytes);
        return sha.hexDigest();
    }

    /** Hashes a file's bytes on disk, without unpacking them. */
    public static String of(DeviceFile file) throws IOException {
        return of(file.physicalFile(), file.physicalFile().size());
    }

    /** Hashes the start of a file. */
    public static String of(DeviceFile file, long lengthBytes) throws IOException {
        Sha256 sha = new Sha256();
        ByteBuffer chunk = ByteBuffer.allocate(Math.clamp(lengthBytes, 0, CHUNK_BYTES));
        for (long offset = 0; offset < lengthBytes; offset += CHUNK_BYTES) {
            file.read(
                    chunk.clear().limit((int) Math.min(CHUNK_BYTES, lengthBytes - offset)), offset);
            sha.add(chunk.flip());
        }
        return sha.hexDigest();
    }

    /** Hashes the remaining bytes of the buffer without changing its position. */
    public void add(ByteBuffer bytes) {
        digest.update(bytes.duplicate());
    }

    /** Hashes a number as 8 little-endian bytes. */
    public void add(long value) {
        digest.update(number.clear().putLong(value).flip());
    }

    /** Returns the hash in lower-case hexadecimal and resets the hasher. */
    public String hexDigest() {
        return HexFormat.of().formatHex(digest.digest());
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not provide SHA-256", e);
        }
    }
}
