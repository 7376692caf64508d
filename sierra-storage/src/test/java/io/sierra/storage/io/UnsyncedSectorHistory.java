package io.sierra.storage.io;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The earlier versions of a sector that was written since the last sync. The OS may write a sector
 * back at any time, so a crash can leave any of them. There are rarely more than a few.
 */
final class UnsyncedSectorHistory {
    static final byte[] ZEROS = new byte[MemoryFileImage.SECTOR_BYTES];

    /** The versions in order, starting with the synced one and excluding the current one. */
    private final List<byte[]> contents = new ArrayList<>(1);

    /** The versions from before the file's first unsynced truncation; null if there was none. */
    private @Nullable List<byte[]> beforeTruncation;

    /** Records the version that is about to be overwritten. */
    void add(byte[] bytes) {
        if (contents.isEmpty() || !Arrays.equals(contents.getLast(), bytes)) {
            contents.add(bytes);
        }
    }

    /** Truncates the file within this sector, zeroing the rest of the sector in all versions. */
    void truncate(int lengthBytes) {
        if (beforeTruncation == null) beforeTruncation = List.copyOf(contents);
        contents.replaceAll(content -> firstBytesOf(content, lengthBytes));
    }

    private static byte[] firstBytesOf(byte[] content, int lengthBytes) {
        if (lengthBytes == 0) return ZEROS;
        byte[] bytes = new byte[MemoryFileImage.SECTOR_BYTES];
        System.arraycopy(content, 0, bytes, 0, lengthBytes);
        return bytes;
    }

    /** Makes the truncation durable, although the sector itself stays unsynced. */
    void commitTruncation() {
        beforeTruncation = null;
    }

    /** Returns the version that survives a power loss, or null if it is the current version. */
    byte @Nullable [] afterCrash(CrashPolicy policy, boolean truncationIsLost) {
        List<byte[]> before = beforeTruncation;
        if (truncationIsLost && before != null) return before.get(policy.version(before.size()));
        int version = policy.version(contents.size() + 1);
        return version < contents.size() ? contents.get(version) : null;
    }
}
