package io.sierra.storage.bucket;

import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.ReplicaState;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the frames of a segment to the logs of a bucket's partitions, in the order of the file.
 *
 * <p>An entry that does not fit (see {@link LogFollower}) means that entries before it are missing,
 * and the partition is out of service. A frame that stands for lost entries fits like the entries
 * themselves.
 */
final class LogReplay {
    private final String file;
    private final Map<Integer, PartitionLog> logs;
    private final Map<Integer, Long> lastOffsets = new HashMap<>();

    /**
     * A replay into these logs.
     *
     * @param file for messages
     */
    LogReplay(String file, Map<Integer, PartitionLog> logs) {
        this.file = file;
        this.logs = logs;
    }

    /** Confirmed ends of the logs that have one. */
    static List<Checkpoint.Position> positions(Collection<PartitionLog> logs) {
        return logs.stream()
                .filter(log -> !log.isEmpty())
                .map(PartitionLog::confirmedPosition)
                .toList();
    }

    /** Promises and configurations of the logs that have any. */
    static List<ReplicaState> replicaStates(Collection<PartitionLog> logs) {
        return logs.stream().map(PartitionLog::replicaState).filter(Objects::nonNull).toList();
    }

    /** The state of logs whose frames end at this offset. */
    static Bookmark bookmark(long fileOffset, Collection<PartitionLog> logs) {
        return new Bookmark(
                fileOffset,
                positions(logs),
                replicaStates(logs),
                logs.stream()
                        .flatMap(log -> log.unconfirmed().stream())
                        .map(UnconfirmedEntry::fileOffset)
                        .toList());
    }

    /** Lets empty logs begin at these positions. */
    void restore(List<Checkpoint.Position> positions) {
        for (Checkpoint.Position position : positions) {
            PartitionLog log = logs.get(position.partitionId());
            if (log != null) {
                log.restore(position);
            }
        }
    }

    /** Lets empty logs begin at a bookmark; its unconfirmed entries are to be applied next. */
    void restore(Bookmark bookmark) {
        restore(bookmark.positions());
        for (ReplicaState state : bookmark.replicas()) {
            PartitionLog log = logs.get(state.partitionId());
            if (log != null) {
                log.restore(state, _ -> {});
            }
        }
    }

    /** Applies the reader's frame and returns its log; null if it is no entry or does not fit. */
    @Nullable PartitionLog apply(FrameReader frame) {
        if (!frame.kind().isLogEntry()) {
            return null;
        }
        PartitionLog log = logs.get(frame.partitionId());
        if (log == null || log.damage() != null) {
            return null;
        }
        String misfit = log.misfitOf(frame);
        if (misfit != null) {
            log.fail(
                    "%s at offset %d: %s: entries are missing"
                            .formatted(file, frame.fileOffset(), misfit));
            return null;
        }
        log.append(UnconfirmedEntry.of(frame), frame.digest());
        lastOffsets.put(frame.partitionId(), frame.fileOffset());
        return log;
    }

    /** Offset of the last frame that was applied to a partition, or -1. */
    long lastOffset(int partitionId) {
        return lastOffsets.getOrDefault(partitionId, -1L);
    }
}
