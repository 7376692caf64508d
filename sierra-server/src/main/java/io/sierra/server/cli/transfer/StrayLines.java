package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.groups.PositionStreams;
import java.io.IOException;
import java.util.UUID;

/**
 * Lines that clients of earlier releases have appended to {@link OwnStreams}, and that a server
 * refuses now. They meant nothing in their store, so they must not erase or set anything here.
 */
final class StrayLines {
    private StrayLines() {}

    static boolean isOne(EventLine line) {
        if (!line.stream().startsWith("$")
                || line.stream().equals(OwnStreams.RETENTION.toString())) {
            return false;
        }
        StreamId stream = StreamId.of(line.stream());
        UUID key = line.partitionKey();
        if (key != null && OwnStreams.isStrayKey(stream, PartitionKey.of(key))) {
            return true;
        }
        if (stream.equals(OwnStreams.ERASED)) {
            return !EraseOrders.isOrder(line) && !EraseOrders.isOfExpiry(line);
        }
        return OwnStreams.isOfGroup(stream)
                && PositionStreams.hasPositions(line.stream(), line.name())
                && !isState(line);
    }

    private static boolean isState(EventLine line) {
        try {
            var _ = OldState.of(line);
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
