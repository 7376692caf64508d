package io.sierra.backup.restore;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The jumps that a restore still owes. A partition whose end is corrupt stays offline, and gets its
 * jump from the repair that brings it online.
 *
 * @param length the length of each jump
 */
public record PendingJumps(
        @JsonProperty("length") long length,
        @JsonProperty("partitions") Set<Integer> partitionIds) {
    static final String PATH = "pending-jumps.json";

    public static PendingJumps read(Device store) throws IOException {
        if (!store.exists(PATH)) {
            return new PendingJumps(/* length= */ 0, Set.of());
        }
        try {
            return new ObjectMapper()
                    .readValue(ChecksummedFile.read(store, PATH), PendingJumps.class);
        } catch (JsonProcessingException | CorruptFileException e) {
            throw new IOException(
                    store.describe(PATH)
                            + " is corrupt: delete the file, and reset the consumers of the offline"
                            + " partitions",
                    e);
        }
    }

    /** Returns the jump that must follow a partition's last surviving entry, if it lacks one. */
    public Optional<LostEntries> jumpAfter(Position end) {
        return partitionIds.contains(end.partitionId())
                ? Optional.of(SequenceJumpWriter.jumpAfter(end, length))
                : Optional.empty();
    }

    /** Appends the jumps of a restored store, and records those that must wait for a repair. */
    void appendAfterRestore(Device store, Partitioning partitioning, List<SegmentId> lastSegments)
            throws IOException {
        saveWithout(append(store, partitioning, lastSegments).keySet(), store);
    }

    /** Appends the jumps of the repaired partitions. Can be repeated after a crash. */
    public static void appendAfterRepair(Device store, StoreMetadata metadata) throws IOException {
        PendingJumps pending = read(store);
        if (pending.partitionIds.isEmpty()) {
            return;
        }
        StoreFiles files = StoreFiles.of(store, metadata);
        List<SegmentId> lastSegments = new ArrayList<>();
        for (int bucketId = 0; bucketId < metadata.bucketCount(); bucketId++) {
            files.segments(bucketId).stream()
                    .filter(file -> file.kind() == SegmentFile.Kind.OPEN)
                    .forEach(file -> lastSegments.add(file.id()));
        }
        Map<Integer, Long> starts = pending.append(store, metadata.partitioning(), lastSegments);
        if (!starts.isEmpty()) {
            var _ = PendingRewind.create(store, starts); // stored checkpoints may be in the jumps
            pending.saveWithout(starts.keySet(), store);
        }
    }

    private Map<Integer, Long> append(
            Device store, Partitioning partitioning, List<SegmentId> lastSegments)
            throws IOException {
        SequenceJumpWriter writer = new SequenceJumpWriter(store, length);
        Map<Integer, Long> starts = new TreeMap<>();
        for (SegmentId last : lastSegments) {
            List<Integer> ids =
                    partitioning.partitionsOf(last.bucketId()).stream()
                            .filter(partitionIds::contains)
                            .toList();
            starts.putAll(writer.appendTo(last, ids));
        }
        return starts;
    }

    private void saveWithout(Set<Integer> appended, Device store) throws IOException {
        Set<Integer> remaining = new TreeSet<>(partitionIds);
        remaining.removeAll(appended);
        if (!remaining.isEmpty()) {
            ChecksummedFile.write(
                    store,
                    PATH,
                    new ObjectMapper().writeValueAsBytes(new PendingJumps(length, remaining)));
        } else if (store.exists(PATH)) {
            store.delete(PATH);
            store.syncDirectory("");
        }
    }
}
