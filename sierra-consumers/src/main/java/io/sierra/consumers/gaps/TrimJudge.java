package io.sierra.consumers.gaps;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides what each trim of one partition means to a consumer. Compaction can remove events at any
 * time, so the decisions hold only for what the consumer had read before it created the judge.
 */
final class TrimJudge {
    private final EventReader reader;
    private final int partitionId;
    private final GapPolicy policy;
    private final RequiredEvents required;
    private OptionalLong horizonMillis = OptionalLong.empty();

    /** Takes a reader with the policy's delivery time. */
    TrimJudge(EventReader reader, int partitionId, GapPolicy policy, RequiredEvents required) {
        this.reader = reader;
        this.partitionId = partitionId;
        this.policy = policy;
        this.required = required;
    }

    /**
     * Returns the range of a trim's events that the consumer needs, or null if it needs none from a
     * position on.
     */
    @Nullable SequenceRange neededRange(StoredTombstone trim, long position) throws IOException {
        if (!trim.isTrim()
                || trim.timeMillis() < policy.firstGapMillis()
                || trim.range().end() <= position
                || (policy.acceptsDeletedStream(trim.timeMillis()) && isStreamDeleted(trim))) {
            return null;
        }
        SequenceRange range = required.rangeIn(trim);
        return range == null || range.end() <= position ? null : range;
    }

    /** Returns true if the consumer misses events of a trim in a range. */
    boolean isMissed(StoredTombstone trim, SequenceRange range) throws IOException {
        SequenceRange needed = neededRange(trim, range.first());
        return needed != null && needed.overlaps(range) && !isDelivered(trim, needed);
    }

    private boolean isStreamDeleted(StoredTombstone trim) throws IOException {
        Tombstone tombstone = trim.tombstone();
        if (tombstone.deletesStream()) {
            return true;
        }
        return tombstone.expiry() instanceof Expiry.Trim
                && required.includesStream(tombstone.streamId())
                && tombstone.lastVersion()
                        < reader.generationStartVersion(
                                tombstone.streamId(),
                                trim.partitionKey(),
                                reader.watermark(partitionId));
    }

    /**
     * Returns true if the consumer still receives the needed events of a trim. A restored or copied
     * replica can lack the events of a trim that it has not compacted itself, so this reads both
     * ends. The range of a policy need not begin with one of its events.
     */
    boolean isDelivered(StoredTombstone trim, SequenceRange needed) throws IOException {
        Tombstone tombstone = trim.tombstone();
        return tombstone.isDeliveredSince(policy.deliveryMillis())
                && isBeforeCompaction(trim.timeMillis())
                && isReadable(needed.end() - 1)
                && (tombstone.expiry() instanceof Expiry.Prefix || isReadable(needed.first()));
    }

    /** Returns true if compaction has yet to begin with the trims of this time. */
    boolean isBeforeCompaction(long trimMillis) throws IOException {
        if (horizonMillis.isEmpty()) {
            horizonMillis = OptionalLong.of(reader.trimHorizonMillis(partitionId));
        }
        return trimMillis > horizonMillis.getAsLong();
    }

    private boolean isReadable(long sequence) throws IOException {
        ScanRange only = ScanRange.ascending(sequence, sequence);
        return FirstEventReader.readFromPartition(
                        reader, partitionId, only, reader.watermark(partitionId), _ -> true)
                .isPresent();
    }
}
