package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.collections.Long2LongHashMap;

/**
 * Caches the last version of each stream, which an import needs as the expected version of its
 * appends. The cache stays valid while no other client appends to the partition, so one request per
 * partition replaces one per stream.
 */
final class StreamVersionCache {
    /** The version of a stream without events. */
    static final long EMPTY = -1;

    private static final long UNKNOWN = -2;

    /** Keeps the tables, even while they grow, at a small part of the given memory. */
    private static final int BYTES_PER_STREAM = 512;

    private static final class Partition {
        /** By stream hash, the versions as of {@link #end}. */
        final Long2LongHashMap versions = new Long2LongHashMap(UNKNOWN);

        long end = UNKNOWN;

        /** True if all other streams of the partition are empty. */
        boolean isComplete;

        void restartAt(long newEnd) {
            versions.clear();
            end = newEnd;
            isComplete = newEnd == 0;
        }
    }

    private final ReconnectingClient link;
    private final PartitionKeyRule keyRule;
    private final Partitioning partitioning;
    private final Int2ObjectHashMap<Partition> partitions = new Int2ObjectHashMap<>();

    /** A partition forgets its streams when it has more. */
    private final long maxStreamsPerPartition;

    StreamVersionCache(ReconnectingClient link, PartitionKeyRule keyRule, long tableBytes) {
        this.maxStreamsPerPartition = tableBytes / BYTES_PER_STREAM / link.partitionCount();
        this.link = link;
        this.keyRule = keyRule;
        this.partitioning = new Partitioning(link.partitionCount(), 1);
    }

    int partitionOf(EventLine line) {
        return partitioning.partitionOf(line.keyBy(keyRule));
    }

    private Partition partition(int id) {
        return partitions.computeIfAbsent(id, _ -> new Partition());
    }

    /**
     * Returns the current last version of each line's stream.
     *
     * @param isRetry true to ask the server for all versions
     */
    Map<StreamRef, Long> of(List<ImportBatch.Item> items, boolean isRetry) throws IOException {
        int[] partitionIds = items.stream().mapToInt(item -> partitionOf(item.event())).toArray();
        boolean isCurrent = !isRetry && compareEnds(partitionIds);
        Map<StreamRef, Long> versions = HashMap.newHashMap(items.size());
        List<EventLine> unknown = new ArrayList<>();
        for (int i = 0; i < partitionIds.length; i++) {
            EventLine line = items.get(i).event();
            Partition known = partition(partitionIds[i]);
            long version =
                    isCurrent
                            ? known.versions.getOrDefault(
                                    line.streamHash(), known.isComplete ? EMPTY : UNKNOWN)
                            : UNKNOWN;
            if (versions.put(line.streamRef(), version) == null && version == UNKNOWN) {
                unknown.add(line);
            }
        }
        var replies = link.callEach(unknown, line -> line.streamRef().command("ESVER"), "NOPERM");
        for (EventLine line : unknown) {
            // If an unreadable stream is not empty or not writable, the append reports that.
            long version = replies.next() instanceof RespValue.Int(long last) ? last : EMPTY;
            versions.put(line.streamRef(), version);
            remember(partition(partitionOf(line)), line, version);
        }
        return versions;
    }

    /**
     * Forgets the partitions that have other new events. Returns false if asking would save too
     * little.
     */
    private boolean compareEnds(int[] partitionsOfLines) throws IOException {
        BitSet ids = new BitSet();
        IntStream.of(partitionsOfLines).forEach(ids::set);
        if (2 * ids.cardinality() > partitionsOfLines.length) {
            return false;
        }
        var replies =
                link.send(ids.stream().mapToObj(id -> List.<Object>of("EPSEQ", id)).toList())
                        .iterator();
        for (int id : ids.stream().toArray()) {
            long end =
                    switch (replies.next()) {
                        case RespValue.Int(long last) -> last + 1;
                        case RespValue.Null _ -> 0;
                        default -> UNKNOWN; // for example, without the permission
                    };
            if (end == UNKNOWN || end != partition(id).end) {
                partition(id).restartAt(end);
            }
        }
        return true;
    }

    /** Takes the position at which the server has stored a line. */
    void onStored(EventLine line, int partitionId, long sequence, long version) {
        Partition known = partition(partitionId);
        if (sequence == known.end) {
            known.end++;
            remember(known, line, version);
        }
    }

    private void remember(Partition known, EventLine line, long version) {
        if (known.versions.size() > maxStreamsPerPartition) {
            known.restartAt(known.end);
        }
        known.versions.put(line.streamHash(), version);
    }
}
