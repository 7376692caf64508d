package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.transfer.internal.format.EventLine;
import io.sierra.server.cli.transfer.internal.format.ExportedCheckpoint;
import io.sierra.server.groups.GroupText;
import io.sierra.server.groups.PositionStreams;
import java.io.IOException;
import java.util.UUID;

/**
 * Recognizes events that clients appended to system streams ({@link OwnStreams}) when earlier
 * releases still allowed it. Such events had no effect in the source store, so they must not erase
 * events or set checkpoints in the target.
 */
final class ForgedSystemEventDetector {
    private ForgedSystemEventDetector() {}

    static boolean isStray(EventLine line) {
        if (!line.stream().startsWith("$")
                || line.stream().equals(OwnStreams.RETENTION.toString())) {
            return false;
        }
        StreamId stream = line.streamId();
        UUID key = line.partitionKey();
        if (key != null && OwnStreams.isStrayKey(stream, PartitionKey.of(key))) {
            return true;
        }
        if (stream.equals(OwnStreams.ERASED)) {
            return !ErasureImporter.isErasureTombstone(line)
                    && !ErasureImporter.isExpiryTombstone(line);
        }
        return OwnStreams.isOfGroup(stream)
                && PositionStreams.hasPositions(line.stream(), line.name())
                && !GroupText.isFragment(line.payload())
                && !isValidCheckpoint(line);
    }

    private static boolean isValidCheckpoint(EventLine line) {
        try {
            var _ = ExportedCheckpoint.of(line);
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
