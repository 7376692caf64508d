package io.sierra.storage.bucket;

import io.sierra.storage.log.Gap;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Entries in a sealed segment that are no part of their log: a later leader has replaced them, or
 * they were carried to the next segment. No index leads to them. Only replicas have such entries.
 */
final class ReplacedEntries implements LogWalk.Listener {
    /** Offsets of the entries that are not confirmed, by partition: few of a segment's million. */
    private final Map<Integer, Set<Long>> offsets = new HashMap<>();

    private final Set<Integer> withGaps = new HashSet<>();
    private boolean hasDamage;

    /**
     * Result of a search.
     *
     * @param offsets in the file, of dead entries
     * @param unsure partitions that may have more: damage has taken entries that would tell
     * @param unproven these, and the others whose logs do not fit, so that nothing was called dead
     */
    record Found(Set<Long> offsets, Set<Integer> unsure, Set<Integer> unproven) {
        /** Result in a store that is no replica. */
        static final Found NOTHING = new Found(Set.of(), Set.of(), Set.of());
    }

    /**
     * Finds these entries.
     *
     * @param search in the segment, which is closed then
     * @param end of the segment
     */
    static Found in(FrameSearch search, SegmentEnd end, Collection<Integer> partitionIds)
            throws IOException {
        ReplacedEntries entries = new ReplacedEntries();
        LogWalk walk = new LogWalk(partitionIds, entries);
        try (FrameWalk frames = FrameWalk.upTo(search, end.dataEnd())) {
            walk.read(frames);
        }
        Set<Integer> unsure = new HashSet<>();
        Set<Integer> unproven = new HashSet<>(entries.withGaps);
        for (Position last : walk.positions()) {
            int id = last.partitionId();
            Position position = end.positionOf(id);
            boolean fits = position != null && !position.damaged() && walk.fits(position);
            boolean isUnsure = entries.hasDamage && (!fits || entries.withGaps.contains(id));
            if (isUnsure) {
                unsure.add(id);
            }
            if (isUnsure || !fits) {
                entries.offsetsOf(id).clear();
                unproven.add(id);
            }
        }
        walk.endSegment(end);
        return new Found(entries.kept(), unsure, unproven);
    }

    @Override
    public void onEntry(FrameReader entry) {
        offsetsOf(entry.partitionId()).add(entry.fileOffset());
    }

    @Override
    public void onConfirmed(int partitionId, UnconfirmedEntry entry) {
        offsetsOf(partitionId).remove(entry.fileOffset());
    }

    @Override
    public void onGap(Gap gap) {
        offsetsOf(gap.partitionId()).clear(); // entries are lost, so nothing proves what is dead
        withGaps.add(gap.partitionId());
    }

    @Override
    public void onDamage(DamagedRange damage) {
        hasDamage = true;
    }

    private Set<Long> offsetsOf(int partitionId) {
        return offsets.computeIfAbsent(partitionId, _ -> new HashSet<>());
    }

    /** Offsets of the entries that are dead, or may be. */
    Set<Long> kept() {
        return offsets.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }
}
