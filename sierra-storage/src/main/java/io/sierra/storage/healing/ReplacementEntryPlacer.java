package io.sierra.storage.healing;

import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Decides where in a corrupt segment to write the log entries that were fetched from other replicas
 * to repair it. An entry returns to its original corrupt byte range if the index or its intact
 * header identifies that range. Any other entry goes to a corrupt range with free space between the
 * entries before and after it.
 */
final class ReplacementEntryPlacer {
    /** A corrupt range, or several adjacent ranges. */
    static final class Range {
        final long start;
        long end;
        long usedBytes;

        Range(long start, long end) {
            this.start = start;
            this.end = end;
        }

        long freeBytes() {
            return end - start - usedBytes;
        }
    }

    /** Consecutive entries of a partition, which go to one of the ranges from first to last. */
    static final class Group {
        final int partitionId;
        int firstRange;
        int lastRange;
        int entries;
        long lengthBytes;

        Group(int partitionId, int firstRange, int lastRange) {
            this.partitionId = partitionId;
            this.firstRange = firstRange;
            this.lastRange = lastRange;
        }

        boolean isAssigned() {
            return firstRange == lastRange;
        }
    }

    private final List<Range> ranges = new ArrayList<>();
    private final NavigableMap<Long, Integer> rangesByStart = new TreeMap<>();

    /** By partition, and newest first within a partition. */
    private final List<Group> groups = new ArrayList<>();

    ReplacementEntryPlacer(List<CorruptRange> corruption) {
        for (CorruptRange next : corruption) {
            if (!ranges.isEmpty() && ranges.getLast().end == next.start()) {
                ranges.getLast().end = next.end();
            } else {
                rangesByStart.put(next.start(), ranges.size());
                ranges.add(new Range(next.start(), next.end()));
            }
        }
    }

    List<Range> ranges() {
        return ranges;
    }

    List<Group> groups() {
        return groups;
    }

    /**
     * Adds an entry that must lie between two offsets.
     *
     * @param formerOffset where the entry was, or -1
     */
    void add(
            int partitionId,
            int lengthBytes,
            long afterOffset,
            long beforeOffset,
            long formerOffset) {
        int first = lastRangeUpTo(afterOffset) + 1;
        int last = lastRangeUpTo(beforeOffset - 1);
        int former = lastRangeUpTo(formerOffset);
        if (first <= former && former <= last && formerOffset < ranges.get(former).end) {
            first = former;
            last = former;
        }
        Group group = groups.isEmpty() ? null : groups.getLast();
        if (group == null
                || group.partitionId != partitionId
                || !group.isAssigned()
                || first != last
                || group.firstRange != first) {
            group = new Group(partitionId, first, last);
            groups.add(group);
        }
        group.entries++;
        group.lengthBytes += lengthBytes;
    }

    private int lastRangeUpTo(long offset) {
        Map.Entry<Long, Integer> found = rangesByStart.floorEntry(offset);
        return found == null ? -1 : found.getValue();
    }

    /** Assigns each group to one range, in log order. Returns false if the entries do not fit. */
    boolean assign() {
        for (int i = groups.size() - 2; i >= 0; i--) {
            Group group = groups.get(i);
            Group older = groups.get(i + 1);
            if (group.partitionId == older.partitionId) {
                group.firstRange = Math.max(group.firstRange, older.firstRange);
            }
        }
        groups.stream().filter(Group::isAssigned).forEach(this::take);
        Group newer = null;
        for (Group group : groups) {
            if (!group.isAssigned()) {
                int last =
                        newer != null && newer.partitionId == group.partitionId
                                ? Math.min(group.lastRange, newer.firstRange)
                                : group.lastRange;
                Optional<Integer> chosen =
                        IntStream.rangeClosed(group.firstRange, last)
                                .boxed()
                                .toList()
                                .reversed()
                                .stream()
                                .min(
                                        Comparator.comparing(range ->
                                                Fit.of(
                                                        ranges.get(range).freeBytes()
                                                                - group.lengthBytes)));
                if (chosen.isEmpty()) {
                    return false;
                }
                group.firstRange = chosen.get();
                group.lastRange = chosen.get();
                take(group);
            }
            newer = group;
        }
        return ranges.stream().allMatch(range -> range.freeBytes() >= 0);
    }

    private void take(Group group) {
        ranges.get(group.firstRange).usedBytes += group.lengthBytes;
    }

    /** How well an entry fits a range, best first. */
    private enum Fit {
        EXACT,
        LEAVES_A_FRAME,
        NEEDS_PADDING,
        TOO_LONG;

        static Fit of(long remainingBytes) {
            if (remainingBytes <= 0) {
                return remainingBytes == 0 ? EXACT : TOO_LONG;
            }
            return remainingBytes >= FrameReader.HEADER_BYTES ? LEAVES_A_FRAME : NEEDS_PADDING;
        }
    }
}
