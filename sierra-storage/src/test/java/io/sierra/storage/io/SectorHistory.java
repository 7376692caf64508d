package io.sierra.storage.io;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Contents that the disk may hold of a sector written since the last sync, besides what reads see.
 * The system writes a sector back whenever it likes, so any content since then may be left. All are
 * kept, since a sector rarely has more than a few between two syncs.
 */
final class SectorHistory {
    private static final byte[] ZEROS = new byte[MemoryFileImage.SECTOR_BYTES];

    /** The synced one first, without the newest. */
    private final List<byte[]> contents = new ArrayList<>(1);

    /** Contents from before the file was first cut; null if it was not. */
    private @Nullable List<byte[]> uncut;

    /** Adds the content that is about to be replaced. */
    void add(MemorySegment content) {
        byte[] bytes = content.toArray(ValueLayout.JAVA_BYTE);
        if (contents.isEmpty() || !Arrays.equals(contents.getLast(), bytes)) {
            contents.add(bytes);
        }
    }

    /** Cuts the file after so many bytes of the sector: zeros the rest in all contents. */
    void cut(int lengthBytes) {
        if (uncut == null) uncut = List.copyOf(contents);
        contents.replaceAll(content -> firstBytesOf(content, lengthBytes));
    }

    private static byte[] firstBytesOf(byte[] content, int lengthBytes) {
        if (lengthBytes == 0) return ZEROS;
        byte[] bytes = new byte[MemoryFileImage.SECTOR_BYTES];
        System.arraycopy(content, 0, bytes, 0, lengthBytes);
        return bytes;
    }

    /** Makes the cut durable, though not this sector. */
    void keepCut() {
        uncut = null;
    }

    /** Content after a power loss; null if reads see the same. */
    byte @Nullable [] afterCrash(CrashPolicy survival, boolean cutIsLost) {
        List<byte[]> before = uncut;
        if (cutIsLost && before != null) return before.get(survival.version(before.size()));
        int version = survival.version(contents.size() + 1);
        return version < contents.size() ? contents.get(version) : null;
    }
}
