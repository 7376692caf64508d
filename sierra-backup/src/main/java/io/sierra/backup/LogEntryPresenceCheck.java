package io.sierra.backup;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that a bucket's segments contain a given log entry of each partition, at any file offset,
 * in order to compare a store with a backup. An entry's digest covers all earlier entries of its
 * partition, so a store that has the entry has the whole log up to it.
 */
public final class LogEntryPresenceCheck {
    /**
     * An entry to search for.
     *
     * @param mayBeAbsent true if expiry, corruption or the removal of the partition is accepted as
     *     the reason why the store cannot show the entry
     */
    public record Entry(long logIndex, int digest, boolean mayBeAbsent) {}

    private final StoreFiles store;
    private final Map<Integer, Entry> wanted;
    private final Set<Integer> seenPartitions = new HashSet<>();

    public LogEntryPresenceCheck(StoreFiles store, Map<Integer, Entry> byPartition) {
        this.store = store;
        this.wanted = new HashMap<>(byPartition);
    }

    /**
     * Returns true if a bucket's segments account for all entries. Starts at the expected segment,
     * or earlier if healing has moved an entry to an earlier segment.
     */
    public boolean containsAllEntries(List<SegmentFile> segments, int expected) throws IOException {
        int first = expected;
        while (first > 0 && startsAfterAnEntry(segments.get(first))) {
            first--;
        }
        return findsAllIn(segments.subList(first, segments.size()));
    }

    private boolean startsAfterAnEntry(SegmentFile segment) throws IOException {
        return segment.hasFrames()
                && store.checkpoint(segment.id()).orElse(List.of()).stream()
                        .anyMatch(start -> {
                            Entry entry = wanted.get(start.partitionId());
                            return entry != null && entry.logIndex() < start.lastLogIndex();
                        });
    }

    /** Returns true if the segments account for all entries. Reads no further than necessary. */
    private boolean findsAllIn(List<SegmentFile> segments) throws IOException {
        for (SegmentFile segment : segments) {
            if (wanted.isEmpty()) {
                break;
            }
            if (segment.hasFrames()) {
                search(segment);
            } else if (segment.kind() == SegmentFile.Kind.MISSING) {
                onCorruption();
            }
            if (store.metadata().features().contains(FormatFeatures.REPLICAS)) {
                // A cluster node removes the partitions that have moved to other nodes.
                wanted.entrySet()
                        .removeIf(entry ->
                                entry.getValue().mayBeAbsent()
                                        && !seenPartitions.contains(entry.getKey()));
            }
        }
        return wanted.isEmpty();
    }

    private void search(SegmentFile segment) throws IOException {
        try (FrameWalk frames = store.walkFrames(segment, _ -> {})) {
            FrameReader frame = frames.frame();
            while (!wanted.isEmpty() && frames.next()) {
                if (frames.corruptRange() != null) {
                    onCorruption();
                } else if (frame.kind() == FrameKind.CHECKPOINT) {
                    frame.checkpoint()
                            .forEach(end ->
                                    onDigest(end.partitionId(), end.lastLogIndex(), end.digest()));
                } else if (frame.kind().isLogEntry()) {
                    onEntry(frame);
                }
            }
        }
    }

    private void onCorruption() {
        wanted.values().removeIf(Entry::mayBeAbsent);
    }

    private void onEntry(FrameReader frame) {
        int partitionId = frame.partitionId();
        Entry entry = wanted.get(partitionId);
        if (entry == null) {
            return;
        }
        // An expired run keeps only the digest of its last entry.
        boolean isInsideRun =
                frame.logIndex() <= entry.logIndex() && entry.logIndex() < frame.lastLogIndex();
        if (entry.mayBeAbsent() && (isInsideRun || frame.isAcceptedLoss())) {
            wanted.remove(partitionId);
        } else {
            onDigest(partitionId, frame.lastLogIndex(), frame.digest());
        }
    }

    private void onDigest(int partitionId, long logIndex, int digest) {
        seenPartitions.add(partitionId);
        Entry entry = wanted.get(partitionId);
        if (entry != null && entry.logIndex() == logIndex && entry.digest() == digest) {
            wanted.remove(partitionId);
        }
    }
}
