package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.DeliveryLimit;
import io.sierra.consumers.streamgroups.GroupRequest;

/**
 * The parsed arguments of an {@code XREADGROUP} that precede {@code STREAMS}.
 *
 * @param blockMillis the timeout; 0 to block forever; {@link GroupRequest#NONE} not to block
 * @param minIdleMillis the {@code CLAIM} argument, or {@link GroupRequest#NONE}
 */
record ReadGroupArguments(
        String group,
        String consumer,
        long count,
        long blockMillis,
        long minIdleMillis,
        boolean needsNoAck) {
    GroupRequest.Take take(long pageBytes) {
        return new GroupRequest.Take(
                group, consumer, DeliveryLimit.of(count, pageBytes), minIdleMillis, needsNoAck);
    }
}
