package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A base for fake readers, with the methods that most of them do not need. */
public interface StubReader extends EventReader {
    @Override
    default long generationStartVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        throw new IOException("this fake has no stream generations");
    }

    @Override
    default TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        return TrimTombstoneMetadata.NONE;
    }

    @Override
    default boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        boolean[] found = {false};
        EventVisitor search =
                event -> {
                    found[0] =
                            Arrays.equals(EventFieldCopier.streamIdBytesOf(event), streamId.utf8());
                    return !found[0];
                };
        for (int id = 0; id < watermarks.length && !found[0]; id++) {
            scanPartition(id, 0, Long.MAX_VALUE, Long.MAX_VALUE, watermarks[id], search);
        }
        return found[0];
    }

    @Override
    default StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        throw new IOException("this fake cannot list streams");
    }

    @Override
    default ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        throw new IOException("this fake cannot report expired events");
    }

    @Override
    default ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        return expiredRange(partitionId, firstSequence, endSequence);
    }

    @Override
    default @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException {
        return null;
    }

    @Override
    default long trimHorizonMillis(int partitionId) throws IOException {
        return 0;
    }

    @Override
    default SequenceJumps sequenceJumps(int partitionId) throws IOException {
        return SequenceJumps.NONE;
    }

    @Override
    default @Nullable SequenceJumps cachedJumps(int partitionId) {
        return SequenceJumps.NONE;
    }
}
