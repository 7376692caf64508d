package io.sierra.storage.bucket;

import io.sierra.storage.erase.DamagedPart;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Entries in a sealed segment that are no part of their log: a later leader has replaced them, or
 * they were carried to the next segment. No index leads to them. Only replicas have such entries.
 */
final class ReplacedEntries {
    private final Map<Integer, LogFollower<UnconfirmedEntry>> logs = new HashMap<>();

    /** Offsets of the entries that are not known to be part of their log, by partition. */
    private final Map<Integer, Set<Long>> offsets = new HashMap<>();

    /** Partitions whose entries do not fit each other here. */
    private final Set<Integer> withGaps = new HashSet<>();

    private boolean hasDamage;

    /**
     * Result of a search.
     *
     * @param offsets in the file, of dead entries
     * @param unsure partitions that may have more: damage has taken entries that would tell
     */
    record Found(Set<Long> offsets, Set<Integer> unsure) {
        /** Result in a store that is no replica. */
        static final Found NOTHING = new Found(Set.of(), Set.of());
    }

    /**
     * Finds these entries.
     *
     * @param unread search in the segment, which is closed then
     * @param end of the segment
     */
    static Found in(FrameSearch unread, SegmentEnd end) throws IOException {
        ReplacedEntries entries = new ReplacedEntries();
        try (FrameSearch search = unread) {
            FrameReader frame = search.frame();
            long at = SegmentHeader.LENGTH_BYTES;
            while (at < end.dataEnd()) {
                Verdict verdict = search.look(at);
                if (verdict == Verdict.VALID) {
                    entries.follow(frame);
                    at = frame.nextFileOffset();
                } else {
                    entries.hasDamage = true;
                    at = DamagedPart.at(search, at, verdict, end.dataEnd()).end();
                }
            }
        }
        return entries.endAt(end);
    }

    /** Takes the next frame of the segment. */
    void follow(FrameReader frame) {
        switch (frame.kind()) {
            case CHECKPOINT ->
                    frame.checkpoint()
                            .forEach(position -> {
                                if (!position.damaged()) {
                                    logOf(position.partitionId()).moveTo(position);
                                }
                            });
            case EVENTS, ERASED, TERM_START, LOST, CONFIGURATION -> {
                LogFollower<UnconfirmedEntry> log = logOf(frame.partitionId());
                Set<Long> ofLog =
                        offsets.computeIfAbsent(frame.partitionId(), _ -> new HashSet<>());
                if (log.misfitOf(frame) == null) {
                    ofLog.add(frame.fileOffset());
                    log.take(UnconfirmedEntry.of(frame), frame.digest());
                    // A segment may have a million entries: only the undecided ones are kept.
                    log.confirmBelow(frame.watermark(), entry -> ofLog.remove(entry.fileOffset()));
                } else {
                    log.jumpBehind(UnconfirmedEntry.of(frame), frame.digest());
                    ofLog.clear(); // entries are lost, so nothing proves what is dead
                    withGaps.add(frame.partitionId());
                }
            }
            case DURABLE_END, FILLER, REPLICAS -> {}
        }
    }

    /** Number of the entries that are kept in memory: they are dead, or may be. */
    int keptCount() {
        return offsets.values().stream().mapToInt(Set::size).sum();
    }

    private LogFollower<UnconfirmedEntry> logOf(int partitionId) {
        return logs.computeIfAbsent(partitionId, LogFollower::new);
    }

    private Found endAt(SegmentEnd end) {
        Set<Long> dead = new HashSet<>();
        Set<Integer> unsure = new HashSet<>();
        logs.forEach((partitionId, log) -> {
            Set<Long> left = offsets.getOrDefault(partitionId, Set.of());
            Position position = end.of(partitionId);
            boolean fits =
                    position != null && !position.damaged() && log.misfitOf(position) == null;
            if (hasDamage && (!fits || withGaps.contains(partitionId))) {
                unsure.add(partitionId);
            } else if (position != null && fits) {
                log.endAt(position, entry -> left.remove(entry.fileOffset()));
                dead.addAll(left);
            }
        });
        return new Found(dead, unsure);
    }
}
