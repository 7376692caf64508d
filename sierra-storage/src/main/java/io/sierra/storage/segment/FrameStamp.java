package io.sierra.storage.segment;

/**
 * The header fields of a frame (a log entry as stored in a segment file) that depend on where and
 * when it was written, and so differ between replicas.
 *
 * @param fileOffset offset at which the frame starts; a multiple of 8
 * @param durableEnd exclusive file offset up to which the segment is known to be durable
 * @param watermark current watermark of the frame's partition
 */
public record FrameStamp(SegmentId segment, long fileOffset, long durableEnd, long watermark) {}
