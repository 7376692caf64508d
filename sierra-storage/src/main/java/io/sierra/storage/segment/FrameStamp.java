package io.sierra.storage.segment;

/**
 * The header fields that are specific to one stored copy of a frame, and not to its log entry.
 *
 * @param fileOffset offset at which the frame starts; a multiple of 8
 * @param durableEnd exclusive file offset up to which the segment is known to be durable
 * @param watermark current watermark of the frame's partition
 */
public record FrameStamp(SegmentId segment, long fileOffset, long durableEnd, long watermark) {}
