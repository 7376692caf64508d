package io.sierra.storage.segment;

import io.sierra.storage.io.EventLayout;
import io.sierra.storage.io.FrameLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Copies frames without the metadata and payloads of erased events. The copy stores the original's
 * digest, which can no longer be computed, and so remains the same log entry.
 *
 * <p>The digest must not reveal the erased contents. It covers a secret salt that the copy drops,
 * so any contents could have produced it. Frames of older releases have no salt, so their copies
 * drop the transaction id instead.
 */
public final class FrameEraser {
    /** The version bits of a version 8 (custom) UUID, used for a replaced transaction id. */
    private static final long CUSTOM_UUID_VERSION = 0x8000;

    private final FrameEncoder encoder = new FrameEncoder();

    /** Copies the reader's frame, erasing matching events and also flagging expired ones. */
    public int writeErased(
            FrameReader frame,
            Predicate<FrameReader> isErased,
            Predicate<FrameReader> isExpired,
            int lengthBytes,
            ByteBuffer target,
            FrameStamp stamp) {
        int start = target.position();
        int digest = frame.digest();
        frame.copyHeader(target);
        frame.rewindEvents();
        while (frame.nextEvent()) {
            int event = target.position();
            boolean shouldExpire = isExpired.test(frame);
            boolean shouldErase = shouldExpire || (!frame.isErased() && isErased.test(frame));
            frame.copyEvent(target);
            if (shouldErase) {
                target.putInt(event + EventLayout.PAYLOAD_LENGTH_OFFSET, 0)
                        .putInt(event + EventLayout.METADATA_LENGTH_OFFSET, 0)
                        .putShort(
                                event + EventLayout.FLAGS_OFFSET,
                                shouldExpire ? EventLayout.EXPIRED : EventLayout.ERASED)
                        .position(
                                event
                                        + EventLayout.FIXED_LENGTH
                                        + frame.streamIdLengthBytes()
                                        + frame.nameLengthBytes());
            }
        }
        int contentEnd = target.position();
        FrameEncoder.putZeros(target, start + lengthBytes);
        int length = target.position() - start;
        if (frame.kind() == FrameKind.EVENTS && !frame.hasSalt()) {
            target.putLong(
                            start + FrameLayout.TRANSACTION_ID_OFFSET,
                            (long) frame.partitionId() << Integer.SIZE | CUSTOM_UUID_VERSION)
                    .putLong(
                            start + FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES,
                            Long.MIN_VALUE | frame.logIndex());
        }
        target.putShort(start + FrameLayout.KIND_OFFSET, (short) FrameKind.ERASED.code())
                .putInt(start + FrameLayout.SALT_OFFSET, digest)
                .putInt(start + FrameLayout.LENGTH_OFFSET, length);
        encoder.updateStampAndChecksums(target, start, stamp);
        FrameEncoder.putZeros(target, start + (int) FrameLayout.align(length));
        return contentEnd;
    }

    /** Returns the reader's entry without the matching events' contents, and without padding. */
    public EncodedEntry copyErased(
            FrameReader frame, Predicate<FrameReader> isErased, Predicate<FrameReader> isExpired) {
        ByteBuffer bytes = ByteBuffer.allocate(frame.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
        writeUnpadded(frame, isErased, isExpired, bytes);
        return EncodedEntry.copyOf(bytes, 0);
    }

    /** Like {@link #copyErased}, into a buffer that has room for the whole frame. */
    public void writeUnpadded(
            FrameReader frame,
            Predicate<FrameReader> isErased,
            Predicate<FrameReader> isExpired,
            ByteBuffer target) {
        writeErased(
                frame,
                isErased,
                isExpired,
                /* lengthBytes= */ 0,
                target,
                new FrameStamp(frame.segment(), 0, 0, 0));
    }

    /** Copies a segment's checkpoint frame, and sets its time of last erasure. */
    public void writeCheckpoint(
            FrameReader frame, long erasedNanos, ByteBuffer target, FrameStamp stamp) {
        int start = target.position();
        frame.copyFrame(target);
        target.putLong(start + FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES, erasedNanos);
        encoder.updateStampAndChecksums(target, start, stamp);
    }

    /**
     * Copies a checkpoint or replicas frame as if the logs of some partitions were empty. Promises
     * remain.
     */
    public void writeWithoutPartitions(
            FrameReader frame,
            Set<Integer> partitionIds,
            long erasedNanos,
            ByteBuffer target,
            FrameStamp stamp) {
        int start = target.position();
        int bodyLength = (int) frame.lengthBytes() - FrameLayout.HEADER_LENGTH;
        // The frames of older releases lack the watermarks at the end, which are removed again.
        ByteBuffer body = ByteBuffer.allocate(2 * bodyLength).order(ByteOrder.LITTLE_ENDIAN);
        if (frame.kind() == FrameKind.CHECKPOINT) {
            writeCheckpoint(frame, erasedNanos, target, stamp);
            SegmentCheckpoint.encode(
                    body,
                    frame.checkpoint().stream()
                            .filter(end -> !partitionIds.contains(end.partitionId()))
                            .toList());
        } else {
            frame.copyFrame(target);
            ReplicaState.encode(
                    body,
                    frame.replicaStates().stream()
                            .map(state ->
                                    partitionIds.contains(state.partitionId())
                                            ? state.withoutLog()
                                            : state)
                            .toList());
        }
        target.put(start + FrameLayout.HEADER_LENGTH, body.array(), 0, bodyLength);
        encoder.updateStampAndChecksums(target, start, stamp);
    }
}
