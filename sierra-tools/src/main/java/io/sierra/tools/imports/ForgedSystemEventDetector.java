package io.sierra.tools.imports;

import io.sierra.consumers.groups.GroupStateCodec;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.ExportedCheckpoint;
import java.io.IOException;
import java.util.UUID;

/**
 * Recognizes events that clients appended to system streams ({@link SystemStreams}) when earlier
 * releases still allowed it. Such events had no effect in the source store, so they must not erase
 * events or set checkpoints in the target.
 */
final class ForgedSystemEventDetector {
    private ForgedSystemEventDetector() {}

    /** Throws if the line is such an event, which no stream of the target can take. */
    static void reject(EventLine line) throws BadLineException {
        if (isStray(line)) {
            throw new BadLineException(
                    "a client appended this event to the system stream %s; rename the stream in the file, or add --skip-bad to omit the line"
                            .formatted(line.stream()));
        }
    }

    static boolean isStray(EventLine line) {
        if (!line.stream().startsWith("$")
                || line.stream().equals(SystemStreams.RETENTION.toString())) {
            return false;
        }
        StreamId stream = line.streamId();
        UUID key = line.partitionKey();
        if (key != null && SystemStreams.isStrayKey(stream, PartitionKey.of(key))) {
            return true;
        }
        if (stream.equals(SystemStreams.ERASED)) {
            return !TombstoneLines.isErasure(line) && !TombstoneLines.isExpiry(line);
        }
        return SystemStreams.isOfGroup(stream)
                && CheckpointStreamNaming.isCheckpoint(line.stream(), line.name())
                && !GroupStateCodec.isFragment(line.payload())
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
