package io.sierra.storage.segment;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.io.FrameLayout;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of permanently lost entries of one partition. A repair replaces them with a marker frame
 * once an operator accepts the loss, and the log continues after the marker. See
 * docs/reference/file-format.md#lost-and-gone-frames for the layout.
 *
 * <p>Each affected partition gets its own marker. A marker without a body fits wherever an entry
 * was, and is zero-padded to the length that it replaces. It records the exact loss, because an
 * upper bound would hide later corruption. Readers find markers through the index, so there is no
 * separate list of gaps that could disagree with the log.
 *
 * <p>An {@linkplain FrameKind#GONE expired range} has the same fields. It lists the last versions
 * of its streams, which would otherwise be assigned again.
 *
 * @param logIndex index of the first lost entry
 * @param lastLogIndex index of the last lost entry, inclusive
 * @param term term of the previous entry
 * @param chain digest of the previous entry; 0 if there is none
 * @param digest digest of the last lost entry if a later entry records it; otherwise the chain
 * @param versions the stream versions known to be lost; may be incomplete
 */
public record LostEntries(
        int partitionId,
        long logIndex,
        long lastLogIndex,
        long term,
        long firstSequence,
        long endSequence,
        int chain,
        int digest,
        List<Versions> versions) {
    private static final int COUNT_LENGTH = 8;
    private static final int VERSIONS_LENGTH = 32;
    private static final long INT_MASK = 0xFFFF_FFFFL;

    /** A range of {@code count} consecutive versions of one stream. */
    public record Versions(long keyHigh, long keyLow, long firstVersion, int count) {}

    public LostEntries {
        if (lastLogIndex < logIndex || endSequence < firstSequence) {
            throw new IllegalArgumentException(
                    "log indexes %d to %d and sequences %d to %d of partition %d"
                            .formatted(
                                    logIndex,
                                    lastLogIndex,
                                    firstSequence,
                                    endSequence,
                                    partitionId));
        }
        versions = List.copyOf(versions);
    }

    public LostEntries withVersions(List<Versions> lostVersions) {
        return new LostEntries(
                partitionId,
                logIndex,
                lastLogIndex,
                term,
                firstSequence,
                endSequence,
                chain,
                digest,
                lostVersions);
    }

    /** Returns the suffix of this range that continues a log at the given position. */
    public LostEntries suffixFrom(long newLogIndex, long newFirstSequence, int newChain) {
        return new LostEntries(
                partitionId,
                newLogIndex,
                lastLogIndex,
                term,
                newFirstSequence,
                endSequence,
                newChain,
                digest,
                List.of());
    }

    public LostEntries withEnd(long newLastLogIndex, long newEndSequence, int newDigest) {
        return new LostEntries(
                partitionId,
                logIndex,
                newLastLogIndex,
                term,
                firstSequence,
                newEndSequence,
                chain,
                newDigest,
                versions);
    }

    /** Returns true if no entry followed the loss, so that the repair had to guess its end. */
    public boolean hasEstimatedEnd() {
        return digest == chain;
    }

    /** Returns the minimum length of a marker frame for this range. */
    public long lengthBytes() {
        return FrameLayout.HEADER_LENGTH
                + (versions.isEmpty() ? 0 : COUNT_LENGTH)
                + (long) versions.size() * VERSIONS_LENGTH;
    }

    /** Returns how many of the version ranges fit into a frame of the given length. */
    public int maxVersionRanges(long lengthBytes) {
        return Math.clamp(
                (lengthBytes - FrameLayout.HEADER_LENGTH - COUNT_LENGTH) / VERSIONS_LENGTH,
                0,
                versions.size());
    }

    /** Returns the number of lost sequences or lost log indexes, whichever is larger. */
    public long lostCount() {
        return Math.max(endSequence - firstSequence, lastLogIndex + 1 - logIndex);
    }

    LogEntry entry(FrameKind kind) {
        return new LogEntry(
                kind,
                partitionId,
                /* eventCount= */ 0,
                logIndex,
                term,
                firstSequence,
                chain,
                lastLogIndex,
                endSequence,
                new PartitionKey(digest & INT_MASK, 0),
                /* salt= */ 0);
    }

    void encodeBody(ByteBuffer buffer) {
        if (versions.isEmpty()) {
            return;
        }
        buffer.putInt(versions.size()).putInt(0);
        for (Versions lost : versions) {
            buffer.putLong(lost.keyHigh())
                    .putLong(lost.keyLow())
                    .putLong(lost.firstVersion())
                    .putInt(lost.count())
                    .putInt(0);
        }
    }

    static List<Versions> decodeBody(MemorySegment data, long bodyOffset, long lengthBytes) {
        int count = lengthBytes < COUNT_LENGTH ? 0 : data.get(FrameReader.INT, bodyOffset);
        List<Versions> versions = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            long at = bodyOffset + COUNT_LENGTH + (long) i * VERSIONS_LENGTH;
            versions.add(
                    new Versions(
                            data.get(FrameReader.LONG, at),
                            data.get(FrameReader.LONG, at + 8),
                            data.get(FrameReader.LONG, at + 16),
                            data.get(FrameReader.INT, at + 24)));
        }
        return versions;
    }
}
