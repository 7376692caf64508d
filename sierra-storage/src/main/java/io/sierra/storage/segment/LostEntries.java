package io.sierra.storage.segment;

import io.sierra.protocol.id.PartitionKey;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Permanently lost entries of a partition, which a frame replaces: the log continues after it as if
 * they were there. Only a repair writes such a frame, because somebody has accepted the loss.
 * docs/internals/file-format.md#lost-and-gone-frames has the table of its fields, three of which
 * replace others of the header.
 *
 * <p>There is a frame for each partition: without a body it takes no more room than any entry had,
 * so it fits wherever one was. It names the exact loss and not an upper limit, which would hide
 * later damage of the same partition. Readers find it through the index, so that no list of holes
 * beside the log can disagree with it.
 *
 * <p>A {@linkplain FrameKind#GONE run of expired entries} has the same fields. Its versions are
 * last ones of their streams, which would be given again if nothing named them.
 *
 * <p>The rest of the body is zero: the frame is as long as the bytes that it replaces.
 *
 * @param logIndex of the first lost entry
 * @param lastLogIndex of the last one, inclusive
 * @param term of the entry before
 * @param chain digest of the entry before, 0 if there is none
 * @param digest of the last lost entry, if a later one tells it; else the same as the chain
 * @param versions that are known to be lost; there may be more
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

    /** Versions of a stream, {@code count} of them from the first one on. */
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

    /** A copy with these versions. */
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

    /** The same entries without those before an index, which follow another log's end. */
    public LostEntries from(long newLogIndex, long newFirstSequence, int newChain) {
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

    /** Least length of a frame for these entries. */
    public long lengthBytes() {
        return FrameLayout.HEADER_LENGTH
                + (versions.isEmpty() ? 0 : COUNT_LENGTH)
                + (long) versions.size() * VERSIONS_LENGTH;
    }

    /** Number of its versions for which a frame of this length has room. */
    public int versionsThatFit(long lengthBytes) {
        return Math.clamp(
                (lengthBytes - FrameLayout.HEADER_LENGTH - COUNT_LENGTH) / VERSIONS_LENGTH,
                0,
                versions.size());
    }

    /**
     * Sequences, or log indexes if these are more, see {@link SegmentHeader#withLossAcceptedAt}.
     */
    public long numbers() {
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
                new PartitionKey(digest & INT_MASK, 0));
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
