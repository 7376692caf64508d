package io.sierra.server.commands.streamgroups;

import io.netty.buffer.ByteBufUtil;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.server.connection.FrontEndOptions;
import io.sierra.server.resp.CommandRejectedException;

/**
 * Limits the size of a reply that cannot be paginated. A client would take a shortened reply for a
 * complete one, so the command fails instead. Not thread-safe.
 */
final class ReplySizeLimit {
    private static final int MEMORY_FRACTION = 8;

    /** The same fraction, because a group may have one pending entry per KB of memory. */
    private static final int BYTES_PER_PENDING = 1024 / MEMORY_FRACTION;

    /** Approximate size of a group, consumer or pending entry in a reply, excluding its name. */
    private static final int ROW_BYTES = 80;

    private final long limitBytes;
    private final String advice;
    private long bytes;

    /** Creates the limit of one reply; {@code advice} tells the client how to ask for less. */
    ReplySizeLimit(long limitBytes, String advice) {
        this.limitBytes = limitBytes;
        this.advice = advice;
    }

    ReplySizeLimit(LoadedConsumerGroups groups, String advice) {
        this(groups.maxPending() * BYTES_PER_PENDING, advice);
    }

    /** Returns the limit for a reply with entries, which may always fill a page. */
    static long entryBytes(FrontEndOptions options) {
        return Math.max(
                options.reads().pageBytes(), options.buffers().memoryBytes() / MEMORY_FRACTION);
    }

    /** Counts a group, consumer or pending entry that is shown with this name. */
    void addRow(String name) {
        add(ROW_BYTES + ByteBufUtil.utf8Bytes(name));
    }

    /** Counts part of the reply. The first part may have any size. */
    void add(long lengthBytes) {
        if (bytes > 0 && bytes + lengthBytes > limitBytes) {
            throw new CommandRejectedException(
                    "OOM the reply would exceed the %d bytes that limits.memory_bytes allows: %s"
                            .formatted(limitBytes, advice));
        }
        bytes += lengthBytes;
    }
}
