package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * Copies frames without the metadata and payloads of erased events. The copy stands for the same
 * entry of the log: it has the digest of the original, which nobody can compute any more.
 *
 * <p>That digest must not tell what the contents were. It covers the salt, which the copy lacks:
 * with the right salt, any contents have this digest. Frames of older releases have no salt, so
 * their copies lose the id of the transaction instead.
 */
public final class FrameEraser {
    /** Version and variant of a UUID that is made by a rule of its own. */
    private static final long MADE_ID = 0x8000;

    private final FrameEncoder encoder = new FrameEncoder();

    /**
     * Puts a copy of the frame at the reader into a buffer, with the gap to the next one.
     *
     * @param isErased tells the events to erase, at which the reader stands
     * @param lengthBytes least length of the copy, which is filled up with zeros
     * @param stamp of the copy
     * @return where the zeros begin
     */
    public int putWithout(
            FrameReader frame,
            Predicate<FrameReader> isErased,
            int lengthBytes,
            ByteBuffer target,
            FrameStamp stamp) {
        return putWithout(frame, isErased, /* isExpired= */ _ -> false, lengthBytes, target, stamp);
    }

    /**
     * Does the same, and marks events as expired.
     *
     * @param isExpired tells these, which are erased, too
     */
    public int putWithout(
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
            boolean isToExpire = isExpired.test(frame);
            boolean isToErase = isToExpire || (!frame.isErased() && isErased.test(frame));
            frame.copyEvent(target);
            if (isToErase) {
                target.putInt(event + EventLayout.PAYLOAD_LENGTH_OFFSET, 0)
                        .putInt(event + EventLayout.METADATA_LENGTH_OFFSET, 0)
                        .putShort(
                                event + EventLayout.FLAGS_OFFSET,
                                isToExpire ? EventLayout.EXPIRED : EventLayout.ERASED)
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
                            (long) frame.partitionId() << Integer.SIZE | MADE_ID)
                    .putLong(
                            start + FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES,
                            Long.MIN_VALUE | frame.logIndex());
        }
        target.putShort(start + FrameLayout.KIND_OFFSET, (short) FrameKind.ERASED.code())
                .putInt(start + FrameLayout.SALT_OFFSET, digest)
                .putInt(start + FrameLayout.LENGTH_OFFSET, length);
        encoder.restamp(target, start, stamp);
        FrameEncoder.putZeros(target, start + (int) FrameLayout.align(length));
        return contentEnd;
    }

    /** Puts a copy of the frame that begins a segment, with the time of an erasure. */
    public void putCheckpoint(
            FrameReader frame, long erasedNanos, ByteBuffer target, FrameStamp stamp) {
        int start = target.position();
        frame.copyFrame(target);
        target.putLong(start + FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES, erasedNanos);
        encoder.restamp(target, start, stamp);
    }
}
