package io.sierra.consumers.streamgroups;

import io.sierra.server.text.Utf8;

/**
 * Estimates the heap that consumer groups, consumers and pending entries use. Each estimate
 * includes the copies that exist while a snapshot is encoded or decoded, so state that fits can
 * always be written and loaded again.
 */
final class GroupHeapEstimator {
    /** A stream in use: its thread, its queues, and the poll that wakes its blocked consumers. */
    static final long STREAM_BYTES = 8 << 10;

    /** A pending entry in all three indexes. */
    static final long PENDING_BYTES = 288;

    /** The remembered result of an acknowledgement in a transaction. */
    static final long ACKNOWLEDGEMENT_BYTES = 96;

    private static final long GROUP_BYTES = 1024;
    private static final long CONSUMER_BYTES = 384;

    /** Covers the string, and its encoded copies in a snapshot. */
    private static final long NAME_COPIES = 6;

    private GroupHeapEstimator() {}

    static long ofGroup(String name) {
        return GROUP_BYTES + ofName(name);
    }

    static long ofConsumer(String name) {
        return CONSUMER_BYTES + ofName(name);
    }

    /** Returns the size of a group in a listing or in the metrics, which repeat both names. */
    static long ofListed(GroupStatus status) {
        return ofGroup(status.group()) + ofName(status.stream().toString());
    }

    private static long ofName(String name) {
        return NAME_COPIES * Utf8.lengthOf(name);
    }
}
