package io.sierra.storage.healing;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ForwardingFile;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** A view of a segment whose header and corrupt ranges come from a patch. Only for reading. */
final class PatchedSegment extends ForwardingFile {
    private final DeviceFile original;

    /** The ends of the patched ranges, by their starts. */
    private final NavigableMap<Long, Long> patched = new TreeMap<>();

    /** Creates a view that leaves both files open. The patch must have the segment's length. */
    PatchedSegment(DeviceFile patch, DeviceFile original, List<CorruptRange> corruption) {
        super(patch);
        this.original = original;
        patched.put(0L, (long) SegmentHeader.LENGTH_BYTES);
        corruption.forEach(range -> patched.put(range.start(), range.end()));
    }

    /** Never reads a corrupt range of the original, which may be a bad sector. */
    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        int length = Math.clamp(size() - fileOffset, 0, target.remaining());
        long end = fileOffset + length;
        for (long offset = fileOffset; offset < end; ) {
            long patchEnd = Objects.requireNonNull(patched.floorEntry(offset)).getValue();
            boolean isPatched = offset < patchEnd;
            long partEnd =
                    isPatched
                            ? patchEnd
                            : Objects.requireNonNullElse(patched.higherKey(offset), end);
            int partLength = (int) (Math.min(partEnd, end) - offset);
            (isPatched ? file : original).read(target.slice(target.position(), partLength), offset);
            target.position(target.position() + partLength);
            offset += partLength;
        }
        return length;
    }

    @Override
    public String name() {
        return original.name();
    }

    @Override
    public DeviceFile physicalFile() {
        return this;
    }

    @Override
    public void close() {}
}
